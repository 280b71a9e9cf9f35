//! A subject of the user's choice, to which a feed is published without duplicates. Must not know what a message means.
//!
//! Each message is stored only if it follows the message that its publisher saw last. So neither a repetition nor a
//! second publisher can store a message twice.

use crate::{
    bus::{Bus, Denials},
    error::BusError,
    feed_limits::StreamRoom,
    refusal::Refusal,
};
use async_nats::{
    HeaderMap,
    jetstream::{
        message::{PublishMessage, StreamMessage},
        response::Response,
        stream::{Info, RetentionPolicy},
    },
};
use charter_events::LogId;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{fmt, str::FromStr};

/// Signs of life have another first token than the feed, so that a stream or a subscriber of `access.>` gets none.
const SIGN_OF_LIFE_PREFIX: &str = "charter-alive.";
const CONTENT_TYPE: &str = "application/cloudevents+json";
/// NATS stores an empty message with this header when a subject's last message expires, if the stream asks for that.
const DELETE_MARKER_HEADER: &str = "Nats-Marker-Reason";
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

impl fmt::Display for FeedSubjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A message that a feed's subject holds.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct FeedMessage {
    /// The message's sequence in its stream.
    pub sequence: u64,
    /// The message's body.
    pub body: Vec<u8>,
    is_delete_marker: bool,
}

/// Publishes CloudEvents in structured mode to one subject of an existing stream.
#[derive(Debug)]
pub struct FeedSubject {
    bus: Bus,
    subject: String,
    stream: String,
    /// The sequence of the last message that was read or published, or 0 for an empty subject.
    last_sequence: u64,
    denials: Denials,
}

#[derive(Deserialize)]
struct StreamNames {
    streams: Option<Vec<String>>,
}

impl FeedSubject {
    /// Finds the stream that stores the subject.
    ///
    /// # Errors
    /// [`BusError::Refused`] if no stream has the subject, if the stream deletes the messages that were consumed, or
    /// if it stores the subject's messages under another subject.
    pub async fn open(bus: Bus, name: FeedSubjectName) -> Result<Self, BusError> {
        let FeedSubjectName(subject) = name;
        let names = match bus.api_request::<StreamNames>("STREAM.NAMES", &json!({"subject": subject})).await?
        {
            Response::Ok(names) => names,
            Response::Err { error } => return Err(bus.refused("to find the stream of the subject", &error)),
        };
        let Some(stream) = names.streams.unwrap_or_default().pop() else {
            let why = format!(
                "no stream has this subject. Create a stream with `nats stream add --subjects {subject}`"
            );
            return Err(refused(&subject, why));
        };
        let opened = Self { denials: bus.denials(), bus, subject, stream, last_sequence: 0 };
        let config = opened.stream_info().await?.config;
        if let Some(transform) = config.subject_transform.filter(|it| matches(&it.source, &opened.subject)) {
            let why = format!(
                "the stream {} has a subject transform from `{}` to `{}`, so the feed could not find its own messages. \
                 Remove the transform, and publish to the subject that subscribers read",
                opened.stream, transform.source, transform.destination
            );
            return Err(refused(&opened.subject, why));
        }
        if config.retention != RetentionPolicy::Limits {
            let stream = &opened.stream;
            let why = format!(
                "the stream {stream} needs the retention `limits`, so that it keeps the last message"
            );
            return Err(refused(&opened.subject, why));
        }
        Ok(opened)
    }

    /// Returns the body of the subject's last message, which the next published message has to follow. A subject whose
    /// messages have all expired has no last message, even if NATS has left a delete marker there.
    ///
    /// # Errors
    /// If NATS can't be reached, or refuses.
    pub async fn read_last(&mut self) -> Result<Option<Vec<u8>>, BusError> {
        let last = self.find_message(json!({"last_by_subj": self.subject})).await?;
        self.last_sequence = last.as_ref().map_or(0, |message| message.sequence);
        Ok(last.filter(|message| !message.is_delete_marker).map(|message| message.body))
    }

    /// Returns the sequence of the last message that was published, or that [`Self::read_last`] has returned.
    pub const fn last_sequence(&self) -> u64 {
        self.last_sequence
    }

    /// Returns the subject's first message at or after a sequence.
    ///
    /// # Errors
    /// If NATS can't be reached, or refuses.
    pub async fn read_from(&self, sequence: u64) -> Result<Option<FeedMessage>, BusError> {
        self.find_message(json!({"seq": sequence.max(1), "next_by_subj": self.subject})).await
    }

    /// Returns the present limits of the stream.
    ///
    /// # Errors
    /// If NATS can't be reached, or refuses, or if the stream was deleted.
    pub async fn room(&self) -> Result<StreamRoom, BusError> {
        Ok(StreamRoom::of(&self.stream_info().await?, self.last_sequence > 0))
    }

    /// Publishes an event, and returns whether it was stored. It is not stored if the subject has another last message
    /// by now. In that case and after an error, continue from [`Self::read_last`].
    ///
    /// # Errors
    /// If NATS can't be reached, or refuses. After [`BusError::Away`], the event may have been stored.
    pub async fn publish(&mut self, event: Vec<u8>) -> Result<bool, BusError> {
        let message = PublishMessage::build()
            .header("Content-Type", CONTENT_TYPE)
            .expected_stream(&self.stream)
            .expected_last_subject_sequence(self.last_sequence)
            .payload(event.into());
        match self.bus.store(&self.subject, message).await? {
            Response::Ok(acknowledgement) => {
                self.last_sequence = acknowledgement.sequence;
                Ok(true)
            }
            Response::Err { error } if Refusal::of(&error) == Refusal::OtherLastMessage => Ok(false),
            Response::Err { error } => {
                Err(self.bus.refused(format!("messages on `{}`", self.subject), &error))
            }
        }
    }

    /// Sends an event as a plain message on `charter-alive.<subject>`.
    ///
    /// # Errors
    /// [`BusError::Away`] without a connection, because a sign of life that arrives late would be wrong.
    /// [`BusError::Forbidden`] if NATS has refused an earlier sign of life, which it reports only afterwards.
    pub async fn send_sign_of_life(&mut self, event: Vec<u8>) -> Result<(), BusError> {
        if !self.bus.is_connected() {
            return Err(self.bus.unreachable("not connected"));
        }
        let subject = format!("{SIGN_OF_LIFE_PREFIX}{}", self.subject);
        let mut headers = HeaderMap::new();
        headers.insert("Content-Type", CONTENT_TYPE);
        self.bus.send(&subject, headers, event).await?;
        self.denials.require_none(&subject)
    }

    async fn stream_info(&self) -> Result<Info, BusError> {
        let info = self.bus.stream_info(&self.stream).await?;
        info.ok_or_else(|| refused(&self.subject, format!("the stream {} was deleted", self.stream)))
    }

    async fn find_message(&self, request: Value) -> Result<Option<FeedMessage>, BusError> {
        let Some(raw) = self.bus.find_message(&self.stream, request).await? else { return Ok(None) };
        let message = StreamMessage::try_from(raw)
            .map_err(|error| refused(&self.subject, format!("a stored message can't be read: {error}")))?;
        let is_delete_marker = message.headers.get(DELETE_MARKER_HEADER).is_some();
        Ok(Some(FeedMessage { sequence: message.sequence, body: message.payload.to_vec(), is_delete_marker }))
    }
}

/// Whether a subject fits a filter with wildcards. An empty filter fits every subject.
fn matches(filter: &str, subject: &str) -> bool {
    let mut tokens = subject.split('.');
    for wanted in filter.split('.') {
        match (wanted, tokens.next()) {
            (">" | "", Some(_)) => return true,
            (wanted, Some(token)) if wanted == "*" || wanted == token => {}
            _ => return false,
        }
    }
    tokens.next().is_none()
}

fn refused(subject: &str, why: String) -> BusError {
    BusError::Refused { asked: format!("messages on `{subject}`"), why }
}

#[cfg(test)]
mod tests {
    #[test]
    fn filter_fits_by_tokens_and_wildcards() {
        for filter in ["", ">", "access.>", "access.*", "*.teams", "access.teams"] {
            assert!(super::matches(filter, "access.teams"), "{filter}");
        }
        for filter in ["access", "*", "access.teams.>", "access.*.*", "other.>"] {
            assert!(!super::matches(filter, "access.teams"), "{filter}");
        }
    }
}
