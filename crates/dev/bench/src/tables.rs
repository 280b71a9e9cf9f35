//! Measures building the tables of all projections from a log, as a server does at its first start, beside a bare loop
//! that only writes the same rows and creates the same indexes.

mod bare;

use crate::{
    logs::{self, Location, Log, timed},
    measure::{Spread, count, ratio, time},
    report::Report,
    world::World,
};
use anyhow::Context;
use charter_control::{Engine, EngineConfig, Operations, Projector, ProjectorConfig};
use charter_store::{GenerationRef, OperationState, Store, TABLE_ROWS_MAX};
use charter_tables::{Changes, PROJECTIONS, Row};
use charter_testkit::workload::Size;
use std::{sync::Arc, time::Duration};

/// A build takes seconds, so it is repeated less often than other measurements.
const REPEATS_MAX: u8 = 3;
const POLL_EVERY: Duration = Duration::from_millis(20);
const BUILD_TIME_MAX: Duration = Duration::from_secs(3_600);

/// Measures a world's log in each database.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Building tables at {}", world.name));
    logs::in_each_database(report, world, async |report, log| measure(report, world, log).await)
}

async fn measure(report: &mut Report, world: &World<'_>, log: &Log) -> anyhow::Result<()> {
    let store = log.store.as_ref();
    let mut built = Vec::new();
    let mut bare = Vec::new();
    for _ in 0..world.options.repeats.min(REPEATS_MAX) {
        for generation in store.generations().await? {
            store.retire_generation(&generation.projection, generation.number).await?;
        }
        built.push(build(log).await?);
        // The bare loop has all rows in memory, which takes gigabytes at L.
        if world.size != Size::L {
            let rows = all_rows(store).await?;
            bare.push(match &log.location {
                Location::Sqlite(folder) => bare::sqlite(folder, &rows)?,
                Location::Postgres(url) => bare::postgres(url, &rows).await?,
            });
        }
    }
    let rate = |nanos: f64| log.events as f64 / nanos * 1e9;
    report.head(&[&format!("{}, {} events", log.name(), log.events), "time", "events/s"]);
    let mut row = |what: &str, nanos: Vec<f64>| {
        let rates = Spread::of(nanos.iter().copied().map(rate).collect());
        report.row(&[what.to_owned(), time(Spread::of(nanos).median), rates.text(count)]);
    };
    row("all projections: reading the log, making and writing rows, indexes", built.clone());
    if !bare.is_empty() {
        let both: Vec<f64> = bare.iter().map(|times| times.rows + times.indexes).collect();
        let share = Spread::of_ratios(&both, &built).text(ratio);
        row("bare loop: writing finished rows, and indexes", both);
        row("of that, the rows", bare.iter().map(|times| times.rows).collect());
        row("of that, the indexes", bare.iter().map(|times| times.indexes).collect());
        report.row(&["all projections ÷ bare loop".to_owned(), String::new(), share]);
    }
    report.paragraph("");
    Ok(())
}

/// Starts a server's projector on a log without tables. Returns the nanoseconds until all of them are in use.
async fn build(log: &Log) -> anyhow::Result<f64> {
    let (engine, _) = Engine::start(Arc::clone(&log.store), EngineConfig::default()).await?;
    let config = ProjectorConfig::default();
    Arc::new(Projector::new(&engine, Operations::new(engine.clone()), config)).start();
    let built = tokio::time::timeout(BUILD_TIME_MAX, timed(wait_until_built(log.store.as_ref()))).await;
    engine.stop_tasks().await;
    Ok(built??.1)
}

async fn wait_until_built(store: &dyn Store) -> anyhow::Result<()> {
    loop {
        let generations = store.generations().await?;
        let operations = store.operations().await?;
        if generations.iter().filter(|one| one.active && one.indexed).count() == PROJECTIONS.len()
            && operations.iter().all(|one| one.state == OperationState::Done)
        {
            return Ok(());
        }
        let has_stopped = |state| matches!(state, OperationState::Failed | OperationState::Cancelled);
        if let Some(stopped) = operations.iter().find(|one| has_stopped(one.state)) {
            anyhow::bail!("building `{}` stopped: {}", stopped.target, stopped.detail);
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
}

/// Reads the rows of every table, in the order of their keys.
async fn all_rows(store: &dyn Store) -> anyhow::Result<Vec<bare::Table>> {
    let mut tables = Vec::new();
    for generation in store.generations().await? {
        let spec =
            charter_tables::projection(&generation.projection).context("an unknown projection")?.spec();
        let target = GenerationRef { spec, number: generation.number };
        for (index, table) in spec.tables.iter().enumerate() {
            let mut rows = Changes::default();
            let mut after = None::<Row>;
            loop {
                let page = store.scan_rows(target, index, after.as_ref(), TABLE_ROWS_MAX).await?;
                let Some(last) = page.last() else { break };
                after = Some(last[..table.key].to_vec());
                page.into_iter().for_each(|row| rows.insert(index, table.key, row));
            }
            tables.push(bare::Table { spec: table, rows });
        }
    }
    Ok(tables)
}
