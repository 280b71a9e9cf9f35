//! A subject of the user's choice, to which a feed is published without duplicates. Must not know what a message means.
//!
//! Each message is stored only if it follows the message that its publisher saw last. So neither a repetition nor a
//! second publisher can store a message twice.

use crate::{bus::Bus, error::BusError};
use async_nats::jetstream::{
    ErrorCode,
    context::PublishErrorKind,
    message::{PublishMessage, StreamMessage},
    response::Response,
    stream::{Info, RawMessage, RetentionPolicy},
};
use charter_events::LogId;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::str::FromStr;

const SUBJECT_BYTES_MAX: usize = 255;

/// The name of a subject that a feed may be published to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FeedSubjectName(String);

/// Why a feed can't be published to a subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InvalidFeedSubject {
    /// The name has a wildcard, or is not a subject at all.
    #[error(
        "a subject has up to {SUBJECT_BYTES_MAX} letters, digits, `-` and `_`, with dots between its parts"
    )]
    Malformed,
    /// A server publishes its events or decisions there.
    #[error("this subject belongs to Charter's own streams: choose another subject, such as `access.docs`")]
    Reserved,
}

impl FromStr for FeedSubjectName {
    type Err = InvalidFeedSubject;

    fn from_str(text: &str) -> Result<Self, InvalidFeedSubject> {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
        let is_token = |token: &&str| !token.is_empty() && token.chars().all(is_allowed);
        let tokens: Vec<&str> = text.split('.').collect();
        if text.len() > SUBJECT_BYTES_MAX || !tokens.iter().all(is_token) {
            return Err(InvalidFeedSubject::Malformed);
        }
        match tokens.as_slice() {
            ["charter" | "charter-decisions" | "charter-heads", log, ..] if log.parse::<LogId>().is_ok() => {
                Err(InvalidFeedSubject::Reserved)
            }
            _ => Ok(Self(text.to_owned())),
        }
    }
}

/// Publishes CloudEvents in structured mode to one subject of an existing stream.
#[derive(Debug)]
pub struct FeedSubject {
    bus: Bus,
    subject: String,
    stream: String,
    /// The sequence of the last message that was read or published, or 0 for an empty subject.
    last_sequence: u64,
}

#[derive(Deserialize)]
struct StreamNames {
    streams: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct FoundMessage {
    message: RawMessage,
}

impl FeedSubject {
    /// Finds the stream that stores the subject.
    ///
    /// # Errors
    /// [`BusError::Refused`] if no stream has the subject, or if the stream deletes the messages that were consumed.
    pub async fn open(bus: Bus, name: FeedSubjectName) -> Result<Self, BusError> {
        let FeedSubjectName(subject) = name;
        let names: StreamNames = find(&bus, "STREAM.NAMES", json!({"subject": subject})).await?;
        let Some(stream) = names.streams.unwrap_or_default().pop() else {
            let why = format!(
                "no stream has this subject. Create a stream with `nats stream add --subjects {subject}`"
            );
            return Err(refused(&subject, why));
        };
        let info: Info = find(&bus, &format!("STREAM.INFO.{stream}"), json!({})).await?;
        if info.config.retention != RetentionPolicy::Limits {
            let why = format!(
                "the stream {stream} needs the retention `limits`, so that it keeps the last message"
            );
            return Err(refused(&subject, why));
        }
        Ok(Self { bus, subject, stream, last_sequence: 0 })
    }

    /// Returns the body of the subject's last message, which the next published message has to follow.
    ///
    /// # Errors
    /// If NATS can't be reached, or refuses.
    pub async fn read_last(&mut self) -> Result<Option<Vec<u8>>, BusError> {
        let name = format!("STREAM.MSG.GET.{}", self.stream);
        let request = json!({"last_by_subj": self.subject});
        match self.bus.api_request::<FoundMessage>(&name, &request).await? {
            Response::Ok(found) => {
                let message = StreamMessage::try_from(found.message).map_err(|error| {
                    refused(&self.subject, format!("the last message can't be read: {error}"))
                })?;
                self.last_sequence = message.sequence;
                Ok(Some(message.payload.to_vec()))
            }
            Response::Err { error } if error.error_code() == ErrorCode::NO_MESSAGE_FOUND => {
                self.last_sequence = 0;
                Ok(None)
            }
            Response::Err { error } => Err(self.bus.refused("to read the last message", &error)),
        }
    }

    /// Publishes an event, and returns whether it was stored. It is not stored if the subject has another last message
    /// by now. In that case and after an error, continue from [`Self::read_last`].
    ///
    /// # Errors
    /// If NATS can't be reached, or refuses. After [`BusError::Away`], the event may have been stored.
    pub async fn publish(&mut self, event: Vec<u8>) -> Result<bool, BusError> {
        let message = PublishMessage::build()
            .header("Content-Type", "application/cloudevents+json")
            .expected_stream(&self.stream)
            .expected_last_subject_sequence(self.last_sequence)
            .payload(event.into());
        let storing = async { self.bus.jetstream().send_publish(self.subject.clone(), message).await?.await };
        let stored = self.bus.unless_denied(&self.subject, storing).await?;
        match stored {
            Ok(acknowledgement) => {
                self.last_sequence = acknowledgement.sequence;
                Ok(true)
            }
            Err(error) => match error.kind() {
                PublishErrorKind::WrongLastSequence => Ok(false),
                // A stream also seems to be missing while its server starts.
                PublishErrorKind::TimedOut
                | PublishErrorKind::BrokenPipe
                | PublishErrorKind::StreamNotFound => Err(self.bus.unreachable(error.to_string())),
                _ => Err(refused(&self.subject, error.to_string())),
            },
        }
    }
}

async fn find<T: DeserializeOwned>(bus: &Bus, name: &str, request: Value) -> Result<T, BusError> {
    match bus.api_request(name, &request).await? {
        Response::Ok(found) => Ok(found),
        Response::Err { error } => Err(bus.refused("to find the stream of the subject", &error)),
    }
}

fn refused(subject: &str, why: String) -> BusError {
    BusError::Refused { asked: format!("messages on `{subject}`"), why }
}
