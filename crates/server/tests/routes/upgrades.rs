//! What an operator sees of a new server while it builds its tables beside an older server.

use crate::support::{Api, Reply};
use charter_control::Config;
use charter_policy::Policy;
use charter_store::MemoryStore;
use charter_tables::{AUDIT_HISTORY, ApplyError, Changes, Projection, RecordedEvent, Spec};
use charter_test_installation::{Installation, Options, eventually};
use serde_json::{Value, json};
use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

/// A later version of the history. Its build waits at an offset until the test lets it continue.
struct LaterHistory {
    spec: &'static Spec,
    allowed_offset: AtomicU64,
}

impl Projection for LaterHistory {
    fn spec(&self) -> &'static Spec {
        self.spec
    }

    fn apply(&self, _: &Policy, recorded: RecordedEvent<'_>, _: &mut Changes) -> Result<(), ApplyError> {
        while recorded.stored.offset.get() > self.allowed_offset.load(Ordering::SeqCst) {
            std::thread::sleep(Duration::from_millis(5));
        }
        Ok(())
    }
}

struct Upgrade {
    old: Api,
    new: Installation,
    history: &'static LaterHistory,
}

impl Upgrade {
    async fn begin() -> Self {
        let old = Api::new().await;
        for number in 0..50 {
            old.admin("POST", "/groups", json!({"slug": format!("g{number}")})).await.ok(201);
        }
        let spec = Box::leak(Box::new(Spec { version: AUDIT_HISTORY.version + 1, ..AUDIT_HISTORY }));
        let history: &'static LaterHistory =
            Box::leak(Box::new(LaterHistory { spec, allowed_offset: AtomicU64::new(0) }));
        let config = Config::default().with(|config| {
            config.projector.projections = vec![history];
            config.projector.tables_batch_events_max = 1;
            config.projector.tables_poll_every = Duration::from_millis(20);
            config.engine.lease_renew_every = Duration::from_millis(20);
        });
        let store = MemoryStore::clone(&old.store);
        let mut new = Installation::start(Options { store, config, ..Options::default() }).await;
        new.admin.clone_from(&old.admin);
        let upgrade = Self { old, new, history };
        let has_begun = |operation: &Value| operation["target"] == "audit_history/2";
        eventually("the build begins", || upgrade.newest_operation(), has_begun).await;
        upgrade
    }

    /// The old server answers, so the progress must be in the store.
    async fn newest_operation(&self) -> Value {
        self.old.admin("GET", "/operations", Value::Null).await.ok(200).body["items"][0].clone()
    }

    fn finish_build(&self) {
        self.history.allowed_offset.store(u64::MAX, Ordering::SeqCst);
    }

    async fn wait_until_ready(&self) -> Reply {
        let is_ready = |reply: &Reply| reply.body["status"] == "ready";
        eventually("the new server is ready", || self.new.call("GET", "/readyz").send(), is_ready).await
    }
}

/// The runtime would wait for the build's thread for ever.
impl Drop for Upgrade {
    fn drop(&mut self) {
        self.finish_build();
    }
}

#[tokio::test]
async fn new_server_shows_the_time_left_and_is_ready_once_its_tables_are_built() {
    let upgrade = Upgrade::begin().await;
    upgrade.new.call("GET", "/readyz").send().await.refused(503, "tables_not_built");
    upgrade.old.call("GET", "/readyz").send().await.ok(200);

    let advance = || async {
        upgrade.history.allowed_offset.fetch_add(1, Ordering::SeqCst);
        tokio::time::sleep(Duration::from_millis(50)).await;
        upgrade.newest_operation().await
    };
    let filling = eventually("there is an estimate", advance, |it: &Value| it["seconds_left"].is_u64()).await;
    assert_eq!(filling["detail"], "filling its tables");
    assert!(filling["done"].as_u64() < filling["total"].as_u64(), "{filling}");

    upgrade.finish_build();
    upgrade.wait_until_ready().await;
    let waiting = upgrade.newest_operation().await;
    assert!(waiting["state"] == "running" && waiting["seconds_left"].is_null(), "{waiting}");
    upgrade.old.admin("GET", "/audit", Value::Null).await.ok(200);
}

#[tokio::test]
async fn new_server_takes_traffic_without_its_tables_when_no_older_server_is_left() {
    let upgrade = Upgrade::begin().await;

    upgrade.old.control.clone().shutdown().await;

    let ready = upgrade.wait_until_ready().await;
    assert_eq!(ready.body["degraded"], json!(["the tables of projection `audit_history` are not built yet"]));
    upgrade.new.admin("GET", "/groups?q=g1", Value::Null).await.ok(200);
}
