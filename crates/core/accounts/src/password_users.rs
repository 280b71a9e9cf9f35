//! Which users may have a password. Where the others sign in at an identity provider, a password would bypass what the
//! provider requires, such as a second factor.

use crate::{accounts::Accounts, config::PasswordUsers, error::IdentityError};
use charter_commands::Command;
use charter_engine::Request;
use charter_events::{Identity, NameTag, Profile, UserId};
use charter_policy::{Policy, UserView};

impl Accounts {
    /// The users that may have a password and sign in with it.
    pub fn password_users(&self) -> &PasswordUsers {
        &self.config.password_users
    }

    /// Whether the setting `password_users` includes a user.
    pub(crate) fn is_allowed_a_password(&self, policy: &Policy, user: &UserView<'_>) -> bool {
        let is_administrator = || policy.is_or_will_be_administrator(user.id, self.engine.now());
        self.is_password_user(user.profile.map(|profile| profile.username), is_administrator)
    }

    /// Whether a user has an identity at the configured provider. Names that can't be read count as such an identity.
    async fn is_linked_to_provider(&self, user: &UserView<'_>) -> bool {
        self.config.oidc_issuer.is_some()
            && user.profile.is_some_and(|profile| profile.identity.is_some())
            && self.profile(user.id).await.is_none_or(|names| self.is_at_provider(names.identity.as_ref()))
    }

    fn is_at_provider(&self, identity: Option<&Identity>) -> bool {
        identity.is_some_and(|identity| Some(&identity.issuer) == self.config.oidc_issuer.as_ref())
    }

    /// Whether a user's password counts. That of a person who is linked to the provider does not, unless they are a
    /// permanent administrator, who needs a way in during an outage of the provider.
    pub(crate) async fn may_use_password(&self, policy: &Policy, user: UserId) -> bool {
        let Some(user) = policy.user(user) else { return false };
        self.is_allowed_a_password(policy, &user)
            && (!self.is_linked_to_provider(&user).await || self.is_permanent_administrator(policy, user.id))
    }

    fn is_permanent_administrator(&self, policy: &Policy, user: UserId) -> bool {
        policy.permanent_administrators(self.engine.now()).contains(&user)
    }

    /// Returns the permanent administrators who are linked to the provider, and can avoid it with a password alone.
    /// Without a provider, it returns `None`.
    pub async fn administrators_who_can_avoid_provider(&self, policy: &Policy) -> Option<Vec<UserId>> {
        self.config.oidc_issuer.as_ref()?;
        let mut found = Vec::new();
        for user in
            policy.permanent_administrators(self.engine.now()).into_iter().filter_map(|id| policy.user(id))
        {
            let has_password_alone = user.has_password && !policy.has_factor(user.id);
            if has_password_alone
                && self.is_allowed_a_password(policy, &user)
                && self.is_linked_to_provider(&user).await
            {
                found.push(user.id);
            }
        }
        Some(found)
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
        let signs_in_at_provider = self.is_at_provider(names.and_then(|names| names.identity.as_ref()))
            && !makes_one
            && !self.is_permanent_administrator(&self.engine.policy(), user);
        if self.is_password_user(username, is_administrator) && !signs_in_at_provider {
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
                || (user.has_password && self.is_allowed_a_password(&policy, &user))
        };
        let mut administrators = policy.permanent_administrators(self.engine.now()).into_iter();
        administrators.any(|user| policy.user(user).is_some_and(can_sign_in))
    }
}
