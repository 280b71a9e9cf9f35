//! Records how far the stream lags behind the log, as metrics. Must not know why it lags.
//!
//! While the stream's position is unknown, the lag is NaN. A server that does not lead asks the stream, because the
//! leader may be too stuck to report.

use crate::stream::{LogStream, trimmed_messages};
use async_nats::jetstream::stream::Info;
use charter_events::Offset;
use charter_store::Store;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::{sync::watch, time::timeout};

/// How often the metrics are recorded.
const RECORD_EVERY: Duration = Duration::from_secs(1);

/// Records the number of unpublished events and the age of the oldest one, until it is cancelled.
pub(super) async fn record(
    store: &dyn Store,
    versions: watch::Receiver<Offset>,
    mut position: watch::Receiver<Option<Offset>>,
) {
    loop {
        let known = *position.borrow_and_update();
        let version = *versions.borrow();
        match known {
            Some(published) => record_lag(store, version, published).await,
            None => record_unknown(),
        }
        let position_known = async {
            // It only fails when the publisher stops.
            let _ = position.wait_for(|now| now.is_some() && known.is_none()).await;
        };
        // A timeout is the usual case: the next record is due.
        let _ = timeout(RECORD_EVERY, position_known).await;
    }
}

/// Records how far the stream lags behind a version, for a server that does not publish. If the stream does not tell
/// within `limit`, the lag is not known.
pub(super) async fn observe(store: &dyn Store, stream: &LogStream, version: Offset, limit: Duration) {
    let observing = async {
        let info = stream.info().await.ok()?;
        let last = info.as_ref().map_or(0, |info| info.state.last_sequence);
        record_missing(info.as_ref().map_or(0, missing_messages));
        record_lag(store, version, Offset::new(last).unwrap_or(Offset::MAX)).await;
        Some(())
    };
    if timeout(limit, observing).await != Ok(Some(())) {
        record_unknown();
    }
}

pub(super) fn record_unknown() {
    metrics::gauge!("charter_publish_lag_events").set(f64::NAN);
    metrics::gauge!("charter_publish_lag_seconds").set(f64::NAN);
}

/// Returns how many messages the stream has lost before its last one.
pub(super) fn missing_messages(info: &Info) -> u64 {
    info.state.last_sequence.saturating_sub(info.state.messages).saturating_sub(trimmed_messages(info))
}

pub(super) fn record_missing(messages: u64) {
    metrics::gauge!("charter_stream_missing_events").set(messages as f64);
}

async fn record_lag(store: &dyn Store, version: Offset, published: Offset) {
    let events = version.get().saturating_sub(published.get());
    let seconds = if events == 0 { 0.0 } else { age_seconds(store, published).await.unwrap_or(f64::NAN) };
    metrics::gauge!("charter_publish_lag_events").set(events as f64);
    metrics::gauge!("charter_publish_lag_seconds").set(seconds);
}

/// Returns the age of the first event after an offset.
async fn age_seconds(store: &dyn Store, after: Offset) -> Option<f64> {
    let page = store.read(after, 1).await.ok()?;
    let recorded_micros = page.first()?.recorded_at.as_micros();
    let now_micros = SystemTime::now().duration_since(UNIX_EPOCH).ok()?.as_micros();
    let age_micros = i64::try_from(now_micros).ok()?.saturating_sub(recorded_micros);
    Some(age_micros.max(0) as f64 / 1_000_000.0)
}
