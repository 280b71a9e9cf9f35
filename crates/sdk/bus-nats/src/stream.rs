//! The JetStream stream of a log: its required configuration, creating it, and reading a message by its sequence. Must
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
    self, ErrorCode,
    message::StreamMessage,
    response::Response,
    stream::{Config, DiscardPolicy, Info, RawMessage, RetentionPolicy, StorageType},
};
use charter_events::LogId;
use serde::{Deserialize, de::IgnoredAny};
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

#[derive(Deserialize)]
struct MessageResponse {
    message: RawMessage,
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
        match self.bus.api_request::<Info>(&format!("STREAM.INFO.{}", self.name), &()).await? {
            Response::Ok(info) => Ok(Some(info)),
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_NOT_FOUND => Ok(None),
            Response::Err { error } => Err(self.refused("to describe", &error)),
        }
    }

    /// Creates the stream if it does not exist, and resets changed settings.
    pub(crate) async fn ensure(&self) -> Result<Info, BusError> {
        let Some(info) = self.info().await? else { return self.create().await };
        let required = self.corrected(&info.config, info.state.bytes);
        let info = if required == info.config { info } else { self.correct(info.config, &required).await? };
        self.check_fixed_settings(&info.config)?;
        Ok(info)
    }

    /// Raises the number of replicas to the configured one. It is never lowered: a server with the default of one must
    /// not take away what an operator has set. Publishing continues if the cluster refuses.
    pub(crate) async fn add_replicas(&self, found: &Config) -> Result<(), BusError> {
        let stream = self.name.as_str();
        let replicas = self.bus.replicas();
        if replicas > found.num_replicas {
            let raised = Config { num_replicas: replicas, ..found.clone() };
            match self.bus.api_request::<Info>(&format!("STREAM.UPDATE.{stream}"), &raised).await? {
                Response::Ok(_) => tracing::info!(stream, replicas, "the stream has more replicas now"),
                Response::Err { error } => {
                    tracing::warn!(stream, %error, "the stream has fewer replicas than configured")
                }
            }
        } else if replicas > 1 && replicas < found.num_replicas {
            tracing::warn!(
                stream,
                "the stream has more replicas than configured: `nats stream edit` removes some"
            );
        }
        Ok(())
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
        let answer = self.bus.api_request::<Info>(&format!("STREAM.UPDATE.{}", self.name), &config).await?;
        if let Response::Err { error } = answer {
            return Err(self.refused("to record the trimming of", &error));
        }
        tracing::info!(stream = self.name, up_to, "the stream was trimmed");
        Ok(())
    }

    pub(crate) async fn delete(&self) -> Result<(), BusError> {
        match self
            .bus
            .api_request::<IgnoredAny>(&format!("STREAM.DELETE.{}", self.name), &serde_json::json!({}))
            .await?
        {
            Response::Ok(_) => Ok(()),
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_NOT_FOUND => Ok(()),
            Response::Err { error } => Err(self.refused("to delete", &error)),
        }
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
        let request = serde_json::json!({ "seq": sequence });
        let answer = self
            .bus
            .api_request::<MessageResponse>(&format!("STREAM.MSG.GET.{}", self.name), &request)
            .await?;
        match answer {
            Response::Ok(found) => Ok(Some(found.message)),
            Response::Err { error } if error.error_code() == ErrorCode::NO_MESSAGE_FOUND => Ok(None),
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_NOT_FOUND => Ok(None),
            Response::Err { error } => Err(self.refused("to read a message of", &error)),
        }
    }

    async fn create(&self) -> Result<Info, BusError> {
        let answer =
            self.bus.api_request::<Info>(&format!("STREAM.CREATE.{}", self.name), &self.config()).await?;
        match answer {
            Response::Ok(info) => {
                tracing::info!(stream = self.name, "the stream was created: all events are published");
                Ok(info)
            }
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_SUBJECT_OVERLAP => Err(self
                .stream_error(format!(
                    "another stream has subjects of `{}`: remove them from its configuration",
                    subjects(self.log_id)
                ))),
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_MAX_BYTES_REQUIRED => {
                Err(self.limit_required())
            }
            Response::Err { error } => Err(self.refused("to make", &error)),
        }
    }

    async fn correct(&self, found: Config, required: &Config) -> Result<Info, BusError> {
        let changed = changes(&found, required).join(", ");
        let answer = self.bus.api_request::<Info>(&format!("STREAM.UPDATE.{}", self.name), required).await?;
        match answer {
            Response::Ok(info) => {
                tracing::warn!(
                    stream = self.name,
                    changed,
                    "the stream had other settings than Charter needs: they were corrected"
                );
                Ok(info)
            }
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_MAX_BYTES_REQUIRED => {
                Err(self.limit_required())
            }
            Response::Err { error } if changed == "max_bytes" => {
                Err(self.refused("the size limit of", &error))
            }
            Response::Err { error } => Err(self.stream_error(format!(
                "its {changed} can't be restored ({error}): delete the stream, and it is created again"
            ))),
        }
    }

    /// Returns the configuration of a new stream.
    fn config(&self) -> Config {
        let config = Config { name: self.name.clone(), ..Config::default() };
        Config {
            description: Some("The log of a Charter installation. The sequence is the offset.".to_owned()),
            storage: StorageType::File,
            retention: RetentionPolicy::Limits,
            first_sequence: Some(1),
            num_replicas: self.bus.replicas(),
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

    fn limit_required(&self) -> BusError {
        self.stream_error("the NATS account requires a size limit: set CHARTER_NATS_MAX_BYTES".to_owned())
    }

    fn stream_error(&self, why: String) -> BusError {
        BusError::Stream { stream: self.name.clone(), why }
    }

    fn refused(&self, what: &str, error: &jetstream::Error) -> BusError {
        self.bus.refused(format!("{what} the stream `{}`", self.name), error)
    }
}

/// Returns the names of the settings that differ, as the server names them.
fn changes(found: &Config, required: &Config) -> Vec<String> {
    let members = |config: &Config| match serde_json::to_value(config) {
        Ok(serde_json::Value::Object(members)) => members,
        _ => serde_json::Map::new(),
    };
    let found = members(found);
    let required = members(required);
    let mut names: Vec<String> =
        required.iter().filter(|(n, v)| found.get(*n) != Some(v)).map(|(n, _)| n.clone()).collect();
    names.extend(found.keys().filter(|name| !required.contains_key(*name)).cloned());
    names.sort_unstable();
    names
}
