//! Measures the periods of one permission on one object, beside a replay of the same log. Each measurement has its own
//! process, so that its peak memory can be read. None uses a snapshot, which is the worst case for a server.

use crate::{
    child::memory_bytes,
    logs::{self, timed},
    measure::{Spread, count, ratio, shown},
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use charter_control::fold_log;
use charter_events::{Actor, Event, EventMeta, GrantIssued, GrantRevoked, Offset, Scope};
use charter_policy::{
    Policy,
    periods::{PagePosition, Period, PeriodQuestion},
};
use charter_replay_tools::periods::{KnownLog, PeriodReader, Reading};
use charter_store::{AsOf, LogStore};
use charter_store_sqlite::{Access, SqliteStore};
use charter_testkit::{
    History, ids, to_user,
    workload::{Aging, RbacW, Size},
};
use serde::{Deserialize, Serialize};
use std::{
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

const PERMISSION: &str = "bench0.resource00.action0";
const VISITOR: &str = "visitor";
/// Each grant is issued and revoked, which makes 10,000 commands.
const GRANTS: usize = 5_000;
/// So many of the grants are on the object, which makes 100 changes of its access.
const GRANTS_ON_OBJECT: usize = 50;
/// The long log has a month of 91,000 events a day at its end.
const LONG_LOG_EVENTS: u64 = 10_000_000;
const MONTH_EVENTS: u64 = 2_700_000;
/// How long a server reads for one page.
const PAGE_TIME: Duration = Duration::from_secs(5);

/// One measurement.
#[derive(clap::Args)]
pub(crate) struct Plan {
    data: PathBuf,
    /// The number of the object in the workload
    object: usize,
    /// The first version of the span. Without it, the log is only replayed
    from: Option<u64>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Measured {
    nanos: f64,
    peak_bytes: f64,
}

#[derive(Default)]
struct Samples {
    nanos: Vec<f64>,
    megabytes: Vec<f64>,
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Periods of access at {}", world.name));
    let data = world.copy_of(&logs::data_folder(world)?)?;
    let object = RbacW::new(world.size, world.options.seed).object_count() - 1;
    let from = tokio::runtime::Runtime::new()?.block_on(append_commands(data.path(), object))?;
    let mut replay = Samples::default();
    let mut recent = Samples::default();
    let mut whole = Samples::default();
    for _ in 0..world.options.repeats {
        for (samples, from) in [(&mut replay, None), (&mut recent, Some(from)), (&mut whole, Some(0))] {
            let measured = in_child(data.path(), object, from)?;
            samples.nanos.push(measured.nanos);
            samples.megabytes.push(measured.peak_bytes / 1e6);
        }
    }
    report.head(&["what", "time", "ratio to the replay", "peak memory, MB"]);
    for (what, samples, goal) in [
        ("a replay", &replay, None),
        ("periods in 10,000 commands, of which 100 change the access", &recent, Some(3.0)),
        ("periods in the whole log", &whole, Some(10.0)),
    ] {
        let share = Spread::of_ratios(&samples.nanos, &replay.nanos);
        let memory = Spread::of(samples.megabytes.clone()).text(count);
        report.row(&[what.to_owned(), shown(Spread::of(samples.nanos.clone())), share.text(ratio), memory]);
        if let Some(max) = goal.filter(|_| world.size == Size::M) {
            report.at_most(what, max, "a replay", share);
        }
    }
    report.paragraph("");
    if world.size == Size::M {
        for (limit, samples) in [("that for 10,000 commands", &recent), ("that of a replay", &replay)] {
            let share = Spread::of_ratios(&whole.megabytes, &samples.megabytes);
            report.at_most("memory for periods in the whole log", 1.2, limit, share);
        }
        measure_long_log(report, world, object)?;
    }
    Ok(())
}

/// The object is as old as the log, so no event can be skipped.
fn measure_long_log(report: &mut Report, world: &World<'_>, object: usize) -> anyhow::Result<()> {
    let data = tempfile::tempdir_in(&world.folder)?;
    let head = tokio::runtime::Runtime::new()?.block_on(async {
        let store = SqliteStore::open(data.path(), Access::Server).await?;
        let aging = Aging::new(&RbacW::new(world.size, world.options.seed));
        logs::write(store.as_ref(), aging.events(LONG_LOG_EVENTS)).await?;
        store.close().await;
        append_commands(data.path(), object).await
    })?;
    let mut replay = Samples::default();
    let mut month = Samples::default();
    for _ in 0..world.options.repeats {
        for (samples, from) in [(&mut replay, None), (&mut month, Some(head - MONTH_EVENTS))] {
            let measured = in_child(data.path(), object, from)?;
            samples.nanos.push(measured.nanos);
            samples.megabytes.push(measured.peak_bytes / 1e6);
        }
    }
    let what = "all pages of a month of 2.7 million events, with all causes";
    report.head(&["in a log of ten million events", "time", "peak memory, MB"]);
    for (what, samples) in [("a replay", &replay), (what, &month)] {
        let memory = Spread::of(samples.megabytes.clone()).text(count);
        report.row(&[what.to_owned(), shown(Spread::of(samples.nanos.clone())), memory]);
    }
    report.paragraph("");
    report.at_most(what, 2.0, "a replay", Spread::of_ratios(&month.nanos, &replay.nanos));
    report.at_most(
        "memory for that month",
        2.0,
        "that of a replay",
        Spread::of_ratios(&month.megabytes, &replay.megabytes),
    );
    Ok(())
}

/// Appends the commands of the short span, and returns the version before them.
async fn append_commands(data: &Path, object: usize) -> anyhow::Result<u64> {
    let store = SqliteStore::open(data, Access::Server).await?;
    let from = logs::write(store.as_ref(), History::empty().user(VISITOR).into_events().into_iter()).await?;
    let start = store.head().await?.recorded_at;
    let events = (0..GRANTS).flat_map(|number| {
        let scope = Scope::Object(RbacW::object_id(object - number % (GRANTS / GRANTS_ON_OBJECT)));
        let issued =
            GrantIssued { scope, ..to_user(VISITOR).keys([PERMISSION]).issued(&format!("visit {number}")) };
        let revoked = GrantRevoked { grant: issued.grant };
        [Event::from(issued), Event::from(revoked)]
    });
    let meta = |second| EventMeta {
        offset: Offset::ZERO,
        recorded_at: start.plus_seconds(second),
        actor: Actor::System,
    };
    logs::write(store.as_ref(), (1..).map(meta).zip(events)).await?;
    store.close().await;
    Ok(from)
}

fn in_child(data: &Path, object: usize, from: Option<u64>) -> anyhow::Result<Measured> {
    let mut command = Command::new(std::env::current_exe()?);
    command.arg("periods").arg(data).arg(object.to_string()).args(from.map(|from| from.to_string()));
    let output = command.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(serde_json::from_slice(&output.stdout)?)
}

pub(crate) fn measure(plan: &Plan) -> anyhow::Result<Measured> {
    tokio::runtime::Runtime::new()?.block_on(async {
        let store = SqliteStore::open(&plan.data, Access::ReadOnly).await?;
        let nanos = match plan.from {
            Some(from) => timed(read_periods(store.as_ref(), plan.object, from)).await?.1,
            None => timed(async { Ok(fold_log(store.as_ref(), None).await?) }).await?.1,
        };
        Ok(Measured { nanos, peak_bytes: memory_bytes(std::process::id(), "VmHWM:")? as f64 })
    })
}

async fn read_periods(store: &dyn LogStore, object: usize, from: u64) -> anyhow::Result<()> {
    let head = store.head().await?;
    // A server has its policy at hand, and looks up restores and corrections of the clock there. This log has none.
    let policy = Policy::new();
    let log = KnownLog { store, head, policy: &policy, now: head.recorded_at, ends_at: None };
    let from = AsOf::Offset(Offset::new(from).context("no such offset")?);
    let span = log.span(from, None).await?.context("the span ends before it begins")?;
    let question = PeriodQuestion::who(PERMISSION.parse()?, Scope::Object(RbacW::object_id(object)), false);
    let periods = read_in_pages(PeriodReader { log, span: &span }, &question).await?;
    let visits = periods.iter().filter(|period| period.user == ids::user(VISITOR)).count();
    ensure!(visits == GRANTS_ON_OBJECT, "the visitor has {visits} periods");
    ensure!(periods.iter().all(|period| period.began.is_some()), "a period has no cause");
    Ok(())
}

/// Pauses as a server does between two requests.
async fn read_in_pages(reader: PeriodReader<'_>, question: &PeriodQuestion) -> anyhow::Result<Vec<Period>> {
    let first = PagePosition::default();
    let steps_max = charter_commands::Allowance::Large.query_steps() / 2;
    let mut reading = reader.begin(question, reader.before_first_event(), first, steps_max)?;
    loop {
        let pause_at = Instant::now() + PAGE_TIME;
        reading = reader.read_on(reading, |_, lacks_steps| lacks_steps || Instant::now() >= pause_at).await?;
        if let Reading::Finished(list) = &reading {
            let page = list.page(first, usize::MAX);
            ensure!(page.next.is_none(), "the answer needs a second reading");
            return Ok(reader.with_origins(page).await?.page.periods);
        }
    }
}
