//! The guard of the names of apps, which are external ids of objects.

use crate::{Context, Guard, Refusal, delegation::require_held};
use charter_events::{CorePermission, ExternalId, ObjectType, Reach, Scope, names::APP};
use charter_policy::{Policy, RequiredDuration};

/// An object with the name of an app decides what its nodes run, and the bucket may hold an app that the log does not
/// know. So only a caller who may deploy every app gives an object such a name, except by the app's first deploy.
pub(crate) fn require_may_claim(
    policy: &Policy,
    ctx: &Context<'_>,
    object_type: &ObjectType,
    name: Option<&ExternalId>,
) -> Result<(), Refusal> {
    let is_app =
        object_type.as_str() == APP && policy.object_type(APP).is_some_and(|known| known.namespace.is_core());
    let Some(name) = name.filter(|_| is_app) else { return Ok(()) };
    let deploy = [CorePermission::AppDeploy.into()];
    ctx.guard(Guard::ExternalIdNeedsCreate, || {
        require_held(policy, ctx, &deploy, Scope::Global, Reach::ALL, RequiredDuration::Until(None)).map_err(
            |refusal| {
                refusal.describe_not_held(format!(
                    "to take over the app `{name}` you need `{}` platform-wide",
                    CorePermission::AppDeploy
                ))
            },
        )
    })
}
