//! Faults of NATS. Commands and decisions continue, and the stream is completed from the log.

use super::{
    api::patiently, invariant::Invariant, judge::Seen, machines::copy_folder, processes::PUBLISHER,
    site::Site,
};
use anyhow::{Context, ensure};
use charter_tests::Metrics;

/// Kills NATS, and then the server that has not published everything. That server starts without NATS.
pub(super) async fn stop_nats(site: &mut Site) -> anyhow::Result<()> {
    let publisher = site.leader(PUBLISHER).await?;
    site.nats.kill()?;
    site.commands(10).await?;
    site.wait_until_ready().await?;
    let reported = patiently("the lag is reported", async || {
        let lag = Metrics::fetch(&site.api.admins[publisher]).await?.value("charter_publish_lag_events");
        ensure!(lag > Some(0.0), "it is {lag:?}");
        Ok(())
    });
    reported.await.context(Invariant::CopiesEqualLog)?;
    site.kill(publisher)?;
    site.start_all().await?;
    site.commands(4).await?;
    site.nats.restart()
}

/// NATS can create a stream from the remains of one that it is still deleting. That stream has the old numbers without
/// their messages. The publisher reports it, and the operator deletes it once more.
pub(super) async fn delete(site: &mut Site, seen: &mut Seen) -> anyhow::Result<()> {
    let stream = site.stream().await?;
    seen.stream_offset = 0;
    stream.delete().await?;
    site.commands(2).await?;
    site.load.pause().await;
    let mut is_deleted_again = false;
    let rebuilt = patiently("the stream is published again", async || {
        for admin in &site.api.admins {
            let missing = Metrics::fetch(admin).await?.value("charter_stream_missing_events");
            if missing > Some(0.0) && !is_deleted_again {
                println!("the new stream lacks {missing:?} messages, and is deleted too");
                stream.delete().await?;
                is_deleted_again = true;
            }
        }
        seen.log.read_more(&site.api.admins[0]).await?;
        stream.check_equals_after(&seen.log, seen.log.head()).await
    });
    rebuilt.await.context(Invariant::CopiesEqualLog)
}

/// NATS comes back without the last messages that it has confirmed.
pub(super) async fn restore_old_copy(site: &mut Site) -> anyhow::Result<()> {
    let copy = tempfile::tempdir()?;
    site.nats.stop()?;
    copy_folder(&site.nats.folder(), copy.path())?;
    site.nats.restart()?;
    site.commands(4).await?;
    let version = site.api.record().version();
    let stream = site.stream().await?;
    let published = patiently("the stream has more than its copy", async || {
        ensure!(stream.last_sequence().await >= Some(version), "it lacks {version}");
        Ok(())
    });
    published.await.context(Invariant::CopiesEqualLog)?;
    site.nats.stop()?;
    std::fs::remove_dir_all(site.nats.folder())?;
    copy_folder(copy.path(), &site.nats.folder())?;
    site.nats.restart()
}
