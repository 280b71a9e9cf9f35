//! Watches whether the installation that a take-over would replace still makes changes.

use super::{args::Args, backup_files::BackupFiles, sources::old_store_location};
use crate::{
    exit::{Exit, Failure, Outcome, ResultExt},
    output::to_stderr,
};
use charter_bus_nats::connect;
use charter_events::{LogId, Offset};
use charter_server::{
    input::SecretArg,
    loss::head_in_folder,
    store::{Access, StoreLocation},
};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep_until};

const WATCHED_FOR: Duration = Duration::from_secs(5);

/// The last event that each source had when the watch began. The restore reads its sources while it watches.
pub(super) struct Watch {
    began_at: Instant,
    last_events: BTreeMap<&'static str, u64>,
}

impl Watch {
    pub(super) async fn begin(args: &Args, location: &StoreLocation, backup: &BackupFiles) -> Self {
        Self { last_events: last_events(args, location, backup).await, began_at: Instant::now() }
    }

    /// Waits for the end of the watch. If a source has grown, returns a sentence that says how.
    pub(super) async fn growth(
        self,
        args: &Args,
        location: &StoreLocation,
        backup: &BackupFiles,
    ) -> Option<String> {
        if self.last_events.is_empty() {
            return None;
        }
        sleep_until(self.began_at + WATCHED_FOR).await;
        last_events(args, location, backup).await.into_iter().find_map(|(source, last)| {
            let before = self.last_events.get(source).filter(|before| **before < last)?;
            Some(format!("{source} went from event {before} to {last}"))
        })
    }
}

pub(super) fn still_running(growth: &str) -> Failure {
    Failure::new(
        Exit::Conflict,
        format!("nothing was changed, because the old installation still runs: {growth}"),
    )
    .hint("stop its servers, and run the command again")
    .hint("if you can't reach them, add `--even-if-running`: their latest changes are then lost")
}

/// A source that does not answer is left out, with a warning.
async fn last_events(
    args: &Args,
    location: &StoreLocation,
    backup: &BackupFiles,
) -> BTreeMap<&'static str, u64> {
    let log_id = backup.log_id();
    let sources = [
        ("the place of the backups", last_in_place(backup).await),
        ("the stream", last_in_stream(args, log_id).await),
        ("the old store", last_in_old_store(args, location).await),
        ("the data folder", last_in_folder(location, log_id)),
    ];
    let mut last_events = BTreeMap::new();
    for (source, last) in sources {
        match last {
            Ok(last) => last_events.extend(last.map(|last| (source, last))),
            Err(failure) => to_stderr(&format!(
                "warning: {source} does not show whether the old installation still runs: {}",
                failure.message
            )),
        }
    }
    last_events
}

async fn last_in_place(backup: &BackupFiles) -> Outcome<Option<u64>> {
    let Some(found) = &backup.place else { return Ok(None) };
    let installation = found.place.installation(backup.log_id()).await.context("read it")?;
    let parts = installation.segments_of(installation.timelines.current());
    let of_backups = installation.backups_to_try(None).first().map(|newest| newest.offset);
    Ok(parts.iter().map(|part| part.last).chain(of_backups).max().map(Offset::get))
}

async fn last_in_stream(args: &Args, log_id: LogId) -> Outcome<Option<u64>> {
    let Some(config) = args.nats.config("charter system restore")? else { return Ok(None) };
    let bus = connect(&config).await.context("connect to it")?;
    Ok(bus.stream_state(log_id).await.context("read it")?.map(|state| state.last))
}

async fn last_in_old_store(args: &Args, target: &StoreLocation) -> Outcome<Option<u64>> {
    let Some(address) = args.old_store.as_ref().and_then(SecretArg::given) else { return Ok(None) };
    let opened = old_store_location(address, target)?.open(Access::ReadOnly).await?;
    let head = opened.store.head().await;
    opened.close().await;
    Ok(Some(head.context("read it")?.offset.get()))
}

fn last_in_folder(location: &StoreLocation, log_id: LogId) -> Outcome<Option<u64>> {
    let head = head_in_folder(location.data_folder()).context("read it")?;
    Ok(head.filter(|head| head.log_id == log_id).map(|head| head.offset.get()))
}
