//! Watches whether the installation that a take-over would replace still makes changes.

use super::{args::Args, backup_files::BackupFiles, sources::old_store_location};
use crate::exit::{Exit, Failure};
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

/// A source that does not answer is left out here, because the search for later events reports it.
async fn last_events(
    args: &Args,
    location: &StoreLocation,
    backup: &BackupFiles,
) -> BTreeMap<&'static str, u64> {
    let log_id = backup.log_id();
    let head_file =
        head_in_folder(location.data_folder()).ok().flatten().filter(|head| head.log_id == log_id);
    let sources = [
        ("the place of the backups", last_in_place(backup).await.map(Offset::get)),
        ("the stream", last_in_stream(args, log_id).await),
        ("the old store", last_in_old_store(args, location).await.map(Offset::get)),
        ("the data folder", head_file.map(|head| head.offset.get())),
    ];
    sources.into_iter().filter_map(|(source, last)| Some((source, last?))).collect()
}

async fn last_in_place(backup: &BackupFiles) -> Option<Offset> {
    let installation = backup.place.as_ref()?.place.installation(backup.log_id()).await.ok()?;
    let parts = installation.segments_of(installation.timelines.current());
    let of_backups = installation.backups_to_try(None).first().map(|newest| newest.offset);
    parts.iter().map(|part| part.last).chain(of_backups).max()
}

async fn last_in_stream(args: &Args, log_id: LogId) -> Option<u64> {
    let bus = connect(&args.nats.config("charter system restore").ok()??).await.ok()?;
    Some(bus.stream_state(log_id).await.ok()??.last)
}

async fn last_in_old_store(args: &Args, target: &StoreLocation) -> Option<Offset> {
    let address = args.old_store.as_ref().and_then(SecretArg::given)?;
    let opened = old_store_location(address, target).ok()?.open(Access::ReadOnly).await.ok()?;
    let head = opened.store.head().await;
    opened.close().await;
    Some(head.ok()?.offset)
}
