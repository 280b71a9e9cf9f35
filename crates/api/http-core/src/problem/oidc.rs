//! Maps errors of sign-in at an identity provider to problems. No response reveals whom it was about, or any text of
//! the provider.

use super::Problem;
use crate::codes;
use axum::http::{HeaderValue, header};
use charter_control::SignInError;
use charter_oidc::OidcError;
use charter_store::causes;

/// How long a client should wait when the identity provider is unreachable, in seconds.
const PROVIDER_RETRY_SECONDS: u64 = 5;

impl Problem {
    /// Converts the failure to verify a provider's notice of a sign-out.
    pub fn from_provider_sign_out(error: OidcError) -> Self {
        let OidcError::Token(fault) = error else { return error.into() };
        tracing::warn!(%fault, "a logout token was rejected");
        let detail = format!("one valid `logout_token` with `sub` and `exp` is needed: {fault}");
        Self::new(codes::OIDC_REFUSED, detail)
    }

    pub(crate) fn oidc_not_configured() -> Self {
        let detail = "this installation has no sign-in with an identity provider";
        Self::new(codes::OIDC_NOT_CONFIGURED, detail)
    }

    /// Covers a browser that has begun no sign-in, whose sign-in has expired, or that has already returned from it.
    pub fn not_this_sign_in() -> Self {
        let detail = "this sign-in was not started in this browser, or has expired: start again";
        Self::new(codes::NOT_THIS_SIGN_IN, detail)
    }

    /// Covers an identity that no account is linked to and an account that is not active. The text must be the same for
    /// both.
    pub fn identity_unknown() -> Self {
        let detail = "no active account is linked to this identity: ask an administrator";
        Self::new(codes::IDENTITY_UNKNOWN, detail)
    }

    /// The user has not entered the device code yet.
    pub fn authorization_pending(seconds: u64) -> Self {
        let detail = "the code has not been entered at the identity provider yet";
        Self::new(codes::AUTHORIZATION_PENDING, detail).with_retry_after(seconds)
    }

    /// The client polls more often than the provider allows.
    pub fn slow_down(seconds: u64) -> Self {
        let detail = "too many requests: try again after the time in the header `Retry-After`";
        Self::new(codes::SLOW_DOWN, detail).with_retry_after(seconds)
    }

    /// Also covers a handle that is invalid.
    pub fn device_expired() -> Self {
        Self::new(codes::EXPIRED, "this sign-in has expired or has ended: start again")
    }

    /// The user declined the sign-in at the provider.
    pub fn declined() -> Self {
        Self::new(codes::DENIED, "the sign-in was declined at the identity provider")
    }

    /// Converts an error of signing in with an identity. A refusal does not reveal its reason.
    pub fn from_identity_sign_in(error: SignInError) -> Self {
        match error {
            SignInError::Refused => Self::identity_unknown(),
            other => other.into(),
        }
    }

    /// Adds a header that sets or clears a cookie.
    pub fn cookie(mut self, cookie: Option<HeaderValue>) -> Self {
        self.0.headers.extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
        self
    }
}

impl From<OidcError> for Problem {
    fn from(error: OidcError) -> Self {
        let unavailable = |detail: &'static str| {
            Self::new(codes::OIDC_UNAVAILABLE, detail).with_retry_after(PROVIDER_RETRY_SECONDS)
        };
        match error {
            OidcError::Unavailable(_) => {
                tracing::warn!(error = %causes(&error), "the identity provider can't be reached");
                unavailable(
                    "the identity provider can't be reached: try again later, or sign in with a password",
                )
            }
            OidcError::Misconfigured { .. } => {
                tracing::error!(error = %causes(&error), "the identity provider rejects a request of this client");
                unavailable(
                    "the identity provider rejects this installation: an operator finds the reason in the server's log",
                )
            }
            OidcError::Busy => {
                Self::overloaded(codes::OVERLOADED, "too many users are signing in at once: try again later")
            }
            OidcError::NoRandomness => {
                Self::overloaded(codes::UNAVAILABLE, "sign-in does not work now: try again later")
            }
            OidcError::Declined => Self::declined(),
            OidcError::TooWeak(_) => {
                tracing::warn!(%error, "a sign-in does not meet the requirements");
                let detail = format!("{error}. Sign out there, and sign in again with your second factor");
                Self::new(codes::SIGN_IN_TOO_WEAK, detail)
            }
            OidcError::NoDeviceFlow => {
                let detail = "the identity provider does not support sign-in with a code";
                Self::new(codes::NO_DEVICE_FLOW, detail)
            }
            OidcError::Refused | OidcError::AuthorizationError(_) | OidcError::Token(_) => {
                tracing::warn!(error = %causes(&error), "a response of the identity provider was rejected");
                let detail = "the identity provider did not confirm this sign-in: start again";
                Self::new(codes::OIDC_REFUSED, detail)
            }
        }
    }
}
