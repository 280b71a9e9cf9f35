//! Selects the commands that restore the state before a command.
//!
//! Values that were changed later are not restored, even if they changed back: an undo must not override the later
//! decision of another user. Resources that ended later, together with something they depended on, are skipped, because
//! they would have ended anyway.

use super::{
    inverse::{Change, CommandEffects, Inverse},
    later_changes::LaterChanges,
    not_undoable::NotUndoableReason,
};
use crate::{
    AddMember, CancelDeletion, ChangeRole, Command, CommandBatch, DeleteGroup, DeleteObject, DeleteRole,
    EditUser, IssueGrant, MoveObject, ReactivateUser, RemoveCeiling, RemoveMember, RenameGroup, RenameObject,
    RevokeGrant, RevokeToken, ScheduleDeletion, SetCeiling, SetGroupExternalId, SetInheritance, SuspendUser,
    TransferObject, groups::ChangeGroupSlug, module_with_files_of,
};
use charter_events::{
    CeilingSet, Content, Effect, GroupId, ObjectId, Offset, Pattern, RoleId, Scope, Slug, Subject, Timestamp,
    UserId, UserKind,
};
use charter_policy::{GrantView, Policy, UserStatus};
use std::collections::BTreeMap;
use uuid::Uuid;

/// One command of an undo.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct UndoSubcommand {
    /// The command to run.
    pub(super) command: Command,
    /// The id of the deleted resource that the command recreates.
    pub(super) replaces: Option<Uuid>,
}

/// How an inverse applies to the current state.
pub(super) enum InversePlan {
    /// This command restores the earlier value.
    Run(Box<UndoSubcommand>),
    /// Nothing is left to restore.
    NotNeeded(NotUndoableReason),
    /// The earlier value can't be restored any more.
    Impossible(NotUndoableReason),
}

impl From<Command> for InversePlan {
    fn from(command: Command) -> Self {
        Self::Run(Box::new(UndoSubcommand { command, replaces: None }))
    }
}

fn run(command: impl Into<Command>) -> InversePlan {
    InversePlan::from(command.into())
}

/// The current state, and the command that is undone.
pub(super) struct UndoContext<'a> {
    pub(super) policy: &'a Policy,
    pub(super) now: Timestamp,
    pub(super) effects: &'a CommandEffects,
    /// The first event of the undone command.
    pub(super) first: Offset,
    pub(super) last: Offset,
}

impl<T: PartialEq> Change<T> {
    /// Returns the value to restore. Returns `Err` if the value is already restored, or was changed again.
    fn value_to_restore(&self, now: &T) -> Result<&T, InversePlan> {
        if *now == self.after {
            Ok(&self.before)
        } else if *now == self.before {
            Err(InversePlan::NotNeeded(NotUndoableReason::Already))
        } else {
            Err(InversePlan::Impossible(NotUndoableReason::Superseded))
        }
    }
}

impl UndoContext<'_> {
    /// Returns how an inverse applies to the current state.
    pub(super) fn plan(&self, inverse: &Inverse, later: &LaterChanges) -> InversePlan {
        match self.plan_inverse(inverse, later).unwrap_or_else(|now| now) {
            InversePlan::Run(_) if later.value || self.is_suspended_again(inverse) => {
                InversePlan::Impossible(NotUndoableReason::Superseded)
            }
            InversePlan::Run(_) if self.would_have_ended(inverse) => {
                InversePlan::NotNeeded(NotUndoableReason::Offboarded)
            }
            now => now,
        }
    }

    /// Whether an inverse would reopen an account that a later command has suspended too.
    fn is_suspended_again(&self, inverse: &Inverse) -> bool {
        matches!(inverse, Inverse::Suspended { user } | Inverse::DeletionScheduled { user, .. }
            if self.policy.is_suspended_again_after(*user, self.last))
    }

    /// Whether an inverse would restore an allow or a membership that a later offboarding would have taken away.
    fn would_have_ended(&self, inverse: &Inverse) -> bool {
        let has_left = |user: UserId| self.policy.has_left_after(user, self.last);
        match inverse {
            Inverse::MemberRemoved { group, user } => {
                has_left(*user) && !self.policy.ceiling_keeps_members(*group)
            }
            Inverse::GrantRemoved { issue, .. } => {
                issue.effect == Effect::Allow
                    && matches!(issue.subject, Subject::User(user) if has_left(user))
            }
            _ => false,
        }
    }

    /// An `Err` is a valid result as well. It only allows an early return with `?`.
    fn plan_inverse(&self, inverse: &Inverse, later: &LaterChanges) -> Result<InversePlan, InversePlan> {
        let existing_group =
            |id| self.policy.group(id).ok_or(InversePlan::NotNeeded(NotUndoableReason::Gone));
        match inverse {
            Inverse::RoleCreated { role } => self.plan_role_deletion(*role),
            Inverse::RoleRenamed { role, name } => {
                let now =
                    self.policy.role(*role).ok_or(InversePlan::NotNeeded(NotUndoableReason::Gone))?.name;
                let name = Some(name.value_to_restore(now)?.clone());
                Ok(run(ChangeRole { role: *role, name, add: Vec::new(), remove: Vec::new() }))
            }
            Inverse::RoleContent { role, added, removed } => {
                self.plan_role_content(*role, added, removed, later)
            }
            Inverse::RoleDeleted { role, create } => {
                let taken = self.policy.role_by_slug(create.slug.as_str()).is_some();
                recreate(create.clone().into(), role.as_uuid(), taken)
            }
            Inverse::GroupCreated { group } => self.plan_group_deletion(*group),
            Inverse::GroupRenamed { group, name } => {
                let now = existing_group(*group)?.name;
                Ok(run(RenameGroup { group: *group, name: name.value_to_restore(now)?.clone() }))
            }
            Inverse::GroupSlug { group, slug } => {
                let now = existing_group(*group)?.slug;
                let slug = slug.value_to_restore(now)?.clone();
                Ok(run(ChangeGroupSlug { group: *group, slug, name: None }))
            }
            Inverse::GroupExternalId { group, external_id } => {
                let now = existing_group(*group)?.external_id.cloned();
                Ok(run(SetGroupExternalId {
                    group: *group,
                    external_id: external_id.value_to_restore(&now)?.clone(),
                }))
            }
            Inverse::GroupDeleted { group, create, external_id } => {
                let taken = self.policy.group_by_slug(create.slug.as_str()).is_some();
                recreate(
                    CommandBatch::create_group(create.clone(), external_id.clone(), &[]),
                    group.as_uuid(),
                    taken,
                )
            }
            Inverse::MemberAdded { group, user } if !self.policy.is_member(*group, *user) => {
                Err(InversePlan::NotNeeded(NotUndoableReason::Already))
            }
            Inverse::MemberAdded { group, user } => Ok(run(RemoveMember { group: *group, user: *user })),
            Inverse::MemberRemoved { group, user } => self.plan_rejoin(*group, *user),
            Inverse::GrantIssued { grant } => match self.policy.grant(*grant) {
                Some(_) => Ok(run(RevokeGrant { grant: *grant })),
                None => Err(InversePlan::NotNeeded(NotUndoableReason::Already)),
            },
            Inverse::GrantRemoved { issue, .. } => self.reissue(issue),
            Inverse::Ceiling { scope, slug, terms } => self.plan_ceiling(*scope, slug, terms),
            Inverse::TokenIssued { token } => match self.policy.token(*token) {
                Some(_) => Ok(run(RevokeToken { token: *token })),
                None => Err(InversePlan::NotNeeded(NotUndoableReason::Already)),
            },
            Inverse::ObjectCreated { .. }
            | Inverse::ObjectRenamed { .. }
            | Inverse::ObjectMoved { .. }
            | Inverse::ObjectTransferred { .. }
            | Inverse::Inheritance { .. } => self.plan_object(inverse, later),
            Inverse::Profile { .. }
            | Inverse::Suspended { .. }
            | Inverse::Reactivated { .. }
            | Inverse::DeletionScheduled { .. }
            | Inverse::DeletionCancelled { .. } => self.plan_user(inverse),
        }
    }

    /// Whether the undone command was the last to change the resource, and only its own grants and eligibilities depend
    /// on the resource.
    fn is_unused<'g>(
        &self,
        id: Uuid,
        changed_at: Offset,
        mut grants: impl Iterator<Item = GrantView<'g>>,
    ) -> bool {
        let command = self.first..=self.last;
        // An offer does not know all events of the command, so it recognises the command's grants by their offsets.
        let is_own = |grant: GrantView<'_>| {
            self.effects.issued.contains_key(&grant.id) || command.contains(&grant.changed_at)
        };
        command.contains(&changed_at)
            && grants.all(is_own)
            && self.policy.eligibilities_naming(id).all(|it| self.effects.given.contains(&it.id))
    }

    fn plan_role_deletion(&self, role: RoleId) -> Result<InversePlan, InversePlan> {
        let known = self.policy.role(role).ok_or(InversePlan::NotNeeded(NotUndoableReason::Already))?;
        if !self.is_unused(role.as_uuid(), known.changed_at, self.policy.grants_of_role(role)) {
            return Err(InversePlan::Impossible(NotUndoableReason::InUse));
        }
        Ok(run(DeleteRole { role }))
    }

    fn plan_group_deletion(&self, group: GroupId) -> Result<InversePlan, InversePlan> {
        let known = self.policy.group(group).ok_or(InversePlan::NotNeeded(NotUndoableReason::Already))?;
        if !self.is_unused(group.as_uuid(), known.changed_at, self.policy.grants_of(Subject::Group(group))) {
            return Err(InversePlan::Impossible(NotUndoableReason::InUse));
        }
        Ok(run(DeleteGroup { group }))
    }

    /// Restores each permission of a role separately. Those that are already restored or were changed again are left
    /// out.
    fn plan_role_content(
        &self,
        role: RoleId,
        added: &[Pattern],
        removed: &[Pattern],
        later: &LaterChanges,
    ) -> Result<InversePlan, InversePlan> {
        let held = self.policy.role(role).ok_or(InversePlan::NotNeeded(NotUndoableReason::Gone))?.permissions;
        let holds = |item: &&Pattern| held.binary_search(item).is_ok();
        let mut remove: Vec<_> = added.iter().filter(holds).cloned().collect();
        let mut add: Vec<_> = removed.iter().filter(|item| !holds(item)).cloned().collect();
        if add.is_empty() && remove.is_empty() {
            return Err(InversePlan::NotNeeded(NotUndoableReason::Already));
        }
        let not_changed_again = |item: &Pattern| !later.items.contains(item);
        remove.retain(not_changed_again);
        add.retain(not_changed_again);
        if add.is_empty() && remove.is_empty() {
            return Err(InversePlan::Impossible(NotUndoableReason::Superseded));
        }
        Ok(run(ChangeRole { role, name: None, add, remove }))
    }

    fn plan_ceiling(
        &self,
        scope: Scope,
        slug: &Slug,
        terms: &Change<Option<CeilingSet>>,
    ) -> Result<InversePlan, InversePlan> {
        let present = self.policy.ceiling_by_slug(scope, slug);
        let Some(earlier) = terms.value_to_restore(&present)? else {
            let created = present.ok_or(InversePlan::NotNeeded(NotUndoableReason::Already))?;
            return Ok(run(RemoveCeiling { ceiling: created.ceiling }));
        };
        let restore = SetCeiling::from(earlier.clone());
        let will_exist = |group: GroupId| {
            self.policy.group(group).is_some() || self.effects.deleted.contains(&group.as_uuid())
        };
        let has_folder = scope.object().is_none_or(|folder| self.policy.object(folder).is_some());
        if !has_folder || !restore.named_groups().all(|(_, group)| will_exist(group)) {
            return Err(InversePlan::Impossible(NotUndoableReason::Gone));
        }
        Ok(run(restore))
    }

    fn plan_rejoin(&self, group: GroupId, user: UserId) -> Result<InversePlan, InversePlan> {
        if !self.user_exists(user) {
            return Err(InversePlan::NotNeeded(NotUndoableReason::Gone));
        }
        if !self.effects.deleted.contains(&group.as_uuid()) {
            self.policy.group(group).ok_or(InversePlan::NotNeeded(NotUndoableReason::Gone))?;
            if self.policy.is_member(group, user) {
                return Err(InversePlan::NotNeeded(NotUndoableReason::Already));
            }
        }
        Ok(run(AddMember { group, user }))
    }

    fn user_exists(&self, user: UserId) -> bool {
        self.policy.user(user).is_some_and(|user| user.status != UserStatus::Erased)
    }

    /// Issues a grant again, unless it would have ended by now through its own expiry or with a resource that it
    /// depended on.
    fn reissue(&self, issue: &IssueGrant) -> Result<InversePlan, InversePlan> {
        if issue.expires_at.is_some_and(|end| end <= self.now) {
            return Err(InversePlan::NotNeeded(NotUndoableReason::Passed));
        }
        let is_recreated = |id: Uuid| self.effects.deleted.contains(&id);
        let subject = match issue.subject {
            Subject::User(user) => self.user_exists(user),
            Subject::Group(group) => is_recreated(group.as_uuid()) || self.policy.group(group).is_some(),
        };
        let content = match &issue.content {
            Content::Role(role) => is_recreated(role.as_uuid()) || self.policy.role(*role).is_some(),
            Content::Keys(_) => true,
        };
        let scope = match issue.scope {
            Scope::Global => true,
            Scope::Object(object) => self.policy.object(object).is_some(),
        };
        if !(subject && content && scope) {
            return Err(InversePlan::NotNeeded(NotUndoableReason::Gone));
        }
        let mut existing = self.policy.grants_at_for(issue.scope, issue.subject);
        if existing.any(|grant| issue.is_same_grant(&grant, &issue.content)) {
            return Err(InversePlan::NotNeeded(NotUndoableReason::Already));
        }
        Ok(run(issue.clone()))
    }

    fn plan_object(&self, inverse: &Inverse, later: &LaterChanges) -> Result<InversePlan, InversePlan> {
        let known =
            |id: &ObjectId| self.policy.object(*id).ok_or(InversePlan::NotNeeded(NotUndoableReason::Gone));
        match inverse {
            Inverse::ObjectCreated { object } => {
                let view = known(object)?;
                let scope = Scope::Object(*object);
                let alone = self.policy.child_count(*object) == 0;
                // Treat a module's object as in use, because an undo can't ask the module whether it has stored files.
                let may_have_files = module_with_files_of(self.policy, *object).is_some();
                let is_unused =
                    self.is_unused(object.as_uuid(), view.changed_at, self.policy.grants_at(scope));
                if !alone || may_have_files || !is_unused {
                    return Err(InversePlan::Impossible(NotUndoableReason::InUse));
                }
                Ok(run(DeleteObject { object: *object }))
            }
            Inverse::ObjectRenamed { object, name, external_id } => {
                let view = known(object)?;
                let name = (name.before != name.after).then(|| name.value_to_restore(view.name).cloned());
                let external = view.external_id.cloned();
                let external_id = (external_id.before != external_id.after)
                    .then(|| external_id.value_to_restore(&external).cloned());
                let name = changed_value(name, later.name)?;
                let external_id = changed_value(external_id, later.external_id)?;
                if name.is_none() && external_id.is_none() {
                    return Err(InversePlan::NotNeeded(NotUndoableReason::Already));
                }
                Ok(run(RenameObject { object: *object, name, external_id }))
            }
            Inverse::ObjectMoved { object, parent } => {
                let parent = *parent.value_to_restore(&known(object)?.parent)?;
                if parent.is_some_and(|folder| self.policy.object(folder).is_none()) {
                    return Err(InversePlan::Impossible(NotUndoableReason::Gone));
                }
                Ok(run(MoveObject { object: *object, parent }))
            }
            Inverse::ObjectTransferred { object, owner } => {
                let now =
                    known(object)?.owner.ok_or(InversePlan::Impossible(NotUndoableReason::Superseded))?;
                let owner = *owner.value_to_restore(&now)?;
                if !self.user_exists(owner) {
                    return Err(InversePlan::Impossible(NotUndoableReason::Erased));
                }
                Ok(run(TransferObject { object: *object, owner }))
            }
            Inverse::Inheritance { object, after } if known(object)?.inherits == *after => {
                Ok(run(SetInheritance { object: *object, inherits: !after }))
            }
            _ => Err(InversePlan::NotNeeded(NotUndoableReason::Already)),
        }
    }

    fn plan_user(&self, inverse: &Inverse) -> Result<InversePlan, InversePlan> {
        let view = |user: &UserId| match self.policy.user(*user) {
            Some(view) if view.status != UserStatus::Erased => Ok(view),
            _ => Err(InversePlan::Impossible(NotUndoableReason::Erased)),
        };
        match inverse {
            Inverse::Profile { user, kind, profile, changed } => {
                let known = view(user)?;
                let now = known.profile.cloned().ok_or(InversePlan::Impossible(NotUndoableReason::Erased))?;
                if (known.kind, &now) != (kind.after, &profile.after) {
                    let back = (known.kind, &now) == (kind.before, &profile.before);
                    return Err(if back {
                        InversePlan::NotNeeded(NotUndoableReason::Already)
                    } else {
                        InversePlan::Impossible(NotUndoableReason::Superseded)
                    });
                }
                // Refuse to turn the person back into a service, because that would remove a password that was set
                // later.
                if kind.before == UserKind::Service && known.has_password {
                    return Err(InversePlan::Impossible(NotUndoableReason::Superseded));
                }
                let kind = Some(kind.before);
                let profile = Some(profile.before.clone());
                Ok(run(EditUser { user: *user, kind, profile, changed: changed.clone() }))
            }
            Inverse::Suspended { user } => match view(user)?.status {
                UserStatus::Suspended => Ok(run(ReactivateUser { user: *user })),
                status => Err(unexpected_status(status, UserStatus::Active)),
            },
            Inverse::Reactivated { user } => match view(user)?.status {
                UserStatus::Active => Ok(run(SuspendUser { user: *user })),
                status => Err(unexpected_status(status, UserStatus::Suspended)),
            },
            Inverse::DeletionScheduled { user, erase_at } => {
                let known = view(user)?;
                match known.status {
                    UserStatus::AwaitingDeletion if known.erase_at == Some(*erase_at) => {
                        Ok(run(CancelDeletion { user: *user }))
                    }
                    UserStatus::AwaitingDeletion => {
                        Err(InversePlan::Impossible(NotUndoableReason::Superseded))
                    }
                    _ => Err(InversePlan::NotNeeded(NotUndoableReason::Already)),
                }
            }
            Inverse::DeletionCancelled { user, erase_at } => match view(user)?.status {
                UserStatus::AwaitingDeletion => Err(InversePlan::NotNeeded(NotUndoableReason::Already)),
                _ if *erase_at <= self.now => Err(InversePlan::Impossible(NotUndoableReason::Passed)),
                _ => Ok(run(ScheduleDeletion { user: *user, erase_at: *erase_at })),
            },
            _ => Err(InversePlan::NotNeeded(NotUndoableReason::Already)),
        }
    }
}

/// Recreates a deleted resource under its old slug and with a new id.
fn recreate(command: Command, id: Uuid, taken: bool) -> Result<InversePlan, InversePlan> {
    if taken {
        return Err(InversePlan::Impossible(NotUndoableReason::SlugTaken));
    }
    Ok(InversePlan::Run(Box::new(UndoSubcommand { command, replaces: Some(id) })))
}

/// Omits a member that did not change or is already restored. Fails for one that was changed again.
fn changed_value<T>(member: Option<Result<T, InversePlan>>, again: bool) -> Result<Option<T>, InversePlan> {
    match member {
        None | Some(Err(InversePlan::NotNeeded(_))) => Ok(None),
        Some(Ok(_)) if again => Err(InversePlan::Impossible(NotUndoableReason::Superseded)),
        Some(Ok(value)) => Ok(Some(value)),
        Some(Err(now)) => Err(now),
    }
}

fn unexpected_status(status: UserStatus, before: UserStatus) -> InversePlan {
    if status == before {
        InversePlan::NotNeeded(NotUndoableReason::Already)
    } else {
        InversePlan::Impossible(NotUndoableReason::Superseded)
    }
}

/// Maps the ids of deleted resources to those of their replacements.
#[derive(Debug, Default)]
pub(super) struct RecreatedIds(BTreeMap<Uuid, Uuid>);

impl RecreatedIds {
    /// Records the id of a recreated resource.
    pub(super) fn record(&mut self, subcommand: &UndoSubcommand, new_id: Option<Uuid>) {
        if let (Some(old), Some(new)) = (subcommand.replaces, new_id) {
            self.0.insert(old, new);
        }
    }

    /// Replaces old ids in a command. Only memberships, grants and ceilings can refer to a recreated resource.
    pub(super) fn with_new_ids(&self, command: &Command) -> Command {
        let new = |id: Uuid| self.0.get(&id).copied().unwrap_or(id);
        match command {
            Command::AddMember(add) => {
                AddMember { group: GroupId::new(new(add.group.as_uuid())), ..add.clone() }.into()
            }
            Command::IssueGrant(issue) => {
                let mut issue = issue.clone();
                if let Subject::Group(group) = &mut issue.subject {
                    *group = GroupId::new(new(group.as_uuid()));
                }
                if let Content::Role(role) = &mut issue.content {
                    *role = RoleId::new(new(role.as_uuid()));
                }
                issue.into()
            }
            Command::SetCeiling(set) => {
                let mut set = set.clone();
                for group in set.binds.iter_mut().flatten().chain(&mut set.excepts) {
                    *group = GroupId::new(new(group.as_uuid()));
                }
                set.into()
            }
            other => other.clone(),
        }
    }
}
