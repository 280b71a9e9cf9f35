//! The object by which a node reports its state and holds its lease.

use crate::format::names::{Digest, VersionId};
use serde::{Deserialize, Serialize};

pub(crate) const HEARTBEAT_BYTES_MAX: usize = 64 * 1024;

/// What a node writes at each heartbeat.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heartbeat {
    /// The name that its operator gave the node.
    pub name: String,
    /// The number of this heartbeat. Other nodes watch it change, so no two clocks have to agree.
    pub beat: u64,
    /// How long the node keeps its actors after a heartbeat.
    pub lease_milliseconds: u64,
    /// The version that it runs.
    pub version: Option<VersionId>,
    /// The sequence of that version, or 0.
    pub sequence: u64,
    /// Why it can't apply the current version. It is not ready then.
    pub problem: Option<String>,
    /// The version that the problem is about, if the node has refused one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<VersionId>,
    /// How other nodes reach it.
    pub peer: Peer,
}

/// How nodes reach and recognise each other. Nothing in it is secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    /// `HOST:PORT`.
    pub address: String,
    /// The only certificate that other nodes accept there, in PEM.
    pub certificate: String,
    /// The digest of the secret that this node presents to others.
    pub secret_digest: Digest,
}
