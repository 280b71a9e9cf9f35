//! Entries of the audit history.

use crate::common::UserRef;
use charter_events::{CommandId, GrantId, Offset, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// An event of the log in readable form.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AuditEntry {
    /// The offset of the event.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// The id of the command that the event belongs to.
    #[schema(value_type = Uuid)]
    pub command_id: CommandId,
    /// The position of the event within its command, from 0.
    pub command_index: u32,
    /// When the event was recorded.
    #[schema(value_type = String, format = DateTime)]
    pub recorded_at: Timestamp,
    /// The type of the event.
    #[serde(rename = "type")]
    #[schema(example = "grant.issued")]
    pub type_name: String,
    /// Who made the change.
    pub actor: AuditActor,
    /// Where the command came from: `api`, `cli`, `module`, `import` or `system`.
    pub via: String,
    /// The id of the request that sent the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request_id: Option<String>,
    /// The reason that was sent with the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The set of access control lists that the command applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<String>,
    /// The first event of the command that this one undid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>)]
    pub undoes: Option<Offset>,
    /// With `set` or `undoes`: the caller's own words. Up to release 0.6.0, `reason` began with a prefix before them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub given_reason: Option<String>,
    /// The affected user, such as the subject of a grant, a group member or an owner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserRef>,
    /// The affected group, or the group that is the subject of a grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<AuditResource>,
    /// The affected role, or the role of a grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<AuditResource>,
    /// The affected object, or the object that a grant is on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<AuditResource>,
    /// The id of the affected grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Uuid>)]
    pub grant: Option<GrantId>,
    /// The scope of a grant: `global` for the whole platform, or `object`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// The changed values, before the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<std::collections::BTreeMap<String, serde_json::Value>>)]
    pub old: Option<serde_json::Value>,
    /// The changed values, after the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<std::collections::BTreeMap<String, serde_json::Value>>)]
    pub new: Option<serde_json::Value>,
    /// Whether an undo of its command is worth offering: the change can be reversed, is still in effect, and the caller
    /// has the permission for its kind. Guards and later changes can still refuse it, as its preview shows.
    #[serde(default)]
    pub undoable: bool,
    /// The access request or escalation that the event belongs to, or from which its grant resulted. It needs
    /// `core.audit.read` platform-wide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<Approval>,
    /// With `type=movements`: what the event meant for its user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub movement: Option<Movement>,
}

/// An access request or an escalation, with the approvals that it had at the time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Approval {
    /// The id of the access request or the escalation.
    pub request: Uuid,
    /// `access_request`, `escalation` or `break_glass`.
    pub kind: String,
    /// The users who had approved it. Break-glass has none.
    pub approved_by: Vec<UserRef>,
    /// The id of its grant, once it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Uuid>)]
    pub grant: Option<GrantId>,
}

/// What a change of an account or of its groups meant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Movement {
    /// `joiner` if the account became active or was still invited, `leaver` if it was suspended, deleted or erased
    /// after the command, and otherwise `mover`.
    pub kind: String,
    /// For a leaver who was ever active: when their access ended. That may be long before the event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub access_ended_at: Option<Timestamp>,
}

/// A command of the history, with what one sentence about it needs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AuditCommand {
    /// Whether the caller sees whole commands. Otherwise all members describe only the events of the requested object.
    pub complete: bool,
    /// The offset of the command's first event.
    #[schema(value_type = u64)]
    pub first: Offset,
    /// The offset of its last event.
    #[schema(value_type = u64)]
    pub last: Offset,
    /// The number of its events.
    pub event_count: u64,
    /// The kind of sentence that describes the command.
    pub action: AuditAction,
    /// How many changes the command made, without their consequences. Above 5,000 events, each event counts.
    pub changes: u64,
    /// The event that the sentence is about. Its `new` also has the `reason` of a step of an escalation, the `content`
    /// of an access request, or the `name` of a review or a ceiling.
    pub main: AuditEntry,
    /// If the command only invited or created the user of `main` and gave them access: the first 100 of those grants,
    /// memberships and eligibilities. There are `changes` minus one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub given: Vec<AuditEntry>,
    /// Whether more events match the filters than `matched` has.
    pub more_matched: bool,
    /// The last 100 events of the command that match the filters, oldest first.
    pub matched: Vec<AuditEntry>,
    /// Whether an undo of the command is worth offering.
    pub undoable: bool,
    /// The later command that undid this command. It may be missing if it came more than 100,000 events later, or if
    /// 5,000 further undos followed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub undone_by: Option<AuditUndo>,
}

/// What a command did, judged by its events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AuditAction {
    /// It made the change of `main`. Its other events follow from that change.
    Single,
    /// It made the change of `main` for several users.
    ForUsers,
    /// It made different changes, of which `main` is only an example.
    Several,
    /// It offboarded the user of `main`. An offboarding by a release before 0.5.0 counts as `several`.
    Offboarding,
    /// It undid the command that `main.undoes` names.
    Undo,
    /// It applied the set that `main.set` names.
    Set,
}

/// A command that undid another command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditUndo {
    /// The offset of its first event.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// When it was recorded.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
}

/// Who made a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditActor {
    /// The kind of actor: `user`, `service`, `module` or `system`.
    pub kind: String,
    /// The user or service. An erased user has no name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserRef>,
    /// The name of the module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// The name of the integration that made the change for the user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub through: Option<String>,
}

/// Prints the user, `module:NAME` or `system`, and the integration that acted for the user.
impl std::fmt::Display for AuditActor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (&self.user, &self.module) {
            (Some(user), _) => write!(f, "{user}")?,
            (None, Some(module)) => write!(f, "module:{module}")?,
            (None, None) => f.write_str(&self.kind)?,
        }
        self.through.iter().try_for_each(|integration| write!(f, " through {integration}"))
    }
}

/// Who issued a grant, gave an eligibility or added a member, when, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Origin {
    /// The offset of the event.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// When the event was recorded.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// Who made the change. An application and its customers get `system` for the installation's staff.
    pub by: AuditActor,
    /// The reason that was given for the change, or else the reason of the request that the change answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Whether the caller may not know if there is a reason. Reasons are for their authors, for auditors, and for users
    /// who manage the grant or the group.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub reason_hidden: bool,
}

/// Prints the author, the time to the second, and the reason.
impl std::fmt::Display for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} at {:.19}Z", self.by, self.at.to_string())?;
        match &self.reason {
            Some(reason) => write!(f, ": \"{reason}\""),
            None if self.reason_hidden => f.write_str(" (you may not see reasons)"),
            None => Ok(()),
        }
    }
}

/// A name in a question about the past that has had several holders. The answer is about one of them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReusedName {
    /// The name, as the question has it.
    pub name: String,
    /// The id of the user, group or object that the answer is about.
    pub holder: Uuid,
    /// The ids of the last ten others that have had the name, the latest first.
    pub others: Vec<Uuid>,
    /// Whether a user who has been erased had the name too. That user is not among `others`.
    #[serde(default)]
    pub had_erased_holder: bool,
}

/// A group, role or object that an entry is about. It may no longer exist.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditResource {
    /// The id of the resource.
    pub id: Uuid,
    /// The current display name, or the last one of a deleted resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The name to use in requests: a slug, or `<type>:<id or external id>` for an object. Absent for a deleted
    /// resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// For an object that exists: the current names of the folders above it, from the top. Null stands for one or more
    /// folders that the caller can't see.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub path: Vec<Option<String>>,
    /// The display name when the event was recorded, if it was another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub historical_name: Option<String>,
}
