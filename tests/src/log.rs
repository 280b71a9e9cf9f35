//! Reads the log over HTTP, verifies it, and builds the policy that results from it.

use crate::Caller;
use anyhow::{Context, ensure};
use charter_events::{EventJson, LogId, StoredEvent};
use charter_policy::Policy;
use charter_store::chain::Verifier;
use std::{
    collections::BTreeMap,
    fmt::Write,
    time::{Duration, Instant},
};

/// The most events that the API returns in one page.
const PAGE_EVENTS: u64 = 500;
/// How long a server may take to reach a version.
const REACH_SECONDS_MAX: u64 = 30;

/// All events of a log.
pub struct Log {
    pub id: LogId,
    /// Every event, with the JSON line it was read from.
    pub events: Vec<(StoredEvent, String)>,
    verifier: Verifier,
}

impl Log {
    /// Reads the log from a server that has reached at least a given version. Verifies that offsets have no gaps, that
    /// hashes are correct and that the last command is complete.
    ///
    /// # Errors
    /// Fails if the server refuses, or the log is not valid. The error names the offset.
    pub async fn read(caller: &Caller, version_min: u64) -> anyhow::Result<Self> {
        let head = caller.get_with_version_min("/api/v1/log", version_min).await?.expect(200)?;
        let id: LogId = head.text("log_id").context("no log id")?.parse()?;
        let mut log = Self::empty(id);
        log.read_more(caller).await?;
        ensure!(
            Some(log.head()) >= head.body.get("head").and_then(|n| n.as_u64()),
            "the log ends before its head"
        );
        Ok(log)
    }

    /// A log of which nothing is read yet.
    pub fn empty(id: LogId) -> Self {
        Self { id, events: Vec::new(), verifier: Verifier::from_start(id) }
    }

    /// Reads the events after those that were read before, and verifies that they continue their chain.
    ///
    /// # Errors
    /// As [`Log::read`].
    pub async fn read_more(&mut self, caller: &Caller) -> anyhow::Result<()> {
        let Self { events, verifier, .. } = self;
        loop {
            let after = verifier.head().offset.get();
            let text = caller.get_text(&format!("/api/v1/events?after={after}&limit={PAGE_EVENTS}")).await?;
            if text.is_empty() {
                break;
            }
            for line in text.lines() {
                let event = serde_json::from_str::<EventJson<'_>>(line)?.into_event();
                verifier.next(&event)?;
                events.push((event, line.to_owned()));
            }
        }
        ensure!(!verifier.within_command(), "the log ends within a command");
        Ok(())
    }

    /// The offset of the last event.
    pub fn head(&self) -> u64 {
        self.events.len() as u64
    }

    /// Checks that the log contains each acknowledged command once, that its last event is at the version the response
    /// carried, and that there is no other command whose name begins with `prefix`.
    ///
    /// # Errors
    /// Fails with the first command for which this does not hold.
    pub fn check_commands(&self, acknowledged: &BTreeMap<String, u64>, prefix: &str) -> anyhow::Result<()> {
        let counts = self.commands_by_reason();
        for (name, version) in acknowledged {
            let count = counts.get(name.as_str()).copied().unwrap_or(0);
            ensure!(count == 1, "`{name}` was acknowledged at {version} and is in the log {count} times");
            let entry = usize::try_from(*version)?.checked_sub(1).and_then(|index| self.events.get(index));
            let (event, _) = entry.with_context(|| format!("`{name}`: there is no offset {version}"))?;
            ensure!(
                event.command.reason.as_ref() == Some(name),
                "`{name}` was acknowledged at {version}, which is another command's"
            );
            ensure!(
                event.command_index + 1 == event.command_size,
                "`{name}` was acknowledged at {version}, which is not its last event"
            );
        }
        let others =
            counts.keys().filter(|name| name.starts_with(prefix) && !acknowledged.contains_key(**name));
        let others: Vec<_> = others.collect();
        ensure!(others.is_empty(), "in the log, but not acknowledged: {others:?}");
        Ok(())
    }

    /// The number of commands with each reason.
    fn commands_by_reason(&self) -> BTreeMap<&str, usize> {
        let mut counts = BTreeMap::new();
        for (event, _) in self.events.iter().filter(|(event, _)| event.command_index == 0) {
            if let Some(reason) = &event.command.reason {
                *counts.entry(reason.as_str()).or_default() += 1;
            }
        }
        counts
    }

    /// The digest of the policy that results from the log, in hexadecimal digits.
    ///
    /// # Errors
    /// Fails if an event can't be decoded, or does not fit the state before it.
    pub fn state_digest(&self) -> anyhow::Result<String> {
        let mut policy = Policy::new();
        for (event, _) in &self.events {
            policy.apply(&event.meta(), &event.decode()?)?;
        }
        Ok(hex(&policy.digest()))
    }
}

/// Waits until a server has reached the head of the log, and returns the digest of its policy.
///
/// # Errors
/// Fails if the server does not reach it in time, or refuses.
pub async fn server_state_digest(caller: &Caller, head: u64) -> anyhow::Result<String> {
    let deadline = Instant::now() + Duration::from_secs(REACH_SECONDS_MAX);
    loop {
        let response = caller.get("/api/v1/log?digest=true").await?.expect(200)?;
        if response.version == Some(head) {
            return Ok(response.text("state_digest").context("no digest in the response")?.to_owned());
        }
        ensure!(Instant::now() < deadline, "not at {head}: {response:?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}
