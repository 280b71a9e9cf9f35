//! When a request has enough approvals, and the events that begin its escalation.

use crate::Context;
use charter_events::{
    EscalationActivated, EscalationAlarmRaised, EscalationExtended, EscalationId, EscalationRequest, Event,
    GrantRevoked, Timestamp, UserId,
};
use charter_policy::{Escalation, EscalationState, Policy, escalation_grant};

/// Counts the approvers among some users who are independent of the requester and of each other, until it is enough.
pub(super) fn independent_approvers(
    policy: &Policy,
    request: &EscalationRequest,
    mut users: impl Iterator<Item = UserId>,
    now: Timestamp,
) -> u32 {
    let mut counted = vec![request.user];
    for count in 0..request.rules.approvals {
        let counts = |user: &UserId| {
            policy.is_approver(request, *user)
                && counted.iter().all(|other| policy.is_other_person(*user, *other, now))
        };
        let Some(next) = users.find(counts) else { return count };
        counted.push(next);
    }
    request.rules.approvals
}

fn replaced<'p>(policy: &'p Policy, request: &EscalationRequest, now: Timestamp) -> Option<&'p Escalation> {
    policy.escalation(request.extends?).filter(|earlier| earlier.state(now) == EscalationState::Active)
}

/// An extension adds to the time that is left, but no end is further away than the maximum.
pub(super) fn end_if_activated(policy: &Policy, request: &EscalationRequest, now: Timestamp) -> Timestamp {
    let from = replaced(policy, request, now).map_or(now, |earlier| earlier.ends_at);
    from.plus_seconds(request.seconds).min(now.plus_seconds(request.rules.max_seconds))
}

pub(super) fn activate(
    policy: &Policy,
    ctx: &mut Context<'_>,
    escalation: EscalationId,
    request: &EscalationRequest,
) -> Vec<Event> {
    let grant = ctx.ids.next().into();
    let expires_at = end_if_activated(policy, request, ctx.now);
    let mut events = vec![
        escalation_grant(grant, request.user, request.role, request.scope, expires_at).into(),
        EscalationActivated { escalation, grant, expires_at }.into(),
    ];
    if let Some(earlier) = replaced(policy, request, ctx.now) {
        events.push(EscalationExtended { escalation: earlier.id, successor: escalation }.into());
        events.extend(earlier.grant().map(|grant| GrantRevoked { grant }.into()));
    }
    if request.rules.break_glass {
        events.push(EscalationAlarmRaised { escalation }.into());
    }
    events
}
