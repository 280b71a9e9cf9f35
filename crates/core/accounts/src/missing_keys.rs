//! Accounts that a restore has brought back without the key of their names. Either the user was erased after the
//! backup, or their key was in no backup yet. Stating their names again gives them a new key, unless the restore knew
//! of their erasure.

use crate::{
    accounts::Accounts, error::IdentityError, name_index::encrypted_profile_of, slugs::unique_slug,
    users::ProfilePatch,
};
use charter_commands::{Code, Refusal};
use charter_events::{Profile, SealedProfile, UserId};
use charter_policy::UserStatus;
use charter_store::{RecordKind, StoreError};

impl Accounts {
    /// Whether a user has names that can never be read again.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn has_lost_key(&self, user: UserId) -> Result<bool, StoreError> {
        let has_names = encrypted_profile_of(&self.engine.policy(), user).is_some();
        Ok(has_names && self.store.user_key(user).await?.is_none())
    }

    /// Whether a user has lost their key, and no event is known to have erased them.
    pub(crate) async fn may_be_named_again(&self, user: UserId) -> Result<bool, StoreError> {
        Ok(self.has_lost_key(user).await? && !self.is_known_as_erased(user).await?)
    }

    async fn is_known_as_erased(&self, user: UserId) -> Result<bool, StoreError> {
        Ok(self.store.record(RecordKind::KnownErasure, user.as_uuid()).await?.is_some())
    }

    /// Returns the empty profile to which a patch adds the names of a user without a key. The patch must state the
    /// external id if the user has one, because a directory or an application could otherwise no longer suspend them.
    pub(crate) async fn profile_to_state_again(
        &self,
        user: UserId,
        lost: &SealedProfile,
        patch: &ProfilePatch,
    ) -> Result<Profile, IdentityError> {
        if self.is_known_as_erased(user).await? {
            let detail =
                "this user was erased after the restored events: erase the account, and create it again";
            return Err(Refusal::new(Code::InvalidState, detail).into());
        }
        let has_other_name =
            matches!(patch.external_id, Some(Some(_))) || matches!(patch.login_name, Some(Some(_)));
        let username = match &patch.username {
            _ if lost.external_id.is_some() && patch.external_id.is_none() => return Err(lost_key()),
            Some(username) => username.clone(),
            None if has_other_name => unique_slug("user", "user")?,
            None => return Err(lost_key()),
        };
        Ok(Profile {
            username,
            display_name: None,
            email: None,
            login_name: None,
            external_id: None,
            identity: None,
        })
    }

    /// Refuses a wanted state that would end the suspension or the deletion of an account without a key.
    ///
    /// # Errors
    /// [`IdentityError`], with the code `invalid_state` for such an account.
    pub async fn require_key_to_return(
        &self,
        user: UserId,
        active: Option<bool>,
    ) -> Result<(), IdentityError> {
        let status = self.engine.policy().user(user).map(|account| account.status);
        let returns = matches!(
            (status, active),
            (Some(UserStatus::Suspended), Some(true)) | (Some(UserStatus::AwaitingDeletion), Some(_))
        );
        if returns { self.require_key(user).await } else { Ok(()) }
    }

    pub(crate) async fn require_key(&self, user: UserId) -> Result<(), IdentityError> {
        if self.has_lost_key(user).await? { Err(lost_key()) } else { Ok(()) }
    }
}

/// It is a refusal and no outage, because trying again would never help.
fn lost_key() -> IdentityError {
    let detail = "the key of this user's names is gone: state their username again, and their external id if they have one";
    Refusal::new(Code::InvalidState, detail).into()
}
