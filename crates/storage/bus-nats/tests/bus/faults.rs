//! The NATS server crashes, returns with fewer messages, or holds another history.

use crate::support::*;
use charter_bus_nats::{BusError, Fork, Publisher, PublisherOptions, stream_name};
use charter_store::LogStore;
use charter_test_services::Nats;
use std::{path::Path, sync::Arc, time::Duration};
use tokio::sync::watch;

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn publishing_resumes_after_the_server_is_killed() {
    let nats = Nats::start().unwrap();
    let store = log_of(0).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    for round in 1..=3 {
        running.append(&store, 1_500).await;
        let some = (round - 1) * 1_500 + 50;
        until("some are stored", || async { last_sequence(&nats.url()).await >= some }).await;
        nats.kill().unwrap();
        nats.restart().unwrap();
    }
    until_last(&nats.url(), 4_500).await;

    assert_stream_is(&nats.url(), &store).await;
    assert!(running.alarms.lock().unwrap().is_empty());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn outage_longer_than_the_duplicate_window_loses_nothing() {
    let nats = Nats::start().unwrap();
    let store = log_of(0).await;
    let window = Duration::from_millis(200);
    let options = PublisherOptions { duplicate_window: window, ..publisher_options() };
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, options).await;
    for round in 1..=3_u64 {
        running.append(&store, 1_000).await;
        let some = (round - 1) * 1_000 + 10;
        until("some are stored", || async { last_sequence(&nats.url()).await >= some }).await;
        // Messages in flight are stored or not, and remain unacknowledged.
        nats.kill().unwrap();
        tokio::time::sleep(window * 2).await;
        nats.restart().unwrap();
        until_last(&nats.url(), round * 1_000).await;
    }

    assert_eq!(stream(&nats.url()).await.cached_info().config.duplicate_window, window);
    assert_stream_is(&nats.url(), &store).await;
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn deleted_stream_is_recreated_with_the_whole_log() {
    let nats = Nats::start().unwrap();
    let store = log_of(300).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 300).await;

    // While there is nothing to publish.
    admin(&nats.url()).await.delete_stream(stream_name(LOG)).await.unwrap();
    until_last(&nats.url(), 300).await;
    assert_stream_is(&nats.url(), &store).await;

    // While there is much to publish.
    running.append(&store, 2_000).await;
    admin(&nats.url()).await.delete_stream(stream_name(LOG)).await.unwrap();
    until_last(&nats.url(), 2_300).await;

    assert_stream_is(&nats.url(), &store).await;
    assert!(running.alarms.lock().unwrap().is_empty());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_restored_from_an_old_copy_is_completed() {
    let nats = Nats::start().unwrap();
    let store = log_of(200).await;
    let copy = tempfile::tempdir().unwrap();
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 200).await;
    nats.stop().unwrap();
    copy_folder(&nats.folder(), copy.path());
    nats.restart().unwrap();
    running.append(&store, 300).await;
    until_last(&nats.url(), 500).await;

    nats.kill().unwrap();
    std::fs::remove_dir_all(nats.folder()).unwrap();
    copy_folder(copy.path(), &nats.folder());
    nats.restart().unwrap();
    until_last(&nats.url(), 500).await;

    assert_stream_is(&nats.url(), &store).await;
    assert!(running.alarms.lock().unwrap().is_empty());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn fork_raises_an_alarm_and_stops_publishing() {
    let nats = Nats::start().unwrap();
    let theirs = log_of(40).await;
    let ours = log_of(40).await;
    append_named(&theirs, 60, "Theirs").await;
    append_named(&ours, 80, "Ours").await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &theirs, publisher_options()).await;
    until_last(&nats.url(), 100).await;
    running.stop().await;

    let running = RunningPublisher::start(&bus(&nats.url()).await, &ours, publisher_options()).await;
    until("the alarm", || async { !running.alarms.lock().unwrap().is_empty() }).await;
    running.append(&ours, 10).await;
    tokio::time::sleep(publisher_options().forked_look_every * 3).await;

    let expected = Fork {
        stream: stream_name(LOG),
        offset: offset(41),
        expected: Some(events_of(&ours).await[40].hash),
        found: Some(events_of(&theirs).await[40].hash),
    };
    assert_eq!(*running.alarms.lock().unwrap(), [Some(expected)]);
    assert_stream_is(&nats.url(), &theirs).await;

    // The operator deletes the wrong stream.
    admin(&nats.url()).await.delete_stream(stream_name(LOG)).await.unwrap();
    until_last(&nats.url(), 130).await;
    assert_stream_is(&nats.url(), &ours).await;
    assert_eq!(running.alarms.lock().unwrap().last(), Some(&None));
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_longer_than_the_log_is_a_fork() {
    let nats = Nats::start().unwrap();
    let newer = log_of(30).await;
    let older = log_of(30).await;
    append(&newer, 5).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &newer, publisher_options()).await;
    until_last(&nats.url(), 35).await;
    running.stop().await;

    let (_versions, versions) = watch::channel(older.head().await.unwrap().offset);
    let publisher = Publisher::new(bus(&nats.url()).await, Arc::new(older), LOG, versions);
    let error = publisher.prepare().await.unwrap_err();

    let found = Some(events_of(&newer).await[30].hash);
    let fork = Fork { stream: stream_name(LOG), offset: offset(31), expected: None, found };
    assert!(matches!(&error, BusError::Fork(found) if *found == fork), "{error}");
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn foreign_message_on_the_stream_is_a_fork() {
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 10).await;

    let subject = charter_bus_nats::subject(LOG, "grant.issued");
    admin(&nats.url()).await.publish(subject, "{}".into()).await.unwrap().await.unwrap();
    running.append(&store, 3).await;
    until("the alarm", || async { !running.alarms.lock().unwrap().is_empty() }).await;

    let alarms = running.alarms.lock().unwrap().clone();
    assert!(
        matches!(&alarms[..], [Some(Fork { offset, found: None, .. })] if offset.get() == 11),
        "{alarms:?}"
    );
    running.stop().await;

    // Messages in flight may have been stored after it. A new publisher finds the fork even so.
    let restarted = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until("the alarm", || async { !restarted.alarms.lock().unwrap().is_empty() }).await;
    assert_eq!(*restarted.alarms.lock().unwrap(), alarms);
    restarted.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn fork_is_found_after_a_store_outage() {
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    let options = PublisherOptions { lead_every: Duration::from_secs(600), ..publisher_options() };
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, options).await;
    until_last(&nats.url(), 10).await;
    let signal = |name| charter_test_services::signal(nats.pid().unwrap(), name).unwrap();

    // A foreign message, then ten of our own that are not acknowledged yet.
    let subject = charter_bus_nats::subject(LOG, "grant.issued");
    let admin = admin(&nats.url()).await;
    admin.publish(subject, "{}".into()).await.unwrap().await.unwrap();
    signal("STOP");
    running.append(&store, 10).await;
    tokio::time::sleep(Duration::from_millis(100)).await;
    append(&store, 1).await;
    store.hooks().set_unavailable(true);
    running.versions.send_replace(offset(21));
    tokio::time::sleep(Duration::from_millis(100)).await;
    signal("CONT");
    until_last(&nats.url(), 20).await;
    store.hooks().set_unavailable(false);

    until("the alarm", || async { !running.alarms.lock().unwrap().is_empty() }).await;
    let alarms = running.alarms.lock().unwrap().clone();
    assert!(matches!(&alarms[..], [Some(fork)] if fork.offset.get() == 11), "{alarms:?}");
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn two_histories_published_at_once_raise_an_alarm() {
    let nats = Nats::start().unwrap();
    let stores = [log_of(50).await, log_of(50).await];
    let running = [
        RunningPublisher::start(&bus(&nats.url()).await, &stores[0], publisher_options()).await,
        RunningPublisher::start(&bus(&nats.url()).await, &stores[1], publisher_options()).await,
    ];
    until_last(&nats.url(), 50).await;

    append_named(&stores[0], 500, "One").await;
    append_named(&stores[1], 500, "Other").await;
    for running in &running {
        running.versions.send_replace(offset(550));
    }

    // The slower publisher finds the other's first event. The faster one may find a later event first.
    until("an alarm at the first event that differs", || async {
        running.iter().any(|r| {
            let alarms = r.alarms.lock().unwrap();
            alarms.iter().flatten().any(|fork| fork.offset.get() == 51)
        })
    })
    .await;
    for running in running {
        running.stop().await;
    }
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn unavailable_store_is_retried() {
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 10).await;

    append(&store, 10).await;
    store.hooks().set_unavailable(true);
    running.versions.send_replace(offset(20));
    tokio::time::sleep(Duration::from_millis(500)).await;
    store.hooks().set_unavailable(false);
    until_last(&nats.url(), 20).await;

    assert_stream_is(&nats.url(), &store).await;
    running.stop().await;
}

fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_folder(&entry.path(), &to);
        } else {
            std::fs::copy(entry.path(), to).unwrap();
        }
    }
}
