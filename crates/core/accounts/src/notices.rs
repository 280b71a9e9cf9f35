//! Sends a feature's e-mail to users. Must not know what the e-mail is about.

use crate::{
    accounts::Accounts,
    email_templates::{greeting, installation_name},
    mail_port::Email,
    mail_queue::{QueueSlot, log_dropped_notice},
};
use charter_engine::ClientKey;
use charter_events::UserId;
use std::time::Duration;
use tokio::time::Instant;

const WAIT_FOR_QUEUE_STEP: Duration = Duration::from_secs(1);

/// An e-mail for users. A user without an address is left out.
#[derive(Debug)]
pub struct Notice {
    pub recipients: Vec<UserId>,
    /// The subject, to which the installation's name is added.
    pub subject: String,
    /// The text after the greeting.
    pub text: String,
}

/// The share of the queue that a notice uses. An e-mail for which that share has no room is dropped, and logged.
#[derive(Debug, Clone, Copy)]
pub enum QueueShare {
    /// The share of the user who caused the notice.
    User(UserId),
    /// The reserve for alarms. A user who has used up their own share must not silence an alarm.
    AlarmAbout(UserId),
    /// The server's own share, which crowds out no user's security notice. The e-mail waits for room.
    Server { wait_until: Instant },
}

impl Accounts {
    /// Returns the address at which users reach this installation, for links in e-mails.
    pub fn public_url(&self) -> Option<&str> {
        self.config.public_url.as_deref()
    }

    /// Queues an e-mail for each recipient of a notice.
    pub async fn notify(&self, notice: Notice, share: QueueShare) {
        let subject =
            format!("{} at {}", notice.subject, installation_name(self.engine.policy().installation()));
        for recipient in notice.recipients {
            let names = self.profile(recipient).await;
            let Some(to) = names.as_ref().and_then(|names| names.email.clone()) else { continue };
            let text = format!("{}\n\n{}", greeting(names.as_ref()), notice.text).into();
            let email = Email { to, subject: subject.clone(), text };
            match self.slot_in(share).await {
                Some(slot) => self.mail.enqueue(slot, recipient, None, email),
                None => log_dropped_notice(recipient),
            }
        }
    }

    async fn slot_in(&self, share: QueueShare) -> Option<QueueSlot> {
        match share {
            QueueShare::User(user) => self.mail.reserve_for_notice(ClientKey::User(user)).ok(),
            QueueShare::AlarmAbout(user) => self.mail.reserve_for_alarm(ClientKey::User(user)).ok(),
            QueueShare::Server { wait_until } => self.wait_for_slot(wait_until).await,
        }
    }

    async fn wait_for_slot(&self, deadline: Instant) -> Option<QueueSlot> {
        loop {
            let slot = self.mail.reserve_for_notice(ClientKey::Unidentified).ok();
            if slot.is_some() || Instant::now() >= deadline {
                return slot;
            }
            self.engine.stop_signal().run_until_cancelled(tokio::time::sleep(WAIT_FOR_QUEUE_STEP)).await?;
        }
    }
}
