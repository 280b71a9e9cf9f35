//! Publishes recorded decisions on NATS, as lines of JSON. What NATS does not take is counted, and not sent again.

use async_trait::async_trait;
use charter_bus_nats::DecisionStream;
use charter_control::decision_log::{DecisionSink, Row};
use charter_oversight_host::with_ids_only;
use charter_store::{BoxError, causes};
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

/// A message ends with the line that reaches this size.
const MESSAGE_BYTES: usize = 128 * 1024;
/// The decision log waits for each try, so a NATS that does not answer is left alone for a while.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(20);

pub(super) struct NatsSink {
    stream: DecisionStream,
    failed_at: Mutex<Option<Instant>>,
}

impl NatsSink {
    pub(super) fn new(stream: DecisionStream) -> Self {
        Self { stream, failed_at: Mutex::default() }
    }

    /// Publishes the first rows, and returns the others.
    async fn publish_message<'a>(&self, mut rows: &'a [Row]) -> Result<&'a [Row], BoxError> {
        let mut message = Vec::new();
        while message.len() < MESSAGE_BYTES
            && let Some(row) = rows.split_off_first()
        {
            let Some(decision) = with_ids_only(row) else { continue };
            serde_json::to_writer(&mut message, &decision)?;
            message.push(b'\n');
        }
        self.stream.publish(message).await?;
        Ok(rows)
    }
}

#[async_trait]
impl DecisionSink for NatsSink {
    async fn publish(&self, rows: &[Row]) {
        let mut failed_at = self.failed_at.lock().await;
        let mut unpublished = rows;
        while !unpublished.is_empty() && failed_at.is_none_or(|at| at.elapsed() > PAUSE_AFTER_FAILURE) {
            match self.publish_message(unpublished).await {
                Ok(rest) => unpublished = rest,
                Err(error) => {
                    tracing::warn!(error = %causes(error.as_ref()), "recorded decisions can't be published");
                    *failed_at = Some(Instant::now());
                }
            }
        }
        metrics::counter!("charter_decisions_unpublished_total").increment(unpublished.len() as u64);
    }
}
