//! Records a switch that the bucket has and the log lacks: after a crash, from another tool, or after a restore.

use crate::{
    apps::{Apps, logged_name},
    error::Result,
    summary::summary,
};
use charter_commands::RecordSwitch;
use charter_control::{Request, RequestMeta};
use charter_deploy_bucket::{App, Current, Difference, Error, VersionId};
use charter_events::{Offset, Via};
use charter_policy::Caller;

impl Apps {
    /// Records the app's current version, unless the log has it.
    pub(crate) async fn record_current(&self, app: &App) -> Result<()> {
        match app.current().await? {
            Some(current) => self.record_found(app, &current).await,
            None => Ok(()),
        }
    }

    /// Records what `current` said, unless the log has reached its sequence.
    pub(crate) async fn record_found(&self, app: &App, current: &Current) -> Result<()> {
        if current.sequence <= self.recorded_sequence(app.name()) {
            return Ok(());
        }
        // Its deploy began before `current` was written, perhaps on another server.
        self.sync().await?;
        let policy = self.control.policy();
        let known = policy.app(app.name().as_str());
        let started = known.and_then(|it| it.started_for(current.version.as_str(), current.sequence).next());
        let (previous, reason, request_id) = match started {
            Some(started) => {
                let command = self.event_at(started.offset).await?.command;
                (started.previous.clone(), command.reason, command.request_id)
            }
            None => (known.and_then(|it| it.last.as_ref()).map(|last| last.version.clone()), None, None),
        };
        let manifest = app.manifest(&current.version).await?;
        let differences = known_differences(app, previous.as_deref(), &current.version).await?;
        let switch = summary(current, &manifest, previous, &differences, started.map(|it| it.offset));
        let command = RecordSwitch { app: logged_name(app.name())?, switch };
        self.record_as_system(command, reason, request_id).await.map(drop)
    }

    /// The reason and the request id are those of the user who began the deploy.
    pub(crate) async fn record_as_system(
        &self,
        command: RecordSwitch,
        reason: Option<String>,
        request_id: Option<String>,
    ) -> Result<Offset> {
        let meta = RequestMeta { reason, request_id, ..RequestMeta::new(Via::System) };
        Ok(self.control.submit(Request::new(Caller::System, command.into(), meta)).await?.last)
    }
}

/// Compares two versions. If one of them is gone or damaged, the switch between them has happened all the same, and its
/// differences are unknown.
pub(crate) async fn known_differences(
    app: &App,
    previous: Option<&str>,
    version: &VersionId,
) -> Result<Vec<Difference>> {
    let previous: Option<VersionId> = previous.map(str::parse).transpose()?;
    match app.compare(previous.as_ref(), version).await {
        Err(error @ (Error::NoSuchVersion(_) | Error::Damaged { .. })) => {
            tracing::warn!(app = %app.name(), %error, "the differences of a deploy are unknown");
            Ok(Vec::new())
        }
        compared => Ok(compared?),
    }
}
