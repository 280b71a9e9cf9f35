//! Maps errors of sign-in and of credentials to problems.

use super::Problem;
use crate::codes;
use axum::http::header;
use charter_commands::{FRESH_PROOF_SECONDS, Refusal};
use charter_control::{AuthError, IdentityError, SignInError};

/// The challenge of RFC 9470.
const STEP_UP_CHALLENGE: &str = "Bearer realm=\"charter\", error=\"insufficient_user_authentication\", \
     error_description=\"A more recent authentication is required\", max_age=\"300\"";
const _: () = assert!(FRESH_PROOF_SECONDS == 300);

pub(super) fn proof_required(refusal: Refusal) -> Problem {
    Problem::new(refusal.code, refusal.detail).with_header(header::WWW_AUTHENTICATE, STEP_UP_CHALLENGE)
}

impl From<IdentityError> for Problem {
    fn from(error: IdentityError) -> Self {
        let code = error.error_code();
        let detail = error.to_string();
        match error {
            IdentityError::Command(error) => error.into(),
            IdentityError::Invalid { field, detail, .. } => Self::invalid_member(code, field, detail),
            IdentityError::WrongSecret { what } => {
                let member = if what == "password" { "current" } else { "code" };
                Self::new(code, detail).with_field(member)
            }
            IdentityError::RecentSignInRequired => Self::new(code, detail).with_field("password"),
            IdentityError::TooManyAttempts { retry_after_seconds } => {
                Self::too_many_attempts(retry_after_seconds)
            }
            IdentityError::InvalidLink => Self::new(code, detail)
                .with_field("secret")
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            IdentityError::CurrentPasswordRequired
            | IdentityError::RecentSignInAtProviderRequired
            | IdentityError::PasswordsOff
            | IdentityError::WrongProof
            | IdentityError::NoSession
            | IdentityError::PasskeysUnavailable
            | IdentityError::EnrolmentExpired
            | IdentityError::NoMail => Self::new(code, detail),
            IdentityError::MailQueueFull => {
                Self::overloaded(code, "too many e-mails are being sent: try again later")
            }
        }
    }
}

impl From<AuthError> for Problem {
    fn from(error: AuthError) -> Self {
        match error {
            AuthError::Unavailable => {
                Self::overloaded(codes::UNAVAILABLE, "the database can't be reached: try again later")
            }
            AuthError::FactorRequired => Self::new(codes::FACTOR_REQUIRED, error.to_string()),
            AuthError::Malformed | AuthError::Unknown | AuthError::Ended => Self::invalid_token(),
        }
    }
}

impl From<SignInError> for Problem {
    fn from(error: SignInError) -> Self {
        match error {
            SignInError::Refused => Self::new(codes::SIGN_IN_REFUSED, error.to_string())
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            SignInError::PasswordsOff => Self::new(codes::PASSWORDS_OFF, error.to_string()),
            SignInError::PasswordUsedUp => Self::new(codes::PASSWORD_USED_UP, error.to_string())
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            SignInError::SecondFactorRequired => Self::new(codes::SECOND_FACTOR_REQUIRED, error.to_string())
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            SignInError::WrongProof => Self::new(codes::WRONG_PROOF_AT_SIGN_IN, error.to_string())
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            SignInError::TooManyAttempts { retry_after_seconds } => {
                Self::too_many_attempts(retry_after_seconds)
            }
            SignInError::Unavailable => {
                Self::overloaded(codes::UNAVAILABLE, "sign-in does not work now: try again later")
            }
        }
    }
}
