//! Says what a change would do: its events, and which users would gain and lose which permissions.

use super::{eligible_access, summary_text, values::counted};
use crate::{
    app::App,
    client::Client,
    exit::{Exit, Outcome, ResultExt},
    output::Format,
};
use charter_api_types::{Change, PreviewResponse, SummaryCauseKind, SummaryLineKind};
use reqwest::Method;
use serde_json::Value;
use std::{collections::BTreeSet, fmt::Write};

/// The most lines of a kind that a preview shows.
const LINES_MAX: usize = 20;

/// Prints what a change would do.
pub(crate) fn show_preview(app: &App, preview: &Value) -> Outcome {
    if !matches!(app.out.format(), Format::Table | Format::Name) {
        app.out.value(preview, String::new)?;
        return Ok(Exit::Done);
    }
    let mut preview: PreviewResponse =
        serde_json::from_value(preview.clone()).context("understand the server's response")?;
    let overruled = preview.summary.overruled.take();
    let mut warnings = preview.warnings.iter().map(|warning| format!("warning: {warning}"));
    if let Some(overruling) = overruled.and_then(|_| warnings.next()) {
        app.out.warn(&overruling);
    }
    if preview.others_hidden {
        app.out.warn("Other users are not named: to see the members of a group, you need `core.group.read`.");
    }
    if preview.event_count > 0 {
        app.out.line(&access_text(&preview))?;
    }
    for load in preview.reviewers.iter().flatten() {
        let reviewer = load.reviewer.as_ref();
        let reviewer = reviewer.map_or_else(|| "without a reviewer".to_owned(), |user| format!("for {user}"));
        app.out.line(&format!("{} {reviewer}", counted(load.items, "item")))?;
    }
    if let Some(changes) = &preview.eligibilities {
        eligible_access::warn_of_unlisted(app, changes.hidden, changes.more);
    }
    warnings.for_each(|warning| app.out.warn(&warning));
    app.out.note(&match preview.event_count {
        0 => "This would change nothing.".to_owned(),
        count => format!("This would append {}{}.", counted(count, "event"), event_types(&preview)),
    });
    app.out.warn(&format!("Nothing was changed: this is a preview at version {}.", preview.policy_version));
    Ok(Exit::Done)
}

/// Names the types of the events, if the preview has all of them. `-o json` has their contents.
fn event_types(preview: &PreviewResponse) -> String {
    if (preview.events.len() as u64) < preview.event_count {
        return String::new();
    }
    let types: BTreeSet<&str> = preview.events.iter().map(|event| event.type_name.as_str()).collect();
    format!(": {}", Vec::from_iter(types).join(", "))
}

/// Says who would gain and lose by a previewed change.
pub(crate) fn access_text(preview: &PreviewResponse) -> String {
    let eligibilities = preview.eligibilities.as_ref().map_or(&[][..], |changes| &changes.items);
    summary_text::with_eligibilities(&preview.summary, eligibilities).join("\n")
}

/// Describes what a change would do.
pub(crate) fn preview_text(preview: &PreviewResponse) -> String {
    let hidden = preview.eligibilities.as_ref().map_or(0, |changes| changes.hidden + changes.more);
    let hidden =
        (hidden > 0).then(|| format!("Not shown: {} of eligibilities.\n", counted(hidden, "change")));
    let mut text = format!("{}{}\nThis would append:\n", hidden.unwrap_or_default(), access_text(preview));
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
    // The summary has already named an overruled deny, which is the first warning.
    let overrules = preview.summary.overruled.is_some();
    let warnings = preview.warnings.iter().skip(usize::from(overrules));
    text.extend(warnings.map(|warning| format!("warning: {warning}\n")));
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

/// Says who gains access by a deletion, because a deny ends with it.
pub(crate) async fn warn_of_gains(app: &App, client: &Client, path: &str) -> Outcome<()> {
    if client.is_preview() {
        return Ok(());
    }
    let preview = match client.preview(Method::DELETE, path, None, None).await {
        Ok(preview) => preview,
        // A busy server must not keep a revocation from being tried.
        Err(failure) if failure.status == Some(503) => {
            app.out.warn(&format!("warning: it is not known whether a deny ends: {}", failure.message));
            return Ok(());
        }
        Err(failure) => return Err(failure),
    };
    let summary = preview.parse::<PreviewResponse>()?.summary;
    if !summary.exact {
        app.out.warn("warning: not everything was compared, so users may gain access because a deny ends");
    }
    if summary.gaining > 0 {
        let users = counted(summary.gaining, "user");
        let mut causes = summary.lines.iter().flat_map(|line| &line.causes);
        let leaves_ceiling = causes.any(|cause| cause.kind == SummaryCauseKind::Ceiling);
        let why = if leaves_ceiling { "a ceiling no longer binds them" } else { "a deny ends" };
        let access = summary.lines.iter().filter(|line| line.kind == SummaryLineKind::Access);
        let gains = access.filter(|line| line.change == Change::Gained).flat_map(summary_text::line);
        let text: Vec<String> =
            std::iter::once(format!("warning: {why}, which gives {users} access")).chain(gains).collect();
        app.out.warn(&text.join("\n"));
    }
    Ok(())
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
    fn text_before_a_confirmation_has_the_warnings() {
        let warnings = vec!["it binds services".to_owned()];
        let text = preview_text(&PreviewResponse { warnings, ..preview(&["ceiling.set"], 1) });
        assert!(text.ends_with("ceiling.set\nwarning: it binds services"), "{text}");
    }

    #[test]
    fn preview_counts_repeated_events_and_limits_lines() {
        let text = preview_text(&preview(&["group.created", "group.member_added", "group.member_added"], 3));
        let expected = "No user gains or loses access.\n\
                        This would append:\n  group.created\n  group.member_added, 2 times";
        assert_eq!(text, expected);
        let text = preview_text(&preview(&["grant.issued", "grant.revoked"].repeat(30), 65));
        assert!(text.contains("… and 40 more\n  … and 5 more events"), "{text}");
    }
}
