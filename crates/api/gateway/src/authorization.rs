//! Whose a header `Authorization` is: Charter's, or the application's. Its form decides, not whether it is valid, so a
//! credential is kept from the application also where none is verified.

use crate::{routes::Challenge, secret_shape::has_secret};
use axum::http::{HeaderMap, HeaderValue, header};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD},
};
use charter_control::{SESSION_PREFIX, SecretText, TOKEN_PREFIX};
use serde::Deserialize;

pub(crate) enum Authorization {
    Absent,
    /// The application gets it, and Charter goes by the cookie.
    Application(HeaderValue),
    Bearer(SecretText),
    /// The password of Basic, or its username.
    Basic(SecretText),
    /// It may hold a secret of Charter, in a form that is not accepted.
    Unusable,
}

/// Which tokens of the identity provider are credentials at gateways.
#[derive(Clone, Copy)]
pub(crate) struct ProviderTokens<'a> {
    pub(crate) issuer: &'a str,
    pub(crate) audience: &'a str,
}

#[derive(Deserialize)]
struct Claims {
    iss: String,
    aud: Audiences,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Audiences {
    One(String),
    Several(Vec<String>),
}

impl ProviderTokens<'_> {
    /// Whether a text has the claims of such a token. No signature is verified.
    fn are_in(self, text: &str) -> bool {
        self.audiences_in(text).iter().any(|audience| audience == self.audience)
    }

    /// Returns the audiences of the provider's tokens in a text. No signature is verified.
    pub(crate) fn audiences_in(self, text: &str) -> Vec<String> {
        let parts = text.split('.').skip(1).filter_map(|part| URL_SAFE_NO_PAD.decode(part).ok());
        let all_claims = parts.filter_map(|part| serde_json::from_slice::<Claims>(&part).ok());
        let of_provider = all_claims.filter(|claims| claims.iss == self.issuer);
        let audiences = of_provider.flat_map(|claims| match claims.aud {
            Audiences::One(one) => vec![one],
            Audiences::Several(all) => all,
        });
        audiences.collect()
    }
}

impl Authorization {
    pub(crate) fn of(
        headers: &HeaderMap,
        provider: Option<ProviderTokens<'_>>,
        challenge: Challenge,
    ) -> Self {
        let mut values = headers.get_all(header::AUTHORIZATION).iter();
        match (values.next(), values.next()) {
            (None, _) => Self::Absent,
            (Some(value), None) => Self::of_value(value, provider, challenge),
            (Some(_), Some(_)) => Self::Unusable,
        }
    }

    fn of_value(value: &HeaderValue, provider: Option<ProviderTokens<'_>>, challenge: Challenge) -> Self {
        let holds_secret =
            |text: &str| has_secret(text.as_bytes()) || provider.is_some_and(|tokens| tokens.are_in(text));
        let text = String::from_utf8_lossy(value.as_bytes());
        let (scheme, rest) = text.split_once(' ').unwrap_or_default();
        let rest = rest.trim();
        let has_prefix = rest.starts_with(TOKEN_PREFIX) || rest.starts_with(SESSION_PREFIX);
        if scheme.eq_ignore_ascii_case("bearer") && (has_prefix || holds_secret(rest)) {
            return Self::Bearer(SecretText::new(rest));
        }
        if scheme.eq_ignore_ascii_case("basic") {
            let pair = from_base64(rest).unwrap_or_default();
            let (username, password) = pair.split_once(':').unwrap_or_default();
            if let Some(secret) = [password, username].into_iter().find(|part| holds_secret(part)) {
                return Self::Basic(SecretText::new(secret.trim()));
            }
            // Charter has asked for it, so the user may have typed the password of their account.
            if challenge == Challenge::Basic {
                return Self::Unusable;
            }
        }
        // Envoy joins repeated headers with commas.
        let mut decoded = text.split([' ', '\t', ',', '"', '=']).filter_map(from_base64);
        if holds_secret(&text) || decoded.any(|word| holds_secret(&word)) {
            return Self::Unusable;
        }
        Self::Application(value.clone())
    }

    /// Whether it is meant for Charter, so that cookies don't count.
    pub(crate) const fn is_for_charter(&self) -> bool {
        !matches!(self, Self::Absent | Self::Application(_))
    }

    pub(crate) fn for_application(&self) -> Option<HeaderValue> {
        match self {
            Self::Application(value) => Some(value.clone()),
            Self::Absent | Self::Bearer(_) | Self::Basic(_) | Self::Unusable => None,
        }
    }
}

/// Takes both alphabets, with or without padding. Some clients write the username in Latin-1.
fn from_base64(text: &str) -> Option<String> {
    let text = text.trim_end_matches('=');
    let bytes = STANDARD_NO_PAD.decode(text).or_else(|_| URL_SAFE_NO_PAD.decode(text)).ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}
