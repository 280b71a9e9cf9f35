//! E-mails about escalations: to approvers when they have to act, and to requesters when others have.

use crate::{
    accounts::Accounts,
    notices::{Notice, QueueShare},
};
use charter_events::{Area, EscalationEvent, Event, Offset, UserId, duration_text, suggested_command};
use charter_policy::{Escalation, Policy};
use std::{collections::BTreeSet, sync::Arc};

const RECIPIENTS_MAX: usize = 50;

/// Returns who hears of an event, the start of the subject, and the verb of the command that they may want to run.
fn audience(
    policy: &Policy,
    escalation: &Escalation,
    event: EscalationEvent<'_>,
) -> Option<(BTreeSet<UserId>, &'static str, &'static str)> {
    let rules = &escalation.request.rules;
    let requester = [escalation.request.user].into();
    let members = rules.approvers.into_iter().flat_map(|group| policy.members(group));
    let approvers =
        members.filter(|user| policy.user(*user).is_some_and(|user| user.is_active())).take(RECIPIENTS_MAX);
    Some(match event {
        EscalationEvent::Requested(_) if rules.approvals > 0 => {
            (approvers.collect(), "Approval needed", "approve")
        }
        EscalationEvent::AlarmRaised(_) => {
            let administrators =
                policy.permanent_administrators(policy.recorded_at()).into_iter().take(RECIPIENTS_MAX);
            (approvers.chain(administrators).collect(), "Break-glass", "show")
        }
        EscalationEvent::Approved(e) if e.is_final && rules.activation_seconds > 0 => {
            (requester, "Approved", "activate")
        }
        EscalationEvent::Activated(_) => (requester, "Active", "show"),
        EscalationEvent::Denied(e) if e.is_final => (requester, "Denied", "show"),
        EscalationEvent::Revoked(_) | EscalationEvent::Cancelled(_) | EscalationEvent::Expired(_) => {
            (requester, "Ended", "show")
        }
        _ => return None,
    })
}

impl Accounts {
    async fn requester_name(&self, escalation: &Escalation) -> String {
        if let Some(name) = escalation.name_without_account() {
            return format!("{name} (no account)");
        }
        let user = escalation.request.user;
        self.profile(user).await.map_or_else(|| user.to_string(), |names| names.username.to_string())
    }

    pub(crate) async fn send_escalation_notices(
        self: Arc<Self>,
        events: Vec<Event>,
        version: Offset,
        actor: Option<UserId>,
    ) {
        let Ok(policy) = self.engine.wait_for_version(version).await else {
            return tracing::warn!("e-mails about an escalation were not sent");
        };
        for event in &events {
            let Area::Escalation(event) = event.area() else { continue };
            let Some(escalation) = event.escalation().and_then(|id| policy.escalation(id)) else { continue };
            let Some((users, headline, verb)) = audience(&policy, escalation, event) else { continue };
            let Escalation { id, request, role_name, scope_name, ends_at, .. } = escalation;
            let requester = self.requester_name(escalation).await;
            let kind = if escalation.direct.is_some() { "direct escalation" } else { "escalation" };
            let subject = format!("{headline}: {requester} as {role_name}");
            let text = format!(
                "The {kind} of {requester} {}\n\nRole: {role_name} on {scope_name}\nLength: {}\nReason: {}\n\
                 Ticket: {}\nState: {}\nEnd: {ends_at}\n\n    {command}\n",
                event.summary(),
                duration_text(request.seconds),
                request.reason,
                request.ticket.as_deref().unwrap_or("none"),
                escalation.state(self.engine.now()).as_str(),
                command = suggested_command!("charter escalate {} {}", verb, id),
            );
            let recipients = users.into_iter().filter(|user| Some(*user) != actor).collect();
            let share = match event {
                EscalationEvent::AlarmRaised(_) => QueueShare::AlarmAbout(request.user),
                _ => QueueShare::User(request.user),
            };
            self.notify(Notice { recipients, subject, text }, share).await;
        }
    }
}
