//! Password reset links that an administrator creates for another user. They are sent by e-mail or returned once, and
//! used like those of a self-service reset.

use crate::{
    accounts::Accounts,
    email_templates::{self, LinkMessage},
    error::IdentityError,
    mail_port::Email,
    one_time_links::{Delivery, LinkPurpose, NewLink},
    secret::OneTimeLink,
};
use charter_commands::SendResetLink;
use charter_engine::{Receipt, Request, RequestMeta};
use charter_events::{Timestamp, UserId};
use charter_policy::Caller;

/// A password reset link that was sent, or that the caller hands over.
#[derive(Debug, Clone)]
pub struct IssuedResetLink {
    pub user: UserId,
    pub expires_at: Timestamp,
    /// The link, returned once. None when it was sent by e-mail.
    pub link: Option<OneTimeLink>,
    pub receipt: Receipt,
}

impl Accounts {
    /// Creates a link with which a user sets a new password, and sends it by e-mail. Without a mail server or an e-mail
    /// address, and for a privileged account, the link is returned instead. The user's sessions and earlier links end.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn send_reset_link(
        &self,
        caller: Caller,
        user: UserId,
        meta: RequestMeta,
    ) -> Result<IssuedResetLink, IdentityError> {
        self.require_key(user).await?;
        let names = self.profile(user).await;
        // Access to a mailbox must not be enough to take a privileged account.
        let is_privileged = self.engine.policy().is_privileged(user, self.engine.now());
        let address = names.as_ref().and_then(|names| names.email.as_deref()).filter(|_| !is_privileged);
        let delivery = self.delivery_to(&caller, address)?;
        let shown = matches!(delivery, Delivery::Shown);
        let NewLink { secret, credential, row, expires_at } =
            self.new_link(LinkPurpose::Reset, user, names.as_ref(), shown)?;
        let request = Request {
            secrets: vec![LinkPurpose::Reset.remove_all(user)],
            credential: Some(credential),
            returns_secret: shown,
            ..Request::new(caller, SendResetLink { user, show_link: shown }.into(), meta)
        };
        self.refuse_own_password_change(user, &request).await?;
        self.require_password_user(&request, user, names.as_ref())?;
        let receipt = self.engine.submit(request).await?;
        let link = self.link_with_secret(LinkPurpose::Reset, &secret);
        let (expires_at, link) = match delivery {
            Delivery::Shown => (expires_at, Some(link)),
            // The first request has already sent the e-mail, with its own secret.
            Delivery::ByEmail(..) if receipt.repeated => {
                (self.link_expiry(user, LinkPurpose::Reset).await?, None)
            }
            Delivery::ByEmail(slot, to) => {
                let policy = self.engine.policy();
                let server = self.config.public_url.as_deref();
                let (subject, text) = email_templates::admin_password_reset(LinkMessage {
                    installation: policy.installation(),
                    server,
                    link: &link,
                    names: names.as_ref(),
                    expires_at,
                });
                self.mail.enqueue(slot, user, Some(row), Email { to, subject, text });
                (expires_at, None)
            }
        };
        Ok(IssuedResetLink { user, expires_at, link, receipt })
    }
}
