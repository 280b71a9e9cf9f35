//! The requests that every stream needs: describing and deleting it, and reading and storing a message.

use crate::{bus::Bus, error::BusError, refusal::Refusal};
use async_nats::jetstream::{
    self,
    context::PublishErrorKind,
    message::PublishMessage,
    publish::PublishAck,
    response::Response,
    stream::{Info, RawMessage},
};
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Value, json};
use std::error::Error;

#[derive(Deserialize)]
struct FoundMessage {
    message: RawMessage,
}

impl Bus {
    /// Returns a stream's configuration and state, or `None` if the stream does not exist.
    pub(crate) async fn stream_info(&self, stream: &str) -> Result<Option<Info>, BusError> {
        match self.api_request::<Info>(&format!("STREAM.INFO.{stream}"), &()).await? {
            Response::Ok(info) => Ok(Some(info)),
            Response::Err { error } if Refusal::of(&error) == Refusal::NoStream => Ok(None),
            Response::Err { error } => {
                Err(self.refused(format!("to describe the stream `{stream}`"), &error))
            }
        }
    }

    /// Deletes a stream, if it exists.
    pub(crate) async fn remove_stream(&self, stream: &str) -> Result<(), BusError> {
        match self.api_request::<IgnoredAny>(&format!("STREAM.DELETE.{stream}"), &json!({})).await? {
            Response::Err { error } if Refusal::of(&error) != Refusal::NoStream => {
                Err(self.refused(format!("to delete the stream `{stream}`"), &error))
            }
            _ => Ok(()),
        }
    }

    /// Returns the message that a request of `STREAM.MSG.GET` selects, or `None` if the message or its stream is
    /// missing.
    pub(crate) async fn find_message(
        &self,
        stream: &str,
        request: Value,
    ) -> Result<Option<RawMessage>, BusError> {
        match self.api_request::<FoundMessage>(&format!("STREAM.MSG.GET.{stream}"), &request).await? {
            Response::Ok(found) => Ok(Some(found.message)),
            Response::Err { error } => match Refusal::of(&error) {
                Refusal::NoMessage | Refusal::NoStream => Ok(None),
                _ => Err(self.refused(format!("to read a message of the stream `{stream}`"), &error)),
            },
        }
    }

    /// Publishes a message, and waits for the stream's answer. A refusal is a response.
    pub(crate) async fn store(
        &self,
        subject: &str,
        message: PublishMessage,
    ) -> Result<Response<PublishAck>, BusError> {
        let storing = async { self.jetstream().send_publish(subject.to_owned(), message).await?.await };
        let failure = match self.unless_denied(subject, storing).await? {
            Ok(acknowledgement) => return Ok(Response::Ok(acknowledgement)),
            Err(failure) => failure,
        };
        if let Some(error) = failure.source().and_then(|source| source.downcast_ref::<jetstream::Error>()) {
            return Ok(Response::Err { error: error.clone() });
        }
        match failure.kind() {
            // A stream also seems to be missing while its server starts.
            PublishErrorKind::TimedOut | PublishErrorKind::BrokenPipe | PublishErrorKind::StreamNotFound => {
                Err(self.unanswered(&failure))
            }
            _ => {
                Err(BusError::Refused { asked: format!("messages on `{subject}`"), why: failure.to_string() })
            }
        }
    }

    /// Stores a message that has no conditions, so that every refusal is an error.
    pub(crate) async fn append(&self, subject: &str, body: Vec<u8>) -> Result<(), BusError> {
        match self.store(subject, PublishMessage::build().payload(body.into())).await? {
            Response::Ok(_) => Ok(()),
            Response::Err { error } => Err(self.refused(format!("messages on `{subject}`"), &error)),
        }
    }
}
