//! An installation with one caller of each kind, and for each row of the access table a request that succeeds for every
//! permitted caller. Each request is well-formed and concerns a resource of its own, so that a refusal is never caused
//! by the request itself. The tests of rules for every route send these requests.

use crate::{
    agents, apps, catalog_file, decision_log,
    endless_backups::EndlessBackups,
    integrations,
    invitations::RecordingMailer,
    projections::GROUPS,
    protocol_bodies::{authzen_body, documented_body, scim_body},
    scim::USER,
    support::{Api, Call, PASSWORD},
};
use charter_control::{Clock, Config, NewToken, RequestMeta};
use charter_events::{Timestamp, UserId, Via};
use charter_http::RouteRule;
use charter_policy::Caller;
use charter_test_installation::eventually;
use serde_json::{Value, json};
use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::{Duration, SystemTime, UNIX_EPOCH},
};

const DAY_MICROS: i64 = 24 * 3_600 * 1_000_000;
/// An id that names nothing.
pub(crate) const MISSING_ID: &str = "00000000-0000-7000-8000-000000000000";

/// The kinds of callers, in the order of the columns. The credentials of the last four have ended.
pub(crate) const COLUMNS: [&str; 8] =
    ["stranger", "nobody", "owner", "admin", "suspended", "expired token", "ended session", "old session"];
pub(crate) const UNPRIVILEGED: usize = 1;
pub(crate) const OWNER: usize = 2;
pub(crate) const ADMIN: usize = 3;
/// The usernames of the callers, by column; `nobody` where the credential is missing or has ended.
const USERNAMES: [&str; 8] = ["nobody", "nobody", "olga", "boss", "nobody", "nobody", "nobody", "nobody"];

/// The system clock with an offset. It panics within `with_panicking_clock`.
#[derive(Default)]
struct OffsetClock(AtomicI64);

tokio::task_local! {
    /// Set in the task of a request whose handler should panic.
    static PANICKING: ();
}

impl Clock for OffsetClock {
    fn now(&self) -> Timestamp {
        assert!(PANICKING.try_with(|()| ()).is_err(), "the clock is broken");
        let host = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_micros();
        let micros = i64::try_from(host).unwrap() + self.0.load(Ordering::SeqCst);
        Timestamp::from_micros(micros).unwrap()
    }
}

/// An installation with one caller of each kind.
pub(crate) struct RouteFixture {
    pub(crate) api: Api,
    /// The secret that each caller sends, by column.
    pub(crate) secrets: [Option<String>; 8],
    /// A folder of `olga`. If there is one, her servers lie in it, and she has her rights from there.
    pub(crate) folder_of_servers: Option<String>,
    mailer: Arc<RecordingMailer>,
    prepared_count: usize,
    /// The event at which the projection stopped, once it has stopped.
    stopped: Option<u64>,
}

/// The variable parts of a request, and the number of the resources created for it.
#[derive(Debug, Default)]
pub(crate) struct PreparedRequest {
    /// The number at the end of the names of these resources.
    pub(crate) n: usize,
    /// The path parameters with their values.
    segments: Vec<(&'static str, String)>,
    pub(crate) query: String,
    pub(crate) body: Option<Value>,
    /// A separate credential of the same caller, for routes that accept only one kind.
    pub(crate) secret: Option<String>,
}

impl PreparedRequest {
    /// Returns the row's path. Panics if a path parameter has no value.
    pub(crate) fn path(&self, row: &RouteRule) -> String {
        let mut path = row.path.to_owned();
        for (name, value) in &self.segments {
            path = path.replace(name, value);
        }
        assert!(!path.contains('{'), "{row:?}: {:?} leave a parameter in {path}", self.segments);
        path + &self.query
    }

    /// Returns the path parameters that the row has.
    pub(crate) fn names(&self, row: &RouteRule) -> Vec<&'static str> {
        self.segments.iter().map(|(name, _)| *name).filter(|name| row.path.contains(name)).collect()
    }

    /// Returns a copy with another value for one path parameter.
    pub(crate) fn with_segment(&self, name: &str, other: &str) -> Self {
        let other = |(known, value): &(&'static str, String)| {
            (*known, if *known == name { other.to_owned() } else { value.clone() })
        };
        let segments = self.segments.iter().map(other).collect();
        Self { segments, query: self.query.clone(), body: self.body.clone(), secret: None, n: self.n }
    }

    pub(crate) fn body(&self) -> Option<&Value> {
        self.body.as_ref()
    }

    pub(crate) fn set(&mut self, name: &'static str, value: impl ToString) {
        self.segments.push((name, value.to_string()));
    }
}

impl RouteFixture {
    pub(crate) async fn new() -> Self {
        let clock = Arc::new(OffsetClock::default());
        let mailer = Arc::new(RecordingMailer::default());
        let config = Config::default().with(|config| {
            config.engine.clock = clock.clone();
            config.engine.limits.access_requests_a_day = 1_000;
            config.accounts.mailer = Some(mailer.clone());
            config.accounts.public_url = Some("https://charter.example".to_owned());
            config.decision_log.days = 7;
            config.backups = Some(Arc::new(EndlessBackups));
            config.projector.projections =
                charter_tables::PROJECTIONS.iter().copied().chain([&GROUPS as _]).collect();
            config.projector.tables_poll_every = Duration::from_millis(5);
        });
        let mut api = Api::populated_with(config).await;
        api.admin = api.token(api.id_of("ada"), None).await;
        let boss = api.user("boss").await;
        let grant = json!({"subject": "user:boss", "role": "administrator", "scope": "global"});
        api.admin("POST", "/grants", grant).await.ok(201);
        let unprivileged = api.user("nobody").await;
        let owner = api.user("olga").await;
        let suspended = api.user("gone").await;
        api.admin("POST", "/users/gone/suspend", Value::Null).await.ok(200);
        let expired = issue_expiring_token(
            &api,
            api.id_of("nobody"),
            clock.now().saturating_add_micros(DAY_MICROS / 2),
        )
        .await;
        let (old, _) = start_session(&api, "ada").await;
        let (ended, _) = start_session(&api, "ada").await;
        api.by(&ended, "DELETE", "/session", Value::Null).await.ok(204);
        for secret in [&expired, &old] {
            api.by(secret, "GET", "/user/me", Value::Null).await.ok(200);
        }
        clock.0.store(DAY_MICROS, Ordering::SeqCst);
        let secrets = [
            None,
            Some(unprivileged),
            Some(owner),
            Some(boss),
            Some(suspended),
            Some(expired),
            Some(ended),
            Some(old),
        ];
        let fixture =
            Self { api, secrets, folder_of_servers: None, mailer, prepared_count: 0, stopped: None };
        fixture
            .wait_for_projections(|all| {
                all.iter().all(|one| one["status"] == "following" && one["operation"].is_null())
            })
            .await;
        fixture
    }

    /// Creates the resources that a request by the caller of this column concerns.
    pub(crate) async fn prepare(&mut self, row: &RouteRule, column: usize) -> PreparedRequest {
        self.prepared_count += 1;
        let mut prepared = PreparedRequest { n: self.prepared_count, ..PreparedRequest::default() };
        let path = row.path.trim_start_matches("/api/v1");
        let area = path.trim_start_matches('/').split('/').next().unwrap();
        if ["escalation", "eligibilities", "/requests", "/cluster-"].iter().any(|part| path.contains(part)) {
            return crate::escalations::prepare_row(self, row, prepared).await;
        }
        if crate::factors::is_about_own_proofs(path) {
            return crate::factors::prepare(&self.api, row, prepared).await;
        }
        match area {
            "user" => self.prepare_own(row, USERNAMES[column], &mut prepared).await,
            "session" if row.method == "DELETE" => {
                prepared.secret = Some(self.new_session(USERNAMES[column]).await.0);
            }
            "users" => {
                self.prepare_account(path, &mut prepared).await;
                if (row.method, path) == ("POST", "/users/{id}/tokens") {
                    prepared.secret = Some(self.new_session(USERNAMES[column]).await.0);
                }
            }
            "invitations" if path.contains("{id}") => {
                self.invite(prepared.n).await;
                prepared.set("{id}", format!("u{}", prepared.n));
            }
            "roles" if path.contains("{id}") => self.prepare_role(&mut prepared).await,
            "groups" if path.contains("{id}") => {
                self.create_group(prepared.n).await;
                prepared.set("{id}", format!("g{}", prepared.n));
                prepared.set("{user}", format!("u{}", prepared.n));
            }
            "objects" | "grants" | "check" | "explain" | "effective" | "who-can" | "access" => {
                let grant = self.create_owned_server(prepared.n).await;
                prepared.set("{type}", "server");
                prepared.set("{id}", if area == "grants" { grant } else { format!("t{}", prepared.n) });
            }
            "agents" | "jobs" => self.prepare_node(area, &mut prepared).await,
            "apps" => self.prepare_app(&mut prepared).await,
            "access-requests" => return crate::access_requests::prepare(self, row, column, prepared).await,
            "homes" => return crate::homes::prepare(&self.api, prepared).await,
            "ceilings" => return crate::ceilings::prepare(&self.api, row, prepared).await,
            "access-reviews" => return crate::access_reviews::prepare(self, row, prepared).await,
            "integrations" => return integrations::prepare(self, row, USERNAMES[column], prepared).await,
            // Only an integration has tables, so an integration stands in for the administrator.
            "comparisons" | "sync" if column == ADMIN => {
                prepared.secret =
                    Some(integrations::create_in_fixture(self, &format!("i{}", prepared.n)).await);
            }
            "modules" => {
                crate::modules::register(&self.api).await;
                prepared.set("{name}", "idle");
                prepared.set("{*path}", "things");
            }
            "catalog" if row.method == "DELETE" => self.prepare_spare_namespace(&mut prepared).await,
            "catalog" => prepared.set("{namespace}", "minecraft"),
            "decisions" => prepared.set("{id}", decision_log::record_one(&self.api).await),
            "assets" => prepared.set("{file}", "icon.svg"),
            "log" => prepared.set("{*tile}", "0/000.p/1"),
            "projections" if row.method == "POST" => self.prepare_projection(path, &mut prepared).await,
            "operations" if path.contains("{id}") => {
                let id = self.running_backup().await;
                prepared.set("{id}", id);
            }
            "scim" => self.prepare_scim(path, &mut prepared).await,
            _ => {}
        }
        self.with_query_and_body(row, prepared).await
    }

    async fn with_query_and_body(&self, row: &RouteRule, mut prepared: PreparedRequest) -> PreparedRequest {
        let path = row.path.trim_start_matches("/api/v1");
        prepared.query = match path {
            "/history/diff" => format!("?from={}", self.api.head()),
            "/access-changes" => "?permission=core.user.read".to_owned(),
            "/history/periods" => "?from=0&permission=core.user.read".to_owned(),
            "/log/proof" => "?offset=1".to_owned(),
            _ => String::new(),
        };
        prepared.body = match path {
            "/application-draft" => Some(json!({"name": "Docs", "types": [{"name": "page"}]})),
            "/invitation-draft" => Some(json!({"text": "Jo Doe <jo@example.org>"})),
            "/changes" => Some(json!({"changes": [
                {"user": {"external_id": "u-17"}},
                {"object": {"type": "folder", "external_id": "acme", "owner": "u-17"}},
            ]})),
            "/demo/session" => Some(json!({"username": "ada"})),
            _ => self.body(row, prepared.n).await,
        };
        prepared
    }

    async fn prepare_role(&self, prepared: &mut PreparedRequest) {
        let slug = format!("r{}", prepared.n);
        let role = json!({"slug": slug, "scope": "both", "permissions": ["minecraft.server.read"]});
        self.api.admin("POST", "/roles", role).await.ok(201);
        prepared.set("{id}", slug);
    }

    async fn prepare_spare_namespace(&self, prepared: &mut PreparedRequest) {
        let key = "typo.thing.read";
        let object_type = json!({"name": "thnig", "read": key, "create": key, "manage": key});
        let catalog = json!({"permissions": [{"key": key}], "object_types": [object_type]});
        self.api.admin("PUT", "/catalog/typo", catalog).await.ok(200);
        prepared.set("{namespace}", "typo");
        prepared.set("{type}", "thnig");
    }

    async fn prepare_node(&self, area: &str, prepared: &mut PreparedRequest) {
        let node = format!("n{}", prepared.n);
        if area == "agents" {
            prepared.set("{id}", agents::enroll(&self.api, &node).await);
            return;
        }
        self.create_owned_server(prepared.n).await;
        let job = agents::queue_job(&self.api, &node, &format!("server:t{}", prepared.n)).await;
        prepared.set("{id}", job);
    }

    async fn prepare_app(&self, prepared: &mut PreparedRequest) {
        let version = apps::deploy_twice(&self.api, &format!("acme/a{}", prepared.n)).await;
        prepared.set("{tenant}", "acme");
        prepared.set("{app}", format!("a{}", prepared.n));
        for name in ["{version}", "{from}", "{to}"] {
            prepared.set(name, &version);
        }
    }

    /// Returns the request with the caller's credential.
    pub(crate) fn call(&self, row: &RouteRule, prepared: &PreparedRequest, column: usize) -> Call<'_> {
        let call = self.anonymous_call(row, prepared);
        match prepared.secret.as_ref().filter(|_| self.secrets[column].is_some() && column <= ADMIN) {
            Some(secret) => call.by(secret),
            None => match &self.secrets[column] {
                Some(secret) => call.by(secret),
                None => call,
            },
        }
    }

    /// Returns the request without a credential.
    pub(crate) fn anonymous_call(&self, row: &RouteRule, prepared: &PreparedRequest) -> Call<'_> {
        let call = self.api.call(row.method, &prepared.path(row)).header("if-match", "*");
        let call = call.header("x-reason", "a test").header("host", "charter.example");
        match &prepared.body {
            Some(body) => call.json(body),
            None => call,
        }
    }

    /// Runs a request whose handler panics when it first reads the clock.
    pub(crate) async fn with_panicking_clock<T>(&self, request: impl Future<Output = T>) -> T {
        PANICKING.scope((), request).await
    }

    /// Starts a session of a user, and returns its secret and id.
    pub(crate) async fn new_session(&self, username: &str) -> (String, String) {
        self.ensure_password(username).await;
        start_session(&self.api, username).await
    }

    /// Sets the user's password to `PASSWORD` unless they have it already, because a change ends their sessions.
    async fn ensure_password(&self, username: &str) {
        let known = json!({"username": username, "password": PASSWORD});
        if self.api.call("POST", "/session").json(&known).send().await.status == 201 {
            return;
        }
        self.api.set_chosen_password(username).await;
    }

    /// Prepares a resource of the caller's own.
    async fn prepare_own(&self, row: &RouteRule, username: &str, prepared: &mut PreparedRequest) {
        if row.path.ends_with("/password") {
            self.ensure_password(username).await;
        }
        if row.path.contains("/sessions/") {
            prepared.set("{id}", self.new_session(username).await.1);
        }
        let user = self.api.id_of(username);
        if row.path.contains("/tokens/") {
            let issued = self.api.issue_token(user, user, None).await;
            prepared.set("{id}", issued.token);
            prepared.secret = row.path.ends_with("/renew").then(|| issued.secret.expose().to_owned());
        }
        if row.path.ends_with("/identity/confirm") {
            let identity = json!({"issuer": "https://id.example.org", "subject": format!("s{}", prepared.n)});
            self.api.admin("PUT", &format!("/users/{username}/identity"), identity).await.ok(200);
            prepared.secret = Some(self.new_session(username).await.0);
        }
        if (row.method, row.path) == ("POST", "/api/v1/user/me/tokens") {
            // A token can't issue another one.
            prepared.secret = Some(self.new_session(username).await.0);
        }
    }

    /// Creates an account in the state that the last part of the path requires.
    async fn prepare_account(&self, path: &str, prepared: &mut PreparedRequest) {
        if !path.contains("{id}") {
            return;
        }
        let api = &self.api;
        let user = format!("u{}", prepared.n);
        let kind = if path.contains("/tokens") { "service" } else { "person" };
        api.admin("POST", "/users", json!({"username": user, "kind": kind})).await.ok(201);
        let at = format!("/users/{user}");
        match path.rsplit('/').next().unwrap() {
            "reactivate" => drop(api.admin("POST", &format!("{at}/suspend"), Value::Null).await.ok(200)),
            "restore" => {
                api.admin("POST", &format!("{at}/schedule-deletion"), json!({})).await.ok(200);
            }
            "{token}" => {
                let issued = api.issue_token(api.id_of("ada"), api.id_of(&user), None).await;
                prepared.set("{token}", issued.token);
            }
            "{session}" => prepared.set("{session}", self.new_session(&user).await.1),
            "confirm" => {
                let identity =
                    json!({"issuer": "https://id.example.org", "subject": format!("s{}", prepared.n)});
                api.admin("PUT", &format!("{at}/identity"), identity).await.ok(200);
            }
            _ => {}
        }
        prepared.set("{id}", user);
    }

    /// Creates an account with a pending invitation, and returns the secret of its link.
    async fn invite(&self, n: usize) -> String {
        let created =
            self.api.admin("POST", "/invitations", json!({"username": format!("u{n}")})).await.ok(201);
        created.body["secret"].as_str().unwrap().to_owned()
    }

    /// Creates a group with a member, and returns its id.
    async fn create_group(&self, n: usize) -> String {
        self.api.user_without_token(&format!("u{n}")).await;
        let created = self.api.admin("POST", "/groups", json!({"slug": format!("g{n}")})).await.ok(201);
        self.api.admin("PUT", &format!("/groups/g{n}/members/u{n}"), Value::Null).await.ok(204);
        created.body["id"].as_str().unwrap().to_owned()
    }

    /// Creates a server that `olga` owns, and returns the id of a grant on it.
    pub(crate) async fn create_owned_server(&self, n: usize) -> String {
        let api = &self.api;
        let parent = &self.folder_of_servers;
        let server =
            json!({"type": "server", "name": "Mine", "external_id": format!("t{n}"), "parent": parent});
        api.admin("POST", "/objects", server).await.ok(201);
        if parent.is_none() {
            let olga = json!({"owner": "olga"});
            api.admin("POST", &format!("/objects/server/t{n}/transfer"), olga).await.ok(200);
        }
        api.grant("user:ada", &["minecraft.server.restart"], &format!("server:t{n}")).await
    }

    async fn prepare_scim(&self, path: &str, prepared: &mut PreparedRequest) {
        match path {
            "/scim/v2/ResourceTypes/{id}" => prepared.set("{id}", "User"),
            "/scim/v2/Schemas/{id}" => prepared.set("{id}", USER),
            "/scim/v2/Users/{id}" => {
                let id = self.api.user_without_token(&format!("u{}", prepared.n)).await;
                prepared.set("{id}", id);
            }
            "/scim/v2/Groups/{id}" => prepared.set("{id}", self.create_group(prepared.n).await),
            _ => {}
        }
    }

    /// Brings the projection into the state that the route requires.
    async fn prepare_projection(&mut self, path: &str, prepared: &mut PreparedRequest) {
        prepared.set("{name}", "groups");
        let switches = path.ends_with("/rollback");
        match path.rsplit('/').next().unwrap() {
            "rebuild" | "prune" => self.wait_until_idle().await,
            "switch" | "rollback" => {
                self.wait_until_idle().await;
                let body = json!({"switch": switches});
                self.api.admin("POST", "/projections/groups/rebuild", body).await.ok(202);
                self.wait_until_idle().await;
            }
            "skip" if self.stopped.is_none() => {
                self.wait_until_idle().await;
                self.api.admin("POST", "/groups", json!({"slug": "bad"})).await.ok(201);
                self.stopped = Some(self.api.head().get());
                let stopped = |one: &Value| one["name"] == "groups" && one["status"] == "stopped";
                self.wait_for_projections(|all| all.iter().any(stopped)).await;
            }
            _ => {}
        }
    }

    /// Waits until the projection follows the log and no operation works on it.
    async fn wait_until_idle(&self) {
        let idle = |one: &Value| one["operation"].is_null() && one["status"] == "following";
        self.wait_for_projections(|all| all.iter().any(|one| one["name"] == "groups" && idle(one))).await;
    }

    async fn wait_for_projections(&self, expected: impl Fn(&[Value]) -> bool) {
        let list = || async { self.api.admin("GET", "/projections", Value::Null).await.ok(200) };
        eventually("the projections", list, |reply| expected(reply.body["items"].as_array().unwrap())).await;
    }

    /// Returns the id of a running backup.
    async fn running_backup(&self) -> String {
        for _ in 0..5_000 {
            let all = self.api.admin("GET", "/operations", Value::Null).await.ok(200).body;
            let is_running = |one: &&Value| one["kind"] == "backup" && one["state"] == "running";
            if let Some(one) = all["items"].as_array().unwrap().iter().find(is_running) {
                return one["id"].as_str().unwrap().to_owned();
            }
            self.api.admin("POST", "/backups", Value::Null).await;
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        panic!("no backup starts")
    }

    /// Returns a body that the route accepts, or `None` if it takes no body.
    async fn body(&self, row: &RouteRule, n: usize) -> Option<Value> {
        let object = format!("server:t{n}");
        let check = json!({"permission": "minecraft.server.read", "object": object});
        let grant =
            json!({"subject": "user:nobody", "permissions": ["minecraft.server.read"], "scope": object});
        let route = (row.method, row.path.trim_start_matches("/api/v1"));
        Some(match route {
            ("GET" | "DELETE", _) => return None,
            (_, path) if path.starts_with("/access/") => authzen_body(path, n),
            (_, path) if path.starts_with("/apps/") => apps::body(path),
            (_, path) if path.starts_with("/scim/") => scim_body(row.method, path, n),
            (_, path) if path.contains("/invitations") || path.contains("/password") => {
                return self.link_body(path, n).await;
            }
            ("POST", "/setup") => {
                json!({"code": self.api.setup_code, "username": "eve", "password": PASSWORD})
            }
            ("POST", "/gateway/sign-in") => json!({"request": "none"}),
            ("POST", "/session/device") => json!({}),
            ("POST", "/session/device/token") => json!({"device_handle": "none"}),
            ("POST", "/session") => json!({"username": "ada", "password": PASSWORD}),
            ("POST", "/user/me/tokens") => json!({"name": "mine"}),
            ("POST", "/users") => {
                json!({"username": format!("new{n}"), "email": "new@example.org", "password": PASSWORD})
            }
            ("PATCH", "/users/{id}") => json!({"display_name": "Other", "email": "other@example.org"}),
            ("POST", "/users/{id}/schedule-deletion" | "/users/{id}/offboard" | "/map") => json!({}),
            ("POST", "/users/{id}/copy-access") => json!({"from": "olga"}),
            ("POST", "/users/{id}/credential-reset" | "/users/{id}/handover") => {
                json!({"password": "another good one"})
            }
            ("PUT", "/users/{id}/identity") => {
                json!({"issuer": "https://id.example.org", "subject": format!("s{n}")})
            }
            ("POST", "/users/{id}/tokens") => json!({"name": "its"}),
            (_, "/catalog" | "/catalog-document" | "/catalog/{namespace}") => catalog_file::body(row.method),
            ("POST", "/modules" | "/modules/{name}/upgrade") => json!({"path": "/charter-module-idle"}),
            ("POST", "/modules/{name}/uninstall") => {
                json!({"name": "idle", "policy_version": self.api.head()})
            }
            ("POST", "/agents") => json!({"name": format!("new{n}")}),
            ("POST", "/roles") => json!({"slug": format!("new{n}"), "scope": "both"}),
            ("POST", "/groups/{id}/members") => json!({"remove": [format!("u{n}")]}),
            ("POST", "/groups") => json!({"slug": format!("new{n}")}),
            ("PATCH", "/roles/{id}" | "/groups/{id}" | "/objects/{type}/{id}") => json!({"name": "Other"}),
            ("POST", "/objects") => json!({"type": "server", "name": "New"}),
            ("POST", "/objects/{type}/{id}/transfer") => json!({"owner": "ada"}),
            ("POST", "/objects/{type}/{id}/move") => json!({"parent": null}),
            ("POST", "/objects/{type}/{id}/inheritance") => json!({"inherits": false}),
            ("POST", "/grants") => grant,
            ("POST", "/grants/batch") => json!({"issue": [grant]}),
            ("POST", "/check" | "/explain" | "/who-can") => check,
            ("POST", "/check/batch" | "/check/batch/short") => json!({"checks": [check]}),
            ("POST", "/effective") => json!({"object": object}),
            ("POST", "/allowed-objects" | "/allowed-objects/short" | "/filter") => {
                json!({"permission": "minecraft.server.read", "type": "server"})
            }
            ("POST", "/commands/preview") => {
                json!({"method": "POST", "path": "/api/v1/groups", "body": {"slug": format!("new{n}")}})
            }
            ("POST", "/history/undo") => {
                let group = json!({"slug": format!("undone{n}")});
                self.api.admin("POST", "/groups", group).await.ok(201);
                json!({"offset": self.api.head()})
            }
            ("POST", "/projections/{name}/rebuild") => json!({"switch": true}),
            ("POST", "/projections/{name}/skip") => json!({"offset": self.stopped}),
            _ => return documented_body(row),
        })
    }

    /// Returns the body for a route about invitations or passwords.
    async fn link_body(&self, path: &str, n: usize) -> Option<Value> {
        Some(match path {
            "/user/me/password" => json!({"current": PASSWORD, "new": "another good one"}),
            "/invitations" => json!({"username": format!("new{n}"), "email": format!("new{n}@example.org")}),
            "/invitations/oidc" => json!({"secret": self.invite(n).await}),
            "/invitations/accept" => json!({"secret": self.invite(n).await, "password": PASSWORD}),
            "/password/forgotten" => json!({"username": format!("u{n}")}),
            "/password/reset" => {
                let user = format!("u{n}");
                let address = format!("u{n}@example.org");
                let new = json!({"username": user, "email": address, "password": PASSWORD});
                self.api.admin("POST", "/users", new).await.ok(201);
                let forgotten = json!({"username": user});
                self.api.call("POST", "/password/forgotten").json(&forgotten).send().await.ok(204);
                json!({"secret": self.mailer.link_secret_for(&address).await, "password": "another good one"})
            }
            _ => return None,
        })
    }
}

/// Issues a token that expires at `end`.
async fn issue_expiring_token(api: &Api, user: UserId, end: Timestamp) -> String {
    let new = NewToken { user, name: "ends".parse().unwrap(), expires_at: Some(end), permissions: None };
    let issued =
        api.control.accounts().issue_token(Caller::of(user), new, RequestMeta::new(Via::Cli)).await.unwrap();
    issued.secret.expose().to_owned()
}

/// Starts a session, and returns its secret and id.
async fn start_session(api: &Api, username: &str) -> (String, String) {
    let body = json!({"username": username, "password": PASSWORD});
    let begun = api.call("POST", "/session").json(&body).send().await.ok(201).body;
    (begun["secret"].as_str().unwrap().to_owned(), begun["session"].as_str().unwrap().to_owned())
}
