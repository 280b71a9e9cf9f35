//! Apps: their versions, deploys and nodes. No response has a configuration value.

use crate::common::{ObjectRef, Secret, UserRef};
use charter_events::{Offset, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// The most bytes of all components of one deploy.
pub const DEPLOY_COMPONENTS_BYTES_MAX: usize = 128 << 20;

/// An app, as the log knows it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AppSummary {
    /// `TENANT/APP`.
    pub name: String,
    /// The object on which its permissions are granted. Without one, only platform-wide permissions apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectRef>,
    /// The version of its last recorded switch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The sequence of that switch, or 0.
    pub sequence: u64,
    /// When that switch was recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub switched_at: Option<Timestamp>,
}

/// An app, as the bucket has it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AppDetails {
    /// `TENANT/APP`.
    pub name: String,
    /// The object on which its permissions are granted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectRef>,
    /// The current version. Absent before the first deploy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current: Option<AppVersion>,
    /// The sequence of the current version, or 0.
    pub sequence: u64,
    /// The last sequence in the log. If it is higher, the bucket was restored to an earlier state: deploy again.
    pub recorded_sequence: u64,
    /// Whether the caller may deploy, roll back and collect.
    pub can_deploy: bool,
    /// The nodes with a heartbeat, by name.
    pub nodes: Vec<AppNode>,
}

/// A version of an app.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AppVersion {
    /// Its id.
    pub version: String,
    /// The version that it replaced, to which a rollback goes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<String>,
    /// Its classes, by name.
    pub classes: Vec<AppClass>,
}

/// One class of a version.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AppClass {
    /// Its name.
    pub name: String,
    /// SHA-256 of its component.
    pub component: String,
    /// Its rule: `open`, `existing`, `existing:NAME,NAME`, `permission:KEY` or `internal`.
    pub access: String,
    /// The names of its configuration values.
    pub config: Vec<String>,
}

/// A node that runs an app.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AppNode {
    /// The id of its lease. Each start has a new one.
    pub id: String,
    /// The name that its operator gave it.
    pub name: String,
    /// The version that it runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The sequence of that version, or 0.
    pub sequence: u64,
    /// Why it can't apply the current version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The version that the problem is about, if the node has refused one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub refused_version: Option<String>,
    /// Whether its sequence is below the current one, or it has a problem.
    pub behind: bool,
    /// Whether its last heartbeat is older than its lease, so that it has probably stopped.
    pub silent: bool,
    /// Its last heartbeat, by the bucket's clock.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Timestamp,
}

/// A deploy or a rollback in the history of an app.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AppSwitch {
    /// Its number.
    pub sequence: u64,
    /// The version that it made current.
    pub version: String,
    /// The version that was current before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<String>,
    /// Whether it is a rollback.
    pub rollback: bool,
    /// The user who began it. Absent if another tool switched, or the log was restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserRef>,
    /// Their reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// When it was recorded.
    #[schema(value_type = String, format = DateTime)]
    pub recorded_at: Timestamp,
    /// The offset of its event.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// Whether the version is still in the bucket.
    pub stored: bool,
    /// What changed, one line each.
    pub differences: Vec<String>,
    /// How many further differences the event had no room for.
    pub omitted_differences: u32,
}

/// What kind of thing differs between two versions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AppDifferenceKind {
    /// A class is new. `after` is its rule.
    ClassAdded,
    /// A class is gone. `before` is its rule.
    ClassRemoved,
    /// A class has another component. `before` and `after` are digests.
    CodeChanged,
    /// A class has another rule.
    AccessChanged,
    /// The value `name` is new.
    ValueAdded,
    /// The value `name` is another one.
    ValueChanged,
    /// The value `name` is gone.
    ValueRemoved,
}

/// One difference between two versions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AppDifference {
    /// What differs.
    pub kind: AppDifferenceKind,
    /// The class.
    pub class: String,
    /// The name of a configuration value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The rule or the digest before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// The rule or the digest after.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// Whether the class admits a request that it refused before.
    pub reopens: bool,
    /// All of it as a line for people.
    pub text: String,
}

/// What a deploy changes. What it does not name is kept.
#[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeployRequest {
    /// The component of each class, in Base64. Classes that are left out are removed, unless all are.
    #[serde(default)]
    pub actors: BTreeMap<String, String>,
    /// New rules, by class. `open` removes a rule.
    #[serde(default)]
    pub access: BTreeMap<String, String>,
    /// All values of a class, by class and name. `{}` removes them. They are stored in the clear.
    #[serde(default)]
    #[schema(value_type = BTreeMap<String, BTreeMap<String, String>>)]
    pub config: BTreeMap<String, BTreeMap<String, Secret>>,
    /// Refuses the request unless this is the server's bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket: Option<String>,
    /// Refuses the request with `conflict` unless the app has this sequence; 0 before its first deploy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_sequence: Option<u64>,
    /// Only says what would change. Nothing is written.
    #[serde(default)]
    pub dry_run: bool,
}

/// The terms of a rollback.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RollbackRequest {
    /// A version in the app's history. Without it, the one that the current version replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Whether a class may become more open. A dry run needs it too.
    #[serde(default)]
    pub allow_reopen: bool,
    /// Refuses the request unless this is the server's bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket: Option<String>,
    /// Refuses the request with `conflict` unless the app has this sequence: `base_sequence` of a dry run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_sequence: Option<u64>,
    /// Only says what would change. Nothing is written.
    #[serde(default)]
    pub dry_run: bool,
}

/// What a deploy or a rollback did, or would do.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeployResult {
    /// `TENANT/APP`.
    pub app: String,
    /// The version that is current afterwards.
    pub version: String,
    /// Its sequence.
    pub sequence: u64,
    /// The version that it replaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<String>,
    /// The sequence before, or 0.
    pub base_sequence: u64,
    /// `false` if the version was current already.
    pub changed: bool,
    /// Whether it was only planned.
    pub dry_run: bool,
    /// What changes.
    pub differences: Vec<AppDifference>,
    /// What the user should know.
    pub warnings: Vec<DeployWarning>,
}

/// A warning. It never stops a deploy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeployWarning {
    /// `looks_like_secret`, `restricted_class_removed`, `new_class_is_open`, `marker_set`, `damaged_version_replaced`
    /// or `not_recorded_yet`.
    pub code: String,
    /// A sentence for people.
    pub text: String,
}

/// Which versions stay when the others are deleted.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CollectRequest {
    /// How many versions before the current one stay. The default is the server's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<u16>,
    /// Versions that were written within this many seconds stay. The default is 3,600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub older_than_seconds: Option<u32>,
    /// Only says what would be deleted.
    #[serde(default)]
    pub dry_run: bool,
}

/// What a collection did, or would do.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CollectResult {
    /// The deleted versions.
    pub deleted: Vec<String>,
    /// Whether it stopped early, because a deploy or a rollback came between.
    pub interrupted: bool,
}

/// A node's question for a `permission:` rule.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ActorCheckRequest {
    /// The permission that the rule names.
    pub permission: String,
    /// The class of the actor.
    pub class: String,
    /// The name of the actor.
    pub actor: String,
}

/// Whether the caller may reach an actor.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ActorCheck {
    /// Whether they have the permission, and their token allows it.
    pub allowed: bool,
    /// The caller.
    pub user: UserRef,
}
