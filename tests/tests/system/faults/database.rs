//! Faults of PostgreSQL, and of the links between it and the servers.

use super::{
    alerts,
    api::{TIMEOUT, patiently},
    fixture::Fixture,
    load::{STALE_DECISIONS, USERS},
    processes::{LEADERSHIPS, check_others_take_over},
};
use anyhow::{Context, ensure};
use charter_test_services::{CommitFault, ProxyMode, StopMode};
use charter_testkit::Rng;
use reqwest::Method;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

pub(super) const ALL_SESSIONS: &str = "pg_stat_activity WHERE usename = 'charter_server'";
/// A leader is not told that its session has ended, so for a moment there are two.
pub(super) const LEADING_SESSIONS: &str = "pg_locks WHERE locktype = 'advisory'";

pub(super) async fn cut_commit(
    fixture: &mut Fixture,
    server: usize,
    fault: CommitFault,
) -> anyhow::Result<()> {
    for _ in 0..3 {
        fixture.machines.links[server].fail_next_commit(fault).await?;
        fixture.commands(2).await?;
    }
    Ok(())
}

/// A leader's connections stay open and carry nothing, for longer than it may decide without the database.
pub(super) async fn silence_link_of_leader(fixture: &mut Fixture, rng: &mut Rng) -> anyhow::Result<()> {
    let leader = fixture.leader(LEADERSHIPS[rng.below(LEADERSHIPS.len())]).await?;
    fixture.machines.links[leader].set(ProxyMode::Silent);
    fixture.commands(USERS.len() + 1).await?;
    let overdue_at = Instant::now() + STALE_DECISIONS + Duration::from_secs(1);
    check_others_take_over(fixture, leader).await?;
    sleep_until(overdue_at).await;
    alerts::check_paged(fixture).await;
    fixture.machines.links[leader].set(ProxyMode::Pass);
    Ok(())
}

/// Ends sessions, several times. `sessions` is a table with a condition.
pub(super) async fn end_sessions(fixture: &mut Fixture, sessions: &str) -> anyhow::Result<()> {
    let end = format!("SELECT count(pg_terminate_backend(pid)) FROM {sessions}");
    for _ in 0..2 {
        patiently("sessions are ended", async || {
            ensure!(fixture.machines.postgres().sql(&end)? != "0", "there is none");
            Ok(())
        })
        .await?;
        fixture.commands(USERS.len() + 1).await?;
    }
    Ok(())
}

pub(super) async fn restart(fixture: &mut Fixture, how: StopMode) -> anyhow::Result<()> {
    fixture.machines.postgres().stop(how)?;
    fixture.refusal().await?;
    alerts::check_paged(fixture).await;
    fixture.machines.postgres().restart()
}

/// Providers do this to a database whose disk is full. The servers stay in service, because their checks are current.
pub(super) async fn make_read_only(fixture: &mut Fixture) -> anyhow::Result<()> {
    fixture.machines.postgres().sql(&format!(
        "ALTER ROLE charter_server SET default_transaction_read_only = on; \
         SELECT pg_terminate_backend(pid) FROM {ALL_SESSIONS}"
    ))?;
    fixture.refusal().await?;
    for admin in &fixture.api.admins {
        patiently("the server names its fault, and is in service", async || {
            let ready = admin.get("/readyz").await?.expect(200)?;
            ensure!(ready.body["degraded"].to_string().contains("store_unwritable"), "{ready:?}");
            Ok(())
        })
        .await?;
    }
    alerts::check_paged(fixture).await;
    fixture.machines.postgres().sql("ALTER ROLE charter_server RESET default_transaction_read_only").map(drop)
}

/// A client gives up on a slow server, adds a member at another one, and removes them. Then the first attempt arrives.
/// With a single server it is the network that delays it.
pub(super) async fn repeat_late(fixture: &mut Fixture, slow: usize) -> anyhow::Result<()> {
    fixture.load.pause().await;
    let api = &fixture.api;
    let add = api.membership(Method::PUT, USERS[0]);
    let add_and_remove = async {
        api.carry_out(&add, slow + 1).await?;
        api.carry_out(&api.membership(Method::DELETE, USERS[0]), slow + 1).await
    };
    if let Some(link) = fixture.machines.links.get(slow) {
        link.set(ProxyMode::Silent);
        let (late, removed) = tokio::join!(api.attempt(&add, slow, TIMEOUT), async {
            let removed = add_and_remove.await;
            link.set(ProxyMode::Pass);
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
