//! A cluster of three servers that keep every message three times.

use crate::support::*;
use async_nats::jetstream::{message::PublishMessage, stream::Config};
use charter_bus_nats::{Consumer, DecisionStream, NatsConfig, connect, message_id, stream_name, subject};
use charter_test_services::Nats;
use std::{path::Path, time::Duration};

/// How long a new cluster may take until it has all its members.
const FORMING_MAX: Duration = Duration::from_secs(30);
const CLUSTERS_MAX: usize = 3;

/// Starts a cluster of three servers. A server of NATS 2.10 that starts during the first election can stay outside it,
/// and no stream gets three replicas then. Such a cluster is replaced.
async fn cluster(program: Option<&Path>) -> Vec<Nats> {
    for _ in 0..CLUSTERS_MAX {
        let servers = Nats::start_cluster(program).unwrap();
        if tokio::time::timeout(FORMING_MAX, until_three_members(&servers[0].url())).await.is_ok() {
            return servers;
        }
    }
    panic!("none of {CLUSTERS_MAX} clusters got three members");
}

async fn until_three_members(url: &str) {
    let mut admin = admin(url).await;
    // A cluster does not answer before it has a leader.
    admin.set_timeout(Duration::from_secs(1));
    let probe = Config { name: "PROBE".to_owned(), num_replicas: 3, ..Config::default() };
    until("a stream gets three replicas", || async { admin.create_stream(probe.clone()).await.is_ok() })
        .await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn cluster_keeps_the_whole_log_when_servers_fail() {
    let servers = cluster(None).await;
    let config = three_replicas(&servers).await;
    let store = log_of(0).await;
    let bus = connect(&config).await.unwrap();
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    let mut consumer =
        Consumer::new(&bus, start(), Source::of(&log_of(0).await)).with_options(consumer_options());

    let mut read = Vec::new();
    for (round, server) in (1_u64..).zip(&servers) {
        running.append(&store, 500).await;
        let other = &servers[usize::try_from(round).unwrap() % 3].url();
        until("some are stored", || async { last_sequence(other).await > (round - 1) * 500 }).await;
        server.kill().unwrap();
        until_last(other, round * 500).await;
        read.extend(read_to(&mut consumer, round * 500).await);
        server.restart().unwrap();
    }

    assert_eq!(stream(&servers[0].url()).await.cached_info().config.num_replicas, 3);
    assert_stream_is(&servers[0].url(), &store).await;
    assert_eq!(read, events_of(&store).await);
    assert!(running.alarms.lock().unwrap().is_empty());
    running.stop().await;
}

/// Waits until the cluster has a leader, and returns the configuration for it.
async fn three_replicas(servers: &[Nats]) -> NatsConfig {
    let url = servers.iter().map(Nats::url).collect::<Vec<_>>().join(",");
    let config = NatsConfig { replicas: 3, ..config(&url) };
    until("the cluster has a leader", || async { connect(&config).await.is_ok() }).await;
    config
}

async fn publishing_survives_changes_of_leader(program: Option<&Path>) {
    let servers = cluster(program).await;
    let url = servers[0].url();
    let store = log_of(1).await;
    let bus = connect(&three_replicas(&servers).await).await.unwrap();
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    until_last(&url, 1).await;
    // What a change of leader causes only now and then: a message arrives before its turn, and is refused.
    let admin = admin(&url).await;
    let early = PublishMessage::build().message_id(message_id(LOG, offset(3))).expected_last_sequence(2);
    admin.send_publish(subject(LOG, "group.renamed"), early).await.unwrap().await.unwrap_err();

    for stored in [1, 501] {
        running.append(&store, 500).await;
        until("some are stored", || async { last_sequence(&url).await > stored }).await;
        until("the leader steps down", || async {
            let answer: Result<serde_json::Value, _> = admin
                .request(format!("STREAM.LEADER.STEPDOWN.{}", stream_name(LOG)), &serde_json::json!({}))
                .await;
            answer.is_ok_and(|answer| answer["success"] == true)
        })
        .await;
        until_last(&url, stored + 500).await;
    }

    running.append(&store, 1).await;
    until_last(&url, 1_002).await;
    assert_stream_is(&url, &store).await;
    assert!(running.alarms.lock().unwrap().is_empty());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn publishing_survives_changes_of_leader_on_the_newest_version() {
    publishing_survives_changes_of_leader(None).await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn publishing_survives_changes_of_leader_on_the_oldest_version() {
    charter_test_services::Tool::OLDEST_NATS.require().unwrap();
    let program = charter_test_services::installed("oldest-nats-server").unwrap();
    publishing_survives_changes_of_leader(Some(&program)).await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn replicas_of_an_existing_stream_are_raised_and_never_lowered() {
    let servers = cluster(None).await;
    let config = three_replicas(&servers).await;
    let url = servers[0].url();
    let store = log_of(0).await;
    for (events, replicas, expected) in [(1, 1, 1), (2, 3, 3), (3, 1, 3)] {
        let bus = connect(&NatsConfig { replicas, ..config.clone() }).await.unwrap();
        let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
        running.append(&store, 1).await;
        until_last(&url, events).await;
        until("it has its replicas", || async {
            let found = admin(&url).await.get_stream(stream_name(LOG)).await;
            found.is_ok_and(|stream| stream.cached_info().config.num_replicas == expected)
        })
        .await;
        running.stop().await;
    }
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn replicas_of_the_streams_of_heads_and_decisions_are_raised_too() {
    let servers = cluster(None).await;
    let config = three_replicas(&servers).await;
    let admin = admin(&servers[0].url()).await;
    for replicas in [1, 3] {
        let bus = connect(&NatsConfig { replicas, ..config.clone() }).await.unwrap();
        let decisions = DecisionStream::new(bus.clone(), LOG, 1 << 20);
        until("a head is stored", || async { bus.publish_head(LOG, "head".to_owned()).await.is_ok() }).await;
        until("a decision is stored", || async { decisions.publish(b"{}".to_vec()).await.is_ok() }).await;
        for kind in ["HEADS", "DECISIONS"] {
            until("the stream has its replicas", || async {
                let found = admin.get_stream(format!("CHARTER_{kind}_{}", LOG.as_uuid().simple())).await;
                found.is_ok_and(|stream| stream.cached_info().config.num_replicas == replicas)
            })
            .await;
        }
    }
}
