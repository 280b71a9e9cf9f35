//! Prints plans, drift and history.

use super::charter;
use crate::{
    app::App,
    cmd::shared::values::counted,
    exit::{Outcome, ResultExt},
    output::{Format, OWN_ROWS, TableLayout, column},
};
use charter_acl::{AccessChange, Action, Applied, Cause, Plan, Record, WarningKind, some_of};
use charter_events::suggested_command;
use serde::Serialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, path::Path};

const HISTORY: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("ID", "/id"),
        column("TIME", "/at"),
        column("BY", "/by"),
        column("CHANGES", "/summary"),
        column("REASON", "/reason"),
    ],
    name: "/id",
    view: None,
};

fn to_json(value: &impl Serialize) -> Outcome<Value> {
    serde_json::to_value(value).context("write JSON")
}

pub(super) fn plan(app: &App, plan: &Plan, saved: Option<&Path>) -> Outcome<()> {
    app.out.value(&to_json(plan)?, || text(app, plan, None))?;
    warn(app, plan);
    match saved {
        _ if plan.changes.is_empty() => {}
        Some(path) => app.out.note(&format!(
            "`{command}` makes these changes.",
            command = suggested_command!("charter acl apply {}", path.display())
        )),
        None => app.out.note("`--out PLAN` saves this plan for `charter acl apply`."),
    }
    Ok(())
}

pub(super) fn drift(app: &App, plan: &Plan, causes: &[Cause]) -> Outcome<()> {
    let Plan { changes, summary, access, access_omitted, warnings, .. } = plan;
    let value = json!({
        "changes": changes, "causes": causes, "summary": summary, "access": access, "access_omitted": access_omitted,
        "warnings": warnings,
    });
    app.out.value(&value, || text(app, plan, Some(causes)))?;
    warn(app, plan);
    Ok(())
}

fn warn(app: &App, plan: &Plan) {
    for warning in &plan.warnings {
        let separator = if warning.path.is_empty() { "" } else { ": " };
        app.out.warn(&format!("warning: {}{separator}{}", warning.path, warning.message));
    }
    if let Some(first) = plan.lockouts.first() {
        let paths: Vec<_> = plan.lockouts.iter().map(|lockout| &lockout.path).collect();
        app.out.warn(&format!(
            "warning: {} could no longer change the permissions of {}; `apply` needs `--allow-lockout`",
            first.user,
            some_of(&paths)
        ));
    }
}

fn text(app: &App, plan: &Plan, causes: Option<&[Cause]>) -> String {
    if plan.changes.is_empty() {
        return without_changes(plan).to_owned();
    }
    let mut lines = Vec::new();
    for changes in plan.changes.chunk_by(|one, next| one.path == next.path) {
        let Some(path) = changes.first().map(|first| &first.path) else { continue };
        lines.push(path.clone());
        lines.extend(changes.iter().map(|change| match change.action {
            Action::Add => app.out.mark(&format!("  + {}", change.what), true),
            Action::Remove => app.out.mark(&format!("  - {}", change.what), false),
            Action::Adopt => format!("  = {} (exists; managed from now on)", change.what),
            Action::Set => format!("  ~ {}", change.what),
        }));
        let Some(causes) = causes else { continue };
        let count = lines.len();
        lines.extend(causes.iter().filter(|cause| cause.path == *path).map(cause_line));
        if lines.len() == count {
            lines.push(
                "  no change by others is known here: the files may be newer than the last apply".to_owned(),
            );
        }
    }
    lines.push(String::new());
    lines.extend(if plan.summary.is_empty() { access_lines(app, plan) } else { plan.summary.clone() });
    lines.join("\n")
}

fn without_changes(plan: &Plan) -> &'static str {
    if plan.warns_of(WarningKind::Incomplete) {
        "Not everything could be compared: see the warnings. The entries that were compared match the files."
    } else if plan.warns_of(WarningKind::Escalation) || plan.warns_of(WarningKind::NotPurged) {
        "There is access by escalation: see the warnings. The entries are as the files say."
    } else {
        "No changes: everything is as the files say."
    }
}

fn cause_line(cause: &Cause) -> String {
    let part = |before: &str, value: &Option<String>| value.as_ref().map(|text| format!("{before}{text}"));
    let parts = [part(", by ", &cause.by), part(" at ", &cause.at), part(": ", &cause.reason)];
    format!("  cause: {}{}", cause.what, parts.into_iter().flatten().collect::<String>())
}

/// Lists who gains and loses what. Users with the same changes share their lines, and so do paths.
fn access_lines(app: &App, plan: &Plan) -> Vec<String> {
    type Paths<'a> = BTreeMap<(bool, &'a [String]), Vec<&'a str>>;
    let mut by_user: BTreeMap<&str, Paths<'_>> = BTreeMap::new();
    for AccessChange { user, path, gains, loses } in &plan.access {
        for (is_loss, rights) in
            [(false, gains), (true, loses)].into_iter().filter(|(_, all)| !all.is_empty())
        {
            by_user.entry(user).or_default().entry((is_loss, rights)).or_default().push(path);
        }
    }
    let mut groups: BTreeMap<Paths<'_>, Vec<&str>> = BTreeMap::new();
    let user_count = by_user.len();
    by_user.into_iter().for_each(|(user, paths)| groups.entry(paths).or_default().push(user));
    let mut groups: Vec<_> = groups.into_iter().map(|(paths, users)| (users, paths)).collect();
    groups.sort();
    let changes = counted(plan.changes.len(), "change");
    let mut lines = vec![match user_count {
        0 if plan.warns_of(WarningKind::Incomplete) => {
            format!("With {changes}, no gain or loss of access is visible to you.")
        }
        0 => format!("With {changes}, no user gains or loses access."),
        count => format!("With {changes}, the access of {} changes:", counted(count, "user")),
    }];
    for (users, paths) in groups {
        lines.push(format!("  {}", users.join(", ")));
        lines.extend(paths.into_iter().map(|((is_loss, rights), paths)| {
            let word = app.out.mark(if is_loss { "loses" } else { "gains" }, !is_loss);
            format!("    {word} {} on {}", rights.join(", "), some_of(&paths))
        }));
    }
    if plan.access_omitted > 0 {
        lines.push(format!("  … and {} that did not fit", counted(plan.access_omitted, "row")));
    }
    lines
}

/// Reports an apply or an undo. `None` stands for a plan without changes.
pub(super) fn applied(app: &App, verb: &str, applied: Option<&Applied>, address: &str) -> Outcome<()> {
    for warning in applied.iter().flat_map(|applied| &applied.warnings) {
        app.out.warn(&format!("warning: {warning}"));
    }
    if !matches!(app.out.format(), Format::Table | Format::Name) {
        return app.out.value(&to_json(&applied)?, String::new);
    }
    let Some(Applied { id, paths, .. }) = applied else {
        app.out.note("The plan has no changes.");
        return Ok(());
    };
    if app.out.format() == Format::Name {
        return app.out.line(id);
    }
    let command = if charter::is_address(address) {
        suggested_command!("charter acl undo {}", id)
    } else {
        suggested_command!("charter acl undo {} --target {}", id, address)
    };
    app.out.note(&format!("{verb} on {}. `{command}` reverses this.", some_of(paths)));
    Ok(())
}

pub(super) fn history(app: &App, records: &[Record]) -> Outcome<()> {
    app.out.rows(&HISTORY, &records.iter().map(to_json).collect::<Outcome<Vec<_>>>()?)
}
