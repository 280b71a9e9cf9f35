//! How eligibilities and their rules are printed.

use super::values::counted;
use crate::{
    client::typed,
    exit::Outcome,
    output::{TableLayout, column, csv_of_report, text_of},
};
use charter_api_types::{Eligibility, EscalationRules};
use charter_events::duration_text;
use serde_json::{Value, json};

pub(crate) const ELIGIBILITY: TableLayout = TableLayout {
    of: "Eligibility",
    columns: &[
        column("ELIGIBILITY", "/id"),
        column("WHO", "/who"),
        column("ROLE", "/role"),
        column("ON", "/scope"),
        column("RULES", "/rules"),
        csv_of_report("eligibilities"),
    ],
    name: "/id",
    view: Some(in_words),
};
pub(crate) const TARGET: TableLayout = TableLayout {
    of: "Eligibility",
    columns: &[column("ROLE", "/role"), column("ON", "/scope"), column("RULES", "/rules")],
    name: "/role",
    view: Some(in_words),
};

fn in_words(row: &Value) -> Outcome<Value> {
    let it: Eligibility = typed(row)?;
    Ok(
        json!({"id": it.id, "who": it.subject.to_string(), "role": it.role, "scope": it.scope, "rules": terms_text(&it)}),
    )
}

/// Words the rules of an eligibility, and for whom it has ended.
pub(crate) fn terms_text(eligibility: &Eligibility) -> String {
    let ended = eligibility
        .ended_for
        .as_ref()
        .map(|giver| format!("; not for {giver}, who gave it and lost the role"));
    rules_text(&eligibility.rules) + &ended.unwrap_or_default()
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
