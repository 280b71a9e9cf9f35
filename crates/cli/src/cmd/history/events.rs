//! `charter audit events`: prints the events of the log.

use crate::{
    app::App,
    client::{Client, typed},
    cmd::shared::{args::LimitArgs, table_layouts::EVENT},
    exit::{Exit, Failure, Outcome, ResultExt},
    output::{Format, RowWriter},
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
        #[command(flatten)]
        limit: LimitArgs,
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

async fn ls(app: &App, client: &Client, mut after: u64, LimitArgs { limit }: LimitArgs) -> Outcome {
    // Offsets have no gaps, so the head says beforehand whether the list is cut.
    let head = head(client).await?;
    let end = head.min(after.saturating_add(limit as u64));
    let mut writer = RowWriter::new(app.out.incomplete_if(end < head), &EVENT);
    while after < end {
        let count = usize::try_from(end - after).map_or(PAGE_EVENTS, |left| left.min(PAGE_EVENTS));
        let page = page(client, after, count).await?;
        after = offset_of(page.last().ok_or_else(|| Failure::error("the log ends before its head"))?)?;
        if app.out.format() == Format::Jsonl {
            page.iter().try_for_each(|received| app.out.line(&received.line))?;
        } else {
            writer.push(page.into_iter().map(|received| received.event).collect())?;
        }
    }
    writer.finish()?;
    if end < head {
        app.out.note(&format!(
            "Only the first {limit} are shown. `--limit` shows more, and `--after {end}` the next ones."
        ));
    }
    Ok(Exit::Done)
}

async fn head(client: &Client) -> Outcome<u64> {
    Ok(client.get("/log", &[]).await?.parse::<charter_api_types::LogInfo>()?.head.get())
}

async fn tail(app: &App, client: &Client, after: Option<u64>) -> Outcome {
    let mut after = match after {
        Some(offset) => offset,
        None => head(client).await?,
    };
    loop {
        let page = page(client, after, PAGE_EVENTS).await?;
        if let Some(last) = page.last() {
            after = offset_of(last)?;
        }
        for Received { event, line } in &page {
            match app.out.format() {
                Format::Table => app.out.endless_line(&EVENT.cells(event)?.join("  "))?,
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
    /// The payload stays unread, so that the event of a later release is listed too.
    #[derive(serde::Deserialize)]
    struct Envelope {
        offset: u64,
    }
    Ok(typed::<Envelope>(&received.event)?.offset)
}
