//! An application with folders and documents, on Charter with its default settings and on OpenFGA and SpiceDB. All
//! share one PostgreSQL, and must give a naive model's answers before anything is timed.

mod calls;
mod charter;
mod comparison;
mod contender;
mod database;
mod model;
mod openfga;
mod own_limits;
mod spicedb;

use super::process::Process;
use crate::{
    measure::{Spread, count, shown, time},
    report::Report,
    world::World,
};
use calls::{Call, Calls};
use charter::Charter;
use charter_test_services::Postgres;
use charter_testkit::{Rng, workload::Size};
use comparison::{CHECK_CALLERS, Comparison, LIST_CALLERS};
use contender::Footprint;
use model::Model;
use openfga::OpenFga;
use own_limits::Pairs;
use spicedb::SpiceDb;

const USUAL_USERS: usize = 10_000;
const MIB: f64 = 1024.0 * 1024.0;
const DATABASE_MIB_MAX: f64 = 400.0;
const P99_NANOS_MAX: f64 = 5e6;

/// At the sizes above M, it compares Charter with itself at size M.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("An application's documents at {}", world.name));
    let postgres = match database::start_postgres() {
        Ok(postgres) => postgres,
        Err(error) => {
            report.paragraph(&format!("This was not measured, because PostgreSQL did not start: {error:#}."));
            return Ok(());
        }
    };
    match world.size {
        Size::Xs | Size::S => compare_servers(report, world, &postgres, USUAL_USERS / 10),
        Size::M => compare_servers(report, world, &postgres, USUAL_USERS),
        Size::L | Size::Xl => compare_sizes(report, world, &postgres),
    }
}

/// A model in Charter, with the calls about it.
struct Installed {
    model: Model,
    calls: Calls,
    charter: Charter,
    footprint: Footprint,
}

impl Installed {
    fn new(world: &World<'_>, postgres: &Postgres, users: usize, rng: &mut Rng) -> anyhow::Result<Self> {
        let model = Model::generate(users, rng);
        let calls = Calls::generate(&model, rng);
        let (charter, footprint) = Charter::load(world, postgres, &model)?;
        charter.contender().require_agreement(&model, &calls)?;
        Ok(Self { model, calls, charter, footprint })
    }
}

fn compare_servers(
    report: &mut Report,
    world: &World<'_>,
    postgres: &Postgres,
    users: usize,
) -> anyhow::Result<()> {
    let mut rng = Rng::new(world.options.seed);
    let installed = Installed::new(world, postgres, users, &mut rng)?;
    let Installed { model, calls, charter, footprint } = &installed;
    report.paragraph(&format!(
        "{users} users, {} groups, {} folders and {} documents.",
        model.groups.len(),
        model.folders.len(),
        model.documents.len()
    ));
    let to_bare = own_limits::checks_beside_bare_axum(report, world, &charter.contender(), calls)?;
    let p99 = own_limits::checks_beside_lists(report, world, &charter.contender(), calls)?;
    compare_with_peers(report, world, postgres, &installed, &mut rng)?;
    let database_mib = footprint.database_bytes / MIB;
    let to_raised =
        own_limits::beside_raised_limits(report, world, installed.charter, &installed.model, &mut rng)?;
    if world.size == Size::M {
        report.at_least("an application's check", 0.75, "bare axum with the same answer", to_bare);
        report.goal(
            "a check beside 16 callers of lists",
            "p99 ≤ 5 ms",
            &shown(p99),
            p99.median <= P99_NANOS_MAX,
        );
        report.at_least(
            "an application's filters with default limits",
            0.9,
            "raised limits",
            to_raised.filters,
        );
        report.at_least(
            "an application's changes with default limits",
            0.9,
            "raised limits",
            to_raised.changes,
        );
        let measured = format!("{database_mib:.0} MiB");
        report.goal(
            "the database of an application",
            "≤ 400 MiB",
            &measured,
            database_mib <= DATABASE_MIB_MAX,
        );
    }
    Ok(())
}

fn compare_with_peers(
    report: &mut Report,
    world: &World<'_>,
    postgres: &Postgres,
    installed: &Installed,
    rng: &mut Rng,
) -> anyhow::Result<()> {
    let Installed { model, calls, charter, footprint } = installed;
    let options = world.options;
    let openfga =
        options.openfga.as_ref().map(|program| OpenFga::load(program, postgres, model)).transpose()?;
    let spicedb =
        options.spicedb.as_ref().map(|program| SpiceDb::load(program, postgres, model)).transpose()?;
    let mut contenders = vec![charter.contender()];
    let mut footprints = vec![(footprint, &charter.process)];
    match &openfga {
        None => report.paragraph("OpenFGA was not measured: `--openfga` names its program."),
        Some((servers, footprint)) => {
            contenders.extend(servers.contenders());
            footprints.push((footprint, &servers.processes[0]));
        }
    }
    match &spicedb {
        None => report.paragraph("SpiceDB was not measured: `--spicedb` names its program."),
        Some((server, footprint)) => {
            contenders.extend(server.contenders());
            footprints.push((footprint, &server.process));
        }
    }
    contenders.iter().try_for_each(|contender| contender.require_agreement(model, calls))?;

    let comparison = Comparison { world, contenders: &contenders };
    let rates = comparison.measure_questions(report, calls)?;
    comparison.measure_shares(report, model, rng, || charter.settle())?;
    show_footprints(report, &footprints)?;
    let mut goal = |what: &str, least: f64, peer: &str, ratio: Option<Spread>| {
        if let (Some(ratio), Size::M) = (ratio, world.size) {
            report.at_least(what, least, peer, ratio);
        }
    };
    let to_uncached = |rates| comparison.ratio_to(rates, &[openfga::WITHOUT_CACHES]);
    let to_cached = |rates| comparison.ratio_to(rates, &openfga::WITH_CACHES);
    goal("a repeated check", 7.0, "OpenFGA with caches", to_cached(&rates.repeated_checks));
    goal("a user's documents", 25.0, "OpenFGA", to_uncached(&rates.lists));
    goal("a user's documents", 12.0, "OpenFGA with caches", to_cached(&rates.lists));
    Ok(())
}

fn show_footprints(report: &mut Report, footprints: &[(&Footprint, &Process)]) -> anyhow::Result<()> {
    report.head(&["", "loading", "database, MiB", "peak of memory, MiB"]);
    for (footprint, process) in footprints {
        report.row(&[
            footprint.product.to_owned(),
            time(footprint.loading_nanos),
            count(footprint.database_bytes / MIB),
            count(process.peak_bytes()? / MIB),
        ]);
    }
    report.paragraph("");
    Ok(())
}

fn compare_sizes(report: &mut Report, world: &World<'_>, postgres: &Postgres) -> anyhow::Result<()> {
    let mut rng = Rng::new(world.options.seed);
    let usual = Installed::new(world, postgres, USUAL_USERS, &mut rng)?;
    let large = Installed::new(world, postgres, 10 * USUAL_USERS, &mut rng)?;
    report.head(&["requests a second", "at ten times the size", "at M", "ratio"]);
    let mut row = |what: &str, calls_of: fn(&Calls) -> &[Call], callers: usize| -> anyhow::Result<Spread> {
        let rate = |it: &Installed| {
            anyhow::Ok(it.charter.contender().load(world, calls_of(&it.calls), callers)?.per_second)
        };
        let mut pairs = Pairs::default();
        for _ in 0..world.options.repeats {
            pairs.limits.push(rate(&usual)?);
            pairs.rates.push(rate(&large)?);
        }
        Ok(pairs.show(report, what))
    };
    row("a random check", |calls| &calls.checks, CHECK_CALLERS)?;
    row("50 checks of one user", |calls| &calls.batches, LIST_CALLERS)?;
    let readers = row("who reads a document", |calls| &calls.readers, LIST_CALLERS)?;
    row("a user's documents", |calls| &calls.readable, LIST_CALLERS)?;
    report.paragraph("");
    show_footprints(report, &[(&large.footprint, &large.charter.process)])?;
    report.at_least("who reads a document at ten times the size", 0.7, "at M", readers);
    Ok(())
}
