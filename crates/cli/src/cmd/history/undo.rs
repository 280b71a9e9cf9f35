//! `charter undo`: reverses a command by the commands that lead back, after showing what that would do.

use super::diff::access_text;
use crate::{
    app::App,
    cmd::shared::common::ConfirmArgs,
    exit::{Exit, Outcome, ResultExt},
};
use charter_api_types::{PreviewResponse, UndoRequest, UndoResponse};
use charter_events::Offset;
use reqwest::Method;
use serde_json::to_value;
use std::fmt::Write;

/// The most lines of a kind that a preview shows.
const LINES_MAX: usize = 20;

/// Which command to take back.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Offset of any event of the change, as shown by `charter audit`
    #[arg(value_name = "OFFSET", value_parser = offset)]
    offset: Offset,
    /// Whether to ask
    #[command(flatten)]
    confirm: ConfirmArgs,
}

fn offset(text: &str) -> Result<Offset, String> {
    text.parse().ok().and_then(Offset::new).ok_or_else(|| "use a whole number, such as 17".to_owned())
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    let request = UndoRequest { offset: args.offset };
    if app.is_preview() {
        // The client requests a preview instead, which is then printed like any other.
        client.post("/history/undo", &request).await?;
        return Ok(Exit::Done);
    }
    let body = to_value(&request).context("write JSON")?;
    let preview = client.preview(Method::POST, "/history/undo", None, Some(&body)).await?;
    app.out.warn(&preview_text(&preview.parse()?));
    let what = format!("undo the change that event {} belongs to", args.offset);
    app.confirm(args.confirm.yes, &what, &args.offset.to_string())?;
    let answer = client.post("/history/undo", &request).await?;
    let undone: UndoResponse = answer.parse()?;
    app.out.value(&answer.body, || {
        let undid = range(undone.undone_first, undone.undone_last);
        let by = range(undone.first, undone.last);
        format!("Undid {undid} with {by}. `charter undo {}` reverses this.", undone.last)
    })?;
    Ok(Exit::Done)
}

fn range(first: Offset, last: Offset) -> String {
    if first == last { format!("event {first}") } else { format!("events {first} to {last}") }
}

/// Describes what a change would do.
pub(crate) fn preview_text(preview: &PreviewResponse) -> String {
    let mut text = String::from("This would append:\n");
    let mut kinds: Vec<(&str, usize)> = Vec::new();
    for event in &preview.events {
        match kinds.last_mut() {
            Some((kind, count)) if *kind == event.type_name => *count += 1,
            _ => kinds.push((&event.type_name, 1)),
        }
    }
    let lines = kinds.iter().map(|(kind, count)| match count {
        1 => format!("  {kind}"),
        more => format!("  {kind}, {more} times"),
    });
    append_lines(&mut text, lines);
    let unlisted = preview.event_count.saturating_sub(preview.events.len() as u64);
    text.extend((unlisted > 0).then(|| format!("  … and {unlisted} more events\n")));
    text + &access_text(preview)
}

/// Appends the first lines, and how many are left out.
fn append_lines(text: &mut String, lines: impl ExactSizeIterator<Item = String>) {
    let left_out = lines.len().saturating_sub(LINES_MAX);
    for line in lines.take(LINES_MAX) {
        text.push_str(&line);
        text.push('\n');
    }
    if left_out > 0 {
        // Writing to a string never fails.
        let _ = writeln!(text, "  … and {left_out} more");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn preview(events: &[&str], event_count: usize) -> PreviewResponse {
        let event = |name: &&str| json!({"type": name, "schema": 1, "payload": {}});
        serde_json::from_value(json!({
            "policy_version": 9, "at": "2026-03-01T12:00:00Z", "complete": true, "event_count": event_count,
            "events": events.iter().map(event).collect::<Vec<_>>(), "changes": [],
            "summary": charter_api_types::AccessSummary::default(),
        }))
        .unwrap()
    }

    #[test]
    fn preview_counts_repeated_events_and_limits_lines() {
        let text = preview_text(&preview(&["group.created", "group.member_added", "group.member_added"], 3));
        let expected = "This would append:\n  group.created\n  group.member_added, 2 times\n\
                        No user gains or loses access.";
        assert_eq!(text, expected);
        let text = preview_text(&preview(&["grant.issued", "grant.revoked"].repeat(30), 65));
        assert!(text.contains("… and 40 more\n  … and 5 more events"), "{text}");
    }

    #[test]
    fn offset_must_be_a_whole_number() {
        assert_eq!(offset("17").unwrap().get(), 17);
        for text in ["", "-1", "x", "1.5", "99999999999999999999"] {
            assert!(offset(text).is_err(), "{text}");
        }
    }
}
