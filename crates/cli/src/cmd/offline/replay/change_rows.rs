//! Prints single changes of access as rows.

use crate::{
    app::App,
    cmd::shared::{summary_text, table_layouts::CHANGE},
    exit::Outcome,
};
use charter_api_types::{AccessChange, Change, ChangeScope};
use charter_events::PermissionKey;
use serde_json::{Value, json};

/// Prints changes of access. Permissions with the same user, scope and reason share one row.
pub(super) fn print_changes(app: &App, changes: &[AccessChange]) -> Outcome<()> {
    let rows: Vec<Value> = lines(changes);
    app.out.rows(&CHANGE, &rows)
}

fn lines(changes: &[AccessChange]) -> Vec<Value> {
    let mut lines: Vec<(Value, Vec<PermissionKey>)> = Vec::new();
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
            "user": change.user.to_string(),
            "change": change.change,
            "place": place,
            "because": decision.reason_code,
        });
        match lines.iter_mut().find(|(seen, _)| *seen == line) {
            Some((_, keys)) => keys.push(change.permission.clone()),
            None => lines.push((line, vec![change.permission.clone()])),
        }
    }
    let rows = lines.into_iter().map(|(mut line, keys)| {
        if let Some(members) = line.as_object_mut() {
            members.insert("permissions".to_owned(), summary_text::permissions(&keys).into());
        }
        line
    });
    rows.collect()
}
