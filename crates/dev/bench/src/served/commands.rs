//! Measures commands over HTTP, beside bare axum that commits a row to the same kind of database. Both are durable.

use super::{
    client::request,
    fleet::Fleet,
    grants::{grants, with_idempotency_key},
    load::{Measured, Requests},
    process::Process,
    server::{RAISED_RATE_LIMITS, Server, installation, wait_for_tables},
    writer_alone::{BareWriters, Log},
};
use crate::{
    measure::{Spread, count, once, ratio, shown},
    report::Report,
    world::World,
};
use charter_testkit::workload::Size;
use serde_json::json;
use std::{ffi::OsStr, process::Command};

/// On SQLite, the tables wait for most of so short a load.
const SECONDS: f64 = 4.0;
/// Several times the longest pause of the tables, so that their work counts.
const SUSTAINED_SECONDS: f64 = 15.0;
const BARE_SECONDS: f64 = 1.0;
/// More than a server accepts.
const COMMANDS_PER_SECOND_MAX: f64 = 25_000.0;
const P99_PER_MEDIAN_MAX: f64 = 4.0;
const THREE_SERVERS_SHARE_MIN: f64 = 0.7;

struct Case {
    what: &'static str,
    callers: usize,
    seconds: f64,
    has_keys: bool,
    share_min: Option<f64>,
}

const CASES: [Case; 3] = [
    Case {
        what: "commands of one caller",
        callers: 1,
        seconds: SECONDS,
        has_keys: false,
        share_min: Some(0.55),
    },
    Case {
        what: "commands of 64 callers",
        callers: 64,
        seconds: SECONDS,
        has_keys: false,
        share_min: Some(0.3),
    },
    Case {
        what: "the same with idempotency keys",
        callers: 64,
        seconds: SECONDS,
        has_keys: true,
        share_min: None,
    },
];
const SUSTAINED: Case = Case {
    what: "64 callers for 15 seconds",
    callers: 64,
    seconds: SUSTAINED_SECONDS,
    has_keys: false,
    share_min: None,
};

/// Measures one server on SQLite.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Commands on SQLite at {}", world.name));
    let server = Server::start(world, &RAISED_RATE_LIMITS)?;
    let folder = world.private_folder()?;
    let bare = start_bare("bare-commands", folder.path().join("bare.db").as_os_str())?;
    let token = server.administrator_token.clone();
    let mut comparison = Comparison::begin(report, world, server.port(), &token, bare)?;
    server.wait_until_idle()?;
    for case in CASES.iter().chain([&SUSTAINED]) {
        comparison.measure(report, case, "SQLite", &[server.port()])?;
    }
    drop(server);
    let mut writers = begin_bare_writers(report, world);
    comparison.measure_bare_writers(report, &mut writers, "SQLite", &Log::Sqlite(&installation(world)?))?;
    report.paragraph("");
    Ok(())
}

/// Measures one server on PostgreSQL, and then three, among which the callers are divided.
pub(crate) fn run_on_postgres(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Commands on PostgreSQL at {}", world.name));
    let Some(mut fleet) = Fleet::install(report, world)? else { return Ok(()) };
    let bare = start_bare("bare-postgres", fleet.postgres.admin_url().as_ref())?;
    let token = fleet.administrator_token.clone();
    fleet.grow_to(world, 1, &[])?;
    let mut comparison = Comparison::begin(report, world, fleet.ports()[0], &token, bare)?;
    let mut of_one = Vec::new();
    for case in &CASES {
        of_one.push(comparison.measure(report, case, "PostgreSQL, one server", &fleet.ports())?);
    }
    fleet.grow_to(world, 3, &[])?;
    for (case, of_one) in CASES.iter().zip(of_one) {
        let of_three = comparison.measure(report, case, "PostgreSQL, three servers", &fleet.ports())?;
        if world.size == Size::M && case.share_min.is_some() {
            let what = format!("{}, three servers", case.what);
            report.at_least(
                &what,
                THREE_SERVERS_SHARE_MIN,
                "one server",
                of_three.times(1.0 / of_one.median),
            );
        }
    }
    wait_for_tables(fleet.ports()[0], &token)?;
    let mut writers = begin_bare_writers(report, world);
    comparison.measure_bare_writers(report, &mut writers, "one writer", &fleet.stop(1))?;
    comparison.measure_bare_writers(report, &mut writers, "three writers", &fleet.stop(3))?;
    let locking = start_bare("bare-locking", fleet.postgres.admin_url().as_ref())?;
    comparison.measure_bound(report, &locking)
}

fn begin_bare_writers<'a>(report: &mut Report, world: &'a World<'a>) -> BareWriters<'a> {
    report.paragraph(
        "\nBare axum in front of the real writer, and afterwards the tables alone. A lasting load needs both, on the \
         same cores.",
    );
    report.head(&["what", "the writer, per second", "ratio to bare axum", "the tables, per second", "ratio"]);
    BareWriters::new(world)
}

fn start_bare(verb: &str, database: &OsStr) -> anyhow::Result<Process> {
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

    fn measure_bare_writers(
        &mut self,
        report: &mut Report,
        writers: &mut BareWriters<'_>,
        place: &str,
        log: &Log<'_>,
    ) -> anyhow::Result<()> {
        let requests = Requests::repeatable(&self.world.folder, &Vec::from_iter(self.grants.next()))?;
        for case in CASES.iter().filter(|case| !case.has_keys) {
            let mut of_writer = Vec::new();
            let mut of_tables = Vec::new();
            let mut limits = Vec::new();
            for _ in 0..self.world.options.repeats {
                limits.push(requests.load(self.bare.port, case.callers, BARE_SECONDS)?.per_second);
                let rates = writers.measure(log, &requests, case.callers)?;
                of_writer.push(rates.writer);
                of_tables.push(rates.tables);
            }
            let mut cells = vec![format!("{}, {place}", case.what)];
            for rates in [of_writer, of_tables] {
                let share = Spread::of_ratios(&rates, &limits);
                cells.extend([Spread::of(rates).text(count), share.text(ratio)]);
            }
            report.row(&cells);
        }
        Ok(())
    }

    /// Measures bare axum that asks the database as often as a server has to.
    fn measure_bound(&mut self, report: &mut Report, locking: &Process) -> anyhow::Result<()> {
        report.paragraph(
            "\nServers that share a log ask the database five times for a commit: they read the head, lock it, \
             insert, move it, and commit. This is bare axum with those five requests in place of its one.",
        );
        report.head(&["what", "per second", "ratio to bare axum"]);
        let requests = Requests::repeatable(&self.world.folder, &Vec::from_iter(self.grants.next()))?;
        for case in CASES.iter().filter(|case| !case.has_keys) {
            let mut rates = Vec::new();
            let mut limits = Vec::new();
            for _ in 0..self.world.options.repeats {
                limits.push(requests.load(self.bare.port, case.callers, BARE_SECONDS)?.per_second);
                rates.push(requests.load(locking.port, case.callers, BARE_SECONDS)?.per_second);
            }
            let share = Spread::of_ratios(&rates, &limits);
            report.row(&[case.what.to_owned(), Spread::of(rates).text(count), share.text(ratio)]);
        }
        report.paragraph("");
        Ok(())
    }

    /// Measures a case in turns with its limit, and returns its commands a second.
    fn measure(
        &mut self,
        report: &mut Report,
        case: &Case,
        place: &str,
        ports: &[u16],
    ) -> anyhow::Result<Spread> {
        let mut loads = Vec::new();
        let mut limits = Vec::new();
        let mut catching_up = Vec::new();
        wait_for_tables(ports[0], self.token)?;
        for _ in 0..self.world.options.repeats {
            let as_sent =
                |request: Vec<u8>| if case.has_keys { with_idempotency_key(&request) } else { request };
            let requests: Vec<_> = self
                .grants
                .by_ref()
                .take((COMMANDS_PER_SECOND_MAX * case.seconds) as usize)
                .map(as_sent)
                .collect();
            let requests = Requests::single_use(&self.world.folder, &requests)?;
            limits.push(requests.load(self.bare.port, case.callers, BARE_SECONDS)?);
            loads.push(requests.load_all(ports, case.callers, case.seconds)?);
            let (caught_up, nanos) = once(|| wait_for_tables(ports[0], self.token));
            caught_up?;
            catching_up.push(nanos);
        }
        let rates = |loads: &[Measured]| loads.iter().map(|load| load.per_second).collect::<Vec<_>>();
        let tail = |loads: &[Measured]| Spread::of(loads.iter().map(|load| load.p99 / load.median).collect());
        let share = Spread::of_ratios(&rates(&loads), &rates(&limits));
        let rate = Spread::of(rates(&loads));
        let what = format!("{}, {place}", case.what);
        report.row(&[
            what.clone(),
            rate.text(count),
            shown(Spread::of(loads.iter().map(|load| load.median).collect())),
            shown(Spread::of(loads.iter().map(|load| load.p99).collect())),
            shown(Spread::of(catching_up)),
            Spread::of(rates(&limits)).text(count),
            tail(&limits).text(ratio),
            share.text(ratio),
        ]);
        if self.world.size == Size::M
            && let Some(share_min) = case.share_min
        {
            report.at_least(&what, share_min, "bare axum", share);
            if case.callers > 1 {
                report.at_most("their p99", P99_PER_MEDIAN_MAX, "their median", tail(&loads));
            }
        }
        Ok(rate)
    }
}
