//! Applies the events of escalations, and notes what other events mean for them.

use super::{Fold, FoldResult, cluster::awaited_end};
use crate::{Escalation, EscalationNote, EscalationState as State, state::escalations::subject_uuid};
use charter_events::{
    Actor, CorePermission, Effect, Eligibility, EligibilityId, EscalationEvent, EscalationId,
    EscalationRequested, Event, Timestamp, UserId,
};
use std::sync::Arc;

impl Fold<'_> {
    pub(super) fn escalation_event(&mut self, event: EscalationEvent<'_>) -> FoldResult {
        self.note_unnotified(event);
        let now = self.meta.recorded_at;
        let state = &mut self.policy.escalations;
        let note =
            |by: Option<UserId>, reason: &str| EscalationNote { by, at: now, reason: reason.to_owned() };
        match event {
            EscalationEvent::EligibilityGiven(e) => self.eligibility_given(&e.eligibility),
            EscalationEvent::EligibilityWithdrawn(e) => state
                .remove_eligibility(e.eligibility)
                .ok_or_else(|| self.missing("eligibility", &e.eligibility)),
            EscalationEvent::Requested(e) => self.escalation_requested(e),
            EscalationEvent::Approved(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.approvals.push(note(Some(e.by), &e.reason));
                if e.is_final {
                    escalation.recorded = State::Approved;
                    escalation.ends_at = now.plus_seconds(escalation.request.rules.activation_seconds);
                }
            }),
            EscalationEvent::Denied(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.denials.push(note(Some(e.by), &e.reason));
                if e.is_final {
                    escalation.recorded = State::Denied;
                    escalation.ends_at = now;
                }
            }),
            EscalationEvent::Activated(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.recorded = State::Active;
                escalation.ends_at = e.expires_at;
                escalation.activation = Some((now, e.grant));
            }),
            EscalationEvent::Extended(e) => {
                let inherited = state.derived.take(e.escalation.as_uuid());
                state.derived.0.extend(inherited.into_iter().map(|id| (e.successor.as_uuid(), id)));
                self.change_escalation(e.escalation, |escalation| {
                    escalation.recorded = State::Extended;
                    escalation.ends_at = now;
                })
            }
            EscalationEvent::Revoked(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.cluster_end = awaited_end(escalation, now);
                escalation.recorded = State::Revoked;
                escalation.ends_at = now;
                escalation.early_end = Some(note(e.by, &e.reason));
            }),
            EscalationEvent::Cancelled(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.recorded = State::Cancelled;
                escalation.ends_at = now;
                escalation.early_end = Some(note(e.by, &e.reason));
            }),
            EscalationEvent::Expired(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.recorded = escalation.state(Timestamp::MAX)
            }),
            EscalationEvent::Reviewed(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.review = Some(note(Some(e.by), &e.reason))
            }),
            EscalationEvent::Clamped(e) => self.change_escalation(e.escalation, |escalation| {
                escalation.request.seconds = escalation.request.seconds.min(e.seconds);
            }),
            EscalationEvent::DirectReported(e) => self.direct_escalation_reported(e),
            EscalationEvent::DirectEnded(e) => self.direct_escalation_ended(e),
            EscalationEvent::EndConfirmed(e) => self.end_confirmed(e.escalation),
            EscalationEvent::ClusterLinked(e) => self.cluster_linked(e),
            EscalationEvent::AlarmRaised(_) | EscalationEvent::Notified(_) => Ok(()),
        }
    }

    fn eligibility_given(&mut self, eligibility: &Eligibility) -> FoldResult {
        let is_from_administrator = self.actor_is_administrator();
        let state = &mut self.policy.escalations;
        state.put_eligibility(Arc::new(eligibility.clone()));
        if is_from_administrator {
            state.from_administrators.insert(eligibility.id);
        }
        if let Actor::User(giver) | Actor::Service(giver) = self.meta.actor {
            state.givers.0.insert((eligibility.id.as_uuid(), giver.as_uuid()));
            self.note_keepers_of_giver(eligibility.id, giver);
        }
        Ok(())
    }

    /// An eligibility from a release without keepers may be a user's break-glass, so the upgrade must not end it. The
    /// catalog of such a release lacks `core.user.protected`.
    fn note_keepers_of_giver(&mut self, eligibility: EligibilityId, giver: UserId) {
        if self.policy.permission(CorePermission::UserProtected.as_str()).is_none() {
            return;
        }
        let keepers = self.policy.untrusted_keepers(giver, self.meta.recorded_at);
        let links: Vec<_> = keepers.map(|keeper| (eligibility.as_uuid(), keeper.as_uuid())).collect();
        self.policy.escalations.keepers_of_givers.0.extend(links);
    }

    /// Keeps the range of offsets that the webhook has not been sent yet.
    fn note_unnotified(&mut self, event: EscalationEvent<'_>) {
        let EscalationEvent::Notified(e) = event else { return self.note_for_webhook() };
        let range = &mut self.policy.escalations.unnotified;
        *range =
            range.filter(|(_, last)| *last > e.through).map(|(after, last)| (after.max(e.through), last));
    }

    /// Adds this event to those that the webhook has to get.
    pub(super) fn note_for_webhook(&mut self) {
        let before = self.policy.version;
        let range = &mut self.policy.escalations.unnotified;
        *range = Some((range.map_or(before, |(after, _)| after), self.meta.offset));
    }

    fn escalation_requested(&mut self, e: &EscalationRequested) -> FoldResult {
        let policy = &*self.policy;
        let request = e.request.clone();
        let now = self.meta.recorded_at;
        if policy.escalation(e.escalation).is_some() {
            return Err(self.already_exists("escalation", &e.escalation));
        }
        let escalation = Escalation {
            id: e.escalation,
            role_name: policy.role_name(request.role),
            scope_name: policy.scope_name(request.scope),
            requested_at: now,
            extension: request
                .extends
                .and_then(|id| policy.escalation(id))
                .map_or(0, |earlier| earlier.extension.saturating_add(1)),
            ends_at: now.plus_seconds(request.rules.pending_seconds),
            activation: None,
            approvals: Vec::new(),
            denials: Vec::new(),
            early_end: None,
            review: None,
            eligible_on: policy.eligibility(request.eligibility).map_or(request.scope, |it| it.scope),
            direct: None,
            is_in_cluster: policy.is_in_cluster(request.scope),
            cluster_end: None,
            recorded: State::Pending,
            request,
        };
        self.policy.escalations.put(Arc::new(escalation));
        Ok(())
    }

    pub(super) fn change_escalation(
        &mut self,
        id: EscalationId,
        change: impl FnOnce(&mut Escalation),
    ) -> FoldResult {
        let mut escalation =
            self.policy.escalation(id).ok_or_else(|| self.missing("escalation", &id))?.clone();
        change(&mut escalation);
        self.policy.escalations.put(Arc::new(escalation));
        Ok(())
    }

    /// Notes what may rest on an escalation.
    pub(super) fn note_derived_from_escalations(&mut self, event: &Event) {
        let (Actor::User(actor) | Actor::Service(actor)) = self.meta.actor else { return };
        let policy = &*self.policy;
        let now = self.meta.recorded_at;
        let links: Vec<_> = match event {
            Event::GrantIssued(e) if e.expires_at.is_some() => {
                let ids = (e.effect == Effect::Allow)
                    .then(|| subject_uuid(e.subject))
                    .into_iter()
                    .chain([e.grant.as_uuid()]);
                policy
                    .escalations_behind_grant(actor, e.scope, now)
                    .flat_map(|source| ids.clone().map(|id| (source.id.as_uuid(), id)))
                    .collect()
            }
            _ => return,
        };
        self.policy.escalations.derived.0.extend(links);
    }
}
