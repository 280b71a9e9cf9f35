//! Measures building the tables of the projections from a log.

use crate::{
    logs::{self, Log, timed},
    measure::count,
    report::Report,
    world::World,
};
use charter_events::Timestamp;
use charter_replay_tools::rebuild::rebuild;
use charter_tables::PROJECTIONS;

/// Measures a world's log in each database.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Building tables at {}", world.name));
    logs::in_each_database(report, world, measure)
}

async fn measure(report: &mut Report, log: &Log) -> anyhow::Result<()> {
    let store = log.store.as_ref();
    report.head(&[&format!("{}, {} events", log.name(), log.events), "events/s"]);
    for projection in PROJECTIONS {
        let (done, nanos) =
            timed(async { Ok(rebuild(store, store, *projection, Timestamp::MIN, |_| ()).await?) }).await?;
        let what = format!("`{}` ({} rows)", done.projection, done.rows);
        report.row(&[what, count(log.events as f64 / nanos * 1e9)]);
    }
    report.paragraph("");
    Ok(())
}
