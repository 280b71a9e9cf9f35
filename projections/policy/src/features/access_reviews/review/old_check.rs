//! Reads the check at the close of an old review. It was recorded as further events `access_review.settled`, once each
//! item had an outcome. Their `unanswered` are the items with a finding, and the `cause` describes that finding.

use super::AccessReview;
use charter_events::{
    AccessReviewChecked, AccessReviewSettled, AccessSource, ItemWithAccess, UnansweredItem,
};

/// How many items one event of the check covered.
const ITEMS_PER_EVENT: usize = 200;

/// Returns the check for which an event is a sign.
pub(crate) fn check_in(before: &AccessReview, settled: &AccessReviewSettled) -> Option<AccessReviewChecked> {
    let (kept, ended): (Vec<_>, Vec<_>) = settled.unanswered.iter().partition(|it| before.is_kept(it.item));
    before.has_all_outcomes().then(|| AccessReviewChecked {
        review: settled.review,
        step: settled.step,
        still_has: ended.into_iter().map(remaining_access).collect(),
        role_grew: kept.into_iter().map(|it| it.item).collect(),
    })
}

/// A source that can't be read is left out, which never makes the access count as gone.
fn remaining_access(listed: &UnansweredItem) -> ItemWithAccess {
    let words = || listed.cause.as_deref().unwrap_or_default().split(' ');
    let source = |word: &str| match word.split_once(':')? {
        ("grant", id) => id.parse().ok().map(AccessSource::Grant),
        ("eligibility", id) => id.parse().ok().map(AccessSource::Eligibility),
        ("group", id) => id.parse().ok().map(AccessSource::Membership),
        _ => None,
    };
    ItemWithAccess {
        item: listed.item,
        sources: words().filter_map(source).collect(),
        members: words().find_map(|word| word.strip_prefix("members:")?.parse().ok()),
    }
}

/// Whether the check has more events than its ended items need. Since release 0.5.0 it ended with an empty event, which
/// says that it also covered the members of groups and the changed roles.
pub(crate) fn has_covered_members(review: &AccessReview) -> bool {
    review.old_check_events > events_of_ended_items(review)
}

/// Whether the next event is that empty event.
pub(crate) fn is_end_of_check(before: &AccessReview, next: &AccessReviewSettled) -> bool {
    before.is_access_checked
        && next.unanswered.is_empty()
        && before.old_check_events >= events_of_ended_items(before)
}

fn events_of_ended_items(review: &AccessReview) -> usize {
    let has_ended = |number| review.outcome(number).is_some_and(|outcome| outcome.is_end());
    review.items().iter().filter(|item| has_ended(item.number)).count().div_ceil(ITEMS_PER_EVENT)
}
