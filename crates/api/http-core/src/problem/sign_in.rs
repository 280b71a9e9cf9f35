//! Maps errors of sign-in and of credentials to problems.

use super::Problem;
use axum::http::{StatusCode, header};
use charter_control::{AuthError, IdentityError, SignInError};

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
            SignInError::TooManyAttempts { retry_after_seconds } => {
                Self::too_many_attempts(retry_after_seconds)
            }
            SignInError::Unavailable => {
                Self::overloaded("unavailable", "sign-in does not work now: try again later")
            }
        }
    }
}
