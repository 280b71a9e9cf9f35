//! The errors of use cases on accounts and credentials. No message contains a secret or personal data.

use crate::codes::{self, ErrorCode};
use charter_commands::Refusal;
use charter_engine::CommandError;
use charter_store::StoreError;

/// Why a use case of accounts and credentials failed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum IdentityError {
    #[error(transparent)]
    Command(#[from] CommandError),
    /// A member of the profile or a password is invalid (422).
    #[error("{detail}")]
    Invalid {
        field: &'static str,
        /// The stable code of what is wrong.
        code: ErrorCode,
        /// What would be valid. Does not contain the value.
        detail: &'static str,
    },
    /// The current password, or the setup code, is wrong (403).
    #[error("the {what} is wrong")]
    WrongSecret {
        /// `password` or `setup code`.
        what: &'static str,
    },
    /// Callers can't set their own password without the current one (403).
    #[error(
        "to change your own password you need the current one: use `charter account password` or `PUT \
         /api/v1/user/me/password`, or ask another administrator"
    )]
    CurrentPasswordRequired,
    /// The sign-in of the caller is too long ago for this operation (403).
    #[error(
        "you need a sign-in of the last ten minutes: sign in again or step up. A request for a token can include \
         your password instead"
    )]
    RecentSignInRequired,
    /// The same for a caller who has no password (403).
    #[error(
        "you signed in at the identity provider more than ten minutes ago: sign in there again, with \
         `/api/v1/session/oidc?recent=true`, or step up"
    )]
    RecentSignInAtProviderRequired,
    /// The user may not have a password in this installation (409).
    #[error("this account can't have a password: sign in with the identity provider")]
    PasswordsOff,
    /// There were too many attempts (429).
    #[error("too many attempts: wait a while, then try again")]
    TooManyAttempts {
        /// Seconds until the next attempt is allowed.
        retry_after_seconds: u64,
    },
    /// The code, passkey or password does not prove who the caller is. They don't learn why (403).
    #[error("this proof is wrong, has expired or was used before")]
    WrongProof,
    /// A token can't step up (409).
    #[error("you sent an API token, which can't give a proof: sign in")]
    NoSession,
    /// The installation has no public URL with a host name (409).
    #[error("passkeys need a host name: the operator has to set `--public-url`")]
    PasskeysUnavailable,
    /// The enrolment is unknown, finished, too old or another user's (409).
    #[error("this enrolment has ended: begin again")]
    EnrolmentExpired,
    /// The link is unknown, used, expired, replaced or withdrawn. The client does not learn which (401).
    #[error("this link is not valid, or no longer works: ask for a new one")]
    InvalidLink,
    /// The installation sends no e-mail (409).
    #[error("this installation sends no e-mail: ask an administrator for a new password")]
    NoMail,
    /// The queue of e-mails is full (503).
    #[error("too many e-mails are being sent: try again later")]
    MailQueueFull,
}

impl IdentityError {
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::Command(error) => error.error_code(),
            Self::Invalid { code, .. } => *code,
            Self::WrongSecret { .. } => codes::WRONG_SECRET,
            Self::CurrentPasswordRequired => codes::CURRENT_PASSWORD_REQUIRED,
            Self::RecentSignInRequired | Self::RecentSignInAtProviderRequired => {
                charter_commands::Code::RecentSignInRequired.error_code()
            }
            Self::PasswordsOff => codes::PASSWORDS_OFF,
            Self::TooManyAttempts { .. } => codes::TOO_MANY_ATTEMPTS,
            Self::WrongProof => codes::WRONG_PROOF,
            Self::NoSession => codes::NO_SESSION,
            Self::PasskeysUnavailable => codes::PASSKEYS_UNAVAILABLE,
            Self::EnrolmentExpired => codes::ENROLMENT_EXPIRED,
            Self::InvalidLink => codes::INVALID_LINK,
            Self::NoMail => codes::NO_MAIL,
            Self::MailQueueFull => codes::OVERLOADED,
        }
    }
}

impl From<Refusal> for IdentityError {
    fn from(refusal: Refusal) -> Self {
        Self::Command(CommandError::Refused(refusal))
    }
}

impl From<StoreError> for IdentityError {
    fn from(error: StoreError) -> Self {
        Self::Command(error.into())
    }
}

pub(crate) const fn no_randomness() -> IdentityError {
    IdentityError::Command(CommandError::Unavailable {
        reason: "the operating system provides no random numbers",
    })
}
