//! Measures appends to each store, beside plain inserts of as many rows, and the verification of what was appended.
//! Every commit is synced to the disk.

use crate::{
    logs::{self, Location, Log, timed},
    measure::{Spread, count, ratio},
    report::Report,
    served::bare_commands::{BareLog, ROW_BYTES},
    world::World,
};
use charter_events::Offset;
use charter_store::{Store, verify};
use charter_store_conformance::{EventWriter, batch_of};
use sqlx::{Connection, PgConnection, raw_sql};

/// One event a commit, as from a single caller, up to the batches of an import.
const LOADS: [Load; 4] = [
    Load { commits: 1_000, events_a_commit: 1 },
    Load { commits: 500, events_a_commit: 10 },
    Load { commits: 100, events_a_commit: 100 },
    Load { commits: 10, events_a_commit: 1_000 },
];

/// What one repeat writes.
#[derive(Clone, Copy)]
struct Load {
    commits: usize,
    events_a_commit: usize,
}

impl Load {
    fn events_a_second(self, nanos: f64) -> f64 {
        (self.commits * self.events_a_commit) as f64 / nanos * 1e9
    }
}

/// Appends to a copy of a world's log in each database.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Appends to the log of {}", world.name));
    logs::in_each_database(report, world, async |report, log| measure(report, world, log).await)
}

async fn measure(report: &mut Report, world: &World<'_>, log: &Log) -> anyhow::Result<()> {
    let store = log.store.as_ref();
    let events_column = format!("{}, events a commit", log.name());
    report.head(&[&events_column, "the store, events/s", "plain inserts, rows/s", "ratio"]);
    for load in LOADS {
        let mut inserted = Vec::new();
        let mut appended = Vec::new();
        for _ in 0..world.options.repeats {
            inserted.push(load.events_a_second(plain_inserts(world, &log.location, load).await?));
            let ((), nanos) = timed(append(store, load)).await?;
            appended.push(load.events_a_second(nanos));
        }
        let share = Spread::of_ratios(&appended, &inserted);
        report.row(&[
            load.events_a_commit.to_string(),
            Spread::of(appended).text(count),
            Spread::of(inserted).text(count),
            share.text(ratio),
        ]);
    }
    let mut verified = Vec::new();
    for _ in 0..world.options.repeats {
        let (scan, nanos) = timed(async { Ok(verify::scan(store, Offset::ZERO, |_| ()).await?) }).await?;
        verified.push(scan.events as f64 / nanos * 1e9);
    }
    report.paragraph(&format!("\nVerifying the whole log: {} events/s.", Spread::of(verified).text(count)));
    Ok(())
}

async fn append(store: &dyn Store, load: Load) -> anyhow::Result<()> {
    for _ in 0..load.commits {
        let mut append = store.append().await?;
        let mut writer = EventWriter::new(append.head());
        let events = (0..load.events_a_commit).flat_map(|_| writer.command(1)).collect();
        append.write(&batch_of(events)).await?;
        append.commit().await?;
    }
    Ok(())
}

/// Inserts rows into a new table, with one statement for each, and returns the nanoseconds.
async fn plain_inserts(world: &World<'_>, location: &Location, load: Load) -> anyhow::Result<f64> {
    const CREATE: &str = "DROP TABLE IF EXISTS public.rows; \
        CREATE TABLE public.rows (id bigint PRIMARY KEY GENERATED ALWAYS AS IDENTITY, body bytea NOT NULL)";
    let ((), nanos) = match location {
        Location::Sqlite(_) => {
            let folder = world.private_folder()?;
            let mut bare = BareLog::create(&folder.path().join("bare.db"))?;
            timed(async { (0..load.commits).try_for_each(|_| bare.commit(load.events_a_commit)) }).await?
        }
        Location::Postgres(url) => {
            let mut connection = PgConnection::connect(url).await?;
            raw_sql(CREATE).execute(&mut connection).await?;
            timed(insert_into_postgres(&mut connection, load)).await?
        }
    };
    Ok(nanos)
}

async fn insert_into_postgres(connection: &mut PgConnection, load: Load) -> anyhow::Result<()> {
    let body = vec![7_u8; ROW_BYTES];
    for _ in 0..load.commits {
        let mut transaction = connection.begin().await?;
        for _ in 0..load.events_a_commit {
            let insert = sqlx::query("INSERT INTO public.rows (body) VALUES ($1)").bind(body.as_slice());
            insert.execute(&mut *transaction).await?;
        }
        transaction.commit().await?;
    }
    Ok(())
}
