//! Reads from a message only what takes access away, and skips whatever is invalid. After a refusal, that part is
//! carried out alone.

use crate::{
    filter::ResourceType,
    group::GroupResource,
    json_object::{self, JsonObject},
    patch::{self, Operation},
    refusals,
    user_update::PatchOp,
};
use charter_commands::LockOut;
use charter_control::MemberChange;
use charter_events::{Hash, UserId};
use charter_http_core::{lock_out, problem::Problem, request_context::AuthenticatedRequest};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Takes the access away in spite of a refusal, records the leavers who keep theirs, and returns the refusal.
pub(crate) async fn lock_out(
    request: &AuthenticatedRequest,
    refusal: Problem,
    leavers: LockOut,
    body: Hash,
) -> Problem {
    let locked_out = lock_out::after_refusal(request, refusal, leavers, body).await;
    if !locked_out.remaining_leavers.is_empty() {
        refusals::store(request, request.user, &locked_out.problem, locked_out.remaining_leavers).await;
    }
    locked_out.problem
}

/// Whether a `PUT` or `PATCH` of a user sets `active` to false. The last valid value counts.
pub(crate) fn deactivates(request: &AuthenticatedRequest, message: Map<String, Value>) -> bool {
    let operations = operations_on(request, ResourceType::User, "active", message);
    let value = |operation: Operation| json_object::boolean("active", &operation.op.into_value()).ok();
    operations.into_iter().rev().find_map(value) == Some(false)
}

/// Returns the members that a `PUT` or `PATCH` removes from a group.
pub(crate) fn removed_members(
    request: &AuthenticatedRequest,
    group: &GroupResource<'_>,
    message: Map<String, Value>,
) -> Vec<UserId> {
    let mut change = MemberChange::default();
    for operation in operations_on(request, ResourceType::Group, "members", message) {
        match (operation.filter, operation.op) {
            (None, PatchOp::Add(value)) => match readable_ids(value) {
                Some(users) => change.add(users),
                // The list may have been meant to name the members who stay.
                None if matches!(change, MemberChange::Replace(_)) => change = MemberChange::default(),
                None => {}
            },
            (None, PatchOp::Replace(value)) => {
                if let Some(users) = readable_ids(value) {
                    change = MemberChange::Replace(users);
                }
            }
            (None, PatchOp::Remove) => change = MemberChange::Replace(BTreeSet::new()),
            (None, PatchOp::RemoveValues(value)) => change.remove(readable_ids(value).unwrap_or_default()),
            (Some(filter), PatchOp::Remove | PatchOp::RemoveValues(_)) => {
                group.remove_matching(&filter, &mut change)
            }
            (Some(_), PatchOp::Add(_) | PatchOp::Replace(_)) => {}
        }
    }
    change.removed(group.policy, group.view.id, &request.caller)
}

fn operations_on(
    request: &AuthenticatedRequest,
    kind: ResourceType,
    attribute: &str,
    message: Map<String, Value>,
) -> Vec<Operation> {
    let Ok(mut message) = JsonObject::new(message) else { return Vec::new() };
    if request.route.method == "PATCH" {
        let mut operations = patch::readable_operations(kind, message);
        operations.retain(|operation| operation.name == attribute && operation.part.is_none());
        return operations;
    }
    let replace = |value| Operation {
        name: attribute.to_owned(),
        filter: None,
        part: None,
        op: PatchOp::Replace(value),
    };
    message.take(attribute).map(replace).into_iter().collect()
}

/// Returns `None` if a list has entries and none has an id. Such a list was not understood, and must not empty a group.
fn readable_ids(value: Value) -> Option<BTreeSet<UserId>> {
    let id_of = |entry| {
        let id = json_object::object("members", entry).ok()?.take("value")?;
        uuid::Uuid::try_parse(id.as_str()?.trim()).ok().map(UserId::new)
    };
    let entries = json_object::into_list(value);
    let is_empty = entries.is_empty();
    let ids: BTreeSet<UserId> = entries.into_iter().filter_map(id_of).collect();
    (is_empty || !ids.is_empty()).then_some(ids)
}
