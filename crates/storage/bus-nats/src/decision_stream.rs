//! The stream of recorded decisions. Unlike that of the log it forgets, and may lack messages.

use crate::{bus::Bus, error::BusError};
use async_nats::jetstream::stream::{Config, DiscardPolicy, StorageType};
use charter_events::LogId;
use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

/// An erasure does not reach the stream, so a new one keeps its messages only for a day.
const MESSAGES_KEPT_FOR: Duration = Duration::from_secs(24 * 3_600);

/// Publishes on `charter-decisions.<log id>`, in the stream `CHARTER_DECISIONS_<log id without dashes>`.
#[derive(Debug)]
pub struct DecisionStream {
    bus: Bus,
    name: String,
    subject: String,
    bytes_max: u64,
    is_known_to_exist: AtomicBool,
}

impl DecisionStream {
    /// The stream is created with the first message. An existing stream keeps its settings, and only
    /// gains replicas.
    pub fn new(bus: Bus, log_id: LogId, bytes_max: u64) -> Self {
        Self {
            bus,
            name: format!("CHARTER_DECISIONS_{}", log_id.as_uuid().simple()),
            subject: format!("charter-decisions.{log_id}"),
            bytes_max,
            is_known_to_exist: AtomicBool::new(false),
        }
    }

    /// Returns once the stream has stored the message.
    ///
    /// # Errors
    /// At once while NATS is not connected, and otherwise within seconds.
    pub async fn publish(&self, message: Vec<u8>) -> Result<(), BusError> {
        if !self.bus.is_connected() {
            return Err(self.bus.unreachable("not connected"));
        }
        if !self.is_known_to_exist.swap(false, Ordering::Relaxed) {
            self.ensure().await?;
        }
        self.bus.append(&self.subject, message).await?;
        self.is_known_to_exist.store(true, Ordering::Relaxed);
        Ok(())
    }

    async fn ensure(&self) -> Result<(), BusError> {
        let config = Config {
            name: self.name.clone(),
            description: Some("The recorded decisions of a Charter installation.".to_owned()),
            subjects: vec![self.subject.clone()],
            storage: StorageType::File,
            max_age: MESSAGES_KEPT_FOR,
            max_bytes: i64::try_from(self.bytes_max).unwrap_or(i64::MAX),
            discard: DiscardPolicy::Old,
            ..Config::default()
        };
        self.bus.ensure_stream(config, |found| found.config.clone()).await.map(drop)
    }
}
