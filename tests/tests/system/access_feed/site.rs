//! A server, one node of NATS, and publishers of who may read users.

use super::feed_command;
use anyhow::ensure;
use async_nats::jetstream::{self, stream::Config};
use charter_test_services::Nats;
use charter_tests::{AccessIndex, Background, Caller, DatabaseKind, Fleet, Installation, eventually};
use serde_json::Value;
use std::process::Command;
use tempfile::NamedTempFile;

pub(super) const STREAM: &str = "ACCESS";
pub(super) const SUBJECT: &str = "access.docs";
pub(super) const PERMISSION: &str = "core.user.read";

pub(super) fn stream_config() -> Config {
    Config { name: STREAM.to_owned(), subjects: vec!["access.>".to_owned()], ..Config::default() }
}

pub(super) struct Site {
    pub(super) nats: Nats,
    pub(super) client: async_nats::Client,
    pub(super) streams: jetstream::Context,
    pub(super) fleet: Fleet,
    pub(super) admin: Caller,
}

pub(super) struct RunningPublisher {
    pub(super) process: Background,
    stderr: NamedTempFile,
}

impl RunningPublisher {
    pub(super) fn start(mut command: Command) -> anyhow::Result<Self> {
        let stderr = NamedTempFile::new()?;
        Ok(Self { process: Background(command.arg("--follow").stderr(stderr.reopen()?).spawn()?), stderr })
    }

    pub(super) fn output(&self) -> String {
        std::fs::read_to_string(self.stderr.path()).unwrap()
    }

    pub(super) async fn wait_for_output(&self, text: &str) -> anyhow::Result<()> {
        let waited = eventually(text, 60, async || self.output().contains(text)).await;
        waited.map_err(|error| error.context(self.output()))
    }
}

impl Site {
    pub(super) async fn start() -> anyhow::Result<Self> {
        let nats = Nats::start()?;
        let url = nats.url();
        Self::beside(nats, &url).await
    }

    pub(super) async fn beside(nats: Nats, admin_url: &str) -> anyhow::Result<Self> {
        let address: async_nats::ServerAddr = admin_url.parse()?;
        let mut options = async_nats::ConnectOptions::new();
        if let Some((user, password)) = address.username().zip(address.password()) {
            options = options.user_and_password(user.to_owned(), password.to_owned());
        }
        let client = options.connect(address).await?;
        let fleet = Fleet::start(Installation::new(DatabaseKind::Sqlite)?, 1).await?;
        Ok(Self { nats, streams: jetstream::new(client.clone()), client, admin: fleet.admin(0)?, fleet })
    }

    pub(super) async fn set_stream(&self, config: Config) -> anyhow::Result<()> {
        let is_set = async || self.streams.create_or_update_stream(config.clone()).await.is_ok();
        eventually("the stream has its settings", 60, is_set).await
    }

    pub(super) fn command(&self, arguments: &[&str]) -> anyhow::Result<Command> {
        let mut command = feed_command(&self.fleet, 0, PERMISSION)?;
        command.env("CHARTER_NATS_URL", self.nats.url()).args(arguments);
        Ok(command)
    }

    pub(super) fn publish_once(&self) -> anyhow::Result<()> {
        let output = self.command(&["--publish", SUBJECT])?.output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }

    pub(super) fn start_publisher(&self) -> anyhow::Result<RunningPublisher> {
        RunningPublisher::start(self.command(&["--publish", SUBJECT])?)
    }

    /// Returns the stored events of a subject, or those before the first failure.
    pub(super) async fn events(&self, subject: &str) -> Vec<Value> {
        let stream = self.streams.get_stream_no_info(STREAM).await.unwrap();
        let mut events = Vec::new();
        let mut next = 1;
        while let Ok(message) = stream.get_first_raw_message_by_subject(subject, next).await {
            // A delete marker is empty.
            events.extend(
                (!message.payload.is_empty())
                    .then(|| serde_json::from_slice::<Value>(&message.payload).unwrap()),
            );
            next = message.sequence + 1;
        }
        events
    }

    /// Waits until a new subscriber would know exactly these users from the subject, and returns the events it needs.
    pub(super) async fn wait_for_readers(
        &self,
        subject: &str,
        usernames: &[&str],
    ) -> anyhow::Result<Vec<Value>> {
        for _ in 0..600 {
            let mut events = self.events(subject).await;
            if let Some(reset) = events.iter().rposition(|event| event["type"] == "charter.access.reset") {
                let events = events.split_off(reset);
                let mut index = AccessIndex::default();
                events[1..].iter().try_for_each(|event| index.apply(&event["data"]))?;
                let mut readers: Vec<&String> =
                    index.users.values().flat_map(|users| users.values()).collect();
                readers.sort();
                if readers == usernames {
                    return Ok(events);
                }
            }
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        }
        anyhow::bail!("the readers are not {usernames:?}: {:?}", self.events(subject).await)
    }
}
