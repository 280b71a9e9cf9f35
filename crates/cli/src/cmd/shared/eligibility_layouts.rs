//! How eligibilities and their rules are printed.

use super::values::counted;
use crate::output::{TableLayout, column, csv_of_report, text_of};
use charter_api_types::{Eligibility, EscalationRules};
use charter_events::duration_text;
use serde::Deserialize;
use serde_json::{Value, json};
use std::borrow::Cow;

pub(crate) const ELIGIBILITY: TableLayout = TableLayout {
    columns: &[
        column("ELIGIBILITY", "/id"),
        column("WHO", "/who"),
        column("ROLE", "/role"),
        column("ON", "/scope"),
        column("RULES", "/rules"),
        csv_of_report("eligibilities"),
    ],
    name: "/id",
    view: in_words,
};
pub(crate) const TARGET: TableLayout = TableLayout {
    columns: &[column("ROLE", "/role"), column("ON", "/scope"), column("RULES", "/rules")],
    name: "/role",
    view: in_words,
};

fn in_words(row: &Value) -> Cow<'_, Value> {
    let Ok(Eligibility { id, subject, role, scope, rules, ended_for, .. }) = Eligibility::deserialize(row)
    else {
        return Cow::Borrowed(row);
    };
    let who = subject.to_string();
    let mut rules = rules_text(&rules);
    if let Some(giver) = ended_for {
        rules.push_str(&format!("; not for {giver}, who gave it and lost the role"));
    }
    Cow::Owned(json!({"id": id, "who": who, "role": role, "scope": scope, "rules": rules}))
}

pub(crate) fn rules_text(rules: &EscalationRules) -> String {
    let set = |number: u32| Some(number).filter(|number| *number > 0);
    let approvals = rules.approvals.unwrap_or_default();
    let parts = [
        rules.break_glass.then(|| "break-glass".to_owned()),
        rules.max_seconds.map(|seconds| format!("up to {}", duration_text(seconds))),
        rules.approvers.as_ref().map(|group| match approvals {
            0 => format!("overseen by {group}"),
            count => format!("{} from {group}", counted(count, "approval")),
        }),
        rules.denials.filter(|count| *count > 1).map(|count| format!("{count} denials end it")),
        set(rules.activation_seconds).map(|seconds| format!("activation within {}", duration_text(seconds))),
        rules.ticket_required.then(|| "a ticket".to_owned()),
        rules.requires_proof.then(|| "a fresh proof".to_owned()),
        rules.reason_pattern.as_ref().map(|pattern| format!("a reason with `{pattern}`")),
        set(rules.cooldown_seconds).map(|seconds| format!("cool-down {}", duration_text(seconds))),
        set(rules.extensions).map(|count| counted(count, "extension")),
    ];
    text_of(&parts.into_iter().flatten().collect::<Vec<_>>().join(", ").into())
}
