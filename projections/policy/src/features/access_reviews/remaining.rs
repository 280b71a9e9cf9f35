//! What the subject of an ended or revoked item still has, and how the close of a review records that.
//!
//! The record has the form of an item that stayed, with a cause that only this file writes and reads.

use crate::digest::writer::DigestWriter;
use charter_events::{EligibilityId, GrantId, GroupId};
use serde::{Deserialize, Serialize};
use std::fmt;

const CAUSE: &str = "still_has";
const MEMBERS: &str = "members:";
/// The cause that the close records for a kept item whose role has gained permissions since the review's start.
pub const ROLE_GREW: &str = "role_grew";

/// What gives a subject some of the access of an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AccessSource {
    /// An allow, which may begin later.
    Grant(GrantId),
    /// The right to escalate.
    Eligibility(EligibilityId),
    /// The user has joined the same group again.
    Membership(GroupId),
}

impl fmt::Display for AccessSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Grant(id) => write!(f, "grant:{id}"),
            Self::Eligibility(id) => write!(f, "eligibility:{id}"),
            Self::Membership(id) => write!(f, "group:{id}"),
        }
    }
}

/// Access that is not known to be gone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemainingAccess {
    /// The first sources of the access. Without any, it is not known whether the access remains.
    pub sources: Vec<AccessSource>,
    /// For the item of a group: how many of its members keep some of the access. `None` if they were not all checked.
    #[serde(default)]
    pub members: Option<u32>,
}

impl RemainingAccess {
    /// Returns the cause to record.
    pub fn to_cause(&self) -> String {
        let mut words = vec![CAUSE.to_owned()];
        words.extend(self.sources.iter().map(ToString::to_string));
        words.extend(self.members.map(|count| format!("{MEMBERS}{count}")));
        words.join(" ")
    }

    /// Writes only the sources, because the digests of stored logs cover no more.
    pub(super) fn digest(&self, digest: &mut DigestWriter) {
        digest.text(format!("RemainingAccess {{ sources: {:?} }}", self.sources));
    }

    /// A source that this build can't read is left out, which never makes the access count as gone.
    pub(super) fn from_cause(cause: &str) -> Self {
        let source = |word: &str| match word.split_once(':')? {
            ("grant", id) => id.parse().ok().map(AccessSource::Grant),
            ("eligibility", id) => id.parse().ok().map(AccessSource::Eligibility),
            ("group", id) => id.parse().ok().map(AccessSource::Membership),
            _ => None,
        };
        let members = cause.split(' ').find_map(|word| word.strip_prefix(MEMBERS)?.parse().ok());
        Self { sources: cause.split(' ').filter_map(source).collect(), members }
    }
}
