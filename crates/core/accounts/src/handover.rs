//! Prepares a handover: encrypts the address and the identity that its caller states, and stores the new password.

use crate::{
    accounts::Accounts,
    error::IdentityError,
    secret::SecretText,
    users::{ProfileEdit, ProfilePatch},
};
use charter_commands::HandOver;
use charter_engine::{Receipt, Request, RequestMeta};
use charter_events::{Identity, Profile, UserId};
use charter_policy::Caller;

/// All ways into an account after its handover. The caller states even those that stay, so that a keeper can't replace
/// the address or the identity after the caller has looked at it.
#[derive(Clone)]
pub struct WaysIn {
    pub email: Option<String>,
    pub identity: Option<Identity>,
    /// A password for one sign-in.
    pub password: Option<SecretText>,
}

impl Accounts {
    /// Takes an account from its keepers.
    ///
    /// # Errors
    /// [`IdentityError`], with the code `stale` if the profile changes at the same time.
    pub async fn hand_over(
        &self,
        caller: Caller,
        user: UserId,
        ways: WaysIn,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let identity = ways.identity.clone();
        let patch = ProfilePatch {
            email: Some(ways.email),
            identity: Some(ways.identity),
            ..ProfilePatch::default()
        };
        self.require_key(user).await?;
        let ProfileEdit { command: edit, precondition, .. } = self.edit(user, patch, None).await?;
        let command = HandOver { user, profile: edit.profile, has_password: ways.password.is_some() };
        let request = Request { precondition, ..Request::new(caller, command.into(), meta) };
        let Some(password) = ways.password else {
            return Ok(self.engine.submit(request).await?);
        };
        let names = self.profile(user).await.map(|names| Profile { identity, ..names });
        self.submit_with_password(request, user, &password, names.as_ref()).await
    }
}
