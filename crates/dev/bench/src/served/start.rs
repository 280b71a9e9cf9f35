//! Measures the start of a real server until it is ready: by replay, and from a snapshot.

use super::server::serve;
use crate::{
    logs,
    measure::{Spread, shown},
    report::Report,
    world::World,
};
use anyhow::ensure;
use charter_testkit::workload::Size;
use std::path::Path;

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;
/// A replay of the largest logs takes too long for more.
const REPLAYS_MAX: u8 = 3;

/// The nanoseconds and the peak of memory of several starts.
struct Starts {
    time: Spread,
    gib: Spread,
}

/// Measures both kinds of start.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let data = world.copy_of(&logs::data_folder(world)?)?;
    let snapshots = data.path().join("snapshots");
    let has_snapshot = || snapshots.read_dir().is_ok_and(|mut files| files.next().is_some());
    let repeats = world.options.repeats;
    let replayed = starts(data.path(), repeats.min(REPLAYS_MAX), || {
        if has_snapshot() {
            std::fs::remove_dir_all(&snapshots)?;
        }
        Ok(())
    })?;
    serve(data.path(), &[])?.stop()?;
    let loaded = starts(data.path(), repeats, || {
        ensure!(has_snapshot(), "a server that was stopped left no snapshot");
        Ok(())
    })?;

    let gib = |spread: Spread| format!("{} GiB", spread.text(|gib| format!("{gib:.2}")));
    report.section(&format!("Start at {}", world.name));
    report.paragraph(
        "From the start of the process until `/readyz` succeeds, on SQLite, with the files cached.",
    );
    report.head(&["start", "time", "memory at its peak"]);
    report.row(&["from a snapshot".to_owned(), shown(loaded.time), gib(loaded.gib)]);
    report.row(&["by replay".to_owned(), shown(replayed.time), gib(replayed.gib)]);
    report.paragraph("");
    if world.size == Size::L {
        report.goal("start at L from a snapshot", "≤ 2 s", &shown(loaded.time), loaded.time.median <= 2e9);
        report.goal("its memory at the peak", "≤ 1 GiB", &gib(loaded.gib), loaded.gib.median <= 1.0);
        report.goal("start at L by replay", "≤ 16 s", &shown(replayed.time), replayed.time.median <= 16e9);
    }
    Ok(())
}

/// Starts servers one after another. Each is killed when it is ready, so it writes no snapshot of the head.
fn starts(data: &Path, repeats: u8, prepare: impl Fn() -> anyhow::Result<()>) -> anyhow::Result<Starts> {
    let mut times = Vec::new();
    let mut peaks = Vec::new();
    for _ in 0..repeats {
        prepare()?;
        let process = serve(data, &[])?;
        times.push(process.ready_after);
        peaks.push(process.peak_bytes()? / GIB);
    }
    Ok(Starts { time: Spread::of(times), gib: Spread::of(peaks) })
}
