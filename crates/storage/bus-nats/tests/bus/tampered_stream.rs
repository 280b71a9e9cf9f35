//! Invalid messages on the stream are ignored: only the source decides which events are right.

use crate::{
    reading::{consumer_returns_to_the_stream, empty_source, stream_with},
    support::*,
};
use charter_bus_nats::{Consumer, ConsumerError, ConsumerOptions, EventSource, stream_name, subject};
use charter_events::{Hash, Offset, StoredEvent};
use charter_store::{BoxError, Fault, FaultKind};
use charter_test_services::Nats;
use std::{sync::Arc, time::Duration};

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_of_another_history_is_ignored() {
    let nats = Nats::start().unwrap();
    let ours = log_of(20).await;
    let theirs = log_of(20).await;
    append_named(&ours, 20, "Ours").await;
    append_named(&theirs, 10, "Theirs").await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &theirs, publisher_options()).await;
    until_last(&nats.url(), 30).await;

    for start in [21, 25, 30] {
        let position = after(&ours, start).await;
        let mut consumer = Consumer::new(&bus, position, Source::of(&ours)).with_options(consumer_options());
        assert_eq!(read_to(&mut consumer, 40).await, events_of(&ours).await[start..]);
        assert!(!consumer.from_stream() && consumer.stream_faults() >= 1);
        assert!(consumer.last_error().is_some() && consumer.disconnected_for().is_some());
    }
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn fork_is_found_when_the_stream_is_silent() {
    let nats = Nats::start().unwrap();
    let bus = bus(&nats.url()).await;
    for ours_longer_by in [0, 10] {
        let ours = log_of(20).await;
        let theirs = log_of(20).await;
        append_named(&ours, 10 + ours_longer_by, "Ours").await;
        append_named(&theirs, 10, "Theirs").await;
        let running = RunningPublisher::start(&bus, &theirs, publisher_options()).await;
        until_last(&nats.url(), 30).await;
        running.stop().await;

        // At offset 20 both histories are still equal.
        let options = ConsumerOptions { silence_max: Duration::from_millis(200), ..consumer_options() };
        let mut consumer =
            Consumer::new(&bus, after(&ours, 20).await, Source::of(&ours)).with_options(options);
        assert_eq!(until_failed(&mut consumer).await, ConsumerError::Fork { offset: offset(30) });
    }
}

/// Reads until the consumer fails, and checks that it keeps failing.
async fn until_failed(consumer: &mut Consumer) -> ConsumerError {
    let reading = async {
        loop {
            if let Err(error) = consumer.next_batch().await {
                return error;
            }
        }
    };
    let error = tokio::time::timeout(TIMEOUT, reading).await.expect("the consumer never failed");
    assert_eq!(consumer.next_batch().await.unwrap_err(), error);
    error
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn history_confirmed_by_the_source_is_a_fork() {
    let nats = Nats::start().unwrap();
    let ours = log_of(20).await;
    let theirs = log_of(20).await;
    append_named(&ours, 10, "Ours").await;
    append_named(&theirs, 10, "Theirs").await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &theirs, publisher_options()).await;
    until_last(&nats.url(), 30).await;

    for read in [30, 25, 21] {
        let position = after(&ours, read).await;
        let mut consumer =
            Consumer::new(&bus, position, Source::of(&theirs)).with_options(consumer_options());
        let error = until_failed(&mut consumer).await;
        assert_eq!(error, ConsumerError::Fork { offset: position.offset });
        assert_eq!(consumer.position(), position);
    }
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn changed_event_is_read_from_the_source() {
    let store = log_of(10).await;
    let events = events_of(&store).await;
    let altered = |change: &dyn Fn(&mut StoredEvent)| {
        let mut events = events.clone();
        change(&mut events[6]);
        events
    };
    for altered in [
        altered(&|e| e.payload = e.payload.to_ascii_lowercase()),
        altered(&|e| e.command.reason = Some("another".into())),
        altered(&|e| e.hash = Hash::ZERO),
        altered(&|e| e.prev_hash = Hash::ZERO),
        altered(&|e| e.command_index = 9),
    ] {
        let nats = Nats::start().unwrap();
        stream_with(&nats.url(), &altered).await;
        let mut consumer = Consumer::new(&bus(&nats.url()).await, start(), Source::of(&store))
            .with_options(consumer_options());
        assert_eq!(read_to(&mut consumer, 10).await, events);
        assert_eq!(consumer.stream_faults(), 1);

        // Without a source, the changed event is not accepted.
        let mut consumer = Consumer::new(&bus(&nats.url()).await, start(), empty_source().await)
            .with_options(consumer_options());
        assert_eq!(read_to(&mut consumer, 6).await, events[..6]);
        assert!(tokio::time::timeout(Duration::from_secs(1), consumer.next_batch()).await.is_err());
    }
}

/// A source with a changed event.
struct TamperedSource(Vec<StoredEvent>);

#[async_trait::async_trait]
impl EventSource for TamperedSource {
    async fn events_after(&self, offset: Offset, _: usize) -> Result<Vec<StoredEvent>, BoxError> {
        Ok(self.0.iter().filter(|event| event.offset > offset).cloned().collect())
    }
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn changed_event_in_the_source_ends_reading() {
    let nats = Nats::start().unwrap();
    let store = log_of(10).await;
    let mut events = events_of(&store).await;
    events[6].command.reason = Some("another".into());
    stream_with(&nats.url(), &events[..5]).await;

    let options = ConsumerOptions { silence_max: Duration::from_millis(200), ..consumer_options() };
    let source = Arc::new(TamperedSource(events));
    let mut consumer = Consumer::new(&bus(&nats.url()).await, start(), source).with_options(options);
    let error = until_failed(&mut consumer).await;

    assert_eq!(error, ConsumerError::Damaged(Fault::new(offset(7), FaultKind::HashMismatch)));
    assert_eq!(consumer.position(), after(&store, 6).await);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn invalid_message_is_skipped_until_the_stream_is_recreated() {
    let nats = Nats::start().unwrap();
    let store = log_of(5).await;
    let bus = bus(&nats.url()).await;
    let running = RunningPublisher::start(&bus, &store, publisher_options()).await;
    let mut consumer = Consumer::new(&bus, start(), Source::of(&store)).with_options(consumer_options());
    let mut read = read_to(&mut consumer, 5).await;

    let admin = admin(&nats.url()).await;
    admin.publish(subject(LOG, "grant.issued"), "hello".into()).await.unwrap().await.unwrap();
    running.append(&store, 5).await;
    read.extend(read_to(&mut consumer, 10).await);
    assert!(!consumer.from_stream() && consumer.stream_faults() >= 1);
    assert!(consumer.last_error().is_some_and(|error| error.contains("message 6 is not an event")));
    until("the alarm", || async { !running.alarms.lock().unwrap().is_empty() }).await;

    admin.delete_stream(stream_name(LOG)).await.unwrap();
    until_last(&nats.url(), 10).await;
    consumer_returns_to_the_stream(&running, &store, &mut consumer, &mut read).await;
    assert_eq!(read, events_of(&store).await);
    assert!(consumer.last_error().is_none() && consumer.disconnected_for().is_none());
    running.stop().await;
}
