//! The stream equals the log, whichever server publishes and however often it restarts.

use crate::support::*;
use async_nats::jetstream::stream::{DiscardPolicy, RetentionPolicy, StorageType};
use charter_bus_nats::{Publisher, connect_later, stream_name, subjects};
use charter_store::{LogStore, MemoryStore};
use charter_test_services::{Nats, NatsSettings};
use std::{sync::Arc, time::Duration};
use tokio::sync::watch;

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_equals_the_log() {
    let nats = Nats::start().unwrap();
    let store = log_of(1_000).await;
    let bus = bus(&nats.url()).await;

    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    until_last(&nats.url(), 1_000).await;
    running.append(&store, 7).await;
    until_last(&nats.url(), 1_007).await;

    assert_stream_is(&nats.url(), &store).await;
    assert!(running.alarms.lock().unwrap().is_empty());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_is_stored_in_files_and_denies_deletion() {
    let nats = Nats::start().unwrap();
    let store = log_of(3).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 3).await;

    let stream = stream(&nats.url()).await;
    let config = &stream.cached_info().config;
    assert_eq!(config.name, stream_name(LOG));
    assert_eq!(config.subjects, [subjects(LOG)]);
    assert_eq!((config.storage, config.retention), (StorageType::File, RetentionPolicy::Limits));
    assert_eq!(config.discard, DiscardPolicy::Old);
    assert!(config.deny_delete && config.deny_purge);
    assert_eq!((config.max_messages, config.max_bytes, config.max_age), (-1, -1, Duration::ZERO));
    assert_eq!(config.duplicate_window, Duration::from_millis(100));
    assert_eq!(stream.cached_info().state.first_sequence, 1);
    assert!(stream.delete_message(2).await.is_err());
    assert!(stream.purge().await.is_err());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn restarted_publisher_continues_after_the_last_message() {
    let nats = Nats::start().unwrap();
    let store = log_of(100).await;
    let bus = bus(&nats.url()).await;
    let first = RunningPublisher::start(&bus, &store, publisher_options()).await;
    until_last(&nats.url(), 100).await;
    first.stop().await;
    append(&store, 300).await;

    let second = RunningPublisher::start(&bus, &store, publisher_options()).await;
    until_last(&nats.url(), 400).await;

    assert_stream_is(&nats.url(), &store).await;
    second.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn second_server_takes_over_publishing() {
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    let first = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 10).await;
    // The clone represents another server on the same store.
    let second = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    first.stop().await;

    second.append(&store, 10).await;
    until_last(&nats.url(), 20).await;

    assert_stream_is(&nats.url(), &store).await;
    second.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn two_leading_publishers_do_no_harm() {
    let nats = Nats::start().unwrap();
    // Two separate stores with the same log: each grants its own leadership.
    let stores = [log_of(0).await, log_of(0).await];
    let buses = [bus(&nats.url()).await, bus(&nats.url()).await];
    let running = [
        RunningPublisher::start(&buses[0], &stores[0], publisher_options()).await,
        RunningPublisher::start(&buses[1], &stores[1], publisher_options()).await,
    ];

    for _ in 0..20 {
        for (running, store) in running.iter().zip(&stores) {
            running.append(store, 100).await;
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    until_last(&nats.url(), 2_000).await;

    assert_eq!(events_of(&stores[0]).await, events_of(&stores[1]).await);
    assert_stream_is(&nats.url(), &stores[0]).await;
    for running in running {
        assert!(running.alarms.lock().unwrap().is_empty());
        running.stop().await;
    }
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn events_are_published_once_nats_is_reachable() {
    let folder = tempfile::tempdir().unwrap();
    let nats = Nats::start_in(folder.path(), None).unwrap();
    let url = nats.url();
    let store = log_of(50).await;
    nats.stop().unwrap();
    let bus = connect_later(&config(&url)).await.unwrap();
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    running.append(&store, 50).await;
    assert!(!bus.is_connected());

    nats.restart().unwrap();
    until_last(&url, 100).await;

    assert_stream_is(&url, &store).await;
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn prepare_creates_the_stream_and_publishes_nothing() {
    let nats = Nats::start().unwrap();
    let store = log_of(5).await;
    let (_versions, versions) = watch::channel(store.head().await.unwrap().offset);
    let publisher = Publisher::new(bus(&nats.url()).await, Arc::new(store), LOG, versions);

    publisher.prepare().await.unwrap();
    publisher.prepare().await.unwrap();

    assert_eq!(stream(&nats.url()).await.cached_info().state.messages, 0);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn changed_stream_settings_are_reset() {
    let nats = Nats::start().unwrap();
    let store = log_of(20).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 20).await;

    let admin = admin(&nats.url()).await;
    let mut edited = stream(&nats.url()).await.cached_info().config.clone();
    edited.max_age = Duration::from_secs(3_600);
    edited.max_messages = 1_000;
    edited.description = Some("mine".into());
    admin.update_stream(edited).await.unwrap();
    until("the limits are gone", || async {
        let config = stream(&nats.url()).await.cached_info().config.clone();
        config.max_age.is_zero() && config.max_messages == -1
    })
    .await;

    // Settings that don't affect messages are left to the operator.
    assert_eq!(stream(&nats.url()).await.cached_info().config.description.as_deref(), Some("mine"));
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn changed_stream_settings_are_reset_under_load() {
    let nats = Nats::start().unwrap();
    let store = log_of(20).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 20).await;
    let mut edited = stream(&nats.url()).await.cached_info().config.clone();
    edited.max_age = Duration::from_secs(3_600);
    admin(&nats.url()).await.update_stream(edited).await.unwrap();

    let set_back = async {
        while !stream(&nats.url()).await.cached_info().config.max_age.is_zero() {
            // Events come more often than an idle stream is checked.
            running.append(&store, 1).await;
            tokio::time::sleep(publisher_options().look_every / 4).await;
        }
    };
    tokio::time::timeout(TIMEOUT, set_back).await.unwrap();
    until_last(&nats.url(), store.head().await.unwrap().offset.get()).await;

    assert_stream_is(&nats.url(), &store).await;
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn existing_stream_gets_the_required_settings() {
    let nats = Nats::start().unwrap();
    let store = log_of(20).await;
    let stream_config = async_nats::jetstream::stream::Config {
        name: stream_name(LOG),
        subjects: vec![subjects(LOG)],
        max_age: Duration::from_secs(60),
        ..Default::default()
    };
    admin(&nats.url()).await.create_stream(stream_config).await.unwrap();

    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 20).await;

    let config = stream(&nats.url()).await.cached_info().config.clone();
    assert!(config.deny_delete && config.deny_purge && config.max_age.is_zero());
    assert_stream_is(&nats.url(), &store).await;
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_with_unchangeable_wrong_settings_is_rejected() {
    let config = || async_nats::jetstream::stream::Config {
        name: stream_name(LOG),
        subjects: vec![subjects(LOG)],
        ..Default::default()
    };
    for (stream_config, why) in [
        (
            async_nats::jetstream::stream::Config { retention: RetentionPolicy::WorkQueue, ..config() },
            "its retention is not `limits`",
        ),
        (
            async_nats::jetstream::stream::Config { name: "OTHER".into(), ..config() },
            "another stream has subjects",
        ),
    ] {
        let nats = Nats::start_with(NatsSettings::default()).unwrap();
        admin(&nats.url()).await.create_stream(stream_config).await.unwrap();
        let (_versions, versions) = watch::channel(offset(1));
        let store = MemoryStore::new(LOG);
        let publisher = Publisher::new(bus(&nats.url()).await, Arc::new(store), LOG, versions);

        let error = publisher.prepare().await.unwrap_err();

        assert!(!error.is_unreachable());
        assert!(error.to_string().contains(why), "{error}");
    }
}
