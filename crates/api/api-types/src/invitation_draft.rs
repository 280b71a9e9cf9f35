//! The people of a pasted list, before they are invited.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A list of people as a user has pasted it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PastedList {
    /// Names and addresses, the recipients of an e-mail, or the export of a directory in CSV or LDIF. It may have 500
    /// people.
    #[schema(example = "Jo Doe <jo@example.org>")]
    pub text: String,
}

/// How a pasted list was understood.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvitationDraft {
    /// The headings of the columns that were read.
    pub read_columns: Vec<String>,
    /// The headings of the other columns.
    pub skipped_columns: Vec<String>,
    /// The numbers of the lines above the headings, which were skipped.
    pub title_lines: Vec<u64>,
    /// The people, in the order of the list.
    pub people: Vec<ListedPerson>,
}

/// A person of a pasted list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ListedPerson {
    /// The number of their line, from 1.
    pub line: u64,
    /// A username that no other person of the list gets. An existing user may have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub username: Option<String>,
    /// Their whole name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub display_name: Option<String>,
    /// Their e-mail address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub email: Option<String>,
    /// The name with which they sign in at the directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub login_name: Option<String>,
    /// The directory's id of their account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub external_id: Option<String>,
    /// Why they should not be invited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub fault: Option<ListedPersonFault>,
}

/// Why a person of a pasted list should not be invited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ListedPersonFault {
    /// It is not known which cell of the line means what.
    UnclearColumns,
    /// The line does not say clearly whether the account is enabled.
    UnknownStatus,
    /// The directory has disabled the account.
    Disabled,
    /// The entry is a group, a computer or the like.
    NotAPerson,
    /// No e-mail can be sent to the address.
    InvalidAddress,
    /// The line has no address, although other lines have one.
    NoAddress,
    /// No username follows from the line.
    NoUsername,
    /// An earlier line has the same address or username.
    Repeated,
}
