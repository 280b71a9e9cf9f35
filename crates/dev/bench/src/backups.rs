//! Backing up new events as a segment after a short and a long history, and the size of all segments.

use crate::{
    logs::{timed, write},
    measure::{Spread, count, ratio, shown},
    report::Report,
    world::World,
};
use charter_events::{Event, EventMeta, Timestamp};
use charter_policy::Policy;
use charter_replay_tools::backup::{self, Encoding, Place, SegmentWriter};
use charter_store::Store;
use charter_store_sqlite::{Access, SqliteStore};
use charter_testkit::workload::{Aging, RbacW};
use std::sync::Arc;
use tempfile::TempDir;

const YOUNG_EVENTS: usize = 30_000;
const OLD_EVENTS: usize = 300_000;
const NEW_EVENTS: usize = 1_000;
const ROUNDS: usize = 15;
const TIME_RATIO_MAX: f64 = 1.5;
const SIZE_RATIO_MAX: f64 = 0.25;

/// A log with its segments, and the events that it has yet to get.
struct BackedUpLog<Events> {
    folder: TempDir,
    store: Arc<dyn Store>,
    writer: SegmentWriter,
    coming: Events,
}

impl<Events: Iterator<Item = (EventMeta, Event)>> BackedUpLog<Events> {
    async fn new(world: &World<'_>, coming: Events, events: usize) -> anyhow::Result<Self> {
        let folder = world.private_folder()?;
        let store: Arc<dyn Store> = SqliteStore::open(&folder.path().join("data"), Access::Server).await?;
        let writer = SegmentWriter::new(Place::in_folder(&folder.path().join("segments")));
        let mut log = Self { folder, store, writer, coming };
        log.back_up(events).await?;
        Ok(log)
    }

    /// Appends events, and returns the nanoseconds that backing them up takes.
    async fn back_up(&mut self, events: usize) -> anyhow::Result<f64> {
        write(self.store.as_ref(), self.coming.by_ref().take(events)).await?;
        // The policy only says who was erased, and this log erases no key.
        let policy = Policy::new();
        let (round, nanos) =
            timed(async { Ok(self.writer.round(self.store.as_ref(), &policy, Timestamp::MIN).await?) })
                .await?;
        anyhow::ensure!(round.segments > 0, "no segment was written");
        Ok(nanos)
    }
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Segments at {}", world.name));
    let rbac = RbacW::new(world.size, world.options.seed);
    let events = || Aging::new(&rbac).events(2 * OLD_EVENTS as u64);
    tokio::runtime::Runtime::new()?.block_on(async {
        let mut young = BackedUpLog::new(world, events(), YOUNG_EVENTS).await?;
        let mut old = BackedUpLog::new(world, events(), OLD_EVENTS).await?;
        let mut young_times = Vec::new();
        let mut old_times = Vec::new();
        for _ in 0..ROUNDS {
            young_times.push(young.back_up(NEW_EVENTS).await?);
            old_times.push(old.back_up(NEW_EVENTS).await?);
        }
        let share = Spread::of_ratios(&old_times, &young_times);
        report.paragraph("On SQLite, into a folder. Both logs get their new events in turn.");
        report.head(&["", "after 30,000 events", "after 300,000 events", "ratio"]);
        let what = "a segment of 1,000 events";
        report.row(&[
            what.to_owned(),
            shown(Spread::of(young_times)),
            shown(Spread::of(old_times)),
            share.text(ratio),
        ]);
        report.at_most(
            &format!("{what} in an old installation"),
            TIME_RATIO_MAX,
            "that with a tenth of the events",
            share,
        );
        report.paragraph("");

        let installations = Place::in_folder(&old.folder.path().join("segments")).list().await?;
        let segments: u64 =
            installations.iter().flat_map(|it| &it.segments).map(|segment| segment.bytes).sum();
        let store = old.store.as_ref();
        let whole =
            backup::write(store, Timestamp::MIN, false, &Encoding::Plain, &mut std::io::sink(), &mut |_| {
                true
            })
            .await?
            .bytes;
        report.paragraph(&format!(
            "All segments have {} bytes, and an uncompressed backup has {}.",
            count(segments as f64),
            count(whole as f64)
        ));
        let share = Spread::of_ratios(&[segments as f64], &[whole as f64]);
        report.at_most("the size of all segments", SIZE_RATIO_MAX, "an uncompressed backup", share);
        Ok(())
    })
}
