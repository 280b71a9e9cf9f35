//! Measures questions and diffs about the past, beside a start by replay. The server begins without snapshots, as after
//! an upgrade or a restore.

use super::{
    client::{Client, Refused, request},
    server::Server,
};
use crate::{
    measure::{Spread, ratio, shown, time},
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use charter_store::{SNAPSHOT_LOG_PARTS, snapshot_files::SnapshotFiles};
use charter_testkit::workload::{RbacW, Size};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(300);
const POLL: Duration = Duration::from_millis(50);

/// The nanoseconds of each kind of request.
#[derive(Default)]
struct Times {
    recent: Vec<f64>,
    nearby: Vec<f64>,
    diff: Vec<f64>,
    nearby_diff: Vec<f64>,
    old: Vec<f64>,
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("The past at {}", world.name));
    if matches!(world.size, Size::Xs | Size::S) {
        report.paragraph("Not measured: so short a log needs no snapshots of the past.");
        return Ok(());
    }
    let (server, replay) = Server::start(world, &[])?.restart_without_snapshots()?;
    let snapshots = SnapshotFiles::new(server.data_folder().join("snapshots"));
    let started = Instant::now();
    // Those between the parts of the log, that before the recent past, and that of the head.
    while snapshots.headers().len() as u64 <= SNAPSHOT_LOG_PARTS {
        ensure!(started.elapsed() < TIMEOUT, "the start by replay left too few snapshots");
        std::thread::sleep(POLL);
    }
    let until_written = started.elapsed().as_nanos() as f64;
    let head = Client::connect(server.port())?.version_after(&request(
        "/api/v1/roles",
        &server.administrator_token,
        None,
    ))?;
    let first_old = question(&server, head - 40_000)?;
    // The version before a snapshot has the longest way from the previous one.
    let before_snapshots = snapshots.headers().into_iter().map(|(_, header)| header.offset.get() - 1);
    let old_versions: Vec<u64> = before_snapshots.filter(|version| *version < head - 40_000).collect();
    let times = measure(&server, head, &old_versions, world.options.repeats)?;
    let slowest_old = Spread::of(times.old.clone()).max;

    report.paragraph(&format!("A start by replay took {}, and the older snapshots were written {} later. Until then, a question about \
         an old version replays what is missing.", time(replay), time(until_written)));
    report.head(&["what", "time", "ratio to the replay"]);
    for (what, nanos, goal) in [
        ("a question as of one of the last 10,000 versions", times.recent, Some(0.15)),
        ("the next one, up to 1,000 versions before or after", times.nearby, Some(0.01)),
        ("a diff over 100 of the last 10,000 versions", times.diff, Some(0.15)),
        ("the next diff nearby", times.nearby_diff, Some(0.01)),
        ("a question as of the version before an older snapshot", times.old, None),
        ("the slowest question as of an older version", vec![slowest_old], Some(0.35)),
        ("the first such question", vec![first_old], Some(0.35)),
    ] {
        let nanos = Spread::of(nanos);
        let share = nanos.times(1.0 / replay);
        report.row(&[what.to_owned(), shown(nanos), share.text(ratio)]);
        if let Some(max) = goal.filter(|_| world.size == Size::L) {
            report.at_most(what, max, "a replay", share);
        }
    }
    report.paragraph(&disk_use(&snapshots)?);
    Ok(())
}

/// A question about an old version comes before each first request, and takes the recent state out of the cache.
fn measure(server: &Server, head: u64, old_versions: &[u64], repeats: u8) -> anyhow::Result<Times> {
    let mut times = Times::default();
    let mut old_versions = old_versions.iter().cycle();
    let mut ask_old = || question(server, *old_versions.next().context("no older snapshot was written")?);
    for repeat in 0..u64::from(repeats) {
        let version = head - 1_000 - repeat * 3_500 % 8_000;
        times.old.push(ask_old()?);
        times.recent.push(question(server, version)?);
        times.nearby.push(question(server, version - 500)?);
        times.nearby.push(question(server, version + 500)?);
        times.old.push(ask_old()?);
        times.diff.push(diff(server, version)?);
        times.nearby_diff.push(diff(server, version - 500)?);
    }
    Ok(times)
}

fn question(server: &Server, version: u64) -> anyhow::Result<f64> {
    let body = json!({"user": RbacW::user_id(20), "permission": "bench0.resource00.action0"});
    let (answer, nanos) = answered(server, &format!("/api/v1/check?as_of={version}"), Some(&body))?;
    ensure!(answer["policy_version"] == version, "not as of {version}: {answer}");
    Ok(nanos)
}

fn diff(server: &Server, from: u64) -> anyhow::Result<f64> {
    let (_, nanos) =
        answered(server, &format!("/api/v1/history/diff?rows=0&from={from}&to={}", from + 100), None)?;
    Ok(nanos)
}

/// Asks until the state is replayed, and returns the answer and its nanoseconds.
fn answered(server: &Server, path: &str, body: Option<&Value>) -> anyhow::Result<(Value, f64)> {
    let is_replaying = |refused: &Refused| refused.problem["code"] == "still_replaying";
    let started = Instant::now();
    loop {
        match server.ask(path, body) {
            Err(error) if error.downcast_ref().is_some_and(is_replaying) && started.elapsed() < TIMEOUT => {}
            answer => return Ok((answer?, started.elapsed().as_nanos() as f64)),
        }
    }
}

fn disk_use(snapshots: &SnapshotFiles) -> anyhow::Result<String> {
    let mut megabytes = Vec::new();
    for (path, _) in snapshots.headers() {
        megabytes.push(path.metadata()?.len() / 1_000_000);
    }
    let total: u64 = megabytes.iter().sum();
    Ok(format!("\n{} snapshots take {total} MB, the newest {} MB.", megabytes.len(), megabytes[0]))
}
