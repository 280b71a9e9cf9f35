//! Measures a server in another region than its PostgreSQL, and what its commands cost a server near the database.

use super::{
    checks::{CONNECTIONS, single},
    client::Client,
    fleet::Fleet,
    grants::{COMMANDS_PER_SECOND_MAX, Keys},
    load::{Measured, Requests, rates},
    server::wait_for_tables,
};
use crate::{
    facts::Facts,
    measure::{Spread, count, shown},
    report::Report,
    world::World,
};
use anyhow::anyhow;
use charter_test_services::LongLink;
use charter_testkit::workload::RbacW;
use std::time::Duration;

const ROUND_TRIP: Duration = Duration::from_millis(40);
const SECONDS: f64 = 3.0;
const DISTANT_COMMANDS_EVERY: Duration = Duration::from_millis(200);
/// They last as long as one load of the near server.
const DISTANT_COMMANDS: usize = 16;
const CHECK_SECONDS: f64 = 1.5;
const QUESTIONS: usize = 20_000;

pub(super) fn run(
    report: &mut Report,
    world: &World<'_>,
    fleet: &mut Fleet,
    grants: &mut dyn Iterator<Item = Vec<u8>>,
) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    let database = format!("127.0.0.1:{}", fleet.postgres.port());
    let link = runtime.block_on(LongLink::start(&database, ROUND_TRIP))?;
    fleet.move_second_server(&fleet.url.replace(&database, &format!("127.0.0.1:{}", link.port())))?;
    report.paragraph(
        "A second server has a round trip of 40 ms to the database. All commands have idempotency keys.",
    );
    report.head(&["what", "per second", "median latency", "p99"]);
    let mut grants = grants.map(|request| Keys::Ordered.add_to(request));
    let mut distant_nanos = Vec::new();
    for callers in [1, 64] {
        distant_nanos.extend(compare_commands(report, world, fleet, &mut grants, callers)?);
    }
    compare_checks(report, world, fleet)?;
    report
        .paragraph(&format!("\nA command of the distant server took {}.", shown(Spread::of(distant_nanos))));
    Ok(())
}

/// Returns the nanoseconds of each command of the distant server.
fn compare_commands(
    report: &mut Report,
    world: &World<'_>,
    fleet: &Fleet,
    grants: &mut impl Iterator<Item = Vec<u8>>,
    callers: usize,
) -> anyhow::Result<Vec<f64>> {
    let near = fleet.ports()[0];
    let distant = fleet.ports()[1];
    let mut alone = Vec::new();
    let mut disturbed = Vec::new();
    let mut distant_nanos = Vec::new();
    for _ in 0..world.options.repeats {
        for (loads, distant_commands) in [(&mut alone, 0), (&mut disturbed, DISTANT_COMMANDS)] {
            let requests: Vec<_> = grants.take((COMMANDS_PER_SECOND_MAX * SECONDS) as usize).collect();
            let requests = Requests::single_use(&world.folder, &requests)?;
            let paced: Vec<_> = grants.take(distant_commands).collect();
            let sending = std::thread::spawn(move || send_paced(distant, paced));
            loads.push(requests.load(near, callers, SECONDS)?);
            distant_nanos.extend(sending.join().map_err(|_| anyhow!("the paced load panicked"))??);
            wait_for_tables(near, &fleet.administrator_token)?;
        }
    }
    let what = format!("commands of the near server, {callers} at a time");
    show(report, &what, &alone);
    show(report, "the same while the distant server writes five a second", &disturbed);
    let growth = Spread::of_ratios(&p99s(&disturbed), &p99s(&alone));
    report.at_most(&format!("p99 of {what}"), 2.0, "without a distant writer", growth);
    Ok(distant_nanos)
}

/// Each request has a thread of its own, so a slow response does not lower the rate.
fn send_paced(port: u16, requests: Vec<Vec<u8>>) -> anyhow::Result<Vec<f64>> {
    let mut callers = Vec::new();
    for request in requests {
        callers.push(std::thread::spawn(move || Client::connect(port)?.time(&request)));
        std::thread::sleep(DISTANT_COMMANDS_EVERY);
    }
    callers.into_iter().map(|caller| caller.join().map_err(|_| anyhow!("a caller panicked"))?).collect()
}

fn compare_checks(report: &mut Report, world: &World<'_>, fleet: &Fleet) -> anyhow::Result<()> {
    let workload = world.workload();
    let questions = workload.questions(&Facts::of(workload.events())?, world.options.seed, QUESTIONS)?;
    let rbac = RbacW::new(world.size, world.options.seed);
    let requests: Vec<_> =
        questions.iter().map(|question| single(&rbac, &fleet.service_token, question)).collect();
    let requests = Requests::repeatable(&world.folder, &requests)?;
    let mut near = Vec::new();
    let mut distant = Vec::new();
    for _ in 0..world.options.repeats {
        near.push(requests.load(fleet.ports()[0], CONNECTIONS, CHECK_SECONDS)?);
        distant.push(requests.load(fleet.ports()[1], CONNECTIONS, CHECK_SECONDS)?);
    }
    let what = "checks on the distant server";
    show(report, "checks on the near server", &near);
    show(report, what, &distant);
    report.at_least(what, 0.9, "the near server", Spread::of_ratios(&rates(&distant), &rates(&near)));
    Ok(())
}

fn p99s(loads: &[Measured]) -> Vec<f64> {
    loads.iter().map(|load| load.p99).collect()
}

fn show(report: &mut Report, what: &str, loads: &[Measured]) {
    let medians = Spread::of(loads.iter().map(|load| load.median).collect());
    report.row(&[
        what.to_owned(),
        Spread::of(rates(loads)).text(count),
        shown(medians),
        shown(Spread::of(p99s(loads))),
    ]);
}
