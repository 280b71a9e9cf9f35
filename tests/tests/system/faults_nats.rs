//! An event stream that is missing at the first start, has a foreign message, or shares its NATS. Afterwards it equals
//! the log, event for event. `faults` has the outages.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_test_services::Nats;
use charter_tests::{DatabaseKind, Fleet, Installation, Load, Log, Stream, eventually};

const CALLERS: usize = 8;
const WAIT_SECONDS_MAX: u64 = 60;

/// Starts a separate NATS server, and two servers that publish to it.
async fn two_servers() -> (Nats, Fleet) {
    let nats = Nats::start().unwrap();
    let installation = Installation::new(DatabaseKind::Postgres).unwrap().with_nats(nats.url());
    let fleet = Fleet::start(installation, 2).await.unwrap();
    (nats, fleet)
}

/// Runs some commands until all are acknowledged.
async fn run_commands(fleet: &Fleet, name: &str) -> Load {
    let load = fleet.load(name);
    Load::join(load.start(CALLERS, 10)).await.unwrap();
    load
}

async fn stream_of(fleet: &Fleet, nats: &Nats) -> Stream {
    let log = Log::read(&fleet.admin(0).unwrap(), 0).await.unwrap();
    Stream::connect(&nats.url(), log.id).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn servers_started_without_nats_publish_once_it_is_up() {
    let nats = Nats::start().unwrap();
    nats.stop().unwrap();
    let installation = Installation::new(DatabaseKind::Postgres).unwrap().with_nats(nats.url());
    let fleet = Fleet::start(installation, 2).await.unwrap();
    let load = run_commands(&fleet, "w").await;

    nats.restart().unwrap();

    fleet.check_consistency_with_stream(&load, &nats.url()).await.unwrap();
    fleet.stop_and_verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn foreign_message_is_a_fork_until_the_stream_is_deleted() {
    let (nats, fleet) = two_servers().await;
    let before = run_commands(&fleet, "a").await;
    fleet.check_consistency_with_stream(&before, &nats.url()).await.unwrap();
    let stream = stream_of(&fleet, &nats).await;

    stream.publish_foreign("group.created", "{}").await.unwrap();
    let load = run_commands(&fleet, "b").await;
    let is_forked = async || {
        let Some(publisher) = fleet.publisher().await else { return false };
        let Ok(admin) = fleet.admin(publisher) else { return false };
        admin.get("/readyz").await.is_ok_and(|ready| {
            ready.status == 200 && ready.body["degraded"].to_string().contains("stream_forked")
        })
    };
    eventually("the fork is reported", WAIT_SECONDS_MAX, is_forked).await.unwrap();
    stream.delete().await.unwrap();

    for number in 0..2 {
        fleet.server(number).unwrap().wait_for_readiness(true, WAIT_SECONDS_MAX).await.unwrap();
    }
    fleet.check_consistency_with_stream(&load, &nats.url()).await.unwrap();
    fleet.stop_and_verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn two_installations_on_one_nats_have_separate_streams() {
    let nats = Nats::start().unwrap();
    let mut fleets = Vec::new();
    for _ in 0..2 {
        let installation = Installation::new(DatabaseKind::Postgres).unwrap().with_nats(nats.url());
        fleets.push(Fleet::start(installation, 1).await.unwrap());
    }
    for fleet in &fleets {
        let load = run_commands(fleet, "x").await;
        fleet.check_consistency_with_stream(&load, &nats.url()).await.unwrap();
    }
    for fleet in fleets {
        fleet.stop_and_verify().unwrap();
    }
}
