//! `charter review report`: a review with its scope, dates, omissions, totals and items, to print and hand over.

use super::layouts::ANSWERED_ITEM;
use crate::{
    app::App,
    client::route,
    cmd::history::audit::unknown_changes,
    cmd::shared::{
        heading::{Heading, HeadingArgs},
        table_layouts::scope_name,
        values::counted,
    },
    exit::Outcome,
    output::Format,
};
use charter_api_types::AccessReview;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) const MEMBERS_UNCHECKED: &str = "The release that closed this review did not check what members of groups kept, or whether roles were edited.";

pub(super) async fn run(app: &App, id: &str) -> Outcome<()> {
    let client = app.client()?;
    let response = client.get(&route(&["access-reviews", id])?, &[]).await?;
    let items = client.list(&route(&["access-reviews", id, "items"])?, &[], usize::MAX).await?.rows;
    match app.out.format() {
        Format::Table | Format::Csv => {
            let heading = totals(&items).into_iter().fold(heading(&response.parse()?), Heading::total);
            heading.print(app, HeadingArgs::ALWAYS)?;
            app.out.rows(&ANSWERED_ITEM, &items)
        }
        _ => app.out.value(&json!({"review": response.body, "items": items}), || id.to_owned()),
    }
}

fn heading(review: &AccessReview) -> Heading {
    let scope = scope_name(&json!(review.scope));
    let end = match (review.closed_at, &review.closed_by) {
        (Some(at), Some(by)) => format!("closed {at} by {by}"),
        (Some(at), None) => format!("closed {at}"),
        (None, _) => "not closed yet".to_owned(),
    };
    let start = format!("Started {} by {}", review.started_at, review.started_by);
    let unchanged = review.left_out.map_or_else(|| "Items".to_owned(), |count| counted(count, "item"));
    let unchanged = format!("{unchanged} that had not changed since the last review.");
    let omissions = [
        (!review.complete).then_some("The items that you may not see."),
        review.without_memberships.then_some("The memberships of groups."),
        review.only_scope.then_some("Access that is granted further down."),
        review.only_changed.then_some(unchanged.as_str()),
        review.members_unchecked.then_some(MEMBERS_UNCHECKED),
    ];
    let heading = Heading::new(format!(
        "Is the access on {scope} still needed? ({}, {})",
        review.name, review.id
    ))
    .period_in_words(format!("{start}, due {}, {end}", review.due_at))
    .caveat(
        "Access that is inherited from above or granted after the start, ownership, and running escalations.",
    );
    let lost = review.unknown.iter().map(unknown_changes);
    omissions.into_iter().flatten().fold(heading, Heading::omission).omissions(lost.collect())
}

/// Counts the printed items, so that the totals agree with them even while reviewers answer.
fn totals(items: &[Value]) -> Vec<String> {
    let mut states: BTreeMap<&str, usize> = BTreeMap::new();
    for state in items.iter().filter_map(|item| item.get("state")?.as_str()) {
        *states.entry(state).or_default() += 1;
    }
    let mut counts = vec![counted(items.len(), "item")];
    counts.extend(states.iter().map(|(state, count)| format!("{count} {}", state.replace('_', " "))));
    let having = |member: &str| items.iter().filter(|item| item.get(member).is_some()).count();
    let grown = having("role_grew");
    let mut totals = vec![
        counts.join(", "),
        format!("Ended or revoked, and the access remained or may have: {}", having("still_has")),
    ];
    totals.extend(
        (grown > 0).then(|| format!("Kept, and the role gained permissions during the review: {grown}")),
    );
    totals
}
