//! Brings a user to their goal.

use super::{
    absence::ABSENT,
    goal::{OwnedObjects, UserGoal, UserRemoval},
    leavers::is_private_creator_role,
    offboarding::Left,
    staged::StagedChanges,
    withholding::is_account_withheld,
};
use crate::{
    CancelDeletion, DeleteObject, EditUser, ReactivateUser, ScheduleDeletion, SuspendUser, TransferObject,
    authorize::require_global,
    item_result::ItemResult,
    refusal::{Code, Refusal},
    users::{find_existing_user, has_released_names, invalid_state, with_released_names},
};
use charter_events::{
    CorePermission, GrantId, IntegrationRow, ObjectId, ProfileField, Scope, Sealed, Subject,
    UserDeletionCancelled, UserId,
};
use charter_policy::{Caller, Policy, UserStatus};
use std::cmp::Reverse;

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_user(
        &mut self,
        goal: &UserGoal,
        active: Option<bool>,
    ) -> Result<ItemResult, Refusal> {
        match goal {
            UserGoal::New(register) => {
                let created = self.send(register.clone())?;
                self.set_active(register.user, active)?;
                Ok(ItemResult::created(created))
            }
            UserGoal::Existing { user, compared, edit } => {
                self.require_as_compared(*user, compared, active)?;
                let mut changed = self.edit_names(edit.as_ref())?;
                let row = IntegrationRow::User(*user);
                if self.note_return(row)? {
                    changed.push(ABSENT);
                }
                let stays = active.is_some()
                    && (stays_inactive(self.policy(), self.ctx.caller, *user)
                        || is_account_withheld(self.policy(), row));
                if !stays && self.set_active(*user, active)? {
                    changed.push("active");
                }
                let stays_inactive = stays && active == Some(true);
                Ok(ItemResult { stays_inactive, ..ItemResult::updated(Some(user.as_uuid()), changed) })
            }
        }
    }

    /// Only an item that says `active` restores a deleted user, because another user may have decided the deletion.
    fn require_as_compared(
        &self,
        user: UserId,
        compared: &Sealed,
        active: Option<bool>,
    ) -> Result<(), Refusal> {
        require_global(self.policy(), self.ctx, CorePermission::UserCreate)?;
        let account = find_existing_user(self.policy(), user)?;
        if account.status == UserStatus::AwaitingDeletion && active.is_none() {
            return Err(invalid_state(&account));
        }
        if account.profile.is_none_or(|profile| profile.sealed != *compared) {
            return Err(Refusal::new(Code::Stale, "the user was changed in the meantime: try again"));
        }
        Ok(())
    }

    /// Returns the members that differed.
    fn edit_names(&mut self, edit: Option<&EditUser>) -> Result<Vec<&'static str>, Refusal> {
        let Some(edit) = edit else { return Ok(Vec::new()) };
        self.send(edit.clone())?;
        Ok(edited_members(edit))
    }

    /// Returns whether the status differed.
    fn set_active(&mut self, user: UserId, active: Option<bool>) -> Result<bool, Refusal> {
        let Some(active) = active else { return Ok(false) };
        let wanted = if active { UserStatus::Active } else { UserStatus::Suspended };
        require_global(self.policy(), self.ctx, CorePermission::UserSuspend)?;
        let suspension = SuspendUser { user };
        let is_integration = self.policy().integration_of_caller(self.ctx.caller).is_some();
        let suspends_again =
            !active && !is_integration && suspension.repeats_that_of_another(self.policy(), self.ctx);
        if self.status_of(user) == Some(wanted) && !suspends_again {
            return Ok(false);
        }
        if self.policy().integration_served_by(self.ctx.caller).is_some() && !self.is_own_user(user) {
            let detail =
                "this person has their own Charter account, which an integration can't suspend or restore";
            return Err(Refusal::for_field(Code::IntegrationBoundary, "active", detail));
        }
        if self.status_of(user) == Some(UserStatus::AwaitingDeletion) {
            self.send_for("active", CancelDeletion { user })?;
        }
        if active {
            self.send_for("active", ReactivateUser { user })?;
        } else {
            self.send_for("active", suspension)?;
        }
        Ok(true)
    }

    pub(super) fn remove_user(&mut self, removal: &UserRemoval) -> Result<ItemResult, Refusal> {
        let user = removal.deletion.user;
        require_global(self.policy(), self.ctx, CorePermission::UserDelete)?;
        let Some(account) = self.policy().user(user) else { return Ok(ItemResult::gone(false)) };
        let awaits_deletion = account.status == UserStatus::AwaitingDeletion;
        let is_erased = account.status == UserStatus::Erased || has_released_names(&account);
        if is_erased || (awaits_deletion && !removal.erase) {
            return Ok(ItemResult::gone(false));
        }
        if (removal.objects.is_some() || removal.erase || removal.offboard) && !self.is_own_user(user) {
            let detail = "`objects`, `erase` and `offboard` are for an integration that deletes its own user: an \
                          administrator offboards other users";
            return Err(Refusal::for_field(Code::IntegrationBoundary, "user", detail));
        }
        match removal.objects {
            Some(objects) => self.hand_over_objects(user, objects)?,
            // An offboarding takes the objects below, in as many requests as that needs.
            None if self.is_own_user(user) && !removal.offboard => self.keep_objects_of(user)?,
            None => {}
        }
        let mut left = Left::Nothing;
        if removal.offboard && !awaits_deletion {
            self.set_active(user, Some(false))?;
            left = self.take_everything(user)?;
        }
        if left == Left::MoreToTake {
            return Ok(ItemResult { is_unfinished: true, ..ItemResult::gone(true) });
        }
        // A restored account would have what the application could not take, so such an account is erased.
        if removal.erase || left == Left::OutOfReach {
            self.erase(user)?;
        } else {
            self.send(removal.deletion.clone())?;
        }
        Ok(ItemResult::gone(true))
    }

    /// Makes the application the owner of a user's objects. To delete them would give a private row the access of its
    /// parent, and end its shares.
    fn keep_objects_of(&mut self, user: UserId) -> Result<(), Refusal> {
        let owned: Vec<ObjectId> = self.policy().owned_objects(user).collect();
        self.count_following_changes("objects", owned.len())?;
        owned.into_iter().try_for_each(|object| self.keep_for_application(object))
    }

    /// Objects in a home stay there: without an heir who has access, the application keeps them. A folder that still
    /// holds an object of another user is not deleted, and the whole request is refused.
    fn hand_over_objects(&mut self, user: UserId, objects: OwnedObjects) -> Result<(), Refusal> {
        let mut owned: Vec<ObjectId> = self.policy().owned_objects(user).collect();
        self.count_following_changes("objects", owned.len())?;
        owned.sort_by_cached_key(|object| Reverse(self.policy().ancestors(*object).count()));
        for object in owned {
            let is_in_home = self.is_in_applications_home(object);
            match objects {
                OwnedObjects::Delete if is_in_home => self.keep_for_application(object)?,
                OwnedObjects::Delete => self.send_for("objects", DeleteObject { object })?,
                OwnedObjects::TransferTo(heir) if is_in_home && self.is_known_outsider(heir, object) => {
                    self.keep_for_application(object)?;
                }
                OwnedObjects::TransferTo(owner) => {
                    self.send_for("objects", TransferObject { object, owner })?
                }
            }
        }
        let OwnedObjects::TransferTo(heir) = objects else { return Ok(()) };
        let policy = self.policy();
        let roles =
            policy.grants_of(Subject::User(user)).filter(|grant| is_private_creator_role(policy, grant));
        let roles: Vec<GrantId> = roles.map(|grant| grant.id).collect();
        self.count_following_changes("objects", roles.len())?;
        roles.into_iter().try_for_each(|grant| self.pass_on_role(grant, heir))
    }

    /// A home around the application's whole folder is a department, and not one of its customers.
    fn is_in_applications_home(&self, object: ObjectId) -> bool {
        let policy = self.policy();
        let folder = policy.integration_of_caller(self.ctx.caller).map(|integration| integration.folder);
        policy
            .homes_around(object)
            .next()
            .zip(folder)
            .is_some_and(|(home, folder)| policy.is_below(home, folder))
    }

    /// Whether the application knows a user, and a ceiling shuts the user out of an object.
    fn is_known_outsider(&self, user: UserId, object: ObjectId) -> bool {
        let policy = self.policy();
        policy.integration_of_caller(self.ctx.caller).is_some_and(|it| policy.may_act_for(it, user))
            && policy.is_shut_out(user, Scope::Object(object))
    }

    /// The server erases the account in its next round. The names are released now, so that the same key can sign up
    /// again before that.
    fn erase(&mut self, user: UserId) -> Result<(), Refusal> {
        if self.status_of(user) == Some(UserStatus::AwaitingDeletion) {
            // The user is erased at once, so this lifts nothing, even if another caller has scheduled the deletion.
            self.staged.add(vec![UserDeletionCancelled { user }.into()], self.ctx)?;
        }
        self.send(ScheduleDeletion { user, erase_at: self.ctx.now.saturating_add_micros(1) })?;
        let account = find_existing_user(self.policy(), user)?;
        let profile = account.profile.map(|profile| with_released_names(user, profile));
        self.send(EditUser { user, kind: None, profile, changed: Vec::new() }).map(drop)
    }

    /// Whether the caller is the integration that a user belongs to.
    pub(super) fn is_own_user(&self, user: UserId) -> bool {
        let sender = self.policy().integration_served_by(self.ctx.caller);
        sender
            .zip(self.policy().integration_of_user(user))
            .is_some_and(|(sender, owner)| sender.service == owner.service)
    }

    fn status_of(&self, user: UserId) -> Option<UserStatus> {
        self.policy().user(user).map(|account| account.status)
    }
}

/// Whether the caller is an application, and another caller has suspended or deleted one of its users. The application
/// can't lift that. Its item still succeeds, so that the other items of a request reach Charter.
pub(super) fn stays_inactive(policy: &Policy, caller: &Caller, user: UserId) -> bool {
    let Some(application) = policy.integration_served_by(caller) else { return false };
    let is_by_another = |by: Option<UserId>| by != Some(application.service);
    let is_suspended_by_another = |status: Option<UserStatus>| {
        status == Some(UserStatus::Suspended) && is_by_another(policy.suspended_only_by(user))
    };
    let status = policy.user(user).map(|account| account.status);
    let is_deleted_by_another = status == Some(UserStatus::AwaitingDeletion)
        && (is_by_another(policy.deleted_only_by(user))
            || is_suspended_by_another(policy.status_before_deletion(user)));
    policy.integration_of_user(user) == Some(application)
        && (is_suspended_by_another(status) || is_deleted_by_another)
}

/// Returns the members of an item that an edit changes.
pub(super) fn edited_members(edit: &EditUser) -> Vec<&'static str> {
    let member = |field: &ProfileField| match field {
        ProfileField::Username => "username",
        ProfileField::DisplayName => "display_name",
        ProfileField::Email => "email",
        ProfileField::LoginName => "login_name",
        ProfileField::ExternalId => "external_id",
        ProfileField::Identity => "identity",
    };
    edit.changed.iter().map(member).collect()
}
