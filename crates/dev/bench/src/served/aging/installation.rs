//! An installation of one age, and what three starts cost: without tables, without snapshots, and with both.

use crate::{
    logs,
    served::{
        process::Process,
        server::{Operator, RAISED_RATE_LIMITS, built_program, serve_with, wait_for_tables},
    },
    world::World,
};
use anyhow::Context;
use charter_store_sqlite::{Access, SqliteStore};
use charter_testkit::workload::{Aging, RbacW};
use std::{
    fs,
    path::{Path, PathBuf},
    time::Instant,
};
use tempfile::TempDir;

/// What some work of a server cost. The times are in nanoseconds.
#[derive(Clone, Copy)]
pub(super) struct Cost {
    pub(super) elapsed: f64,
    pub(super) processor: f64,
    /// The bytes that the server occupied once it was idle.
    pub(super) memory: f64,
}

/// A server that has started from a snapshot, has verified its log, and is idle.
pub(super) struct Restarted {
    pub(super) process: Process,
    pub(super) processor: f64,
    pub(super) memory: f64,
}

pub(super) struct Installation {
    program: PathBuf,
    data: TempDir,
    pub(super) token: String,
    pub(super) events: f64,
    pub(super) rebuild: Cost,
    pub(super) log_bytes: f64,
    pub(super) tables_bytes: f64,
}

impl Installation {
    /// Writes a log of this length, and lets a server build all tables.
    pub(super) fn with_events(world: &World<'_>, rbac: &RbacW, events: u64) -> anyhow::Result<Self> {
        let program = match &world.options.aging_program {
            Some(program) => std::path::absolute(program)?,
            None => built_program()?,
        };
        let data = world.private_folder()?;
        let folder = data.path();
        let events = write_log(folder, rbac, events)? as f64;
        let operator = Operator::recover(&program, folder, &[])?;
        let log_bytes = file_sizes(folder)?.iter().sum::<u64>() as f64;

        let server = serve_with(&program, folder, &RAISED_RATE_LIMITS)?;
        let ready_at = Instant::now();
        let processor_before = server.processor_nanos()?;
        operator.sign_in(server.port)?;
        let token = operator.create_token(server.port, "")?;
        wait_for_tables(server.port, &token)?;
        let rebuild = Cost {
            elapsed: ready_at.elapsed().as_nanos() as f64,
            processor: server.processor_nanos()? - processor_before,
            memory: memory_when_idle(&server)?,
        };
        server.stop()?;
        let tables_bytes = file_sizes(folder)?.iter().sum::<u64>() as f64 - log_bytes;
        Ok(Self { program, data, token, events, rebuild, log_bytes, tables_bytes })
    }

    /// Starts a server without snapshots. It applies every event itself, like a server that never restarts.
    pub(super) fn replay(&self) -> anyhow::Result<Cost> {
        fs::remove_dir_all(self.snapshots())?;
        let server = self.serve()?;
        let cost = Cost {
            elapsed: server.ready_after,
            processor: server.processor_nanos()?,
            memory: memory_when_idle(&server)?,
        };
        server.stop()?;
        Ok(cost)
    }

    pub(super) fn restart(&self) -> anyhow::Result<Restarted> {
        let process = self.serve()?;
        let memory = memory_when_idle(&process)?;
        Ok(Restarted { processor: process.processor_nanos()?, memory, process })
    }

    /// Returns the size of the newest snapshot, which is the largest.
    pub(super) fn snapshot_bytes(&self) -> anyhow::Result<f64> {
        Ok(file_sizes(&self.snapshots())?.into_iter().max().context("the server left no snapshot")? as f64)
    }

    fn serve(&self) -> anyhow::Result<Process> {
        serve_with(&self.program, self.data.path(), &RAISED_RATE_LIMITS)
    }

    fn snapshots(&self) -> PathBuf {
        self.data.path().join("snapshots")
    }
}

fn memory_when_idle(server: &Process) -> anyhow::Result<f64> {
    server.wait_until_idle()?;
    server.anonymous_bytes()
}

fn write_log(folder: &Path, rbac: &RbacW, events: u64) -> anyhow::Result<u64> {
    tokio::runtime::Runtime::new()?.block_on(async {
        let store = SqliteStore::open(folder, Access::Server).await?;
        let written = logs::write(store.as_ref(), Aging::new(rbac).events(events)).await;
        store.close().await;
        written.context("write the log")
    })
}

/// Returns the sizes of the files that lie directly in a folder.
fn file_sizes(folder: &Path) -> anyhow::Result<Vec<u64>> {
    fs::read_dir(folder)?.map(|entry| Ok(entry?.metadata()?.len())).collect()
}
