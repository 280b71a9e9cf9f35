//! Accounts that a restore has brought back without the key of their names. Either the user was erased after the
//! backup, or the key file was lost. Only an administrator can know which.

use crate::{accounts::Accounts, error::IdentityError, name_index::encrypted_profile_of};
use charter_commands::{Code, Refusal};
use charter_events::UserId;
use charter_policy::UserStatus;
use charter_store::StoreError;

impl Accounts {
    /// Whether a user has names that can never be read again.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn has_lost_key(&self, user: UserId) -> Result<bool, StoreError> {
        let has_names = encrypted_profile_of(&self.engine.policy(), user).is_some();
        Ok(has_names && self.store.user_key(user).await?.is_none())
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
pub(crate) fn lost_key() -> IdentityError {
    let detail = "the key of this user's names is gone: erase the account, and create it again";
    Refusal::new(Code::InvalidState, detail).into()
}
