//! Publishes the log while the server runs, from connecting to the bus until the last message before the end.

use crate::{
    backup::RunningBackups,
    banner::StreamEntry,
    error::{Result, ServerError, error_chain},
    loss::{RETRY_PAUSE, examine_stream},
    nats::{connect_now_or_later, is_configuration_error},
    signed_heads::publish_heads,
};
use charter_bus_nats::{Bus, BusError, NatsConfig, Publisher};
use charter_control::{ControlPlane, StreamFault};
use charter_events::{LogId, Offset};
use std::{
    num::NonZeroU64,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

/// How long publishing the remaining events may take at the end.
const DRAIN_SECONDS_MAX: u64 = 5;
/// How often the stream is checked meanwhile.
const DRAIN_LOOK_EVERY: Duration = Duration::from_millis(50);

/// A bus that can be used, now or later.
pub(crate) struct BusConnection {
    bus: Bus,
    /// The error that prevents its use now.
    error: Option<BusError>,
    log_is_new: bool,
    /// Where lost events are recorded.
    data_folder: PathBuf,
}

pub(crate) struct RunningPublisher {
    bus: Bus,
    log_id: LogId,
    stop: CancellationToken,
    task: JoinHandle<()>,
    pub(crate) banner_entry: StreamEntry,
}

/// Connects to the bus, if there is one.
pub(crate) async fn connect(
    config: Option<&NatsConfig>,
    log_is_new: bool,
    data_folder: &Path,
) -> Result<Option<BusConnection>> {
    let Some(config) = config else { return Ok(None) };
    let (bus, error) = connect_now_or_later(config, log_is_new).await?;
    Ok(Some(BusConnection { bus, error, log_is_new, data_folder: data_folder.to_owned() }))
}

impl BusConnection {
    pub(crate) const fn bus(&self) -> &Bus {
        &self.bus
    }

    /// Returns the bus, if it could be used when the server connected.
    pub(crate) fn reachable(&self) -> Option<&Bus> {
        self.error.is_none().then_some(&self.bus)
    }

    /// Checks the stream, and starts publishing.
    pub(crate) async fn publish(
        self,
        control: &ControlPlane,
        bytes_max: Option<NonZeroU64>,
        backups: &RunningBackups,
    ) -> Result<RunningPublisher> {
        let bus = self.bus;
        let log_id = control.log_id();
        let mut publisher = Publisher::new(bus.clone(), control.store(), log_id, control.versions())
            .with_stream_bytes_max(bytes_max);
        if let Some(trimmable) = backups.trimmable.clone() {
            publisher = publisher.with_trimming(trimmable);
        }
        let error = match self.error {
            Some(error) => Some(error),
            None if backups.replaced.is_cancelled() => None,
            None => publisher.prepare().await.err(),
        };
        if let Some(error) = &error {
            if is_configuration_error(error, self.log_is_new) {
                return Err(ServerError::new(error_chain(error)));
            }
            tracing::warn!(code = error.code(), "{}", error_chain(error));
        }
        // A replaced server would fill the new installation's stream with its own log.
        let stop = backups.replaced.child_token();
        let stopped = stop.clone();
        let alarmed = control.clone();
        let examined_bus = bus.clone();
        let data_folder = self.data_folder;
        let heads = publish_heads(control.clone(), bus.clone(), stop.clone());
        let events = publisher.run(stopped, move |fork| {
            if fork.is_some() {
                let examining = examine_fork(alarmed.clone(), examined_bus.clone(), data_folder.clone());
                alarmed.spawn(alarmed.stop_signal().clone().run_until_cancelled_owned(examining));
            }
            alarmed.report_stream_fault(fork.map(|fork| StreamFault { offset: fork.offset }));
        });
        let task = tokio::spawn(async move {
            tokio::join!(events, heads);
        });
        let why = error.map(|error| match error {
            BusError::Away { why, .. } => format!("away: {why}"),
            other => error_chain(&other),
        });
        let banner_entry = StreamEntry { url: bus.url().to_owned(), error: why };
        Ok(RunningPublisher { bus, log_id, stop, task, banner_entry })
    }
}

impl RunningPublisher {
    /// Ends once the stream contains the log up to this version, whichever server publishes it, or after a bounded
    /// time. The next server that leads publishes what remains.
    pub(crate) async fn end(self, version: Offset) {
        let limit = Duration::from_secs(DRAIN_SECONDS_MAX);
        if !tokio::time::timeout(limit, self.wait_until_published(version)).await.unwrap_or(false) {
            tracing::warn!(%version, "not all events were published: another server, or the next start, continues");
        }
        self.stop.cancel();
        // It is an error if the task had already ended.
        drop(self.task.await);
    }

    /// Waits until the stream contains the log up to this version. Returns false if the stream can't be read.
    async fn wait_until_published(&self, version: Offset) -> bool {
        loop {
            if !self.bus.is_connected() {
                return false;
            }
            match self.bus.stream_state(self.log_id).await {
                Ok(Some(state)) if state.last >= version.get() => return true,
                Ok(_) => tokio::time::sleep(DRAIN_LOOK_EVERY).await,
                Err(_) => return false,
            }
        }
    }
}

/// Finds out whether a stream that differs from the log has lost events, and if so, makes the running server refuse
/// commands and questions. NATS may have been unreachable at its start.
async fn examine_fork(control: ControlPlane, bus: Bus, folder: PathBuf) {
    loop {
        match examine_stream(&folder, control.store().as_ref(), &bus).await {
            Ok(None) => return,
            Ok(Some(loss)) => {
                loss.announce(&folder);
                return control.report_lost_events(loss.first, loss.last);
            }
            Err(failure) => {
                tracing::warn!(error = failure.message, "the stream can't be examined for lost events")
            }
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}
