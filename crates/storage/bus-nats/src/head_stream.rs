//! The stream of a log's signed heads, by which a restore proves the events in the log's own stream. It keeps only
//! its last messages. Must not know how a head is signed.

use crate::{bus::Bus, error::BusError};
use async_nats::jetstream::{
    message::StreamMessage,
    stream::{Config, DiscardPolicy, StorageType},
};
use charter_events::LogId;
use serde_json::json;

/// Several heads are kept, because the newest head may be signed with a key that no backup has yet.
const HEADS_MAX: u16 = 64;
/// A head takes about 400 bytes. Some NATS accounts accept only streams that have a size limit.
const STREAM_BYTES_MAX: i64 = 64 * 1024;

fn stream_name(log_id: LogId) -> String {
    format!("CHARTER_HEADS_{}", log_id.as_uuid().simple())
}

/// The subject does not begin with `charter.`, because consumers expect only events there.
fn subject(log_id: LogId) -> String {
    format!("charter-heads.{log_id}")
}

impl Bus {
    /// Publishes a signed head on `charter-heads.<log id>`, and waits until it is stored. Creates the stream
    /// `CHARTER_HEADS_<log id without dashes>` if that stream does not exist.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn publish_head(&self, log_id: LogId, note: String) -> Result<(), BusError> {
        self.ensure_stream(new_stream(log_id), |found| found.config.clone()).await?;
        self.append(&subject(log_id), note.into_bytes()).await
    }

    /// Returns whether NATS holds any signed head of a log.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn has_heads(&self, log_id: LogId) -> Result<bool, BusError> {
        Ok(self.stream_info(&stream_name(log_id)).await?.is_some_and(|info| info.state.messages > 0))
    }

    /// Returns the texts of the last 64 messages in the stream of heads, beginning with the newest. No signature is
    /// checked.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn unverified_heads(&self, log_id: LogId) -> Result<Vec<String>, BusError> {
        let Some(info) = self.stream_info(&stream_name(log_id)).await? else { return Ok(Vec::new()) };
        let sequences = info.state.first_sequence.max(1)..=info.state.last_sequence;
        let mut notes = Vec::new();
        for sequence in sequences.rev().take(HEADS_MAX.into()) {
            notes.extend(self.head_at(log_id, sequence).await?);
        }
        Ok(notes)
    }

    /// Deletes the stream of heads. The next server creates it again.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn delete_head_stream(&self, log_id: LogId) -> Result<(), BusError> {
        self.remove_stream(&stream_name(log_id)).await
    }

    /// Returns `None` if the message is missing or is not text, because such a message proves nothing.
    async fn head_at(&self, log_id: LogId, sequence: u64) -> Result<Option<String>, BusError> {
        let found = self.find_message(&stream_name(log_id), json!({ "seq": sequence })).await?;
        let message = found.and_then(|raw| StreamMessage::try_from(raw).ok());
        Ok(message.and_then(|message| String::from_utf8(message.payload.to_vec()).ok()))
    }
}

fn new_stream(log_id: LogId) -> Config {
    Config {
        name: stream_name(log_id),
        description: Some("The newest signed heads of a Charter installation's log.".to_owned()),
        subjects: vec![subject(log_id)],
        storage: StorageType::File,
        max_messages: HEADS_MAX.into(),
        max_bytes: STREAM_BYTES_MAX,
        discard: DiscardPolicy::Old,
        ..Config::default()
    }
}
