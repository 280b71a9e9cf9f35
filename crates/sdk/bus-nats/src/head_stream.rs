//! The stream of a log's signed heads, by which a restore proves the events in the log's own stream. It keeps only
//! its last messages. Must not know how a head is signed.

use crate::{bus::Bus, error::BusError};
use async_nats::jetstream::{
    ErrorCode,
    message::StreamMessage,
    response::Response,
    stream::{Config, DiscardPolicy, Info, RawMessage, StorageType},
};
use charter_events::LogId;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::json;

/// Several heads are kept, because the newest head may be signed with a key that no backup has yet.
const HEADS_MAX: u16 = 64;
/// A head takes about 400 bytes. Some NATS accounts accept only streams that have a size limit.
const STREAM_BYTES_MAX: i64 = 64 * 1024;

#[derive(Deserialize)]
struct MessageResponse {
    message: RawMessage,
}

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
        if self.head_stream_info(log_id).await?.is_none() {
            self.create_head_stream(log_id).await?;
        }
        let subject = subject(log_id);
        let storing = async { self.jetstream().publish(subject.clone(), note.into()).await?.await };
        match self.unless_denied(&subject, storing).await? {
            Ok(_) => Ok(()),
            Err(error) => {
                Err(BusError::Refused { asked: "to store a head".to_owned(), why: error.to_string() })
            }
        }
    }

    /// Returns whether NATS holds any signed head of a log.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn has_heads(&self, log_id: LogId) -> Result<bool, BusError> {
        Ok(self.head_stream_info(log_id).await?.is_some_and(|info| info.state.messages > 0))
    }

    /// Returns the texts of the last 64 messages in the stream of heads, beginning with the newest. No signature is
    /// checked.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn unverified_heads(&self, log_id: LogId) -> Result<Vec<String>, BusError> {
        let Some(info) = self.head_stream_info(log_id).await? else { return Ok(Vec::new()) };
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
        let name = stream_name(log_id);
        match self.api_request::<IgnoredAny>(&format!("STREAM.DELETE.{name}"), &json!({})).await? {
            Response::Ok(_) => Ok(()),
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_NOT_FOUND => Ok(()),
            Response::Err { error } => Err(self.refused(format!("to delete the stream `{name}`"), &error)),
        }
    }

    /// Returns `None` if the message is missing or is not text, because such a message proves nothing.
    async fn head_at(&self, log_id: LogId, sequence: u64) -> Result<Option<String>, BusError> {
        let name = stream_name(log_id);
        let request = json!({ "seq": sequence });
        match self.api_request::<MessageResponse>(&format!("STREAM.MSG.GET.{name}"), &request).await? {
            Response::Ok(found) => {
                let message = StreamMessage::try_from(found.message).ok();
                Ok(message.and_then(|message| String::from_utf8(message.payload.to_vec()).ok()))
            }
            Response::Err { error } if error.error_code() == ErrorCode::NO_MESSAGE_FOUND => Ok(None),
            Response::Err { error } => Err(self.refused(format!("to read the stream `{name}`"), &error)),
        }
    }

    async fn head_stream_info(&self, log_id: LogId) -> Result<Option<Info>, BusError> {
        let name = stream_name(log_id);
        match self.api_request::<Info>(&format!("STREAM.INFO.{name}"), &()).await? {
            Response::Ok(info) => Ok(Some(info)),
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_NOT_FOUND => Ok(None),
            Response::Err { error } => Err(self.refused(format!("to describe the stream `{name}`"), &error)),
        }
    }

    async fn create_head_stream(&self, log_id: LogId) -> Result<(), BusError> {
        let name = stream_name(log_id);
        let config = Config {
            name: name.clone(),
            description: Some("The newest signed heads of a Charter installation's log.".to_owned()),
            subjects: vec![subject(log_id)],
            storage: StorageType::File,
            num_replicas: self.replicas(),
            max_messages: HEADS_MAX.into(),
            max_bytes: STREAM_BYTES_MAX,
            discard: DiscardPolicy::Old,
            ..Config::default()
        };
        match self.api_request::<IgnoredAny>(&format!("STREAM.CREATE.{name}"), &config).await? {
            Response::Ok(_) => Ok(()),
            Response::Err { error } if error.error_code() == ErrorCode::STREAM_NAME_EXIST => Ok(()),
            Response::Err { error } => Err(self.refused(format!("to make the stream `{name}`"), &error)),
        }
    }
}
