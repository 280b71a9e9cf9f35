//! The stream on NATS: connecting, publishing, reading, and its description.

use async_trait::async_trait;
use charter_bus_nats::{
    Bus, BusError, Consumer, ConsumerError, ConsumerOptions, Documented, Fork, HEADERS_BYTES_MAX,
    InvalidNatsUrl, MESSAGE_BYTES_MAX, NatsConfig, NatsUrl, Position, Publisher, PublisherOptions, Reread,
    SERVERS_MAX, StreamState,
};
use charter_events::{Hash, LogId, Offset, StoredEvent};
use charter_store::{BoxError, Fault, Store};
use std::{path::PathBuf, sync::Arc, time::Duration};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

const BOUNDS: [usize; 3] = [HEADERS_BYTES_MAX, MESSAGE_BYTES_MAX, SERVERS_MAX];

fn can_be_kept_and_shown() {
    crate::is_value::<(Bus, NatsConfig, NatsUrl, Position, ConsumerOptions)>();
    crate::is_value::<(PublisherOptions, Documented, StreamState, Fork)>();
    crate::is_error::<BusError>();
    crate::is_error::<ConsumerError>();
    crate::is_error::<InvalidNatsUrl>();
    crate::is_error::<Fork>();
}

struct Source;

#[async_trait]
impl Reread for Source {
    async fn events_after(&self, _: Offset, _: usize) -> Result<Vec<StoredEvent>, BoxError> {
        Ok(Vec::new())
    }
}

fn position(log_id: LogId, offset: Offset, hash: Hash) -> Position {
    Position { log_id, offset, hash }
}

fn documented(type_name: String, schema: u16, summary: String, example: String) -> Documented {
    Documented { type_name, schema, summary, example }
}

fn read_url(text: &str) -> Result<NatsUrl, InvalidNatsUrl> {
    text.parse()
}

fn options() -> (ConsumerOptions, PublisherOptions) {
    (
        ConsumerOptions { batch_events_max: 1, ..ConsumerOptions::default() },
        PublisherOptions { in_flight_messages_max: 1, ..PublisherOptions::default() },
    )
}

async fn connect(config: &NatsConfig) -> Result<Bus, BusError> {
    charter_bus_nats::connect(config).await
}

async fn connect_later(config: &NatsConfig) -> Result<Bus, BusError> {
    charter_bus_nats::connect_later(config).await
}

fn names(log_id: LogId, offset: Offset) -> [String; 4] {
    use charter_bus_nats::{message_id, stream_name, subject, subjects};
    [stream_name(log_id), subjects(log_id), subject(log_id, "grant.issued"), message_id(log_id, offset)]
}

fn asyncapi(events: &[Documented]) -> Result<String, BoxError> {
    charter_bus_nats::asyncapi(events)
}

struct MyBus(Bus);

impl MyBus {
    async fn stream_state(&self, log_id: LogId) -> Result<Option<StreamState>, BusError> {
        self.0.stream_state(log_id).await
    }

    fn is_connected(&self) -> bool {
        self.0.is_connected()
    }

    fn url(&self) -> &str {
        self.0.url()
    }

    async fn check(&self) -> Result<(), BusError> {
        self.0.check().await
    }
}

struct MyPublisher(Publisher);

impl MyPublisher {
    fn new(bus: Bus, store: Arc<dyn Store>, log_id: LogId, versions: watch::Receiver<Offset>) -> Publisher {
        Publisher::new(bus, store, log_id, versions)
    }

    fn with_options(self, options: PublisherOptions) -> Publisher {
        self.0.with_options(options)
    }

    async fn prepare(&self) -> Result<(), BusError> {
        self.0.prepare().await
    }

    async fn run(self, stop: CancellationToken, alarm: impl Fn(Option<Fork>) + Send + Sync) {
        self.0.run(stop, alarm).await
    }
}

struct MyConsumer(Consumer);

impl MyConsumer {
    async fn open(bus: &Bus, at: Position, reread: Arc<dyn Reread>) -> Result<Consumer, ConsumerError> {
        Consumer::open(bus, at, reread).await
    }

    fn open_with(bus: &Bus, at: Position, reread: Arc<dyn Reread>, options: ConsumerOptions) -> Consumer {
        Consumer::open_with(bus, at, reread, options)
    }

    fn position(&self) -> Position {
        self.0.position()
    }

    fn gaps(&self) -> u64 {
        self.0.gaps()
    }

    fn stream_faults(&self) -> u64 {
        self.0.stream_faults()
    }

    fn from_stream(&self) -> bool {
        self.0.from_stream()
    }

    fn trouble(&self) -> Option<&str> {
        self.0.trouble()
    }

    fn away_for(&self) -> Option<Duration> {
        self.0.away_for()
    }

    async fn next(&mut self) -> Result<Vec<StoredEvent>, ConsumerError> {
        self.0.next().await
    }
}

struct MyNatsConfig(NatsConfig);

impl MyNatsConfig {
    fn new(url: NatsUrl, name: impl Into<String>) -> NatsConfig {
        NatsConfig::new(url, name)
    }
}

struct MyNatsUrl(NatsUrl);

impl MyNatsUrl {}

struct MyBusError(BusError);

impl MyBusError {
    fn is_away(&self) -> bool {
        self.0.is_away()
    }

    fn code(&self) -> &'static str {
        self.0.code()
    }
}

fn reads_nats_config(of: &NatsConfig) {
    let _: &NatsUrl = &of.url;
    let _: &Option<PathBuf> = &of.credentials_file;
    let _: &usize = &of.replicas;
    let _: &String = &of.name;
}

fn reads_stream_state(of: &StreamState) {
    let _: &u64 = &of.first;
    let _: &u64 = &of.last;
    let _: &Option<Hash> = &of.last_hash;
    let _: &u64 = &of.bytes;
}

fn reads_fork(of: &Fork) {
    let _: &String = &of.stream;
    let _: &Offset = &of.offset;
    let _: &Option<Hash> = &of.expected;
    let _: &Option<Hash> = &of.found;
}

fn reads_position(of: &Position) {
    let _: &LogId = &of.log_id;
    let _: &Offset = &of.offset;
    let _: &Hash = &of.hash;
}

fn reads_consumer_options(of: &ConsumerOptions) {
    let _: &usize = &of.batch_events_max;
    let _: &Duration = &of.away_max;
    let _: &Duration = &of.reread_every;
    let _: &Duration = &of.silence_max;
    let _: &Duration = &of.pause_max;
    let _: &Duration = &of.distrust_max;
}

fn reads_publisher_options(of: &PublisherOptions) {
    let _: &Duration = &of.duplicate_window;
    let _: &usize = &of.in_flight_messages_max;
    let _: &Duration = &of.lead_every;
    let _: &Duration = &of.look_every;
    let _: &Duration = &of.forked_look_every;
    let _: &Duration = &of.pause_max;
}

fn reads_documented(of: &Documented) {
    let _: &String = &of.type_name;
    let _: &u16 = &of.schema;
    let _: &String = &of.summary;
    let _: &String = &of.example;
}

fn matches_bus_error(of: &BusError) {
    match of {
        BusError::Away { url, why, .. } => {
            let _: &String = url;
            let _: &String = why;
        }
        BusError::Unauthorized { url, what, variable, .. } => {
            let _: &String = url;
            let _: &&'static str = what;
            let _: &&'static str = variable;
        }
        BusError::CredentialsFile { path, source, .. } => {
            let _: &PathBuf = path;
            let _: &std::io::Error = source;
        }
        BusError::Tls { url, why, .. } => {
            let _: &String = url;
            let _: &String = why;
        }
        BusError::TooOld { url, found, .. } => {
            let _: &String = url;
            let _: &String = found;
        }
        BusError::NoJetStream { url, .. } => {
            let _: &String = url;
        }
        BusError::Forbidden { action, subject, .. } => {
            let _: &&'static str = action;
            let _: &String = subject;
        }
        BusError::MaxPayload { url, found, .. } => {
            let _: &String = url;
            let _: &usize = found;
        }
        BusError::Stream { stream, why, .. } => {
            let _: &String = stream;
            let _: &String = why;
        }
        BusError::Refused { asked, why, .. } => {
            let _: &String = asked;
            let _: &String = why;
        }
        BusError::Fork(it) => {
            let _: &Fork = it;
        }
    }
}

fn matches_consumer_error(of: &ConsumerError) {
    match of {
        ConsumerError::Fork { offset, .. } => {
            let _: &Offset = offset;
        }
        ConsumerError::Damaged(it) => {
            let _: &Fault = it;
        }
    }
}
