//! `charter init`: from the name of an application to its first answered check.

mod create;
mod describe;
mod watch;

use super::setup;
use crate::{
    app::App,
    example::example,
    exit::{Exit, Outcome},
};

#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter init wiki --type page:edit,comment --language python --no-wait"]))]
pub(crate) struct Args {
    #[command(flatten)]
    description: describe::DescriptionArgs,
    /// Language of the example that is printed
    #[arg(long, default_value = "curl", value_parser = ["curl", "python", "typescript", "go"])]
    language: String,
    /// Don't wait for the first check
    #[arg(long)]
    no_wait: bool,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    setup::run_if_needed(app).await?;
    let client = app.client()?;
    // A missing sign-in is reported before the user has answered any question.
    client.get("/user/me", &[]).await?;
    let plan = describe::plan(app, &client, args.description).await?;
    create::create_or_resume(app, &client, &plan).await?;
    let name = &plan.draft.name;
    app.out.note(&format!("Its roles are {name}.viewer, {name}.editor and {name}.admin."));
    watch::print_snippet(app, &client, name, &args.language).await?;
    if !args.no_wait {
        watch::until_first_check(app, &client, name).await?;
        app.out.note(&format!(
            "To share: {command}",
            command = charter_events::suggested_command!(
                "charter grant allow USER --role {0}.editor --on folder:{0}",
                name
            )
        ));
    }
    Ok(Exit::Done)
}
