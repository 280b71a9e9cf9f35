//! `charter audit`: prints the audit history: who changed what, when and why.

use super::audit_sentences::{COMMAND, rows_of};
use crate::{
    app::App,
    client::{Client, PAGE_ROWS, Rows, typed},
    cmd::shared::{
        args::LimitArgs,
        heading::{Heading, HeadingArgs},
        names::user_name,
        object_names::resolve_optional,
        table_layouts::AUDIT,
        times::{parse_first_version, parse_last_version},
    },
    example::example,
    exit::{Exit, Outcome, ResultExt},
    output::{Format, RowWriter},
};
use charter_api_types::{AuditCommand, AuditEntry, LogInfo};
use charter_events::written_time::WrittenTime;
use charter_store::AsOf;
use serde_json::Value;

/// The value of `--type` for joiners, movers and leavers.
const MOVEMENTS: &str = "movements";

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter audit --subject alice --from 30d",
    "charter audit --object server:survival --type grant",
]))]
pub(crate) struct Args {
    /// Only changes made by a user, `module:NAME` or `system`
    #[arg(long, value_name = "ACTOR")]
    actor: Option<String>,
    /// Only changes about this user or `group:NAME`
    #[arg(long, value_name = "SUBJECT")]
    subject: Option<String>,
    /// Only changes of this object (`type:id`) and of its grants
    #[arg(long, value_name = "OBJECT")]
    object: Option<String>,
    /// Also show changes to folders, groups, roles and ceilings that affected the object
    #[arg(long, requires = "object")]
    inherited: bool,
    /// Only changes of this type, such as `grant.issued`, or of an area, such as `grant`. Commas separate several.
    /// `movements` lists joiners, movers and leavers
    #[arg(long = "type", value_name = "TYPE")]
    kind: Option<String>,
    /// Start at an offset, a date, a time, or some time ago, such as `12h` or `30d`
    #[arg(long, value_parser = parse_first_version, value_name = "OFFSET|TIME")]
    from: Option<AsOf>,
    /// End at an offset, a date (its end in UTC), a time, or some time ago
    #[arg(long, value_parser = parse_last_version, value_name = "OFFSET|TIME")]
    to: Option<AsOf>,
    /// Only changes with this text in their type, reason, permissions, or the names of users, roles, groups and
    /// objects. A request's id finds its steps, its grant and the reviews of that grant
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// List each event instead of one sentence for each command. All formats other than a table do so anyway
    #[arg(long)]
    events: bool,
    #[command(flatten)]
    limit: LimitArgs,
    #[command(flatten)]
    heading: HeadingArgs,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    let subject = match args.subject {
        Some(text) if text.starts_with("group:") || text.starts_with("user:") => Some(text),
        Some(text) => Some(format!("user:{}", user_name(&client, &text).await?)),
        None => None,
    };
    let actor = match args.actor {
        Some(text) => Some(user_name(&client, &text).await?),
        None => None,
    };
    let is_of_movements = args.kind.as_deref() == Some(MOVEMENTS);
    let all = [
        ("actor", actor),
        ("subject", subject),
        ("object", resolve_optional(&client, args.object).await?),
        ("inherited", args.inherited.then(|| "true".to_owned())),
        ("type", args.kind),
        ("from", args.from.map(|from| from.to_string())),
        ("to", args.to.map(|to| to.to_string())),
        ("q", args.search),
    ];
    let query: Vec<_> = all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    if let Some(date) = args.to.and_then(date_with_same_digits) {
        app.out.warn(&format!("warning: a number is read as an offset: for the date, write `--to {date}`"));
    }
    let mut heading = Heading::new("Who changed what, when and why?").query(&query);
    if args.inherited {
        heading = heading.caveat("Changes to accounts, such as a suspension, and to the catalog.");
    } else if query.iter().any(|(name, _)| *name == "object") {
        heading =
            heading.caveat("Changes to its folders, groups, roles and ceilings, which `--inherited` adds.");
    }
    if is_of_movements {
        heading = heading.caveat("Changes of a user's own grants. A mover is a user whose groups changed.");
    }
    let limit = args.limit.limit;
    if app.out.format() == Format::Table && !args.events && !is_of_movements {
        let found = client.list("/audit/commands", &query, limit).await?;
        return print_commands(app, heading.cut(found.has_more, limit), args.heading, found);
    }
    print_events(app, &client, &query, heading, args.heading, args.limit).await
}

/// Without a limit, the rows are printed page by page, because they may be millions.
async fn print_events(
    app: &App,
    client: &Client,
    query: &[(&str, String)],
    heading: Heading,
    args: HeadingArgs,
    limit: LimitArgs,
) -> Outcome {
    let log = if args.is_printed(app) { readable_log(client).await? } else { None };
    let mut cursor = None;
    let found = if limit.is_none() {
        let page = client.page("/audit", query, PAGE_ROWS, None).await?;
        cursor = page.next;
        Rows { rows: page.items, unknown: page.unknown, reused_names: page.reused_names, ..Rows::default() }
    } else {
        client.list("/audit", query, limit.limit).await?
    };
    let heading = heading
        .omissions(found.unknown.iter().map(unknown_changes).collect())
        .reused_names(&found.reused_names)
        .cut(found.has_more, limit.limit)
        .version(log.as_ref().map(|log| log.head))
        .hash(log.as_ref().map(|log| log.head_hash));
    let out = heading.print(app, args)?.incomplete_if(!found.unknown.is_empty());
    let mut writer = RowWriter::new(out, &AUDIT);
    // The heading's hash does not cover what was recorded after the head was read.
    let head = log.map_or(u64::MAX, |log| log.head.get());
    let covered = |rows: Vec<Value>| -> Outcome<Vec<Value>> {
        let mut covered = Vec::with_capacity(rows.len());
        for row in rows {
            covered.extend((typed::<AuditEntry>(&row)?.offset.get() <= head).then_some(row));
        }
        Ok(covered)
    };
    writer.push(covered(found.rows)?)?;
    while cursor.is_some() {
        let page = client.page("/audit", query, PAGE_ROWS, cursor).await?;
        writer.push(covered(page.items)?)?;
        cursor = page.next;
    }
    writer.finish()?;
    Ok(Exit::Done)
}

/// Returns `None` for a caller who may read only the history of single objects.
async fn readable_log(client: &Client) -> Outcome<Option<LogInfo>> {
    match client.get("/log", &[]).await {
        Ok(response) => response.parse().map(Some),
        Err(failure) if failure.status == Some(403) => Ok(None),
        Err(failure) => Err(failure),
    }
}

pub(crate) fn unknown_changes(span: &charter_api_types::UnknownSpan) -> String {
    let why = if span.restore.is_some() { "a backup was restored" } else { "events were lost" };
    format!("Changes from {} to {} are unknown, because {why}.", span.from, span.to)
}

fn print_commands(app: &App, mut heading: Heading, args: HeadingArgs, found: Rows) -> Outcome {
    let commands: Vec<AuditCommand> =
        serde_json::from_value(found.rows.into()).context("understand the history")?;
    if commands.iter().any(|command| !command.complete) {
        heading = heading.omission("You see only what each command did to this object.");
    }
    heading
        .omissions(found.unknown.iter().map(unknown_changes).collect())
        .reused_names(&found.reused_names)
        .print(app, args)?;
    app.out.rows(&COMMAND, &commands.iter().flat_map(rows_of).collect::<Vec<_>>())?;
    Ok(Exit::Done)
}

/// Returns the date that an offset such as 20261231 may have been meant as.
fn date_with_same_digits(bound: AsOf) -> Option<String> {
    let AsOf::Offset(offset) = bound else { return None };
    let digits = offset.get();
    let date = format!("{}-{:02}-{:02}", digits / 10_000, digits / 100 % 100, digits % 100);
    (date.starts_with("20") && date.parse::<WrittenTime>().is_ok()).then_some(date)
}
