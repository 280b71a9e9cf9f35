//! A long mixed load without faults, on a policy of constant size. Memory and open files of the servers must not keep
//! growing. `make soak` chooses the duration. Without it the load lasts a few seconds, and growth is not judged.

use super::{
    api::{Api, PERMISSION},
    fixture::Fixture,
    invariant::Invariant,
    judge::Seen,
    load::{USERS, beside},
    machines::Machines,
    setting,
};
use anyhow::{Context, ensure};
use charter_tests::{ADMIN, Caller, DatabaseKind, PASSWORD};
use reqwest::{Method, RequestBuilder};
use serde_json::json;
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep, sleep_until};

const SHORT: Duration = Duration::from_secs(2);
/// Caches and pools of connections need a while to fill.
const JUDGED_FROM: Duration = Duration::from_secs(30 * 60);
const SAMPLES: u32 = 120;
const READ_EVERY: Duration = Duration::from_millis(100);
/// Requests that hash a password or replay the log are sent once in so many passes of the others.
const PASSES_PER_COSTLY_PASS: usize = 25;
/// What the last third of the time may need more than the one before it.
const MEMORY_GROWTH_PERCENT_MAX: u64 = 10;
const FILES_GROWTH_MAX: u64 = 4;
/// SQLite's cache keeps the pages of new rows in the tables. Its limit of 64 MiB takes hours of this load.
const SQLITE_CACHE_BYTES_PER_EVENT_MAX: u64 = 1_024;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn on_sqlite() -> anyhow::Result<()> {
    soak(DatabaseKind::Sqlite).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn on_postgres() -> anyhow::Result<()> {
    soak(DatabaseKind::Postgres).await
}

/// What a server uses at one time.
struct Sample {
    events: u64,
    /// Resident memory, without mapped files such as the program.
    kibibytes: u64,
    files: u64,
    threads: u64,
}

impl Sample {
    fn take(pid: u32, events: u64) -> anyhow::Result<Self> {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status"))?;
        let number = |name: &str| {
            let value = status.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next());
            anyhow::Ok(value.with_context(|| format!("process {pid} has no `{name}`"))?.parse()?)
        };
        let files = std::fs::read_dir(format!("/proc/{pid}/fd"))?.count() as u64;
        Ok(Self { events, kibibytes: number("RssAnon:")?, files, threads: number("Threads:")? })
    }
}

async fn soak(store: DatabaseKind) -> anyhow::Result<()> {
    let minutes: Option<u64> = setting("CHARTER_TEST_SOAK_MINUTES")?;
    let duration = minutes.map_or(SHORT, |minutes| Duration::from_secs(60 * minutes));
    let mut fixture = Fixture::start(Machines::plain(store).await?).await?;
    let mut tasks = fixture.load.spawn(1);
    let reader = tasks.spawn(read_all_the_time(Arc::clone(&fixture.api)));
    let samples = beside(&mut tasks, take_samples(&mut fixture, duration)).await?;
    reader.abort();

    let mut seen = Seen::start(&fixture).await?;
    seen.judge(&mut fixture).await?;
    println!("{} events, {} decisions checked", seen.log.head(), fixture.api.record().decisions);
    seen.end().await;
    if duration < JUDGED_FROM {
        println!("NOT JUDGED: growth, which takes {JUDGED_FROM:?}");
        return Ok(());
    }
    samples.iter().enumerate().try_for_each(|(server, samples)| check_flat(store, server, samples))
}

/// Returns the samples of each server.
async fn take_samples(fixture: &mut Fixture, duration: Duration) -> anyhow::Result<Vec<Vec<Sample>>> {
    let mut samples: Vec<_> = (0..fixture.count()).map(|_| Vec::new()).collect();
    let started_at = Instant::now();
    fixture.commands(1).await?;
    println!("seconds\tevents\tserver\tKiB\tfiles\tthreads");
    for number in 1..=SAMPLES {
        sleep_until(started_at + duration * number / SAMPLES).await;
        let seconds = started_at.elapsed().as_secs();
        let events = fixture.api.record().version();
        for (server, samples) in samples.iter_mut().enumerate() {
            let sample = Sample::take(fixture.server(server).pid(), events)?;
            let Sample { kibibytes, files, threads, .. } = sample;
            println!("{seconds}\t{events}\t{server}\t{kibibytes}\t{files}\t{threads}");
            samples.push(sample);
        }
    }
    Ok(samples)
}

/// Compares the medians of the last two thirds of the time.
fn check_flat(store: DatabaseKind, server: usize, samples: &[Sample]) -> anyhow::Result<()> {
    let medians = |value: fn(&Sample) -> u64| -> Vec<u64> {
        let median = |third: &[Sample]| {
            let mut values: Vec<_> = third.iter().map(value).collect();
            values.sort_unstable();
            values[values.len() / 2]
        };
        samples.chunks(samples.len() / 3).map(median).collect()
    };
    let memory = medians(|sample| sample.kibibytes);
    let files = medians(|sample| sample.files);
    println!("server {server}, medians by third: {memory:?} KiB, {files:?} open files");
    let events = medians(|sample| sample.events);
    let cached = match store {
        DatabaseKind::Sqlite => (events[2] - events[1]) * SQLITE_CACHE_BYTES_PER_EVENT_MAX / 1_024,
        DatabaseKind::Postgres => 0,
    };
    ensure!(
        memory[2] <= memory[1] * (100 + MEMORY_GROWTH_PERCENT_MAX) / 100 + cached,
        "memory grows: {memory:?} KiB"
    );
    ensure!(files[2] <= files[1] + FILES_GROWTH_MAX, "open files grow: {files:?}");
    Ok(())
}

/// Sends every common kind of read to one server after the other.
async fn read_all_the_time(api: Arc<Api>) -> anyhow::Result<()> {
    let mut pass = 0;
    loop {
        let admin = &api.admins[pass % api.admins.len()];
        let version = api.record().version();
        let mut requests = common_reads(admin, version);
        if pass.is_multiple_of(PASSES_PER_COSTLY_PASS) {
            sign_in_and_out(admin).await.context(Invariant::ServiceContinues)?;
            requests.extend(historical_reads(admin, version));
        }
        for request in requests {
            let response = admin.send(request.header("policy-version-min", version)).await?;
            ensure!(matches!(response.status, 200 | 503), "{response:?}");
            sleep(READ_EVERY).await;
        }
        // The client of an event stream leaves without a word.
        let events = admin.request(Method::GET, &format!("/api/v1/events?after={}", version - 1));
        events.header("accept", "text/event-stream").send().await?.chunk().await?;
        pass += 1;
    }
}

fn common_reads(admin: &Caller, version: u64) -> Vec<RequestBuilder> {
    let get = |path: &str| admin.request(Method::GET, path);
    let post = |path: &str, body| admin.request(Method::POST, path).json(&body);
    let question = json!({"user": USERS[0], "permission": PERMISSION});
    let grant = json!({"subject": format!("user:{}", USERS[0]), "permissions": ["core.audit.read"], "scope": "global"});
    vec![
        post("/api/v1/check", question.clone()).header("connection", "close"),
        post("/api/v1/explain", question),
        post("/api/v1/check/batch", json!({"user": USERS[1], "checks": [{"permission": PERMISSION}]})),
        post("/api/v1/who-can", json!({"permission": PERMISSION})),
        post("/api/v1/commands/preview", json!({"method": "POST", "path": "/api/v1/grants", "body": grant})),
        get("/api/v1/grants"),
        get("/api/v1/users?q=a"),
        get("/api/v1/audit?limit=20"),
        get(&format!("/api/v1/events?after={}&limit=10", version.saturating_sub(10))),
        get("/api/v1/log/checkpoint"),
        get("/metrics"),
    ]
}

fn historical_reads(admin: &Caller, version: u64) -> [RequestBuilder; 2] {
    let before = version - 1;
    [
        admin.request(Method::GET, &format!("/api/v1/users?as_of={before}")),
        admin.request(Method::GET, &format!("/api/v1/history/diff?from={before}&to={version}")),
    ]
}

async fn sign_in_and_out(admin: &Caller) -> anyhow::Result<()> {
    let body = json!({"username": ADMIN, "password": PASSWORD});
    let session = Caller::new(admin.url(), None).post("/api/v1/session", &body).await?;
    if session.status == 503 {
        return Ok(());
    }
    let secret = session.expect(201)?.text("secret").map(str::to_owned);
    let ended = Caller::new(admin.url(), secret).delete("/api/v1/session").await?;
    ensure!(matches!(ended.status, 204 | 503), "{ended:?}");
    Ok(())
}

#[test]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
fn steady_growth_is_noticed_and_a_single_peak_is_not() {
    let is_flat = |kibibytes: fn(u64) -> u64, files: fn(u64) -> u64| {
        let sample =
            |time| Sample { events: time, kibibytes: kibibytes(time), files: files(time), threads: 1 };
        check_flat(DatabaseKind::Postgres, 0, &(0..30).map(sample).collect::<Vec<_>>()).is_ok()
    };
    let peak = |time| if time == 25 { 900 } else { 100 };
    assert!(is_flat(peak, peak));
    assert!(!is_flat(|time| 100 + 2 * time, peak));
    assert!(!is_flat(peak, |time| 30 + time));
}
