//! Faults of NATS. Commands and decisions continue, and the stream is completed from the log.

use super::{
    api::patiently, fixture::Fixture, invariant::Invariant, judge::Seen, machines::copy_folder,
    processes::PUBLISHER,
};
use anyhow::{Context, ensure};
use charter_tests::Metrics;

/// Kills NATS, and then the server that has not published everything. That server starts without NATS.
pub(super) async fn stop_nats(fixture: &mut Fixture) -> anyhow::Result<()> {
    let publisher = fixture.leader(PUBLISHER).await?;
    fixture.nats.kill()?;
    fixture.commands(10).await?;
    fixture.wait_until_ready().await?;
    let reported = patiently("the lag is reported", async || {
        let lag = Metrics::fetch(&fixture.api.admins[publisher]).await?.value("charter_publish_lag_events");
        ensure!(lag > Some(0.0), "it is {lag:?}");
        Ok(())
    });
    reported.await.context(Invariant::CopiesEqualLog)?;
    fixture.kill(publisher)?;
    fixture.start_all().await?;
    fixture.commands(4).await?;
    fixture.nats.restart()
}

/// NATS can create a stream from the remains of one that it is still deleting. That stream has the old numbers without
/// their messages. The publisher reports it, and the operator deletes it once more.
pub(super) async fn delete(fixture: &mut Fixture, seen: &mut Seen) -> anyhow::Result<()> {
    let stream = fixture.stream().await?;
    seen.stream_offset = 0;
    stream.delete().await?;
    fixture.commands(2).await?;
    fixture.load.pause().await;
    let mut is_deleted_again = false;
    let rebuilt = patiently("the stream is published again", async || {
        for admin in &fixture.api.admins {
            let missing = Metrics::fetch(admin).await?.value("charter_stream_missing_events");
            if missing > Some(0.0) && !is_deleted_again {
                println!("the new stream lacks {missing:?} messages, and is deleted too");
                stream.delete().await?;
                is_deleted_again = true;
            }
        }
        seen.log.read_more(&fixture.api.admins[0]).await?;
        stream.check_equals_after(&seen.log, seen.log.head()).await
    });
    rebuilt.await.context(Invariant::CopiesEqualLog)
}

/// NATS comes back without the last messages that it has confirmed.
pub(super) async fn restore_old_copy(fixture: &mut Fixture) -> anyhow::Result<()> {
    let copy = tempfile::tempdir()?;
    fixture.nats.stop()?;
    copy_folder(&fixture.nats.folder(), copy.path())?;
    fixture.nats.restart()?;
    fixture.commands(4).await?;
    let version = fixture.api.record().version();
    let stream = fixture.stream().await?;
    let published = patiently("the stream has more than its copy", async || {
        ensure!(stream.last_sequence().await >= Some(version), "it lacks {version}");
        Ok(())
    });
    published.await.context(Invariant::CopiesEqualLog)?;
    fixture.nats.stop()?;
    std::fs::remove_dir_all(fixture.nats.folder())?;
    copy_folder(copy.path(), &fixture.nats.folder())?;
    fixture.nats.restart()
}
