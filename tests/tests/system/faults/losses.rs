//! Faults in which a log can lose its end: failovers, and an old copy of a file.

use super::{
    alerts,
    api::patiently,
    fixture::Fixture,
    invariant::Invariant,
    judge::Seen,
    load::USERS,
    machines::{Standby, copy_folder},
};
use anyhow::{Context, anyhow, ensure};
use charter_test_services::ProxyMode;
use charter_testkit::Rng;
use charter_tests::DatabaseKind;
use serde_json::Value;
use std::{fs, time::Duration};

/// The files of a log in SQLite. Its other file is made from them.
const LOG_FILES: [&str; 2] = ["charter.db", "charter.db-wal"];
/// A server that wrongly acknowledges an interrupted commit does so at once.
const TIME_FOR_A_WRONG_ACKNOWLEDGEMENT: Duration = Duration::from_secs(2);

/// The primary crashes, and a synchronous standby takes over. The servers need no help.
pub(super) async fn fail_over(fixture: &mut Fixture) -> anyhow::Result<()> {
    let standby = start_synchronous_standby(fixture).await?;
    fixture.machines.fail_over(standby)
}

/// The standby is cut off, and the wait of a commit for it is interrupted. The primary then shows that commit, and the
/// standby lacks it. So servers may have seen events that the failover loses, but they can't have acknowledged them.
pub(super) async fn fail_over_while_commit_waits(
    fixture: &mut Fixture,
    seen: &mut Seen,
    rng: &mut Rng,
) -> anyhow::Result<()> {
    let standby = start_synchronous_standby(fixture).await?;
    standby.link.set(ProxyMode::Silent);
    let interrupt = rng.pick(&["pg_terminate_backend", "pg_cancel_backend"]);
    let interrupt =
        format!("SELECT count({interrupt}(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    patiently("a commit waits for the standby", async || {
        ensure!(fixture.machines.postgres().sql(&interrupt)? != "0", "none does");
        Ok(())
    })
    .await?;
    tokio::time::sleep(TIME_FOR_A_WRONG_ACKNOWLEDGEMENT).await;
    fixture.kill_all()?;
    fixture.machines.fail_over(standby)?;
    let acknowledged = fixture.api.record().version();
    accept_loss(fixture, acknowledged).await?;
    fixture.start_all().await?;
    seen.begin_again(fixture).await
}

async fn start_synchronous_standby(fixture: &mut Fixture) -> anyhow::Result<Standby> {
    let standby = fixture.machines.start_standby().await?;
    let primary = fixture.machines.postgres();
    primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf();")?;
    patiently("the standby is synchronous", async || {
        let state = primary.sql("SELECT sync_state FROM pg_stat_replication")?;
        ensure!(state == "sync", "it is `{state}`");
        Ok(())
    })
    .await?;
    fixture.commands(2 * USERS.len()).await?;
    Ok(standby)
}

/// The log loses acknowledged commands. No server may start on it until the operator agrees.
pub(super) async fn lose_end(fixture: &mut Fixture, seen: &mut Seen) -> anyhow::Result<()> {
    fixture.load.pause().await;
    let kept = fixture.api.record().version();
    match fixture.machines.store() {
        DatabaseKind::Sqlite => put_back_old_log(fixture, seen).await?,
        DatabaseKind::Postgres => fail_over_to_asynchronous_standby(fixture, seen).await?,
    }
    check_servers_refuse_to_start(fixture).await?;
    accept_loss(fixture, kept).await?;
    fixture.api.record().forget_after(kept);
    fixture.start_all().await?;
    seen.begin_again(fixture).await
}

async fn put_back_old_log(fixture: &mut Fixture, seen: &mut Seen) -> anyhow::Result<()> {
    let folder = fixture.machines.data_folder(0);
    let copy = tempfile::tempdir()?;
    fixture.kill_all()?;
    copy_folder(&folder, copy.path())?;
    fixture.start_all().await?;
    fixture.commands(4).await?;
    seen.judge(fixture).await?;
    fixture.kill_all()?;
    for file in LOG_FILES {
        fs::copy(copy.path().join(file), folder.join(file))?;
    }
    Ok(fs::remove_file(folder.join("charter.db-shm"))?)
}

async fn fail_over_to_asynchronous_standby(fixture: &mut Fixture, seen: &mut Seen) -> anyhow::Result<()> {
    // Its first copy has everything that is acknowledged so far.
    let standby = fixture.machines.start_standby().await?;
    standby.link.set(ProxyMode::Cut);
    fixture.commands(4).await?;
    seen.judge(fixture).await?;
    fixture.machines.fail_over(standby)?;
    for admin in &fixture.api.admins {
        let noticed = patiently("a running server notices the loss", async || {
            let ready = admin.get("/readyz").await?;
            ensure!(matches!(ready.code(), "log_damaged" | "events_lost"), "{ready:?}");
            Ok(())
        });
        noticed.await.context(Invariant::LossIsReported)?;
    }
    alerts::check_paged(fixture).await;
    fixture.kill_all()
}

/// Starts the servers, and kills them again.
pub(super) async fn check_servers_refuse_to_start(fixture: &mut Fixture) -> anyhow::Result<()> {
    fixture.start_all().await?;
    for server in 0..fixture.count() {
        let ready = fixture.api.admins[server].get("/readyz").await?;
        let decision = fixture.api.decision(server, USERS[0], 0).await?;
        if ready.code() != "events_lost" || decision.is_some() {
            return Err(
                anyhow!("server {server}: {ready:?}, {decision:?}").context(Invariant::LossIsReported)
            );
        }
    }
    alerts::check_paged(fixture).await;
    fixture.kill_all()
}

/// Takes the operator's steps on each machine that reports a loss. The log must still have the offset `kept`.
async fn accept_loss(fixture: &Fixture, kept: u64) -> anyhow::Result<()> {
    let mut is_any_lost = false;
    for server in 0..fixture.count() {
        let output = fixture.output_of(server, &["system", "accept-loss", "-o", "json"]).await?;
        let loss: Value = serde_json::from_slice(&output.stdout).with_context(|| format!("{output:?}"))?;
        let Some(first) = loss["first"].as_u64() else { continue };
        if first <= kept {
            return Err(anyhow!("{kept} was acknowledged: {loss}").context(Invariant::EachCommandOnce));
        }
        fixture.run(server, &["system", "accept-loss", &format!("{first}-{}", loss["last"])]).await?;
        is_any_lost = true;
    }
    if is_any_lost {
        fixture.stream().await?.delete().await?;
    }
    Ok(())
}
