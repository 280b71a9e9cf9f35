//! Faults of PostgreSQL, and of the links between it and the servers.

use super::{
    api::{TIMEOUT, patiently},
    load::{STALE_DECISIONS, USERS},
    processes::{LEADERSHIPS, check_others_take_over},
    site::Site,
};
use anyhow::{Context, ensure};
use charter_test_services::StopMode;
use charter_testkit::Rng;
use charter_tests::{CommitFault, LinkMode};
use reqwest::Method;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

pub(super) const ALL_SESSIONS: &str = "pg_stat_activity WHERE usename = 'charter_server'";
/// A leader is not told that its session has ended, so for a moment there are two.
pub(super) const LEADING_SESSIONS: &str = "pg_locks WHERE locktype = 'advisory'";

pub(super) async fn cut_commit(site: &mut Site, server: usize, fault: CommitFault) -> anyhow::Result<()> {
    for _ in 0..3 {
        site.machines.links[server].fail_next_commit(fault).await?;
        site.commands(2).await?;
    }
    Ok(())
}

/// A leader's connections stay open and carry nothing, for longer than it may decide without the database.
pub(super) async fn silence_link_of_leader(site: &mut Site, rng: &mut Rng) -> anyhow::Result<()> {
    let leader = site.leader(LEADERSHIPS[rng.below(LEADERSHIPS.len())]).await?;
    site.machines.links[leader].set(LinkMode::Silent);
    site.commands(USERS.len() + 1).await?;
    let overdue_at = Instant::now() + STALE_DECISIONS + Duration::from_secs(1);
    check_others_take_over(site, leader).await?;
    sleep_until(overdue_at).await;
    site.machines.links[leader].set(LinkMode::Pass);
    Ok(())
}

/// Ends sessions, several times. `sessions` is a table with a condition.
pub(super) async fn end_sessions(site: &mut Site, sessions: &str) -> anyhow::Result<()> {
    let end = format!("SELECT count(pg_terminate_backend(pid)) FROM {sessions}");
    for _ in 0..2 {
        patiently("sessions are ended", async || {
            ensure!(site.machines.postgres().sql(&end)? != "0", "there is none");
            Ok(())
        })
        .await?;
        site.commands(USERS.len() + 1).await?;
    }
    Ok(())
}

pub(super) async fn restart(site: &mut Site, how: StopMode) -> anyhow::Result<()> {
    site.machines.postgres().stop(how)?;
    site.refusal().await?;
    site.machines.postgres().restart()
}

/// A client gives up on a slow server, adds a member at another one, and removes them. Then the first attempt arrives.
/// With a single server it is the network that delays it.
pub(super) async fn repeat_late(site: &mut Site, slow: usize) -> anyhow::Result<()> {
    site.load.pause().await;
    let api = &site.api;
    let add = api.membership(Method::PUT, USERS[0]);
    let add_and_remove = async {
        api.carry_out(&add, slow + 1).await?;
        api.carry_out(&api.membership(Method::DELETE, USERS[0]), slow + 1).await
    };
    if let Some(link) = site.machines.links.get(slow) {
        link.set(LinkMode::Silent);
        let (late, removed) = tokio::join!(api.attempt(&add, slow, TIMEOUT), async {
            let removed = add_and_remove.await;
            link.set(LinkMode::Pass);
            removed
        });
        removed?;
        let late = late.context("the slow server has not answered")?;
        if late.status != 503 {
            api.check_repeated(&add, &late)?;
        }
    } else {
        add_and_remove.await?;
    }
    api.repeat(&add, slow).await?;
    api.check_everywhere(USERS[0], false).await
}
