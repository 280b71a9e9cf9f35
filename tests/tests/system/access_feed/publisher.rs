//! `charter feed --publish` with its stream, and a subscriber that has only a NATS client.

use super::{feed_command, random_changes::READ};
use anyhow::{Context, bail, ensure};
use async_nats::jetstream::{
    self,
    stream::{Config, Stream},
};
use charter_test_services::Nats;
use charter_tests::{AccessIndex, Background, Caller, DatabaseKind, Fleet, Installation};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const SUBJECT: &str = "access.docs";

/// Two publishers that compete for one subject, and the index of a subscriber.
pub(super) struct Published {
    nats_url: String,
    stream: Stream,
    publishers: Vec<Background>,
    read_messages: u64,
    pub(super) index: AccessIndex,
}

async fn create_stream(nats: &Nats) -> anyhow::Result<Stream> {
    let config =
        Config { name: "ACCESS".to_owned(), subjects: vec![SUBJECT.to_owned()], ..Config::default() };
    Ok(jetstream::new(async_nats::connect(nats.url()).await?).create_stream(config).await?)
}

impl Published {
    pub(super) async fn new(nats: &Nats) -> anyhow::Result<Self> {
        let stream = create_stream(nats).await?;
        Ok(Self {
            nats_url: nats.url(),
            stream,
            publishers: Vec::new(),
            read_messages: 0,
            index: AccessIndex::new(READ),
        })
    }

    /// Starts a publisher, and kills the oldest publisher if there are three.
    pub(super) fn replace_publisher(&mut self, fleet: &Fleet, server: usize) -> anyhow::Result<()> {
        for Background(publisher) in &mut self.publishers {
            ensure!(publisher.try_wait()?.is_none(), "a publisher has ended by itself");
        }
        let mut command = feed_command(fleet, server, READ)?;
        command.args(["--follow", "--publish", SUBJECT, "--nats-url", &self.nats_url]);
        self.publishers.insert(0, Background(command.spawn()?));
        self.publishers.truncate(2);
        Ok(())
    }

    /// Reads messages until the subscriber's index equals the index of a consumer over HTTP.
    pub(super) async fn wait_until_equal(
        &mut self,
        other: &mut AccessIndex,
        admin: &Caller,
    ) -> anyhow::Result<()> {
        let deadline = Instant::now() + Duration::from_secs(90);
        loop {
            self.read_new_messages().await?;
            other.catch_up(admin).await?;
            if self.index.users == other.users {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "{:?} differs from {other:?}", self.index);
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    async fn read_new_messages(&mut self) -> anyhow::Result<()> {
        let last = self.stream.info().await?.state.last_sequence;
        for sequence in self.read_messages + 1..=last {
            let event = cloud_event(&self.stream, sequence).await?;
            match event["type"].as_str() {
                Some("charter.access.reset") => self.index.reset(),
                Some("charter.access.changed") => self.index.apply(&event["data"])?,
                _ => bail!("unexpected: {event}"),
            }
        }
        self.read_messages = last;
        Ok(())
    }
}

async fn cloud_event(stream: &Stream, sequence: u64) -> anyhow::Result<Value> {
    let message = stream.get_raw_message(sequence).await?;
    let content_type = message.headers.get("Content-Type").context("the message has no content type")?;
    ensure!(content_type.as_str() == "application/cloudevents+json");
    let event: Value = serde_json::from_slice(&message.payload)?;
    ensure!(
        event["specversion"] == "1.0" && event["id"].is_string() && event["source"].is_string(),
        "{event}"
    );
    Ok(event)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn publisher_that_started_now_misses_nothing_between_its_runs() -> anyhow::Result<()> {
    let nats = Nats::start()?;
    let fleet = Fleet::start(Installation::new(DatabaseKind::Sqlite)?, 1).await?;
    let admin = fleet.admin(0)?;
    let publish = |permission: &str, subject: &str| {
        let arguments = ["--start", "now", "--publish", subject, "--nats-url", &nats.url()];
        let output = feed_command(&fleet, 0, permission)?.args(arguments).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    };
    let refusal = |permission: &str, subject: &str| publish(permission, subject).unwrap_err().to_string();
    let log = admin.get("/api/v1/log").await?;
    let of_events = format!("charter.{}.grant.issued", log.text("log_id").unwrap());
    assert!(refusal("core.user.read", &of_events).contains("belongs to Charter's own streams"));
    assert!(refusal("core.user.read", "access.>").contains("a subject has up to"));
    assert!(refusal("core.user.read", SUBJECT).contains("no stream has this subject"));

    let mut stream = create_stream(&nats).await?;
    publish("core.user.read", SUBJECT)?;
    super::add_reader(&admin, "alice").await?;
    publish("core.user.read", SUBJECT)?;
    publish("core.user.read", SUBJECT)?;
    assert!(refusal("core.role.read", SUBJECT).contains("belongs to another permission"));
    assert_eq!(stream.info().await?.state.messages, 2);
    assert_eq!(cloud_event(&stream, 1).await?["type"], "charter.access.started");
    assert_eq!(cloud_event(&stream, 2).await?["data"]["gained"][0]["user"], json!("alice"));
    Ok(())
}
