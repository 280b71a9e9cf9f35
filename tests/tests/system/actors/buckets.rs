//! A node on a bucket that is slow, limits its writes, or lists in another order.

use super::node::{Answer, Node, Scraper, TIMEOUT_SECONDS};
use crate::deploy_cli::{
    fixture::Fixture,
    mock::{Fault, Mock, installation, open},
};
use charter_tests::eventually;
use futures_util::future::join_all;
use std::sync::{Arc, Mutex};
use tokio::task::JoinHandle;

struct Site {
    node: Node,
    metrics: Scraper,
    mock: Arc<Mutex<Mock>>,
    fixture: Fixture,
}

impl Site {
    async fn start(fault: Option<Fault>, flags: &str) -> Self {
        let (mock, address) = Mock::start(fault).await;
        let bucket = open(&address);
        let fixture =
            Fixture::start(installation(), address, bucket, None, tempfile::tempdir().unwrap()).await;
        fixture.deploy("--actor room=x.wasm").await.done();
        let metrics = Scraper::new();
        let node =
            Node::start(&fixture, &format!("--lease 2m --cache cache {} {flags}", metrics.flag())).await;
        Self { node, metrics, mock, fixture }
    }

    fn set_fault(&self, fault: Option<Fault>) {
        self.mock.lock().unwrap().fault = fault;
    }

    fn record_writes(&self) -> usize {
        self.mock.lock().unwrap().record_writes
    }

    fn send(&self, path: &'static str, body: &'static str) -> JoinHandle<Answer> {
        let client = self.node.client.clone();
        tokio::spawn(async move { client.post(path, body).await })
    }

    /// Sends a request, and waits until its handler has run.
    async fn run(&self, path: &'static str, body: &'static str) -> JoinHandle<Answer> {
        let before = self.metrics.value("events_total").await;
        let request = self.send(path, body);
        let has_run = async || self.metrics.value("events_total").await > before;
        eventually("the event has run", TIMEOUT_SECONDS, has_run).await.unwrap();
        request
    }

    /// Adds one to `room/a`, and waits until the bucket holds that write.
    async fn hold_write(&self) -> JoinHandle<Answer> {
        let before = self.record_writes();
        self.set_fault(Some(Fault::HoldsRecords));
        let request = self.send("room/a/add", "");
        eventually("the write arrives", TIMEOUT_SECONDS, async || self.record_writes() > before)
            .await
            .unwrap();
        request
    }

    async fn count(&self, name: &str) -> serde_json::Value {
        self.node.client.get(&format!("room/{name}/state")).await.done()["count"].take()
    }

    async fn restart(mut self) -> Self {
        self.node.signal("TERM");
        self.node.exit_code().await;
        self.node.restart();
        Self { node: self.node.ready(TIMEOUT_SECONDS).await, ..self }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn events_that_wait_are_stored_by_one_write_and_answered_after_it() {
    let site = Site::start(None, "").await;
    assert_eq!(site.count("a").await, 0);
    let writes_before = site.record_writes();
    let mut requests = vec![site.hold_write().await];

    // The snapshot that the first of these needs must not get lost behind the others.
    requests.push(site.run("room/a/sql", "CREATE TABLE t AS SELECT zeroblob(200000) AS b").await);
    for path in ["room/a/add", "room/a/alarm/9000000", "room/a/add", "room/a/state"] {
        requests.push(site.run(path, "").await);
    }
    site.node.client.get("room/a/trap").await.refused(500, "actor_failed");
    assert!(!requests.iter().any(JoinHandle::is_finished));
    site.set_fault(None);

    for request in requests {
        request.await.unwrap().done();
    }
    assert_eq!(site.record_writes() - writes_before, 2);
    let site = site.restart().await;
    assert_eq!(site.count("a").await, 3);
    assert_eq!(site.node.client.post("room/a/sql", "SELECT length(b) FROM t").await.done(), 200_000);
    assert_eq!(site.fixture.stored().bucket().list("alarms").await.unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn failed_write_is_called_repeatable_only_if_nothing_can_have_happened() {
    let site = Site::start(None, "").await;
    let client = &site.node.client;
    assert_eq!([site.count("a").await, site.count("b").await], [0, 0]);

    let first = site.hold_write().await;
    let read = site.run("room/a/state", "").await;
    let events_before = site.metrics.value("events_total").await;
    let call = site.send("room/a/call/room/b/state", "");
    site.set_fault(Some(Fault::ThrottlesRecords));
    first.await.unwrap().refused(503, "unavailable");
    read.await.unwrap().refused(503, "unavailable");
    call.await.unwrap().refused(502, "outcome_unknown");
    assert_eq!(site.metrics.value("events_total").await, events_before + 1, "the call has not left");
    assert_eq!(site.count("a").await, 0, "the node needs no new claim");
    assert_eq!(site.metrics.value(r#"writes_total{outcome="throttled"}"#).await, 1);

    site.set_fault(Some(Fault::FailsAndThrottlesRecords));
    client.get("room/a/add").await.refused(502, "outcome_unknown");
    site.set_fault(None);
    assert_eq!(site.count("a").await, 0);

    let never_answered = site.hold_write().await;
    let behind_it = site.run("room/a/add", "").await;
    never_answered.await.unwrap().refused(502, "outcome_unknown");
    behind_it.await.unwrap().refused(503, "unavailable");
    site.set_fault(None);
    assert_ne!(site.count("a").await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn actors_work_on_a_bucket_that_takes_one_write_a_second_for_a_key() {
    let site = Site::start(Some(Fault::OneWritePerSecond), "").await;

    for answer in join_all((0..26).map(|_| site.node.client.get("room/a/add"))).await {
        answer.done();
    }

    assert_eq!(site.count("a").await, 26);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn alarm_of_a_sleeping_actor_rings_although_listings_are_not_sorted() {
    let site = Site::start(Some(Fault::ListsBackwards), "--resident-actors 1").await;
    let app = site.fixture.stored();
    site.node.client.get("room/later/alarm/9000000").await.done();

    site.node.client.get("room/soon/alarm/3000").await.done();
    // This takes the only place in memory.
    site.count("later").await;

    let has_rung = async || app.bucket().list("alarms").await.unwrap().len() == 1;
    eventually("the alarm rings", TIMEOUT_SECONDS, has_rung).await.unwrap();
    assert_eq!(site.node.client.get("room/soon/state").await.done()["alarms"], 1);
}

#[tokio::test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn long_listing_gives_the_same_entries_in_any_order() {
    for fault in [None, Some(Fault::ListsBackwards)] {
        let (mock, address) = Mock::start(fault).await;
        mock.lock().unwrap().objects =
            (0..900).map(|number| (format!("/mock/a/{number:03}"), "".into())).collect();
        let bucket = open(&address);
        for end in [10, 700] {
            assert_eq!(bucket.list_before("a", &format!("{end:03}")).await.unwrap().len(), end, "{fault:?}");
        }
    }
}
