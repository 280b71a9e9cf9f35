//! `charter undo`: reverses a command by the commands that lead back, after showing what that would do.

use super::common::ConfirmArgs;
use crate::{
    app::App,
    exit::{Exit, Outcome, ResultExt},
};
use charter_api_types::{AccessChange, Change, ChangeScope, PreviewResponse, UndoRequest, UndoResponse};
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
    let mut preview: PreviewResponse = preview.parse()?;
    preview.changes.retain(|change| !change.does_not_apply);
    app.out.warn(&preview_text(&preview));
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
    if preview.changes.is_empty() {
        text.push_str("No access that you can see would change.");
    } else {
        text.push_str("These permissions would change:\n");
        append_lines(&mut text, preview.changes.iter().map(change_line));
    }
    if !preview.complete {
        text.push_str("\nThe list is incomplete: there is more.");
    }
    text.trim_end().to_owned()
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

fn change_line(change: &AccessChange) -> String {
    let sign = match change.change {
        Change::Gained => '+',
        Change::Lost => '-',
    };
    let id = change.user.id.to_string();
    let who = change.user.username.as_deref().unwrap_or(&id);
    let place = match &change.scope {
        ChangeScope::Everywhere => "everywhere".to_owned(),
        ChangeScope::Global => "platform-wide".to_owned(),
        ChangeScope::Object { object } => format!("on {}:{}", object.object_type, object.external_id),
    };
    format!("  {sign} {who} {} {place}", change.permission)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn preview(events: &[&str], changes: usize) -> PreviewResponse {
        let event = |name: &&str| json!({"type": name, "schema": 1, "payload": {}});
        let decision = json!({
            "allowed": false, "verdict": "deny", "because": "not_set", "grants": [], "policy_version": 9,
            "at": "2026-03-01T12:00:00Z",
        });
        let change = json!({
            "user": {"id": "01935f3a-7c00-7000-8001-a11ce0000001", "username": "bob"}, "permission": "a.b.c",
            "place": {"kind": "global"}, "change": "gained", "before": decision, "after": decision,
        });
        serde_json::from_value(json!({
            "policy_version": 9, "at": "2026-03-01T12:00:00Z", "complete": changes < 50,
            "event_count": events.len(),
            "events": events.iter().map(event).collect::<Vec<_>>(), "changes": vec![change; changes],
        }))
        .unwrap()
    }

    #[test]
    fn preview_counts_repeated_events_and_limits_lines() {
        let text = preview_text(&preview(&["group.created", "group.member_added", "group.member_added"], 1));
        let expected = "This would append:\n  group.created\n  group.member_added, 2 times\n\
                        These permissions would change:\n  + bob a.b.c platform-wide";
        assert_eq!(text, expected);
        let text = preview_text(&preview(&["grant.issued"], 60));
        assert!(text.contains("… and 40 more") && text.ends_with("The list is incomplete: there is more."));
        let text = preview_text(&preview(&["role.renamed"], 0));
        assert!(text.ends_with("No access that you can see would change."), "{text}");
    }

    #[test]
    fn offset_must_be_a_whole_number() {
        assert_eq!(offset("17").unwrap().get(), 17);
        for text in ["", "-1", "x", "1.5", "99999999999999999999"] {
            assert!(offset(text).is_err(), "{text}");
        }
    }
}
