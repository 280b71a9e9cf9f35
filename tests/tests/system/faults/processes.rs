//! Faults of a server's process: signals, and a reader of its output that hangs.

use super::{api::patiently, fixture::Fixture, invariant::Invariant, load::USERS};
use anyhow::{Context, ensure};
use charter_test_services::{CommitFault, ProxyMode, signal};
use charter_testkit::Rng;
use futures_util::{StreamExt, TryStreamExt, stream};
use reqwest::Method;
use std::time::Duration;
use tokio::time::sleep;

pub(super) const PUBLISHER: &str = "charter_publisher_leads";
/// The gauges of the work that others wait for.
pub(super) const LEADERSHIPS: [&str; 2] = [PUBLISHER, "charter_tables_leads"];
/// Their lines in the access log are more than a pipe holds.
const REQUESTS_THAT_FILL_A_PIPE: usize = 400;

/// Kills a leader at a random moment, several times.
pub(super) async fn kill(fixture: &mut Fixture, rng: &mut Rng) -> anyhow::Result<()> {
    let server = fixture.leader(LEADERSHIPS[rng.below(LEADERSHIPS.len())]).await?;
    for _ in 0..3 {
        fixture.commands(2).await?;
        sleep(Duration::from_micros(rng.below(50_000) as u64)).await;
        fixture.kill(server)?;
        fixture.start_all().await?;
    }
    Ok(())
}

/// Kills a server whose commit is on its way to the database.
pub(super) async fn kill_within_append(fixture: &mut Fixture, server: usize) -> anyhow::Result<()> {
    fixture.machines.links[server].fail_next_commit(CommitFault::Hold).await?;
    fixture.kill(server)?;
    fixture.machines.links[server].set(ProxyMode::Cut);
    fixture.commands(USERS.len() + 1).await?;
    fixture.machines.links[server].set(ProxyMode::Pass);
    fixture.start_all().await
}

/// A load balancer has to see that the server stops, while it still answers.
pub(super) async fn terminate(fixture: &mut Fixture, server: usize) -> anyhow::Result<()> {
    let stop = async {
        let admin = &fixture.api.admins[server];
        signal(fixture.server(server).pid(), "TERM")?;
        while admin.get("/readyz").await.context("it has not said that it stops")?.code() != "stopping" {
            sleep(Duration::from_millis(10)).await;
        }
        let decision = fixture.api.decision(server, USERS[0], 0).await?;
        ensure!(decision.is_some(), "the server does not decide during its delay");
        fixture.wait_for_exit(server).await
    };
    stop.await.context(Invariant::ServiceContinues)?;
    fixture.start_all().await
}

/// The judge finds out whether the server has ended.
pub(super) async fn hang_up(fixture: &Fixture, server: usize) -> anyhow::Result<()> {
    signal(fixture.server(server).pid(), "HUP")
}

/// Pauses a server for less time than its lease lasts.
pub(super) async fn pause(fixture: &Fixture, server: usize, rng: &mut Rng) -> anyhow::Result<()> {
    fixture.server(server).pause()?;
    sleep(Duration::from_millis(rng.between(100, 2_000) as u64)).await;
    fixture.server(server).resume()
}

/// Pauses a leader within a commit. Unless that is a conditional append, it has the head of the log locked too.
pub(super) async fn pause_leader(fixture: &mut Fixture, rng: &mut Rng) -> anyhow::Result<()> {
    let leader = fixture.leader(LEADERSHIPS[rng.below(LEADERSHIPS.len())]).await?;
    fixture.machines.links[leader].fail_next_commit(CommitFault::Hold).await?;
    fixture.server(leader).pause()?;
    check_others_take_over(fixture, leader).await?;
    fixture.machines.links[leader].set(ProxyMode::Pass);
    fixture.server(leader).resume()
}

/// Checks that commands, the tables and the stream continue without a server.
pub(super) async fn check_others_take_over(fixture: &mut Fixture, absent: usize) -> anyhow::Result<()> {
    // More than can have been committed before.
    fixture.commands(USERS.len() + 1).await?;
    let version = fixture.api.record().version();
    let other = &fixture.api.admins[(absent + 1) % fixture.count()];
    let stream = fixture.stream().await?;
    let continued = patiently("other servers take over", async || {
        let published = stream.last_sequence().await;
        ensure!(published >= Some(version), "the stream is at {published:?}, and not at {version}");
        other.get_with_version_min("/api/v1/audit?limit=1", version).await?.expect(200)
    });
    continued.await.map(drop).context(Invariant::ServiceContinues)
}

/// Nothing reads the server's output. It still decides, and still ends when it is told to.
pub(super) async fn stall_log_reader(fixture: &mut Fixture, server: usize) -> anyhow::Result<()> {
    fixture.server(server).set_output_read(false);
    let stalled = async {
        let admin = &fixture.api.admins[server];
        let logged = || admin.request(Method::GET, "/api/v1/setup").header("x-request-id", "x".repeat(64));
        let requests = stream::iter(0..REQUESTS_THAT_FILL_A_PIPE).map(|_| admin.send(logged()));
        requests.buffer_unordered(16).try_collect::<Vec<_>>().await?;
        fixture.load.pause().await;
        fixture.api.check_everywhere(USERS[0], false).await?;
        fixture.load.resume();
        signal(fixture.server(server).pid(), "TERM")?;
        fixture.wait_for_exit(server).await
    };
    stalled.await.context(Invariant::ServiceContinues)?;
    fixture.start_all().await
}
