//! Apps: who may deploy one, and the record of its switches. The bucket is written between the two commands.

mod record_switch;
mod start_deploy;

pub use record_switch::RecordSwitch;
pub use start_deploy::{PlannedSwitch, StartDeploy};

use crate::{Context, Refusal, authorize::core_key, delegation::require_held};
use charter_events::{ExternalId, Reach, Scope, names::APP};
use charter_policy::{ObjectTypeView, Policy, RequiredDuration};

const DEPLOY: &str = "core.app.deploy";

/// An object with the name of an app that was deployed decides what its nodes run. So if the app has lost its object,
/// or never had one, only a caller who may deploy every app can give it one.
pub(crate) fn require_may_claim(
    policy: &Policy,
    ctx: &Context<'_>,
    known: &ObjectTypeView<'_>,
    name: &ExternalId,
) -> Result<(), Refusal> {
    let is_app = known.namespace.is_core() && known.definition.name.as_str() == APP;
    if !is_app || policy.app(name.as_str()).is_none() {
        return Ok(());
    }
    let deploy = [core_key(DEPLOY)?.into()];
    require_held(policy, ctx, &deploy, Scope::Global, Reach::ALL, RequiredDuration::Until(None)).map_err(
        |refusal| {
            let detail =
                format!("`{name}` was deployed before: to take it over you need `{DEPLOY}` platform-wide");
            refusal.describe_not_held(detail)
        },
    )
}
