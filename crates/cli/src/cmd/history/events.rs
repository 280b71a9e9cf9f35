//! `charter audit events`: prints the events of the log.

use crate::{
    app::App,
    client::Client,
    cmd::shared::table_layouts::EVENT,
    exit::{Exit, Failure, Outcome, ResultExt},
    output::Format,
};
use serde_json::Value;
use std::time::Duration;

/// The number of events requested at once.
const PAGE_EVENTS: usize = 500;
/// How often `tail` requests new events, in milliseconds.
const TAIL_EVERY_MS: u64 = 500;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List events, oldest first
    Ls {
        /// Only events after this offset
        #[arg(long, default_value_t = 0, value_name = "OFFSET")]
        after: u64,
        /// Print at most this many events
        #[arg(long, default_value_t = 1000, value_name = "EVENTS")]
        limit: usize,
    },
    /// Print new events until interrupted
    Tail {
        /// Start after this offset instead of at the end of the log
        #[arg(long, value_name = "OFFSET")]
        after: Option<u64>,
    },
}

/// An event, and the line in which the server sent it. Only that keeps the order of the payload's members, which the
/// event's hash covers.
struct Received {
    event: Value,
    line: String,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { after, limit } => ls(app, &client, after, limit).await,
        Verb::Tail { after } => tail(app, &client, after).await,
    }
}

async fn ls(app: &App, client: &Client, mut after: u64, limit: usize) -> Outcome {
    let mut events = Vec::new();
    // One event more than the limit shows that there are more.
    while events.len() <= limit {
        let count = PAGE_EVENTS.min(limit + 1 - events.len());
        let page = page(client, after, count).await?;
        let Some(last) = page.last() else { break };
        after = offset_of(last)?;
        events.extend(page);
    }
    let more = events.len() > limit;
    events.truncate(limit);
    let last = events.last().map_or(Ok(after), offset_of)?;
    if app.out.format() == Format::Jsonl {
        events.iter().try_for_each(|received| app.out.line(&received.line))?;
    } else {
        let rows: Vec<Value> = events.into_iter().map(|received| received.event).collect();
        app.out.rows(&EVENT, &rows)?;
    }
    if more {
        app.out.note(&format!(
            "Only the first {limit} are shown. `--limit` shows more, and `--after {last}` the next ones."
        ));
    }
    Ok(Exit::Done)
}

async fn tail(app: &App, client: &Client, after: Option<u64>) -> Outcome {
    let mut after = match after {
        Some(offset) => offset,
        None => client.get("/log", &[]).await?.body.get("head").and_then(Value::as_u64).unwrap_or(0),
    };
    loop {
        let page = page(client, after, PAGE_EVENTS).await?;
        if let Some(last) = page.last() {
            after = offset_of(last)?;
        }
        for Received { event, line } in &page {
            match app.out.format() {
                Format::Table => app.out.endless_line(&EVENT.cells(event).join("  "))?,
                Format::Name => app.out.endless_line(&EVENT.name_of(event))?,
                Format::Csv => return Err(crate::output::not_a_list()),
                _ => app.out.endless_line(line)?,
            }
        }
        if page.len() < PAGE_EVENTS {
            tokio::select! {
                () = tokio::time::sleep(Duration::from_millis(TAIL_EVERY_MS)) => {}
                _ = tokio::signal::ctrl_c() => return Ok(Exit::Done),
            }
        }
    }
}

async fn page(client: &Client, after: u64, count: usize) -> Outcome<Vec<Received>> {
    let query = [("after", after.to_string()), ("limit", count.to_string())];
    let text = client.text("/events", &query).await?;
    text.lines()
        .filter(|line| !line.is_empty())
        .map(|line| {
            Ok(Received {
                event: serde_json::from_str(line).context("read an event")?,
                line: line.to_owned(),
            })
        })
        .collect()
}

fn offset_of(received: &Received) -> Outcome<u64> {
    received
        .event
        .get("offset")
        .and_then(Value::as_u64)
        .ok_or_else(|| Failure::error("an event has no offset"))
}
