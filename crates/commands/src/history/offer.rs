//! Says for which events of the history an undo is worth offering. Deciding an undo replays the log, so an offer looks
//! only at the listed events and the current policy. The undo and its preview have the last word.

use super::{
    inverse::{CommandEffects, Inverse},
    later_changes::LaterChanges,
    never_undoable::{Never, changes_access, never_undoable},
    plan::{InversePlan, UndoContext},
};
use crate::IssueGrant;
use charter_events::{
    Area, CeilingEvent, CorePermission, CredentialEvent, Event, GrantEvent, GroupEvent, ObjectEvent,
    ObjectId, Offset, Pattern, PermissionKey, Reach, RoleEvent, Scope, SlugInHome, Timestamp, UserEvent,
};
use charter_policy::{AccessControl, Caller, Policy, RequiredDuration, UserStatus};

/// What the history has recorded about the state before an event, and the event itself does not say.
#[derive(Debug, Clone, Default)]
pub struct EarlierState {
    /// The terms of a revoked grant.
    pub grant: Option<IssueGrant>,
    /// The stored slug of a deleted role, group or ceiling.
    pub slug: Option<String>,
    /// The folder of a removed ceiling. `None` stands for the platform.
    pub folder: Option<ObjectId>,
    /// Whether a transferred object had an owner.
    pub had_owner: bool,
    /// Whether a renamed object had another name. Otherwise only its external id changed.
    pub had_other_name: bool,
    /// Whether that state made a change of a profile a handover.
    pub is_handover: bool,
}

/// An event on a page of the history.
#[derive(Debug, Clone)]
pub struct ListedEvent {
    pub offset: Offset,
    pub event: Event,
    pub earlier: EarlierState,
}

/// A command on a page of the history.
#[derive(Debug, Clone)]
pub struct ListedCommand {
    /// The offset of the command's first event.
    pub first: Offset,
    /// The offset of the command's last event.
    pub last: Offset,
    /// The events that the page lists. A filter or the end of the page may leave events out.
    pub events: Vec<ListedEvent>,
}

impl ListedCommand {
    /// Returns the offsets of the events that can be reversed and are still in effect, if the caller has the permission
    /// for their kind of change.
    pub fn undo_offers(&self, policy: &Policy, caller: &Caller, now: Timestamp) -> Vec<Offset> {
        let changes_access = self.events.iter().any(|listed| changes_access(&listed.event));
        if self.events.iter().any(|listed| listed.rules_out_command(policy, changes_access)) {
            return Vec::new();
        }
        let effects = &CommandEffects::default();
        let offer = Offer {
            policy,
            caller,
            undo: UndoContext { policy, now, effects, first: self.first, last: self.last },
            revokes_escalation: self.events.iter().any(|it| matches!(it.event, Event::EscalationRevoked(_))),
        };
        let offered = self.events.iter().filter(|listed| offer.applies_to(listed) == Some(true));
        offered.map(|listed| listed.offset).collect()
    }
}

impl ListedEvent {
    fn rules_out_command(&self, policy: &Policy, command_changes_access: bool) -> bool {
        let is_of_integration = |slug: &str| {
            SlugInHome::parse(slug).is_none() && policy.integrations().any(|it| it.reserves_slug(slug))
        };
        match &self.event {
            Event::GroupDeleted(_) | Event::RoleDeleted(_) => {
                self.earlier.slug.as_deref().is_some_and(is_of_integration)
            }
            Event::UserProfileChanged(_) => self.earlier.is_handover,
            // Offer nothing for an escalation's grants, because the way to end them is to revoke the escalation.
            Event::EscalationActivated(_) | Event::EscalationExtended(_) => true,
            event => matches!(never_undoable(event, command_changes_access), Some(Never::CommandStays(_))),
        }
    }
}

/// Judges the events of one command. A method returns `None` if what the event changed no longer exists.
struct Offer<'a> {
    policy: &'a Policy,
    caller: &'a Caller,
    undo: UndoContext<'a>,
    revokes_escalation: bool,
}

impl Offer<'_> {
    fn applies_to(&self, listed: &ListedEvent) -> Option<bool> {
        let earlier = &listed.earlier;
        match listed.event.area() {
            Area::Grant(event) => self.for_grant(event, earlier),
            Area::Ceiling(event) => self.for_ceiling(event, earlier),
            Area::Group(event) => self.for_group(event, earlier),
            Area::Role(event) => self.for_role(event, earlier),
            Area::Object(event) => self.for_object(event, earlier),
            Area::User(event) => self.for_user(event),
            Area::Credential(CredentialEvent::TokenIssued(e)) => {
                let is_own = self.caller.user() == Some(self.policy.token(e.token)?.user);
                Some(is_own || self.may(CorePermission::UserEdit, None))
            }
            Area::Installation(_)
            | Area::Catalog(_)
            | Area::Credential(_)
            | Area::Operations(_)
            | Area::History(_)
            | Area::Escalation(_)
            | Area::Feature(_) => Some(false),
        }
    }

    /// Whether the plan of an undo has a command for this inverse, if later events are ignored.
    fn is_planned(&self, inverse: &Inverse) -> bool {
        matches!(self.undo.plan(inverse, &LaterChanges::default()), InversePlan::Run(_))
    }

    /// Whether the caller has a permission on an object, or platform-wide for `None`.
    fn may(&self, permission: CorePermission, object: Option<ObjectId>) -> bool {
        self.has_key(permission.key(), object.map_or(Scope::Global, Scope::Object))
    }

    fn has_key(&self, key: &PermissionKey, scope: Scope) -> bool {
        self.policy.at(self.undo.now).require(self.caller, key, scope).is_ok()
    }

    fn for_grant(&self, event: GrantEvent<'_>, earlier: &EarlierState) -> Option<bool> {
        let may_manage = |scope: Scope| self.may(CorePermission::GrantManage, scope.object());
        Some(match event {
            GrantEvent::Issued(e) => {
                let grant = self.policy.grant(e.grant)?;
                !grant.is_owner_grant && !self.policy.is_escalation_grant(grant.id) && may_manage(e.scope)
            }
            GrantEvent::Revoked(e) => {
                let issue = earlier.grant.clone()?;
                // An undo does not restore the temporary grants that ended with an escalation.
                let ended_with_escalation = self.revokes_escalation && issue.expires_at.is_some();
                !ended_with_escalation
                    && may_manage(issue.scope)
                    && self.is_planned(&Inverse::GrantRemoved { grant: e.grant, issue })
            }
            GrantEvent::Ended(_) | GrantEvent::Expired(_) | GrantEvent::KeysRemoved(_) => false,
        })
    }

    fn for_ceiling(&self, event: CeilingEvent<'_>, earlier: &EarlierState) -> Option<bool> {
        let policy = self.policy;
        let is_in_effect = match event {
            CeilingEvent::Set(e) => policy.ceiling(e.ceiling)? == *e,
            CeilingEvent::Removed(_) => {
                let slug = earlier.slug.as_deref()?;
                let scope = match earlier.folder {
                    Some(folder) => Scope::Object(policy.object(folder)?.id),
                    None => Scope::Global,
                };
                policy.ceilings_at(scope).all(|ceiling| ceiling.slug.as_str() != slug)
            }
        };
        let all = [Pattern::all()];
        let permanently = RequiredDuration::Until(None);
        let held =
            policy.require_held(self.caller, &all, Scope::Global, Reach::ALL, permanently, self.undo.now);
        Some(is_in_effect && held.is_ok())
    }

    fn for_group(&self, event: GroupEvent<'_>, earlier: &EarlierState) -> Option<bool> {
        let policy = self.policy;
        let may_edit = |group| self.may(CorePermission::GroupEdit, policy.home_of_group(group));
        let may_manage = |group| self.may(CorePermission::GroupManage, policy.home_of_group(group));
        Some(match event {
            GroupEvent::Created(e) => {
                self.is_planned(&Inverse::GroupCreated { group: e.group })
                    && policy.ceilings_binding(e.group).next().is_none()
                    && policy.ceilings_excepting(e.group).next().is_none()
                    && self.may(CorePermission::GroupDelete, policy.home_of_group(e.group))
            }
            // The grant that follows in the same command offers the undo.
            GroupEvent::BuiltInCreated(_) => false,
            GroupEvent::Renamed(e) => *policy.group(e.group)?.name == e.name && may_edit(e.group),
            GroupEvent::SlugChanged(e) => *policy.group(e.group)?.slug == e.slug && may_edit(e.group),
            GroupEvent::ExternalIdChanged(e) => {
                policy.group(e.group)?.external_id == e.external_id.as_ref() && may_edit(e.group)
            }
            GroupEvent::MemberAdded(e) => {
                self.is_planned(&Inverse::MemberAdded { group: e.group, user: e.user }) && may_manage(e.group)
            }
            GroupEvent::MemberRemoved(e) => {
                self.is_planned(&Inverse::MemberRemoved { group: e.group, user: e.user })
                    && may_manage(e.group)
            }
            GroupEvent::Deleted(_) => {
                let slug = earlier.slug.as_deref()?;
                policy.group_by_slug(slug).is_none()
                    && self.may(CorePermission::GroupCreate, policy.home_of_slug(slug))
            }
        })
    }

    fn for_role(&self, event: RoleEvent<'_>, earlier: &EarlierState) -> Option<bool> {
        let policy = self.policy;
        let may_edit = |role| self.may(CorePermission::RoleEdit, policy.home_of_role(role));
        Some(match event {
            RoleEvent::Created(e) => {
                e.seeded.is_none()
                    && self.is_planned(&Inverse::RoleCreated { role: e.role })
                    && self.may(CorePermission::RoleDelete, policy.home_of_role(e.role))
            }
            RoleEvent::Renamed(e) => *policy.role(e.role)?.name == e.name && may_edit(e.role),
            RoleEvent::PermissionsChanged(e) => {
                let inverse =
                    Inverse::RoleContent { role: e.role, added: e.added.clone(), removed: e.removed.clone() };
                self.is_planned(&inverse) && may_edit(e.role)
            }
            RoleEvent::Deleted(_) => {
                let slug = earlier.slug.as_deref()?;
                policy.role_by_slug(slug).is_none()
                    && self.may(CorePermission::RoleCreate, policy.home_of_slug(slug))
            }
        })
    }

    fn for_object(&self, event: ObjectEvent<'_>, earlier: &EarlierState) -> Option<bool> {
        let policy = self.policy;
        let may_manage = |object| {
            let object_type = policy.object_type(policy.type_of_object(object)?.as_str())?;
            Some(self.has_key(&object_type.definition.manage, Scope::Object(object)))
        };
        Some(match event {
            ObjectEvent::Created(e) => {
                self.is_planned(&Inverse::ObjectCreated { object: e.object }) && may_manage(e.object)?
            }
            ObjectEvent::Renamed(e) if earlier.had_other_name => {
                *policy.object(e.object)?.name == e.name && may_manage(e.object)?
            }
            ObjectEvent::Renamed(e) => {
                policy.object(e.object)?.external_id == e.external_id.as_ref() && may_manage(e.object)?
            }
            ObjectEvent::Moved(e) => {
                policy.object(e.object)?.parent == e.parent
                    && self.may(CorePermission::ObjectMove, Some(e.object))
            }
            ObjectEvent::Transferred(e) => {
                earlier.had_owner
                    && policy.object(e.object)?.owner == Some(e.owner)
                    && self.may(CorePermission::ObjectTransfer, Some(e.object))
            }
            ObjectEvent::InheritanceChanged(e) => {
                self.is_planned(&Inverse::Inheritance { object: e.object, after: e.inherits })
                    && self.may(CorePermission::GrantManage, Some(e.object))
            }
            ObjectEvent::Deleted(_) => false,
        })
    }

    fn for_user(&self, event: UserEvent<'_>) -> Option<bool> {
        let status = |user| self.policy.user(user).map(|it| it.status).filter(|it| *it != UserStatus::Erased);
        let may = |permission| self.may(permission, None);
        Some(match event {
            UserEvent::ProfileChanged(e) => status(e.user).is_some() && may(CorePermission::UserEdit),
            UserEvent::Suspended(e) => {
                self.is_planned(&Inverse::Suspended { user: e.user }) && may(CorePermission::UserSuspend)
            }
            UserEvent::Reactivated(e) => {
                self.is_planned(&Inverse::Reactivated { user: e.user }) && may(CorePermission::UserSuspend)
            }
            UserEvent::DeletionScheduled(e) => {
                self.is_planned(&Inverse::DeletionScheduled { user: e.user, erase_at: e.erase_at })
                    && may(CorePermission::UserDelete)
            }
            UserEvent::DeletionCancelled(e) => {
                status(e.user)? != UserStatus::AwaitingDeletion && may(CorePermission::UserDelete)
            }
            UserEvent::Invited(_)
            | UserEvent::Registered(_)
            | UserEvent::Erased(_)
            | UserEvent::SuspendedAgain(_)
            | UserEvent::Offboarded(_)
            | UserEvent::HandedOver(_) => false,
        })
    }
}
