//! Divides left-out events into commands, and finds the commands that took access away.

use super::{
    LeftOut,
    region::{Changes, Later, Region},
};
use crate::replay;
use charter_events::{Effect, Event, Offset, StoredEvent, Timestamp};
use charter_policy::Policy;
use std::ops::Range;

/// So many commands are compared with the state before them. Further commands count as taking access away.
const COMPARISONS_MAX: usize = 10_000;

#[derive(Debug, Clone)]
pub struct LeftOutCommand {
    /// The positions of its events among the left-out events.
    pub events: Range<usize>,
    /// The offset of its first event.
    pub offset: Offset,
    /// Whether it ended a way in, or any access apart from that to the objects that it deleted. A command that can't be
    /// compared with the state before it counts too.
    pub takes_access: bool,
}

/// Returns the commands whose events follow an offset.
pub(crate) fn commands_after(left_out: &LeftOut<'_>, after: Offset) -> Vec<LeftOutCommand> {
    let mut commands = Vec::new();
    let mut policy = Some(left_out.restored.clone());
    let mut comparisons = 0;
    let mut position = 0;
    for events in left_out.events.chunk_by(|event, next| event.command.command_id == next.command.command_id)
    {
        let positions = position..position + events.len();
        position = positions.end;
        let before = policy.clone();
        policy = policy.and_then(|policy| applied(policy, events));
        let Some(first) = events.first().filter(|event| event.offset > after) else { continue };
        let effect = events.iter().map(effect_of).max().unwrap_or(TypicalEffect::None);
        comparisons += usize::from(effect == TypicalEffect::Depends);
        let takes_access = match (effect, before.as_ref().zip(policy.as_ref())) {
            (TypicalEffect::None, _) => false,
            (TypicalEffect::Depends, Some((before, after))) if comparisons <= COMPARISONS_MAX => {
                ends_access(before, after, first.recorded_at)
            }
            (TypicalEffect::Depends | TypicalEffect::EndsWayIn, _) => true,
        };
        commands.push(LeftOutCommand { events: positions, offset: first.offset, takes_access });
    }
    commands
}

/// Returns `None` after a gap.
pub(super) fn applied(mut policy: Policy, events: &[StoredEvent]) -> Option<Policy> {
    events.iter().all(|event| replay::apply(&mut policy, event).is_ok()).then_some(policy)
}

fn ends_access(before: &Policy, after: &Policy, now: Timestamp) -> bool {
    let changes = Changes::between(before, after, Later::Second, now);
    let has_remaining_place = |loss: &Region| {
        loss.places.iter().any(|place| place.object().is_none_or(|id| after.object(id).is_some()))
    };
    changes.is_cut || changes.losses.iter().any(has_remaining_place)
}

/// What an event's type says about the access that it takes away.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum TypicalEffect {
    None,
    Depends,
    EndsWayIn,
}

fn effect_of(stored: &StoredEvent) -> TypicalEffect {
    let Ok(event) = stored.decode() else { return TypicalEffect::EndsWayIn };
    match event {
        Event::UserSuspended(_)
        | Event::UserDeletionScheduled(_)
        | Event::UserErased(_)
        | Event::CredentialTokenRevoked(_)
        | Event::FactorRemoved(_)
        | Event::AgentCredentialRevoked(_)
        | Event::IntegrationRemovalStarted(_) => TypicalEffect::EndsWayIn,
        Event::GrantIssued(issued) if issued.effect == Effect::Allow => TypicalEffect::None,
        // A grant ends only together with another event, such as a deletion or a transfer.
        Event::GrantEnded(_)
        | Event::GrantExpired(_)
        | Event::ObjectCreated(_)
        | Event::ObjectDeleted(_)
        | Event::UserInvited(_)
        | Event::UserRegistered(_)
        | Event::IntegrationActed(_)
        | Event::IntegrationChecked(_)
        | Event::IntegrationSyncStarted(_)
        | Event::IntegrationResourceAdded(_) => TypicalEffect::None,
        _ => TypicalEffect::Depends,
    }
}
