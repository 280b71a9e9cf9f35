//! An installation that records decisions, with a clock that stands still unless a test moves it.

use crate::support::Api;
use charter_control::{Clock, Config};
use charter_events::Timestamp;
use serde_json::{Value, json};
use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

pub(super) const HOUR: u32 = 3_600;
pub(super) const DAY: u32 = 24 * HOUR;
pub(super) const READ: &str = "minecraft.server.read";
pub(super) const RESTART: &str = "minecraft.server.restart";
pub(super) const MANAGE: &str = "minecraft.server.manage";

#[derive(Default)]
pub(super) struct ManualClock(AtomicU32);

impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        Timestamp::default().plus_seconds(1_780_000_000 + self.0.load(Ordering::SeqCst))
    }
}

pub(super) fn recording(clock: &Arc<ManualClock>) -> Config {
    Config::default().with(|config| {
        config.engine.clock = clock.clone();
        config.decision_log.days = 90;
        config.housekeeping_every = std::time::Duration::from_secs(3_600);
    })
}

pub(super) struct Site {
    pub(super) api: Api,
    clock: Arc<ManualClock>,
}

impl Site {
    pub(super) async fn new() -> Self {
        Self::with(|_| {}).await
    }

    pub(super) async fn with(change: impl FnOnce(&mut Config)) -> Self {
        let clock = Arc::default();
        Self::of(Api::populated_with(recording(&clock).with(change)).await, clock).await
    }

    /// The administrator gets a token, because their session would end as the days pass.
    pub(super) async fn of(mut api: Api, clock: Arc<ManualClock>) -> Self {
        api.admin = api.token(api.id_of("ada"), None).await;
        Self { api, clock }
    }

    pub(super) async fn pass(&self, seconds: u32) {
        self.clock.0.fetch_add(seconds, Ordering::SeqCst);
        self.api.control.decision_log().flush().await.unwrap();
    }

    pub(super) async fn get(&self, path: &str) -> Value {
        self.api.admin("GET", path, Value::Null).await.ok(200).body
    }

    /// Returns the id of what is created.
    pub(super) async fn create(&self, path: &str, body: Value) -> String {
        self.api.admin("POST", path, body).await.ok(201).body["id"].as_str().unwrap().to_owned()
    }

    pub(super) async fn check(&self, user: &str, permission: &str, object: &str) -> bool {
        let question = json!({"user": user, "permission": permission, "object": object});
        self.api.admin("POST", "/check", question).await.ok(200).body["allowed"] == true
    }

    /// Returns the items of all pages. The path has a query.
    pub(super) async fn all(&self, path: &str) -> Vec<Value> {
        let mut items = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = self.get(&format!("{path}{cursor}")).await;
            items.extend(page["items"].as_array().unwrap().iter().cloned());
            let Some(next) = page["next"].as_str() else { return items };
            cursor = format!("&cursor={next}");
        }
    }

    pub(super) async fn why(&self, row: &Value) -> Value {
        self.get(&format!("/decisions/{}", row["id"].as_str().unwrap())).await
    }

    /// Returns the recorded requests that a change would refuse.
    pub(super) async fn refused(&self, caller: &str, change: &Value) -> Value {
        let mut preview = self.api.by(caller, "POST", "/commands/preview", change.clone()).await.ok(200).body;
        preview["summary"]["refused_requests"].take()
    }

    /// Makes a change that is described as for a preview.
    pub(super) async fn apply(&self, change: &Value) {
        let path = change["path"].as_str().unwrap().strip_prefix("/api/v1").unwrap();
        let mut call = self.api.call(change["method"].as_str().unwrap(), path).by(&self.api.admin);
        call = call.header("if-match", change["if_match"].as_str().unwrap_or("*"));
        if let Some(body) = change.get("body") {
            call = call.json(body);
        }
        let reply = call.send().await;
        assert!(reply.status < 300, "{change}: {}", reply.text);
    }

    pub(super) async fn fix(&self, finding: &Value) {
        let steps = finding["fix"].as_array().unwrap();
        assert!(!steps.is_empty(), "{finding}");
        for step in steps {
            self.apply(step).await;
        }
    }
}

pub(super) fn revocation(grant: impl std::fmt::Display) -> Value {
    json!({"method": "DELETE", "path": format!("/api/v1/grants/{grant}")})
}
