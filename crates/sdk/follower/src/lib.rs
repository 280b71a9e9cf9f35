//! Permission checks in your own process: a policy that follows the log, over NATS or HTTP.
//!
//! A service embeds a [`Follower`] and checks permissions without a network request. The follower uses the
//! same [`Policy`] and the same evaluator as the server. Owns keeping a policy up to date
//! outside the server. Must not know the server's internals.
//!
//! ```no_run
//! use charter_follower::{Follower, FollowerConfig, NatsConfig, Offset, PermissionKey, Scope, Token, UserId};
//! use std::time::Duration;
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let token = Token::new(std::env::var("CHARTER_TOKEN")?);
//! let mut config = FollowerConfig::new("http://127.0.0.1:7400", token);
//! config.snapshot_dir = Some("/var/lib/my-service/charter".into());
//! if let Ok(url) = std::env::var("CHARTER_NATS_URL") {
//!     config.nats = Some(NatsConfig::new(url.parse()?, "my-service"));
//! }
//! let follower = Follower::start(config).await?;
//!
//! let user: UserId = "0190e9a0-0000-7000-8000-000000000001".parse()?;
//! let key: PermissionKey = "core.user.read".parse()?;
//! let decision = follower.check(user, &key, Scope::Global, follower.now())?;
//! println!("{} at version {}", decision.allowed(), decision.version);
//!
//! // The server answered a change with version 42: wait for it before the next check.
//! let version = Offset::new(42).ok_or("no offset")?;
//! follower.wait_for_version(version, Duration::from_secs(2)).await?;
//! let policy = follower.fresh_policy()?;
//! assert!(policy.version() >= version);
//!
//! follower.shutdown().await;
//! # Ok(())
//! # }
//! ```
//!
//! # Requirements
//!
//! A follower needs an API token whose user holds `core.audit.read` globally, because it reads the whole log. Users'
//! names are encrypted there, so a follower knows users only by their ids. With [`FollowerConfig::nats`], events come
//! from JetStream, and only missing events are requested from the server.
//!
//! # Guarantees
//!
//! - Every event is checked against its predecessor's hash before it is applied, wherever it came from.
//! - A version becomes visible only when its command is complete, so no check sees half a command. Versions never
//!   decrease.
//! - No event is skipped. An event that this build can't read, a damaged event, or a forked log stops the follower
//!   permanently ([`StoppedError`]): it refuses all checks, and [`Follower::status`] reports the reason. Only the
//!   server's log can cause this. If the stream on NATS is invalid, the log is followed over HTTP.
//! - It decides only while the server confirms its state: every [`FollowerConfig::check_every`] it requests the
//!   server's head and compares the hash. After [`FollowerConfig::stale_max`] without a confirmation (the server is
//!   unreachable or cut off from its store, or its log was reset) every check fails with [`StaleError`] until the state
//!   is confirmed again. Events from NATS arrive sooner but confirm nothing, because any client that may publish there
//!   could send them.
//! - The token appears in no log, error or `Debug` text. HTTPS certificates are verified with the system's certificate
//!   store. `rustls` uses aws-lc-rs unless the process has installed another provider.
//!
//! The follower records metrics with the `metrics` facade: the gauges `charter_follower_version`,
//! `charter_follower_stale_seconds` (the time since the last confirmation) and `charter_follower_stopped` (1 after a
//! permanent stop), and the counters `charter_follower_gaps_total` and `charter_follower_stream_faults_total`.

#![warn(missing_docs)]

mod api;

mod config;
mod error;
mod event_source;
mod fold;
mod follow;
mod follower;
mod freshness;
mod head_check;
mod replica;
mod snapshots;
mod sse;
mod status;
mod wait_for_version;

// What appears in signatures, so that a check needs no other dependency.
pub use charter_bus_nats::NatsConfig;
pub use charter_events::{ExternalId, ObjectId, ObjectType, Offset, PermissionKey, Scope, Timestamp, UserId};
pub use charter_policy::{
    AccessControl, AccessError, Caller, ContainerFilter, Decision, DecisionInParent, FilterError,
    FilterQuery, FilterReader, ListFilter, ObjectInParent, Policy,
};
pub use config::{FollowerConfig, Token};
pub use error::{FollowerError, StaleError, StoppedError, VersionWaitError};
pub use event_source::HttpSource;
pub use follower::Follower;
pub use status::{Source, Status};
