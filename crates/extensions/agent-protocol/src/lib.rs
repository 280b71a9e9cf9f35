//! The gRPC service between Charter and its agents, with its certificates and bootstrap tokens. Must not know the log.

mod authority;
mod client;
mod token;
mod generated {
    #![expect(
        clippy::allow_attributes,
        clippy::too_many_lines,
        clippy::allow_attributes_without_reason,
        reason = "generated code"
    )]
    tonic::include_proto!("charter.agent.v1");
}

pub use authority::Authority;
pub use client::{Client, NodeKey, connect};
pub use generated::*;
pub use token::Token;

use std::time::Duration;

/// How often each side of a connection sends a message at least.
pub const HEARTBEAT_EVERY: Duration = Duration::from_secs(2);
/// After this time without a message, a connection counts as lost.
pub const SILENCE_MAX: Duration = Duration::from_secs(10);
