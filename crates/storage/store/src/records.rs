//! Records beside the log. A store finds them by kind, id and user, and must not know what their values mean.

use crate::limits::RECORDS_LISTED_MAX;
use charter_events::{Timestamp, UserId};
use std::fmt;
use uuid::Uuid;
use zeroize::Zeroizing;

/// The purpose of a record. Each kind has its own ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum RecordKind {
    /// What verifies a user's second factor.
    Factor,
    /// A challenge or an enrolment that waits for its response.
    Challenge,
    /// Something that works once, and was used.
    Spent,
    /// A sign-in, or a failed one.
    SignIn,
    /// The number of sign-ins that were not recorded.
    DroppedSignIns,
    /// A key of the installation.
    Key,
    /// A block of recorded decisions.
    Decisions,
    /// The time that a server's blocks of decisions cover.
    DecisionPeriod,
    /// The last refused request of a directory about one user or group.
    DirectoryRefusal,
    /// A time whose events were lost, and which an operator has accepted without a restore.
    LostTime,
    /// The names of an erased user, which the installation keeps for its auditors.
    KeptNames,
    /// A user whom an event has erased that a restore has left out. Their names must not be stated again.
    KnownErasure,
    /// An inactive user whose tokens for services are still valid. The record is as old as that is known.
    InactiveIssuer,
    /// A user or a membership that the source of an import has listed.
    ImportListing,
    /// The time whose sign-ins and decisions a restore has lost.
    LostRecords,
    /// The mark of a restored store that has not replaced its installation.
    CopyMark,
    /// The last report of `charter application sync` for one application.
    SyncReport,
}

impl RecordKind {
    /// All kinds.
    pub const ALL: [Self; 17] = [
        Self::Factor,
        Self::Challenge,
        Self::Spent,
        Self::SignIn,
        Self::DroppedSignIns,
        Self::Key,
        Self::Decisions,
        Self::DecisionPeriod,
        Self::DirectoryRefusal,
        Self::LostTime,
        Self::KeptNames,
        Self::KnownErasure,
        Self::InactiveIssuer,
        Self::ImportListing,
        Self::LostRecords,
        Self::CopyMark,
        Self::SyncReport,
    ];

    /// The text that stores save.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Factor => "factor",
            Self::Challenge => "challenge",
            Self::Spent => "spent",
            Self::SignIn => "sign_in",
            Self::DroppedSignIns => "dropped_sign_ins",
            Self::Key => "key",
            Self::Decisions => "decisions",
            Self::DecisionPeriod => "decision_period",
            Self::DirectoryRefusal => "directory_refusal",
            Self::LostTime => "lost_time",
            Self::KeptNames => "kept_names",
            Self::KnownErasure => "known_erasure",
            Self::InactiveIssuer => "inactive_issuer",
            Self::ImportListing => "import_listing",
            Self::LostRecords => "lost_records",
            Self::CopyMark => "copy_mark",
            Self::SyncReport => "sync_report",
        }
    }

    /// Parses the text that a store saved.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == text)
    }
}

/// The content of a record, at most [`RECORD_VALUE_BYTES_MAX`](crate::RECORD_VALUE_BYTES_MAX) bytes. It may be secret.
#[derive(Clone)]
pub struct RecordValue(Zeroizing<Vec<u8>>);

impl RecordValue {
    /// Wraps bytes, which are wiped when the value is dropped.
    pub fn new(bytes: Vec<u8>) -> Self {
        Self(Zeroizing::new(bytes))
    }

    /// Returns the bytes.
    pub fn expose(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for RecordValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecordValue(…)")
    }
}

impl PartialEq for RecordValue {
    /// Compares values of the same length in constant time.
    fn eq(&self, other: &Self) -> bool {
        let different = self.0.iter().zip(other.0.iter()).fold(0, |different, (a, b)| different | (a ^ b));
        self.0.len() == other.0.len() && different == 0
    }
}

impl Eq for RecordValue {}

/// A record. Its kind and its id identify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    pub kind: RecordKind,
    pub id: Uuid,
    /// The user with whose key it is destroyed.
    pub user: Option<UserId>,
    pub created_at: Timestamp,
    /// When it may be deleted. A store returns it until then and for a while longer, so callers check this.
    pub expires_at: Option<Timestamp>,
    pub value: RecordValue,
}

/// Selects a page of records, by descending id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordQuery {
    pub kind: RecordKind,
    /// Only this user's records; with `None` those of all users and of none.
    pub user: Option<UserId>,
    /// Only records with a lower id.
    pub before: Option<Uuid>,
    /// The most records to return. More than [`RECORDS_LISTED_MAX`] counts as that.
    pub limit: usize,
}

impl RecordQuery {
    /// Selects the first and largest page of all records of a kind.
    pub const fn of_kind(kind: RecordKind) -> Self {
        Self { kind, user: None, before: None, limit: RECORDS_LISTED_MAX }
    }

    /// Returns the highest id that the page may have; `None` if no id is low enough.
    pub fn highest_id(&self) -> Option<Uuid> {
        match self.before {
            None => Some(Uuid::max()),
            Some(before) => before.as_u128().checked_sub(1).map(Uuid::from_u128),
        }
    }

    /// Returns the most records that the page may have.
    pub fn rows_max(&self) -> usize {
        self.limit.min(RECORDS_LISTED_MAX)
    }
}
