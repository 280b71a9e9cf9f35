//! Faults of the disk that has the log: that of the server on SQLite, and that of the database on PostgreSQL.

use super::{api::TIMEOUT, site::Site};
use anyhow::Context;
use charter_test_services::StopMode;
use charter_testkit::Rng;
use std::time::Duration;

/// Kills the servers while a commit waits for the disk. Its callers can't know what became of it.
pub(super) async fn kill_within_commit(site: &mut Site) -> anyhow::Result<()> {
    site.load.pause().await;
    let mark = site.machines.shim.mark();
    site.machines.shim.hold();
    site.load.resume();
    site.machines.shim.wait_for_entry("begin", mark).await;
    // The sync may be one that no command waits for. Then the next command waits behind it.
    tokio::time::sleep(Duration::from_millis(200)).await;
    site.kill_all()?;
    site.machines.shim.release();
    site.start_all().await
}

/// Every sync fails for a while. Sometimes the servers are killed before the disk works again.
pub(super) async fn fail(site: &mut Site, rng: &mut Rng) -> anyhow::Result<()> {
    site.machines.shim.fail();
    site.refusal().await?;
    site.server(0).wait_for_readiness(false, TIMEOUT.as_secs()).await?;
    if rng.percent(50) {
        site.kill_all()?;
    }
    site.machines.shim.repair();
    restart_database_if_down(site)?;
    site.start_all().await
}

pub(super) async fn fill(site: &mut Site) -> anyhow::Result<()> {
    let ballast = site.machines.small_disk.as_ref().context("the disk is not small")?.fill();
    site.refusal().await?;
    std::fs::remove_file(ballast)?;
    restart_database_if_down(site)
}

/// PostgreSQL ends if it can't write its own log. A service manager would start it again.
fn restart_database_if_down(site: &Site) -> anyhow::Result<()> {
    let Some(postgres) = &site.machines.postgres else { return Ok(()) };
    if postgres.sql("CHECKPOINT").is_err() {
        postgres.stop(StopMode::Immediate)?;
        postgres.restart()?;
    }
    Ok(())
}
