//! Imports users and groups. Decides whether a file has Charter's own columns or is the export of a directory, and
//! shows how an export was understood.

mod known_users;
mod members;
mod people;

use super::{
    Args,
    file::{FileFormat, ImportFile},
    groups::Groups,
    import, leavers,
    users::Users,
};
use crate::{
    app::App,
    exit::{Failure, Outcome},
};
use charter_events::QualifiedSlug;
use charter_import_files::{Columns, read_csv};
use charter_people_lists::{ColumnChoice, Entry, Export, Field, InvalidList, read_memberships};
use known_users::KnownUsers;

#[derive(Debug, clap::Args)]
pub(crate) struct UserArgs {
    #[command(flatten)]
    pub(super) import: Args,
    /// What a column of CSV or LDIF means, such as `Courriel=email` or `Notes=skip`. May be repeated
    #[arg(long, value_name = "HEADING=FIELD")]
    column: Vec<ColumnChoice>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct GroupArgs {
    #[command(flatten)]
    pub(super) users: UserArgs,
    /// Group that all users of the file join. Use it if the file lists the members of one group
    #[arg(long, value_name = "SLUG")]
    group: Option<QualifiedSlug>,
}

pub(super) async fn import_users(app: &App, args: &UserArgs) -> Outcome {
    let file = args.import.read()?;
    if args.column.is_empty() && is_own_file_of_users(&file) {
        let lines = file.lines::<Users>().map_err(|failure| with_option(failure, &file))?;
        if lines.iter().any(|line| line.read.is_err()) {
            leavers::of_own_file(&file)?.suspend(app, &args.import).await?;
        }
        return import(app, &args.import, Users, lines).await;
    }
    let export = read_export(&file, args)?;
    describe(app, &export, |field| !field.is_about_groups() && field != Field::DistinguishedName);
    if !export.has_any(&[Field::Username, Field::LoginName, Field::Email]) {
        return Err(refusal(InvalidList::NoHeadings));
    }
    if !export.has_any(&[Field::Status, Field::Disabled, Field::AccountFlags]) {
        app.out.warn("No column says which accounts are disabled, so every new user is active.");
    }
    let known = KnownUsers::read(&app.client()?).await?;
    let lines = people::lines(&export);
    if lines.iter().any(|line| line.read.is_err()) {
        people::leavers(&export, &known).suspend(app, &args.import).await?;
    }
    import(app, &args.import, people::People(known), lines).await
}

pub(super) async fn import_groups(app: &App, GroupArgs { users: args, group }: &GroupArgs) -> Outcome {
    let file = args.import.read()?;
    if args.column.is_empty() && group.is_none() && is_own_file_of_groups(&file) {
        let lines = file.lines::<Groups>().map_err(|failure| with_option(failure, &file))?;
        return import(app, &args.import, Groups::default(), lines).await;
    }
    let export = read_export(&file, args)?;
    describe(app, &export, |_| true);
    let memberships = read_memberships(&export, group.is_some()).map_err(refusal)?;
    let members =
        members::Members { users: KnownUsers::read(&app.client()?).await?, groups: Groups::default() };
    import(app, &args.import, members, members::lines(memberships, group.as_ref())).await
}

/// In a file with Charter's own columns, an unknown column is refused: it may be a mistyped `status`.
fn is_own_file_of_users(file: &ImportFile) -> bool {
    is_own_file(file, &Columns::USERS, |export| {
        // Okta has the heading `Username` too, above addresses.
        let has_address = |entry| match entry {
            Ok(Entry::Person(person)) => person.account_name.is_none() && person.login_name.is_some(),
            _ => false,
        };
        export.has_any(&[Field::Username]) && !export.entries().any(|line| has_address(line.read))
    })
}

fn is_own_file_of_groups(file: &ImportFile) -> bool {
    is_own_file(file, &Columns::GROUPS, |export| export.has_any(&[Field::Group]))
}

fn is_own_file(file: &ImportFile, own: &Columns, has_own_names: impl Fn(&Export) -> bool) -> bool {
    if file.format != FileFormat::Csv {
        return file.format == FileFormat::Json;
    }
    let export = match Export::read(&file.text, &[]) {
        Ok(export) => export,
        Err(invalid) => return invalid == InvalidList::NoHeadings || read_csv(own, &file.text).is_ok(),
    };
    let mut understood = export.columns().iter().filter(|column| column.field.is_some());
    understood.all(|column| read_csv(own, &column.heading).is_ok())
        && export.title_lines().is_empty()
        && has_own_names(&export)
}

fn with_option(failure: Failure, file: &ImportFile) -> Failure {
    if file.format == FileFormat::Json || file.text.trim().is_empty() {
        return failure;
    }
    failure
        .hint("`--column HEADING=FIELD` says what another column means, and `--column HEADING=skip` skips it")
}

fn read_export(file: &ImportFile, args: &UserArgs) -> Outcome<Export> {
    if file.format == FileFormat::Json {
        return Err(Failure::usage("`--column` and `--group` are for CSV and LDIF, and this file is JSON"));
    }
    if file.text.trim().is_empty() {
        return Err(Failure::usage("the file is empty"));
    }
    Export::read(&file.text, &args.column).map_err(refusal)
}

fn refusal(invalid: InvalidList) -> Failure {
    let failure = Failure::usage(invalid.to_string());
    match invalid {
        InvalidList::NoHeadings => failure.hint("say what a column means, as in `--column Courriel=email`"),
        InvalidList::NoGroup => {
            failure.hint("add `--group SLUG`, or name a column by `--column HEADING=group`")
        }
        InvalidList::TooMany { .. } => failure.hint("import it in several parts"),
        InvalidList::NoSuchColumn(_) | InvalidList::Malformed { .. } => failure,
    }
}

fn describe(app: &App, export: &Export, is_used: impl Fn(Field) -> bool) {
    for line in export.title_lines() {
        app.out.warn(&format!("Line {line} is above the headings, and is skipped."));
    }
    let mut read = Vec::new();
    let mut skipped = Vec::new();
    for column in export.columns() {
        match column.field.filter(|field| is_used(*field)) {
            Some(field) => read.push(format!("{}={}", column.heading, field.name())),
            None => skipped.push(column.heading.as_str()),
        }
    }
    app.out.note(&format!("Columns read: {}.", read.join(", ")));
    if !skipped.is_empty() {
        app.out
            .note(&format!("Columns skipped: {}. `--column HEADING=FIELD` reads one.", skipped.join(", ")));
    }
}
