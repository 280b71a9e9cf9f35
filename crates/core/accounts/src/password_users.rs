//! Which users may have a password. Where the others sign in at an identity provider, a password would bypass what the
//! provider requires, such as a second factor.

use crate::{accounts::Accounts, config::PasswordUsers, error::IdentityError};
use charter_commands::Command;
use charter_engine::Request;
use charter_events::{NameTag, Profile, UserId};
use charter_policy::{Policy, UserView};

impl Accounts {
    /// The users that may have a password and sign in with it.
    pub fn password_users(&self) -> &PasswordUsers {
        &self.config.password_users
    }

    /// Whether a user may sign in with their password.
    pub(crate) fn may_use_password(&self, policy: &Policy, user: &UserView<'_>) -> bool {
        let is_administrator = || policy.is_or_will_be_administrator(user.id, self.engine.now());
        self.is_password_user(user.profile.map(|profile| profile.username), is_administrator)
    }

    /// Refuses a command that gives a password to a user who may not use one.
    ///
    /// # Errors
    /// [`IdentityError::PasswordsOff`].
    pub(crate) fn require_password_user(
        &self,
        request: &Request,
        user: UserId,
        names: Option<&Profile>,
    ) -> Result<(), IdentityError> {
        // These two commands create the administrator.
        let makes_one = matches!(request.command, Command::Setup(_) | Command::RecoverAdministrator(_));
        let is_administrator =
            || makes_one || self.engine.policy().is_or_will_be_administrator(user, self.engine.now());
        let username = names.map(|names| self.profile_cipher.tag(names.username.as_str()));
        if self.is_password_user(username, is_administrator) {
            Ok(())
        } else {
            Err(IdentityError::PasswordsOff)
        }
    }

    fn is_password_user(&self, username: Option<NameTag>, is_administrator: impl FnOnce() -> bool) -> bool {
        match self.password_users() {
            PasswordUsers::All => true,
            PasswordUsers::None => false,
            PasswordUsers::Administrators(named) => {
                let tags = named.iter().map(|name| Some(self.profile_cipher.tag(name.as_str())));
                username.is_some() && tags.into_iter().any(|tag| tag == username) && is_administrator()
            }
        }
    }

    /// Whether an administrator can sign in with the methods that this server offers, or the first one can still be
    /// created.
    pub fn an_administrator_can_sign_in(&self) -> bool {
        if self.setup_is_open() {
            return *self.password_users() != PasswordUsers::None;
        }
        let policy = self.engine.policy();
        let has_provider = self.config.oidc_issuer.is_some();
        let can_sign_in = |user: UserView<'_>| {
            (has_provider && user.profile.is_some_and(|profile| profile.identity.is_some()))
                || (user.has_password && self.may_use_password(&policy, &user))
        };
        let mut administrators = policy.permanent_administrators(self.engine.now()).into_iter();
        administrators.any(|user| policy.user(user).is_some_and(can_sign_in))
    }
}
