//! Publishes the log on NATS JetStream, and reads it there without missing an event.
//!
//! An adapter. The log is authoritative; the stream relays it, and the sequence of a message is the event's
//! offset. A consumer verifies the hash chain and reads missing events from a server. Owns the connection
//! ([`connect`]), the stream and its messages ([`Publisher`]), reading them ([`Consumer`]), and their description
//! ([`asyncapi`]). Must not know HTTP, use cases, or what an event means.
//!
//! # Permissions that a user needs on the NATS server
//!
//! `S` is the stream's name, `CHARTER_<log id without dashes>`, `L` the log's id. A publisher publishes to
//! - `$JS.API.STREAM.INFO.S`, `$JS.API.STREAM.CREATE.S`, `$JS.API.STREAM.UPDATE.S`, `$JS.API.STREAM.MSG.GET.S`, and
//! - `charter.L.>`;
//!
//! a consumer publishes to
//! - `$JS.API.CONSUMER.CREATE.S` and `$JS.API.CONSUMER.MSG.NEXT.S.>`.
//!
//! Both subscribe to `_INBOX.>`, and publish to `$JS.API.INFO` to check that JetStream is enabled. Without that
//! permission the check is skipped.
//!
//! # Metrics
//!
//! | name | what it is |
//! |---|---|
//! | `charter_publisher_leads` | 1 while this server publishes |
//! | `charter_publish_lag_events` | events of the log that are not in the stream; NaN while that is not known |
//! | `charter_publish_lag_seconds` | the age of the oldest of them |
//! | `charter_published_events_total` | events stored in the stream by this server |
//! | `charter_stream_forked` | 1 while the stream holds another history than the log |
//! | `charter_follower_stream_faults_total` | how often a consumer found an invalid message in the stream |
//! | `charter_follower_gaps_total` | how often a consumer read events from a server because the stream lacked them |

#![warn(missing_docs)]

mod asyncapi;
mod bus;
mod config;
mod consumer;
mod credentials_file;
mod decision_stream;
mod error;
mod evidence;
mod feed_limits;
mod feed_subject;
mod head_stream;
mod message;
mod publisher;
mod refusal;
mod state;
mod stream;
mod stream_requests;
mod stream_setup;

pub use asyncapi::{EventDoc, asyncapi};
pub use bus::{Bus, connect, connect_later};
pub use config::{InvalidNatsUrl, NatsConfig, NatsUrl, SERVERS_MAX};
pub use consumer::{Consumer, ConsumerError, ConsumerOptions, EventSource, Position};
pub use decision_stream::DecisionStream;
pub use error::{BusError, Fork, HEADERS_BYTES_MAX, MESSAGE_BYTES_MAX};
pub use feed_limits::{StreamLimits, StreamRoom};
pub use feed_subject::{FeedMessage, FeedSubject, FeedSubjectName, InvalidFeedSubject};
pub use message::{message_id, stream_name, subject, subjects};
pub use publisher::{Publisher, PublisherOptions};
pub use state::StreamState;
