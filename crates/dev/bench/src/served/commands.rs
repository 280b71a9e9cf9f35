//! Measures commands over HTTP, beside bare commits to SQLite on the same disk. Both are durable.

use super::{
    bare_commands::BareLog,
    client::request,
    load::Requests,
    process::Process,
    server::{Server, object_name},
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
use std::{collections::HashSet, process::Command, time::Instant};

const SECONDS: f64 = 1.5;
/// More commands than a server accepts in that time.
const COMMANDS_MAX: usize = 100_000;
/// The defaults would refuse most of the commands.
const RAISED_RATE_LIMITS: [&str; 4] = ["--caller-rate", "1000000", "--credential-rate", "1000000"];

/// A number of callers, and the bare commits that they are compared with.
struct Case {
    what: &'static str,
    callers: usize,
    limit: &'static str,
    rows_per_commit: usize,
    goal: f64,
}

const CASES: [Case; 2] = [
    Case {
        what: "one command at a time",
        callers: 1,
        limit: "commits of one row",
        rows_per_commit: 1,
        goal: 0.5,
    },
    Case {
        what: "commands of 64 callers",
        callers: 64,
        limit: "rows in commits of 100",
        rows_per_commit: 100,
        goal: 0.25,
    },
];

/// Measures each case, in turns with its limit.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = Server::start(world, &RAISED_RATE_LIMITS)?;
    let folder = world.private_folder()?;
    let mut bare = BareLog::create(&folder.path().join("bare.db"))?;
    let mut grants = grants(world, &server.administrator_token);
    let port = charter_test_services::free_port()?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["bare-commands", &port.to_string()]).arg(folder.path().join("served.db"));
    let bare_server = Process::start(&mut command, port, &grants.next().unwrap_or_default())?;
    report.section(&format!("Commands at {}", world.name));
    report.paragraph(
        "Each command is `POST /grants`, and the tables follow as usual. Bare axum shows what bounds it: it \
         commits one row for each request, together with all that wait, and does nothing else.",
    );
    report.head(&[
        "what",
        "per second",
        "median latency",
        "p99",
        "limit",
        "per second",
        "ratio",
        "bare axum, per second",
        "its ratio",
    ]);
    for case in CASES {
        let mut loads = Vec::new();
        let mut limits = Vec::new();
        let mut bounds = Vec::new();
        for _ in 0..world.options.repeats {
            let requests: Vec<_> = grants.by_ref().take(COMMANDS_MAX).collect();
            let requests = Requests::single_use(&world.folder, &requests)?;
            server.wait_for_tables()?;
            limits.push(bare_rows_per_second(&mut bare, case.rows_per_commit)?);
            bounds.push(requests.load(bare_server.port, case.callers, SECONDS)?.per_second);
            loads.push(requests.load(server.port(), case.callers, SECONDS)?);
        }
        let rates: Vec<f64> = loads.iter().map(|load| load.per_second).collect();
        let share = Spread::of_ratios(&rates, &limits);
        let bound_share = Spread::of_ratios(&bounds, &limits);
        let rate = Spread::of(rates);
        let limit = Spread::of(limits);
        report.row(&[
            case.what.to_owned(),
            rate.text(count),
            shown(Spread::of(loads.iter().map(|load| load.median).collect())),
            shown(Spread::of(loads.iter().map(|load| load.p99).collect())),
            case.limit.to_owned(),
            limit.text(count),
            share.text(ratio),
            Spread::of(bounds).text(count),
            bound_share.text(ratio),
        ]);
        if world.size == Size::M {
            let measured =
                format!("{} ×: {}/s to {}/s", share.text(ratio), count(rate.median), count(limit.median));
            let goal = format!("≥ {} × bare {}", case.goal, case.limit);
            report.goal(case.what, &goal, &measured, share.median >= case.goal);
        }
    }
    report.paragraph("");
    Ok(())
}

/// Returns requests that each grant a random role to a random user on a random object.
fn grants<'a>(world: &World<'_>, token: &'a str) -> impl Iterator<Item = Vec<u8>> + use<'a> {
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

fn bare_rows_per_second(log: &mut BareLog, rows_per_commit: usize) -> anyhow::Result<f64> {
    let started = Instant::now();
    let mut rows = 0;
    while started.elapsed().as_secs_f64() < SECONDS {
        log.commit(rows_per_commit)?;
        rows += rows_per_commit;
    }
    Ok(rows as f64 / started.elapsed().as_secs_f64())
}
