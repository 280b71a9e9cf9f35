//! The provider's error codes (RFC 6749, 5.2; RFC 8628, 3.5), and the check of texts from the provider that users see.

use crate::error::{OidcError, ProviderFault};
use serde::Deserialize;

/// The longest text of the provider that is logged, in characters.
const LOGGED_CHARS_MAX: usize = 300;

#[derive(Deserialize)]
struct Document {
    error: String,
}

#[derive(Deserialize)]
struct Explanation {
    error_description: String,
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
}

/// Returns the error for a request that the provider refused. A provider may repeat the request's secrets in its
/// description, so they are removed.
pub(crate) fn refusal(response: &[u8], secrets: &[&str]) -> OidcError {
    match ProviderErrorCode::parse(response) {
        ProviderErrorCode::Denied => OidcError::Declined,
        ProviderErrorCode::Client(code) => {
            let explanation = serde_json::from_slice::<Explanation>(response);
            let text =
                explanation.map_or_else(|_| "it gave no description".to_owned(), |it| it.error_description);
            let without_secrets = secrets.iter().fold(text, |text, secret| text.replace(secret, "[secret]"));
            OidcError::Misconfigured { code, description: for_log(&without_secrets) }
        }
        ProviderErrorCode::Later => OidcError::Unavailable(ProviderFault::Status(503)),
        ProviderErrorCode::Pending
        | ProviderErrorCode::SlowDown
        | ProviderErrorCode::Expired
        | ProviderErrorCode::InvalidGrant
        | ProviderErrorCode::Other => OidcError::Refused,
    }
}

/// Makes one short line of printable ASCII from a provider's text.
pub(crate) fn for_log(text: &str) -> String {
    let printable = text.chars().map(|c| if c.is_ascii_graphic() { c } else { ' ' });
    let mut line: String = printable.take(LOGGED_CHARS_MAX).collect();
    if text.chars().nth(LOGGED_CHARS_MAX).is_some() {
        line.push('…');
    }
    line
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
    use serde_json::json;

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
    fn description_is_quoted_in_one_short_line_without_secrets() {
        let long = "x".repeat(LOGGED_CHARS_MAX);
        for (sent, logged) in [
            (json!("Missing parameter: code_challenge_method"), "Missing parameter: code_challenge_method"),
            (json!("hunter2 is wrong.\r\nTrace ID: 7"), "[secret] is wrong.  Trace ID: 7"),
            (json!(format!("{long}y")), &format!("{long}…")),
            (json!(["a list"]), "it gave no description"),
        ] {
            let response = json!({"error": "invalid_request", "error_description": sent}).to_string();
            let expected =
                OidcError::Misconfigured { code: "invalid_request", description: logged.to_owned() };
            assert_eq!(refusal(response.as_bytes(), &["hunter2"]), expected);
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
