//! Operations that take more than an open session. Another person may find a session open or have a copy of its secret.
//! That alone must not give access that outlasts the session, so the user must have signed in recently or give the
//! password again.

use crate::{accounts::Accounts, authenticate::Authenticated, error::IdentityError, secret::SecretText};
use charter_engine::{CredentialCheck, Request};
use charter_events::{ProfileField, UserId};
use std::time::Duration;

/// For how long a sign-in counts as recent.
pub const RECENT_SIGN_IN: Duration = Duration::from_secs(600);

impl Accounts {
    /// Refuses a session that is older than [`RECENT_SIGN_IN`], unless the request contains the user's current
    /// password. Tokens are not refused here: the command decides what they may do.
    ///
    /// # Errors
    /// [`IdentityError::RecentSignInRequired`]; [`IdentityError::WrongSecret`] for a wrong password, even after a
    /// recent sign-in.
    pub async fn require_recent_sign_in(
        &self,
        auth: &Authenticated,
        password: Option<&SecretText>,
    ) -> Result<(), IdentityError> {
        match password {
            Some(password) => self.require_password(auth.user, password).await,
            None => self.require_recent(Some(&auth.into())),
        }
    }

    pub(crate) fn require_recent(&self, credential: Option<&CredentialCheck>) -> Result<(), IdentityError> {
        let Some(began) = credential.and_then(CredentialCheck::signed_in_at) else { return Ok(()) };
        let micros = i64::try_from(RECENT_SIGN_IN.as_micros()).unwrap_or(i64::MAX);
        if began.saturating_add_micros(micros) < self.engine.now() {
            Err(IdentityError::RecentSignInRequired)
        } else {
            Ok(())
        }
    }

    /// Requires a recent sign-in for changes of the caller's own profile that give access to the account: another
    /// identity, and another e-mail address where password resets are sent by e-mail. A token is always refused,
    /// because the new access would outlast it.
    pub(crate) async fn require_recent_for_profile(
        &self,
        user: UserId,
        changed: &[ProfileField],
        request: &Request,
    ) -> Result<(), IdentityError> {
        let gives_access = |field: &ProfileField| match field {
            ProfileField::Identity => true,
            ProfileField::Email => self.sends_mail(),
            ProfileField::Username
            | ProfileField::DisplayName
            | ProfileField::LoginName
            | ProfileField::ExternalId => false,
        };
        if request.caller.user() != Some(user) || !changed.iter().any(gives_access) {
            return Ok(());
        }
        let by_token = request.caller.token().is_some();
        if !by_token && self.require_recent(request.meta.credential.as_ref()).is_ok() {
            return Ok(());
        }
        // A command that is refused anyway gets its own error.
        self.engine.precheck(request).await?;
        Err(IdentityError::RecentSignInRequired)
    }

    /// Refuses callers that set their own password without the current one. A command that is refused anyway gets its
    /// own error.
    pub(crate) async fn refuse_own_password_change(
        &self,
        user: UserId,
        request: &Request,
    ) -> Result<(), IdentityError> {
        if request.caller.user() != Some(user) {
            return Ok(());
        }
        self.engine.precheck(request).await?;
        Err(IdentityError::CurrentPasswordRequired)
    }
}
