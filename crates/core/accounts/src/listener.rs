//! What accounts add to every command: the limit on changes of one's own account, and security notices by e-mail.

use crate::{
    accounts::Accounts,
    email_templates,
    mail_port::Email,
    mail_queue::log_dropped_notice,
    security_notices::{self, SecurityChange, SecurityNotice},
    self_service_rate_limit::limit_own_changes,
};
use charter_engine::{AfterCommit, ClientKey, CommandError, Listener, Request};
use charter_events::{Area, Event, Timestamp, UserId};
use charter_policy::{Caller, Policy};
use std::sync::Arc;

impl Listener for Accounts {
    fn admit(&self, policy: &Policy, request: &Request) -> Result<(), CommandError> {
        limit_own_changes(self, policy, request)
    }

    fn decided(
        self: Arc<Self>,
        before: &Policy,
        caller: &Caller,
        events: &[Event],
        at: Timestamp,
    ) -> Option<AfterCommit> {
        if !self.sends_mail() {
            return None;
        }
        let notices = security_notices::for_events(before, caller, events, at);
        let escalation_events: Vec<_> =
            events.iter().filter(|event| matches!(event.area(), Area::Escalation(_))).cloned().collect();
        let version = before.version().plus(events.len() as u64)?;
        let actor = caller.user();
        Some(Box::new(move || {
            if !escalation_events.is_empty() {
                self.engine.spawn(Arc::clone(&self).send_escalation_notices(
                    escalation_events,
                    version,
                    actor,
                ));
            }
            for notice in notices {
                let accounts = Arc::clone(&self);
                self.engine.spawn(async move { accounts.send_notice(notice).await });
            }
        }))
    }

    fn user_erased(&self, user: UserId) {
        self.forget(user);
    }
}

impl Accounts {
    async fn send_notice(&self, mut notice: SecurityNotice) {
        let names = self.profile(notice.user).await;
        let previous = match &notice.previous_profile {
            Some(previous) => self.decrypt_profile(notice.user, previous).await.unwrap_or_else(|error| {
                tracing::warn!(user = %notice.user, ?error, "a notice can't reach the user's previous address");
                None
            }),
            None => None,
        };
        let address = |names: Option<&charter_events::Profile>| names.and_then(|names| names.email.clone());
        let mut addresses = vec![address(names.as_ref()), address(previous.as_ref())];
        addresses.dedup();
        if addresses.len() == 1 {
            // A handover states the address even if it stays.
            notice.changes.retain(|change| *change != SecurityChange::Address);
        }
        if notice.changes.is_empty() {
            return;
        }
        let policy = self.engine.policy();
        let server = self.config.public_url.as_deref();
        for to in addresses.into_iter().flatten() {
            let Ok(slot) = self.mail.reserve_for_notice(ClientKey::User(notice.user)) else {
                log_dropped_notice(notice.user);
                return;
            };
            let (subject, text) =
                email_templates::notice(policy.installation(), server, names.as_ref(), &notice);
            self.mail.enqueue(slot, notice.user, None, Email { to, subject, text });
        }
    }
}
