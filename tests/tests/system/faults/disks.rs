//! Faults of the disk that has the log: that of the server on SQLite, and that of the database on PostgreSQL.

use super::{alerts, fixture::Fixture};
use anyhow::Context;
use charter_test_services::StopMode;
use charter_testkit::Rng;
use std::time::Duration;

/// Kills the servers while a commit waits for the disk. Its callers can't know what became of it.
pub(super) async fn kill_within_commit(fixture: &mut Fixture) -> anyhow::Result<()> {
    fixture.load.pause().await;
    let mark = fixture.machines.shim.mark();
    fixture.machines.shim.hold();
    fixture.load.resume();
    fixture.machines.shim.wait_for_entry("begin", mark).await;
    // The sync may be one that no command waits for. Then the next command waits behind it.
    tokio::time::sleep(Duration::from_millis(200)).await;
    fixture.kill_all()?;
    fixture.machines.shim.release();
    fixture.start_all().await
}

/// Every sync fails for a while. Sometimes the servers are killed before the disk works again.
pub(super) async fn fail(fixture: &mut Fixture, rng: &mut Rng) -> anyhow::Result<()> {
    fixture.machines.shim.fail();
    alerts::check_paged_by_refusals(fixture).await?;
    if rng.percent(50) {
        fixture.kill_all()?;
    }
    fixture.machines.shim.repair();
    restart_database_if_down(fixture)?;
    fixture.start_all().await
}

pub(super) async fn fill(fixture: &mut Fixture) -> anyhow::Result<()> {
    let ballast = fixture.machines.small_disk.as_ref().context("the disk is not small")?.fill();
    alerts::check_paged_by_refusals(fixture).await?;
    std::fs::remove_file(ballast)?;
    restart_database_if_down(fixture)
}

/// PostgreSQL ends if it can't write its own log. A service manager would start it again.
fn restart_database_if_down(fixture: &Fixture) -> anyhow::Result<()> {
    let Some(postgres) = &fixture.machines.postgres else { return Ok(()) };
    if postgres.sql("CHECKPOINT").is_err() {
        postgres.stop(StopMode::Immediate)?;
        postgres.restart()?;
    }
    Ok(())
}
