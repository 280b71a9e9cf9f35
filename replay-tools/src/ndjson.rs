//! The format of an exported log: a header line with the log's id and head, then one line of JSON for each event. A
//! line contains the payload exactly as it was hashed, so the chain can be verified from the file alone. The file
//! contains no secrets: users' names are encrypted, and the keys remain in the installation.

use charter_events::{Hash, LogId, Offset, json::EVENT_JSON_BYTES_MAX};
use charter_store::as_of::LostTime;
use serde::{Deserialize, Serialize};

/// The longest line, in bytes.
pub const LINE_BYTES_MAX: usize = EVENT_JSON_BYTES_MAX;

/// The format name in the header.
pub const FORMAT: &str = "charter-log.v1";

/// The first line of the file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Header {
    /// Always [`FORMAT`].
    pub format: String,
    /// The id of the log.
    pub log_id: LogId,
    /// The offset of the last event. A file that ends before it was truncated.
    pub head: Offset,
    /// The hash of the last event.
    pub head_hash: Hash,
    /// The losses that operators have accepted. No event records them, so no hash protects this list.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost_times: Vec<LostTime>,
}
