//! Brings a user to their goal.

use super::{goals::UserGoal, staged::StagedChanges};
use crate::{
    EditUser, ScheduleDeletion,
    authorize::require_global,
    item_result::ItemResult,
    refusal::{Code, Refusal},
    users::{find_existing_user, invalid_state},
};
use charter_events::{ProfileField, Sealed, UserId};
use charter_policy::UserStatus;

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_user(&mut self, goal: &UserGoal) -> Result<ItemResult, Refusal> {
        match goal {
            UserGoal::New(register) => self.send(register.clone()).map(ItemResult::created),
            UserGoal::Existing { user, compared, edit } => self.update_user(*user, compared, edit.as_ref()),
        }
    }

    /// A suspended user stays suspended, and a deleted one is not restored: another user decided that.
    fn update_user(
        &mut self,
        user: UserId,
        compared: &Sealed,
        edit: Option<&EditUser>,
    ) -> Result<ItemResult, Refusal> {
        require_global(self.policy(), self.ctx, "core.user.create")?;
        let account = find_existing_user(self.policy(), user)?;
        if account.status == UserStatus::AwaitingDeletion {
            return Err(invalid_state(&account));
        }
        if account.profile.is_none_or(|profile| profile.sealed != *compared) {
            return Err(Refusal::new(Code::Stale, "the user was changed in the meantime: try again"));
        }
        let Some(edit) = edit else { return Ok(ItemResult::updated(Some(user.as_uuid()), Vec::new())) };
        self.send(edit.clone())?;
        let member = |field: &ProfileField| match field {
            ProfileField::Username => "username",
            ProfileField::DisplayName => "display_name",
            ProfileField::Email => "email",
            ProfileField::LoginName => "login_name",
            ProfileField::ExternalId => "external_id",
            ProfileField::Identity => "identity",
        };
        Ok(ItemResult::updated(Some(user.as_uuid()), edit.changed.iter().map(member).collect()))
    }

    pub(super) fn remove_user(&mut self, deletion: &ScheduleDeletion) -> Result<ItemResult, Refusal> {
        let status = self.policy().user(deletion.user).map(|account| account.status);
        if matches!(status, None | Some(UserStatus::AwaitingDeletion | UserStatus::Erased)) {
            require_global(self.policy(), self.ctx, "core.user.delete")?;
            return Ok(ItemResult::gone(false));
        }
        self.send(deletion.clone())?;
        Ok(ItemResult::gone(true))
    }
}
