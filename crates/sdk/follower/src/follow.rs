//! Follows the log, over NATS while it is reachable and otherwise over HTTP. Failures are retried with growing pauses;
//! only a permanent error ends it. Owns the choice of the connection. Must not know what events mean.

use crate::{
    error::{FollowerError, StoppedError},
    event_source::HttpSource,
    head_check,
    replica::Replica,
    status::Source,
};
use charter_backoff::Backoff;
use charter_bus_nats::{Bus, Consumer, ConsumerOptions, NatsConfig, Position, connect};
use charter_events::Head;
use std::{
    pin::pin,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};

/// How long to wait for NATS at the start before the log is followed over HTTP.
const NATS_FIRST: Duration = Duration::from_secs(2);
/// How often pages are requested if the server refuses a stream.
const POLL_EVERY: Duration = Duration::from_millis(500);
/// How many pages are requested before a stream is tried again.
const POLLS: usize = 40;
/// After this many consecutive checks that found events missing from the stream, the stream counts as unreachable.
const STALLED_CHECKS_MAX: u32 = 3;
/// How often the state of the stream is checked.
const STREAM_CHECK_EVERY: Duration = Duration::from_secs(1);
/// A stream that can't be read for this long counts as unreachable.
const STREAM_DOWN_MAX: Duration = Duration::from_secs(3);
/// After this long without an error, the pauses between retries start again.
const STABLE_AFTER: Duration = Duration::from_secs(5);

/// Follows the log and checks the server's head, until the follower stops.
pub(crate) async fn run(replica: &Arc<Replica>) {
    let following = async {
        match &replica.config.nats {
            None => over_http(replica).await,
            Some(nats) => over_nats(replica, nats).await,
        }
    };
    tokio::select! {
        // The reason is already logged and in the status.
        stopped = following => drop(stopped),
        () = head_check::run(replica) => {}
    }
}

/// Follows the log over HTTP, until the follower stops.
async fn over_http(replica: &Arc<Replica>) -> StoppedError {
    let mut backoff = Backoff::new(replica.config.retry_first, replica.config.retry_max);
    loop {
        match stream(replica, &mut backoff).await {
            Ok(()) => replica.set_error("the server ended the stream".to_owned()),
            Err(FollowerError::Stopped(stopped)) => return stopped,
            Err(error) => replica.set_error(error.to_string()),
        }
        sleep(backoff.next_random_pause()).await;
    }
}

/// Follows one event stream until it ends. Missing events are read as pages first, which works even if no stream can be
/// opened.
async fn stream(replica: &Arc<Replica>, backoff: &mut Backoff) -> Result<(), FollowerError> {
    replica.check(replica.config.request_timeout).await?;
    let mut stream = match replica.api.stream(replica.fold_head().offset).await {
        Ok(stream) => stream,
        Err(refusal @ FollowerError::Refused { .. }) => {
            replica.set_error(refusal.to_string());
            poll(replica).await?;
            return Err(refusal);
        }
        Err(error) => return Err(error),
    };
    while let Some(events) = stream.next().await? {
        replica.set_connected(Source::Http);
        replica.record_contact();
        backoff.reset();
        replica.feed_stream(&events).await?;
    }
    Ok(())
}

/// Reads pages for a while, if the server has no capacity for another stream.
async fn poll(replica: &Replica) -> Result<(), FollowerError> {
    for _ in 0..POLLS {
        replica.catch_up(None).await?;
        sleep(POLL_EVERY).await;
    }
    Ok(())
}

/// Follows the stream on NATS while it can be read, and the log over HTTP otherwise.
async fn over_nats(replica: &Arc<Replica>, nats: &NatsConfig) -> StoppedError {
    let mut backoff = Backoff::new(replica.config.retry_first, replica.config.retry_max);
    let mut nats_timeout = NATS_FIRST;
    let mut pause = Duration::ZERO;
    loop {
        let (bus, mut consumer) = {
            let mut opening = pin!(open(replica, nats, &mut backoff, pause));
            match timeout(nats_timeout, &mut opening).await {
                Ok(opened) => opened,
                Err(_) => tokio::select! {
                    opened = &mut opening => opened,
                    stopped = over_http(replica) => return stopped,
                },
            }
        };
        match consume(replica, &bus, &mut consumer, &mut backoff).await {
            FollowerError::Stopped(stopped) => return stopped,
            error => {
                replica.set_stream_error(Some(error.to_string()));
                replica.set_error(error.to_string());
            }
        }
        nats_timeout = Duration::ZERO;
        pause = backoff.next_random_pause();
    }
}

/// Opens the stream at the current position after a pause, and retries until that succeeds.
async fn open(
    replica: &Arc<Replica>,
    nats: &NatsConfig,
    backoff: &mut Backoff,
    pause: Duration,
) -> (Bus, Consumer) {
    sleep(pause).await;
    loop {
        match connect(nats).await {
            Ok(bus) => {
                let Head { log_id, offset, hash, .. } = replica.fold_head();
                let at = Position { log_id, offset, hash };
                // If the stream can't be read, the server is read at once: nothing else does that meanwhile.
                let options = ConsumerOptions { away_max: Duration::ZERO, ..ConsumerOptions::default() };
                let source = Arc::new(HttpSource(replica.api.clone()));
                let consumer = Consumer::new(&bus, at, source).with_options(options);
                return (bus, consumer);
            }
            Err(error) => replica.set_stream_error(Some(error.to_string())),
        }
        sleep(backoff.next_random_pause()).await;
    }
}

/// Reads the stream until it fails. An invalid stream does not stop the follower: the server is read next, and only its
/// events count.
async fn consume(
    replica: &Arc<Replica>,
    bus: &Bus,
    consumer: &mut Consumer,
    backoff: &mut Backoff,
) -> FollowerError {
    let began = Instant::now();
    let mut gaps = 0;
    let mut stream_checks = interval(STREAM_CHECK_EVERY);
    stream_checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    replica.stalled_checks.send_replace(0);
    let mut stalled_checks = replica.stalled_checks.subscribe();
    replica.set_connected(Source::Nats);
    loop {
        // Cancelling `next_batch` loses no events.
        let events = tokio::select! {
            events = consumer.next_batch() => events,
            _ = stalled_checks.wait_for(|count| *count >= STALLED_CHECKS_MAX) => {
                return stream_unreachable("it does not contain the events of the log");
            }
            _ = stream_checks.tick() => {
                let error = consumer.last_error().map(str::to_owned);
                match consumer.disconnected_for() {
                    _ if !bus.is_connected() => return stream_unreachable("it can't be reached"),
                    Some(down_for) if down_for > STREAM_DOWN_MAX => {
                        return stream_unreachable(error.as_deref().unwrap_or("it can't be read"));
                    }
                    None if began.elapsed() > STABLE_AFTER && *replica.stalled_checks.borrow() == 0 => backoff.reset(),
                    _ => {}
                }
                replica.set_stream_error(error);
                continue;
            }
        };
        let result = match &events {
            Ok(events) => replica.feed_relayed(events).await,
            Err(error) => return stream_unreachable(&error.to_string()),
        };
        if let Err(error) = result {
            return error;
        }
        replica.add_stream_gaps(consumer.gaps().saturating_sub(gaps));
        gaps = consumer.gaps();
        if consumer.from_stream() {
            replica.set_connected(Source::Nats);
            backoff.reset();
        }
    }
}

fn stream_unreachable(why: &str) -> FollowerError {
    FollowerError::Unreachable { server: "the stream on NATS".to_owned(), why: why.to_owned() }
}
