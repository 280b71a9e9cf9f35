//! Faults of a server's process: signals, and a reader of its output that hangs.

use super::{api::patiently, invariant::Invariant, load::USERS, site::Site};
use anyhow::{Context, ensure};
use charter_test_services::signal;
use charter_testkit::Rng;
use charter_tests::{CommitFault, LinkMode};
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
pub(super) async fn kill(site: &mut Site, rng: &mut Rng) -> anyhow::Result<()> {
    let server = site.leader(LEADERSHIPS[rng.below(LEADERSHIPS.len())]).await?;
    for _ in 0..3 {
        site.commands(2).await?;
        sleep(Duration::from_micros(rng.below(50_000) as u64)).await;
        site.kill(server)?;
        site.start_all().await?;
    }
    Ok(())
}

/// Kills a server that has written its events, and has not committed them.
pub(super) async fn kill_within_append(site: &mut Site, server: usize) -> anyhow::Result<()> {
    site.machines.links[server].fail_next_commit(CommitFault::Hold).await?;
    site.kill(server)?;
    site.machines.links[server].set(LinkMode::Cut);
    site.commands(USERS.len() + 1).await?;
    site.machines.links[server].set(LinkMode::Pass);
    site.start_all().await
}

/// A load balancer has to see that the server stops, while it still answers.
pub(super) async fn terminate(site: &mut Site, server: usize) -> anyhow::Result<()> {
    let stop = async {
        let admin = &site.api.admins[server];
        signal(site.server(server).pid(), "TERM")?;
        while admin.get("/readyz").await.context("it has not said that it stops")?.code() != "stopping" {
            sleep(Duration::from_millis(10)).await;
        }
        let decision = site.api.decision(server, USERS[0], 0).await?;
        ensure!(decision.is_some(), "the server does not decide during its delay");
        site.wait_for_exit(server).await
    };
    stop.await.context(Invariant::ServiceContinues)?;
    site.start_all().await
}

/// The judge finds out whether the server has ended.
pub(super) async fn hang_up(site: &Site, server: usize) -> anyhow::Result<()> {
    signal(site.server(server).pid(), "HUP")
}

/// Pauses a server for less time than its lease lasts.
pub(super) async fn pause(site: &Site, server: usize, rng: &mut Rng) -> anyhow::Result<()> {
    site.server(server).pause()?;
    sleep(Duration::from_millis(rng.between(100, 2_000) as u64)).await;
    site.server(server).resume()
}

/// Pauses a leader while it has the head of the log locked too.
pub(super) async fn pause_leader(site: &mut Site, rng: &mut Rng) -> anyhow::Result<()> {
    let leader = site.leader(LEADERSHIPS[rng.below(LEADERSHIPS.len())]).await?;
    site.machines.links[leader].fail_next_commit(CommitFault::Hold).await?;
    site.server(leader).pause()?;
    check_others_take_over(site, leader).await?;
    site.machines.links[leader].set(LinkMode::Pass);
    site.server(leader).resume()
}

/// Checks that commands, the tables and the stream continue without a server.
pub(super) async fn check_others_take_over(site: &mut Site, absent: usize) -> anyhow::Result<()> {
    // More than can have been committed before.
    site.commands(USERS.len() + 1).await?;
    let version = site.api.record().version();
    let other = &site.api.admins[(absent + 1) % site.count()];
    let stream = site.stream().await?;
    let continued = patiently("other servers take over", async || {
        let published = stream.last_sequence().await;
        ensure!(published >= Some(version), "the stream is at {published:?}, and not at {version}");
        other.get_with_version_min("/api/v1/audit?limit=1", version).await?.expect(200)
    });
    continued.await.map(drop).context(Invariant::ServiceContinues)
}

/// Nothing reads the server's output. It still decides, and still ends when it is told to.
pub(super) async fn stall_log_reader(site: &mut Site, server: usize) -> anyhow::Result<()> {
    site.server(server).set_output_read(false);
    let stalled = async {
        let admin = &site.api.admins[server];
        let logged = || admin.request(Method::GET, "/api/v1/setup").header("x-request-id", "x".repeat(64));
        let requests = stream::iter(0..REQUESTS_THAT_FILL_A_PIPE).map(|_| admin.send(logged()));
        requests.buffer_unordered(16).try_collect::<Vec<_>>().await?;
        site.load.pause().await;
        site.api.check_everywhere(USERS[0], false).await?;
        site.load.resume();
        signal(site.server(server).pid(), "TERM")?;
        site.wait_for_exit(server).await
    };
    stalled.await.context(Invariant::ServiceContinues)?;
    site.start_all().await
}
