//! Self-service password reset.
//!
//! Every request gets the same response at once. Whether the account exists is looked up afterwards, and only its own
//! e-mail address learns the result.

use crate::{
    accounts::Accounts,
    config::PasswordUsers,
    email_templates::{self, LinkMessage},
    error::IdentityError,
    mail_port::Email,
    mail_queue::QueueSlot,
    one_time_links::{LinkPurpose, NewLink, into_link_error},
    secret::SecretText,
};
use charter_commands::UseResetLink;
use charter_engine::{ClientKey, CommandError, Receipt, Request, RequestMeta};
use charter_events::{UserId, unicode::comparable};
use charter_policy::Caller;
use charter_store::causes;
use std::sync::Arc;

impl Accounts {
    /// Sends a reset link to the user with this name, if the account has a password and an e-mail address. Neither the
    /// result nor the time of the call shows whether it has.
    ///
    /// # Errors
    /// The same for every name: [`IdentityError::PasswordsOff`], [`IdentityError::NoMail`],
    /// [`IdentityError::TooManyAttempts`], [`IdentityError::MailQueueFull`].
    pub fn request_password_reset(self: &Arc<Self>, name: &str) -> Result<(), IdentityError> {
        self.request_password_reset_from(ClientKey::default(), name)
    }

    /// Like [`Self::request_password_reset`], with the attempt and the e-mail counted for a client.
    ///
    /// # Errors
    /// Those of [`Self::request_password_reset`].
    pub fn request_password_reset_from(
        self: &Arc<Self>,
        from: ClientKey,
        name: &str,
    ) -> Result<(), IdentityError> {
        if *self.password_users() == PasswordUsers::None {
            return Err(IdentityError::PasswordsOff);
        }
        if !self.sends_mail() {
            return Err(IdentityError::NoMail);
        }
        let tag = self.profile_cipher.purpose_tag("forgotten", &comparable(name));
        let attempt = self.reset_email_limiter.attempt(tag.as_bytes(), from, self.engine.time());
        attempt.map_err(|retry_after_seconds| IdentityError::TooManyAttempts { retry_after_seconds })?;
        let slot = self.mail.reserve(from).map_err(|_| IdentityError::MailQueueFull)?;
        let accounts = self.clone();
        let name = name.to_owned();
        self.engine.spawn(async move {
            if let Err(error) = accounts.send_reset_email(&name, slot).await {
                tracing::error!(error = %causes(&error), "a password reset could not be started");
            }
        });
        Ok(())
    }

    async fn send_reset_email(&self, name: &str, slot: QueueSlot) -> Result<(), IdentityError> {
        if !self.engine.sync().await {
            return Err(CommandError::Unavailable { reason: "the database can't be reached" }.into());
        }
        let policy = self.engine.policy();
        let Some(user) = self.user_by_login(&policy, name) else { return Ok(()) };
        if !self.may_use_password(&policy, user).await {
            return Ok(());
        }
        let names = self.profile(user).await;
        let Some(to) = names.as_ref().and_then(|names| names.email.clone()) else { return Ok(()) };
        let server = self.config.public_url.as_deref();
        let (row, (subject, text)) = if policy.is_privileged(user, self.engine.now()) {
            // Access to a mailbox must not be enough to take a privileged account.
            (None, email_templates::administrator_reset(policy.installation()))
        } else {
            let NewLink { secret, credential, row, expires_at } =
                self.new_link(LinkPurpose::Reset, user, names.as_ref(), false)?;
            let write = credential.beginning_at(policy.version());
            self.store.write_secrets(&[LinkPurpose::Reset.remove_all(user), write]).await?;
            let link = self.link_with_secret(LinkPurpose::Reset, &secret);
            (
                Some(row),
                email_templates::password_reset(LinkMessage {
                    installation: policy.installation(),
                    server,
                    link: &link,
                    names: names.as_ref(),
                    expires_at,
                }),
            )
        };
        self.mail.enqueue(slot, user, row, Email { to, subject, text });
        Ok(())
    }

    /// Sets a user's password with the reset link that was sent to them. The link can be used once, and all sessions of
    /// the user end.
    ///
    /// # Errors
    /// [`IdentityError::InvalidLink`] when the link is unknown, used, expired or replaced; other [`IdentityError`]s.
    pub async fn reset_password_with_link(
        &self,
        secret: &SecretText,
        new: &SecretText,
        meta: RequestMeta,
    ) -> Result<(UserId, Receipt), IdentityError> {
        let link = self.check_link(secret, LinkPurpose::Reset, |_, user| user.is_active()).await?;
        let user = link.user;
        let names = self.profile(user).await;
        let request = Request {
            secrets: vec![LinkPurpose::Reset.remove_all(user)],
            precondition: Some(link.precondition()),
            ..Request::new(Caller::of(user), UseResetLink { user, was_shown: link.shown }.into(), meta)
        };
        let receipt =
            self.submit_with_password(request, user, new, names.as_ref()).await.map_err(into_link_error)?;
        Ok((user, receipt))
    }
}
