//! `charter review report`: a review with its scope, dates, omissions, totals and items, to print and hand over.

use super::layouts::ANSWERED_ITEM;
use crate::{
    app::App,
    client::{route, typed},
    cmd::{
        history::audit::unknown_changes,
        shared::{
            heading::{Heading, HeadingArgs},
            row_words::scope_name,
            values::counted,
        },
    },
    exit::Outcome,
    output::{Format, word_of},
};
use charter_api_types::{AccessReview, ReviewItem};
use serde_json::json;
use std::collections::BTreeMap;

pub(super) const MEMBERS_UNCHECKED: &str = "The release that closed this review did not check what members of groups kept, or whether roles were edited.";

pub(super) async fn run(app: &App, id: &str) -> Outcome<()> {
    let client = app.client()?;
    let response = client.get(&route(&["access-reviews", id])?, &[]).await?;
    let items = client.list(&route(&["access-reviews", id, "items"])?, &[], usize::MAX).await?.rows;
    match app.out.format() {
        Format::Table | Format::Csv => {
            let heading = totals(&items.iter().map(typed).collect::<Outcome<Vec<_>>>()?)
                .into_iter()
                .fold(heading(&response.parse()?), Heading::total);
            heading.print(app, HeadingArgs::ALWAYS)?;
            app.out.rows(&ANSWERED_ITEM, &items)
        }
        _ => app.out.value(&json!({"review": response.body, "items": items}), || id.to_owned()),
    }
}

fn heading(review: &AccessReview) -> Heading {
    let scope = scope_name(&review.scope);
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
fn totals(items: &[ReviewItem]) -> Vec<String> {
    let mut states: BTreeMap<String, usize> = BTreeMap::new();
    for state in items.iter().map(|item| word_of(item.state)) {
        *states.entry(state).or_default() += 1;
    }
    let mut counts = vec![counted(items.len(), "item")];
    counts.extend(states.iter().map(|(state, count)| format!("{count} {}", state.replace('_', " "))));
    let grown = items.iter().filter(|item| item.role_grew).count();
    let remaining = items.iter().filter(|item| item.still_has.is_some()).count();
    let mut totals = vec![
        counts.join(", "),
        format!("Ended or revoked, and the access remained or may have: {remaining}"),
    ];
    totals.extend(
        (grown > 0).then(|| format!("Kept, and the role gained permissions during the review: {grown}")),
    );
    totals
}
