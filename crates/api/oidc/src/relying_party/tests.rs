//! The relying party with a test provider.

use super::*;
use axum::{
    Json, Router,
    body::Bytes,
    extract::State,
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

const NOW: i64 = 1_800_000_000;

/// The provider's responses, and the requests it received.
struct ProviderState {
    metadata: (u16, Value),
    key: rcgen::KeyPair,
    kid: &'static str,
    token: (u16, Value),
    device: (u16, Value),
    requests: Vec<String>,
}

type SharedProviderState = Arc<Mutex<ProviderState>>;

struct Provider {
    issuer: String,
    state: SharedProviderState,
}

fn respond(
    request: String,
    state: &SharedProviderState,
    of: impl Fn(&ProviderState) -> (u16, Value),
) -> Response {
    let mut state = state.lock().unwrap();
    state.requests.push(request);
    let (status, body) = of(&state);
    let location = (300..400).contains(&status).then_some([(header::LOCATION, "/elsewhere")]);
    (StatusCode::from_u16(status).unwrap(), location, Json(body)).into_response()
}

fn form(name: &str, headers: &HeaderMap, body: &Bytes) -> String {
    let authorization = headers.get(header::AUTHORIZATION).map(|value| value.to_str().unwrap()).unwrap_or("");
    format!("{name} {authorization} {}", String::from_utf8_lossy(body))
}

impl Provider {
    async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let issuer = format!("http://{}", listener.local_addr().unwrap());
        let metadata = json!({
            "issuer": issuer,
            "authorization_endpoint": format!("{issuer}/auth?tenant=a%20b"),
            "token_endpoint": format!("{issuer}/token"),
            "jwks_uri": format!("{issuer}/keys"),
            "device_authorization_endpoint": format!("{issuer}/device"),
        });
        let state: SharedProviderState = Arc::new(Mutex::new(ProviderState {
            metadata: (200, metadata),
            key: rcgen::KeyPair::generate().unwrap(),
            kid: "one",
            token: (400, json!({"error": "invalid_grant"})),
            device: (400, json!({"error": "invalid_client"})),
            requests: Vec::new(),
        }));
        let router = Router::new()
            .route(
                "/.well-known/openid-configuration",
                get(|State(state): State<SharedProviderState>| async move {
                    respond("description".to_owned(), &state, |state| state.metadata.clone())
                }),
            )
            .route(
                "/keys",
                get(|State(state): State<SharedProviderState>| async move {
                    respond("keys".to_owned(), &state, |state| {
                        let raw = state.key.public_key_raw();
                        let coded = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
                        let x = coded(&raw[1..33]);
                        let y = coded(&raw[33..]);
                        let key = json!({"kty": "EC", "crv": "P-256", "kid": state.kid, "x": x, "y": y});
                        (200, json!({ "keys": [key] }))
                    })
                }),
            )
            .route(
                "/token",
                post(
                    |State(state): State<SharedProviderState>, headers: HeaderMap, body: Bytes| async move {
                        respond(form("token", &headers, &body), &state, |state| state.token.clone())
                    },
                ),
            )
            .route(
                "/device",
                post(
                    |State(state): State<SharedProviderState>, headers: HeaderMap, body: Bytes| async move {
                        respond(form("device", &headers, &body), &state, |state| state.device.clone())
                    },
                ),
            )
            .route(
                "/elsewhere",
                get(|State(state): State<SharedProviderState>| async move {
                    respond("elsewhere".to_owned(), &state, |state| state.metadata.clone())
                }),
            )
            .with_state(Arc::clone(&state));
        tokio::spawn(async move { axum::serve(listener, router).await });
        Self { issuer, state }
    }

    fn party(&self, secret: Option<&str>) -> RelyingParty {
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let client = Client {
            id: "charter".to_owned(),
            secret: secret.map(Secret::new),
            scopes: "openid".to_owned(),
            redirect: "https://charter.example/callback".to_owned(),
        };
        RelyingParty::new(self.issuer.parse().unwrap(), client).unwrap()
    }

    fn token(&self, now: i64, nonce: Option<&str>) -> Value {
        self.token_for("charter", now, nonce)
    }

    fn token_for(&self, client: &str, now: i64, nonce: Option<&str>) -> Value {
        let state = self.state.lock().unwrap();
        let key = EncodingKey::from_ec_der(&state.key.serialize_der());
        let header = Header { kid: Some(state.kid.to_owned()), ..Header::new(Algorithm::ES256) };
        let claims = json!({
            "iss": self.issuer, "sub": "ada", "aud": client, "iat": now, "exp": now + 60, "nonce": nonce,
        });
        json!({"access_token": "at", "token_type": "Bearer", "id_token": encode(&header, &claims, &key).unwrap()})
    }

    fn set_token_response(&self, status: u16, body: Value) {
        self.state.lock().unwrap().token = (status, body);
    }

    fn set_metadata(&self, name: &str, value: Value) {
        self.state.lock().unwrap().metadata.1[name] = value;
    }

    /// Returns the requests since the last call, by their first word.
    fn take_requests(&self) -> Vec<String> {
        let requests = std::mem::take(&mut self.state.lock().unwrap().requests);
        requests.iter().map(|line| line.split(' ').next().unwrap().to_owned()).collect()
    }
}

fn code(code: &str) -> AuthorizationResponse<'_> {
    AuthorizationResponse { code: Some(code), error: None, issuer: None }
}

fn flow() -> Flow {
    Flow { nonce: Secret::new("n"), ..Flow::new().unwrap() }
}

#[tokio::test]
async fn authorization_url_has_all_parameters_and_no_secret() {
    let provider = Provider::start().await;
    let flow = flow();
    let at = provider.party(Some("hunter2")).authorization_url(&flow, SignInAge::Any, NOW).await.unwrap();
    let url = Url::parse(&at).unwrap();
    let pairs: Vec<(String, String)> = url.query_pairs().into_owned().collect();
    let expected = [
        ("tenant", "a b"),
        ("response_type", "code"),
        ("client_id", "charter"),
        ("redirect_uri", "https://charter.example/callback"),
        ("scope", "openid"),
        ("state", flow.state.expose()),
        ("nonce", "n"),
        ("code_challenge", &flow.challenge()),
        ("code_challenge_method", "S256"),
    ];
    assert_eq!(pairs, expected.map(|(name, value)| (name.to_owned(), value.to_owned())));
    assert!(!at.contains(flow.verifier.expose()) && !at.contains("hunter2"));
}

#[tokio::test]
async fn code_is_exchanged_with_the_verifier() {
    let provider = Provider::start().await;
    let flow = flow();
    provider.set_token_response(200, provider.token(NOW, Some("n")));
    let party = provider.party(Some("a secret/+:"));
    let subject = party.handle_callback(code("c0de"), &flow, NOW).await.unwrap();
    assert_eq!(
        subject,
        Subject { issuer: provider.issuer.clone(), subject: "ada".to_owned(), signed_in_at: None }
    );
    let requests = provider.state.lock().unwrap().requests.clone();
    let token = requests.iter().find(|line| line.starts_with("token")).unwrap();
    let verifier = format!("code_verifier={}", flow.verifier.expose());
    let basic = format!("Basic {}", STANDARD.encode("charter:a+secret%2F%2B%3A"));
    for part in ["grant_type=authorization_code", "code=c0de", "callback", &verifier, &basic] {
        assert!(token.contains(part), "{part}: {token}");
    }
    assert!(!token.contains("client_secret"), "{token}");
    // If only this method is supported, id and secret are in the form. A public client sends only its id.
    provider.set_metadata("token_endpoint_auth_methods_supported", json!(["client_secret_post"]));
    for (secret, part) in [(Some("s"), "client_id=charter&client_secret=s"), (None, "client_id=charter")] {
        provider.state.lock().unwrap().requests.clear();
        provider.party(secret).handle_callback(code("c0de"), &flow, NOW).await.unwrap();
        let requests = provider.state.lock().unwrap().requests.clone();
        assert!(
            requests.iter().any(|line| line.starts_with("token  ") && line.ends_with(part)),
            "{requests:?}"
        );
    }
}

#[tokio::test]
async fn invalid_callback_is_rejected_before_the_exchange() {
    let provider = Provider::start().await;
    let party = provider.party(None);
    let flow = flow();
    let long = "c".repeat(CODE_BYTES_MAX + 1);
    for (callback, error) in [
        (AuthorizationResponse { issuer: Some("https://evil.example"), ..code("c") }, OidcError::Refused),
        (AuthorizationResponse { issuer: Some(""), ..code("c") }, OidcError::Refused),
        (AuthorizationResponse { error: Some("access_denied"), ..code("c") }, OidcError::Declined),
        (AuthorizationResponse { error: Some("nonsense"), ..code("c") }, OidcError::Refused),
        (
            AuthorizationResponse { error: Some("invalid_scope"), ..code("c") },
            OidcError::AuthorizationError("invalid_scope"),
        ),
        (AuthorizationResponse { error: Some("server_error"), ..code("c") }, OidcError::Refused),
        (AuthorizationResponse { code: None, error: None, issuer: None }, OidcError::Refused),
        (code(""), OidcError::Refused),
        (code(&long), OidcError::Refused),
    ] {
        assert_eq!(party.handle_callback(callback, &flow, NOW).await, Err(error));
    }
    provider.set_metadata("authorization_response_iss_parameter_supported", json!(true));
    let party = provider.party(None);
    assert_eq!(
        party.handle_callback(code("c"), &flow, NOW).await,
        Err(OidcError::Refused),
        "the issuer is missing"
    );
    assert!(!provider.take_requests().contains(&"token".to_owned()));
    let named = AuthorizationResponse { issuer: Some(&provider.issuer), ..code("c") };
    provider.set_token_response(200, provider.token(NOW, Some("n")));
    assert!(party.handle_callback(named, &flow, NOW).await.is_ok());
}

#[tokio::test]
async fn responses_to_a_code_are_mapped_to_errors() {
    let provider = Provider::start().await;
    let party = provider.party(Some("s"));
    let flow = flow();
    for (status, body, error) in [
        (400, json!({"error": "invalid_grant"}), OidcError::Refused),
        (
            401,
            json!({"error": "invalid_client", "error_description": "no"}),
            OidcError::Misconfigured { code: "invalid_client", description: "no".to_owned() },
        ),
        (
            400,
            json!({"error": "temporarily_unavailable"}),
            OidcError::Unavailable(ProviderFault::Status(503)),
        ),
        (500, json!({}), OidcError::Unavailable(ProviderFault::Status(500))),
        (302, json!({}), OidcError::Unavailable(ProviderFault::Status(302))),
        (200, json!({"access_token": "at"}), OidcError::Unavailable(ProviderFault::Unreadable("answer"))),
        (200, json!([]), OidcError::Unavailable(ProviderFault::Unreadable("answer"))),
        (200, json!({"id_token": "x"}), OidcError::Token(TokenFault::Malformed)),
        (200, provider.token(NOW - 3_600, Some("n")), OidcError::Token(TokenFault::Expired)),
        (200, provider.token(NOW, Some("another")), OidcError::Token(TokenFault::Nonce)),
        (200, json!({"id_token": "x".repeat(300 * 1024)}), OidcError::Unavailable(ProviderFault::TooLarge)),
    ] {
        provider.set_token_response(status, body);
        assert_eq!(party.handle_callback(code("c"), &flow, NOW).await, Err(error), "{status}");
    }
    assert!(!provider.take_requests().contains(&"elsewhere".to_owned()), "a redirect was followed");
}

#[tokio::test]
async fn metadata_and_keys_are_cached_until_they_are_old() {
    let provider = Provider::start().await;
    let party = provider.party(None);
    let flow = flow();
    let sign_in = async |now: i64| {
        provider.set_token_response(200, provider.token(now, Some("n")));
        party.handle_callback(code("c"), &flow, now).await
    };
    assert!(provider.take_requests().is_empty(), "no request is sent before a sign-in");
    sign_in(NOW).await.unwrap();
    assert_eq!(provider.take_requests(), ["description", "token", "keys"]);
    sign_in(NOW + 3_599).await.unwrap();
    assert_eq!(provider.take_requests(), ["token"]);
    sign_in(NOW + 3_600).await.unwrap();
    assert_eq!(provider.take_requests(), ["description", "token", "keys"]);
}

#[tokio::test]
async fn unknown_key_requests_new_keys_at_most_every_30_seconds() {
    let provider = Provider::start().await;
    let party = provider.party(None);
    let flow = flow();
    let sign_in = async |now: i64| {
        provider.set_token_response(200, provider.token(now, Some("n")));
        party.handle_callback(code("c"), &flow, now).await
    };
    sign_in(NOW).await.unwrap();
    provider.take_requests();
    // A key that the provider does not publish.
    let published_kid = {
        let mut state = provider.state.lock().unwrap();
        std::mem::replace(&mut state.kid, "made up")
    };
    let made_up = provider.token(NOW, Some("n"));
    provider.state.lock().unwrap().kid = published_kid;
    provider.set_token_response(200, made_up);
    for _ in 0..3 {
        let refused = party.handle_callback(code("c"), &flow, NOW + 29).await;
        assert_eq!(refused, Err(OidcError::Token(TokenFault::UnknownKey)));
    }
    assert_eq!(provider.take_requests(), ["token", "token", "token"], "recent keys are not requested again");
    // The provider switches to another key.
    {
        let mut state = provider.state.lock().unwrap();
        state.key = rcgen::KeyPair::generate().unwrap();
        state.kid = "two";
    }
    sign_in(NOW + 30).await.unwrap();
    assert_eq!(provider.take_requests(), ["token", "keys"]);
    // It switches again, and reuses the key id.
    provider.state.lock().unwrap().key = rcgen::KeyPair::generate().unwrap();
    assert_eq!(sign_in(NOW + 59).await, Err(OidcError::Token(TokenFault::Signature)));
    assert_eq!(provider.take_requests(), ["token"]);
    sign_in(NOW + 60).await.unwrap();
    assert_eq!(provider.take_requests(), ["token", "keys"]);
}

#[tokio::test]
async fn unavailable_provider_is_retried_after_a_pause() {
    let provider = Provider::start().await;
    provider.state.lock().unwrap().metadata.0 = 503;
    let party = provider.party(None);
    let flow = flow();
    let unavailable = OidcError::Unavailable(ProviderFault::Status(503));
    assert_eq!(party.authorization_url(&flow, SignInAge::Any, NOW).await, Err(unavailable));
    provider.state.lock().unwrap().metadata.0 = 200;
    assert_eq!(
        party.authorization_url(&flow, SignInAge::Any, NOW + 4).await,
        Err(OidcError::Unavailable(ProviderFault::RecentlyFailed))
    );
    assert_eq!(provider.take_requests(), ["description"]);
    assert!(party.authorization_url(&flow, SignInAge::Any, NOW + 5).await.is_ok());
    // No server listens there.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let unreachable =
        Provider { issuer: format!("http://{}", listener.local_addr().unwrap()), state: provider.state };
    drop(listener);
    assert_eq!(
        unreachable.party(None).authorization_url(&flow, SignInAge::Any, NOW).await,
        Err(OidcError::Unavailable(ProviderFault::Unreachable))
    );
}

#[tokio::test]
async fn redirected_or_foreign_metadata_is_rejected() {
    let provider = Provider::start().await;
    provider.state.lock().unwrap().metadata.0 = 302;
    let sent = provider.party(None).authorization_url(&flow(), SignInAge::Any, NOW).await;
    assert_eq!(sent, Err(OidcError::Unavailable(ProviderFault::Status(302))));
    provider.state.lock().unwrap().metadata.0 = 200;
    provider.set_metadata("issuer", json!("https://evil.example"));
    let sent = provider.party(None).authorization_url(&flow(), SignInAge::Any, NOW).await;
    assert_eq!(sent, Err(OidcError::Unavailable(ProviderFault::OtherIssuer)));
    assert_eq!(provider.take_requests(), ["description", "description"]);
}

#[tokio::test]
async fn device_flow_starts_with_valid_codes_and_addresses() {
    let provider = Provider::start().await;
    let party = provider.party(None);
    let began = json!({
        "device_code": "dc", "user_code": "WDJB-MJHT", "verification_uri": "https://login.example/device",
        "verification_uri_complete": "https://login.example/device?c=WDJB-MJHT", "expires_in": 600, "interval": 7,
    });
    let begin = async |name: &str, value: Value| {
        let mut body = began.clone();
        body[name] = value;
        provider.state.lock().unwrap().device = (200, body);
        party.begin_device(SignInAge::Any, NOW).await
    };
    let device = begin("more", json!(1)).await.unwrap();
    assert_eq!((device.code.expose(), device.user_code.as_str()), ("dc", "WDJB-MJHT"));
    assert_eq!((device.expires_in, device.interval), (600, 7));
    assert!(device.complete_address.is_some() && !format!("{device:?}").contains("dc\""));
    assert_eq!(begin("interval", json!(null)).await.unwrap().interval, 5);
    assert_eq!(begin("interval", json!(0)).await.unwrap().interval, 1);
    assert_eq!(begin("expires_in", json!(1_000_000)).await.unwrap().expires_in, DEVICE_SECONDS_MAX);
    assert_eq!(begin("verification_uri_complete", json!("x:y")).await.unwrap().complete_address, None);
    for (name, wrong) in [
        ("user_code", json!("\u{1b}[2J")),
        ("user_code", json!("")),
        ("verification_uri", json!("http://login.example/device")),
        ("verification_uri", json!("javascript:alert(1)")),
        ("device_code", json!("")),
        ("expires_in", json!("soon")),
    ] {
        let result = begin(name, wrong.clone()).await.map(drop);
        assert_eq!(
            result,
            Err(OidcError::Unavailable(ProviderFault::Unreadable("device code"))),
            "{name}: {wrong}"
        );
    }
    provider.state.lock().unwrap().device = (400, json!({"error": "unauthorized_client"}));
    let refused = party.begin_device(SignInAge::Any, NOW).await.map(drop);
    assert!(matches!(refused, Err(OidcError::Misconfigured { code: "unauthorized_client", .. })));
    provider.set_metadata("device_authorization_endpoint", json!(null));
    assert_eq!(
        provider.party(None).begin_device(SignInAge::Any, NOW).await.map(drop),
        Err(OidcError::NoDeviceFlow)
    );
}

#[tokio::test]
async fn device_flow_responses_are_mapped_to_states() {
    let provider = Provider::start().await;
    let party = provider.party(None);
    let done = DevicePoll::Done(Subject {
        issuer: provider.issuer.clone(),
        subject: "ada".to_owned(),
        signed_in_at: None,
    });
    let refusal = |code: &str| (400, json!({ "error": code }));
    for ((status, body), expected) in [
        (refusal("authorization_pending"), Ok(DevicePoll::Pending)),
        (refusal("slow_down"), Ok(DevicePoll::SlowDown)),
        (refusal("expired_token"), Ok(DevicePoll::Expired)),
        (refusal("access_denied"), Ok(DevicePoll::Denied)),
        ((429, json!({"message": "too many"})), Err(OidcError::Unavailable(ProviderFault::Status(429)))),
        (refusal("invalid_grant"), Err(OidcError::Refused)),
        ((200, provider.token(NOW, None)), Ok(done)),
        ((503, json!({})), Err(OidcError::Unavailable(ProviderFault::Status(503)))),
    ] {
        provider.set_token_response(status, body.clone());
        assert_eq!(party.poll_device(&Secret::new("dc"), &Secret::new("v"), NOW).await, expected, "{body}");
    }
    let requests = provider.state.lock().unwrap().requests.clone();
    let polled = "grant_type=urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Adevice_code&device_code=dc&code_verifier=v&client_id=charter";
    assert!(requests.iter().any(|line| line.ends_with(polled)), "{requests:?}");
}

impl Provider {
    /// A provider that offers both ways to send a secret, and answers a device request like this.
    async fn with_device_response(status: u16, body: Value) -> Self {
        let provider = Self::start().await;
        provider.set_metadata(
            "token_endpoint_auth_methods_supported",
            json!(["client_secret_basic", "client_secret_post"]),
        );
        provider.state.lock().unwrap().device = (status, body);
        provider
    }

    fn last_request(&self) -> String {
        self.state.lock().unwrap().requests.last().unwrap().clone()
    }

    /// Returns the last request without its first two parameters, which are those of PKCE.
    fn last_device_request(&self) -> String {
        let request = self.last_request();
        let (start, _) = request.split_once("code_challenge=").unwrap();
        let (_, end) = request.split_once("&code_challenge_method=S256&").unwrap();
        format!("{start}{end}")
    }

    async fn poll(&self, party: &RelyingParty, status: u16, body: Value) -> Result<DevicePoll, OidcError> {
        self.set_token_response(status, body);
        party.poll_device(&Secret::new("dc"), &Secret::new("v"), NOW).await
    }
}

#[tokio::test]
async fn dex_finds_id_and_secret_in_the_device_form() {
    let began = json!({
        "device_code": "dc", "user_code": "BCDF-GHJK", "verification_uri": "https://dex.example/device",
        "expires_in": 300, "interval": 5,
    });
    let provider = Provider::with_device_response(200, began).await;
    let party = provider.party(Some("s"));
    party.begin_device(SignInAge::Any, NOW).await.unwrap();
    assert_eq!(provider.last_device_request(), "device  scope=openid&client_id=charter&client_secret=s");
    assert_eq!(
        provider.poll(&party, 401, json!({"error": "authorization_pending"})).await,
        Ok(DevicePoll::Pending)
    );
    assert_eq!(provider.take_requests(), ["description", "device", "token"]);
}

#[tokio::test]
async fn provider_that_refuses_the_secret_in_the_form_is_asked_with_basic() {
    let provider = Provider::with_device_response(401, json!({"error": "invalid_client"})).await;
    provider.party(Some("s")).begin_device(SignInAge::Any, NOW).await.unwrap_err();
    let basic = STANDARD.encode("charter:s");
    assert_eq!(
        provider.last_device_request(),
        format!("device Basic {basic} scope=openid&client_id=charter")
    );
}

#[tokio::test]
async fn google_has_another_client_for_devices() {
    let began = json!({
        "device_code": "dc", "user_code": "GQVQ-JKEC", "verification_url": "https://google.example/device",
        "expires_in": 1800, "interval": 5,
    });
    let provider = Provider::with_device_response(200, began).await;
    let party = provider.party(Some("s")).with_device_client("tv".to_owned(), Some(Secret::new("t")));
    party.begin_device(SignInAge::Any, NOW).await.unwrap();
    assert_eq!(provider.last_device_request(), "device  scope=openid&client_id=tv&client_secret=t");
    let pending = json!({"error": "authorization_pending", "error_description": "Precondition Required"});
    assert_eq!(provider.poll(&party, 428, pending).await, Ok(DevicePoll::Pending));
    let for_browsers = provider.token(NOW, None);
    assert_eq!(provider.poll(&party, 200, for_browsers).await, Err(OidcError::Token(TokenFault::Audience)));
    let for_devices = provider.token_for("tv", NOW, None);
    assert!(matches!(provider.poll(&party, 200, for_devices).await, Ok(DevicePoll::Done(_))));
}

#[tokio::test]
async fn authentik_slows_polling_down_with_429() {
    let provider = Provider::start().await;
    let polled = provider.poll(&provider.party(None), 429, json!({"error": "slow_down"})).await;
    assert_eq!(polled, Ok(DevicePoll::SlowDown));
}

#[tokio::test]
async fn entra_declines_with_its_own_code() {
    let provider = Provider::start().await;
    let polled = provider.poll(&provider.party(None), 400, json!({"error": "authorization_declined"})).await;
    assert_eq!(polled, Ok(DevicePoll::Denied));
}

#[tokio::test]
async fn keycloak_gets_challenge_and_verifier_in_the_device_flow() {
    let began = json!({
        "device_code": "dc", "user_code": "WDJB-MJHT", "verification_uri": "https://login.example/device",
        "expires_in": 600,
    });
    let provider = Provider::with_device_response(200, began).await;
    let party = provider.party(None);
    let device = party.begin_device(SignInAge::Any, NOW).await.unwrap();
    let challenge =
        format!("code_challenge={}&code_challenge_method=S256", flow::challenge_of(&device.verifier));
    assert!(provider.last_request().contains(&challenge), "{}", provider.last_request());

    let verifier = device.verifier.expose();
    let description = format!("{verifier} is too long");
    provider.set_token_response(400, json!({"error": "invalid_request", "error_description": description}));
    let error = party.poll_device(&device.code, &device.verifier, NOW).await.unwrap_err();
    assert!(provider.last_request().contains(&format!("&code_verifier={verifier}&")));
    assert!(error.to_string().ends_with("`invalid_request`: [secret] is too long"), "{error}");
}
