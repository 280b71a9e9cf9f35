//! Records a switch that the bucket shows. A sequence is recorded once, whichever servers find it.
//!
//! Refusals: `system_only` unless the caller began this deploy; `forbidden` if they have lost `core.app.deploy` since.

use crate::{
    CommandEvents, Context, Refusal,
    authorize::{require_permission, require_system},
    command::Decide,
};
use charter_events::{AppDeployed, AppRolledBack, AppSwitch, CorePermission, ExternalId, Scope};
use charter_policy::{AppDeploys, Policy};

/// Records a switch that the bucket shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordSwitch {
    /// `TENANT/APP`.
    pub app: ExternalId,
    /// The switch. The log decides whether `started` explains it, and so who requested it.
    pub switch: AppSwitch,
}

impl Decide for RecordSwitch {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let known = policy.app(self.app.as_str());
        let object = policy.app_object(self.app.as_str());
        let started = known.and_then(|known| {
            let mut candidates = known.started_for(&self.switch.version, self.switch.sequence);
            candidates.find(|started| Some(started.offset) == self.switch.started)
        });
        match started.zip(object) {
            Some((started, object)) if ctx.caller.user() == Some(started.requested_by) => {
                require_permission(policy, ctx, CorePermission::AppDeploy.key(), Scope::Object(object))?;
            }
            _ => require_system(ctx)?,
        }
        if self.switch.sequence <= known.map_or(0, AppDeploys::sequence) {
            return Ok(CommandEvents::unchanged());
        }
        let switch = AppSwitch {
            started: started.map(|started| started.offset),
            requested_by: started.map(|started| started.requested_by),
            ..self.switch.clone()
        };
        let app = self.app.clone();
        Ok(if started.is_some_and(|started| started.rollback) {
            CommandEvents::single(AppRolledBack { app, object, switch })
        } else {
            CommandEvents::single(AppDeployed { app, object, switch })
        })
    }
}
