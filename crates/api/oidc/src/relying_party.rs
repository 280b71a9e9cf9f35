//! The relying party: redirects browsers to the provider, handles their return, and runs the device flow.

use crate::{
    discovery::{Authentication, ProviderMetadata},
    error::{OidcError, ProviderFault, TokenFault},
    flow::{self, Flow},
    http::{HttpClient, HttpResponse},
    issuer::Issuer,
    provider::Provider,
    provider_error::{ProviderErrorCode, displayable, refusal},
    requirements::{SignInAge, SignInRequirements},
    secret::Secret,
    token::{Audience, Expected, SKEW_SECONDS},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use form_urlencoded::{Serializer, byte_serialize};
use reqwest::{Url, header::HeaderValue};
use serde::Deserialize;
use std::time::Duration;

/// The timeout for all requests of one step, in seconds.
const STEP_SECONDS_MAX: u64 = 20;
/// The longest accepted code, in bytes.
const CODE_BYTES_MAX: usize = 2_048;
/// The longest code that users type, in bytes.
const USER_CODE_BYTES_MAX: usize = 64;
/// The longest address that users see, in bytes.
const SHOWN_URL_BYTES_MAX: usize = 1_024;
/// The longest duration of a device flow, in seconds.
const DEVICE_SECONDS_MAX: u64 = 1_800;
/// The default polling interval (RFC 8628, 3.2) and the longest one, in seconds.
const INTERVAL_SECONDS: (u64, u64) = (5, 60);

/// This installation as a client of the provider.
#[derive(Debug, Clone)]
pub struct Client {
    pub id: String,
    /// The client secret; `None` for a public client.
    pub secret: Option<Secret>,
    /// The requested scopes, separated by spaces; `openid` is one of them.
    pub scopes: String,
    /// The redirect URI that is registered at the provider.
    pub redirect: String,
}

impl Client {
    /// Adds the client's authentication to a form. Returns the body and the header; `None` if a secret can't be sent.
    fn authenticate(
        &self,
        method: Option<Authentication>,
        form: &[(&str, &str)],
    ) -> Option<(String, Option<HeaderValue>)> {
        let mut body = Serializer::new(String::new());
        body.extend_pairs(form);
        let Some(secret) = &self.secret else {
            return Some((body.append_pair("client_id", &self.id).finish(), None));
        };
        Some(match method? {
            Authentication::Basic => (body.finish(), Some(self.basic(secret)?)),
            Authentication::Post => (
                body.append_pair("client_id", &self.id)
                    .append_pair("client_secret", secret.expose())
                    .finish(),
                None,
            ),
        })
    }

    /// Returns the error for a form that the provider refused.
    fn refusal_of(&self, form: &[(&str, &str)], response: &HttpResponse) -> OidcError {
        let sent = form.iter().filter(|(name, _)| ["code", "device_code", "code_verifier"].contains(name));
        let secrets: Vec<&str> =
            sent.map(|(_, value)| *value).chain(self.secret.as_ref().map(Secret::expose)).collect();
        refusal(&response.bytes, &secrets)
    }

    /// Returns the header for HTTP Basic. Id and secret are form-encoded first (RFC 6749, 2.3.1).
    fn basic(&self, secret: &Secret) -> Option<HeaderValue> {
        let encoded = |text: &str| byte_serialize(text.as_bytes()).collect::<String>();
        let both = Secret::new(format!("{}:{}", encoded(&self.id), encoded(secret.expose())));
        let mut value = HeaderValue::from_str(&format!("Basic {}", STANDARD.encode(both.expose()))).ok()?;
        value.set_sensitive(true);
        Some(value)
    }
}

/// A user of a provider. The pair is unique and never reassigned (OpenID Connect Core, 5.7).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject {
    pub issuer: String,
    /// The provider's identifier of the user.
    pub subject: String,
    /// When they signed in there (`auth_time`), in seconds since 1970. Only an ID token says it, and not each one.
    pub signed_in_at: Option<i64>,
}

/// The provider's notice that a user has signed out there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignOut {
    pub subject: Subject,
    /// When that was at the latest, by our clock, in seconds since 1970.
    pub latest_time: i64,
}

/// The query parameters that a browser returned with.
#[derive(Debug, Clone)]
pub struct AuthorizationResponse<'a> {
    /// The authorization code, unless there is an error.
    pub code: Option<&'a str>,
    pub error: Option<&'a str>,
    /// The issuer, if it is included.
    pub issuer: Option<&'a str>,
}

/// A started device flow.
#[derive(Debug, Clone)]
pub struct DeviceAuthorization {
    /// The device code, for polling the provider. It is never shown.
    pub code: Secret,
    /// The verifier of PKCE, which goes with the device code.
    pub verifier: Secret,
    /// The code that the user types at the provider.
    pub user_code: String,
    /// The address where the user types it.
    pub address: String,
    /// The address that includes the code, if the provider has one.
    pub complete_address: Option<String>,
    /// How long the codes are valid, in seconds.
    pub expires_in: u64,
    /// The shortest polling interval, in seconds.
    pub interval: u64,
}

/// The state of a device flow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DevicePoll {
    /// The user has not typed the code yet.
    Pending,
    /// The user has not typed the code yet, and the provider was polled too often.
    SlowDown,
    /// The codes have expired.
    Expired,
    /// The user declined.
    Denied,
    /// The user has signed in.
    Done(Subject),
}

/// A relying party of one provider. Creating it sends no request.
pub struct RelyingParty {
    issuer: Issuer,
    client: Client,
    /// The client of the device flow. Most providers take the same one for both flows.
    device_client: Client,
    http: HttpClient,
    provider: Provider,
    requirements: SignInRequirements,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: Option<String>,
}

#[derive(Deserialize)]
struct DeviceResponse {
    device_code: String,
    user_code: String,
    verification_uri: Option<String>,
    /// The name in drafts of the standard, which some providers still use.
    verification_url: Option<String>,
    verification_uri_complete: Option<String>,
    expires_in: u64,
    interval: Option<u64>,
}

impl RelyingParty {
    /// Creates a relying party. The provider is first contacted when a user signs in.
    ///
    /// # Errors
    /// [`OidcError::Unavailable`] if TLS is not available on this machine.
    pub fn new(issuer: Issuer, client: Client) -> Result<Self, OidcError> {
        let provider = Provider::new(issuer.clone());
        Ok(Self {
            issuer,
            device_client: client.clone(),
            client,
            http: HttpClient::new()?,
            provider,
            requirements: SignInRequirements::default(),
        })
    }

    /// Refuses sign-ins that don't meet these requirements, in both flows.
    #[must_use]
    pub fn with_requirements(self, requirements: SignInRequirements) -> Self {
        Self { requirements, ..self }
    }

    /// Uses another client for the device flow, as Google requires.
    #[must_use]
    pub fn with_device_client(self, id: String, secret: Option<Secret>) -> Self {
        Self { device_client: Client { id, secret, ..self.device_client }, ..self }
    }

    pub const fn issuer(&self) -> &Issuer {
        &self.issuer
    }

    /// Returns the client id at the provider.
    pub fn client_id(&self) -> &str {
        &self.client.id
    }

    /// Verifies a JSON Web Token that the provider issued for an application, and returns whom it is about.
    ///
    /// # Errors
    /// [`OidcError::Token`] if it is not valid, and others if the provider's keys can't be read.
    pub async fn verify_bearer_token(
        &self,
        token: &str,
        audience: &str,
        now: i64,
    ) -> Result<Subject, OidcError> {
        with_timeout(async {
            let metadata = self.provider.metadata(&self.http, now).await?;
            let audience = Audience::Application(audience);
            let expected = Expected { issuer: self.issuer.as_str(), audience, nonce: None, now };
            let subject = self.provider.claims(&self.http, &metadata, token, &expected).await?.sub;
            Ok(Subject { issuer: self.issuer.to_string(), subject, signed_in_at: None })
        })
        .await
    }

    /// Verifies the form that the provider posts when a user has signed out (Back-Channel Logout, 2.5).
    ///
    /// # Errors
    /// [`OidcError::Token`] if it is not valid, and others if the provider's keys can't be read.
    pub async fn verify_sign_out(&self, form: &[u8], now: i64) -> Result<SignOut, OidcError> {
        let mut tokens = form_urlencoded::parse(form).filter(|(name, _)| name == "logout_token");
        let (Some((_, token)), None) = (tokens.next(), tokens.next()) else {
            return Err(TokenFault::Malformed.into());
        };
        with_timeout(async {
            let metadata = self.provider.metadata(&self.http, now).await?;
            let audience = Audience::SignedOutClient([&self.client.id, &self.device_client.id]);
            let expected = Expected { issuer: self.issuer.as_str(), audience, nonce: None, now };
            let claims = self.provider.claims(&self.http, &metadata, &token, &expected).await?;
            let subject =
                Subject { issuer: self.issuer.to_string(), subject: claims.sub, signed_in_at: None };
            Ok(SignOut { subject, latest_time: claims.iat.saturating_add(SKEW_SECONDS) })
        })
        .await
    }

    /// Returns the address to redirect a browser to for this flow.
    ///
    /// # Errors
    /// [`OidcError`] if the provider's metadata can't be read.
    pub async fn authorization_url(
        &self,
        flow: &Flow,
        age: SignInAge,
        now: i64,
    ) -> Result<String, OidcError> {
        with_timeout(async {
            let metadata = self.provider.metadata(&self.http, now).await?;
            let mut url = metadata.authorization.clone();
            url.query_pairs_mut()
                .append_pair("response_type", "code")
                .append_pair("client_id", &self.client.id)
                .append_pair("redirect_uri", &self.client.redirect)
                .append_pair("scope", &self.client.scopes)
                .append_pair("state", flow.state.expose())
                .append_pair("nonce", flow.nonce.expose())
                .append_pair("code_challenge", &flow.challenge())
                .append_pair("code_challenge_method", "S256")
                .extend_pairs(self.requirements.parameters(age, &metadata.abilities));
            Ok(url.into())
        })
        .await
    }

    /// Handles a browser's return: exchanges the code, and returns the user that the ID token names. The caller has
    /// already compared the state.
    ///
    /// # Errors
    /// [`OidcError`].
    pub async fn handle_callback(
        &self,
        callback: AuthorizationResponse<'_>,
        flow: &Flow,
        now: i64,
    ) -> Result<Subject, OidcError> {
        with_timeout(async {
            let metadata = self.provider.metadata(&self.http, now).await?;
            match callback.issuer {
                Some(issuer) if issuer != self.issuer.as_str() => return Err(OidcError::Refused),
                None if metadata.sends_issuer => return Err(OidcError::Refused),
                _ => {}
            }
            if let Some(error) = callback.error {
                return Err(ProviderErrorCode::from_code(error).as_callback_error());
            }
            let code = callback.code.filter(|code| (1..=CODE_BYTES_MAX).contains(&code.len()));
            let code = code.ok_or(OidcError::Refused)?;
            let form = [
                ("grant_type", "authorization_code"),
                ("code", code),
                ("redirect_uri", &self.client.redirect),
                ("code_verifier", flow.verifier.expose()),
            ];
            let response =
                self.send_form(&self.client, metadata.authentication, &metadata.token, &form).await?;
            if response.status != 200 {
                return Err(self.client.refusal_of(&form, &response));
            }
            self.verified_subject(&self.client, &metadata, &response, Some(&flow.nonce), now).await
        })
        .await
    }

    /// Starts a device flow. It uses PKCE, which Keycloak can require here too. Other providers have to ignore the
    /// parameters that they don't know (RFC 8628, 3.1).
    ///
    /// # Errors
    /// [`OidcError`].
    pub async fn begin_device(&self, age: SignInAge, now: i64) -> Result<DeviceAuthorization, OidcError> {
        with_timeout(async {
            let metadata = self.provider.metadata(&self.http, now).await?;
            let at = metadata.device.clone().ok_or(OidcError::NoDeviceFlow)?;
            let required = self.requirements.device_parameters(age, &metadata.abilities);
            let verifier = flow::random().ok_or(OidcError::NoRandomness)?;
            let challenge = flow::challenge_of(&verifier);
            let mut form = vec![
                ("code_challenge", challenge.as_str()),
                ("code_challenge_method", "S256"),
                ("scope", self.client.scopes.as_str()),
            ];
            form.extend(required.iter().map(|(name, value)| (*name, value.as_str())));
            let response = self.send_device_form(&metadata, &at, &form).await?;
            if response.status != 200 {
                return Err(self.device_client.refusal_of(&form, &response));
            }
            self.parse_device(&response.bytes, verifier)
                .ok_or_else(|| ProviderFault::Unreadable("device code").into())
        })
        .await
    }

    /// Polls the provider for the state of a device flow. The caller has to keep the interval.
    ///
    /// # Errors
    /// [`OidcError`]; [`OidcError::Refused`] for a code that was used before.
    pub async fn poll_device(
        &self,
        code: &Secret,
        verifier: &Secret,
        now: i64,
    ) -> Result<DevicePoll, OidcError> {
        with_timeout(async {
            let metadata = self.provider.metadata(&self.http, now).await?;
            let form = [
                ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
                ("device_code", code.expose()),
                ("code_verifier", verifier.expose()),
            ];
            let response = self.send_device_form(&metadata, &metadata.token, &form).await?;
            if response.status == 200 {
                return self
                    .verified_subject(&self.device_client, &metadata, &response, None, now)
                    .await
                    .map(DevicePoll::Done);
            }
            match ProviderErrorCode::parse(&response.bytes) {
                ProviderErrorCode::Pending => Ok(DevicePoll::Pending),
                ProviderErrorCode::SlowDown => Ok(DevicePoll::SlowDown),
                ProviderErrorCode::Expired => Ok(DevicePoll::Expired),
                ProviderErrorCode::Denied => Ok(DevicePoll::Denied),
                _ => Err(self.device_client.refusal_of(&form, &response)),
            }
        })
        .await
    }

    async fn verified_subject(
        &self,
        client: &Client,
        metadata: &ProviderMetadata,
        response: &HttpResponse,
        nonce: Option<&Secret>,
        now: i64,
    ) -> Result<Subject, OidcError> {
        let tokens: Tokens =
            serde_json::from_slice(&response.bytes).map_err(|_| ProviderFault::Unreadable("answer"))?;
        let token = Secret::new(tokens.id_token.ok_or(ProviderFault::Unreadable("answer"))?);
        let expected =
            Expected { issuer: self.issuer.as_str(), audience: Audience::Client(&client.id), nonce, now };
        let claims = self.provider.claims(&self.http, metadata, token.expose(), &expected).await?;
        self.requirements.check(&claims, now).map_err(OidcError::TooWeak)?;
        Ok(Subject {
            issuer: self.issuer.to_string(),
            signed_in_at: claims.signed_in_at(),
            subject: claims.sub,
        })
    }

    /// Sends a request of the device flow. Dex, Google and Microsoft read the client from the form there. A provider
    /// that holds the client to HTTP Basic refuses that, and is asked again.
    async fn send_device_form(
        &self,
        metadata: &ProviderMetadata,
        url: &Url,
        form: &[(&str, &str)],
    ) -> Result<HttpResponse, OidcError> {
        let client = &self.device_client;
        if client.secret.is_none() || metadata.authentication != Some(Authentication::Basic) {
            return self.send_form(client, metadata.authentication, url, form).await;
        }
        if metadata.takes_secret_in_form {
            let response = self.send_form(client, Some(Authentication::Post), url, form).await?;
            if ProviderErrorCode::parse(&response.bytes) != ProviderErrorCode::Client("invalid_client") {
                return Ok(response);
            }
        }
        let form = [form, &[("client_id", client.id.as_str())]].concat();
        self.send_form(client, metadata.authentication, url, &form).await
    }

    /// Sends a form with the client's authentication.
    async fn send_form(
        &self,
        client: &Client,
        method: Option<Authentication>,
        url: &Url,
        form: &[(&str, &str)],
    ) -> Result<HttpResponse, OidcError> {
        let (body, authorization) =
            client.authenticate(method, form).ok_or(ProviderFault::NoClientAuthentication)?;
        self.http.post(url.clone(), body, authorization).await
    }

    /// Parses the response to a device request; `None` if a part of it is invalid.
    fn parse_device(&self, bytes: &[u8], verifier: Secret) -> Option<DeviceAuthorization> {
        let read: DeviceResponse = serde_json::from_slice(bytes).ok()?;
        let code = Some(read.device_code).filter(|code| (1..=CODE_BYTES_MAX).contains(&code.len()))?;
        // Users open this address, so it must be one that the provider may name.
        let address = |text: String| {
            let text = displayable(text, SHOWN_URL_BYTES_MAX)?;
            self.issuer.endpoint(&text).map(|_| text)
        };
        let (usual, max) = INTERVAL_SECONDS;
        Some(DeviceAuthorization {
            code: Secret::new(code),
            verifier,
            user_code: displayable(read.user_code, USER_CODE_BYTES_MAX)?,
            address: address(read.verification_uri.or(read.verification_url)?)?,
            complete_address: read.verification_uri_complete.and_then(address),
            expires_in: read.expires_in.clamp(1, DEVICE_SECONDS_MAX),
            interval: read.interval.unwrap_or(usual).clamp(1, max),
        })
    }
}

async fn with_timeout<T>(step: impl Future<Output = Result<T, OidcError>>) -> Result<T, OidcError> {
    let waited = tokio::time::timeout(Duration::from_secs(STEP_SECONDS_MAX), step).await;
    waited.unwrap_or(Err(OidcError::Unavailable(ProviderFault::TimedOut)))
}

#[cfg(test)]
mod tests;
