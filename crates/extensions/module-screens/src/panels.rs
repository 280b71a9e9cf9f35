//! The parts that a tab is made of.

use crate::{
    actions::Action,
    values::{Choice, NamedValue, Text},
};
use serde::{Deserialize, Serialize};

/// A section of a tab.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenPanel))]
#[serde(rename_all = "snake_case")]
pub enum Panel {
    /// A text that grows.
    Log(Log),
    /// Settings.
    Form(Form),
    /// A table.
    List(List),
    /// Folders and files.
    Files(Files),
    /// Work on nodes.
    Jobs(Jobs),
}

/// A log that is read every second, perhaps with a line for commands.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenLog))]
#[serde(deny_unknown_fields)]
pub struct Log {
    /// Its heading.
    pub title: Text,
    /// A line below the heading. If the log is cut, say so here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub about: Option<Text>,
    /// Answers with the end of the log, as `text/plain`.
    pub path: String,
    /// The permissions that it takes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// The line for commands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Command>,
}

/// The line below a log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenCommand))]
#[serde(deny_unknown_fields)]
pub struct Command {
    /// Gets `POST` with `command`. Answers with `output`, and with `succeeded` as false if it did not.
    pub path: String,
    /// What the empty line shows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub example: Option<Text>,
    /// The permissions that it takes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// The states in which it is offered. With none, it always is.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub states: Vec<String>,
    /// What is said in the other states.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub otherwise: Option<Text>,
}

/// Settings with their values, and a dialog that changes them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenForm))]
#[serde(deny_unknown_fields)]
pub struct Form {
    /// Its heading.
    pub title: Text,
    /// A line below the heading.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub about: Option<Text>,
    /// Answers with a member for each field.
    pub path: String,
    /// The member that has those, unless they are at the top.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// The permissions that it takes to see the values.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// Has the fields. With `PATCH` it sends those that changed, and otherwise all. An emptied one is null.
    pub edit: Action,
}

/// A table, with buttons above it and in each row.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenList))]
#[serde(deny_unknown_fields)]
pub struct List {
    /// Its heading.
    pub title: Text,
    /// A line below the heading.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub about: Option<Text>,
    /// Answers with the rows.
    pub path: String,
    /// The member that has them, unless it is `items`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// The permissions that it takes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// The member that tells the rows apart. `{row}` stands for its value.
    pub key: String,
    /// The first one names the row.
    pub columns: Vec<NamedValue>,
    /// What it means that there are no rows.
    pub empty: Text,
    /// The buttons above the table.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<Action>,
    /// The buttons of each row.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub row_actions: Vec<Action>,
    /// Saves a row as a file, by `GET`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub download: Option<Transfer>,
    /// Adds a row from a file, by `PUT`. `{row}` stands for the file's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upload: Option<Transfer>,
}

/// How the file of a row is read or written.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenTransfer))]
#[serde(deny_unknown_fields)]
pub struct Transfer {
    /// The path of the file.
    pub path: String,
    /// The permissions that it takes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// Whether the path takes `offset`. Without that, an upload has at most 1 MiB, and a download 16.
    #[serde(default)]
    pub in_parts: bool,
}

/// Folders to browse, with files to read, edit, upload, download and delete.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenFiles))]
#[serde(deny_unknown_fields)]
pub struct Files {
    /// Its heading.
    pub title: Text,
    /// A line below the heading.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub about: Option<Text>,
    /// The top folder. A folder answers with `entries`, and a file with its bytes. A file takes `PUT` and `DELETE`.
    pub path: String,
    /// The permissions that it takes to read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// The permissions that it takes to write. Without this member, no user is offered that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs_to_write: Option<Vec<String>>,
}

/// The open and the recent jobs of an object. It is left out while there are none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenJobs))]
#[serde(deny_unknown_fields)]
pub struct Jobs {
    /// Its heading.
    pub title: Text,
    /// Answers with `items`, newest first, each with the members of the protocol's `Job`.
    pub path: String,
    /// The permissions that it takes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// The names of the jobs' actions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<Choice>,
}
