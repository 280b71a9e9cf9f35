//! An installation with an application and a clock that the test sets, and a consumer of its feed.

use crate::support::{Api, Reply};
use charter_control::{Clock, Config};
use charter_events::Timestamp;
use charter_http::dto::{AccessFeedChange, AccessFeedPage, AccessFeedRow};
use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

pub(super) const READ: &str = "docs.doc.read";
pub(super) const DOCUMENTS: &str = "permission=docs.doc.read&type=doc";

/// Returns the time so many seconds after the test began.
pub(super) fn second(number: u32) -> Timestamp {
    Timestamp::from_micros(1_780_000_000_000_000).unwrap().plus_seconds(number)
}

#[derive(Default)]
struct SetClock(AtomicU32);

impl Clock for SetClock {
    fn now(&self) -> Timestamp {
        second(self.0.load(Ordering::SeqCst))
    }
}

/// The application `docs` has the users `alice` and `bob`, the group `team`, and `doc:plan` in its folder `eu`. It also
/// acts for the group `staff`, with `kim`.
pub(super) struct Site {
    pub(super) api: Api,
    pub(super) token: String,
    clock: Arc<SetClock>,
}

impl Site {
    pub(super) async fn new() -> Self {
        let clock = Arc::new(SetClock::default());
        let api =
            Api::populated_with(Config::default().with(|config| config.engine.clock = clock.clone())).await;
        api.user_without_token("kim").await;
        api.admin("PATCH", "/users/kim", json!({"external_id": "kim"})).await.ok(200);
        api.admin("POST", "/groups", json!({"slug": "staff"})).await.ok(201);
        api.admin("PUT", "/groups/staff/members/kim", Value::Null).await.ok(204);
        let keys = ["read", "create", "manage"]
            .map(|it| json!({"key": format!("docs.doc.{it}"), "object_types": ["doc"]}));
        let doc =
            json!({"name": "doc", "read": READ, "create": "docs.doc.create", "manage": "docs.doc.manage"});
        let catalog = json!({"permissions": keys, "object_types": [doc]});
        let new = json!({"name": "docs", "folder": "docs", "catalog": catalog, "acts_for": ["staff"]});
        let created = api.admin("POST", "/integrations", new).await.ok(201);
        let site = Self { token: created.body["secret"].as_str().unwrap().to_owned(), api, clock };
        site.apply(json!([
            {"user": {"external_id": "alice"}},
            {"user": {"external_id": "bob"}},
            {"group": {"slug": "team"}},
            {"object": {"type": "folder", "external_id": "eu", "parent": "folder:docs"}},
            {"object": {"type": "doc", "external_id": "plan", "parent": "folder:eu"}},
        ]))
        .await;
        site
    }

    pub(super) fn set_clock(&self, seconds: u32) {
        self.clock.0.store(seconds, Ordering::SeqCst);
    }

    /// Sends a request as the application.
    pub(super) async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.api.by(&self.token, method, path, body).await
    }

    pub(super) async fn apply(&self, changes: Value) {
        self.send("POST", "/changes", json!({"changes": changes})).await.ok(200);
    }

    /// Grants reading `doc:plan` on further terms, and returns the id of the grant.
    pub(super) async fn share(&self, subject: &str, mut terms: Value) -> String {
        terms["subject"] = json!(subject);
        terms["permissions"] = json!([READ]);
        terms["scope"] = json!("doc:plan");
        self.send("POST", "/grants", terms).await.ok(201).body["id"].as_str().unwrap().to_owned()
    }

    /// Returns a consumer that will begin with the present state.
    pub(super) fn consumer(&self, secret: &str, query: &str) -> Consumer<'_> {
        Consumer { api: &self.api, secret: secret.to_owned(), query: query.to_owned(), cursor: None }
    }

    /// Returns a consumer that has begun now.
    pub(super) async fn follow_as(&self, secret: &str, query: &str) -> Consumer<'_> {
        let mut consumer = self.consumer(secret, &format!("{query}&start=now"));
        let first = consumer.page().await;
        assert!(first.caught_up && !first.reset && first.changes.is_empty(), "{first:?}");
        consumer
    }

    /// Lets the application follow its documents from now on.
    pub(super) async fn follow(&self) -> Consumer<'_> {
        self.follow_as(&self.token, DOCUMENTS).await
    }
}

pub(super) struct Consumer<'a> {
    api: &'a Api,
    pub(super) secret: String,
    pub(super) query: String,
    pub(super) cursor: Option<String>,
}

impl Consumer<'_> {
    pub(super) async fn ask(&self) -> Reply {
        let cursor = self.cursor.as_ref().map(|cursor| format!("&cursor={cursor}")).unwrap_or_default();
        self.api
            .by(&self.secret, "GET", &format!("/access-changes?{}{cursor}", self.query), Value::Null)
            .await
    }

    pub(super) async fn page(&mut self) -> AccessFeedPage {
        let page: AccessFeedPage = serde_json::from_value(self.ask().await.ok(200).body).unwrap();
        self.cursor = Some(page.cursor.clone());
        page
    }

    /// Reads until it has caught up.
    pub(super) async fn changes(&mut self) -> Vec<AccessFeedChange> {
        let mut changes = Vec::new();
        loop {
            let page = self.page().await;
            changes.extend(page.changes);
            if page.caught_up {
                return changes;
            }
        }
    }

    pub(super) async fn lines(&mut self) -> Vec<String> {
        lines(&self.changes().await)
    }
}

/// Writes each row like `-alice plan: grant.revoked`. A user without a name is `?`.
pub(super) fn lines(changes: &[AccessFeedChange]) -> Vec<String> {
    let mut lines = Vec::new();
    for change in changes {
        let cause = change.cause.event.clone().unwrap_or_else(|| format!("{:?}", change.cause.kind));
        let line = |sign: char, row: &AccessFeedRow| {
            let user = row.user.as_deref().unwrap_or("?");
            format!("{sign}{user} {}: {cause}", row.object.as_deref().unwrap_or("global"))
        };
        lines.extend(change.lost.iter().map(|row| line('-', row)));
        lines.extend(change.gained.iter().map(|row| line('+', row)));
    }
    lines
}
