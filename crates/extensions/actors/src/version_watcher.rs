//! Follows an app's deploys: applies a version whole, or keeps the one it has and says why.

use crate::{
    faults::{Faults, Point},
    options::Options,
    version::{Builder, RunningVersion},
};
use anyhow::{Result, bail};
use charter_backoff::Backoff;
use charter_deploy_bucket::{App, Current, Error, VersionId};
use std::{sync::Arc, time::Duration};
use tokio::sync::{Notify, watch};

const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// After this many failed reads of a version in a row, each while `current` could be read, it is no outage.
const READ_FAILURES_MAX: u32 = 3;
const PROBLEM_CHARS_MAX: usize = 1_000;

#[derive(Clone, Default)]
pub(crate) struct Status {
    pub(crate) running: Option<Arc<RunningVersion>>,
    /// Why the node is not on the current version. An outage of the bucket is no such reason: all nodes share it.
    pub(crate) problem: Option<String>,
    pub(crate) refused: Option<VersionId>,
}

/// The context of an error for which a version is to blame.
#[derive(Debug, Clone)]
struct Refused(VersionId);

impl std::fmt::Display for Refused {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "version {} is refused", self.0)
    }
}

impl Status {
    pub(crate) fn is_ready(&self) -> bool {
        self.running.is_some() && self.problem.is_none()
    }

    pub(crate) fn has_reached(&self, sequence: u64) -> bool {
        self.running.as_ref().is_some_and(|running| running.current.sequence >= sequence)
    }
}

pub(crate) struct VersionWatcher {
    /// A node with `--actor` follows none.
    app: Option<App>,
    pub(crate) builder: Arc<Builder>,
    status: watch::Sender<Status>,
    /// What `current` said last.
    wanted: watch::Sender<Result<Option<Current>, Error>>,
    /// Asks for the next heartbeat at once.
    pub(crate) hurry: Notify,
}

impl VersionWatcher {
    /// Fails if the flags contradict what is deployed, or if that can't be known.
    pub(crate) async fn new(app: &App, options: &Options) -> Result<Self> {
        let builder = Arc::new(Builder::new(options, app.bucket())?);
        let mut status = Status::default();
        let mut wanted = None;
        if options.app.is_none() {
            let builder = Arc::clone(&builder);
            let options = options.clone();
            let built = tokio::task::spawn_blocking(move || builder.build_from_files(&options)).await??;
            status.running = Some(Arc::new(built));
        } else {
            wanted = app.current().await?;
            check_flags(app, wanted.as_ref(), &builder)?;
        }
        let app = options.app.is_some().then(|| app.clone());
        let status = watch::Sender::new(status);
        let wanted = watch::Sender::new(Ok(wanted));
        Ok(Self { app, builder, status, wanted, hurry: Notify::new() })
    }

    pub(crate) fn status(&self) -> Status {
        self.status.borrow().clone()
    }

    /// Returns the version for one event. The event must not take another one.
    pub(crate) fn take(&self) -> Option<Arc<RunningVersion>> {
        self.status.borrow().running.clone()
    }

    /// Returns whether the node reaches a sequence. It waits while it may still do so.
    pub(crate) async fn catch_up(&self, sequence: u64, timeout: Duration) -> bool {
        if !self.status.borrow().has_reached(sequence) {
            self.hurry.notify_one();
            let mut status = self.status.subscribe();
            let settled = status.wait_for(|status| status.has_reached(sequence) || status.problem.is_some());
            drop(tokio::time::timeout(timeout, settled).await);
        }
        self.status.borrow().has_reached(sequence)
    }

    /// Reads `current`. Fails only in an outage.
    pub(crate) async fn look(&self) -> Result<(), Error> {
        let Some(app) = &self.app else { return Ok(()) };
        match app.current().await {
            Err(outage @ Error::Unavailable(_)) => return Err(outage),
            read => self.wanted.send_if_modified(|wanted| std::mem::replace(wanted, read.clone()) != read),
        };
        Ok(())
    }

    /// Applies what [`VersionWatcher::look`] finds. It is a task of its own, so that compiling delays no heartbeat.
    pub(crate) async fn run(&self, first_pause: Duration, faults: &Faults) {
        let Some(app) = &self.app else { return };
        let mut wanted = self.wanted.subscribe();
        let mut backoff = Backoff::new(first_pause, LONGEST_PAUSE);
        let mut read_failures = 0;
        loop {
            let current = wanted.borrow_and_update().clone();
            faults.pass(Point::Load).await;
            let applied = self.apply(app, current).await;
            let is_outage = applied
                .as_ref()
                .is_err_and(|error| matches!(error.downcast_ref(), Some(Error::Unavailable(_))));
            read_failures = if is_outage && app.current().await.is_ok() { read_failures + 1 } else { 0 };
            if !is_outage || read_failures >= READ_FAILURES_MAX {
                self.report(applied.as_ref().err());
            }
            if is_outage {
                backoff.reset();
            }
            tokio::select! {
                _ = wanted.changed() => backoff.reset(),
                () = tokio::time::sleep(backoff.next_pause()), if applied.is_err() => {}
            }
        }
    }

    async fn apply(&self, app: &App, wanted: Result<Option<Current>, Error>) -> Result<()> {
        let before = self.take();
        let wanted = match (wanted?, before.as_ref().map(|before| &before.current)) {
            (None, None) => bail!("nothing is deployed as {} in {}", app.name(), app.bucket()),
            (None, Some(_)) => bail!("`current` is gone from the bucket"),
            (Some(wanted), Some(own))
                if (&wanted.version, wanted.sequence) == (&own.version, own.sequence) =>
            {
                return Ok(());
            }
            (Some(wanted), Some(own)) if wanted.sequence <= own.sequence => bail!(
                "`current` has sequence {}, and this node has applied {} already: \
                 if the bucket was restored, deploy again",
                wanted.sequence,
                own.sequence
            ),
            (Some(wanted), _) => wanted,
        };
        let refused = Refused(wanted.version.clone());
        let version = app
            .load(&wanted.version)
            .await
            .map_err(|error| anyhow::Error::from(error).context(refused.clone()))?;
        let builder = Arc::clone(&self.builder);
        let built =
            tokio::task::spawn_blocking(move || builder.build(wanted, &version, before.as_deref())).await?;
        let running = Some(Arc::new(built.map_err(|error| error.context(refused))?));
        self.status.send_replace(Status { running, problem: None, refused: None });
        self.hurry.notify_one();
        Ok(())
    }

    fn report(&self, error: Option<&anyhow::Error>) {
        let one_line = |c: char| if c.is_control() { ' ' } else { c };
        let problem =
            error.map(|error| format!("{error:#}").chars().take(PROBLEM_CHARS_MAX).map(one_line).collect());
        if self.status.borrow().problem != problem {
            if let Some(problem) = &problem {
                tracing::error!("the node is not ready: {problem}");
            }
            let refused = error.and_then(|error| error.downcast_ref::<Refused>()).map(|it| it.0.clone());
            self.status.send_modify(|status| {
                status.problem = problem;
                status.refused = refused;
            });
            self.hurry.notify_one();
        }
    }
}

fn check_flags(app: &App, current: Option<&Current>, builder: &Builder) -> Result<()> {
    let has_marker = current.is_some_and(|current| current.has_marker);
    if has_marker && !builder.access.is_empty() {
        let flags: String =
            builder.access.iter().map(|(class, rule)| format!(" --access '{class}={rule}'")).collect();
        bail!(
            "{0} deploys its access rules, so a node takes no --access: remove the flag, \
             and run `charter deploy --app {0}{flags}` if the deployed rules are not these",
            app.name()
        );
    }
    if !has_marker && builder.access.is_empty() {
        tracing::warn!("{} has never deployed access rules, so every class is open", app.name());
    }
    Ok(())
}
