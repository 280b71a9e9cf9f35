//! A consumer reads every event once, in order, whatever the stream does.

use crate::support::*;
use async_nats::jetstream::stream::Config;
use charter_bus_nats::{Consumer, ConsumerOptions, stream_name, subject, subjects};
use charter_events::{EventJson, StoredEvent};
use charter_store::{LogStore, MemoryStore};
use charter_test_services::Nats;
use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

/// Creates a stream that starts at the first event's offset and holds these events unchanged.
pub(crate) async fn stream_with(url: &str, events: &[StoredEvent]) {
    let admin = admin(url).await;
    let first_sequence = events.first().map(|event| event.offset.get());
    let name = stream_name(LOG);
    let subjects = vec![subjects(LOG)];
    admin.create_stream(Config { name, subjects, first_sequence, ..Config::default() }).await.unwrap();
    for event in events {
        let body = serde_json::to_vec(&EventJson::new(event).unwrap()).unwrap();
        admin.publish(subject(LOG, &event.type_name), body.into()).await.unwrap().await.unwrap();
    }
}

/// A source without events, so that all events come from the stream.
pub(crate) async fn empty_source() -> Arc<Source> {
    Source::of(&log_of(0).await)
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn existing_and_new_events_are_read_in_order() {
    let nats = Nats::start().unwrap();
    let store = log_of(500).await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    let mut consumer = Consumer::new(&bus, start(), empty_source().await).with_options(consumer_options());

    let mut read = read_to(&mut consumer, 500).await;
    for _ in 0..20 {
        running.append(&store, 5).await;
        let last = store.head().await.unwrap().offset.get();
        read.extend(read_to(&mut consumer, last).await);
    }

    assert_eq!(read, events_of(&store).await);
    assert_eq!(consumer.gaps(), 0);
    assert!(consumer.from_stream());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn consumer_starts_after_its_position() {
    let nats = Nats::start().unwrap();
    let store = log_of(100).await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    for start in [1, 57, 99] {
        let position = after(&store, start).await;
        let mut consumer = Consumer::new(&bus, position, empty_source().await);
        assert_eq!(read_to(&mut consumer, 100).await, events_of(&store).await[start..]);
    }
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn cancelled_reads_lose_no_events() {
    let nats = Nats::start().unwrap();
    let store = log_of(300).await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    let mut consumer = Consumer::new(&bus, start(), empty_source().await).with_options(consumer_options());

    let mut read = Vec::new();
    let mut cancelled = 0;
    while read.len() < 300 {
        match tokio::time::timeout(Duration::from_micros(300), consumer.next_batch()).await {
            Ok(batch) => read.extend(batch.unwrap()),
            Err(_) => cancelled += 1,
        }
        if cancelled % 50 == 49 {
            // Long enough to create a consumer on the server.
            cancelled += 1;
            if let Ok(batch) = tokio::time::timeout(Duration::from_millis(100), consumer.next_batch()).await {
                read.extend(batch.unwrap());
            }
        }
    }

    assert!(cancelled > 0);
    assert_eq!(read, events_of(&store).await);
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn duplicate_messages_are_read_once() {
    let nats = Nats::start().unwrap();
    let store = log_of(40).await;
    let events = events_of(&store).await;
    // Each event twice, and the first half a third time at the end.
    let mut messages: Vec<StoredEvent> = events.iter().flat_map(|e| [e.clone(), e.clone()]).collect();
    messages.extend_from_slice(&events[..20]);
    stream_with(&nats.url(), &messages).await;

    let source = empty_source().await;
    let mut consumer =
        Consumer::new(&bus(&nats.url()).await, start(), source).with_options(consumer_options());

    assert_eq!(read_to(&mut consumer, 40).await, events);
    assert_eq!(consumer.gaps(), 0);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn deleted_messages_are_read_from_the_source() {
    let nats = Nats::start().unwrap();
    let store = log_of(500).await;
    let events = events_of(&store).await;
    stream_with(&nats.url(), &events).await;
    let stream = stream(&nats.url()).await;
    for lost in 101..=300 {
        stream.delete_message(lost).await.unwrap();
    }

    let mut consumer =
        Consumer::new(&bus(&nats.url()).await, start(), Source::of(&store)).with_options(consumer_options());

    assert_eq!(read_to(&mut consumer, 500).await, events);
    assert_eq!(consumer.gaps(), 1);
    assert!(consumer.position().hash == events[499].hash);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn events_before_the_stream_are_read_from_the_source() {
    let nats = Nats::start().unwrap();
    let store = log_of(300).await;
    let events = events_of(&store).await;
    stream_with(&nats.url(), &events[200..]).await;

    let source = Source::of(&store);
    let mut consumer =
        Consumer::new(&bus(&nats.url()).await, start(), source.clone()).with_options(consumer_options());
    let read = read_to(&mut consumer, 300).await;

    assert_eq!(read, events);
    assert_eq!(consumer.gaps(), 1);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn unavailable_source_is_retried() {
    let nats = Nats::start().unwrap();
    let store = log_of(60).await;
    let events = events_of(&store).await;
    stream_with(&nats.url(), &events[50..]).await;
    let source = Source::of(&store);
    source.unavailable.store(true, Ordering::SeqCst);
    let mut consumer =
        Consumer::new(&bus(&nats.url()).await, start(), source.clone()).with_options(consumer_options());

    assert!(tokio::time::timeout(Duration::from_secs(1), consumer.next_batch()).await.is_err());
    assert!(source.requests.load(Ordering::SeqCst) > 1);
    source.unavailable.store(false, Ordering::SeqCst);

    assert_eq!(read_to(&mut consumer, 60).await, events);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn source_is_read_while_nats_is_down() {
    let folder = tempfile::tempdir().unwrap();
    let nats = Nats::start_in(folder.path(), None).unwrap();
    let bus = bus(&nats.url()).await;
    let store = log_of(50).await;
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    let mut consumer = Consumer::new(&bus, start(), Source::of(&store)).with_options(consumer_options());
    let mut read = read_to(&mut consumer, 50).await;
    assert!(consumer.from_stream());

    nats.kill().unwrap();
    running.append(&store, 50).await;
    read.extend(read_to(&mut consumer, 100).await);
    assert!(!consumer.from_stream());

    nats.restart().unwrap();
    until_last(&nats.url(), 100).await;
    consumer_returns_to_the_stream(&running, &store, &mut consumer, &mut read).await;

    assert_eq!(read, events_of(&store).await);
    running.stop().await;
}

pub(crate) async fn consumer_returns_to_the_stream(
    running: &RunningPublisher,
    store: &MemoryStore,
    consumer: &mut Consumer,
    read: &mut Vec<StoredEvent>,
) {
    for _ in 0..200 {
        running.append(store, 1).await;
        let last = store.head().await.unwrap().offset.get();
        read.extend(read_to(consumer, last).await);
        if consumer.from_stream() {
            return;
        }
    }
    panic!("the stream is never read again");
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn missing_stream_does_not_block_reading() {
    let nats = Nats::start().unwrap();
    let store = log_of(80).await;
    let bus = bus(&nats.url()).await;
    let mut consumer = Consumer::new(&bus, start(), Source::of(&store)).with_options(consumer_options());
    let mut read = read_to(&mut consumer, 80).await;

    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    until_last(&nats.url(), 80).await;
    consumer_returns_to_the_stream(&running, &store, &mut consumer, &mut read).await;

    assert_eq!(read, events_of(&store).await);
    assert_eq!(consumer.gaps(), 0);
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn reading_continues_after_the_stream_is_recreated() {
    let nats = Nats::start().unwrap();
    let store = log_of(100).await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    let mut consumer = Consumer::new(&bus, start(), empty_source().await).with_options(consumer_options());
    let mut read = read_to(&mut consumer, 100).await;

    admin(&nats.url()).await.delete_stream(stream_name(LOG)).await.unwrap();
    running.append(&store, 100).await;
    read.extend(read_to(&mut consumer, 200).await);

    assert_eq!(read, events_of(&store).await);
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stuck_publisher_does_not_block_reading() {
    let nats = Nats::start().unwrap();
    let store = log_of(30).await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    let options = ConsumerOptions { silence_max: Duration::from_millis(300), ..consumer_options() };
    let mut consumer = Consumer::new(&bus, start(), Source::of(&store)).with_options(options);
    read_to(&mut consumer, 30).await;
    running.stop().await;

    append(&store, 120).await;
    read_to(&mut consumer, 150).await;

    assert_eq!(consumer.position(), after(&store, 150).await);
    assert_eq!(consumer.gaps(), 1);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn recreated_stream_is_read_without_the_source() {
    let nats = Nats::start().unwrap();
    let store = log_of(60).await;
    let events = events_of(&store).await;
    stream_with(&nats.url(), &events[50..]).await;
    let bus = bus(&nats.url()).await;
    let source = Source::of(&store);
    source.unavailable.store(true, Ordering::SeqCst);
    let mut consumer = Consumer::new(&bus, start(), source).with_options(consumer_options());
    assert!(tokio::time::timeout(Duration::from_millis(500), consumer.next_batch()).await.is_err());

    admin(&nats.url()).await.delete_stream(stream_name(LOG)).await.unwrap();
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;

    assert_eq!(read_to(&mut consumer, 60).await, events);
    assert!(consumer.from_stream());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn missing_stream_is_retried_with_growing_pauses() {
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    let source = Source::of(&store);
    let options = ConsumerOptions { reread_every: Duration::from_millis(20), ..consumer_options() };
    // There is no stream.
    let mut consumer = Consumer::new(&bus(&nats.url()).await, start(), source).with_options(options);
    read_to(&mut consumer, 10).await;
    let request_count = || async { api_requests(&nats.url()).await };
    let before = request_count().await;
    assert!(tokio::time::timeout(Duration::from_secs(3), consumer.next_batch()).await.is_err());

    // Without growing pauses there would be more than a thousand requests.
    let requests = request_count().await - before;
    assert!((1..=40).contains(&requests), "{requests}");
    assert!(consumer.last_error().is_some_and(|error| error.contains("can't be read")));
}

/// Returns the number of requests to JetStream's API.
async fn api_requests(url: &str) -> u64 {
    admin(url).await.query_account().await.unwrap().requests.total
}
