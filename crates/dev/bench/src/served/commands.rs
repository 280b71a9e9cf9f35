//! Measures commands over HTTP, beside bare axum that commits a row to the same kind of database. Both are durable.

use super::{
    client::request,
    distant,
    fleet::Fleet,
    grants::{COMMANDS_PER_SECOND_MAX, Keys, grants},
    load::{Measured, Requests, rates},
    process::Process,
    server::{RAISED_RATE_LIMITS, Server, wait_for_tables},
};
use crate::{
    measure::{Spread, count, once, ratio, shown},
    report::Report,
    world::World,
};
use charter_testkit::workload::Size;
use serde_json::json;
use std::{ffi::OsStr, process::Command};

pub(super) const BARE_SECONDS: f64 = 1.0;

#[derive(Clone, Copy)]
struct Case {
    what: &'static str,
    callers: usize,
    seconds: f64,
    keys: Keys,
}

/// On SQLite, the tables wait for most of so short a load.
const MANY_CALLERS: Case = Case { what: "64 callers", callers: 64, seconds: 4.0, keys: Keys::None };
const ONE_CALLER: Case = Case { what: "one caller", callers: 1, ..MANY_CALLERS };
const ORDERED_KEYS: Case =
    Case { what: "64 callers with the idempotency keys of the SDKs", keys: Keys::Ordered, ..MANY_CALLERS };
const RANDOM_KEYS: Case = Case { what: "64 callers with random keys", keys: Keys::Random, ..MANY_CALLERS };
/// It lasts several times as long as the longest pause of the tables, so that their work counts.
const SUSTAINED: Case = Case { what: "64 callers for 15 seconds", seconds: 15.0, ..MANY_CALLERS };

/// Measures one server on SQLite.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Commands on SQLite at {}", world.name));
    let server = Server::start(world, &RAISED_RATE_LIMITS)?;
    let folder = world.private_folder()?;
    let bare = start_bare("bare-commands", folder.path().join("bare.db").as_os_str())?;
    let mut comparison = Comparison::begin(report, world, server.port(), &server.administrator_token, bare)?;
    server.wait_until_idle()?;
    let ports = [server.port()];
    comparison.measure(report, [ONE_CALLER], "SQLite", &ports)?;
    comparison.measure_many_callers(report, "SQLite", &ports)?;
    comparison.measure(report, [SUSTAINED], "SQLite", &ports)?;
    report.paragraph("");
    Ok(())
}

/// Measures one server on PostgreSQL, then three, among which the callers are divided, and then a distant server.
pub(crate) fn run_on_postgres(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Commands on PostgreSQL at {}", world.name));
    let Some(mut fleet) = Fleet::install(report, world)? else { return Ok(()) };
    let bare = start_bare("bare-postgres", fleet.postgres.admin_url().as_ref())?;
    let token = fleet.administrator_token.clone();
    fleet.grow_to(world, 1, &[])?;
    let mut comparison = Comparison::begin(report, world, fleet.ports()[0], &token, bare)?;
    comparison.measure(report, [ONE_CALLER], "PostgreSQL", &fleet.ports())?;
    let many = comparison.measure_many_callers(report, "PostgreSQL", &fleet.ports())?;
    fleet.grow_to(world, 3, &[])?;
    comparison.measure(report, [MANY_CALLERS], "three servers", &fleet.ports())?;
    report.paragraph("");
    if world.size == Size::M {
        report.at_most(&format!("p99 of {}", many.what), 4.0, "their median", tail(&many.loads));
    }
    distant::run(report, world, &mut fleet, &mut comparison.grants)
}

pub(super) fn start_bare(verb: &str, database: &OsStr) -> anyhow::Result<Process> {
    let port = charter_test_services::free_port()?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args([verb, &port.to_string()]).arg(database);
    let probe = request("/api/v1/grants", "", Some(&json!({"subject": "", "role": "", "scope": ""})));
    Process::start(&mut command, port, &probe)
}

/// One table of the report.
struct Comparison<'a> {
    world: &'a World<'a>,
    token: &'a str,
    grants: Box<dyn Iterator<Item = Vec<u8>> + 'a>,
    bare: Process,
}

impl<'a> Comparison<'a> {
    fn begin(
        report: &mut Report,
        world: &'a World<'a>,
        port: u16,
        token: &'a str,
        bare: Process,
    ) -> anyhow::Result<Self> {
        report.paragraph(
            "Each command is `POST /grants`, and the tables follow as usual. Bare axum shows what bounds it: it \
             commits one row for each request, together with all that wait, and does nothing else.",
        );
        report.head(&[
            "what",
            "per second",
            "median latency",
            "p99",
            "the tables catch up in",
            "bare axum, per second",
            "its p99 ÷ median",
            "ratio",
        ]);
        Ok(Self { world, token, grants: Box::new(grants(world, port, token)?), bare })
    }

    /// Measures 64 callers with and without idempotency keys, and returns the row without keys.
    fn measure_many_callers(
        &mut self,
        report: &mut Report,
        place: &str,
        ports: &[u16],
    ) -> anyhow::Result<Row> {
        let [plain, ordered, _] =
            self.measure(report, [MANY_CALLERS, ORDERED_KEYS, RANDOM_KEYS], place, ports)?;
        if self.world.size == Size::M {
            report.at_least(&ordered.what, 0.85, "without keys", ordered.share_of(&plain));
        }
        Ok(plain)
    }

    /// Measures cases in turns with each other and with their limit, and reports a row for each case.
    fn measure<const N: usize>(
        &mut self,
        report: &mut Report,
        cases: [Case; N],
        place: &str,
        ports: &[u16],
    ) -> anyhow::Result<[Row; N]> {
        let mut rows = cases.map(|case| Row { what: format!("{}, {place}", case.what), ..Row::default() });
        wait_for_tables(ports[0], self.token)?;
        for _ in 0..self.world.options.repeats {
            for (case, row) in cases.iter().zip(&mut rows) {
                let grants = self.grants.by_ref().take((COMMANDS_PER_SECOND_MAX * case.seconds) as usize);
                let requests: Vec<_> = grants.map(|request| case.keys.add_to(request)).collect();
                let requests = Requests::single_use(&self.world.folder, &requests)?;
                row.limits.push(requests.load(self.bare.port, case.callers, BARE_SECONDS)?);
                row.loads.push(requests.load_all(ports, case.callers, case.seconds)?);
                let (caught_up, nanos) = once(|| wait_for_tables(ports[0], self.token));
                caught_up?;
                row.catch_up_nanos.push(nanos);
            }
        }
        for row in &rows {
            report.row(&row.cells());
        }
        Ok(rows)
    }
}

/// The repeats of one case.
#[derive(Default)]
struct Row {
    what: String,
    loads: Vec<Measured>,
    limits: Vec<Measured>,
    catch_up_nanos: Vec<f64>,
}

impl Row {
    fn share(&self) -> Spread {
        Spread::of_ratios(&rates(&self.loads), &rates(&self.limits))
    }

    fn share_of(&self, other: &Self) -> Spread {
        Spread::of_ratios(&rates(&self.loads), &rates(&other.loads))
    }

    fn cells(&self) -> [String; 8] {
        [
            self.what.clone(),
            Spread::of(rates(&self.loads)).text(count),
            shown(Spread::of(self.loads.iter().map(|load| load.median).collect())),
            shown(Spread::of(self.loads.iter().map(|load| load.p99).collect())),
            shown(Spread::of(self.catch_up_nanos.clone())),
            Spread::of(rates(&self.limits)).text(count),
            tail(&self.limits).text(ratio),
            self.share().text(ratio),
        ]
    }
}

fn tail(loads: &[Measured]) -> Spread {
    Spread::of(loads.iter().map(|load| load.p99 / load.median).collect())
}
