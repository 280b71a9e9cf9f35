//! Read-only views of a policy's data, borrowed from it.

use crate::{Position, UserStatus, state::catalog::ContainerTypes};
use charter_events::{
    Actor, DisplayName, Effect, ExternalId, GrantId, GroupId, Namespace, ObjectId, ObjectType,
    ObjectTypeDefinition, Offset, Pattern, PermissionKey, Reach, RoleId, RoleScope, Scope, SealedProfile,
    SeededRole, Slug, Subject, Timestamp, TokenId, UserId, UserKind,
};
use std::sync::Arc;

/// A user.
#[derive(Debug, Clone, Copy)]
pub struct UserView<'a> {
    /// The user's id.
    pub id: UserId,
    /// Whether the user is a person or a service.
    pub kind: UserKind,
    /// The status of the account.
    pub status: UserStatus,
    /// The user's names, encrypted; `None` once the user is erased.
    pub profile: Option<&'a SealedProfile>,
    /// Whether the user can sign in with a password.
    pub has_password: bool,
    /// When the account may be erased, while it awaits deletion.
    pub erase_at: Option<Timestamp>,
    /// The last event that changed the account.
    pub changed_at: Offset,
    /// When the user was invited or registered.
    pub created_at: Timestamp,
    /// The event that ended all sessions that began before it.
    pub sessions_ended_at: Option<Offset>,
    /// The position in [`crate::Policy::users`].
    pub position: Position,
}

impl UserView<'_> {
    /// Whether the account is active.
    pub fn is_active(&self) -> bool {
        self.status == UserStatus::Active
    }
}

/// A group.
#[derive(Debug, Clone, Copy)]
pub struct GroupView<'a> {
    /// The group's id.
    pub id: GroupId,
    /// The unique name for look-ups. For a built-in group it is the id.
    pub slug: &'a Slug,
    /// How users name the group: by its slug, or a built-in group by a name such as `@people`.
    pub reference: &'a str,
    /// Whether the members follow from the accounts.
    pub is_built_in: bool,
    /// The display name.
    pub name: &'a DisplayName,
    /// The group's id in an external system, if it has one.
    pub external_id: Option<&'a ExternalId>,
    /// The last event that changed the group or its members.
    pub changed_at: Offset,
    /// The number of members.
    pub member_count: usize,
    /// The position in [`crate::Policy::groups`].
    pub position: Position,
}

/// A role.
#[derive(Debug, Clone, Copy)]
pub struct RoleView<'a> {
    /// The role's id.
    pub id: RoleId,
    /// The unique name for look-ups.
    pub slug: &'a Slug,
    /// The display name.
    pub name: &'a DisplayName,
    /// The scopes on which the role may be granted.
    pub scope: RoleScope,
    /// The permissions of the role, in byte order.
    pub permissions: &'a [Pattern],
    /// Which seeded role it is, if any.
    pub seeded: Option<SeededRole>,
    /// The last event that changed the role.
    pub changed_at: Offset,
    /// The position in [`crate::Policy::roles`].
    pub position: Position,
}

/// An object.
#[derive(Debug, Clone, Copy)]
pub struct ObjectView<'a> {
    /// The object's id.
    pub id: ObjectId,
    /// The object's type.
    pub object_type: &'a ObjectType,
    /// The object's id in an external system; if absent, its own id is used there.
    pub external_id: Option<&'a ExternalId>,
    /// The display name.
    pub name: &'a DisplayName,
    /// The folder that contains the object.
    pub parent: Option<ObjectId>,
    /// The user who owns the object.
    pub owner: Option<UserId>,
    /// Whether the object inherits the grants of the folders above it.
    pub inherits: bool,
    pub(crate) is_container: bool,
    /// When the object was created.
    pub created_at: Timestamp,
    /// The last event that changed the object.
    pub changed_at: Offset,
    /// The owner's grant on the object.
    pub owner_grant: Option<GrantId>,
    /// The position in [`crate::Policy::objects`].
    pub position: Position,
}

/// The permissions that a grant allows or denies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ContentView<'a> {
    /// The permissions of a role.
    Role(RoleId),
    /// These keys, in byte order.
    Keys(Vec<&'a PermissionKey>),
}

/// An existing grant: it was neither revoked nor ended nor recorded as expired.
#[derive(Debug, Clone)]
pub struct GrantView<'a> {
    /// The grant's id.
    pub id: GrantId,
    /// The user or group that the grant is for.
    pub subject: Subject,
    /// The permissions.
    pub content: ContentView<'a>,
    /// The scope that the grant applies to.
    pub scope: Scope,
    /// Whether the grant allows or denies.
    pub effect: Effect,
    /// The time from which the grant is active.
    pub not_before: Option<Timestamp>,
    /// The time at which the grant ends; it is active until just before.
    pub expires_at: Option<Timestamp>,
    /// Which objects below a folder the grant applies to.
    pub reach: Reach,
    /// When the grant was issued.
    pub issued_at: Timestamp,
    /// Who issued the grant.
    pub issued_by: &'a Actor,
    /// The last event that changed the grant.
    pub changed_at: Offset,
    /// Whether it is the owner's grant on its object.
    pub is_owner_grant: bool,
    /// The position among all grants, in the order in which they were issued.
    pub position: Position,
}

impl GrantView<'_> {
    /// Whether the grant is active at a time: `not_before <= now < expires_at`.
    pub fn is_active(&self, now: Timestamp) -> bool {
        self.not_before.is_none_or(|begin| begin <= now) && !self.has_ended(now)
    }

    /// Whether the grant has ended.
    pub fn has_ended(&self, now: Timestamp) -> bool {
        self.expires_at.is_some_and(|end| end <= now)
    }
}

/// A permission of the catalog.
#[derive(Debug, Clone, Copy)]
pub struct PermissionView<'a> {
    /// The permission key.
    pub key: &'a PermissionKey,
    /// What the permission allows.
    pub description: &'a DisplayName,
    /// The object types it can be granted on, sorted. `any` stands for all types; an empty list means only the whole
    /// platform.
    pub object_types: &'a [ObjectType],
    /// Whether the permission is deprecated: existing grants keep it, new ones can't include it.
    pub deprecated: bool,
    /// The namespace that registered it.
    pub namespace: &'a str,
    pub(crate) container_types: &'a ContainerTypes,
}

/// A registered object type.
#[derive(Debug, Clone, Copy)]
pub struct ObjectTypeView<'a> {
    /// The definition, as registered.
    pub definition: &'a ObjectTypeDefinition,
    /// The namespace that registered it.
    pub namespace: &'a Namespace,
}

/// An existing API token, without its secret.
#[derive(Debug, Clone, Copy)]
pub struct TokenView<'a> {
    /// The token's id.
    pub id: TokenId,
    /// The user that the token authenticates.
    pub user: UserId,
    /// The name given by its owner.
    pub name: &'a DisplayName,
    /// The time at which the token expires; it is valid until just before.
    pub expires_at: Option<Timestamp>,
    /// The token permissions; `None` if they are not limited.
    pub mask: Option<&'a Arc<[Pattern]>>,
    /// When the token was issued.
    pub issued_at: Timestamp,
    /// The other user who created the token, and so may know its secret; `None` if it was its owner or the control
    /// plane.
    pub made_by: Option<UserId>,
    /// The event by which the token got its current secret; `None` if that is its first.
    pub renewed_at: Option<Offset>,
    /// Whether the token stays valid although its issuer is inactive.
    pub is_kept: bool,
}
