//! The provider's metadata (OpenID Connect Discovery, 4.2 and 4.3).

use crate::{abilities::Abilities, error::ProviderFault, issuer::Issuer};
use charter_input::has_reserved_key;
use reqwest::Url;
use serde::Deserialize;

/// How a client authenticates with its secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Authentication {
    Basic,
    Post,
}

/// The parts of the provider's metadata that are used.
#[derive(Debug, Clone)]
pub(crate) struct ProviderMetadata {
    pub(crate) authorization: Url,
    pub(crate) token: Url,
    pub(crate) keys: Url,
    /// `None` if the provider has no device flow.
    pub(crate) device: Option<Url>,
    /// `None` if the provider offers no supported method.
    pub(crate) authentication: Option<Authentication>,
    /// Whether the provider offers `client_secret_post`.
    pub(crate) takes_secret_in_form: bool,
    /// Whether every callback names the issuer (RFC 9207).
    pub(crate) sends_issuer: bool,
    pub(crate) abilities: Abilities,
}

#[derive(Deserialize)]
struct Document {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    device_authorization_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
    #[serde(default)]
    authorization_response_iss_parameter_supported: bool,
}

impl ProviderMetadata {
    /// Parses the metadata. Its issuer must equal `issuer` exactly.
    pub(crate) fn parse(bytes: &[u8], issuer: &Issuer) -> Result<Self, ProviderFault> {
        if has_reserved_key(bytes) {
            return Err(ProviderFault::Unreadable("description"));
        }
        let read: Document =
            serde_json::from_slice(bytes).map_err(|_| ProviderFault::Unreadable("description"))?;
        if read.issuer != issuer.as_str() {
            return Err(ProviderFault::OtherIssuer);
        }
        let address =
            |name: &'static str, text: &str| issuer.endpoint(text).ok_or(ProviderFault::Address(name));
        let device = read.device_authorization_endpoint.as_deref();
        Ok(Self {
            authorization: address("authorization_endpoint", &read.authorization_endpoint)?,
            token: address("token_endpoint", &read.token_endpoint)?,
            keys: address("jwks_uri", &read.jwks_uri)?,
            device: device.map(|text| address("device_authorization_endpoint", text)).transpose()?,
            authentication: authentication(read.token_endpoint_auth_methods_supported.as_deref()),
            takes_secret_in_form: read
                .token_endpoint_auth_methods_supported
                .iter()
                .flatten()
                .any(|method| method == "client_secret_post"),
            sends_issuer: read.authorization_response_iss_parameter_supported,
            abilities: serde_json::from_slice(bytes).map_err(|_| ProviderFault::Unreadable("description"))?,
        })
    }
}

/// Chooses the method. HTTP Basic is preferred, and it is the standard's default.
fn authentication(methods: Option<&[String]>) -> Option<Authentication> {
    let Some(methods) = methods else { return Some(Authentication::Basic) };
    let takes = |name: &str| methods.iter().any(|method| method == name);
    if takes("client_secret_basic") {
        Some(Authentication::Basic)
    } else {
        takes("client_secret_post").then_some(Authentication::Post)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    const ISSUER: &str = "https://login.example/main";

    fn document() -> Value {
        json!({
            "issuer": ISSUER,
            "authorization_endpoint": "https://login.example/main/auth",
            "token_endpoint": "https://login.example/main/token",
            "jwks_uri": "https://login.example/main/jwks",
            "device_authorization_endpoint": "https://login.example/main/device",
            "response_types_supported": ["code"],
        })
    }

    fn read(document: &Value) -> Result<ProviderMetadata, ProviderFault> {
        ProviderMetadata::parse(document.to_string().as_bytes(), &ISSUER.parse().unwrap())
    }

    fn with(name: &str, value: Value) -> Result<ProviderMetadata, ProviderFault> {
        let mut document = document();
        document[name] = value;
        read(&document)
    }

    #[test]
    fn metadata_of_another_issuer_is_rejected() {
        let found = read(&document()).unwrap();
        assert_eq!(found.token.as_str(), "https://login.example/main/token");
        assert_eq!(found.authentication, Some(Authentication::Basic));
        assert!(found.device.is_some() && !found.sends_issuer);
        for other in [
            "https://login.example/main/",
            "https://login.example/Main",
            "https://login.example",
            "http://login.example/main",
            "https://evil.example/main",
            "",
        ] {
            assert_eq!(with("issuer", json!(other)).unwrap_err(), ProviderFault::OtherIssuer, "{other}");
        }
    }

    #[test]
    fn plain_and_local_endpoints_are_rejected() {
        for name in ["authorization_endpoint", "token_endpoint", "jwks_uri", "device_authorization_endpoint"]
        {
            for wrong in ["http://login.example/x", "http://127.0.0.1/x", "file:///x", "x", ""] {
                assert_eq!(
                    with(name, json!(wrong)).unwrap_err(),
                    ProviderFault::Address(name),
                    "{name}: {wrong}"
                );
            }
        }
    }

    #[test]
    fn incomplete_metadata_is_rejected() {
        for name in ["issuer", "authorization_endpoint", "token_endpoint", "jwks_uri"] {
            for wrong in [json!(null), json!(1), json!([]), json!({})] {
                assert_eq!(
                    with(name, wrong).unwrap_err(),
                    ProviderFault::Unreadable("description"),
                    "{name}"
                );
            }
        }
        for bytes in [&b""[..], b"[]", b"<html>", b"{}", b"null", b"\xff"] {
            let read = ProviderMetadata::parse(bytes, &ISSUER.parse().unwrap());
            assert_eq!(read.unwrap_err(), ProviderFault::Unreadable("description"));
        }
        assert!(with("device_authorization_endpoint", json!(null)).unwrap().device.is_none());
    }

    #[test]
    fn supported_client_authentication_is_chosen() {
        for (methods, method) in [
            (json!(null), Some(Authentication::Basic)),
            (json!(["client_secret_post", "client_secret_basic"]), Some(Authentication::Basic)),
            (json!(["none", "client_secret_post"]), Some(Authentication::Post)),
            (json!(["private_key_jwt"]), None),
            (json!([]), None),
        ] {
            let found = with("token_endpoint_auth_methods_supported", methods.clone()).unwrap();
            assert_eq!(found.authentication, method, "{methods}");
        }
    }
}
