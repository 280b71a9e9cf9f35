//! A server with one choice of settings, which has the model's documents.

use super::{
    calls::{Api, Call, Calls},
    model::Model,
};
use crate::{
    served::{
        client::Client,
        load::{Measured, Requests},
    },
    world::World,
};
use anyhow::{Context, ensure};
use std::process::Command;

/// How many calls of each kind must get the model's answer before anything is timed.
const COMPARED_CHECKS: usize = 500;
const COMPARED_LISTS: usize = 10;
const SECONDS: f64 = 3.0;

pub(super) struct Contender {
    pub(super) name: &'static str,
    pub(super) port: u16,
    pub(super) api: Box<dyn Api>,
    /// Whether it may answer from before a change. Its changes are no faster than those without its caches.
    pub(super) is_cached: bool,
}

/// What it took to store the model.
pub(super) struct Footprint {
    pub(super) product: &'static str,
    pub(super) loading_nanos: f64,
    pub(super) database_bytes: f64,
}

impl Contender {
    /// Fails unless the server gives the model's answers to the last calls of each kind.
    pub(super) fn require_agreement(&self, model: &Model, calls: &Calls) -> anyhow::Result<()> {
        let lists = [&calls.batches, &calls.readers, &calls.readable, &calls.readable_with_names];
        let lists = lists.into_iter().flat_map(|calls| calls.iter().rev().take(COMPARED_LISTS));
        let mut client = Client::connect(self.port)?;
        for call in calls.checks.iter().rev().take(COMPARED_CHECKS).chain(lists) {
            let values = client.ask_for_all(&self.api.request(call))?;
            let allowed = self.api.read(call, &values);
            ensure!(
                allowed == Some(call.expected(model)),
                "{} and the model disagree: {values:?}",
                self.name
            );
        }
        Ok(())
    }

    /// Sends each call once.
    pub(super) fn fill_caches(&self, calls: &[Call]) -> anyhow::Result<()> {
        let mut client = Client::connect(self.port)?;
        calls.iter().try_for_each(|call| client.time(&self.api.request(call)).map(drop))
    }

    pub(super) fn requests(&self, calls: &[Call]) -> Vec<Vec<u8>> {
        calls.iter().map(|call| self.api.request(call)).collect()
    }

    pub(super) fn load(&self, world: &World<'_>, calls: &[Call], callers: usize) -> anyhow::Result<Measured> {
        load(world, self.port, &self.requests(calls), callers).context(self.name)
    }
}

/// Sends requests for a few seconds.
pub(super) fn load(
    world: &World<'_>,
    port: u16,
    requests: &[Vec<u8>],
    callers: usize,
) -> anyhow::Result<Measured> {
    Requests::repeatable(&world.folder, requests)?.load(port, callers, SECONDS)
}

/// Runs a peer's command to its end, without the settings of the user who measures.
pub(super) fn run_to_end(command: &mut Command) -> anyhow::Result<()> {
    let program = command.get_program().display().to_string();
    let output = command.env_clear().output().with_context(|| format!("start {program}"))?;
    ensure!(output.status.success(), "{program} failed: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

pub(super) fn loopback(port: u16) -> String {
    format!("127.0.0.1:{port}")
}
