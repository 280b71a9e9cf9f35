//! Describes what became of the items of `POST /changes`.

use charter_api_types::{self as dto, ChangeItem, ItemResult, LeftBehind};
use charter_commands::goals::{self, ItemOutcome};

pub(super) fn to_result(result: &goals::ItemResult, dry_run: bool) -> ItemResult {
    let left = result.left_behind;
    ItemResult {
        outcome: to_outcome(result.outcome),
        id: result.id.filter(|_| !dry_run),
        changed: result.changed.iter().map(|member| (*member).to_owned()).collect(),
        unfinished: result.is_unfinished,
        left_behind: (left != goals::LeftBehind::NOTHING).then_some(LeftBehind {
            objects: left.objects as u64,
            grants: left.grants as u64,
            groups: left.groups as u64,
            eligibilities: left.eligibilities as u64,
        }),
        active: result.stays_inactive.then_some(false),
    }
}

/// The first request's results are not kept, so each removal of a customer's member may be unfinished.
pub(super) fn repeated_result(item: &ChangeItem) -> ItemResult {
    ItemResult {
        outcome: dto::ItemOutcome::Repeated,
        id: None,
        changed: Vec::new(),
        unfinished: item.remove && item.member.as_ref().is_some_and(|member| member.customer.is_some()),
        left_behind: None,
        active: None,
    }
}

pub(crate) const fn to_outcome(outcome: ItemOutcome) -> dto::ItemOutcome {
    match outcome {
        ItemOutcome::Created => dto::ItemOutcome::Created,
        ItemOutcome::Changed => dto::ItemOutcome::Changed,
        ItemOutcome::Removed => dto::ItemOutcome::Removed,
        ItemOutcome::Unchanged => dto::ItemOutcome::Unchanged,
    }
}
