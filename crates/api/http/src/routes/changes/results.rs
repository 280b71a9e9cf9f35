//! The response of `POST /changes` as the server writes it.
//!
//! `charter_api_types` has structs of the same names with fewer members. Programs build those with struct literals, so
//! they can't gain a member.

use super::items::ChangeItem;
use charter_api_types as dto;
use charter_commands::goals::{self, ItemOutcome};
use charter_events::Offset;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

/// The result of changes.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ChangesResponse {
    /// What became of each item, in their order.
    results: Vec<ItemResult>,
    /// The policy version from which all items hold. In a dry run, the version that they were compared with.
    #[schema(value_type = u64)]
    policy_version: Offset,
    /// What the caller should know about the change, such as that it overrules a deny.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

/// What became of an item.
#[derive(Debug, Serialize, ToSchema)]
struct ItemResult {
    /// What the item did.
    outcome: dto::ItemOutcome,
    /// The id of the user, group, role, object or grant. Absent for a membership, after a removal, in a repeated
    /// request and in a dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<Uuid>,
    /// The members of the item that differed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    changed: Vec<String>,
    /// True if a customer's member is removed, and may still have groups, allows or objects there. Send the item again
    /// as the integration itself, until this member is absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    unfinished: bool,
    /// What a `leaver` still has in the home, because the caller could not take it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    left_behind: Option<LeftBehind>,
    /// False if the item asked for an active user, and another caller has suspended or deleted that user. An
    /// application lifts only its own suspensions and deletions. Otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    active: Option<bool>,
}

/// How much a user who was removed from a home still has there.
#[derive(Debug, Serialize, ToSchema)]
struct LeftBehind {
    /// The objects that the caller or the heir can't reach, for example because their inheritance is off.
    objects: u64,
    /// The allows that the caller may not revoke.
    grants: u64,
    /// The groups from which the caller may not remove the user.
    groups: u64,
    /// The eligibilities that the caller may not withdraw.
    eligibilities: u64,
}

impl LeftBehind {
    fn of(left: goals::LeftBehind) -> Option<Self> {
        (left != goals::LeftBehind::NOTHING).then_some(Self {
            objects: left.objects as u64,
            grants: left.grants as u64,
            groups: left.groups as u64,
            eligibilities: left.eligibilities as u64,
        })
    }
}

impl ChangesResponse {
    pub(super) fn of(
        results: &[goals::ItemResult],
        dry_run: bool,
        policy_version: Offset,
        warnings: Vec<String>,
    ) -> Self {
        let to_result = |result: &goals::ItemResult| ItemResult {
            outcome: to_outcome(result.outcome),
            id: result.id.filter(|_| !dry_run),
            changed: result.changed.iter().map(|member| (*member).to_owned()).collect(),
            unfinished: result.is_unfinished,
            left_behind: LeftBehind::of(result.left_behind),
            active: result.stays_inactive.then_some(false),
        };
        Self { results: results.iter().map(to_result).collect(), policy_version, warnings }
    }

    /// The first request's results are not kept, so each removal of a customer's member may be unfinished.
    pub(super) fn repeated(items: &[ChangeItem], policy_version: Offset) -> Self {
        let to_result = |item: &ChangeItem| ItemResult {
            outcome: dto::ItemOutcome::Repeated,
            id: None,
            changed: Vec::new(),
            unfinished: item.remove && item.member.as_ref().is_some_and(|member| member.customer.is_some()),
            left_behind: None,
            active: None,
        };
        Self { results: items.iter().map(to_result).collect(), policy_version, warnings: Vec::new() }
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
