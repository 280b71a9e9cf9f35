//! Measures how long a server takes to compute the map of access.

use super::server::Server;
use crate::{
    measure::{self, Spread, shown},
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use charter_testkit::workload::{ADMINISTRATORS, RbacW, Size};
use serde_json::{Value, json};

const COMPANY_NANOS_MAX: f64 = 300e6;
const SIZE_L_NANOS_MAX: f64 = 1e9;

/// Measures the map at a size of the workload.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = Server::start(world, &[])?;
    let rbac = RbacW::new(world.size, world.options.seed);
    let user = format!("user:{}", RbacW::user_id(ADMINISTRATORS));
    report.section(&format!("The map at {}", world.name));
    let slowest = measure_views(report, world, &server, &user, rbac.keys()[0].as_str())?;
    if world.size == Size::L {
        report.goal(
            "the map at L, the slowest view",
            "≤ 1 s",
            &measure::time(slowest),
            slowest <= SIZE_L_NANOS_MAX,
        );
    }
    Ok(())
}

/// Measures the map of the company of `charter demo --company`.
pub(crate) fn run_on_company(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = Server::with_company(world)?;
    report.section("The map of the company");
    let slowest = measure_views(report, world, &server, "user:olga.petrova", "minecraft.server.restart")?;
    let is_met = slowest <= COMPANY_NANOS_MAX;
    report.goal("the map of the company, the slowest view", "≤ 300 ms", &measure::time(slowest), is_met);
    Ok(())
}

/// Returns the median time of the slowest view.
fn measure_views(
    report: &mut Report,
    world: &World<'_>,
    server: &Server,
    user: &str,
    permission: &str,
) -> anyhow::Result<f64> {
    let views = [
        ("as it opens", json!({})),
        ("all levels", json!({"depth": 256})),
        ("one permission", json!({"permission": permission})),
        ("as one user", json!({"subject": user})),
    ];
    report.paragraph("Over HTTP, as an administrator.");
    report.head(&["view", "rows", "columns", "left out", "time"]);
    let mut slowest: f64 = 0.0;
    for (about, body) in views {
        let mut map = Value::Null;
        let mut samples = Vec::new();
        for _ in 0..world.options.repeats {
            let (response, nanos) = measure::once(|| server.ask("/api/v1/map", Some(&body)));
            map = response.context(about)?;
            samples.push(nanos);
        }
        let count = |list: &str| map[list].as_array().map_or(0, Vec::len);
        ensure!(count("rows") > 0 && count("columns") > 0, "{about}: the map is empty");
        let time = Spread::of(samples);
        let rows = count("rows").to_string();
        let columns = format!("{} of {}", count("columns"), map["column_count"]);
        report.row(&[about.to_owned(), rows, columns, map["gaps"].to_string(), shown(time)]);
        slowest = slowest.max(time.median);
    }
    report.paragraph("");
    Ok(slowest)
}
