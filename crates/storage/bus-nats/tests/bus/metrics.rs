//! The metrics of publishers and consumers.

use crate::support::*;
use async_nats::jetstream::stream::Config;
use charter_bus_nats::{Consumer, connect_later, stream_name, subject};
use charter_store::{ServerStore, Task};
use charter_test_services::Nats;
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};

fn value(handle: &PrometheusHandle, name: &str) -> Option<f64> {
    let text = handle.render();
    let line = text.lines().find(|line| line.split(' ').next() == Some(name))?;
    line.split(' ').next_back()?.parse().ok()
}

async fn until_value(handle: &PrometheusHandle, name: &str, expected: f64) {
    until(name, || async { value(handle, name) == Some(expected) }).await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn publish_lag_grows_while_nats_is_down() {
    // All tasks of a test run on one thread, so the local recorder is enough.
    let recorder = PrometheusBuilder::new().build_recorder();
    let handle = recorder.handle();
    let _local = metrics::set_default_local_recorder(&recorder);
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 10).await;
    until_value(&handle, "charter_publish_lag_events", 0.0).await;
    until_value(&handle, "charter_publisher_leads", 1.0).await;

    nats.kill().unwrap();
    running.append(&store, 90).await;
    until_value(&handle, "charter_publish_lag_events", 90.0).await;
    assert!(value(&handle, "charter_publish_lag_seconds").unwrap() > 0.0);

    nats.restart().unwrap();
    until_value(&handle, "charter_publish_lag_events", 0.0).await;
    until_value(&handle, "charter_publish_lag_seconds", 0.0).await;
    assert_eq!(value(&handle, "charter_published_events_total"), Some(100.0));
    assert_eq!(value(&handle, "charter_stream_forked"), Some(0.0));
    running.stop().await;
    until_value(&handle, "charter_publisher_leads", 0.0).await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn lag_before_the_first_connection_is_unknown() {
    let recorder = PrometheusBuilder::new().build_recorder();
    let handle = recorder.handle();
    let _local = metrics::set_default_local_recorder(&recorder);
    let folder = tempfile::tempdir().unwrap();
    let nats = Nats::start_in(folder.path(), None).unwrap();
    let url = nats.url();
    let store = log_of(500).await;
    nats.stop().unwrap();
    let running =
        RunningPublisher::start(&connect_later(&config(&url)).await.unwrap(), &store, publisher_options())
            .await;

    until_value(&handle, "charter_publisher_leads", 1.0).await;
    running.append(&store, 7).await;
    assert!(value(&handle, "charter_publish_lag_events").unwrap().is_nan());
    assert!(value(&handle, "charter_publish_lag_seconds").unwrap().is_nan());

    nats.restart().unwrap();
    until_last(&url, 507).await;
    until_value(&handle, "charter_publish_lag_events", 0.0).await;
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn fork_and_gap_are_recorded() {
    let recorder = PrometheusBuilder::new().build_recorder();
    let handle = recorder.handle();
    let _local = metrics::set_default_local_recorder(&recorder);
    let nats = Nats::start().unwrap();
    let ours = log_of(0).await;
    let theirs = log_of(0).await;
    append_named(&ours, 10, "Ours").await;
    append_named(&theirs, 10, "Theirs").await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &theirs, publisher_options()).await;
    until_last(&nats.url(), 10).await;
    running.stop().await;

    let running = RunningPublisher::start(&bus, &ours, publisher_options()).await;
    until_value(&handle, "charter_stream_forked", 1.0).await;
    until_value(&handle, "charter_publish_lag_events", 10.0).await;
    admin(&nats.url()).await.delete_stream(stream_name(LOG)).await.unwrap();
    until_value(&handle, "charter_stream_forked", 0.0).await;
    running.stop().await;

    // These events are in the source only.
    let mut consumer = Consumer::new(&bus, after(&ours, 10).await, Source::of(&ours)).with_options(
        charter_bus_nats::ConsumerOptions {
            silence_max: std::time::Duration::from_millis(200),
            ..consumer_options()
        },
    );
    append_named(&ours, 5, "Ours").await;
    read_to(&mut consumer, 15).await;
    until_value(&handle, "charter_follower_gaps_total", 1.0).await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn server_that_does_not_lead_reports_the_lag_and_a_hole() {
    let recorder = PrometheusBuilder::new().build_recorder();
    let handle = recorder.handle();
    let _local = metrics::set_default_local_recorder(&recorder);
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    // Given a leader that publishes nothing
    let stuck = store.acquire_leadership(Task::Publish).await.unwrap().unwrap();
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_value(&handle, "charter_publish_lag_events", 10.0).await;
    until("the lag has an age", || async { value(&handle, "charter_publish_lag_seconds") > Some(0.0) }).await;
    assert_eq!(value(&handle, "charter_publisher_leads"), Some(0.0));

    // And a stream that has lost four messages, and kept their numbers
    let config = Config {
        name: stream_name(LOG),
        subjects: vec![subject(LOG, ">")],
        first_sequence: Some(5),
        ..Config::default()
    };
    admin(&nats.url()).await.create_stream(config).await.unwrap();
    until_value(&handle, "charter_publish_lag_events", 6.0).await;
    until_value(&handle, "charter_stream_missing_events", 4.0).await;

    nats.kill().unwrap();
    let is_unknown = || async { value(&handle, "charter_publish_lag_events").is_some_and(f64::is_nan) };
    until("the lag is not known", is_unknown).await;
    nats.restart().unwrap();

    // The leader reports the hole too, until the stream is deleted.
    drop(stuck);
    until_last(&nats.url(), 10).await;
    until_value(&handle, "charter_publish_lag_events", 0.0).await;
    assert_eq!(value(&handle, "charter_stream_missing_events"), Some(4.0));
    admin(&nats.url()).await.delete_stream(stream_name(LOG)).await.unwrap();
    until_value(&handle, "charter_stream_missing_events", 0.0).await;
    running.stop().await;
}
