//! The history of sign-ins.

use crate::{common::UserRef, periods::UnknownSpan, session::BeganBy};
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use utoipa::ToSchema;
use uuid::Uuid;

/// One page of sign-ins, newest first.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SignInList {
    /// The sign-ins of this page. With `outcome`, a page can be short or empty, and still have a `next`.
    pub items: Vec<SignInEntry>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub next: Option<String>,
    /// For how many days sign-ins are kept. With 0, none is recorded.
    pub kept_days: u16,
    /// How many sign-ins of these days were not recorded because there were too many, whatever the filters are. Absent
    /// in the caller's own list: it would show them which names exist.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub dropped: Option<u64>,
    /// The times of these days whose sign-ins may be missing, because a restore or a loss of events has lost them. The
    /// oldest time comes first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<UnknownSpan>,
}

/// A sign-in, or a failed one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SignInEntry {
    /// The id of the entry.
    pub id: Uuid,
    /// When it happened.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// The account that was tried. Absent if there is no such account, or the sign-in failed before one was named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user: Option<UserRef>,
    /// How the client tried to sign in.
    pub method: BeganBy,
    /// How it ended.
    pub outcome: SignInOutcome,
    /// The code of the error that the client got.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "wrong_proof")]
    pub reason: Option<String>,
    /// The IP address of the client, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false, example = "192.0.2.7")]
    pub address: Option<IpAddr>,
    /// The `User-Agent` of the client. A client can send any text here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user_agent: Option<String>,
    /// What was checked last. Absent for a sign-in at the identity provider, and in the entries of earlier releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub proof: Option<SignInProof>,
}

/// What was checked last in a sign-in with a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SignInProof {
    /// Only the password.
    Password,
    /// A one-time code or a recovery code.
    Code,
    /// A passkey or a security key.
    Passkey,
}

/// How a sign-in ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SignInOutcome {
    /// A session began.
    Accepted,
    /// The client did not prove who they are, or the account may not sign in.
    Refused,
    /// There were too many attempts.
    Limited,
    /// The server or the identity provider failed.
    Unavailable,
}
