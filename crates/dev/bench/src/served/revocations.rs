//! Measures how soon a revocation on one server holds on two others and in followers on NATS, under a steady load.
//!
//! The other servers are asked for no version, because that would make them read the log at once.

use super::{
    checks::{CONNECTIONS, start_bare},
    client::{Client, request, request_by},
    fleet::Fleet,
    grants::grants,
    load::Requests,
    server::wait_for_tables,
};
use crate::{
    measure::{Spread, count, shown, time},
    report::Report,
    world::World,
};
use anyhow::{Context, Result, ensure};
use charter_follower::{Follower, FollowerConfig, NatsConfig, Source, Token};
use charter_test_services::Nats;
use futures_util::future::try_join_all;
use serde_json::json;
use std::time::{Duration, Instant};
use tokio::{
    runtime::{Builder, Runtime},
    task::{JoinHandle, spawn_blocking},
};
use tokio_util::sync::CancellationToken;

const FOLLOWERS: usize = 10;
const CALLERS: u32 = 50;
const COMMANDS_PER_SECOND: u32 = 500;
/// Each is issued and revoked, so the load lasts ten seconds.
const GRANTS_PER_CALLER: usize = 50;
const SERVER_POLL: Duration = Duration::from_millis(2);
/// How long the last revocation may take before the measurement fails.
const LAST_ARRIVAL_MAX: Duration = Duration::from_secs(2);
const START_TIMEOUT: Duration = Duration::from_secs(300);
const P99_NANOS_MAX: f64 = 50e6;
/// That time is for a machine on which bare axum answers so many requests a second.
const REFERENCE_RATE: f64 = 80_000.0;
const BARE_SECONDS: f64 = 1.5;

struct Revocation {
    version: u64,
    sent: Instant,
    acknowledged: Instant,
}

/// The commands a second of one load, and the delays of its revocations.
struct Load {
    rate: f64,
    acknowledged: Vec<Duration>,
    on_servers: Vec<Duration>,
    in_followers: Vec<Duration>,
    everywhere: Vec<Duration>,
}

/// When a server or a follower was seen to answer from a version.
struct Sighting {
    version: u64,
    at: Instant,
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> Result<()> {
    report.section(&format!("Revocations across servers at {}", world.name));
    let nats = match Nats::start() {
        Ok(nats) => nats,
        Err(error) => {
            report.paragraph(&format!("NATS was not measured: {error:#}."));
            return Ok(());
        }
    };
    let Some(mut fleet) = Fleet::install(report, world)? else { return Ok(()) };
    fleet.grow_to(world, 3, &["--nats-url", &nats.url()])?;
    // Followers are in separate applications, so none waits for a thread of another.
    let application = |_| Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let applications: Vec<Runtime> = (0..FOLLOWERS).map(application).collect::<Result<_, _>>()?;
    Runtime::new()?.block_on(measure(report, world, &fleet, &nats, &applications))
}

async fn measure(
    report: &mut Report,
    world: &World<'_>,
    fleet: &Fleet,
    nats: &Nats,
    applications: &[Runtime],
) -> Result<()> {
    let ports = fleet.ports();
    let token = &fleet.administrator_token;
    let mut grants = grants(world, ports[0], token)?;
    let followers = start_followers(ports[0], token, nats, applications).await?;
    let check =
        request("/api/v1/check", token, Some(&json!({"user": "a", "permission": "a.b.c", "object": "a:b"})));
    let bare = start_bare(world, &check)?;
    let checks = Requests::repeatable(&world.folder, &[check])?;
    let mut bare_rates = Vec::new();
    let mut loads = Vec::new();
    for _ in 0..world.options.repeats {
        wait_for_tables(ports[0], token)?;
        bare_rates.push(checks.load(bare.port, CONNECTIONS, BARE_SECONDS)?.per_second);
        loads.push(load(&ports, token, &followers, applications, &mut grants).await?);
    }
    show(report, &loads, Spread::of(bare_rates));
    Ok(())
}

async fn load(
    ports: &[u16],
    token: &str,
    followers: &[Follower],
    applications: &[Runtime],
    grants: &mut impl Iterator<Item = Vec<u8>>,
) -> Result<Load> {
    let stop = CancellationToken::new();
    let watching = stop.clone().drop_guard();
    let of_servers: Vec<_> = ports[1..].iter().map(|port| watch_server(*port, token, stop.clone())).collect();
    let of_followers: Vec<_> = followers
        .iter()
        .zip(applications)
        .map(|(follower, on)| watch_follower(follower, on, stop.clone()))
        .collect();
    let begin = Instant::now() + Duration::from_millis(200);
    let callers = (0..CALLERS).map(|caller| {
        let first = begin + Duration::from_secs(1) * caller / COMMANDS_PER_SECOND;
        issue_and_revoke(ports[0], token.to_owned(), grants.by_ref().take(GRANTS_PER_CALLER).collect(), first)
    });
    let revocations: Vec<_> = joined(callers.collect()).await?.into_iter().flatten().collect();
    let rate = 2.0 * revocations.len() as f64 / begin.elapsed().as_secs_f64();
    ensure!(
        followers.iter().all(|follower| follower.status().source == Source::Nats),
        "a follower left NATS"
    );
    tokio::time::sleep(LAST_ARRIVAL_MAX).await;
    drop(watching);
    let on_servers = delays(&revocations, &joined(of_servers).await?)?;
    let in_followers = delays(&revocations, &joined(of_followers).await?)?;
    let everywhere = on_servers.iter().zip(&in_followers).map(|(one, other)| *one.max(other)).collect();
    let acknowledged = revocations.iter().map(|it| it.acknowledged - it.sent).collect();
    Ok(Load { rate, acknowledged, on_servers, in_followers, everywhere })
}

fn show(report: &mut Report, loads: &[Load], bare_rate: Spread) {
    let rate = Spread::of(loads.iter().map(|load| load.rate).collect());
    report.paragraph(&format!(
        "One server takes {} commands a second, half of them revocations. The others are asked every {SERVER_POLL:?}.",
        rate.text(count)
    ));
    report.head(&["from sending a revocation until", "median", "p99"]);
    let mut row = |what: &str, delays: fn(&Load) -> &[Duration]| {
        let of_loads =
            |percent| Spread::of(loads.iter().map(|load| percentile(delays(load), percent)).collect());
        report.row(&[what.to_owned(), shown(of_loads(50)), shown(of_loads(99))]);
        of_loads(99)
    };
    row("it is acknowledged", |load| &load.acknowledged);
    row("both other servers have it", |load| &load.on_servers);
    row("all ten followers have it", |load| &load.in_followers);
    let p99 = row("all of them have it", |load| &load.everywhere);
    report.paragraph(&format!(
        "\nBetween the loads, bare axum answers {} requests a second.",
        bare_rate.text(count)
    ));
    let p99_max = P99_NANOS_MAX * REFERENCE_RATE / bare_rate.median;
    report.goal(
        "a revocation reaches two other servers and ten followers",
        &format!("p99 ≤ 50 ms at 500 commands/s, scaled to this machine: {}", time(p99_max)),
        &format!("{} at {}/s", shown(p99), count(rate.median)),
        p99.median <= p99_max && rate.median >= 0.98 * f64::from(COMMANDS_PER_SECOND),
    );
}

/// Starts the followers, and waits until the whole log is published and they read on from there.
async fn start_followers(
    port: u16,
    token: &str,
    nats: &Nats,
    applications: &[Runtime],
) -> Result<Vec<Follower>> {
    let mut config = FollowerConfig::new(format!("http://127.0.0.1:{port}"), Token::new(token));
    config.nats = Some(NatsConfig::new(nats.url().parse()?, "bench"));
    let mut followers = Vec::new();
    for application in applications {
        followers.push(application.spawn(Follower::start(config.clone())).await??);
    }
    let streams = async_nats::jetstream::new(async_nats::connect(nats.url()).await?);
    let started = Instant::now();
    loop {
        let stream = streams.get_stream(charter_bus_nats::stream_name(followers[0].status().log_id)).await;
        let published = stream.map_or(0, |stream| stream.cached_info().state.last_sequence);
        let mut statuses = followers.iter().map(Follower::status);
        if statuses.all(|it| {
            it.source == Source::Nats && it.version == it.server_version && it.version.get() == published
        }) {
            return Ok(followers);
        }
        ensure!(started.elapsed() < START_TIMEOUT, "the followers did not reach the end of the stream");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Sends each command at its time, or at once if the previous one took longer.
fn issue_and_revoke(
    port: u16,
    token: String,
    grants: Vec<Vec<u8>>,
    first: Instant,
) -> JoinHandle<Result<Vec<Revocation>>> {
    spawn_blocking(move || {
        let mut client = Client::connect(port)?;
        let mut due = first;
        let mut wait_for_turn = || {
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
            due += Duration::from_secs(1) * CALLERS / COMMANDS_PER_SECOND;
        };
        let mut revocations = Vec::new();
        for grant in grants {
            wait_for_turn();
            let issued = client.ask(&grant)?;
            let path = format!("/api/v1/grants/{}", issued["id"].as_str().context("a grant has an id")?);
            wait_for_turn();
            let sent = Instant::now();
            let version = client.version_after(&request_by("DELETE", &path, &token, None))?;
            revocations.push(Revocation { version, sent, acknowledged: Instant::now() });
        }
        Ok(revocations)
    })
}

fn watch_server(port: u16, token: &str, stop: CancellationToken) -> JoinHandle<Result<Vec<Sighting>>> {
    let check = request("/api/v1/check", token, Some(&json!({"permission": "core.user.read"})));
    spawn_blocking(move || {
        let mut client = Client::connect(port)?;
        let mut sightings = Vec::new();
        while !stop.is_cancelled() {
            sightings.push(Sighting { version: client.version_after(&check)?, at: Instant::now() });
            std::thread::sleep(SERVER_POLL);
        }
        Ok(sightings)
    })
}

fn watch_follower(
    follower: &Follower,
    application: &Runtime,
    stop: CancellationToken,
) -> JoinHandle<Result<Vec<Sighting>>> {
    let mut versions = follower.versions();
    application.spawn(async move {
        let mut sightings = Vec::new();
        while let Some(changed) = stop.run_until_cancelled(versions.changed()).await {
            changed?;
            sightings.push(Sighting { version: versions.borrow_and_update().get(), at: Instant::now() });
        }
        Ok(sightings)
    })
}

async fn joined<T>(tasks: Vec<JoinHandle<Result<T>>>) -> Result<Vec<T>> {
    try_join_all(tasks).await?.into_iter().collect()
}

/// Returns for each revocation how long it took to the last of these servers or followers.
fn delays(revocations: &[Revocation], watched: &[Vec<Sighting>]) -> Result<Vec<Duration>> {
    let delay = |revocation: &Revocation| {
        let mut last = revocation.sent;
        for sightings in watched {
            let first = sightings.partition_point(|sighting| sighting.version < revocation.version);
            last = last.max(sightings.get(first).context("a revocation did not arrive in time")?.at);
        }
        Ok(last - revocation.sent)
    };
    revocations.iter().map(delay).collect()
}

/// Returns nanoseconds.
fn percentile(delays: &[Duration], percent: usize) -> f64 {
    let mut sorted = delays.to_vec();
    sorted.sort_unstable();
    sorted[sorted.len() * percent / 100].as_nanos() as f64
}
