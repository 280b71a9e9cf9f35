//! Maps errors of sign-in and of credentials to problems.

use super::Problem;
use axum::http::{StatusCode, header};
use charter_commands::{FRESH_PROOF_SECONDS, Refusal};
use charter_control::{AuthError, IdentityError, SignInError};

/// The challenge of RFC 9470.
const STEP_UP_CHALLENGE: &str = "Bearer realm=\"charter\", error=\"insufficient_user_authentication\", \
     error_description=\"A more recent authentication is required\", max_age=\"300\"";
const _: () = assert!(FRESH_PROOF_SECONDS == 300);

pub(super) fn proof_required(refusal: Refusal) -> Problem {
    Problem::new(StatusCode::UNAUTHORIZED, refusal.code.as_str(), refusal.detail)
        .with_header(header::WWW_AUTHENTICATE, STEP_UP_CHALLENGE)
}

impl From<IdentityError> for Problem {
    fn from(error: IdentityError) -> Self {
        let detail = error.to_string();
        match error {
            IdentityError::Command(error) => error.into(),
            IdentityError::Invalid { field, code, detail } => {
                Self::new(StatusCode::UNPROCESSABLE_ENTITY, code, detail).with_field(field)
            }
            IdentityError::WrongSecret { what } => {
                let member = if what == "password" { "current" } else { "code" };
                Self::new(StatusCode::FORBIDDEN, "wrong_secret", detail).with_field(member)
            }
            IdentityError::CurrentPasswordRequired => {
                Self::new(StatusCode::FORBIDDEN, "current_password_required", detail)
            }
            IdentityError::RecentSignInRequired => {
                Self::new(StatusCode::FORBIDDEN, "recent_sign_in_required", detail).with_field("password")
            }
            IdentityError::PasswordsOff => Self::new(StatusCode::CONFLICT, "passwords_off", detail),
            IdentityError::TooManyAttempts { retry_after_seconds } => {
                Self::too_many_attempts(retry_after_seconds)
            }
            IdentityError::WrongProof => Self::new(StatusCode::FORBIDDEN, "wrong_proof", detail),
            IdentityError::NoSession => Self::new(StatusCode::CONFLICT, "no_session", detail),
            IdentityError::PasskeysUnavailable => {
                Self::new(StatusCode::CONFLICT, "passkeys_unavailable", detail)
            }
            IdentityError::EnrolmentExpired => Self::new(StatusCode::CONFLICT, "enrolment_expired", detail),
            IdentityError::InvalidLink => Self::new(StatusCode::UNAUTHORIZED, "invalid_link", detail)
                .with_field("secret")
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            IdentityError::NoMail => Self::new(StatusCode::CONFLICT, "no_mail", detail),
            IdentityError::MailQueueFull => {
                Self::overloaded("overloaded", "too many e-mails are being sent: try again later")
            }
        }
    }
}

impl From<AuthError> for Problem {
    fn from(error: AuthError) -> Self {
        match error {
            AuthError::Unavailable => {
                Self::overloaded("unavailable", "the database can't be reached: try again later")
            }
            AuthError::FactorRequired => {
                Self::new(StatusCode::FORBIDDEN, "factor_required", error.to_string())
            }
            AuthError::Malformed | AuthError::Unknown | AuthError::Ended => Self::invalid_token(),
        }
    }
}

impl From<SignInError> for Problem {
    fn from(error: SignInError) -> Self {
        match error {
            SignInError::Refused => Self::new(StatusCode::UNAUTHORIZED, "sign_in_refused", error.to_string())
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            SignInError::PasswordsOff => Self::new(StatusCode::CONFLICT, "passwords_off", error.to_string()),
            SignInError::PasswordUsedUp => {
                Self::new(StatusCode::UNAUTHORIZED, "password_used_up", error.to_string())
                    .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\"")
            }
            SignInError::SecondFactorRequired => {
                Self::new(StatusCode::UNAUTHORIZED, "second_factor_required", error.to_string())
                    .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\"")
            }
            SignInError::WrongProof => Self::new(StatusCode::UNAUTHORIZED, "wrong_proof", error.to_string())
                .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\""),
            SignInError::TooManyAttempts { retry_after_seconds } => {
                Self::too_many_attempts(retry_after_seconds)
            }
            SignInError::Unavailable => {
                Self::overloaded("unavailable", "sign-in does not work now: try again later")
            }
        }
    }
}
