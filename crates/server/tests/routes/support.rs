//! A client of the API: a control plane on a store in memory, with its administrator signed in.

use axum::{
    Router,
    body::{Body, to_bytes},
    http::{HeaderMap, Request},
};
use charter_control::{Config, ControlPlane, IssuedToken, NewToken, NewUser, RequestMeta, SecretText};
use charter_events::{Offset, Pattern, Profile, UserId, UserKind, Via};
use charter_http::{HttpConfig, RouteRule};
use charter_module_host::{Modules, ModulesConfig};
use charter_policy::Caller;
use charter_server::FEATURES;
use charter_store::MemoryStore;
use serde_json::{Value, json};
use std::sync::{Arc, LazyLock};
use tower::ServiceExt;

pub(crate) const PASSWORD: &str = "correct horse battery";

/// Returns the rule of every route of the server.
pub(crate) fn access_table() -> &'static [RouteRule] {
    static RULES: LazyLock<Vec<RouteRule>> = LazyLock::new(|| charter_http::access_table(FEATURES));
    &RULES
}

/// Returns a router with all features of the server. It runs no module.
pub(crate) fn router(control: ControlPlane, mut config: HttpConfig) -> Router {
    config.feature_states.insert(Modules::new(control.clone(), ModulesConfig::default()));
    charter_http::router_with_features(control, config, FEATURES)
}

/// One installation, called through its router.
pub(crate) struct Api {
    pub(crate) router: Router,
    pub(crate) control: ControlPlane,
    pub(crate) store: Arc<MemoryStore>,
    /// The folder of its apps.
    pub(crate) bucket: tempfile::TempDir,
    /// The setup code, until the installation is set up.
    pub(crate) setup_code: Option<String>,
    /// The secret of the administrator's session.
    pub(crate) admin: String,
}

/// A response that was read to its end.
#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) text: String,
    pub(crate) body: Value,
}

impl Reply {
    pub(crate) fn code(&self) -> &str {
        self.body["code"].as_str().unwrap_or_default()
    }

    /// Returns the body without the name that a 404 response repeats from its request, so that the responses for an
    /// existing and a missing resource can be compared.
    pub(crate) fn text_without_name(&self) -> String {
        const AFTER_NAME: &str = "`, or you can't see it";
        let Some((before, after)) = self.text.split_once(AFTER_NAME) else { return self.text.clone() };
        let (before, _) = before.rsplit_once('`').unwrap();
        format!("{before}`NAME{AFTER_NAME}{after}")
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map(|v| v.to_str().unwrap()).unwrap_or_default()
    }

    #[track_caller]
    pub(crate) fn ok(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{}", self.text);
        self
    }

    #[track_caller]
    pub(crate) fn refused(self, status: u16, code: &str) -> Self {
        assert_eq!((self.status, self.code()), (status, code), "{}", self.text);
        assert_eq!(self.header("content-type"), "application/problem+json");
        self
    }

    pub(crate) fn ids(&self, member: &str) -> Vec<String> {
        let rows = self.body[member].as_array().unwrap_or_else(|| panic!("no {member}: {}", self.text));
        rows.iter().map(|row| row["id"].as_str().unwrap().to_owned()).collect()
    }

    pub(crate) fn texts(&self, rows: &str, member: &str) -> Vec<String> {
        let rows = self.body[rows].as_array().unwrap_or_else(|| panic!("no {rows}: {}", self.text));
        rows.iter().map(|row| row[member].as_str().unwrap_or_default().to_owned()).collect()
    }
}

/// A request that is being built.
pub(crate) struct Call<'a> {
    api: &'a Api,
    method: String,
    path: String,
    headers: Vec<(String, String)>,
    body: Vec<u8>,
}

impl Call<'_> {
    pub(crate) fn by(self, secret: &str) -> Self {
        self.header("authorization", &format!("Bearer {secret}"))
    }

    pub(crate) fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    pub(crate) fn json(self, body: &Value) -> Self {
        self.raw("application/json", body.to_string().as_bytes())
    }

    pub(crate) fn raw(mut self, content_type: &str, body: &[u8]) -> Self {
        self.body = body.to_vec();
        self.header("content-type", content_type)
    }

    pub(crate) async fn send(self) -> Reply {
        let mut request = Request::builder().method(self.method.as_str()).uri(&self.path);
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        let request = request.body(Body::from(self.body)).unwrap();
        read(self.api.router.clone().oneshot(request).await.unwrap()).await
    }
}

pub(crate) async fn read(response: axum::response::Response) -> Reply {
    let (parts, body) = response.into_parts();
    // Tiles of hashes are not text; no test reads them here.
    let text = String::from_utf8_lossy(&to_bytes(body, usize::MAX).await.unwrap()).into_owned();
    let body = serde_json::from_str(&text).unwrap_or(Value::Null);
    Reply { status: parts.status.as_u16(), headers: parts.headers, text, body }
}

impl Api {
    /// Returns an installation that has not been set up.
    pub(crate) async fn before_setup() -> Self {
        Self::start(Config::default()).await
    }

    async fn start(config: Config) -> Self {
        let store = Arc::new(MemoryStore::default());
        let started = ControlPlane::start(store.clone(), config).await.unwrap();
        let code = started.setup_code.map(|code| code.expose().to_owned());
        let control = started.control;
        let bucket = tempfile::tempdir().unwrap();
        let opened = charter_deploy_bucket::Bucket::open(bucket.path().to_str().unwrap(), None).unwrap();
        let mut http_config = HttpConfig::default();
        http_config.feature_states.insert(charter_deploy_host::Apps::new(control.clone(), opened, 10));
        let router = router(control.clone(), http_config);
        Self { router, control, store, bucket, setup_code: code, admin: String::new() }
    }

    /// Returns an installation with the administrator `ada`.
    pub(crate) async fn new() -> Self {
        Self::with_config(Config::default()).await
    }

    /// Does the same as `new`, with a configuration.
    pub(crate) async fn with_config(config: Config) -> Self {
        let mut api = Self::start(config).await;
        let code = api.setup_code.clone().unwrap();
        let first = json!({"code": code, "username": "ada", "password": PASSWORD, "display_name": "Ada"});
        api.call("POST", "/setup").json(&first).send().await.ok(201);
        let signed_in = api.call("POST", "/session").json(&json!({"username": "ada", "password": PASSWORD}));
        api.admin = signed_in.send().await.ok(201).body["secret"].as_str().unwrap().to_owned();
        api
    }

    /// Returns an installation with a catalog of game servers, the folder `folder:eu` with `server:s1` in it, and
    /// `server:s2` at the top. The administrator owns them all.
    pub(crate) async fn populated() -> Self {
        Self::populated_with(Config::default()).await
    }

    /// Does the same as `populated`, with a configuration.
    pub(crate) async fn populated_with(config: Config) -> Self {
        let api = Self::with_config(config).await;
        api.admin("PUT", "/catalog/minecraft", catalog()).await.ok(200);
        let folder = json!({"type": "folder", "name": "Europe", "external_id": "eu"});
        api.admin("POST", "/objects", folder).await.ok(201);
        let s1 = json!({"type": "server", "name": "One", "external_id": "s1", "parent": "folder:eu"});
        api.admin("POST", "/objects", s1).await.ok(201);
        let s2 = json!({"type": "server", "name": "Two", "external_id": "s2"});
        api.admin("POST", "/objects", s2).await.ok(201);
        api
    }

    /// Builds a request to a path below `/api/v1`, or to one with another known root.
    pub(crate) fn call(&self, method: &str, path: &str) -> Call<'_> {
        let roots =
            ["/api", "/access/", "/.well-known", "/scim", "/healthz", "/readyz", "/metrics", "/assets"];
        let pages = ["/", "/invitation", "/reset-password"];
        let rooted = roots.iter().any(|root| path.starts_with(root))
            || pages.contains(&path.split('?').next().unwrap());
        let path = if rooted { path.to_owned() } else { format!("/api/v1{path}") };
        Call { api: self, method: method.to_owned(), path, headers: Vec::new(), body: Vec::new() }
    }

    /// Sends a request as the administrator. A null body is not sent, and `If-Match` is `*`.
    pub(crate) async fn admin(&self, method: &str, path: &str, body: Value) -> Reply {
        self.by(&self.admin, method, path, body).await
    }

    /// Sends a request with a secret, in the same way.
    pub(crate) async fn by(&self, secret: &str, method: &str, path: &str, body: Value) -> Reply {
        let call = self.call(method, path).by(secret).header("if-match", "*");
        let call = if body.is_null() { call } else { call.json(&body) };
        call.send().await
    }

    /// Creates a user without password or grants, and returns a token of theirs.
    pub(crate) async fn user(&self, username: &str) -> String {
        let id = self.user_without_token(username).await;
        self.token(id, None).await
    }

    pub(crate) async fn user_without_token(&self, username: &str) -> UserId {
        let profile = Profile {
            username: username.parse().unwrap(),
            display_name: None,
            email: None,
            login_name: None,
            external_id: None,
            identity: None,
        };
        let new = NewUser { kind: UserKind::Person, profile, password: None };
        let receipt = self
            .control
            .accounts()
            .register_user(Caller::System, new, RequestMeta::new(Via::Cli))
            .await
            .unwrap();
        UserId::new(receipt.created.unwrap())
    }

    pub(crate) async fn token(&self, user: UserId, permissions: Option<&[&str]>) -> String {
        self.issue_token(user, user, permissions).await.secret.expose().to_owned()
    }

    /// Issues a token for a user: by the user or, for a service, by another one.
    pub(crate) async fn issue_token(
        &self,
        by: UserId,
        user: UserId,
        permissions: Option<&[&str]>,
    ) -> IssuedToken {
        let permissions = permissions
            .map(|permissions| permissions.iter().map(|item| item.parse::<Pattern>().unwrap()).collect());
        let new = NewToken { user, name: "test".parse().unwrap(), expires_at: None, permissions };
        self.control.accounts().issue_token(Caller::of(by), new, RequestMeta::new(Via::Cli)).await.unwrap()
    }

    /// Gives a user the password as if they had chosen it themselves, so that it is valid for any number of sign-ins.
    pub(crate) async fn set_chosen_password(&self, username: &str) {
        let user = self.id_of(username);
        let password = SecretText::new(PASSWORD);
        let meta = RequestMeta::new(Via::Cli);
        self.control.accounts().reset_password(Caller::System, user, &password, meta).await.unwrap();
    }

    /// Gives a user the password, and returns the secret of a new session.
    pub(crate) async fn sign_in(&self, username: &str) -> String {
        self.set_chosen_password(username).await;
        let body = json!({"username": username, "password": PASSWORD});
        let begun = self.call("POST", "/session").json(&body).send().await.ok(201);
        begun.body["secret"].as_str().unwrap().to_owned()
    }

    pub(crate) fn id_of(&self, username: &str) -> UserId {
        self.control.accounts().resolve_user(&self.control.policy(), username).unwrap()
    }

    /// Grants permission keys as the administrator, and returns the id of the grant.
    pub(crate) async fn grant(&self, subject: &str, keys: &[&str], scope: &str) -> String {
        let grant = json!({"subject": subject, "permissions": keys, "scope": scope});
        let made = self.admin("POST", "/grants", grant).await.ok(201);
        made.body["id"].as_str().unwrap().to_owned()
    }

    pub(crate) fn head(&self) -> Offset {
        self.control.head().offset
    }

    /// Asserts that nothing was appended since.
    #[track_caller]
    pub(crate) fn unchanged_since(&self, head: Offset) {
        assert_eq!(self.head(), head, "something was appended");
    }
}

pub(crate) fn catalog() -> Value {
    let key = |key: &str, types: &[&str]| json!({"key": key, "description": key, "object_types": types});
    json!({
        "permissions": [
            key("minecraft.server.read", &["server"]),
            key("minecraft.server.create", &["server"]),
            key("minecraft.server.manage", &["server"]),
            key("minecraft.server.restart", &["server"]),
            key("minecraft.report.read", &[]),
        ],
        "object_types": [{
            "name": "server", "read": "minecraft.server.read", "create": "minecraft.server.create",
            "manage": "minecraft.server.manage", "aliases": {"view": "minecraft.server.read"}
        }]
    })
}

/// Returns the names of the query parameters of a route.
pub(crate) fn parameter_names(row: &RouteRule) -> Vec<&'static str> {
    row.query.iter().map(|parameter| parameter.name).collect()
}
