//! One-time links, with which a user accepts an invitation or sets a new password.
//!
//! A link holds a secret of 256 random bits. It can be used once, until it expires, for one purpose and one account.
//! The store holds its hash and kind. Like a session, a link begins at a version of the log and becomes invalid on
//! every server when its user's sessions end after that version. It also becomes invalid when the user's e-mail address
//! or login name changes, so that an old mailbox gives no access to the account.

use crate::{
    accounts::Accounts,
    error::{IdentityError, no_randomness},
    mail_queue::{EmailStatus, LinkRef, MailQueueFull, QueueSlot, max_delivery_time},
    secret::{OneTimeLink, SECRET_CHARS, SecretText, hash_of, new_secret},
};
use charter_commands::is_link_usable;
use charter_engine::{ClientKey, CommandError, NewCredential, Precondition, has_expired};
use charter_events::{NameTag, Offset, Profile, Sealed, Timestamp, UserId};
use charter_policy::{Caller, Policy, UserView};
use charter_store::{CredentialKind, CredentialRow, LinkDelivery, SecretHash, SecretWrite, StoreError};
use std::time::Duration;
use uuid::Uuid;

pub const INVITATION_PREFIX: &str = "chi_";
/// The prefix of a password reset link's secret.
pub const RESET_PREFIX: &str = "chr_";

/// How a link is delivered to its user.
pub(crate) enum Delivery {
    /// By e-mail, to the address in the user's profile.
    ByEmail(QueueSlot, String),
    /// Returned to the caller, who hands it over.
    Shown,
}

/// A new link: its secret, and what is stored about it.
pub(crate) struct NewLink {
    pub(crate) secret: SecretText,
    pub(crate) credential: NewCredential,
    pub(crate) row: LinkRef,
    pub(crate) expires_at: Timestamp,
}

/// A link that was not used yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PendingLink {
    /// The link is valid until just before this time.
    pub expires_at: Option<Timestamp>,
    /// The status of the e-mail with the link. None when the link was returned to a caller instead.
    pub email_status: Option<EmailStatus>,
}

/// A link that was checked and is valid.
pub(crate) struct ValidLink {
    pub(crate) user: UserId,
    sessions_ended_at: Option<Offset>,
    pub(crate) shown: bool,
    /// The user's encrypted profile at the time of the check.
    encrypted: Sealed,
}

impl ValidLink {
    /// The precondition that the link is still valid when the command is decided: the user's sessions did not end
    /// meanwhile, and their profile did not change.
    pub(crate) fn precondition(&self) -> Precondition {
        let Self { user, sessions_ended_at, shown, encrypted } = self;
        Precondition::Link {
            user: *user,
            sessions_ended_at: *sessions_ended_at,
            shown: *shown,
            encrypted: encrypted.clone(),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LinkPurpose {
    Invitation,
    Reset,
}

impl LinkPurpose {
    pub(crate) const fn kind(self) -> CredentialKind {
        match self {
            Self::Invitation => CredentialKind::Invitation,
            Self::Reset => CredentialKind::Reset,
        }
    }

    const fn prefix(self) -> &'static str {
        match self {
            Self::Invitation => INVITATION_PREFIX,
            Self::Reset => RESET_PREFIX,
        }
    }

    /// The path of the page that uses the link.
    const fn page(self) -> &'static str {
        match self {
            Self::Invitation => "invitation",
            Self::Reset => "reset-password",
        }
    }

    /// The write that removes all links of this kind that a user has.
    pub(crate) const fn remove_all(self, user: UserId) -> SecretWrite {
        SecretWrite::RemoveCredentialsOf { user, kind: Some(self.kind()) }
    }
}

/// Whether a text has the form of an invitation's secret. Whether the link is valid is checked when it is used.
pub fn is_invitation_secret(secret: &SecretText) -> bool {
    has_form(secret.expose(), LinkPurpose::Invitation)
}

/// Whether a text has the form of a secret for this purpose.
fn has_form(secret: &str, purpose: LinkPurpose) -> bool {
    secret.strip_prefix(purpose.prefix()).is_some_and(|rest| {
        rest.len() == SECRET_CHARS
            && rest.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_'))
    })
}

impl Accounts {
    pub fn sends_mail(&self) -> bool {
        self.config.mailer.is_some()
    }

    /// Chooses how to deliver a link to a user with this e-mail address. To send it, reserves a slot of the e-mail
    /// queue for the caller.
    pub(crate) fn delivery_to(
        &self,
        caller: &Caller,
        address: Option<&str>,
    ) -> Result<Delivery, IdentityError> {
        match address.filter(|_| self.sends_mail()) {
            None => Ok(Delivery::Shown),
            Some(address) => match self.mail.reserve(ClientKey::caller(caller)) {
                Ok(slot) => Ok(Delivery::ByEmail(slot, address.to_owned())),
                Err(MailQueueFull) => Err(IdentityError::MailQueueFull),
            },
        }
    }

    /// A tag of the e-mail address and the login name that a link is made for. A link with another tag is invalid.
    fn address_tag(&self, names: &Profile) -> NameTag {
        let [email, login_name] =
            [&names.email, &names.login_name].map(|name| name.as_deref().unwrap_or_default());
        self.profile_cipher.purpose_tag("link", &format!("{}\0{email}\0{login_name}", email.len()))
    }

    /// Whether the user's e-mail address and login name are still those that a link was made for. Links of earlier
    /// builds have no tag: any later change of the account makes them invalid.
    fn is_for_address(&self, row: &CredentialRow, user: &UserView<'_>, names: &Profile) -> bool {
        row.recipient_tag
            .map_or(user.changed_at <= row.created_at_version, |tag| tag == self.address_tag(names))
    }

    /// Creates a link. One that is `shown` to the caller is stored as delivered.
    pub(crate) fn new_link(
        &self,
        purpose: LinkPurpose,
        user: UserId,
        names: Option<&Profile>,
        shown: bool,
    ) -> Result<NewLink, IdentityError> {
        let (secret, hash) = new_secret(purpose.prefix()).ok_or_else(no_randomness)?;
        let config = &self.config;
        let duration = match purpose {
            LinkPurpose::Reset => config.reset_link_duration,
            LinkPurpose::Invitation => config.invitation_duration,
        };
        let now = self.engine.now();
        let expires_at = now.saturating_add_micros(micros(duration));
        let row = CredentialRow {
            kind: purpose.kind(),
            id: Uuid::now_v7(),
            user,
            created_at: now,
            expires_at: Some(expires_at),
            created_at_version: self.engine.policy().version(),
            last_used: if shown { LinkDelivery::Shown } else { LinkDelivery::Unsent }.to_last_used(now),
            origin: None,
            recipient_tag: names.map(|names| self.address_tag(names)),
        };
        let link_ref = LinkRef { id: row.id, created_at: now };
        Ok(NewLink { secret, credential: NewCredential { hash, row }, row: link_ref, expires_at })
    }

    /// When the user's unused link expires. The current time when there is none.
    pub(crate) async fn link_expiry(
        &self,
        user: UserId,
        purpose: LinkPurpose,
    ) -> Result<Timestamp, IdentityError> {
        let links = self.store.credentials_of(user, purpose.kind()).await?;
        Ok(links.first().and_then(|row| row.expires_at).unwrap_or_else(|| self.engine.now()))
    }

    /// The unused link of an invitation, if it is valid.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn pending_invitation(&self, user: UserId) -> Result<Option<PendingLink>, StoreError> {
        let rows = self.store.credentials_of(user, CredentialKind::Invitation).await?;
        let names = self.profile(user).await;
        let policy = self.engine.policy();
        let now = self.engine.now();
        let user = policy.user(user);
        let is_valid = |row: &CredentialRow| {
            !has_expired(&policy, row, now)
                && is_link_usable(&policy, row.user, was_shown(row), now)
                && user.is_some_and(|user| {
                    user.sessions_ended_at.is_none_or(|ended| ended <= row.created_at_version)
                        && names.as_ref().is_some_and(|names| self.is_for_address(row, &user, names))
                })
        };
        let row = rows.into_iter().find(is_valid);
        Ok(row
            .map(|row| PendingLink { expires_at: row.expires_at, email_status: self.email_status_of(&row) }))
    }

    /// The status of the e-mail with a link.
    fn email_status_of(&self, row: &CredentialRow) -> Option<EmailStatus> {
        let max_delivery_micros = micros(max_delivery_time(self.config.mail_retry_pause));
        // Another server may still be sending it.
        let elsewhere = || {
            self.engine.servers().len() > 1
                && row.created_at.saturating_add_micros(max_delivery_micros) > self.engine.now()
        };
        match LinkDelivery::of(row) {
            LinkDelivery::Shown => None,
            LinkDelivery::Sent(_) => Some(EmailStatus::Sent),
            LinkDelivery::Unsent if self.mail.is_in_flight(row.id) || elsewhere() => {
                Some(EmailStatus::Waiting)
            }
            LinkDelivery::Unsent => Some(EmailStatus::Failed),
        }
    }

    /// The link with this secret, as it is shown to users.
    pub(crate) fn link_with_secret(&self, purpose: LinkPurpose, secret: &SecretText) -> OneTimeLink {
        let base = self.config.public_url.as_deref().map(|url| url.trim_end_matches('/'));
        let url = base.map(|base| SecretText::new(format!("{base}/{}#{}", purpose.page(), secret.expose())));
        OneTimeLink { secret: secret.clone(), url }
    }

    /// Checks a link and finds its user. The error does not say why a link is invalid.
    pub(crate) async fn check_link(
        &self,
        secret: &SecretText,
        purpose: LinkPurpose,
        is_usable: impl FnOnce(&Policy, &UserView<'_>) -> bool,
    ) -> Result<ValidLink, IdentityError> {
        if !has_form(secret.expose(), purpose) {
            return Err(IdentityError::InvalidLink);
        }
        let hash = hash_of(secret.expose());
        if !self.engine.sync().await {
            return Err(CommandError::Unavailable { reason: "the database can't be reached" }.into());
        }
        let row = self.store.credential(&SecretHash::new(hash)).await?;
        let row = row.filter(|row| row.kind == purpose.kind()).ok_or(IdentityError::InvalidLink)?;
        let not_reached =
            CommandError::Unavailable { reason: "this server does not know the link yet: try again" };
        let policy = self.engine.wait_for_version(row.created_at_version).await.map_err(|_| not_reached)?;
        let user = policy.user(row.user).ok_or(IdentityError::InvalidLink)?;
        let now = self.engine.now();
        let shown = was_shown(&row);
        let is_invalid = has_expired(&policy, &row, now)
            || user.sessions_ended_at.is_some_and(|ended| ended > row.created_at_version)
            || !is_link_usable(&policy, row.user, shown, now)
            || !is_usable(&policy, &user);
        let encrypted = user.profile.map(|names| names.sealed.clone()).filter(|_| !is_invalid);
        let encrypted = encrypted.ok_or(IdentityError::InvalidLink)?;
        let names = self.decrypt_profile(row.user, &encrypted).await?.ok_or(IdentityError::InvalidLink)?;
        if !self.is_for_address(&row, &user, &names) {
            return Err(IdentityError::InvalidLink);
        }
        // Invalid links are not counted, because 256 random bits can't be guessed. Attempts with a valid link are
        // limited, because each may hash a password.
        let attempt = self.sign_in_limiter.attempt_by_identified(&hash, self.engine.time());
        attempt.map_err(|retry_after_seconds| IdentityError::TooManyAttempts { retry_after_seconds })?;
        Ok(ValidLink { user: row.user, sessions_ended_at: user.sessions_ended_at, shown, encrypted })
    }
}

/// Whether a link was returned to the user who created it, instead of being sent.
fn was_shown(row: &CredentialRow) -> bool {
    LinkDelivery::of(row) == LinkDelivery::Shown
}

/// Replaces the error of a command whose link became invalid or was used meanwhile.
pub(crate) fn into_link_error(error: IdentityError) -> IdentityError {
    match error.code() {
        "stale" | "invalid_state" | "inactive_caller" => IdentityError::InvalidLink,
        _ => error,
    }
}

fn micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_prefix_must_match_purpose() {
        let body = "A".repeat(SECRET_CHARS);
        for (prefix, purpose) in [("chi_", LinkPurpose::Invitation), ("chr_", LinkPurpose::Reset)] {
            for other in ["chi_", "chr_", "chs_", "cht_", ""] {
                assert_eq!(
                    has_form(&format!("{other}{body}"), purpose),
                    other == prefix,
                    "{other} as {purpose:?}"
                );
            }
            for invalid in [format!("{prefix}{body}A"), format!("{prefix}{}é", &body[2..])] {
                assert!(!has_form(&invalid, purpose), "{invalid}");
            }
        }
    }
}
