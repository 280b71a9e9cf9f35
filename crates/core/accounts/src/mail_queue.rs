//! Sends e-mails in the background: a bounded number at once, each attempted a few times. No request waits for one.
//!
//! An e-mail exists only in memory, because its text may contain a secret. A server that shuts down attempts each one
//! once more, for a bounded time; an e-mail that was not sent by then is lost. The store records beside a one-time link
//! that its e-mail was sent, so that users can see when one was not, and send another. Logs contain the user and the
//! reason of a failure, never an address, a name or the text.

use crate::{
    config::AccountsConfig,
    mail_port::{Email, MailError, Mailer},
};
use charter_engine::{ClientKey, Engine, PermitPool, Permits};
use charter_events::{Timestamp, UserId};
use charter_store::{LinkDelivery, SecretWrite, causes};
use std::{
    collections::HashSet,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::sync::Semaphore;
use uuid::Uuid;

/// How many e-mails the queue holds, including those that wait for another attempt.
const QUEUED_EMAILS_MAX: usize = 1_000;
/// How many of them may be notices of account changes.
const QUEUED_NOTICES_MAX: usize = 250;
/// How many e-mails are sent to the mail server at the same time.
const SENDING_AT_ONCE_MAX: usize = 4;
/// How many alarms the queue holds besides. One user gets half: enough for 100 alarms to 100 recipients each.
const QUEUED_ALARMS_MAX: usize = 20_000;
/// How many alarms are sent at the same time, besides the other e-mails.
const SENDING_ALARMS_AT_ONCE_MAX: usize = 2;
const ATTEMPTS_MAX: u32 = 6;
/// The pause before each further attempt grows by this factor.
const PAUSE_FACTOR: u32 = 4;
const ATTEMPT_SECONDS_MAX: u64 = 30;

/// A reserved slot of the queue, for one e-mail.
pub(crate) struct QueueSlot {
    _permits: Vec<Permits>,
    /// The connections that the e-mail waits for.
    connections: Arc<Semaphore>,
}

/// The queue holds as many e-mails as it may.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MailQueueFull;

/// The e-mails that are being sent.
pub(crate) struct MailQueue {
    engine: Engine,
    config: AccountsConfig,
    slots: PermitPool,
    notices: PermitPool,
    alarms: PermitPool,
    connections: Arc<Semaphore>,
    alarm_connections: Arc<Semaphore>,
    /// The ids of the one-time links in them.
    in_flight_links: Mutex<HashSet<Uuid>>,
}

/// The status of the e-mail with a one-time link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EmailStatus {
    /// The mail server accepted it.
    Sent,
    /// It is being sent.
    Waiting,
    /// It was given up, or the server shut down before it was sent. A new one must be sent.
    Failed,
}

impl MailQueue {
    pub(crate) fn new(engine: Engine, config: AccountsConfig) -> Self {
        for outcome in ["sent", "tried", "given_up"] {
            metrics::counter!("charter_letters_total", "outcome" => outcome).increment(0);
        }
        Self {
            engine,
            config,
            slots: PermitPool::new(QUEUED_EMAILS_MAX),
            notices: PermitPool::new(QUEUED_NOTICES_MAX),
            alarms: PermitPool::new(QUEUED_ALARMS_MAX),
            connections: Arc::new(Semaphore::new(SENDING_AT_ONCE_MAX)),
            alarm_connections: Arc::new(Semaphore::new(SENDING_ALARMS_AT_ONCE_MAX)),
            in_flight_links: Mutex::default(),
        }
    }

    /// Whether this server is sending the e-mail with a link.
    pub(crate) fn is_in_flight(&self, link: Uuid) -> bool {
        self.in_flight_links().contains(&link)
    }

    fn in_flight_links(&self) -> MutexGuard<'_, HashSet<Uuid>> {
        self.in_flight_links.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reserves a slot for an e-mail before the command that causes it, so that the command fails if the e-mail could
    /// not be sent. A client that causes many e-mails leaves slots for others.
    pub(crate) fn reserve(&self, client: ClientKey) -> Result<QueueSlot, MailQueueFull> {
        let slot = self.slots.try_acquire(client, 1).ok_or(MailQueueFull)?;
        Ok(QueueSlot { _permits: vec![slot], connections: Arc::clone(&self.connections) })
    }

    /// Reserves a slot for a notice, after the change it reports. Notices don't use up the slots of e-mails with links.
    pub(crate) fn reserve_for_notice(&self, client: ClientKey) -> Result<QueueSlot, MailQueueFull> {
        let notice = self.notices.try_acquire(client, 1).ok_or(MailQueueFull)?;
        let slot = self.slots.try_acquire(client, 1).ok_or(MailQueueFull)?;
        Ok(QueueSlot { _permits: vec![slot, notice], connections: Arc::clone(&self.connections) })
    }

    /// Reserves a slot for an alarm. Alarms share neither slots nor connections with other e-mails, which any user can
    /// cause.
    pub(crate) fn reserve_for_alarm(&self, client: ClientKey) -> Result<QueueSlot, MailQueueFull> {
        let slot = self.alarms.try_acquire(client, 1).ok_or(MailQueueFull)?;
        Ok(QueueSlot { _permits: vec![slot], connections: Arc::clone(&self.alarm_connections) })
    }
}

/// How long it takes at most until an e-mail is sent or given up.
pub(crate) fn max_delivery_time(pause: Duration) -> Duration {
    let mut next_pause = pause;
    let mut all_pauses = Duration::ZERO;
    for _ in 1..ATTEMPTS_MAX {
        all_pauses = all_pauses.saturating_add(next_pause);
        next_pause = next_pause.saturating_mul(PAUSE_FACTOR);
    }
    all_pauses.saturating_add(Duration::from_secs(ATTEMPT_SECONDS_MAX * u64::from(ATTEMPTS_MAX)))
}

/// Logs that a notice is not sent because the queue is full.
pub(crate) fn log_dropped_notice(to: UserId) {
    tracing::warn!(user = %to, "an e-mail about a change was not sent: too many are being sent");
    count_outcome("given_up");
}

/// Identifies the stored one-time link for which a sent e-mail is recorded.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LinkRef {
    pub(crate) id: Uuid,
    pub(crate) created_at: Timestamp,
}

/// Lists a link as in flight for as long as its e-mail is being sent.
struct InFlight {
    queue: Arc<MailQueue>,
    link: Option<Uuid>,
}

impl InFlight {
    fn new(queue: &Arc<MailQueue>, link: Option<Uuid>) -> Self {
        queue.in_flight_links().extend(link);
        Self { queue: Arc::clone(queue), link }
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        if let Some(link) = self.link {
            self.queue.in_flight_links().remove(&link);
        }
    }
}

fn count_outcome(outcome: &'static str) {
    metrics::counter!("charter_letters_total", "outcome" => outcome).increment(1);
}

impl MailQueue {
    /// Sends an e-mail in the background, and records that for the link in it, if there is one.
    pub(crate) fn enqueue(
        self: &Arc<Self>,
        slot: QueueSlot,
        to: UserId,
        link: Option<LinkRef>,
        email: Email,
    ) {
        let Some(mailer) = self.config.mailer.clone() else { return };
        let in_flight = InFlight::new(self, link.map(|link| link.id));
        let sending = Arc::clone(self);
        self.engine.spawn(async move {
            // Held until the e-mail is sent or given up.
            let _in_flight = in_flight;
            let outcome = tokio::select! {
                outcome = sending.send_with_retries(&slot, mailer.as_ref(), &email) => outcome,
                () = sending.shutdown_deadline() => Err(MailError::Failed(None)),
            };
            match outcome {
                Ok(()) => {
                    count_outcome("sent");
                    sending.record_sent(link).await;
                }
                Err(error) => {
                    tracing::warn!(user = %to, %error, "an e-mail was not sent");
                    count_outcome("given_up");
                }
            }
        });
    }

    /// Attempts an e-mail a few times; after the shutdown has begun, once more at most.
    async fn send_with_retries(
        &self,
        slot: &QueueSlot,
        mailer: &dyn Mailer,
        email: &Email,
    ) -> Result<(), MailError> {
        let mut pause = self.config.mail_retry_pause;
        for attempt in 1.. {
            let is_last = attempt >= ATTEMPTS_MAX || self.engine.stop_signal().is_cancelled();
            match Self::send_once(slot, mailer, email).await {
                Err(MailError::Failed(_)) if !is_last => count_outcome("tried"),
                outcome => return outcome,
            }
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = self.engine.stop_signal().cancelled() => {}
            }
            pause = pause.saturating_mul(PAUSE_FACTOR);
        }
        Err(MailError::Failed(None))
    }

    /// Completes when the shutdown has waited for e-mails as long as it may.
    async fn shutdown_deadline(&self) {
        self.engine.stop_signal().cancelled().await;
        tokio::time::sleep(self.config.mail_drain).await;
    }

    /// Records that the e-mail with a link was sent. If that fails, the e-mail is reported as not sent, and users may
    /// send it again.
    async fn record_sent(&self, link: Option<LinkRef>) {
        let Some(LinkRef { id, created_at }) = link else { return };
        let Some(at) = LinkDelivery::Sent(self.engine.time()).to_last_used(created_at) else { return };
        let sent = [SecretWrite::TouchCredential { id, at }];
        if let Err(error) = self.engine.store().write_secrets(&sent).await {
            tracing::warn!(error = %causes(&error), "the status of a sent e-mail can't be stored");
        }
    }

    async fn send_once(slot: &QueueSlot, mailer: &dyn Mailer, email: &Email) -> Result<(), MailError> {
        let _connection = slot.connections.acquire().await.map_err(|_| MailError::Failed(None))?;
        match tokio::time::timeout(Duration::from_secs(ATTEMPT_SECONDS_MAX), mailer.send(email)).await {
            Ok(sent) => sent,
            Err(_) => Err(MailError::Failed(None)),
        }
    }
}
