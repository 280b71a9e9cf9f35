//! Measures how fast a log is published on NATS and read there, beside plain messages of the same size and number in
//! flight, on one server.

use crate::{
    measure::{Spread, count, ratio},
    report::Report,
    world::Options,
};
use anyhow::{Context, Result};
use async_nats::jetstream::{self, stream::Config};
use charter_bus_nats::{Bus, Consumer, EventSource, NatsConfig, Position, Publisher, connect};
use charter_events::{EventJson, Hash, Head, Offset, StoredEvent};
use charter_store::{BoxError, LogStore, MemoryStore};
use charter_store_conformance::append_command;
use charter_test_services::Nats;
use futures_util::{StreamExt, stream::FuturesOrdered};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

const EVENTS: usize = 20_000;
const IN_FLIGHT_MESSAGES: usize = 128;

/// The events a second of each repeat.
#[derive(Default)]
struct Rates {
    plain: Vec<f64>,
    published: Vec<f64>,
    consumed: Vec<f64>,
}

/// Measures the stream, if NATS is installed.
pub(crate) fn run(report: &mut Report, options: &Options) -> Result<()> {
    report.section("The stream on NATS");
    let runtime = tokio::runtime::Runtime::new()?;
    let mut rates = Rates::default();
    for _ in 0..options.repeats {
        // Each repeat needs a server without the streams.
        let nats = match Nats::start() {
            Ok(nats) => nats,
            Err(error) => {
                report.paragraph(&format!("NATS was not measured: {error:#}."));
                return Ok(());
            }
        };
        runtime.block_on(measure(&nats, &mut rates))?;
    }
    let share = Spread::of_ratios(&rates.published, &rates.plain);
    report.head(&[&format!("{EVENTS} events"), "events/s"]);
    for (what, samples) in [
        ("plain messages with bodies of the same size, no headers", rates.plain),
        ("the log, by the publisher", rates.published),
        ("the log, read and verified by a consumer", rates.consumed),
    ] {
        report.row(&[what.to_owned(), Spread::of(samples).text(count)]);
    }
    report.row(&["publisher ÷ plain messages".to_owned(), share.text(ratio)]);
    report.paragraph("");
    Ok(())
}

async fn measure(nats: &Nats, rates: &mut Rates) -> Result<()> {
    let store = MemoryStore::default();
    append_command(&store, EVENTS).await;
    let head = store.head().await?;
    let sample = store.read(Offset::ZERO, 1).await?.pop().context("read an event")?;
    let body = serde_json::to_vec(&EventJson::new(&sample)?)?;
    let rate = |took: Duration| EVENTS as f64 / took.as_secs_f64();
    rates.plain.push(rate(plain(nats, &body).await?));
    let bus = connect(&NatsConfig::new(nats.url().parse()?, "bench")).await?;
    rates.published.push(rate(publish(nats, &bus, store, head).await?));
    rates.consumed.push(rate(consume(&bus, head).await?));
    Ok(())
}

async fn plain(nats: &Nats, body: &[u8]) -> Result<Duration> {
    let context = jetstream::new(async_nats::connect(nats.url()).await?);
    let name = "PLAIN".to_owned();
    let subjects = vec!["plain.>".to_owned()];
    context.create_stream(Config { name, subjects, ..Config::default() }).await?;
    let began = Instant::now();
    let mut sent = FuturesOrdered::new();
    for _ in 0..EVENTS {
        if sent.len() >= IN_FLIGHT_MESSAGES {
            sent.next().await.transpose()?;
        }
        sent.push_back(context.publish("plain.group.renamed", body.to_vec().into()).await?.into_future());
    }
    while sent.next().await.transpose()?.is_some() {}
    Ok(began.elapsed())
}

async fn publish(nats: &Nats, bus: &Bus, store: MemoryStore, head: Head) -> Result<Duration> {
    let (_versions, versions) = watch::channel(head.offset);
    let publisher = Publisher::new(bus.clone(), Arc::new(store), head.log_id, versions);
    let stop = CancellationToken::new();
    let began = Instant::now();
    let publishing = tokio::spawn(publisher.run(stop.clone(), |_| ()));
    let context = jetstream::new(async_nats::connect(nats.url()).await?);
    loop {
        tokio::time::sleep(Duration::from_millis(10)).await;
        let stream = context.get_stream(charter_bus_nats::stream_name(head.log_id)).await;
        if stream.is_ok_and(|stream| stream.cached_info().state.last_sequence == head.offset.get()) {
            break;
        }
    }
    let published = began.elapsed();
    stop.cancel();
    publishing.await?;
    Ok(published)
}

async fn consume(bus: &Bus, head: Head) -> Result<Duration> {
    let began = Instant::now();
    let start = Position { log_id: head.log_id, offset: Offset::ZERO, hash: Hash::ZERO };
    let mut consumer = Consumer::new(bus, start, Arc::new(EmptySource));
    while consumer.position().offset < head.offset {
        consumer.next_batch().await?;
    }
    Ok(began.elapsed())
}

/// A source without events.
struct EmptySource;

#[async_trait::async_trait]
impl EventSource for EmptySource {
    async fn events_after(&self, _: Offset, _: usize) -> Result<Vec<StoredEvent>, BoxError> {
        Ok(Vec::new())
    }
}
