//! One reader of the log that sends its kind of events. Alarms have a lane of their own, so that no other event can
//! delay one.

use crate::webhook::{
    body::{FreeText, Pending, body},
    endpoint::Endpoint,
    failure::{Cause, Failure},
    queue::{Entry, Queue, Rules},
};
use charter_control::ControlPlane;
use charter_events::{Area, EscalationEvent, FeatureEvent, Offset, StoredEvent};
use charter_store::causes;
use std::{
    convert::Infallible,
    time::{Duration, Instant},
};
use tokio::sync::watch;

pub(crate) const POLL_EVERY: Duration = Duration::from_millis(500);
const PAUSE_AFTER_FAILED_READ: Duration = Duration::from_secs(5);
const AGE_SECONDS_MAX: u32 = 86_400;
const PAGE_EVENTS: usize = 1_000;
/// From this failure on, an alarm is also tried without the requester's text, which a firewall may object to.
const FAILURES_WITH_TEXT_MAX: u32 = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Alarms,
    OtherEvents,
}

/// How far a lane has come.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    /// It needs no event up to this offset any more.
    pub(crate) position: Offset,
    pub(crate) is_failing: bool,
}

pub(crate) struct Lane<'a> {
    control: &'a ControlPlane,
    endpoint: &'a Endpoint,
    kind: Kind,
    queue: Queue<Pending>,
    progress: watch::Sender<Progress>,
}

impl<'a> Lane<'a> {
    pub(crate) fn new(
        control: &'a ControlPlane,
        endpoint: &'a Endpoint,
        kind: Kind,
        position: Offset,
    ) -> Self {
        let rules = if kind == Kind::Alarms { Rules::ALARMS } else { Rules::OTHER_EVENTS };
        let progress = watch::Sender::new(Progress { position, is_failing: false });
        Self { control, endpoint, kind, queue: Queue::new(rules, position), progress }
    }

    pub(crate) fn progress(&self) -> watch::Receiver<Progress> {
        self.progress.subscribe()
    }

    pub(crate) async fn run(mut self) -> Infallible {
        loop {
            let read = self.read_more().await;
            if let Err(error) = &read {
                tracing::warn!(error = %causes(&**error), "the events for the webhook can't be read");
            }
            let due = self.queue.take_due(Instant::now());
            let is_idle = due.is_none();
            if let Some(entry) = due {
                self.attempt(entry).await;
            }
            let is_failing = read.is_err() || self.queue.is_failing();
            self.progress.send_replace(Progress { position: self.queue.position(), is_failing });
            if is_idle {
                tokio::time::sleep(if read.is_err() { PAUSE_AFTER_FAILED_READ } else { POLL_EVERY }).await;
            }
        }
    }

    /// Reads the log until it finds events for this lane, or has no more.
    async fn read_more(&mut self) -> Result<(), Cause> {
        let Some((_, last)) = self.control.policy().unnotified_escalation_events() else { return Ok(()) };
        while let Some(after) = self.queue.wants_events_after().filter(|after| *after < last) {
            for stored in self.control.events(after, PAGE_EVENTS).await? {
                let offset = stored.offset;
                let pending = self.select(stored)?;
                self.queue.push(offset, pending);
            }
        }
        Ok(())
    }

    fn select(&self, stored: StoredEvent) -> Result<Option<Pending>, Cause> {
        let decoded = stored.decode()?;
        let event = match decoded.area() {
            Area::Escalation(event) => event,
            Area::Feature(FeatureEvent::AccessRequest(event)) if self.kind == Kind::OtherEvents => {
                return Ok(Some(Pending { escalation: None, access_request: Some(event.request()), stored }));
            }
            _ => return Ok(None),
        };
        let kind = match event {
            EscalationEvent::Notified(_) => return Ok(None),
            EscalationEvent::AlarmRaised(_) => Kind::Alarms,
            _ => Kind::OtherEvents,
        };
        Ok((kind == self.kind).then(|| Pending {
            escalation: event.escalation(),
            access_request: None,
            stored,
        }))
    }

    async fn attempt(&mut self, entry: Entry<Pending>) {
        let offset = entry.offset;
        if self.is_given_up(&entry.event) {
            tracing::warn!(%offset, "an event is too old for the webhook");
            return count("dropped", 1);
        }
        let mut sent = self.send(&entry.event, FreeText::Included).await;
        let has_failed_often = entry.failures.saturating_add(1) >= FAILURES_WITH_TEXT_MAX;
        let may_repeat_now = sent.as_ref().is_err_and(|failure| failure.retry_after.is_none());
        if self.kind == Kind::Alarms && has_failed_often && may_repeat_now {
            sent = self.send(&entry.event, FreeText::Omitted).await;
        }
        let Err(failure) = sent else { return count("sent", 1) };
        tracing::warn!(%offset, error = %causes(&*failure.cause), "an event did not reach the webhook");
        if self.queue.put_back(entry, &failure, Instant::now()) {
            count("set_aside", 1);
        }
    }

    /// An old alarm is given up only once a person has reviewed it. Otherwise a new webhook would get all there were.
    fn is_given_up(&self, event: &Pending) -> bool {
        let policy = self.control.policy();
        let is_reviewed =
            event.escalation.and_then(|id| policy.escalation(id)).is_some_and(|it| !it.needs_review());
        let is_old = self.control.now() >= event.stored.recorded_at.plus_seconds(AGE_SECONDS_MAX);
        is_old && (self.kind == Kind::OtherEvents || is_reviewed)
    }

    async fn send(&self, event: &Pending, free_text: FreeText) -> Result<(), Failure> {
        let body = body(self.control, event, free_text).await;
        let body = body.map_err(Failure::without_response)?;
        let unix_seconds = self.control.now().as_micros() / 1_000_000;
        self.endpoint.send(&event.stored.event_id.to_string(), unix_seconds, body).await
    }
}

pub(crate) fn count(outcome: &'static str, events: u64) {
    metrics::counter!("charter_webhook_events_total", "outcome" => outcome).increment(events);
}
