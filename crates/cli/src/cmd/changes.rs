//! `charter diff`, and the output of previews: which users gain and lose which permissions.

use super::{
    common::{counted, parse_first_version, parse_last_version, user_name},
    eligible_access,
    table_layouts::CHANGE,
};
use crate::{
    app::App,
    client::Client,
    cmd::object_names::resolve_optional,
    exit::{Exit, Outcome, ResultExt},
    help::example,
    output::{Format, as_table},
};
use charter_api_types::{AccessChange, Change, ChangeScope, DiffResponse, PreviewResponse};
use charter_events::PermissionKey;
use charter_store::AsOf;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Up to this number, the permissions of a row are named. More are counted by namespace.
const NAMED_MAX: usize = 8;

/// What to compare.
#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter diff --from 20 --user alice"]))]
pub(crate) struct Args {
    /// First version: an offset, a date, a time such as 2026-03-01T12:00:00Z, or how long ago, such as `12h` or `30d`
    #[arg(long, value_parser = parse_first_version, value_name = "OFFSET|TIME")]
    from: AsOf,
    /// Second version; a date is its end in UTC [default: now]
    #[arg(long, value_parser = parse_last_version, value_name = "OFFSET|TIME")]
    to: Option<AsOf>,
    /// Only changes for this user
    #[arg(long)]
    user: Option<String>,
    /// Only changes on this object, as `type:id` such as server:s1, or `global` for platform-wide ones
    #[arg(long)]
    object: Option<String>,
    /// Only changes of this permission
    #[arg(long)]
    permission: Option<PermissionKey>,
    /// List a change for an administrator on each object instead of once
    #[arg(long)]
    every_place: bool,
    /// Fail if there are more changes than this
    #[arg(long, default_value_t = 1000, value_name = "ROWS")]
    rows: usize,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let mut query = vec![("from", args.from.to_string()), ("rows", args.rows.to_string())];
    let client = app.client()?;
    query.extend(args.to.map(|to| ("to", to.to_string())));
    if let Some(user) = args.user {
        query.push(("user", user_name(&client, &user).await?));
    }
    query.extend(resolve_optional(&client, args.object).await?.map(|object| ("object", object)));
    query.extend(args.permission.map(|key| ("permission", key.to_string())));
    query.extend(args.every_place.then(|| ("every_place", "true".to_owned())));
    let answer = client.get("/history/diff", &query).await?;
    if !matches!(app.out.format(), Format::Table | Format::Name) {
        app.out.value(&answer.body, String::new)?;
        return Ok(Exit::Done);
    }
    let mut diff: DiffResponse = answer.parse()?;
    diff.changes.retain(|change| !change.does_not_apply);
    show(app, &diff.changes)?;
    app.out.note(&format!(
        "{} between version {} ({}) and version {} ({}).",
        counted(diff.changes.len(), "change"),
        diff.from.policy_version,
        diff.from.at,
        diff.to.policy_version,
        diff.to.at
    ));
    Ok(Exit::Done)
}

/// Prints what a change would do.
pub(crate) fn show_preview(app: &App, preview: &Value) -> Outcome {
    if !matches!(app.out.format(), Format::Table | Format::Name) {
        app.out.value(preview, String::new)?;
        return Ok(Exit::Done);
    }
    let mut preview: PreviewResponse =
        serde_json::from_value(preview.clone()).context("understand the server's response")?;
    preview.changes.retain(|change| !change.does_not_apply);
    if preview.others_hidden {
        app.out.warn("Other users are left out: to see the members of a group, you need `core.group.read`.");
    }
    for event in &preview.events {
        app.out.line(&format!("{} {}", event.type_name, event.payload))?;
    }
    if !preview.changes.is_empty() {
        app.out.line("")?;
        show(app, &preview.changes)?;
    }
    for later in preview.later.iter().flat_map(|later| &later.items) {
        let changes: Vec<_> = later.changes.iter().filter(|change| !change.does_not_apply).cloned().collect();
        app.out.line(&format!("\nFrom {}:", later.from))?;
        show(app, &changes)?;
    }
    if let Some(changes) = &preview.eligibilities {
        eligible_access::print_changes(app, changes)?;
    }
    let has_other_effects = preview.later.is_some() || preview.eligibilities.is_some();
    let events = counted(preview.event_count, "event");
    app.out.note(&match (preview.event_count, preview.changes.len()) {
        (0, _) => "This would change nothing.".to_owned(),
        (_, 0) if preview.others_hidden => format!("This would append {events}. Your own access would stay."),
        (_, 0) if has_other_effects => {
            format!("This would append {events}. No user's access would change at once.")
        }
        (_, 0) => format!("This would append {events}. No user's access would change."),
        (_, changes) => format!("This would append {events}, with {} of access.", counted(changes, "change")),
    });
    if !preview.complete || preview.later.as_ref().is_some_and(|later| !later.complete) {
        app.out.warn("The preview is incomplete: there are more events or changes.");
    }
    app.out.warn(&format!("Nothing was changed: this is a preview at version {}.", preview.policy_version));
    Ok(Exit::Done)
}

/// Prints changes of access. Permissions with the same user, scope and reason share one row.
pub(crate) fn show(app: &App, changes: &[AccessChange]) -> Outcome<()> {
    let rows: Vec<Value> = lines(changes);
    app.out.rows(&CHANGE, &rows)
}

fn lines(changes: &[AccessChange]) -> Vec<Value> {
    let mut lines: Vec<(Value, Vec<&PermissionKey>)> = Vec::new();
    for change in changes {
        let decision = match change.change {
            Change::Gained => &change.after,
            Change::Lost => &change.before,
        };
        let place = match &change.scope {
            ChangeScope::Everywhere => "everywhere".to_owned(),
            ChangeScope::Global => "platform-wide".to_owned(),
            ChangeScope::Object { object } => format!("{}:{}", object.object_type, object.external_id),
        };
        let line = json!({
            "user": change.user.username.clone().unwrap_or_else(|| change.user.id.to_string()),
            "change": change.change,
            "place": place,
            "because": decision.reason_code,
        });
        match lines.iter_mut().find(|(seen, _)| *seen == line) {
            Some((_, keys)) => keys.push(&change.permission),
            None => lines.push((line, vec![&change.permission])),
        }
    }
    let rows = lines.into_iter().map(|(mut line, keys)| {
        if let Some(members) = line.as_object_mut() {
            members.insert("permissions".to_owned(), summarize_keys(&keys).into());
        }
        line
    });
    rows.collect()
}

/// Names the permissions, or counts them by namespace if there are many.
fn summarize_keys(keys: &[&PermissionKey]) -> String {
    if keys.len() <= NAMED_MAX {
        return keys.iter().map(|key| key.as_str()).collect::<Vec<_>>().join(", ");
    }
    let mut counts = BTreeMap::<&str, usize>::new();
    for key in keys {
        *counts.entry(key.namespace()).or_default() += 1;
    }
    let counts: Vec<String> = counts.into_iter().map(|(name, count)| format!("{count} of {name}")).collect();
    counts.join(", ")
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
    let mut changes = preview.parse::<PreviewResponse>()?.changes;
    changes.retain(|change| change.change == Change::Gained && !change.does_not_apply);
    if !changes.is_empty() {
        app.out.warn(&format!(
            "warning: a deny ends, so users gain access:\n{}",
            as_table(&CHANGE, &lines(&changes)).trim_end()
        ));
    }
    Ok(())
}
