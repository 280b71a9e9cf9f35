//! Jumps of wall clocks. The load compares the time of each decision with the true time.

use super::{
    alerts,
    api::{PERMISSION, patiently, true_time},
    fixture::{DAY_SECONDS, Fixture, TIMED_USER},
    invariant::Invariant,
    load::TIME_ERROR_SECONDS_MAX,
};
use anyhow::{Context, bail, ensure};
use charter_events::Timestamp;
use charter_tests::Metrics;
use serde_json::json;
use std::time::Duration;
use tokio::time::sleep;

/// Beyond the time at which a user is to be erased.
pub(super) const AHEAD: i64 = 40 * DAY_SECONDS as i64;
pub(super) const BEHIND: i64 = -3_600;
const SKEW: &str = "charter_clock_skew_seconds";
const FAULT: &str = "charter_clock_fault";
/// How long a process may take to see that its clock was set.
const SETTING_TAKES: Duration = Duration::from_secs(2);

pub(super) async fn jump_on_server(fixture: &mut Fixture, server: usize, seconds: i64) -> anyhow::Result<()> {
    let end = grant_briefly(fixture).await?;
    fixture.machines.clocks[server].set_offset(seconds)?;
    wait_for_gauge(fixture, server, SKEW, |skew| skew.abs() > 60.0).await?;
    fixture.commands(4).await?;
    check_ended(fixture, end).await?;
    fixture.machines.clocks[server].set_offset(0)?;
    wait_until_clocks_agree(fixture).await
}

pub(super) async fn jump_on_database(fixture: &mut Fixture, seconds: i64) -> anyhow::Result<()> {
    let end = grant_briefly(fixture).await?;
    fixture.machines.database_clock.set_offset(seconds)?;
    for server in 0..fixture.count() {
        wait_for_gauge(fixture, server, FAULT, |fault| fault == 1.0).await?;
    }
    alerts::check_paged(fixture).await;
    check_ended(fixture, end).await?;
    fixture.machines.database_clock.set_offset(0)?;
    sleep(SETTING_TAKES).await;
    wait_until_clocks_agree(fixture).await
}

/// All clocks jump while no server runs, so events get the wrong time. Then the operator corrects that.
pub(super) async fn start_ahead(fixture: &mut Fixture) -> anyhow::Result<()> {
    fixture.load.allow_time_ahead(true);
    restart_with_clocks(fixture, AHEAD).await?;
    fixture.commands(4).await?;
    fixture.load.pause().await;
    let held_back = patiently("housekeeping comes to the erasure", async || {
        for admin in &fixture.api.admins {
            if Metrics::fetch(admin).await?.value("charter_erasures_waiting") > Some(0.0) {
                return Ok(());
            }
        }
        bail!("no server says that it waits")
    });
    held_back.await.context(Invariant::TimeIsTrue)?;

    restart_with_clocks(fixture, 0).await?;
    wait_for_gauge(fixture, 0, FAULT, |fault| fault == 1.0).await?;
    fixture.commands(4).await?;
    fixture.load.pause().await;
    let confirm = ["system", "clock", "confirm", "--yes", "--reason", "the clocks were ahead"];
    patiently("the clock is confirmed", async || fixture.run(0, &confirm).await).await?;
    wait_until_clocks_agree(fixture).await?;
    fixture.load.allow_time_ahead(false);
    check_no_lease_remains(fixture).await.context(Invariant::TimeIsTrue)
}

/// A server that was killed at the wrong time must not count as running for 40 days.
async fn check_no_lease_remains(fixture: &Fixture) -> anyhow::Result<()> {
    patiently("only running servers are listed", async || {
        let servers = fixture.api.read(0, "/api/v1/servers").await?.body;
        ensure!(servers["items"].as_array().map(Vec::len) == Some(fixture.count()), "{servers}");
        Ok(())
    })
    .await
}

async fn restart_with_clocks(fixture: &mut Fixture, seconds: i64) -> anyhow::Result<()> {
    fixture.load.pause().await;
    fixture.kill_all()?;
    fixture.machines.clocks.iter().try_for_each(|clock| clock.set_offset(seconds))?;
    if fixture.machines.postgres.is_some() {
        fixture.machines.database_clock.set_offset(seconds)?;
        sleep(SETTING_TAKES).await;
    }
    fixture.start_all().await
}

/// Issues a grant that ends soon, and returns its end.
async fn grant_briefly(fixture: &Fixture) -> anyhow::Result<Timestamp> {
    patiently("a short grant is issued", async || {
        let end = true_time().plus_seconds(2);
        let subject = format!("user:{TIMED_USER}");
        let body =
            json!({"subject": subject, "permissions": [PERMISSION], "scope": "global", "expires_at": end});
        fixture.api.admins[0].post("/api/v1/grants", &body).await?.expect(201)?;
        Ok(end)
    })
    .await
}

async fn check_ended(fixture: &Fixture, end: Timestamp) -> anyhow::Result<()> {
    while true_time() < end.plus_seconds(TIME_ERROR_SECONDS_MAX) {
        sleep(Duration::from_millis(50)).await;
    }
    fixture.api.check_everywhere(TIMED_USER, false).await.context(Invariant::TimeIsTrue)
}

async fn wait_until_clocks_agree(fixture: &Fixture) -> anyhow::Result<()> {
    for server in 0..fixture.count() {
        wait_for_gauge(fixture, server, SKEW, |skew| skew.abs() < 60.0).await?;
        wait_for_gauge(fixture, server, FAULT, |fault| fault == 0.0).await?;
    }
    Ok(())
}

async fn wait_for_gauge(
    fixture: &Fixture,
    server: usize,
    name: &str,
    holds: fn(f64) -> bool,
) -> anyhow::Result<()> {
    let reported = patiently("the server reports the state of its clock", async || {
        let value = Metrics::fetch(&fixture.api.admins[server]).await?.value(name);
        ensure!(value.is_some_and(holds), "server {server} has `{name}` {value:?}");
        Ok(())
    });
    reported.await.context(Invariant::TimeIsTrue)
}
