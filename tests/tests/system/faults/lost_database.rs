//! The database and all data folders are lost, and the operator restores them from the segments and NATS.

use super::{api::patiently, fixture::Fixture, invariant::Invariant, judge::Seen};
use anyhow::{Context, ensure};
use charter_bus_nats::{NatsConfig, connect};
use serde_json::Value;

/// How many commands are in no segment, so that only the signed head proves them.
const COMMANDS_ONLY_ON_NATS: usize = 12;

/// No event is left out. So the judge goes on with the same log, stream, follower, cursor and token.
pub(super) async fn lose_and_restore(fixture: &mut Fixture, seen: &mut Seen) -> anyhow::Result<()> {
    // The backups' place lasts only for this round, because other rounds lose events on purpose.
    fixture.machines.backups = Some(tempfile::tempdir()?);
    fixture.kill_all()?;
    fixture.start_all().await?;
    fixture.wait_until_ready().await?;
    fixture.commands(COMMANDS_ONLY_ON_NATS).await?;
    // The leader writes a last segment when it stops.
    fixture.stop().await?;
    let backups = fixture.machines.backups.take();
    fixture.start_all().await?;
    fixture.commands(COMMANDS_ONLY_ON_NATS).await?;
    seen.judge(fixture).await?;
    wait_for_signed_head(fixture, seen).await?;

    fixture.kill_all()?;
    fixture.machines.lose_all_data()?;
    fixture.machines.backups = backups;
    restore(fixture).await.context(Invariant::EachCommandOnce)?;
    fixture.machines.backups = None;
    fixture.start_all().await
}

async fn wait_for_signed_head(fixture: &Fixture, seen: &mut Seen) -> anyhow::Result<()> {
    let bus = connect(&NatsConfig::new(fixture.nats.url().parse()?, "faults")).await?;
    patiently("the head is signed", async || {
        let notes = bus.unverified_heads(fixture.log_id).await?;
        seen.log.read_more(&fixture.api.admins[0]).await?;
        let (last, _) = seen.log.events.last().context("the log is empty")?;
        ensure!(notes.iter().any(|note| note.contains(&last.hash.to_string())), "{:?}", notes.first());
        Ok(())
    })
    .await
}

async fn restore(fixture: &Fixture) -> anyhow::Result<()> {
    let preview = report_of(fixture, &["--preview"]).await?;
    let head =
        preview["signed_head"]["hash"].as_str().with_context(|| format!("no signed head: {preview}"))?;
    let report = report_of(fixture, &["--take-over", "--keep-credentials", "--trust-head", head]).await?;
    ensure!(report["restored"].as_u64() >= Some(fixture.api.record().version()), "{report}");
    Ok(())
}

async fn report_of(fixture: &Fixture, options: &[&str]) -> anyhow::Result<Value> {
    let arguments = [&["system", "restore", "-o", "json"], options].concat();
    let output = fixture.output_of(0, &arguments).await?;
    ensure!(output.status.success(), "{output:?}");
    Ok(serde_json::from_slice(&output.stdout)?)
}
