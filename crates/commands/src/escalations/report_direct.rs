//! Records that a user took a role in a cluster without Charter, and raises the alarm. It grants nothing.
//!
//! A refusal would lose an alarm. So nothing is asked of the user, the times or the texts, and there is no quota.
//!
//! Refusals: `not_found`; `forbidden` without `core.escalation.report`; `token_too_narrow`.

use super::{REASON_CHARS_MAX, cut_to_line, may_report_on};
use crate::{CommandEvents, Context, Refusal, authorize::object_with_permission, command::Decide};
use charter_events::{
    CorePermission, DirectEscalationEnded, DirectEscalationReported, EscalationAlarmRaised, EscalationId,
    EscalationRevoked, Event, ObjectId, Timestamp, UserId,
};
use charter_policy::{Escalation, EscalationState, Policy};
use uuid::Uuid;

const NAME_CHARS_MAX: usize = 300;

/// Reports a direct escalation. A repeated report records only its end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportDirectEscalation {
    /// The uid of its record in the cluster.
    pub record: Uuid,
    /// `cluster:NAME` or `namespace:CLUSTER/NAME`.
    pub place: String,
    pub user: Option<UserId>,
    pub cluster_user: String,
    /// The name of the Kubernetes role.
    pub role: String,
    pub reason: String,
    pub began_at: Timestamp,
    pub expires_at: Timestamp,
    pub ended_at: Option<Timestamp>,
}

impl Decide for ReportDirectEscalation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let object = self.object(policy, ctx)?;
        let known = self.known(policy, ctx);
        let escalation = known.map_or_else(|| ctx.ids.next().into(), |known| known.id);
        let mut events: Vec<Event> = Vec::new();
        if known.is_none() {
            events.push(self.reported(policy, escalation, object).into());
            events.push(EscalationAlarmRaised { escalation }.into());
        }
        let recorded_end = known.and_then(|known| known.direct.as_ref()?.ended_at);
        let is_active = known.is_none_or(|known| known.state(ctx.now) == EscalationState::Active);
        match self.ended_at {
            Some(ended_at) if recorded_end.is_none() => {
                events.push(DirectEscalationEnded { escalation, ended_at }.into());
            }
            None if is_active && self.has_inactive_user(policy, known) => {
                let reason = "its user is suspended, deleted or not yet active".to_owned();
                events.push(EscalationRevoked { escalation, by: None, reason }.into());
            }
            _ => {}
        }
        Ok(CommandEvents::created(escalation.as_uuid(), events))
    }
}

impl ReportDirectEscalation {
    /// A namespace may be unregistered, deleted or sealed. Then its cluster takes the record.
    fn object(&self, policy: &Policy, ctx: &Context<'_>) -> Result<ObjectId, Refusal> {
        let permitted = |object: Option<ObjectId>| {
            let object = object.unwrap_or(ObjectId::UNKNOWN);
            object_with_permission(policy, ctx, "scope", object, CorePermission::EscalationReport)
                .map(|_| object)
        };
        permitted(policy.object_of_place(&self.place))
            .or_else(|refusal| permitted(policy.cluster_around(&self.place)).map_err(|_| refusal))
    }

    fn known<'p>(&self, policy: &'p Policy, ctx: &Context<'_>) -> Option<&'p Escalation> {
        let place = cut_to_line(&self.place, NAME_CHARS_MAX);
        policy
            .direct_escalations(self.record)
            .find(|known| known.scope_name == place && may_report_on(policy, ctx.caller, known, ctx.now))
    }

    /// A connector no longer finds a user who was erased, and may find one only after its first report.
    fn has_inactive_user(&self, policy: &Policy, known: Option<&Escalation>) -> bool {
        let users = self.user.into_iter().chain(known.map(|known| known.request.user));
        users.filter_map(|user| policy.user(user)).any(|user| !user.is_active())
    }

    fn reported(
        &self,
        policy: &Policy,
        escalation: EscalationId,
        object: ObjectId,
    ) -> DirectEscalationReported {
        let user = self.user.filter(|user| policy.user(*user).is_some());
        DirectEscalationReported {
            escalation,
            record: self.record,
            place: cut_to_line(&self.place, NAME_CHARS_MAX),
            object,
            user,
            // Record the Kubernetes user name only if no Charter user matches. The name is stored unencrypted, so
            // erasing the user could not remove it from the log.
            cluster_user: user.is_none().then(|| cut_to_line(&self.cluster_user, NAME_CHARS_MAX)),
            role: cut_to_line(&self.role, NAME_CHARS_MAX),
            reason: cut_to_line(&self.reason, REASON_CHARS_MAX),
            began_at: self.began_at,
            expires_at: self.expires_at,
        }
    }
}
