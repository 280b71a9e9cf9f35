//! The entries of the history, and how they are stored.

use charter_events::{Offset, Timestamp, UserId};
use charter_store::{Fault, FaultKind, Record, RecordKind, RecordValue, SignInMethod, StoreError};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use uuid::Uuid;

pub(crate) const DAY_MICROS: i64 = 24 * 3_600 * 1_000_000;

/// How a sign-in ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SignInOutcome {
    Accepted,
    Refused,
    /// There were too many attempts.
    Limited,
    /// The server or the identity provider failed.
    Unavailable,
}

impl SignInOutcome {
    /// All outcomes.
    pub const ALL: [Self; 4] = [Self::Accepted, Self::Refused, Self::Limited, Self::Unavailable];

    /// The name in metrics and in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Accepted => "accepted",
            Self::Refused => "refused",
            Self::Limited => "limited",
            Self::Unavailable => "unavailable",
        }
    }
}

/// What Charter checked last in a sign-in with a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SignInProof {
    Password,
    /// A one-time code or a recovery code.
    Code,
    Passkey,
}

/// A sign-in, or a failed one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignInEntry {
    pub id: Uuid,
    pub at: Timestamp,
    /// The account that was tried. `None` if there is no such account, or it failed before one was named.
    pub user: Option<UserId>,
    pub method: SignInMethod,
    pub outcome: SignInOutcome,
    /// The code of the error that the client got.
    pub reason: Option<String>,
    pub address: Option<IpAddr>,
    pub user_agent: Option<String>,
    /// Absent for a sign-in at the identity provider, and in the entries of earlier releases.
    pub proof: Option<SignInProof>,
}

/// The value of an entry's record. Unknown members are ignored, so that a later build can add some.
#[derive(Serialize, Deserialize)]
struct Stored {
    method: String,
    outcome: SignInOutcome,
    reason: Option<String>,
    address: Option<IpAddr>,
    user_agent: Option<String>,
    proof: Option<SignInProof>,
}

impl SignInEntry {
    pub(crate) fn to_record(&self, expires_at: Timestamp) -> Result<Record, StoreError> {
        let stored = Stored {
            method: self.method.as_str().to_owned(),
            outcome: self.outcome,
            proof: self.proof,
            reason: self.reason.clone(),
            address: self.address,
            user_agent: self.user_agent.clone(),
        };
        let bytes = serde_json::to_vec(&stored).map_err(|error| StoreError::Refused(error.to_string()))?;
        Ok(Record {
            kind: RecordKind::SignIn,
            id: self.id,
            user: self.user,
            created_at: self.at,
            expires_at: Some(expires_at),
            value: RecordValue::new(bytes),
        })
    }

    pub(crate) fn from_record(record: &Record) -> Result<Self, StoreError> {
        let stored: Stored = serde_json::from_slice(record.value.expose()).map_err(|_| unreadable(record))?;
        Ok(Self {
            id: record.id,
            at: record.created_at,
            user: record.user,
            method: SignInMethod::parse(&stored.method).ok_or_else(|| unreadable(record))?,
            outcome: stored.outcome,
            proof: stored.proof,
            reason: stored.reason,
            address: stored.address,
            user_agent: stored.user_agent,
        })
    }
}

/// How many sign-ins one server dropped within a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Dropped {
    pub(crate) id: Uuid,
    /// When the first of them was dropped.
    pub(crate) since: Timestamp,
    pub(crate) count: u64,
}

impl Dropped {
    pub(crate) fn to_record(self, kept_micros: i64) -> Record {
        Record {
            kind: RecordKind::DroppedSignIns,
            id: self.id,
            user: None,
            created_at: self.since,
            expires_at: Some(self.since.saturating_add_micros(DAY_MICROS + kept_micros)),
            value: RecordValue::new(self.count.to_be_bytes().to_vec()),
        }
    }
}

pub(crate) fn dropped_count(record: &Record) -> Result<u64, StoreError> {
    record.value.expose().try_into().map(u64::from_be_bytes).map_err(|_| unreadable(record))
}

fn unreadable(record: &Record) -> StoreError {
    let why = format!("the record {} of sign-ins can't be read", record.id);
    Fault::new(Offset::ZERO, FaultKind::File(why)).into()
}
