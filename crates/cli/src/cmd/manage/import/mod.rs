//! `charter import`: imports many users, groups, objects or grants from one file. Each line is decided as the single
//! command would be, so that every guard applies.
//! Without `--update` it only adds, so the same file can be imported again.
//! Owns which lines are sent in which order; each kind of line is handled in its own file.

mod access;
mod directory;
pub(crate) mod export;
mod file;
mod grants;
mod groups;
mod leavers;
mod listed;
mod objects;
mod origin;
mod report;
mod requests;
mod rewritten_keys;
mod source;
mod users;

use crate::{
    app::App,
    client::{ApiResponse, Client, PAGE_ROWS},
    example::example,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{List, User};
use charter_backoff::Backoff;
use charter_import_files::Columns;
use file::{FileFormat, ImportFile, Line};
use report::{Entry, LineResult, Report};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::{path::PathBuf, time::Duration};

/// How often a line is sent while the server is too busy.
const BUSY_TRIES_MAX: u32 = 5;

/// What to import. A file is CSV with a line of headings, or JSON: a list of objects with the same members.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Import users, from a directory's export or with the columns `username`, `kind`, `display_name`, `email`,
    /// `login_name`, `external_id`, `status`
    #[command(after_help = example(&["charter import users users.csv --preview"]))]
    Users(directory::UserArgs),
    /// Import groups, from a directory's export or with the columns `slug`, `name`, `members` (usernames; in CSV
    /// separated by spaces, commas or semicolons)
    Groups(directory::GroupArgs),
    /// Import objects and folders. Columns: `type`, `external_id`, `name`, `parent`, `owner`, `inherits`
    Objects(Args),
    /// Import grants. Columns: `subject`, `role` or `permissions`, `scope`, `effect`, `not_before`, `expires_at`,
    /// `affects`, `child_types`
    Grants(Args),
}

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// File to import; `-` is stdin, and needs `--format`
    file: PathBuf,
    /// Format of the file [default: by its extension]
    #[arg(long, value_enum)]
    format: Option<FileFormat>,
    /// Whether `--preview` was given.
    #[arg(skip)]
    dry_run: bool,
    /// Also update existing entries that differ from the file. Otherwise the differences are only reported
    #[arg(long)]
    update: bool,
    /// Also reactivate users who were offboarded, add them to groups, and give them grants
    #[arg(long)]
    readmit_offboarded: bool,
}

impl Args {
    fn read(&self) -> Outcome<ImportFile> {
        ImportFile::read(&self.file, self.format)
    }
}

/// How lines of one kind are read.
trait LineKind {
    /// A parsed line.
    type Line: DeserializeOwned + ReportedLine;
    /// The columns that a file may have.
    const COLUMNS: Columns;

    /// Converts what `ls` prints, and usual spellings, to the members of a line.
    fn normalize(members: &mut Map<String, Value>) -> Result<(), String>;

    /// Returns a key that no two lines may share, or none if lines may repeat each other.
    fn unique(line: &Self::Line) -> Option<String>;
}

/// A line that gets a row in the report.
trait ReportedLine {
    /// What the report counts, in the plural.
    const WHAT: &str;

    /// Returns the name of the line in the report.
    fn name(&self) -> String;
}

/// How lines of one kind are imported one by one.
trait ImportKind {
    type Line: ReportedLine;

    /// Returns what the report counts, in the plural.
    fn what(&self) -> &'static str {
        Self::Line::WHAT
    }

    /// Is called with every line before the first one is imported.
    fn announce(&mut self, _line: &Self::Line) {}

    /// Imports one line.
    async fn import_line(&mut self, context: &ImportContext, line: &Self::Line) -> Outcome<LineResult>;
}

/// The settings of an import.
struct ImportContext {
    /// Sends changes, or only previews them.
    client: Client,
    /// Whether existing data that differs from the file is changed.
    update: bool,
    readmits_offboarded: bool,
}

impl ImportContext {
    fn new(app: &App, args: &Args) -> Outcome<Self> {
        let client = app.client()?.with_preview(args.dry_run);
        Ok(Self { client, update: args.update, readmits_offboarded: args.readmit_offboarded })
    }

    /// Refuses to give anything back to a user who was offboarded. An unchanged file would otherwise undo that.
    fn require_not_offboarded(&self, user: &User) -> Outcome<()> {
        if self.readmits_offboarded || !user.has_left {
            return Ok(());
        }
        let message = "this user was offboarded: take them out of the file, or add `--readmit-offboarded`";
        Err(Failure::new(Exit::Conflict, message))
    }

    /// Treats a change that was only previewed as made.
    fn accept_preview(&self, sent: Outcome<ApiResponse>) -> Outcome<()> {
        match sent {
            Ok(_) => Ok(()),
            Err(failure) if failure.previewed.is_some() => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    const fn dry_run(&self) -> bool {
        self.client.is_preview()
    }
}

pub(crate) async fn run(app: &App, mut verb: Verb) -> Outcome {
    let args = match &mut verb {
        Verb::Users(args) => &mut args.import,
        Verb::Groups(args) => &mut args.users.import,
        Verb::Objects(args) | Verb::Grants(args) => args,
    };
    args.dry_run = app.is_preview();
    match verb {
        Verb::Users(args) => directory::import_users(app, &args).await,
        Verb::Groups(args) => directory::import_groups(app, &args).await,
        Verb::Objects(args) => import_objects(app, args).await,
        Verb::Grants(args) => import_grants(app, args).await,
    }
}

/// Reports a file with an invalid line, of which nothing is imported.
fn report_invalid<L: ReportedLine>(
    app: &App,
    args: &Args,
    what: &'static str,
    lines: Vec<Line<L>>,
) -> Outcome {
    let mut report = Report::new(what, args.dry_run);
    for line in lines {
        let entry = match line.read {
            Ok(read) => Entry::not_tried(line.number, read.name()),
            Err(why) => Entry::invalid(line.number, why),
        };
        report.add(entry);
    }
    report.print(app)?;
    app.out.warn("Nothing was imported. Correct the invalid lines first.");
    Ok(Exit::Usage)
}

async fn import_objects(app: &App, args: Args) -> Outcome {
    let lines = args.read()?.lines::<objects::Objects>(app)?;
    if lines.iter().any(|line| line.read.is_err()) {
        return report_invalid(app, &args, Columns::OBJECTS.what, lines);
    }
    objects::import(app, &args, lines).await
}

async fn import_grants(app: &App, args: Args) -> Outcome {
    let lines = args.read()?.lines::<grants::Grants>(app)?;
    if lines.iter().any(|line| line.read.is_err()) {
        return report_invalid(app, &args, Columns::GRANTS.what, lines);
    }
    grants::import(app, &args, lines).await
}

async fn import<K: ImportKind>(app: &App, args: &Args, kind: &mut K, lines: Vec<Line<K::Line>>) -> Outcome {
    if lines.iter().any(|line| line.read.is_err()) {
        return report_invalid(app, args, kind.what(), lines);
    }
    let mut report = Report::new(kind.what(), args.dry_run);
    let context = ImportContext::new(app, args)?;
    lines.iter().filter_map(|line| line.read.as_ref().ok()).for_each(|line| kind.announce(line));
    let bar = app.out.progress("importing", Some(lines.len() as u64));
    let mut stopped = None;
    for (done, Line { number, read }) in (1..).zip(lines) {
        let Ok(read) = read else { continue };
        let name = read.name();
        let entry = match stopped {
            Some(_) => Entry::not_tried(number, name),
            None => {
                let result = import_with_retries(kind, &context, &read).await;
                stopped = result.as_ref().err().filter(|failure| is_fatal(failure)).map(|f| f.exit);
                Entry::of(number, name, result)
            }
        };
        report.add(entry);
        bar.set_position(done);
    }
    bar.finish();
    report.sort_by_line();
    report.print(app)?;
    Ok(stopped.unwrap_or_else(|| report.exit()))
}

/// Imports a line. Retries while the server is too busy.
async fn import_with_retries<K: ImportKind>(
    kind: &mut K,
    context: &ImportContext,
    line: &K::Line,
) -> Outcome<LineResult> {
    // After a 503, a change may have been made.
    let context = ImportContext { client: context.client.for_retries(), ..*context };
    while_busy(async || kind.import_line(&context, line).await).await
}

/// Repeats an attempt while the server is too busy, a little later each time.
async fn while_busy<T>(mut attempt: impl AsyncFnMut() -> Outcome<T>) -> Outcome<T> {
    let mut backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(4));
    for _ in 1..BUSY_TRIES_MAX {
        match attempt().await {
            Err(failure) if matches!(failure.status, Some(429 | 503)) => {
                tokio::time::sleep(backoff.next_pause()).await
            }
            result => return result,
        }
    }
    attempt().await
}

/// A list of the server, of which only the needed members are kept.
enum Listed<T> {
    Rows(Vec<T>),
    /// The caller may not read the list. They may still be allowed to change what a line names.
    Hidden(Failure),
}

/// Reads a whole list. Each page is converted at once, because JSON values take ten times the memory.
async fn read_list<T: DeserializeOwned>(
    client: &Client,
    path: &str,
    filters: &[(&str, String)],
) -> Outcome<Listed<T>> {
    let mut rows = Vec::new();
    let mut cursor = None;
    loop {
        let mut query = filters.to_vec();
        query.push(("limit", PAGE_ROWS.to_string()));
        query.extend(cursor.map(|cursor| ("cursor", cursor)));
        let page: List<T> = match client.get(path, &query).await {
            Ok(page) => page.parse()?,
            Err(failure) if matches!(failure.status, Some(401 | 403)) => return Ok(Listed::Hidden(failure)),
            Err(failure) => return Err(failure),
        };
        rows.extend(page.items);
        cursor = page.next;
        if cursor.is_none() {
            return Ok(Listed::Rows(rows));
        }
    }
}

/// Whether the next line would fail too: the caller is not signed in any more, or the server can't be reached.
fn is_fatal(failure: &Failure) -> bool {
    match failure.status {
        // The error occurred before a request was sent, so it is only about this line.
        None => !matches!(failure.exit, Exit::Usage | Exit::Conflict),
        Some(status) => failure.exit == Exit::NotAuthenticated || status == 429 || status >= 500,
    }
}
