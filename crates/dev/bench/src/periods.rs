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
    periods::{PageLimits, PeriodQuestion},
};
use charter_replay_tools::periods::{KnownLog, PeriodReader};
use charter_store::{AsOf, LogStore};
use charter_store_sqlite::{Access, SqliteStore};
use charter_testkit::{
    History, ids, to_user,
    workload::{RbacW, Size},
};
use serde::{Deserialize, Serialize};
use std::{
    path::{Path, PathBuf},
    process::Command,
};

const PERMISSION: &str = "bench0.resource00.action0";
const VISITOR: &str = "visitor";
/// Each grant is issued and revoked, which makes 10,000 commands.
const GRANTS: usize = 5_000;
/// So many of the grants are on the object, which makes 100 changes of its access.
const GRANTS_ON_OBJECT: usize = 50;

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
    }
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
    let limits = PageLimits { first: 0, rows: usize::MAX, steps_max: u64::MAX };
    let page = PeriodReader::from_first_event(log, &span).page(&question, limits).await?.page;
    let visits = page.periods.iter().filter(|period| period.user == ids::user(VISITOR)).count();
    ensure!(page.next.is_none() && visits == GRANTS_ON_OBJECT, "the visitor has {visits} periods");
    Ok(())
}
