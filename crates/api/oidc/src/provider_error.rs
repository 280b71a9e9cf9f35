//! The provider's error codes (RFC 6749, 5.2; RFC 8628, 3.5), and the check of texts from the provider that users see.

use crate::error::OidcError;
use serde::Deserialize;

#[derive(Deserialize)]
struct Document {
    error: String,
}

/// The meaning of a provider's error code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProviderErrorCode {
    Pending,
    SlowDown,
    Expired,
    Denied,
    /// The code belongs to another flow, or was already used.
    InvalidGrant,
    /// The client is misconfigured. The value is the standard's error code.
    Client(&'static str),
    /// The provider is temporarily unavailable.
    Later,
    /// Any other code, or none.
    Other,
}

impl ProviderErrorCode {
    /// Parses an error response. An unreadable one is `Other`.
    pub(crate) fn parse(bytes: &[u8]) -> Self {
        serde_json::from_slice::<Document>(bytes).map_or(Self::Other, |read| Self::from_code(&read.error))
    }

    /// Returns the meaning of an error code.
    pub(crate) fn from_code(code: &str) -> Self {
        match code {
            "authorization_pending" => Self::Pending,
            "slow_down" => Self::SlowDown,
            "expired_token" => Self::Expired,
            "access_denied" | "authorization_declined" => Self::Denied,
            "invalid_grant" => Self::InvalidGrant,
            "invalid_client" => Self::Client("invalid_client"),
            "unauthorized_client" => Self::Client("unauthorized_client"),
            "unsupported_grant_type" => Self::Client("unsupported_grant_type"),
            "unsupported_response_type" => Self::Client("unsupported_response_type"),
            "invalid_scope" => Self::Client("invalid_scope"),
            "invalid_request" => Self::Client("invalid_request"),
            "server_error" | "temporarily_unavailable" => Self::Later,
            _ => Self::Other,
        }
    }

    /// Returns the error for a callback without a code. The error code is a query parameter that anyone can set, so it
    /// proves nothing about the provider.
    pub(crate) const fn as_callback_error(self) -> OidcError {
        match self {
            Self::Denied => OidcError::Declined,
            Self::Client(why) => OidcError::AuthorizationError(why),
            _ => OidcError::Refused,
        }
    }

    /// Returns the error for a failed exchange of a code.
    pub(crate) const fn as_exchange_error(self) -> OidcError {
        match self {
            Self::Denied => OidcError::Declined,
            Self::Client(why) => OidcError::Misconfigured(why),
            Self::Later => OidcError::Unavailable(crate::error::ProviderFault::Status(503)),
            Self::Pending | Self::SlowDown | Self::Expired | Self::InvalidGrant | Self::Other => {
                OidcError::Refused
            }
        }
    }
}

/// Returns a provider's text if it is safe to display: limited in length, and without control characters.
pub(crate) fn displayable(text: String, bytes_max: usize) -> Option<String> {
    let plain =
        (1..=bytes_max).contains(&text.len()) && text.chars().all(|c| !c.is_control() && c != '\u{2028}');
    plain.then_some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_response_is_classified_by_its_code() {
        for (text, code) in [
            (r#"{"error": "slow_down", "error_description": "invalid_client"}"#, ProviderErrorCode::SlowDown),
            (r#"{"error": "invalid_grant"}"#, ProviderErrorCode::InvalidGrant),
            (r#"{"error": "invalid_client"}"#, ProviderErrorCode::Client("invalid_client")),
            (r#"{"error": "something new"}"#, ProviderErrorCode::Other),
            (r#"{"error": ["slow_down"]}"#, ProviderErrorCode::Other),
            (r#"{"error": "slow_down", "error": "access_denied"}"#, ProviderErrorCode::Other),
            ("slow_down", ProviderErrorCode::Other),
            ("", ProviderErrorCode::Other),
        ] {
            assert_eq!(ProviderErrorCode::parse(text.as_bytes()), code, "{text}");
        }
    }

    #[test]
    fn text_with_control_characters_is_rejected() {
        assert_eq!(displayable("WDJB-MJHT".to_owned(), 64), Some("WDJB-MJHT".to_owned()));
        for text in ["", "a\nb", "\u{1b}[2J", "\u{9b}2J", "a\0", &"x".repeat(65)] {
            assert_eq!(displayable(text.to_owned(), 64), None, "{text:?}");
        }
    }
}
