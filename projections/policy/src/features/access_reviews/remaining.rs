//! What the subject of an ended or revoked item still has, and how the close of a review records that.
//!
//! A review closes by itself, and followers of earlier releases would stop at a new kind of event. So the record has
//! the form of an item that stayed, with a cause that only this file writes and reads.

use charter_events::{EligibilityId, GrantId, GroupId};
use serde::{Deserialize, Serialize};
use std::fmt;

const CAUSE: &str = "still_has";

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
}

impl RemainingAccess {
    /// Returns the cause to record.
    pub fn to_cause(&self) -> String {
        self.sources.iter().fold(CAUSE.to_owned(), |cause, source| format!("{cause} {source}"))
    }

    /// A source that this build can't read is left out, which never makes the access count as gone.
    pub(super) fn from_cause(cause: &str) -> Self {
        let source = |word: &str| match word.split_once(':')? {
            ("grant", id) => id.parse().ok().map(AccessSource::Grant),
            ("eligibility", id) => id.parse().ok().map(AccessSource::Eligibility),
            ("group", id) => id.parse().ok().map(AccessSource::Membership),
            _ => None,
        };
        Self { sources: cause.split(' ').filter_map(source).collect() }
    }
}
