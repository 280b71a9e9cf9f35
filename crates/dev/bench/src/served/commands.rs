//! Measures commands over HTTP, beside bare axum that commits a row to the same kind of database. Both are durable.

use super::{
    client::request,
    fleet::Fleet,
    load::{Measured, Requests},
    process::Process,
    server::{RAISED_RATE_LIMITS, Server, object_name, wait_for_tables},
};
use crate::{
    measure::{Spread, count, ratio, shown},
    report::Report,
    world::World,
};
use charter_testkit::{
    Rng,
    workload::{ROLES, RbacW, Size},
};
use serde_json::json;
use std::{collections::HashSet, ffi::OsStr, process::Command};

const SECONDS: f64 = 1.5;
/// More commands than a server accepts in that time.
const COMMANDS_MAX: usize = 100_000;
const P99_PER_MEDIAN_MAX: f64 = 4.0;
const THREE_SERVERS_SHARE_MIN: f64 = 0.7;

struct Case {
    what: &'static str,
    callers: usize,
    share_min: f64,
}

const CASES: [Case; 2] = [
    Case { what: "commands of one caller", callers: 1, share_min: 0.55 },
    Case { what: "commands of 64 callers", callers: 64, share_min: 0.3 },
];

/// Measures one server on SQLite.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Commands on SQLite at {}", world.name));
    let server = Server::start(world, &RAISED_RATE_LIMITS)?;
    let folder = world.private_folder()?;
    let bare = start_bare("bare-commands", folder.path().join("bare.db").as_os_str())?;
    let mut comparison = Comparison::begin(report, world, &server.administrator_token, bare);
    for case in &CASES {
        comparison.measure(report, case, "SQLite", &[server.port()])?;
    }
    report.paragraph("");
    Ok(())
}

/// Measures one server on PostgreSQL, and then three, among which the callers are divided.
pub(crate) fn run_on_postgres(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Commands on PostgreSQL at {}", world.name));
    let Some(mut fleet) = Fleet::install(report, world)? else { return Ok(()) };
    let bare = start_bare("bare-postgres", fleet.postgres.admin_url().as_ref())?;
    let token = fleet.administrator_token.clone();
    let mut comparison = Comparison::begin(report, world, &token, bare);
    fleet.grow_to(world, 1, &[])?;
    let mut of_one = Vec::new();
    for case in &CASES {
        of_one.push(comparison.measure(report, case, "PostgreSQL, one server", &fleet.ports())?);
    }
    fleet.grow_to(world, 3, &[])?;
    for (case, of_one) in CASES.iter().zip(of_one) {
        let of_three = comparison.measure(report, case, "PostgreSQL, three servers", &fleet.ports())?;
        if world.size == Size::M {
            let what = format!("{}, three servers", case.what);
            report.at_least(
                &what,
                THREE_SERVERS_SHARE_MIN,
                "one server",
                of_three.times(1.0 / of_one.median),
            );
        }
    }
    report.paragraph("");
    Ok(())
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
    fn begin(report: &mut Report, world: &'a World<'a>, token: &'a str, bare: Process) -> Self {
        report.paragraph(
            "Each command is `POST /grants`, and the tables follow as usual. Bare axum shows what bounds it: it \
             commits one row for each request, together with all that wait, and does nothing else.",
        );
        report.head(&[
            "what",
            "per second",
            "median latency",
            "p99",
            "bare axum, per second",
            "its p99 ÷ median",
            "ratio",
        ]);
        Self { world, token, grants: Box::new(grants(world, token)), bare }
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
        for _ in 0..self.world.options.repeats {
            let requests: Vec<_> = self.grants.by_ref().take(COMMANDS_MAX).collect();
            let requests = Requests::single_use(&self.world.folder, &requests)?;
            wait_for_tables(ports[0], self.token)?;
            limits.push(requests.load(self.bare.port, case.callers, SECONDS)?);
            loads.push(requests.load_all(ports, case.callers, SECONDS)?);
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
            Spread::of(rates(&limits)).text(count),
            tail(&limits).text(ratio),
            share.text(ratio),
        ]);
        if self.world.size == Size::M {
            report.at_least(&what, case.share_min, "bare axum", share);
            if case.callers > 1 {
                report.at_most("their p99", P99_PER_MEDIAN_MAX, "their median", tail(&loads));
            }
        }
        Ok(rate)
    }
}

/// Returns requests that each grant a random role to a random user on a random object.
pub(super) fn grants<'a>(world: &World<'_>, token: &'a str) -> impl Iterator<Item = Vec<u8>> + use<'a> {
    let (users, objects) = world.size.counts();
    let rbac = RbacW::new(world.size, world.options.seed);
    let mut rng = Rng::part(world.options.seed, 100, 0);
    let mut granted = HashSet::new();
    std::iter::repeat_with(move || (rng.below(users), rng.below(ROLES), rng.below(objects))).filter_map(
        move |(user, role, object)| {
            // The server refuses a grant that exists.
            let exists = rbac.grants_on(object).iter().any(|grant| !grant.to_group && grant.subject == user);
            if exists || !granted.insert((user, role, object)) {
                return None;
            }
            let body = json!({
                "subject": format!("user:{}", RbacW::user_id(user)),
                "role": format!("role-{role}"),
                "scope": object_name(&rbac, object),
            });
            Some(request("/api/v1/grants", token, Some(&body)))
        },
    )
}
