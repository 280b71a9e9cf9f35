//! Reviews and their items as rows of tables.

use crate::{
    client::typed,
    cmd::shared::{
        row_words::{content_name, reach_name, scope_name},
        values::counted,
    },
    exit::Outcome,
    output::{TableLayout, column, word_of},
};
use charter_api_types::{AccessReview, LastUse, RemainingAccess, ReviewItem, ReviewItemKind, UseState};
use serde_json::{Value, json};

pub(super) const REVIEW: TableLayout = TableLayout {
    of: "AccessReview",
    columns: &[
        column("REVIEW", "/id"),
        column("NAME", "/name"),
        column("ON", "/on"),
        column("STATE", "/state"),
        column("DUE", "/due"),
        column("ITEMS", "/items"),
        column("OPEN", "/counts/open"),
        column("FOR YOU", "/counts/waiting_for_you"),
    ],
    name: "/id",
    view: Some(review_in_words),
};

pub(super) const REVIEW_IN_FULL: TableLayout = TableLayout {
    columns: &[
        column("REVIEW", "/id"),
        column("NAME", "/name"),
        column("ON", "/on"),
        column("STATE", "/state"),
        column("STARTED BY", "/started_by"),
        column("DUE", "/due"),
        column("REVOKES UNANSWERED", "/revoke_unanswered"),
        column("ITEMS", "/items"),
        column("LEFT OUT AS UNCHANGED", "/left_out"),
        column("OPEN", "/counts/open"),
        column("FOR YOU", "/counts/waiting_for_you"),
        column("WITHOUT REVIEWER", "/counts/without_reviewer"),
        column("KEPT", "/counts/kept"),
        column("REVOKED", "/counts/revoked"),
        column("ENDED", "/counts/ended"),
        column("UNANSWERED", "/counts/unanswered"),
        column("REVOKED UNANSWERED", "/counts/revoked_unanswered"),
        column("ACCESS REMAINS", "/counts/still_have"),
        column("STARTS AGAIN", "/next_start"),
    ],
    ..REVIEW
};

pub(super) const ITEM: TableLayout = TableLayout {
    of: "ReviewItem",
    columns: &[
        column("ITEM", "/number"),
        column("WHO", "/who"),
        column("HAS", "/has"),
        column("ON", "/on"),
        column("LAST USE", "/last_use"),
        column("CHANGE", "/since_last"),
        column("STATE", "/state"),
        column("REVIEWER", "/reviewer"),
        column("STILL HAS", "/still_has"),
        column("ROLE GREW", "/role_grew").if_set(),
        column("GIVEN BY", "/given_by"),
        crate::output::csv_of_report("review_items"),
    ],
    name: "/number",
    view: Some(item_in_words),
};

/// An item with its answer, for a report that is read without the server.
pub(super) const ANSWERED_ITEM: TableLayout = TableLayout {
    columns: &[
        column("ITEM", "/number"),
        column("WHO", "/who"),
        column("HAS", "/has"),
        column("ON", "/on"),
        column("STATE", "/state"),
        column("REVIEWER", "/reviewer"),
        column("ANSWERED", "/answer/at"),
        column("NOTE", "/answer/note"),
        column("ROLE GREW", "/role_grew"),
        column("STILL HAS", "/still_has"),
        column("GIVEN BY", "/given_by"),
        crate::output::csv_of_report("review_items"),
    ],
    ..ITEM
};

fn review_in_words(row: &Value) -> Outcome<Value> {
    let it: AccessReview = typed(row)?;
    let scope = scope_name(&it.scope);
    let items = match (it.uncounted, it.complete) {
        (true, _) => "not counted".to_owned(),
        (false, true) => it.counts.items.to_string(),
        (false, false) => format!("{} shown", it.counts.items),
    };
    Ok(json!({
        "id": it.id,
        "name": it.name,
        "on": if it.only_scope { format!("{scope}, not below") } else { scope },
        "state": it.state,
        "started_by": it.started_by.to_string(),
        "due": it.due_at,
        "revoke_unanswered": it.revoke_unanswered,
        "items": items,
        "left_out": it.left_out,
        "counts": (!it.uncounted).then_some(it.counts),
        "next_start": it.next_start,
    }))
}

fn item_in_words(row: &Value) -> Outcome<Value> {
    let it: ReviewItem = typed(row)?;
    let who = Some(it.subject.to_string())
        .filter(|name| !name.is_empty())
        .unwrap_or_else(|| "a deleted group".to_owned());
    let what = content_name(it.role.as_ref(), it.permissions.as_deref());
    let reach = reach_name(it.affects, it.child_types);
    let status = if it.subject_invited { "invited" } else { "not active" };
    let state = word_of(it.state);
    let reviewer =
        it.answer.as_ref().map(|answer| &answer.by).or(it.reviewer.as_ref()).map(ToString::to_string);
    Ok(json!({
        "number": it.number,
        "who": if it.subject_inactive == Some(true) { format!("{who} ({status})") } else { who },
        "has": access_in_words(&it, what.as_deref().unwrap_or("a deleted role"), reach.as_deref()),
        "terms": terms_in_words(&it, reach.as_deref()),
        "on": it.scope.as_ref().map(scope_name),
        "last_use": it.last_use.as_ref().map(use_in_words),
        "still_has": it.still_has.as_ref().map(remaining_in_words),
        "role_grew": it.role_grew.then_some(true),
        "answer": it.answer,
        "given_by": it.origin.as_ref().map(ToString::to_string),
        "since_last": it.since_last,
        "state": it.stayed_because.as_ref().map_or(state.clone(), |cause| format!("{state}: {cause}")),
        "reviewer": if it.without_reviewer { Some("(none)".to_owned()) } else { reviewer },
    }))
}

fn access_in_words(item: &ReviewItem, content: &str, reach: Option<&str>) -> String {
    let group = item.group.as_ref().map_or("a deleted group", |group| group.slug.as_str());
    let mut parts = vec![match item.kind {
        ReviewItemKind::Grant if item.lifts_deny => format!("deny of {content}"),
        ReviewItemKind::Grant => content.to_owned(),
        ReviewItemKind::Eligibility if item.without_approval => {
            format!("eligibility for {content}, without approval")
        }
        ReviewItemKind::Eligibility => format!("eligibility for {content}"),
        ReviewItemKind::Membership if item.lifts_deny => {
            format!("membership of {group}, with a deny or a ceiling")
        }
        ReviewItemKind::Membership => format!("membership of {group}"),
    }];
    parts.extend(terms_in_words(item, reach));
    parts.join(" ")
}

fn terms_in_words(item: &ReviewItem, reach: Option<&str>) -> Vec<String> {
    let mut parts = Vec::from_iter(reach.map(|reach| format!("({reach})")));
    parts.extend(item.not_before.map(|start| format!("from {start}")));
    parts.extend(item.expires_at.map(|end| format!("until {end}")));
    parts
}

fn remaining_in_words(remaining: &RemainingAccess) -> String {
    let through = remaining.through.join("; ");
    match remaining.members {
        _ if !remaining.known => "not known".to_owned(),
        Some(count @ 1..) => format!("{}: {through}", counted(count, "member")),
        _ => through,
    }
}

fn use_in_words(last: &LastUse) -> String {
    match last.state {
        UseState::Used => last.at.map_or_else(|| "used".to_owned(), |at| at.to_string()),
        UseState::Unused => {
            last.since.map_or_else(|| "never".to_owned(), |since| format!("not since {since}"))
        }
        UseState::NotKnown => "not known".to_owned(),
    }
}
