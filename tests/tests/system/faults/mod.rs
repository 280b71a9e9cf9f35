//! One seeded run of real servers under load, through faults of processes, disks, clocks, the database and NATS.
//!
//! A round is one fault, its repair, and a comparison of log, servers, tables and stream with what the clients were
//! told. The rounds go through all kinds of fault in a random order, and then again. `make faults` chooses their number
//! and the seed. A seed repeats the faults, and not the moments at which they hit.

mod alerts;
mod api;
mod clocks;
mod database;
mod disks;
mod fault;
mod fixture;
mod invariant;
mod judge;
mod load;
mod losses;
mod lost_database;
mod machines;
mod processes;
mod record;
mod seeded_bugs;
mod soak;
mod stream;

use anyhow::Context;
use charter_testkit::Rng;
use charter_tests::DatabaseKind;
use fault::Fault;
use fixture::Fixture;
use judge::Seen;
use load::beside;
use machines::Machines;
use std::time::Instant;

/// How many commands are acknowledged before a fault, and after it.
const COMMANDS_AROUND_A_FAULT: usize = 6;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn on_sqlite() -> anyhow::Result<()> {
    run_all_kinds(DatabaseKind::Sqlite).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn on_postgres() -> anyhow::Result<()> {
    run_all_kinds(DatabaseKind::Postgres).await
}

/// A variable that the Makefile sets, unless it is empty.
fn setting<T: std::str::FromStr<Err: std::error::Error + Send + Sync + 'static>>(
    name: &str,
) -> anyhow::Result<Option<T>> {
    let text = std::env::var(name).ok().filter(|text| !text.is_empty());
    text.map(|text| text.parse().with_context(|| format!("{name} is `{text}`"))).transpose()
}

async fn run_all_kinds(store: DatabaseKind) -> anyhow::Result<()> {
    let seed = setting("CHARTER_TEST_FAULTS_SEED")?.unwrap_or(1);
    let machines = Machines::with_faults(store).await?;
    let kinds = Fault::possible_on(&machines, setting::<String>("CHARTER_TEST_FAULTS_ONLY")?.as_deref())?;
    let rounds = setting("CHARTER_TEST_FAULTS_ROUNDS")?.unwrap_or(kinds.len());
    run(machines, &kinds, rounds, seed).await
}

async fn run(machines: Machines, kinds: &[Fault], rounds: usize, seed: u64) -> anyhow::Result<()> {
    let mut fixture = Fixture::start(machines).await?;
    let mut tasks = fixture.load.spawn(seed);
    let outcome = beside(&mut tasks, run_rounds(&mut fixture, kinds, rounds, seed)).await;
    if outcome.is_err() {
        fixture.print_logs();
    }
    outcome
}

async fn run_rounds(fixture: &mut Fixture, kinds: &[Fault], rounds: usize, seed: u64) -> anyhow::Result<()> {
    let mut rng = Rng::new(seed);
    let mut seen = Seen::start(fixture).await?;
    let mut remaining = Vec::new();
    let started_at = Instant::now();
    for round in 1..=rounds {
        if remaining.is_empty() {
            remaining = kinds.to_vec();
        }
        let fault = remaining.swap_remove(rng.below(remaining.len()));
        println!("{:>5} s, seed {seed}, round {round}: {fault:?}", started_at.elapsed().as_secs());
        fixture.commands(COMMANDS_AROUND_A_FAULT).await?;
        fixture.healthy_scrape = alerts::scrape(fixture).await;
        fault.happen(fixture, &mut seen, &mut Rng::part(seed, 2, round as u64)).await?;
        fixture.commands(COMMANDS_AROUND_A_FAULT).await?;
        match remaining.is_empty() || round == rounds {
            true => seen.judge_all(fixture).await?,
            false => seen.judge(fixture).await?,
        }
    }
    seen.end().await;
    fixture.stop().await?;
    let record = fixture.api.record();
    println!(
        "No violation in {rounds} rounds of {} kinds, {} s: {} commands acknowledged and kept, {} removed on purpose, \
         {} attempts got 503, {} got no response, {} decisions checked.",
        kinds.len(),
        started_at.elapsed().as_secs(),
        record.acknowledged.len(),
        record.removed,
        record.unavailable,
        record.unanswered,
        record.decisions,
    );
    Ok(())
}
