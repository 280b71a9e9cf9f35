//! The JetStream stream of a log: its required configuration, trimming it, and reading a message by its sequence. Must
//! not know when it is checked.
//!
//! The stream keeps all events until it is trimmed, in files and in the order of the log. A changed setting is reset
//! with a warning if the server allows it. A setting that can't be reset and would lose or alter messages is an error.
//! Storage in memory only causes a warning, because a lost stream is published again.

use crate::{
    bus::Bus,
    error::BusError,
    message::{StoredMessage, stream_name, subjects},
};
use async_nats::jetstream::{
    self,
    message::StreamMessage,
    response::Response,
    stream::{Config, DiscardPolicy, Info, RawMessage, RetentionPolicy, StorageType},
};
use charter_events::LogId;
use serde::de::IgnoredAny;
use std::{num::NonZeroU64, time::Duration};

/// The entry in the stream's metadata that says how many of its first messages were deleted on purpose.
const TRIMMED_ENTRY: &str = "charter_trimmed";

/// Returns how many of the stream's first messages were deleted on purpose.
pub(crate) fn trimmed_messages(info: &Info) -> u64 {
    info.config.metadata.get(TRIMMED_ENTRY).and_then(|count| count.parse().ok()).unwrap_or(0)
}

/// The stream of one log.
#[derive(Debug, Clone)]
pub(crate) struct LogStream {
    bus: Bus,
    name: String,
    log_id: LogId,
    duplicate_window: Duration,
    bytes_max: Option<NonZeroU64>,
    allows_trimming: bool,
}

impl LogStream {
    pub(crate) fn new(bus: Bus, log_id: LogId, duplicate_window: Duration) -> Self {
        Self {
            bus,
            name: stream_name(log_id),
            log_id,
            duplicate_window,
            bytes_max: None,
            allows_trimming: false,
        }
    }

    pub(crate) fn with_bytes_max(self, bytes_max: Option<NonZeroU64>) -> Self {
        Self { bytes_max, ..self }
    }

    pub(crate) fn with_trimming(self, allows_trimming: bool) -> Self {
        Self { allows_trimming, ..self }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the stream's configuration and state, or `None` if it does not exist.
    pub(crate) async fn info(&self) -> Result<Option<Info>, BusError> {
        self.bus.stream_info(&self.name).await
    }

    /// Creates the stream if it does not exist, and resets changed settings.
    pub(crate) async fn ensure(&self) -> Result<Info, BusError> {
        let corrected = |found: &Info| self.corrected(&found.config, found.state.bytes);
        let info = self.bus.ensure_stream(self.config(), corrected).await?;
        self.check_fixed_settings(&info.config)?;
        Ok(info)
    }

    /// Deletes the messages up to a sequence, except the last message.
    ///
    /// A purge up to a sequence means the same whenever a replica applies it. A limit on the number of messages does
    /// not: a replica that returns later would delete newer messages. So a stream that forbids purges is not trimmed.
    pub(crate) async fn trim(&self, info: &Info, up_to: u64) -> Result<(), BusError> {
        let up_to = up_to.min(info.state.last_sequence.saturating_sub(1));
        if up_to <= trimmed_messages(info) {
            return Ok(());
        }
        if info.config.deny_purge {
            return Err(self.stream_error(
                "it forbids purges, which NATS never lifts, so nothing is trimmed: take a backup and delete the stream, \
                 and it is created again".to_owned(),
            ));
        }
        let purge = serde_json::json!({ "seq": up_to + 1 });
        let answer =
            self.bus.api_request::<IgnoredAny>(&format!("STREAM.PURGE.{}", self.name), &purge).await?;
        if let Response::Err { error } = answer {
            return Err(self.refused("to trim", &error));
        }
        // The replicas may have been raised since `info` was read.
        let Some(Info { mut config, .. }) = self.info().await? else { return Ok(()) };
        config.metadata.insert(TRIMMED_ENTRY.to_owned(), up_to.to_string());
        if let Response::Err { error } = self.bus.update_stream(&config).await? {
            return Err(self.refused("to record the trimming of", &error));
        }
        tracing::info!(stream = self.name, up_to, "the stream was trimmed");
        Ok(())
    }

    pub(crate) async fn delete(&self) -> Result<(), BusError> {
        self.bus.remove_stream(&self.name).await
    }

    /// Returns the id and the hash of the message at a sequence, or `None` if there is no message.
    pub(crate) async fn stored_message(&self, sequence: u64) -> Result<Option<StoredMessage>, BusError> {
        let Some(raw) = self.raw_message(sequence).await? else { return Ok(None) };
        Ok(Some(match StreamMessage::try_from(raw) {
            Ok(message) => StoredMessage::from_headers(&message.headers),
            // Charter writes no headers that can't be parsed.
            Err(_) => StoredMessage { id: None, hash: None },
        }))
    }

    pub(crate) async fn raw_message(&self, sequence: u64) -> Result<Option<RawMessage>, BusError> {
        self.bus.find_message(&self.name, serde_json::json!({ "seq": sequence })).await
    }

    /// Returns the configuration of a new stream.
    fn config(&self) -> Config {
        let config = Config { name: self.name.clone(), ..Config::default() };
        Config {
            description: Some("The log of a Charter installation. The sequence is the offset.".to_owned()),
            storage: StorageType::File,
            retention: RetentionPolicy::Limits,
            first_sequence: Some(1),
            ..self.corrected(&config, 0)
        }
    }

    /// Returns the configuration with all changeable settings at their required values. Replicas, placement,
    /// compression and other settings that don't affect messages are left to the operator.
    fn corrected(&self, found: &Config, stored_bytes: u64) -> Config {
        let bytes_max = match self.bytes_max {
            // With a limit below what is stored, the server would delete the oldest events.
            Some(limit) => Some(i64::try_from(limit.get().max(stored_bytes)).unwrap_or(i64::MAX)),
            None => (found.max_bytes > 0 && found.discard == DiscardPolicy::New).then_some(found.max_bytes),
        };
        // Forbidding purges can't be undone, so one server without the setting must not do that to a trimmed stream.
        let needs_purges = self.allows_trimming || found.metadata.contains_key(TRIMMED_ENTRY);
        Config {
            subjects: vec![subjects(self.log_id)],
            max_bytes: bytes_max.unwrap_or(-1),
            max_messages: -1,
            max_messages_per_subject: -1,
            max_message_size: -1,
            max_consumers: -1,
            max_age: Duration::ZERO,
            discard: if bytes_max.is_some() { DiscardPolicy::New } else { DiscardPolicy::Old },
            discard_new_per_subject: false,
            no_ack: false,
            duplicate_window: self.duplicate_window,
            allow_rollup: false,
            deny_delete: true,
            deny_purge: found.deny_purge || !needs_purges,
            subject_transform: None,
            sources: None,
            ..found.clone()
        }
    }

    /// Rejects settings that can't be reset and would lose or alter messages.
    fn check_fixed_settings(&self, config: &Config) -> Result<(), BusError> {
        let again = ": delete the stream, and it is created again";
        let fault = if config.sealed {
            "it is sealed"
        } else if config.mirror.is_some() {
            "it mirrors another stream"
        } else if config.retention != RetentionPolicy::Limits {
            "it deletes messages that were read (its retention is not `limits`)"
        } else {
            if config.storage != StorageType::File {
                tracing::warn!(
                    stream = self.name,
                    "the stream is stored in memory: it is lost when the NATS server stops"
                );
            }
            return Ok(());
        };
        Err(self.stream_error(format!("{fault}{again}")))
    }

    fn stream_error(&self, why: String) -> BusError {
        BusError::Stream { stream: self.name.clone(), why }
    }

    fn refused(&self, what: &str, error: &jetstream::Error) -> BusError {
        self.bus.refused(format!("{what} the stream `{}`", self.name), error)
    }
}
