//! A rollback to a version that the user names. It is also the way out when the current manifest is damaged.

use crate::{
    apps::Apps,
    error::{AppError, Result},
    summary::recorded_version,
};
use charter_deploy_bucket::{App, Error, Plan, VersionId};
use charter_events::suggested_command;

impl Apps {
    /// Only a version that the log shows as once current is taken: the bucket also has the uploads of refused deploys.
    pub(crate) async fn plan_rollback_to(
        &self,
        app: &App,
        id: VersionId,
        allow_reopen: bool,
    ) -> Result<Plan> {
        let offsets = self.control.policy().app(app.name().as_str()).map(|known| known.switches.clone());
        let offsets = offsets.unwrap_or_default();
        let newest = self.recorded_switch(*offsets.last().ok_or(Error::NoPreviousVersion)?).await?;
        for offset in offsets.into_iter().rev() {
            if self.recorded_switch(offset).await?.switch.version == id.as_str() {
                return Ok(app.plan_rollback_to(id, allow_reopen, recorded_version(&newest.switch)?).await?);
            }
        }
        let name = app.name();
        let command = suggested_command!("charter deploy ls --app {}", name);
        let message = format!("version {id} is not in the history that `{command}` lists");
        Err(Error::Invalid(message).into())
    }
}

/// Fails with the way out if the manifest of the current version is missing or damaged.
pub(crate) async fn require_current_manifest(app: &App) -> Result<()> {
    let Some(current) = app.current().await? else { return Ok(()) };
    match app.manifest(&current.version).await {
        Err(cause @ (Error::Damaged { .. } | Error::NoSuchVersion(_))) => {
            Err(AppError::CurrentIsDamaged { app: app.name().clone(), cause })
        }
        read => Ok(read.map(drop)?),
    }
}
