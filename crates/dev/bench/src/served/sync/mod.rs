//! Measures `charter application sync --follow` on PostgreSQL: a whole pass, a wait for a commit, and how soon a
//! revocation takes effect, also during a pass and beside a bulk update.

mod application;
mod revoker;

use crate::{
    measure::{Spread, time},
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use application::Application;
use revoker::{Revocation, Revoker};
use std::time::{Duration, Instant};

const CUSTOMERS: usize = 10_000;
const SHARE_EVERY: Duration = Duration::from_millis(20);
const SHARES_WITHOUT_PASS: usize = 1_000;
const WAITS: usize = 500;
const BESIDE_BULK_EVERY: Duration = Duration::from_millis(100);
const BESIDE_BULK_COUNT: usize = 50;

/// The measured delays of one kind, in nanoseconds.
struct Delays {
    what: &'static str,
    samples: Vec<f64>,
    /// The goal is that this percentile is at most `goal_ms`.
    percentile: usize,
    goal_ms: f64,
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section("An application's own tables");
    let tenth = Application::load(world, CUSTOMERS / 10)?.measure_pass()?;
    let application = Application::load(world, CUSTOMERS)?;
    let whole = application.measure_pass()?;
    report.paragraph(&format!(
        "The first run loaded 1.1 million items in {:.0} s.",
        application.seconds_to_load
    ));
    report.head(&["a whole pass without differences", "time", "the command's largest memory"]);
    for (what, pass) in [("110,000 items", &tenth), ("1,100,000 items", &whole)] {
        report.row(&[
            what.to_owned(),
            format!("{:.1} s", pass.seconds),
            format!("{:.0} MB", pass.peak_bytes / 1e6),
        ]);
    }
    report.paragraph("");
    let megabytes = whole.peak_bytes / 1e6;
    report.goal(
        "the memory of a whole pass",
        "at most 200 MB",
        &format!("{megabytes:.0} MB"),
        megabytes <= 200.0,
    );
    report.at_most(
        "a whole pass",
        12.0,
        "with a tenth of the items",
        Spread::of(vec![whole.seconds / tenth.seconds]),
    );

    let delays = measure_delays(report, &application)?;
    report_delays(report, delays)
}

/// Returns a function that is true from its call with this number on.
fn after_calls(count: usize) -> impl FnMut() -> anyhow::Result<bool> {
    let mut calls = 0;
    move || {
        calls += 1;
        Ok(calls >= count)
    }
}

fn measure_delays(report: &mut Report, application: &Application) -> anyhow::Result<Vec<Delays>> {
    let mut following = application.follow()?;
    let mut revoker = Revoker::new(application)?;
    let during = revoker.measure_until(Revocation::OfShare, SHARE_EVERY, || following.has_ended_pass())?;
    let afterwards =
        revoker.measure_until(Revocation::OfShare, SHARE_EVERY, after_calls(SHARES_WITHOUT_PASS))?;
    let waits = (0..WAITS).map(|_| revoker.measure_wait()).collect::<anyhow::Result<_>>()?;
    let mut delays = vec![
        Delays { what: "a revocation during a whole pass", samples: during, percentile: 99, goal_ms: 250.0 },
        Delays { what: "a revocation without a pass", samples: afterwards, percentile: 99, goal_ms: 250.0 },
        Delays { what: "a wait for one small customer", samples: waits, percentile: 99, goal_ms: 150.0 },
    ];

    revoker.commit("UPDATE people SET name = name || ' Jr.'".to_owned())?;
    let updated_at = Instant::now();
    for (what, revocation) in [
        ("a suspension beside a bulk update", Revocation::Suspension),
        ("a member's removal beside a bulk update", Revocation::OfMembership),
    ] {
        let samples = revoker.measure_until(revocation, BESIDE_BULK_EVERY, after_calls(BESIDE_BULK_COUNT))?;
        delays.push(Delays { what, samples, percentile: 100, goal_ms: 1_000.0 });
    }
    let waiting = revoker.waiting_marks()?;
    ensure!(waiting > 0, "the bulk update was worked off before the revocations beside it had ended");
    report.paragraph(&format!(
        "A bulk update renamed 100,000 users. {waiting} marks were left when the revocations beside it ended, after \
         {:.0} s.",
        updated_at.elapsed().as_secs_f64()
    ));
    Ok(delays)
}

fn report_delays(report: &mut Report, all: Vec<Delays>) -> anyhow::Result<()> {
    report.head(&["from a commit to its effect", "count", "median", "p99", "longest"]);
    let mut goals = Vec::new();
    for Delays { what, mut samples, percentile, goal_ms } in all {
        samples.sort_by(f64::total_cmp);
        let at = |percent: usize| {
            samples
                .get(samples.len().saturating_sub(1) * percent / 100)
                .copied()
                .context("nothing was measured")
        };
        report.row(&[
            what.to_owned(),
            samples.len().to_string(),
            time(at(50)?),
            time(at(99)?),
            time(at(100)?),
        ]);
        goals.push((format!("p{percentile} of {what}"), goal_ms, at(percentile)?));
    }
    report.paragraph("");
    for (what, goal_ms, measured) in goals {
        report.goal(&what, &format!("at most {goal_ms} ms"), &time(measured), measured <= goal_ms * 1e6);
    }
    Ok(())
}
