//! Finds out what the application is: from flags, from a file, or by asking.

use crate::{
    app::App,
    client::Client,
    cmd::{
        manage::catalog,
        shared::{documents::read_document, values::counted},
    },
    exit::{Failure, Outcome},
    prompts::line_from_stdin,
};
use charter_api_types::{ApplicationDescription, ApplicationDraft, TypeDescription};
use clap::ValueEnum;
use std::path::PathBuf;

const USUAL_ACTIONS: &str = "edit";

#[derive(Debug, clap::Args)]
pub(super) struct DescriptionArgs {
    /// Name of the application [default: a prompt]
    name: Option<String>,
    /// A kind of thing that it protects, and its actions besides read, create and manage. Can be repeated
    #[arg(long = "type", value_name = "TYPE[:ACTION,…]")]
    types: Vec<String>,
    /// A finished catalog in YAML or JSON, in place of `--type`
    #[arg(long, value_name = "FILE", conflicts_with = "types")]
    catalog: Option<PathBuf>,
    /// Whether it has users of its own, or serves the people in Charter [default: own]
    #[arg(long, value_enum)]
    users: Option<Users>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Users {
    Own,
    People,
}

pub(super) struct Plan {
    pub(super) draft: ApplicationDraft,
    pub(super) users: Users,
    pub(super) has_catalog_file: bool,
}

pub(super) async fn plan(app: &App, client: &Client, args: DescriptionArgs) -> Outcome<Plan> {
    let name = match args.catalog {
        Some(_) => args.name.unwrap_or_default(),
        None => app.text_or_prompt(args.name, "Name of your application", "NAME")?,
    };
    let of_earlier_run = PathBuf::from(format!("{}.yaml", name.trim().to_lowercase().replace(' ', "-")));
    let file = args.catalog.or(Some(of_earlier_run).filter(|file| args.types.is_empty() && file.exists()));
    let is_interview = file.is_none() && args.types.is_empty();
    let types = if is_interview {
        ask_for_types(app)?
    } else {
        args.types.iter().map(|text| parse_type(text)).collect()
    };
    let catalog = file.as_ref().map(|file| catalog::parse(file, &read_document(file)?)).transpose()?;
    let description = ApplicationDescription { name, types, catalog };
    let draft: ApplicationDraft =
        client.post_query("/application-draft", &[], &description).await?.parse()?;
    let users = match args.users {
        None if is_interview => ask_for_users(app)?,
        users => users.unwrap_or(Users::Own),
    };
    if is_interview {
        let permissions = counted(draft.catalog.permissions.len(), "permission");
        let question = format!("Create {}, with {permissions} and three roles?", draft.name);
        if !ask(app, &question, "yes")?.starts_with(['y', 'Y']) {
            return Err(Failure::error("cancelled: nothing was created"));
        }
    }
    Ok(Plan { draft, users, has_catalog_file: file.is_some() })
}

fn parse_type(text: &str) -> TypeDescription {
    let (name, actions) = text.split_once(':').unwrap_or((text, USUAL_ACTIONS));
    TypeDescription { name: name.to_owned(), actions: items(actions) }
}

fn ask_for_types(app: &App) -> Outcome<Vec<TypeDescription>> {
    let names =
        app.text_or_prompt(None, "Kinds of things that it protects, such as `doc, template`", "--type")?;
    let with_actions = |name: String| {
        let question = format!("Actions on each {name} besides read, create and manage, with commas");
        Ok(TypeDescription { actions: items(&ask(app, &question, USUAL_ACTIONS)?), name })
    };
    items(&names).into_iter().map(with_actions).collect()
}

fn ask_for_users(app: &App) -> Outcome<Users> {
    loop {
        let answer =
            ask(app, "Does it have its `own` users, or does it serve the `people` in Charter?", "own")?;
        if let Ok(users) = Users::from_str(&answer, true) {
            return Ok(users);
        }
    }
}

fn ask(app: &App, question: &str, default: &str) -> Outcome<String> {
    app.out.warn(&format!("{question} [{default}]:"));
    let answer = line_from_stdin()?;
    Ok(if answer.trim().is_empty() { default } else { answer.trim() }.to_owned())
}

fn items(text: &str) -> Vec<String> {
    text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
}
