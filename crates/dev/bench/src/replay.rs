//! Measures the replay of a log, beside a bare loop that only reads and decodes it.

use crate::{
    logs::{self, Location, Log, timed},
    measure::{Spread, count, ratio},
    report::Report,
    world::World,
};
use charter_control::fold_log;
use charter_events::Event;
use futures_util::TryStreamExt;
use sqlx::{Connection, PgConnection, Row};
use std::{hint::black_box, path::Path};

// The positions of columns in the table of events, which are the same in both databases.
const TYPE: usize = 5;
const SCHEMA: usize = 6;
const PAYLOAD: usize = 13;

/// Measures a world's log in each database.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Replay at {}", world.name));
    logs::in_each_database(report, world, async |report, log| measure(report, world, log).await)
}

async fn measure(report: &mut Report, world: &World<'_>, log: &Log) -> anyhow::Result<()> {
    let store = log.store.as_ref();
    let rate = |nanos: f64| log.events as f64 / nanos * 1e9;
    let mut read = Vec::new();
    let mut replayed = Vec::new();
    for _ in 0..world.options.repeats {
        let (events, nanos) = timed(read_and_decode(&log.location)).await?;
        anyhow::ensure!(events == log.events, "the bare loop read {events} of {} events", log.events);
        read.push(rate(nanos));
        replayed.push(rate(timed(async { Ok(fold_log(store, None).await?) }).await?.1));
    }
    let share = Spread::of_ratios(&replayed, &read);
    let read = Spread::of(read);
    let replayed = Spread::of(replayed);
    report.head(&[&format!("{}, {} events", log.name(), log.events), "events/s"]);
    report.row(&["a bare loop on one thread: one query, decoding".to_owned(), read.text(count)]);
    report.row(&["replay: reading, checking the chain, decoding, applying".to_owned(), replayed.text(count)]);
    report.row(&["replay ÷ bare loop".to_owned(), share.text(ratio)]);
    report.paragraph("");
    Ok(())
}

/// Reads all rows with one query of the database's driver, decodes each payload, and returns how many there were.
async fn read_and_decode(location: &Location) -> anyhow::Result<u64> {
    match location {
        Location::Sqlite(folder) => from_sqlite(&folder.join("charter.db")),
        Location::Postgres(url) => from_postgres(url).await,
    }
}

fn from_sqlite(database: &Path) -> anyhow::Result<u64> {
    let connection = rusqlite::Connection::open(database)?;
    let mut statement = connection.prepare("SELECT * FROM events ORDER BY \"offset\"")?;
    let mut rows = statement.query([])?;
    let mut events = 0;
    while let Some(row) = rows.next()? {
        let type_name = row.get_ref(TYPE)?.as_str()?;
        let payload = row.get_ref(PAYLOAD)?.as_blob()?;
        black_box(Event::decode(type_name, row.get(SCHEMA)?, payload)?);
        events += 1;
    }
    Ok(events)
}

async fn from_postgres(url: &str) -> anyhow::Result<u64> {
    let mut connection = PgConnection::connect(url).await?;
    let mut rows = sqlx::query("SELECT * FROM log.events ORDER BY \"offset\"").fetch(&mut connection);
    let mut events = 0;
    while let Some(row) = rows.try_next().await? {
        let schema = u16::try_from(row.try_get::<i32, _>(SCHEMA)?)?;
        black_box(Event::decode(row.try_get(TYPE)?, schema, row.try_get(PAYLOAD)?)?);
        events += 1;
    }
    Ok(events)
}
