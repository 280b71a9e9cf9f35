//! What happens to an actor, and what comes of it. All of it can travel between nodes.

use crate::bindings::{Message, Request, Response};
use charter_deploy_bucket::{ActorName, ClassName, Digest, NodeId, VersionId};
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use std::{fmt, sync::Arc, time::SystemTime};
use tokio::sync::OwnedSemaphorePermit;

/// The most bytes of a body or a message.
pub(crate) const BODY_BYTES_MAX: usize = 4 << 20;

pub(crate) const CALL_DEPTH_MAX: usize = 8;

/// Delivers an event to its actor, on whichever node that lives.
pub(crate) type Dispatch = Arc<dyn Fn(Event) -> BoxFuture<'static, Reply> + Send + Sync>;

#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Address {
    pub(crate) class: ClassName,
    pub(crate) name: ActorName,
}

impl Address {
    /// A name can be longer than a file's, and can differ from another one only in case.
    pub(crate) fn name_digest(&self) -> Digest {
        Digest::of(self.name.as_str().as_bytes())
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.class, self.name)
    }
}

/// It has no `Debug`, because it holds a credential.
#[derive(Serialize, Deserialize)]
pub(crate) struct Event {
    pub(crate) to: Address,
    pub(crate) source: Source,
    pub(crate) kind: Kind,
    /// The share of the node's memory that a client's bytes hold for as long as the event exists.
    #[serde(skip)]
    pub(crate) _space: Option<OwnedSemaphorePermit>,
}

impl Event {
    pub(crate) fn new(to: Address, source: Source, kind: Kind) -> Self {
        Self { to, source, kind, _space: None }
    }

    /// Creates an event that the node causes by itself.
    pub(crate) fn of_node(to: Address, kind: Kind) -> Self {
        Self::new(to, Source::Inside { callers: Vec::new() }, kind)
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Source {
    /// A client, perhaps with a session or a token of Charter. Only these events are subject to the access rule.
    Outside { credential: Option<String> },
    /// The actors that are waiting for this event, the direct caller last. No actor waits for an alarm.
    Inside { callers: Vec<Address> },
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Kind {
    Request(Request),
    Alarm(AlarmId),
    SocketOpen(SocketId, Request),
    SocketMessage(SocketId, Message),
    SocketClose(SocketId),
    /// Asks whether a silent socket may stay open. It runs no code of the actor.
    SocketCheck(SocketId),
    /// Deletes the actor. Only a writer of the bucket can send it, and no rule applies.
    Delete,
}

/// When an alarm is due, and the earliest write of the actor's record that can have set it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AlarmId {
    pub(crate) at: u64,
    pub(crate) write: u64,
}

/// A socket stays on the node that accepted it, wherever its actor lives.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct SocketId {
    pub(crate) home: NodeId,
    pub(crate) number: u64,
}

impl SocketId {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (home, number) = text.split_once('-')?;
        Some(Self { home: home.parse().ok()?, number: number.parse().ok()? })
    }
}

impl fmt::Display for SocketId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.home, self.number)
    }
}

/// What an actor does to a socket.
#[derive(Serialize, Deserialize)]
pub(crate) enum Output {
    Message(Message),
    Close(u16, String),
    /// Only finds out whether the socket is still open.
    Nothing,
}

impl Message {
    pub(crate) fn len(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Binary(bytes) => bytes.len(),
        }
    }
}

impl Output {
    /// Returns about how much memory it takes in a queue.
    pub(crate) fn bytes(&self) -> usize {
        const OVERHEAD: usize = 128;
        OVERHEAD
            + match self {
                Self::Message(message) => message.len(),
                Self::Close(_, reason) => reason.len(),
                Self::Nothing => 0,
            }
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reply {
    /// Requests have a response, and so do sockets that are refused or get a protocol.
    pub(crate) outcome: Result<Option<Response>, Refusal>,
    /// The version and the sequence whose rule decided, and whose code ran.
    pub(crate) decided_by: Option<(VersionId, u64)>,
}

impl From<Refusal> for Reply {
    fn from(refusal: Refusal) -> Self {
        Self { outcome: Err(refusal), decided_by: None }
    }
}

/// What one node made of an event. Only a reply means that it may have run.
#[derive(Serialize, Deserialize)]
pub(crate) enum Handled {
    Replied(Reply),
    /// The actor lives on that node, or on none.
    Elsewhere(Option<NodeId>),
    /// The actor has run this sequence, which the node has not applied.
    Behind(u64),
}

impl From<Refusal> for Handled {
    fn from(refusal: Refusal) -> Self {
        Self::Replied(refusal.into())
    }
}

/// Why a client gets no response of the actor. The details are in the node's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("this class is internal: only other actors can call it")]
    InternalClass,
    #[error("the app has no such class")]
    NoSuchClass,
    #[error("there is no such actor, and a request from outside can't create it")]
    NoSuchActor,
    #[error("this class needs a valid session or token of Charter: send `Authorization: Bearer …`")]
    Unauthenticated,
    #[error("the caller does not have the permission that this class needs")]
    Forbidden,
    #[error("this node can't ask Charter whether the caller has the permission")]
    ServerUnavailable,
    #[error("this node is behind: it has not applied the version that the actor needs")]
    Behind,
    #[error("this node can't reach the actor or its state; the request did not run")]
    Unavailable,
    #[error("too many events are waiting; the request did not run")]
    Busy,
    #[error("the request may have run, but its result was lost")]
    OutcomeUnknown,
    #[error("the actor failed, and its changes were discarded")]
    ActorFailed,
}

impl Refusal {
    pub(crate) fn status_and_code(self) -> (u16, &'static str) {
        match self {
            Self::InternalClass => (403, "internal_class"),
            Self::NoSuchClass => (404, "no_such_class"),
            Self::NoSuchActor => (404, "no_such_actor"),
            Self::Unauthenticated => (401, "unauthenticated"),
            Self::Forbidden => (403, "forbidden"),
            Self::Behind => (503, "behind"),
            Self::ServerUnavailable | Self::Unavailable | Self::Busy => (503, "unavailable"),
            Self::OutcomeUnknown => (502, "outcome_unknown"),
            Self::ActorFailed => (500, "actor_failed"),
        }
    }
}

/// Returns the milliseconds since 1970.
pub(crate) fn now() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_millis().try_into().unwrap_or(u64::MAX))
}
