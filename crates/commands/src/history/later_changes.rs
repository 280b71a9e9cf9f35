//! Finds which changes of a command were decided again by later events.
//!
//! The current state does not show this: a value that was changed and changed back looks untouched. Undoing the command
//! must not override that later decision.

use super::inverse::Inverse;
use charter_events::{
    Area, CeilingEvent, Event, GrantEvent, GroupEvent, GroupId, ObjectEvent, ObjectId, Pattern, RoleEvent,
    RoleId, Scope, Slug, Subject, UserEvent, UserId,
};
use std::collections::BTreeSet;

/// The part of the state that an event changes or an undo restores, as specific as undoing requires.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum UndoTarget {
    Role(RoleId),
    RoleSlug(Slug),
    Group(GroupId),
    GroupSlug(Slug),
    Member(GroupId, UserId),
    Grants(Subject, Scope),
    Ceiling(Scope, Slug),
    Object(ObjectId),
    User(UserId),
}

impl UndoTarget {
    /// Returns what an inverse would restore. Returns `None` for a resource that the command created: its id never
    /// returns after deletion, and the current state shows whether the resource is in use.
    pub(super) fn restored_by(inverse: &Inverse) -> Option<Self> {
        Some(match inverse {
            Inverse::RoleCreated { .. }
            | Inverse::GroupCreated { .. }
            | Inverse::ObjectCreated { .. }
            | Inverse::GrantIssued { .. }
            | Inverse::TokenIssued { .. } => return None,
            Inverse::RoleRenamed { role, .. } | Inverse::RoleContent { role, .. } => Self::Role(*role),
            Inverse::RoleDeleted { create, .. } => Self::RoleSlug(create.slug.clone()),
            Inverse::GroupRenamed { group, .. }
            | Inverse::GroupSlug { group, .. }
            | Inverse::GroupExternalId { group, .. } => Self::Group(*group),
            Inverse::GroupDeleted { create, .. } => Self::GroupSlug(create.slug.clone()),
            Inverse::MemberAdded { group, user } | Inverse::MemberRemoved { group, user } => {
                Self::Member(*group, *user)
            }
            Inverse::Ceiling { scope, slug, .. } => Self::Ceiling(*scope, slug.clone()),
            Inverse::GrantRemoved { issue, .. } => Self::Grants(issue.subject, issue.scope),
            Inverse::ObjectRenamed { object, .. }
            | Inverse::ObjectMoved { object, .. }
            | Inverse::ObjectTransferred { object, .. }
            | Inverse::Inheritance { object, .. } => Self::Object(*object),
            Inverse::Profile { user, .. }
            | Inverse::Suspended { user }
            | Inverse::Reactivated { user }
            | Inverse::DeletionScheduled { user, .. }
            | Inverse::DeletionCancelled { user, .. } => Self::User(*user),
        })
    }

    /// Returns what an event decides again. Returns `None` for events that only end a resource, because its id never
    /// returns.
    pub(super) fn changed_by(event: &Event) -> Option<Self> {
        Some(match event.area() {
            Area::Role(RoleEvent::Created(e)) => Self::RoleSlug(e.slug.clone()),
            Area::Role(RoleEvent::Renamed(e)) => Self::Role(e.role),
            Area::Role(RoleEvent::PermissionsChanged(e)) => Self::Role(e.role),
            Area::Group(GroupEvent::Created(e)) => Self::GroupSlug(e.slug.clone()),
            Area::Group(GroupEvent::SlugChanged(e)) => Self::Group(e.group),
            Area::Group(GroupEvent::Renamed(e)) => Self::Group(e.group),
            Area::Group(GroupEvent::ExternalIdChanged(e)) => Self::Group(e.group),
            Area::Group(GroupEvent::MemberAdded(e)) => Self::Member(e.group, e.user),
            Area::Group(GroupEvent::MemberRemoved(e)) => Self::Member(e.group, e.user),
            Area::Grant(GrantEvent::Issued(e)) => Self::Grants(e.subject, e.scope),
            Area::Ceiling(CeilingEvent::Set(e)) => Self::Ceiling(e.scope, e.slug.clone()),
            Area::Object(ObjectEvent::Renamed(e)) => Self::Object(e.object),
            Area::Object(ObjectEvent::Moved(e)) => Self::Object(e.object),
            Area::Object(ObjectEvent::Transferred(e)) => Self::Object(e.object),
            Area::Object(ObjectEvent::InheritanceChanged(e)) => Self::Object(e.object),
            Area::User(UserEvent::ProfileChanged(e)) => Self::User(e.user),
            Area::User(UserEvent::Suspended(e)) => Self::User(e.user),
            Area::User(UserEvent::Reactivated(e)) => Self::User(e.user),
            Area::User(UserEvent::DeletionScheduled(e)) => Self::User(e.user),
            Area::User(UserEvent::DeletionCancelled(e)) => Self::User(e.user),
            Area::Installation(_)
            | Area::Catalog(_)
            | Area::Role(RoleEvent::Deleted(_))
            | Area::Group(GroupEvent::Deleted(_) | GroupEvent::BuiltInCreated(_))
            | Area::Grant(
                GrantEvent::Revoked(_)
                | GrantEvent::Ended(_)
                | GrantEvent::Expired(_)
                | GrantEvent::KeysRemoved(_),
            )
            | Area::Object(ObjectEvent::Created(_) | ObjectEvent::Deleted(_))
            | Area::User(
                UserEvent::Invited(_)
                | UserEvent::Registered(_)
                | UserEvent::Erased(_)
                | UserEvent::SuspendedAgain(_)
                | UserEvent::Offboarded(_)
                | UserEvent::HandedOver(_),
            )
            | Area::Credential(_)
            | Area::Escalation(_)
            | Area::Feature(_)
            | Area::Ceiling(CeilingEvent::Removed(_))
            | Area::History(_)
            | Area::Operations(_) => return None,
        })
    }
}

/// What later events decided again about the target of an undo.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct LaterChanges {
    /// The value that the inverse restores.
    pub(super) value: bool,
    /// The name of an object.
    pub(super) name: bool,
    /// The external id of an object.
    pub(super) external_id: bool,
    /// The role permissions that were changed in the opposite direction.
    pub(super) items: BTreeSet<Pattern>,
}

impl LaterChanges {
    /// Records an event about the same target. An event that sets the value to the result of the undone command is no
    /// new decision.
    pub(super) fn record(&mut self, inverse: &Inverse, event: &Event) {
        let again = match (inverse, event) {
            (Inverse::RoleRenamed { name, .. }, Event::RoleRenamed(e)) => e.name != name.after,
            (Inverse::GroupSlug { slug, .. }, Event::GroupSlugChanged(e)) => e.slug != slug.after,
            (Inverse::GroupRenamed { name, .. }, Event::GroupRenamed(e)) => e.name != name.after,
            (Inverse::GroupExternalId { external_id, .. }, Event::GroupExternalIdChanged(e)) => {
                e.external_id != external_id.after
            }
            (Inverse::RoleContent { added, removed, .. }, Event::RolePermissionsChanged(e)) => {
                let reversed = |later: &[Pattern], earlier: &[Pattern]| -> Vec<Pattern> {
                    later.iter().filter(|item| earlier.contains(item)).cloned().collect()
                };
                self.items.extend(reversed(&e.removed, added));
                self.items.extend(reversed(&e.added, removed));
                false
            }
            (Inverse::ObjectRenamed { name, external_id, .. }, Event::ObjectRenamed(e)) => {
                self.name |= e.name != name.after;
                self.external_id |= e.external_id != external_id.after;
                false
            }
            (Inverse::GrantRemoved { issue, .. }, Event::GrantIssued(e)) => {
                // Treat a later grant with the same effect and content as replacing the removed grant, whatever its
                // start and expiry. Restoring the removed grant could override the dates that were chosen later.
                e.effect == issue.effect && e.content == issue.content
            }
            (Inverse::ObjectMoved { parent, .. }, Event::ObjectMoved(e)) => e.parent != parent.after,
            (Inverse::ObjectTransferred { owner, .. }, Event::ObjectTransferred(e)) => e.owner != owner.after,
            (Inverse::Inheritance { after, .. }, Event::ObjectInheritanceChanged(e)) => e.inherits != *after,
            (Inverse::Profile { kind, profile, .. }, Event::UserProfileChanged(e)) => {
                // Only the values that the command changed are compared. Later commands may have changed others and
                // changed them back.
                let kind_again = kind.before != kind.after && e.kind != kind.after;
                // An event that sets the address and the identity decides them again, even if both stay.
                let is_restated = e.sets_address_and_identity();
                kind_again || is_restated || (profile.before != profile.after && e.profile != profile.after)
            }
            (Inverse::DeletionScheduled { erase_at, .. }, Event::UserDeletionScheduled(e)) => {
                e.erase_at != *erase_at
            }
            (Inverse::GrantRemoved { .. }, Event::GrantRevoked(_))
            | (Inverse::Ceiling { .. }, Event::CeilingSet(_))
            | (Inverse::RoleDeleted { .. }, Event::RoleCreated(_))
            | (Inverse::GroupDeleted { .. }, Event::GroupCreated(_))
            | (Inverse::MemberAdded { .. }, Event::GroupMemberRemoved(_))
            | (Inverse::MemberRemoved { .. }, Event::GroupMemberAdded(_))
            | (Inverse::Suspended { .. }, Event::UserReactivated(_))
            | (Inverse::Reactivated { .. }, Event::UserSuspended(_))
            | (Inverse::DeletionScheduled { .. }, Event::UserDeletionCancelled(_))
            | (Inverse::DeletionCancelled { .. }, Event::UserDeletionScheduled(_)) => true,
            // The event concerns another property of the same target.
            _ => false,
        };
        self.value |= again;
    }
}
