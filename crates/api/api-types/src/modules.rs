//! Modules.

use crate::{common::ObjectRef, grants::Grant};
use charter_events::{Offset, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// What a module is doing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ModuleStatus {
    /// Its server is starting it.
    Starting,
    /// It takes requests.
    Running,
    /// It is not running; `cause` says why. The servers keep trying to start it.
    Stopped,
    /// It is being uninstalled.
    Uninstalling,
}

/// An installed module.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Module {
    /// Its name and namespace.
    pub name: String,
    /// The name that people read.
    pub title: String,
    /// Its version.
    pub version: String,
    /// What it is doing.
    pub status: ModuleStatus,
    /// Why it is not running.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// Why it refused the last uninstallation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objection: Option<String>,
    /// The server that runs it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server: Option<Uuid>,
    /// Where its program was installed from.
    pub path: String,
    /// SHA-256 of its program.
    pub digest: String,
    /// When it was installed.
    #[schema(value_type = String, format = DateTime)]
    pub installed_at: Timestamp,
    /// Only in the response to an installation or upgrade: which of the permissions that it deprecated a ceiling or
    /// deny names, as text for people.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The program of a module that came with a server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ShippedModule {
    /// What follows `charter-module-` in its file name.
    pub name: String,
    /// Its absolute path on the server's host.
    pub path: String,
}

/// A module to install.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ModuleInstall {
    /// The absolute path of the program on the server's host. Its file name begins with `charter-module-`.
    pub path: String,
    /// Whether it may take over a namespace that a catalog file registered, with its objects and grants.
    #[serde(default)]
    pub take_over: bool,
}

/// The new program of a module.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ModuleUpgrade {
    /// The absolute path of the program on the server's host. Its file name begins with `charter-module-`.
    pub path: String,
}

/// The confirmation of an uninstallation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ModuleUninstall {
    /// The module's name, as the user typed it.
    pub name: String,
    /// The version of the preview.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// Whether the module is not asked, and its own data stays.
    #[serde(default)]
    pub force: bool,
}

/// What an uninstallation deletes and changes. Each list has at most 1,000 items; the counts are complete.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct UninstallPreview {
    /// The version that this is true for.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// How many objects are deleted.
    pub object_count: usize,
    /// Those objects.
    pub objects: Vec<ObjectRef>,
    /// How many grants end.
    pub ended_grant_count: usize,
    /// Those grants.
    pub ended_grants: Vec<Grant>,
    /// How many grants lose the module's keys, and keep others.
    pub reduced_grant_count: usize,
    /// Those grants.
    pub reduced_grants: Vec<Grant>,
    /// How many roles change.
    pub role_count: usize,
    /// Those roles.
    pub roles: Vec<ReducedRole>,
    /// Who loses access, with the first 50 lines.
    pub summary: crate::AccessSummary,
    /// What the module says of it. It is absent if the module does not answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub outlook: Option<UninstallOutlook>,
}

/// What a module expects of its uninstallation, in lines for people. After 1,000 lines, a last one counts the rest.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct UninstallOutlook {
    /// Why it would refuse now. A module may also refuse without saying so here.
    pub objections: Vec<String>,
    /// What it can't delete, such as the servers on a removed node.
    pub left_behind: Vec<String>,
}

/// A role that loses permissions. It stays, even if it becomes empty.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReducedRole {
    /// The role.
    pub slug: String,
    /// The keys and wildcards that it loses.
    pub removed: Vec<String>,
}
