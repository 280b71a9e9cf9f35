//! Periods as they are answered. They carry the names of their time, because what they name may be deleted later.

use super::question::PagePosition;
use crate::{Caller, ContentView, GrantView, Policy};
use charter_events::{
    Actor, CommandId, Effect, EligibilityId, GrantId, GroupId, Namespace, ObjectId, ObjectType, Offset,
    PermissionKey, RoleId, Scope, Subject, Timestamp, UserId,
};
use std::sync::Arc;

/// The most grants that a period or a cause names.
pub const GRANTS_MAX: usize = 20;

/// The periods of some users, or for a question about one user, of some scopes.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PeriodPage {
    /// The periods, by user and scope, and then in the order of the log.
    pub periods: Vec<Period>,
    /// Where the next page begins, unless this page is the last.
    pub next: Option<PagePosition>,
}

/// A longest time in which a user was allowed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Period {
    /// The user.
    pub user: UserId,
    /// The object; `None` for the global scope.
    pub object: Option<NamedObject>,
    /// The permissions that have exactly this period.
    pub permissions: Vec<PermissionKey>,
    /// `None` if the user was already allowed in the state at which the tracker began.
    pub began: Option<Arc<PeriodCause>>,
    /// `None` if the user is still allowed at the end of the span.
    pub ended: Option<Arc<PeriodCause>>,
    /// Why the user was no longer allowed.
    pub ended_because: Option<EndReason>,
    /// The first grants that decided during the span.
    pub through: Vec<Arc<PeriodGrant>>,
    /// Whether further grants decided.
    pub through_more: bool,
    /// The memberships by which those grants reached the user. A user who left a group and joined again has both.
    pub memberships: Vec<PeriodMembership>,
    /// For a folder as a whole: whether the user lacked the permission on a part of the folder at some time.
    pub partial: bool,
    /// Whether the access existed under a clock that was later corrected.
    pub clock_corrected: bool,
    /// Present if the user did not have the permissions by this period, but could get or give them by an escalation.
    pub eligibility: Option<Arc<PeriodEligibility>>,
}

/// What an eligibility lets a user do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EligibleTo {
    /// Escalate after an approval.
    Request,
    /// Escalate without an approval.
    Escalate,
    /// Escalate in an emergency.
    BreakGlass,
    /// Approve or oversee the escalations of others.
    Approve,
}

impl EligibleTo {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Request => "request",
            Self::Escalate => "escalate",
            Self::BreakGlass => "break_glass",
            Self::Approve => "approve",
        }
    }
}

/// An eligibility with its names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeriodEligibility {
    /// The id.
    pub id: EligibilityId,
    /// What it lets the user do.
    pub lets: EligibleTo,
    /// The group by which it reaches the user.
    pub group: Option<Named<GroupId>>,
    /// The role.
    pub role: Named<RoleId>,
    /// `None` for the global scope.
    pub object: Option<NamedObject>,
    /// The event that gave the eligibility its rules.
    pub origin: Offset,
}

/// A user's membership in a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PeriodMembership {
    /// The group.
    pub group: GroupId,
    /// The event that added the user.
    pub origin: Offset,
}

/// What the evaluator said when a period ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EndReason {
    /// A deny decided.
    Deny,
    /// A ceiling capped the user.
    Ceiling,
    /// The account was not active.
    InactiveSubject,
    /// No grant decided, or the object or the permission was gone.
    NotSet,
}

impl EndReason {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Deny => "deny",
            Self::Ceiling => "ceiling",
            Self::InactiveSubject => "inactive_subject",
            Self::NotSet => "not_set",
        }
    }
}

/// What began or ended a period.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeriodCause {
    /// The time. If the clock was later set back to an earlier time, it is that earlier time.
    pub at: Timestamp,
    /// The policy version from then on.
    pub version: Offset,
    /// `None` if the time of grants came.
    pub command: Option<CommandCause>,
    /// The first grants whose time came.
    pub grants: Vec<Arc<PeriodGrant>>,
}

/// A command that began or ended a period.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandCause {
    /// The id of the command.
    pub id: CommandId,
    /// The command's first event.
    pub first_offset: Offset,
    /// The event that decided the change.
    pub offset: Offset,
    /// The type of that event.
    pub type_name: &'static str,
    /// Who issued the command.
    pub actor: Actor,
    /// The application that acted for the user.
    pub application: Option<Namespace>,
    /// The reason that was given.
    pub reason: Option<String>,
}

/// A group or a role with its names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Named<Id> {
    /// The id.
    pub id: Id,
    /// The name for look-ups.
    pub slug: String,
    /// The display name.
    pub name: String,
}

impl Named<GroupId> {
    pub(super) fn group(policy: &Policy, id: GroupId) -> Option<Self> {
        let group = policy.group(id)?;
        Some(Self {
            id,
            slug: policy.slug_for(&Caller::System, group.reference),
            name: group.name.to_string(),
        })
    }
}

impl Named<RoleId> {
    pub(super) fn role(policy: &Policy, id: RoleId) -> Option<Self> {
        let role = policy.role(id)?;
        Some(Self {
            id,
            slug: policy.slug_for(&Caller::System, role.slug.as_str()),
            name: role.name.to_string(),
        })
    }
}

/// An object with its names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedObject {
    /// The id.
    pub id: ObjectId,
    /// The type.
    pub object_type: ObjectType,
    /// Whether the object is a container other than a folder.
    pub container: bool,
    /// The external id, or without one the id.
    pub external_id: String,
    /// The display name.
    pub name: String,
    /// The names of the folders above the object, from the top.
    pub path: Vec<String>,
}

impl NamedObject {
    pub(super) fn of(policy: &Policy, scope: Scope) -> Option<Self> {
        let view = policy.object(scope.object()?)?;
        let folders = policy.ancestors(view.id).filter_map(|folder| policy.object(folder));
        let mut path: Vec<String> = folders.map(|folder| folder.name.to_string()).collect();
        path.reverse();
        Some(Self {
            id: view.id,
            object_type: view.object_type.clone(),
            container: view.has_container_type(),
            external_id: policy
                .key_of(&Caller::System, &view)
                .map_or_else(|| view.id.to_string(), str::to_owned),
            name: view.name.to_string(),
            path,
        })
    }
}

/// What a grant is, or how it came about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GrantKind {
    /// An ordinary allow.
    Allow,
    /// A deny.
    Deny,
    /// The grant of an object's owner.
    Owner,
    /// The answer to an access request.
    AccessRequest,
    /// The grant of an escalation.
    Escalation,
    /// The grant of an escalation in an emergency.
    BreakGlass,
}

impl GrantKind {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Allow => "allow",
            Self::Deny => "deny",
            Self::Owner => "owner",
            Self::AccessRequest => "access_request",
            Self::Escalation => "escalation",
            Self::BreakGlass => "break_glass",
        }
    }

    fn of(policy: &Policy, grant: &GrantView<'_>) -> Self {
        let find_escalation = |_| policy.unfinished_escalations().find(|it| it.grant() == Some(grant.id));
        match grant.expires_at.and_then(find_escalation) {
            Some(escalation) if escalation.request.rules.break_glass => Self::BreakGlass,
            Some(_) => Self::Escalation,
            None if grant.effect == Effect::Deny => Self::Deny,
            None if grant.is_owner_grant => Self::Owner,
            None if policy.access_request_of_grant(grant.id).is_some() => Self::AccessRequest,
            None => Self::Allow,
        }
    }
}

/// A grant with its names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeriodGrant {
    /// The id.
    pub id: GrantId,
    /// What the grant is.
    pub kind: GrantKind,
    /// `None` for a grant to a user.
    pub group: Option<Named<GroupId>>,
    /// `None` for a grant of single permissions.
    pub role: Option<Named<RoleId>>,
    /// `None` for the global scope.
    pub object: Option<NamedObject>,
    /// When the grant was due to end.
    pub expires_at: Option<Timestamp>,
    /// When the grant was issued.
    pub issued_at: Timestamp,
    /// Who issued the grant.
    pub issued_by: Actor,
    /// The event that issued the grant.
    pub origin: Offset,
    /// The reason of the request or escalation from which the grant resulted.
    pub reason_of_request: Option<String>,
}

impl PeriodGrant {
    pub(super) fn of(policy: &Policy, id: GrantId) -> Option<Self> {
        let grant = policy.grant(id)?;
        let group = match grant.subject {
            Subject::Group(group) => Named::group(policy, group),
            Subject::User(_) => None,
        };
        let role = match grant.content {
            ContentView::Role(role) => Named::role(policy, role),
            ContentView::Keys(_) => None,
        };
        Some(Self {
            id,
            kind: GrantKind::of(policy, &grant),
            group,
            role,
            object: NamedObject::of(policy, grant.scope),
            expires_at: grant.expires_at,
            issued_at: grant.issued_at,
            issued_by: grant.issued_by.clone(),
            origin: policy.origin_of_grant(id)?,
            reason_of_request: policy.reason_of_request_for(id).map(str::to_owned),
        })
    }
}
