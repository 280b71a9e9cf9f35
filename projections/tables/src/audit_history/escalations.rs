//! The entries of events of escalations. Each names its subject, role and scope, and has a `summary` for people.

use super::entry::Entry;
use charter_events::{Eligibility, EscalationEvent, EscalationRequest, Scope, Subject, UserId};

impl Entry<'_> {
    pub(super) fn escalation_event(self, event: EscalationEvent<'_>) -> Self {
        let before = self.before;
        let (entry, noun) = match event {
            EscalationEvent::Notified(e) => return self.new_value("through", e.through.get()),
            EscalationEvent::EligibilityGiven(e) => {
                let earlier_rules =
                    before.eligibility(e.eligibility.id).map(|it| serde_json::json!(it.rules));
                (
                    self.eligibility(Some(&e.eligibility)).optional_old_value("rules", earlier_rules),
                    "eligibility",
                )
            }
            EscalationEvent::EligibilityWithdrawn(e) => {
                (self.eligibility(before.eligibility(e.eligibility)), "eligibility")
            }
            EscalationEvent::Requested(e) => (self.request(Some(&e.request)), "escalation"),
            EscalationEvent::DirectReported(e) => {
                let entry = self.direct(e.user, Scope::Object(e.object));
                (entry.new_value("record", e.record.to_string()), "escalation")
            }
            EscalationEvent::ClusterLinked(e) => (self.user(e.user).scope(Scope::Object(e.cluster)), "user"),
            _ => match event.escalation().and_then(|id| before.escalation(id)) {
                Some(known) if known.direct.is_some() => {
                    let user = known.name_without_account().is_none().then_some(known.request.user);
                    (self.direct(user, known.request.scope), "direct escalation")
                }
                known => (self.request(known.map(|known| &known.request)), "escalation"),
            },
        };
        let summary = format!("the {noun} {}", event.summary());
        let id = event.escalation().map(|id| id.to_string());
        entry
            .search_term(id.as_deref().unwrap_or_default())
            .optional_new_value("escalation", id)
            .search_term(&summary)
            .new_value("summary", summary)
    }

    fn eligibility(self, eligibility: Option<&Eligibility>) -> Self {
        let Some(Eligibility { id, subject, role, scope, rules }) = eligibility else { return self };
        let entry = match *subject {
            Subject::User(user) => self.user(user),
            Subject::Group(group) => self.group(group),
        };
        entry
            .role(*role)
            .scope(*scope)
            .new_value("eligibility", id.to_string())
            .new_value("rules", serde_json::json!(rules))
    }

    /// Its role is the cluster's, and its user may have no account.
    fn direct(self, user: Option<UserId>, scope: Scope) -> Self {
        let entry = self.scope(scope).new_value("direct", true);
        match user {
            Some(user) => entry.user(user),
            None => entry,
        }
    }

    fn request(self, request: Option<&EscalationRequest>) -> Self {
        let Some(EscalationRequest { user, role, scope, ticket, .. }) = request else { return self };
        self.user(*user)
            .role(*role)
            .scope(*scope)
            .search_term(ticket.as_deref().unwrap_or_default())
            .optional_new_value("ticket", ticket.clone())
    }
}
