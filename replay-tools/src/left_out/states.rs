//! Derives the states that a comparison needs from the states that logs have had.

use crate::ToolError;
use charter_events::{
    Actor, Event, EventMeta, Offset, UserDeletionCancelled, UserReactivated, UserRegistered,
};
use charter_policy::{Policy, UserStatus};

/// Returns the state after events that are in no log.
pub(super) fn applied(policy: &Policy, events: &[Event]) -> Result<Policy, ToolError> {
    let mut after = policy.clone();
    for event in events {
        let offset = after.version().plus(1).unwrap_or(Offset::MAX);
        let meta = EventMeta { offset, recorded_at: after.recorded_at(), actor: Actor::System };
        after.apply(&meta, event).map_err(|error| ToolError::Fold { offset, why: error.to_string() })?;
    }
    Ok(after)
}

/// Returns the state in which every account is active, unless it was erased. Access is compared in such states.
/// Otherwise a suspension would hide a user's additional access until an administrator lifts the suspension.
pub(super) fn with_active_accounts(policy: &Policy) -> Result<Policy, ToolError> {
    let awaiting = policy.users().filter(|user| user.status == UserStatus::AwaitingDeletion);
    let cancellations: Vec<Event> =
        awaiting.map(|user| UserDeletionCancelled { user: user.id }.into()).collect();
    let undeleted = applied(policy, &cancellations)?;
    let mut activations: Vec<Event> = Vec::new();
    for user in undeleted.users() {
        match (user.status, user.profile) {
            (UserStatus::Suspended, _) => activations.push(UserReactivated { user: user.id }.into()),
            (UserStatus::Invited, Some(profile)) => {
                activations
                    .push(UserRegistered { user: user.id, kind: user.kind, profile: profile.clone() }.into());
            }
            _ => {}
        }
    }
    applied(&undeleted, &activations)
}
