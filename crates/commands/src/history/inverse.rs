//! Reads the state before a command to find what undoing its events restores.

use super::{
    never_undoable::{Never, changes_access, never_undoable},
    not_undoable::NotUndoableReason,
};
use crate::{CreateGroup, CreateRole, IssueGrant};
use charter_events::{
    Area, CeilingEvent, CeilingSet, Content, CredentialEvent, DisplayName, EligibilityId, EndedBy, Event,
    ExternalId, GrantEvent, GrantId, GrantIssued, GroupEvent, GroupId, ObjectEvent, ObjectId, Pattern,
    ProfileField, RoleEvent, RoleId, Scope, SealedProfile, SeededRole, Slug, Subject, Timestamp, TokenId,
    UserEvent, UserId, UserKind,
};
use charter_policy::{ContentView, GrantView, Policy};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// A value before and after a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Change<T> {
    pub(super) before: T,
    pub(super) after: T,
}

/// The change that undoes one event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Inverse {
    RoleCreated {
        role: RoleId,
    },
    RoleRenamed {
        role: RoleId,
        name: Change<DisplayName>,
    },
    RoleContent {
        role: RoleId,
        added: Vec<Pattern>,
        removed: Vec<Pattern>,
    },
    RoleDeleted {
        role: RoleId,
        create: CreateRole,
    },
    GroupCreated {
        group: GroupId,
    },
    GroupRenamed {
        group: GroupId,
        name: Change<DisplayName>,
    },
    GroupSlug {
        group: GroupId,
        slug: Change<Slug>,
    },
    GroupExternalId {
        group: GroupId,
        external_id: Change<Option<ExternalId>>,
    },
    MemberAdded {
        group: GroupId,
        user: UserId,
    },
    MemberRemoved {
        group: GroupId,
        user: UserId,
    },
    GroupDeleted {
        group: GroupId,
        create: CreateGroup,
        external_id: Option<ExternalId>,
    },
    GrantIssued {
        grant: GrantId,
    },
    GrantRemoved {
        grant: GrantId,
        issue: IssueGrant,
    },
    Ceiling {
        scope: Scope,
        slug: Slug,
        /// `None` while there is no such ceiling.
        terms: Box<Change<Option<CeilingSet>>>,
    },
    ObjectCreated {
        object: ObjectId,
    },
    ObjectRenamed {
        object: ObjectId,
        name: Change<DisplayName>,
        external_id: Change<Option<ExternalId>>,
    },
    ObjectMoved {
        object: ObjectId,
        parent: Change<Option<ObjectId>>,
    },
    ObjectTransferred {
        object: ObjectId,
        owner: Change<UserId>,
    },
    Inheritance {
        object: ObjectId,
        after: bool,
    },
    Profile {
        user: UserId,
        kind: Change<UserKind>,
        profile: Box<Change<SealedProfile>>,
        changed: Vec<ProfileField>,
    },
    Suspended {
        user: UserId,
    },
    Reactivated {
        user: UserId,
    },
    DeletionScheduled {
        user: UserId,
        erase_at: Timestamp,
    },
    DeletionCancelled {
        user: UserId,
        erase_at: Timestamp,
    },
    TokenIssued {
        token: TokenId,
    },
}

impl Inverse {
    /// Merges the next inverse into this inverse if both belong to one edit of a profile, so that one edit restores the
    /// profile. Old logs split an edit of the address and the identity. Returns whether they were merged.
    pub(super) fn absorb(&mut self, next: &Self) -> bool {
        let Self::Profile { user, kind, profile, changed } = self else { return false };
        let Self::Profile { user: next_user, kind: next_kind, profile: next_profile, changed: more } = next
        else {
            return false;
        };
        let is_same_edit = user == next_user && kind == next_kind && profile == next_profile;
        if is_same_edit {
            changed.extend(more);
        }
        is_same_edit
    }
}

/// Whether one event is undone together with its command.
pub(super) enum Undoability {
    /// The event is undone by this change.
    Undo(Inverse),
    /// Undoing another event of the command also undoes this one.
    WithAnother,
    /// The event is not undone. The command can't be undone if it has no other events.
    NotUndone(NotUndoableReason),
    /// Neither the event nor its command can be undone.
    Impossible(NotUndoableReason),
}

/// The subject and the scope of a grant. A grant that replaces another one has the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct GrantPlace {
    pub(super) subject: Subject,
    pub(super) scope: Scope,
}

/// The resources that a command created and ended, as far as its other events depend on them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct CommandEffects {
    /// The roles, groups and objects that the command created.
    created: BTreeSet<Uuid>,
    /// The roles and groups that the command deleted.
    pub(super) deleted: BTreeSet<Uuid>,
    /// The objects that the command transferred.
    transferred: BTreeSet<ObjectId>,
    /// The grants that the command issued.
    pub(super) issued: BTreeMap<GrantId, GrantPlace>,
    /// The eligibilities that the command gave.
    pub(super) given: BTreeSet<EligibilityId>,
    /// Whether the command changes more than credentials and profiles.
    changes_access: bool,
    /// The grants that may have rested on an escalation which the command revoked.
    resting: BTreeSet<Uuid>,
}

impl CommandEffects {
    pub(super) fn of(before: &Policy, events: &[Event]) -> Self {
        let mut effects = Self::default();
        for event in events {
            effects.changes_access |= changes_access(event);
            match event {
                Event::RoleCreated(created) => drop(effects.created.insert(created.role.as_uuid())),
                Event::GroupCreated(created) => drop(effects.created.insert(created.group.as_uuid())),
                Event::ObjectCreated(created) => drop(effects.created.insert(created.object.as_uuid())),
                Event::RoleDeleted(deleted) => drop(effects.deleted.insert(deleted.role.as_uuid())),
                Event::GroupDeleted(deleted) => drop(effects.deleted.insert(deleted.group.as_uuid())),
                Event::ObjectTransferred(moved) => drop(effects.transferred.insert(moved.object)),
                Event::EligibilityGiven(given) => drop(effects.given.insert(given.eligibility.id)),
                Event::EscalationRevoked(revoked) => {
                    effects.resting.extend(before.derived_from(revoked.escalation));
                }
                Event::GrantIssued(issued) => {
                    effects
                        .issued
                        .insert(issued.grant, GrantPlace { subject: issued.subject, scope: issued.scope });
                }
                _ => {}
            }
        }
        effects
    }

    fn has_created(&self, id: Uuid) -> bool {
        self.created.contains(&id)
    }

    /// Whether the grant ends together with a resource that the command created, or belongs to a transfer of the
    /// command.
    fn covers(&self, before: &Policy, issued: &GrantIssued) -> bool {
        let by_subject = matches!(issued.subject, Subject::Group(group) if self.has_created(group.as_uuid()));
        let by_role = matches!(issued.content, Content::Role(role) if self.has_created(role.as_uuid()));
        let by_object = match issued.scope {
            Scope::Global => false,
            Scope::Object(object) => {
                let is_owner_grant =
                    matches!(issued.content, Content::Role(role) if is_owner_role(before, role));
                self.has_created(object.as_uuid()) || (is_owner_grant && self.transferred.contains(&object))
            }
        };
        by_subject || by_role || by_object
    }

    /// Returns what undoing one event of the command restores.
    pub(super) fn undoability(&self, before: &Policy, event: &Event) -> Undoability {
        match never_undoable(event, self.changes_access) {
            Some(Never::EventStays(reason)) => Undoability::NotUndone(reason),
            Some(Never::CommandStays(reason)) => Undoability::Impossible(reason),
            None => undoability_of(self, before, event)
                .unwrap_or(Undoability::Impossible(NotUndoableReason::Gone)),
        }
    }
}

fn is_owner_role(policy: &Policy, role: RoleId) -> bool {
    policy.seeded_role(SeededRole::Owner) == Some(role)
}

/// Returns `None` if the state before the command does not contain the target. Also returns `None` for the events that
/// [`never_undoable`] has ruled out already.
fn undoability_of(effects: &CommandEffects, before: &Policy, event: &Event) -> Option<Undoability> {
    Some(match event.area() {
        _ if deletes_from_integration(before, event) => {
            Undoability::Impossible(NotUndoableReason::Integration)
        }
        Area::Role(event) => Undoability::Undo(role_inverse(before, event)?),
        Area::Group(event) => group_undoability(effects, before, event)?,
        Area::Grant(GrantEvent::Issued(issued)) if effects.covers(before, issued) => Undoability::WithAnother,
        Area::Grant(GrantEvent::Issued(issued)) => {
            Undoability::Undo(Inverse::GrantIssued { grant: issued.grant })
        }
        Area::Grant(GrantEvent::Revoked(revoked)) if effects.resting.contains(&revoked.grant.as_uuid()) => {
            Undoability::NotUndone(NotUndoableReason::Escalation)
        }
        Area::Grant(GrantEvent::Revoked(revoked)) => removed_grant(before, revoked.grant)?,
        Area::Grant(GrantEvent::Ended(ended)) => ended_grant(before, ended.grant, &ended.by)?,
        Area::Object(event) => object_undoability(before, event)?,
        Area::User(event) => user_undoability(before, event)?,
        Area::Credential(CredentialEvent::TokenIssued(issued)) => {
            Undoability::Undo(Inverse::TokenIssued { token: issued.token })
        }
        Area::Ceiling(event) => Undoability::Undo(ceiling_inverse(before, event)?),
        Area::History(_) | Area::Feature(_) => Undoability::WithAnother,
        Area::Installation(_)
        | Area::Catalog(_)
        | Area::Grant(GrantEvent::Expired(_) | GrantEvent::KeysRemoved(_))
        | Area::Credential(_)
        | Area::Operations(_)
        | Area::Escalation(_) => return None,
    })
}

/// Only an integration can create a group or role under its name. Those of its homes are named after their folder.
fn deletes_from_integration(before: &Policy, event: &Event) -> bool {
    match event {
        Event::GroupDeleted(e) => {
            before.integration_of_group(e.group).is_some() && before.home_of_group(e.group).is_none()
        }
        Event::RoleDeleted(e) => {
            before.integration_of_role(e.role).is_some() && before.home_of_role(e.role).is_none()
        }
        _ => false,
    }
}

fn ceiling_inverse(before: &Policy, event: CeilingEvent<'_>) -> Option<Inverse> {
    let terms = match event {
        CeilingEvent::Set(set) => Change { before: before.ceiling(set.ceiling), after: Some(set.clone()) },
        CeilingEvent::Removed(removed) => Change { before: before.ceiling(removed.ceiling), after: None },
    };
    let known = terms.after.as_ref().or(terms.before.as_ref())?;
    Some(Inverse::Ceiling { scope: known.scope, slug: known.slug.clone(), terms: Box::new(terms) })
}

fn role_inverse(before: &Policy, event: RoleEvent<'_>) -> Option<Inverse> {
    match event {
        RoleEvent::Created(created) => Some(Inverse::RoleCreated { role: created.role }),
        RoleEvent::Renamed(renamed) => {
            let name = before.role(renamed.role)?.name.clone();
            Some(Inverse::RoleRenamed {
                role: renamed.role,
                name: Change { before: name, after: renamed.name.clone() },
            })
        }
        RoleEvent::PermissionsChanged(changed) => Some(Inverse::RoleContent {
            role: changed.role,
            added: changed.added.clone(),
            removed: changed.removed.clone(),
        }),
        RoleEvent::Deleted(deleted) => {
            let role = before.role(deleted.role)?;
            let create = CreateRole {
                slug: role.slug.clone(),
                name: role.name.clone(),
                scope: role.scope,
                permissions: role.permissions.to_vec(),
            };
            Some(Inverse::RoleDeleted { role: role.id, create })
        }
    }
}

fn group_undoability(
    effects: &CommandEffects,
    before: &Policy,
    event: GroupEvent<'_>,
) -> Option<Undoability> {
    Some(match event {
        GroupEvent::Created(created) => Undoability::Undo(Inverse::GroupCreated { group: created.group }),
        // Keep the built-in group. The undo revokes the grant of the same command, and the group then gives nothing.
        GroupEvent::BuiltInCreated(_) => Undoability::WithAnother,
        GroupEvent::SlugChanged(changed) => {
            let slug =
                Change { before: before.group(changed.group)?.slug.clone(), after: changed.slug.clone() };
            Undoability::Undo(Inverse::GroupSlug { group: changed.group, slug })
        }
        GroupEvent::Renamed(renamed) => {
            let name = before.group(renamed.group)?.name.clone();
            let name = Change { before: name, after: renamed.name.clone() };
            Undoability::Undo(Inverse::GroupRenamed { group: renamed.group, name })
        }
        GroupEvent::ExternalIdChanged(changed) if effects.has_created(changed.group.as_uuid()) => {
            Undoability::WithAnother
        }
        GroupEvent::ExternalIdChanged(changed) => {
            let before = before.group(changed.group)?.external_id.cloned();
            let external_id = Change { before, after: changed.external_id.clone() };
            Undoability::Undo(Inverse::GroupExternalId { group: changed.group, external_id })
        }
        GroupEvent::MemberAdded(added) if effects.has_created(added.group.as_uuid()) => {
            Undoability::WithAnother
        }
        GroupEvent::MemberAdded(added) => {
            Undoability::Undo(Inverse::MemberAdded { group: added.group, user: added.user })
        }
        GroupEvent::MemberRemoved(removed) => {
            Undoability::Undo(Inverse::MemberRemoved { group: removed.group, user: removed.user })
        }
        GroupEvent::Deleted(deleted) => {
            let group = before.group(deleted.group)?;
            let create = CreateGroup { slug: group.slug.clone(), name: group.name.clone() };
            let external_id = group.external_id.cloned();
            Undoability::Undo(Inverse::GroupDeleted { group: group.id, create, external_id })
        }
    })
}

fn removed_grant(before: &Policy, grant: GrantId) -> Option<Undoability> {
    if before.is_escalation_grant(grant) {
        return Some(Undoability::NotUndone(NotUndoableReason::Escalation));
    }
    Some(Undoability::Undo(Inverse::GrantRemoved { grant, issue: issue(&before.grant(grant)?) }))
}

fn ended_grant(before: &Policy, grant: GrantId, by: &EndedBy) -> Option<Undoability> {
    match by {
        EndedBy::Role(_) | EndedBy::Group(_) => removed_grant(before, grant),
        // Skip the old owner's grant, because transferring the object back issues that grant again.
        EndedBy::Transfer(_) if before.grant(grant)?.is_owner_grant => Some(Undoability::WithAnother),
        EndedBy::Transfer(_) => removed_grant(before, grant),
        EndedBy::Object(_) | EndedBy::User(_) | EndedBy::Namespace(_) => None,
    }
}

/// Returns the command that would issue an equal grant.
fn issue(grant: &GrantView<'_>) -> IssueGrant {
    IssueGrant {
        subject: grant.subject,
        content: match &grant.content {
            ContentView::Role(role) => Content::Role(*role),
            ContentView::Keys(keys) => Content::Keys(keys.iter().map(|key| (*key).clone()).collect()),
        },
        scope: grant.scope,
        effect: grant.effect,
        not_before: grant.not_before,
        expires_at: grant.expires_at,
        affects: grant.reach.affects,
        child_types: grant.reach.child_types,
    }
}

fn object_undoability(before: &Policy, event: ObjectEvent<'_>) -> Option<Undoability> {
    Some(match event {
        ObjectEvent::Created(created) => Undoability::Undo(Inverse::ObjectCreated { object: created.object }),
        ObjectEvent::Renamed(renamed) => {
            let object = before.object(renamed.object)?;
            Undoability::Undo(Inverse::ObjectRenamed {
                object: object.id,
                name: Change { before: object.name.clone(), after: renamed.name.clone() },
                external_id: Change {
                    before: object.external_id.cloned(),
                    after: renamed.external_id.clone(),
                },
            })
        }
        ObjectEvent::Moved(moved) => {
            let parent = Change { before: before.object(moved.object)?.parent, after: moved.parent };
            Undoability::Undo(Inverse::ObjectMoved { object: moved.object, parent })
        }
        ObjectEvent::Transferred(moved) => match before.object(moved.object)?.owner {
            None => Undoability::Impossible(NotUndoableReason::NoOwner),
            Some(owner) => {
                let owner = Change { before: owner, after: moved.owner };
                Undoability::Undo(Inverse::ObjectTransferred { object: moved.object, owner })
            }
        },
        ObjectEvent::InheritanceChanged(changed) => {
            Undoability::Undo(Inverse::Inheritance { object: changed.object, after: changed.inherits })
        }
        ObjectEvent::Deleted(_) => return None,
    })
}

fn user_undoability(before: &Policy, event: UserEvent<'_>) -> Option<Undoability> {
    Some(Undoability::Undo(match event {
        UserEvent::Invited(_)
        | UserEvent::Registered(_)
        | UserEvent::Erased(_)
        | UserEvent::SuspendedAgain(_)
        | UserEvent::Offboarded(_)
        | UserEvent::HandedOver(_) => return None,
        UserEvent::ProfileChanged(changed) => {
            let user = before.user(changed.user)?;
            Inverse::Profile {
                user: user.id,
                kind: Change { before: user.kind, after: changed.kind },
                profile: Box::new(Change { before: user.profile?.clone(), after: changed.profile.clone() }),
                changed: changed.changed.clone(),
            }
        }
        UserEvent::Suspended(suspended) => Inverse::Suspended { user: suspended.user },
        UserEvent::Reactivated(reactivated) => Inverse::Reactivated { user: reactivated.user },
        UserEvent::DeletionScheduled(scheduled) => {
            Inverse::DeletionScheduled { user: scheduled.user, erase_at: scheduled.erase_at }
        }
        UserEvent::DeletionCancelled(cancelled) => {
            let erase_at = before.user(cancelled.user)?.erase_at?;
            Inverse::DeletionCancelled { user: cancelled.user, erase_at }
        }
    }))
}
