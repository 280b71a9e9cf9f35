//! The documented permissions suffice, and each missing one is reported.

use crate::support::*;
use charter_bus_nats::{BusError, Consumer, Publisher, stream_name};
use charter_test_services::{Nats, NatsSettings};
use std::{sync::Arc, time::Duration};
use tokio::sync::watch;

/// The subjects that a publisher must be allowed to publish to, as `lib.rs` documents them.
fn publisher_permissions() -> Vec<String> {
    let stream = stream_name(LOG);
    let api = ["STREAM.INFO", "STREAM.CREATE", "STREAM.UPDATE", "STREAM.MSG.GET"];
    let mut permissions: Vec<String> = api.iter().map(|name| format!("$JS.API.{name}.{stream}")).collect();
    permissions.push("$JS.API.INFO".into());
    permissions.push(format!("charter.{LOG}.>"));
    permissions
}

/// The subjects that a consumer must be allowed to publish to, as `lib.rs` documents them.
fn consumer_permissions() -> Vec<String> {
    let stream = stream_name(LOG);
    vec![
        "$JS.API.INFO".into(),
        format!("$JS.API.CONSUMER.CREATE.{stream}"),
        format!("$JS.API.CONSUMER.MSG.NEXT.{stream}.>"),
    ]
}

fn server_config(permissions: &[String], subscribe: &str) -> String {
    let quoted: Vec<String> = permissions.iter().map(|permission| format!("\"{permission}\"")).collect();
    format!(
        "authorization {{ users: [
           {{ user: ann, password: right, permissions: {{ publish: [{}], subscribe: [\"{subscribe}\"] }} }}
           {{ user: admin, password: admin }}
         ] }}",
        quoted.join(", ")
    )
}

fn server(permissions: &[String], subscribe: &str) -> Nats {
    let config = Some(server_config(permissions, subscribe));
    Nats::start_with(NatsSettings { config, ..NatsSettings::default() }).unwrap()
}

fn without(missing: &str) -> Vec<String> {
    publisher_permissions().into_iter().filter(|permission| permission != missing).collect()
}

fn assert_names(error: &BusError, expected: &str) {
    let named = matches!(error, BusError::Forbidden { action: "publish to", subject } if subject == expected);
    assert!(named, "{expected}: {error}");
}

async fn prepared(nats: &Nats) -> Result<(), BusError> {
    let (_versions, versions) = watch::channel(offset(5));
    let bus = charter_bus_nats::connect(&config(&nats.url_as("ann", "right"))).await?;
    Publisher::new(bus, Arc::new(log_of(5).await), LOG, versions).prepare().await
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn documented_permissions_suffice_for_a_publisher() {
    let nats = server(&publisher_permissions(), "_INBOX.>");
    let admin = nats.url_as("admin", "admin");
    prepared(&nats).await.unwrap();

    let store = log_of(5).await;
    let running =
        RunningPublisher::start(&bus(&nats.url_as("ann", "right")).await, &store, publisher_options()).await;
    until_last(&admin, 5).await;

    assert_stream_is(&admin, &store).await;
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn missing_permission_to_create_the_stream_is_reported() {
    let stream = stream_name(LOG);
    for (missing, named) in [
        (format!("$JS.API.STREAM.INFO.{stream}"), format!("$JS.API.STREAM.INFO.{stream}")),
        (format!("$JS.API.STREAM.CREATE.{stream}"), format!("$JS.API.STREAM.CREATE.{stream}")),
        (format!("charter.{LOG}.>"), format!("charter.{LOG}.probe")),
    ] {
        let error = prepared(&server(&without(&missing), "_INBOX.>")).await.unwrap_err();
        assert_names(&error, &named);
    }
    // This permission is optional.
    prepared(&server(&without("$JS.API.INFO"), "_INBOX.>")).await.unwrap();
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn missing_permission_to_update_the_stream_is_reported() {
    let permission = format!("$JS.API.STREAM.UPDATE.{}", stream_name(LOG));
    let nats = server(&without(&permission), "_INBOX.>");
    let config = async_nats::jetstream::stream::Config {
        name: stream_name(LOG),
        subjects: vec![charter_bus_nats::subjects(LOG)],
        ..Default::default()
    };
    admin(&nats.url_as("admin", "admin")).await.create_stream(config).await.unwrap();

    assert_names(&prepared(&nats).await.unwrap_err(), &permission);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn missing_permission_to_read_messages_is_reported() {
    let permission = format!("$JS.API.STREAM.MSG.GET.{}", stream_name(LOG));
    let nats = server(&without(&permission), "_INBOX.>");
    let admin = nats.url_as("admin", "admin");
    let running = RunningPublisher::start(&bus(&admin).await, &log_of(5).await, publisher_options()).await;
    until_last(&admin, 5).await;
    running.stop().await;

    assert_names(&prepared(&nats).await.unwrap_err(), &permission);
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn missing_inbox_permission_is_reported() {
    let error = prepared(&server(&publisher_permissions(), "nothing")).await.unwrap_err();
    let expected = "_INBOX.>";
    assert!(
        matches!(&error, BusError::Forbidden { action: "subscribe to", subject } if subject == expected),
        "{error}"
    );
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn publishing_resumes_when_a_permission_is_restored() {
    let nats = server(&publisher_permissions(), "_INBOX.>");
    let admin = nats.url_as("admin", "admin");
    let store = log_of(5).await;
    let running =
        RunningPublisher::start(&bus(&nats.url_as("ann", "right")).await, &store, publisher_options()).await;
    until_last(&admin, 5).await;
    let allow = |permissions: &[String]| {
        let file = nats.folder().parent().unwrap().join("nats.conf");
        std::fs::write(file, server_config(permissions, "_INBOX.>")).unwrap();
        nats.restart().unwrap();
    };

    allow(&without(&format!("charter.{LOG}.>")));
    running.append(&store, 5).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(last_sequence(&admin).await, 5);

    allow(&publisher_permissions());
    until_last(&admin, 10).await;
    assert_stream_is(&admin, &store).await;
    assert!(running.alarms.lock().unwrap().is_empty());
    running.stop().await;
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn documented_permissions_suffice_for_a_consumer() {
    let nats = server(&consumer_permissions(), "_INBOX.>");
    let store = log_of(100).await;
    let running =
        RunningPublisher::start(&bus(&nats.url_as("admin", "admin")).await, &store, publisher_options())
            .await;
    let reader = bus(&nats.url_as("ann", "right")).await;

    let mut consumer =
        Consumer::new(&reader, start(), Source::of(&log_of(0).await)).with_options(consumer_options());
    assert_eq!(read_to(&mut consumer, 100).await, events_of(&store).await);

    assert!(consumer.from_stream());
    running.stop().await;
}
