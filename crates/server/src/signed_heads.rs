//! Publishes the signed head of the log about once a second while the log grows. A restore then knows how far the
//! events on NATS are genuine. Every server does this, so that a change of leader causes no pause.

use crate::error::error_chain;
use charter_bus_nats::{Bus, BusError};
use charter_control::ControlPlane;
use charter_events::Head;
use charter_store::BoxError;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

const PUBLISH_EVERY: Duration = Duration::from_secs(1);
/// How often an idle server looks whether NATS has lost the heads.
const LOOK_EVERY: Duration = Duration::from_secs(30);
/// NATS logs every attempt that it forbids, so a server without the right tries rarely.
const PAUSE_WITHOUT_RIGHT: Duration = Duration::from_secs(60);
/// How long the last head may delay the server's stop.
const LAST_ATTEMPT_MAX: Duration = Duration::from_secs(1);

struct HeadPublisher {
    control: ControlPlane,
    bus: Bus,
    /// The head that waits until the stream has its event. It is not replaced by newer heads, because a stream that
    /// lags under load would never reach those.
    waiting: Option<HeadWithNote>,
    published: Option<Head>,
    looked_at: Instant,
    /// The failure that was logged last, so that a lasting failure is logged once.
    logged_failure: Option<String>,
}

#[derive(Clone)]
struct HeadWithNote {
    head: Head,
    note: String,
}

/// Publishes heads until `stop` is cancelled, and then once more. A failure causes only a warning.
pub(crate) async fn publish_heads(control: ControlPlane, bus: Bus, stop: CancellationToken) {
    let looked_at = Instant::now();
    let mut publisher =
        HeadPublisher { control, bus, waiting: None, published: None, looked_at, logged_failure: None };
    let repeating = async {
        loop {
            let pause = publisher.publish_or_warn().await;
            sleep(pause).await;
        }
    };
    stop.run_until_cancelled(repeating).await;
    publisher.waiting = None;
    if timeout(LAST_ATTEMPT_MAX, publisher.publish_or_warn()).await.is_err() {
        tracing::warn!("the last signed head was not published before the server stopped");
    }
}

impl HeadPublisher {
    /// Returns how long to wait before the next attempt.
    async fn publish_or_warn(&mut self) -> Duration {
        // The publisher of events already reports a lost connection.
        if !self.bus.is_connected() {
            return PUBLISH_EVERY;
        }
        let Err(error) = self.publish().await else { return PUBLISH_EVERY };
        let failure = error_chain(error.as_ref());
        if self.logged_failure.as_ref() != Some(&failure) {
            tracing::warn!(
                error = failure,
                "the signed head can't be published, so a restore may be unable to prove the newest events on NATS"
            );
            self.logged_failure = Some(failure);
        }
        match error.downcast_ref() {
            Some(BusError::Forbidden { .. }) => PAUSE_WITHOUT_RIGHT,
            _ => PUBLISH_EVERY,
        }
    }

    async fn publish(&mut self) -> Result<(), BoxError> {
        if self.waiting.is_none() {
            self.waiting = self.sign_new_head().await?;
        }
        let Some(HeadWithNote { head, note }) = self.waiting.clone() else { return Ok(()) };
        let state = self.bus.stream_state(head.log_id).await?;
        if state.is_none_or(|state| state.last < head.offset.get()) {
            return Ok(());
        }
        // If the stream has another history, its heads stay, because they may be the only proof of lost events.
        if self.bus.hash_in_stream(head.log_id, head.offset).await? == Some(head.hash) {
            self.bus.publish_head(head.log_id, note).await?;
            self.published = Some(head);
            self.logged_failure = None;
        }
        self.waiting = None;
        Ok(())
    }

    /// Returns `None` if NATS already has the current head.
    async fn sign_new_head(&mut self) -> Result<Option<HeadWithNote>, BoxError> {
        let head = self.control.head();
        if self.published == Some(head) {
            if self.looked_at.elapsed() < LOOK_EVERY {
                return Ok(None);
            }
            self.looked_at = Instant::now();
            if self.bus.has_heads(head.log_id).await? {
                return Ok(None);
            }
        }
        let note = self.control.sign_head(head).await?.to_string();
        Ok(Some(HeadWithNote { head, note }))
    }
}
