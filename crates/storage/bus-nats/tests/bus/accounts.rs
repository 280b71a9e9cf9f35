//! Accounts as hosted NATS has them: with limits, and with credentials that are renewed.

use crate::support::*;
use async_nats::jetstream::stream::DiscardPolicy;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_bus_nats::{BusError, NatsConfig, Publisher, connect, connect_later};
use charter_store::MemoryStore;
use charter_test_services::{Nats, NatsSettings};
use nkeys::KeyPair;
use serde_json::{Value, json};
use std::{num::NonZeroU64, sync::Arc};
use tokio::sync::watch;

fn server(config: &str) -> Nats {
    Nats::start_with(NatsSettings { config: Some(config.to_owned()), ..NatsSettings::default() }).unwrap()
}

async fn prepare(url: &str, store: &MemoryStore, bytes_max: u64) -> Result<(), BusError> {
    let publisher = Publisher::new(bus(url).await, Arc::new(store.clone()), LOG, watch::channel(offset(0)).1);
    publisher.with_stream_bytes_max(NonZeroU64::new(bytes_max)).prepare().await
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn account_that_requires_a_size_limit_gets_a_stream_that_deletes_nothing() {
    let nats = server(
        "accounts { A { jetstream { max_bytes_required: true }, users: [{ user: a, password: p }] } }",
    );
    let url = nats.url_as("a", "p");
    let store = log_of(100).await;
    let error = prepare(&url, &store, 0).await.unwrap_err();
    assert!(error.to_string().contains("set CHARTER_NATS_MAX_BYTES"), "{error}");

    // A publisher without the option leaves the limit alone.
    prepare(&url, &store, 20_000).await.unwrap();
    let running = RunningPublisher::start(&bus(&url).await, &store, publisher_options()).await;
    until("the stream is full", || async { stream(&url).await.cached_info().state.bytes > 18_000 }).await;
    let full = stream(&url).await.cached_info().clone();
    assert_eq!(
        (full.config.max_bytes, full.config.discard, full.state.first_sequence),
        (20_000, DiscardPolicy::New, 1)
    );

    prepare(&url, &store, 1_000_000).await.unwrap();
    until_last(&url, 100).await;
    running.stop().await;
    prepare(&url, &store, 20_000).await.unwrap();
    assert_stream_is(&url, &store).await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn server_with_a_short_duplicate_window_takes_the_stream() {
    let nats = server("jetstream { limits { duplicate_window: \"1m\" } }");
    let store = log_of(5).await;
    let running = RunningPublisher::start(&bus(&nats.url()).await, &store, publisher_options()).await;
    until_last(&nats.url(), 5).await;
    assert_stream_is(&nats.url(), &store).await;
    running.stop().await;
}

/// Issues a JWT without limits. `expires` is in seconds since 1970, and 0 is never.
fn jwt(kind: &str, issuer: &KeyPair, subject: &KeyPair, expires: u64) -> String {
    let encoded = |value: Value| URL_SAFE_NO_PAD.encode(value.to_string());
    let limits = json!({"conn": -1, "subs": -1, "data": -1, "payload": -1});
    let nats = json!({"type": kind, "version": 2, "subs": -1, "data": -1, "payload": -1, "limits": limits});
    let claims =
        json!({"iss": issuer.public_key(), "sub": subject.public_key(), "exp": expires, "nats": nats});
    let signed = format!("{}.{}", encoded(json!({"typ": "JWT", "alg": "ed25519-nkey"})), encoded(claims));
    format!("{signed}.{}", URL_SAFE_NO_PAD.encode(issuer.sign(signed.as_bytes()).unwrap()))
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn renewed_credentials_are_read_without_a_restart() {
    let operator = KeyPair::new_operator();
    let account = KeyPair::new_account();
    let trust = format!(
        "operator: {}\nresolver: MEMORY\nresolver_preload {{ {}: {} }}",
        jwt("operator", &operator, &operator, 0),
        account.public_key(),
        jwt("account", &operator, &account, 0)
    );
    let nats = Nats::start_with(NatsSettings {
        config: Some(trust),
        without_jetstream: true,
        ..NatsSettings::default()
    })
    .unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    let issue = |expires| {
        let user = KeyPair::new_user();
        let block =
            |name, value| format!("-----BEGIN {name}-----\r\n{value}\r\n------END {name}------\r\n\r\n");
        let text = block("NATS USER JWT", jwt("user", &account, &user, expires))
            + &block("USER NKEY SEED", user.seed().unwrap());
        std::fs::write(file.path(), text).unwrap();
    };
    let config = NatsConfig { credentials_file: Some(file.path().to_owned()), ..config(&nats.url()) };
    issue(1);
    let bus = connect_later(&config).await.unwrap();
    assert!(matches!(connect(&config).await, Err(BusError::Unauthorized { .. })));

    issue(0);

    until("it is connected", || async { bus.is_connected() }).await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn decisions_reach_a_stream_that_has_reserved_most_of_the_storage() {
    let config = Some("jetstream { max_file_store: 100MB }".to_owned());
    let nats = Nats::start_with(NatsSettings { config, ..NatsSettings::default() }).unwrap();
    for _start in 0..2 {
        let stream = charter_bus_nats::DecisionStream::new(bus(&nats.url()).await, LOG, 80 << 20);
        stream.publish(b"[]".to_vec()).await.unwrap();
    }
}
