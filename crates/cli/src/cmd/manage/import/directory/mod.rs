//! Imports users and groups. One reader gives the columns of CSV and LDIF their meaning, whether Charter or a directory
//! has written the file. This module shows how the file was understood.

mod known_users;
mod members;
mod people;
mod renames;

use super::{
    Args,
    file::{FileFormat, ImportFile, Line},
    groups::Groups,
    import, leavers, report_invalid,
    source::{Listings, Source, SourceArgs},
    users::Users,
};
use crate::{
    app::App,
    cmd::shared::{times::now, values::counted},
    exit::{Exit, Failure, Outcome},
};
use charter_events::QualifiedSlug;
use charter_import_files::{Columns, unescape_formula};
use charter_people_lists::{
    self as lists, ColumnChoice, Entry, Export, Field, GroupSelection, InvalidList, Membership, ReadOptions,
    Subject, read_memberships,
};
use known_users::KnownUsers;
use members::{MemberLine, Members};
use people::People;
use renames::Renames;

const COLUMN_HINT: &str =
    "`--column HEADING=FIELD` says what another column means, and `--column HEADING=skip` skips it";

#[derive(Debug, clap::Args)]
pub(crate) struct UserArgs {
    #[command(flatten)]
    pub(super) import: Args,
    #[command(flatten)]
    source: SourceArgs,
    /// What a column of CSV or LDIF means, such as `Courriel=email` or `Notes=skip`. May be repeated
    #[arg(long, value_name = "HEADING=FIELD")]
    column: Vec<ColumnChoice>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct GroupArgs {
    #[command(flatten)]
    pub(super) users: UserArgs,
    /// Group that all users of the file join, or with `--only` the members of the chosen groups
    #[arg(long, value_name = "SLUG")]
    group: Option<QualifiedSlug>,
    /// Import only the group with this name or id, or the groups at or below this distinguished name. May be repeated
    #[arg(long, value_name = "NAME")]
    only: Vec<String>,
}

/// A file of users that was read.
enum UserFile {
    Json(ImportFile),
    Export(Export),
}

pub(super) async fn import_users(app: &App, args: &UserArgs) -> Outcome {
    let file = read_users(app, args)?;
    let mut lines = match &file {
        UserFile::Json(json) => people::checked(
            json.lines::<Users>(app)?.into_iter().map(|line| line.map(|user| Entry::Person(user.into()))),
        ),
        UserFile::Export(export) => people::checked(export.entries().map(Line::from)),
    };
    if lines.iter().any(|line| line.read.is_err()) {
        if args.import.update {
            suspend_leavers(app, &args.import, &file).await?;
        }
        drop(file);
        return report_invalid(app, &args.import, Columns::USERS.what, lines);
    }
    let has_user = lines.is_empty() || lines.iter().any(|line| matches!(line.read, Ok(Entry::Person(_))));
    let known = KnownUsers::read(&app.client()?).await?;
    let source = Source::read(app, &args.import, &args.source, Listings::Users).await?;
    let missing = source.missing_from(&people::listed_by(&lines, &known));
    if let Err(failure) = source.require_choice(&missing, lines.is_empty() || !has_user) {
        suspend_leavers(app, &args.import, &file).await?;
        return Err(failure);
    }
    drop(file);
    let refused = source.take_away(&missing).await?;
    let renames = Renames::plan(&mut lines, &known);
    let mut people = People { known, renames, imported: Vec::new() };
    let exit = import(app, &args.import, &mut people, lines).await?;
    source.remember(people.listed()).await?;
    if !has_user {
        app.out.warn("No entry of the file is a user.");
        return Ok(Exit::Usage);
    }
    Ok(refused.unwrap_or(exit))
}

fn read_users(app: &App, args: &UserArgs) -> Outcome<UserFile> {
    let file = args.import.read()?;
    if file.format == FileFormat::Json && args.column.is_empty() {
        return Ok(UserFile::Json(file));
    }
    let export = read_export(app, file, args, Subject::Users)?;
    if args.column.is_empty() {
        refuse_suspicious_column(&export, &Columns::USERS)?;
    }
    describe(app, &export, args, |field| !field.is_about_groups() && field != Field::DistinguishedName);
    if !export.fields().any(Field::names_user) {
        return Err(refusal(InvalidList::NoHeadings));
    }
    if !export.has_only_own_columns() && !export.fields().any(Field::is_about_status) {
        app.out.warn("No column says which accounts are disabled, so every new user is active.");
    }
    Ok(UserFile::Export(export))
}

async fn suspend_leavers(app: &App, args: &Args, file: &UserFile) -> Outcome<()> {
    let known = KnownUsers::read(&app.client()?).await?;
    let leavers = match file {
        UserFile::Json(json) => people::leavers(app, leavers::people_of_json(app, json)?, &known),
        UserFile::Export(export) => people::leavers(app, export.people_despite_faults(), &known),
    };
    leavers.suspend(app, args).await
}

pub(super) async fn import_groups(app: &App, args: &GroupArgs) -> Outcome {
    let lines = read_groups(app, args)?;
    let UserArgs { import: import_args, source, .. } = &args.users;
    let mut members = Members::prepare(app, &lines).await?;
    if lines.iter().any(|line| line.read.is_err()) {
        return import(app, import_args, &mut members, lines).await;
    }
    let source = Source::read(app, import_args, source, Listings::Memberships).await?;
    let listed = members.listed_by(&lines);
    let is_selection = args.group.is_some() || !args.only.is_empty();
    let mut missing = source.missing_from(&listed.memberships);
    missing.retain(|listing| {
        listing.group.as_ref().is_some_and(|group| listed.speaks_for(&group.slug, is_selection))
    });
    source.require_choice(&missing, lines.is_empty())?;
    let refused = source.take_away(&missing).await?;
    let exit = import(app, import_args, &mut members, lines).await?;
    source.remember(listed.memberships).await?;
    Ok(refused.unwrap_or(exit))
}

fn read_groups(
    app: &App,
    GroupArgs { users: args, group, only }: &GroupArgs,
) -> Outcome<Vec<Line<MemberLine>>> {
    let file = args.import.read()?;
    let has_options = !args.column.is_empty() || group.is_some();
    if file.format == FileFormat::Json && !has_options && only.is_empty() {
        return Ok(file.lines::<Groups>(app)?.into_iter().map(|line| line.map(MemberLine::from)).collect());
    }
    let export = read_export(app, file, args, Subject::Groups)?;
    if !has_options {
        refuse_suspicious_column(&export, &Columns::GROUPS)?;
    }
    describe(app, &export, args, |_| true);
    let selection = match (only.as_slice(), group) {
        ([], None) => GroupSelection::All,
        ([], Some(_)) => GroupSelection::Known,
        (only, _) => GroupSelection::Only(only),
    };
    let memberships = read_memberships(&export, selection).map_err(refusal)?;
    if memberships.groups_left_out > 0 {
        app.out.note(&format!("`--only` leaves out {}.", counted(memberships.groups_left_out, "group")));
    }
    if memberships.relies_on_uids {
        app.out.warn(
            "The file has no users, so a member's `uid` is taken as their username, whatever their unit is.",
        );
    }
    let to_line = |line: lists::Line<Membership>| {
        Line::<Membership>::from(line).and_then(|membership| MemberLine::of(membership, group.as_ref()))
    };
    Ok(memberships.lines.into_iter().map(to_line).collect())
}

impl<T> From<lists::Line<T>> for Line<T> {
    fn from(line: lists::Line<T>) -> Self {
        Self { number: line.number, read: line.read.map_err(|fault| fault.to_string()) }
    }
}

/// Takes the file, so that its text is freed once its used cells are kept.
fn read_export(app: &App, file: ImportFile, args: &UserArgs, subject: Subject) -> Outcome<Export> {
    if file.format == FileFormat::Json {
        return Err(Failure::usage(
            "`--column`, `--group` and `--only` are for CSV and LDIF, and this file is JSON",
        ));
    }
    if file.text.trim().is_empty() {
        return Err(Failure::usage("the file is empty: it has no line of headings"));
    }
    let options = ReadOptions { subject, now: now(), choices: &args.column, unescape_formula };
    let export = Export::read(&file.text, &options).map_err(|invalid| match (invalid, file.format) {
        (InvalidList::NoHeadings, FileFormat::Ldif) => {
            Failure::usage("the file does not begin with `dn:`, as LDIF does")
                .hint("remove the lines above the first entry")
        }
        (invalid, _) => refusal(invalid),
    })?;
    super::rewritten_keys::warn(app, &export.doubtful_keys());
    Ok(export)
}

/// Among nothing but Charter's own columns, an unknown column may be a mistyped `status`. A title shows that a person
/// has laid the file out, with columns of their own.
fn refuse_suspicious_column(export: &Export, own: &Columns) -> Outcome<()> {
    let Some(column) = export.suspicious_column().filter(|_| export.title_lines().is_empty()) else {
        return Ok(());
    };
    if column.field.is_some() {
        return Err(Failure::usage(format!("there are two columns `{}`", column.heading)));
    }
    Err(Failure::usage(format!("there is no column `{}` for {}", column.heading, own.what))
        .hint(format!("Charter's own columns are: {}", own.members.join(", ")))
        .hint(COLUMN_HINT))
}

fn refusal(invalid: InvalidList) -> Failure {
    let failure = Failure::usage(invalid.to_string());
    match invalid {
        InvalidList::NoHeadings => failure.hint("say what a column means, as in `--column Courriel=email`"),
        InvalidList::NoGroup => {
            failure.hint("add `--group SLUG`, or name a column by `--column HEADING=group`")
        }
        InvalidList::TooMany { .. } => failure.hint("import it in several parts"),
        InvalidList::NoSuchColumn(_) | InvalidList::NoSuchGroup(_) | InvalidList::Malformed { .. } => failure,
    }
}

fn describe(app: &App, export: &Export, args: &UserArgs, is_used: impl Fn(Field) -> bool) {
    for line in export.title_lines() {
        app.out.warn(&format!("Line {line} is above the headings, and is skipped."));
    }
    if export.has_only_own_columns() && args.column.is_empty() {
        return;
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
