//! Two nodes and one bucket under deploys, rollbacks, kills, pauses and outages, while clients keep sending requests.
//!
//! A round has each kind of step once, in a random order. `CHARTER_TEST_STORM_ROUNDS` and `CHARTER_TEST_STORM_SEED`
//! choose another storm. A seed repeats the steps, and not the moments at which they hit.

mod clients;
mod forgeries;
mod history;
mod judge;
mod steps;

use super::node::{Node, TIMEOUT_SECONDS};
use crate::deploy_cli::{closed::EMPTY_COMPONENT, fixture::Fixture, proxy::proxy_to};
use charter_events::Actor;
use charter_test_services::{Proxy, S3};
use charter_testkit::Rng;
use charter_tests::eventually;
use clients::Clients;
use history::{BROKEN_BUILD, Change, Report};
use judge::Judge;
use serde_json::json;
use std::{
    collections::BTreeMap,
    fs,
    sync::{Arc, atomic::Ordering::SeqCst},
};
use steps::{STEPS, STEPS_WITH_PROXIES, Storm, rule};
use tokio::task::JoinSet;

const CLIENTS_PER_NODE: usize = 4;
/// Each storm has to see these, or it has not tested them.
const REQUIRED: [&str; 14] = [
    "request: ran",
    "request: ran because it existed",
    "request: ran for a user",
    "request: ran with a listed name",
    "request: internal_class",
    "request: no_such_actor",
    "request: unauthenticated",
    "request: forbidden",
    "request: no answer",
    "deploy: switched",
    "deploy: conflict",
    "deploy: unknown",
    "rollback: switched",
    "rollback: reopens",
];
const REQUIRED_WITH_PROXIES: [&str; 3] =
    ["request: unavailable", "deploy: bucket_unavailable", "event: completed by the system"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SeaweedFS: make test SUITE=deploys"]
async fn every_answer_belongs_to_one_version_on_s3() {
    let s3 = S3::start().unwrap();
    let proxies = vec![proxy_to(&s3).await, proxy_to(&s3).await];
    let fixture = Fixture::on_s3(&s3).await;
    let server_port = fixture.proxy.as_ref().unwrap().port();
    let buckets = [0, 1].map(|node| {
        fixture.address.replace(&format!(":{server_port}"), &format!(":{}", proxies[node].port()))
    });
    run(fixture, buckets, proxies).await;
}

/// A folder has no outages here, because nothing can stand between it and its users.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn every_answer_belongs_to_one_version_on_a_folder() {
    let fixture = Fixture::on_folder().await;
    let buckets = [fixture.address.clone(), fixture.address.clone()];
    run(fixture, buckets, Vec::new()).await;
}

fn setting(name: &str) -> u64 {
    std::env::var(name).map_or(1, |number| number.parse().expect(name))
}

async fn run(fixture: Fixture, buckets: [String; 2], proxies: Vec<Proxy>) {
    let seed = setting("CHARTER_TEST_STORM_SEED");
    let has_proxies = !proxies.is_empty();
    let mut storm = start(fixture, buckets, proxies, seed).await;
    let mut tasks = JoinSet::new();
    for number in 0..2 * CLIENTS_PER_NODE {
        let clients = Arc::clone(&storm.clients);
        tasks.spawn(async move { clients.run(number % 2, Rng::part(seed, 1, number as u64)).await });
    }
    for round in 0..setting("CHARTER_TEST_STORM_ROUNDS") {
        let mut steps: Vec<_> =
            STEPS.iter().chain(STEPS_WITH_PROXIES.iter().filter(|_| has_proxies)).collect();
        while !steps.is_empty() {
            let step = *steps.swap_remove(storm.rng.below(steps.len()));
            println!("seed {seed}, round {round}: {step:?}");
            storm.run(step).await;
        }
    }
    storm.insist(rule("room", "open")).await;
    storm.settle().await;
    storm.clients.stop.store(true, SeqCst);
    tasks.join_all().await;

    let counts = judge(&storm).await;
    println!("seed {seed}: {counts:#?}");
    for kind in REQUIRED.iter().chain(REQUIRED_WITH_PROXIES.iter().filter(|_| has_proxies)) {
        assert!(counts.contains_key(*kind), "the storm had no `{kind}`");
    }
}

async fn start(fixture: Fixture, buckets: [String; 2], proxies: Vec<Proxy>, seed: u64) -> Storm {
    let mut probe = fs::read(fixture.path("x.wasm")).unwrap();
    let digit = probe.windows(10).position(|bytes| bytes == b"BUILD-0000").unwrap() + 9;
    for (build, name) in (0..BROKEN_BUILD).zip(b'0'..) {
        probe[digit] = name;
        fixture.write(&format!("{build}.wasm"), &probe);
    }
    fixture.write(&format!("{BROKEN_BUILD}.wasm"), EMPTY_COMPONENT);
    let services = [fixture.service("permitted").await, fixture.service("other").await];
    let tokens = services.map(|(service, _)| service.secret().unwrap().to_owned());
    let grant = json!({"subject": "user:permitted", "scope": "global", "permissions": ["core.user.read"]});
    fixture.admin().post("/api/v1/grants", &grant).await.unwrap().expect(201).unwrap();
    let flags = |node| format!("--name {node} --lease 3s --server {}", fixture.admin().url());
    let nodes = [0, 1].map(|node| Node::spawn(&fixture, &buckets[node], &flags(node)));
    let clients = Arc::new(Clients::new(nodes.each_ref().map(|node| node.client.clone()), tokens));
    let (attempts, floors) = Default::default();
    let storm = Storm { nodes, proxies, clients, rng: Rng::new(seed), attempts, floors, victim: 1, fixture };
    storm.insist(Change::Deploy { build: Some(0), rule: None }).await;
    // This creates the counters, on the node that is the first victim.
    storm.clients.read_all().await;
    storm
}

/// Returns how often each kind of outcome occurred.
async fn judge(storm: &Storm) -> BTreeMap<String, usize> {
    let fixture = &storm.fixture;
    let attempts = storm.attempts.take();
    storm.clients.read_all().await;
    let switches = history::replay(fixture, &attempts).await;
    let last = (Some(switches.last().unwrap().version.id.clone()), switches.len() as u64);
    let have_converged = async || {
        let heartbeats = fixture.stored().heartbeats().await.unwrap();
        let states = heartbeats.iter().map(|(_, heartbeat, _)| {
            (heartbeat.version.as_ref().map(ToString::to_string), heartbeat.sequence)
        });
        states.eq([last.clone(), last.clone()])
    };
    eventually("only two nodes are left, at the last version", TIMEOUT_SECONDS, have_converged)
        .await
        .unwrap();

    let exchanges = storm.clients.exchanges.lock().unwrap().clone();
    let judge = Judge { switches: &switches, floors: &storm.floors };
    let mut counts = judge.check(&exchanges, &storm.nodes[0].client).await;
    for attempt in &attempts {
        let verb = if matches!(attempt.change, Change::Deploy { .. }) { "deploy" } else { "rollback" };
        let outcome = match attempt.report {
            Report::Switched { .. } => "switched",
            Report::Refused(code) => code,
            Report::Unknown => "unknown",
        };
        *counts.entry(format!("{verb}: {outcome}")).or_default() += 1;
    }
    for event in fixture.recorded().await {
        let who = match (event.actor, event.switch.requested_by) {
            (_, None) => "of another tool",
            (Actor::System, _) => "completed by the system",
            _ => "of the user",
        };
        *counts.entry(format!("event: {who}")).or_default() += 1;
    }
    counts
}
