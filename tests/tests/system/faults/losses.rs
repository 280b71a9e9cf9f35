//! Faults in which a log can lose its end: failovers, and an old copy of a file.

use super::{
    api::patiently,
    invariant::Invariant,
    judge::Seen,
    load::USERS,
    machines::{Standby, copy_folder},
    site::Site,
};
use anyhow::{Context, anyhow, ensure};
use charter_testkit::Rng;
use charter_tests::{DatabaseKind, LinkMode};
use serde_json::Value;
use std::{fs, time::Duration};

/// The files of a log in SQLite. Its other file is made from them.
const LOG_FILES: [&str; 2] = ["charter.db", "charter.db-wal"];
/// A server that wrongly acknowledges an interrupted commit does so at once.
const TIME_FOR_A_WRONG_ACKNOWLEDGEMENT: Duration = Duration::from_secs(2);

/// The primary crashes, and a synchronous standby takes over. The servers need no help.
pub(super) async fn fail_over(site: &mut Site) -> anyhow::Result<()> {
    let standby = start_synchronous_standby(site).await?;
    site.machines.fail_over(standby)
}

/// The standby is cut off, and the wait of a commit for it is interrupted. The primary then shows that commit, and the
/// standby lacks it. So servers may have seen events that the failover loses, but they can't have acknowledged them.
pub(super) async fn fail_over_while_commit_waits(
    site: &mut Site,
    seen: &mut Seen,
    rng: &mut Rng,
) -> anyhow::Result<()> {
    let standby = start_synchronous_standby(site).await?;
    standby.link.set(LinkMode::Silent);
    let interrupt = rng.pick(&["pg_terminate_backend", "pg_cancel_backend"]);
    let interrupt =
        format!("SELECT count({interrupt}(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    patiently("a commit waits for the standby", async || {
        ensure!(site.machines.postgres().sql(&interrupt)? != "0", "none does");
        Ok(())
    })
    .await?;
    tokio::time::sleep(TIME_FOR_A_WRONG_ACKNOWLEDGEMENT).await;
    site.kill_all()?;
    site.machines.fail_over(standby)?;
    let acknowledged = site.api.record().version();
    accept_loss(site, acknowledged).await?;
    site.start_all().await?;
    seen.begin_again(site).await
}

async fn start_synchronous_standby(site: &mut Site) -> anyhow::Result<Standby> {
    let standby = site.machines.start_standby().await?;
    let primary = site.machines.postgres();
    primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf();")?;
    patiently("the standby is synchronous", async || {
        let state = primary.sql("SELECT sync_state FROM pg_stat_replication")?;
        ensure!(state == "sync", "it is `{state}`");
        Ok(())
    })
    .await?;
    site.commands(2 * USERS.len()).await?;
    Ok(standby)
}

/// The log loses acknowledged commands. No server may start on it until the operator agrees.
pub(super) async fn lose_end(site: &mut Site, seen: &mut Seen) -> anyhow::Result<()> {
    site.load.pause().await;
    let kept = site.api.record().version();
    match site.machines.store() {
        DatabaseKind::Sqlite => put_back_old_log(site, seen).await?,
        DatabaseKind::Postgres => fail_over_to_asynchronous_standby(site, seen).await?,
    }
    check_servers_refuse_to_start(site).await?;
    accept_loss(site, kept).await?;
    site.api.record().forget_after(kept);
    site.start_all().await?;
    seen.begin_again(site).await
}

async fn put_back_old_log(site: &mut Site, seen: &mut Seen) -> anyhow::Result<()> {
    let folder = site.machines.data_folder(0);
    let copy = tempfile::tempdir()?;
    site.kill_all()?;
    copy_folder(&folder, copy.path())?;
    site.start_all().await?;
    site.commands(4).await?;
    seen.judge(site).await?;
    site.kill_all()?;
    for file in LOG_FILES {
        fs::copy(copy.path().join(file), folder.join(file))?;
    }
    Ok(fs::remove_file(folder.join("charter.db-shm"))?)
}

async fn fail_over_to_asynchronous_standby(site: &mut Site, seen: &mut Seen) -> anyhow::Result<()> {
    // Its first copy has everything that is acknowledged so far.
    let standby = site.machines.start_standby().await?;
    standby.link.set(LinkMode::Cut);
    site.commands(4).await?;
    seen.judge(site).await?;
    site.machines.fail_over(standby)?;
    for admin in &site.api.admins {
        let noticed = patiently("a running server notices the loss", async || {
            let ready = admin.get("/readyz").await?;
            ensure!(matches!(ready.code(), "log_damaged" | "events_lost"), "{ready:?}");
            Ok(())
        });
        noticed.await.context(Invariant::LossIsReported)?;
    }
    site.kill_all()
}

/// Starts the servers, and kills them again.
pub(super) async fn check_servers_refuse_to_start(site: &mut Site) -> anyhow::Result<()> {
    site.start_all().await?;
    for server in 0..site.count() {
        let ready = site.api.admins[server].get("/readyz").await?;
        let decision = site.api.decision(server, USERS[0], 0).await?;
        if ready.code() != "events_lost" || decision.is_some() {
            return Err(
                anyhow!("server {server}: {ready:?}, {decision:?}").context(Invariant::LossIsReported)
            );
        }
    }
    site.kill_all()
}

/// Takes the operator's steps on each machine that reports a loss. The log must still have the offset `kept`.
async fn accept_loss(site: &Site, kept: u64) -> anyhow::Result<()> {
    let mut is_any_lost = false;
    for server in 0..site.count() {
        let output = site.output_of(server, &["accept-loss", "-o", "json"]).await?;
        let loss: Value = serde_json::from_slice(&output.stdout).with_context(|| format!("{output:?}"))?;
        let Some(first) = loss["first"].as_u64() else { continue };
        if first <= kept {
            return Err(anyhow!("{kept} was acknowledged: {loss}").context(Invariant::EachCommandOnce));
        }
        site.run(server, &["accept-loss", &format!("{first}-{}", loss["last"])]).await?;
        is_any_lost = true;
    }
    if is_any_lost {
        site.stream().await?.delete().await?;
    }
    Ok(())
}
