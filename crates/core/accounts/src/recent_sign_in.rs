//! Operations that take more than an open session. Another person may find a session open or have a copy of its secret.
//! That alone must not give access that outlasts the session, so the user must have proved recently who they are, or
//! give the password again. A sign-in at an identity provider is as old as the provider says, because an open browser
//! signs in there without a question.

use crate::{accounts::Accounts, authenticate::Authenticated, error::IdentityError, secret::SecretText};
use charter_commands::{Code, Refusal};
use charter_engine::{CredentialCheck, Request};
use charter_events::{ProfileField, UserId};

impl Accounts {
    /// Refuses a session that is older than ten minutes, unless the request contains the user's current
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
            None if self.is_old_session(&auth.into()) => Err(self.recent_sign_in_required(auth.user).await),
            None => Ok(()),
        }
    }

    pub(crate) fn is_old_session(&self, credential: &CredentialCheck) -> bool {
        credential.is_old_session(self.engine.now())
    }

    /// Refuses a command from an old session. A command that is refused anyway gets its own error, and a preview gives
    /// no access.
    pub(crate) async fn require_recent_for(&self, request: &Request) -> Result<(), IdentityError> {
        let credential = request.meta.credential.as_ref().filter(|_| request.meta.preview.is_none());
        let Some(old) = credential.filter(|credential| self.is_old_session(credential)) else {
            return Ok(());
        };
        self.engine.precheck(request).await?;
        Err(self.recent_sign_in_required(old.0.user).await)
    }

    async fn recent_sign_in_required(&self, user: UserId) -> IdentityError {
        let ways = self.first_factors(user).await;
        if ways.provider && !ways.password {
            IdentityError::RecentSignInAtProviderRequired
        } else {
            IdentityError::RecentSignInRequired
        }
    }

    /// Requires a recent sign-in for changes of the caller's own profile that give access to the account: another
    /// identity, and another e-mail address where password resets are sent by e-mail. A token is always refused,
    /// because the new access would outlast it. While step-up is on, the change also needs a fresh proof, because the
    /// caller could use the new way in to get that proof.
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
        if request.caller.token().is_some() {
            // A command that is refused anyway gets its own error.
            self.engine.precheck(request).await?;
            return Err(IdentityError::RecentSignInRequired);
        }
        self.require_recent_for(request).await?;
        let is_step_up_on = !self.engine.config().limits.proof_demands.is_empty();
        let lacks_proof = |credential: &CredentialCheck| !credential.has_fresh_proof(self.engine.now());
        if is_step_up_on
            && request.meta.preview.is_none()
            && request.meta.credential.as_ref().is_some_and(lacks_proof)
        {
            self.engine.precheck(request).await?;
            let detail = "you need a fresh proof of who you are to change your own identity or address";
            return Err(Refusal::new(Code::InsufficientUserAuthentication, detail).into());
        }
        Ok(())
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
