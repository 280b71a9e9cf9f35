//! The catalog: namespaces register their permission keys and object types, and remove keys. Each command has its own
//! file.

mod apply;
mod apply_file;
pub(crate) mod chunks;
mod container_types;
mod document;
mod integration_types;
mod remove;
mod remove_namespace;
mod remove_type;

pub use apply_file::{ApplyCatalogFile, RoleInFile};
pub use document::ApplyCatalog;
pub use remove::RemovePermissions;
pub use remove_namespace::RemoveNamespace;
pub(crate) use remove_namespace::{namespace_removal, require_no_dependents};
pub use remove_type::RemoveObjectType;

use crate::{
    Context, Guard,
    authorize::require_global,
    delegation::require_administrator,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, Namespace};
use charter_policy::{Caller, Policy, RequiredDuration};

/// Requires the right to change a namespace. A module owns its namespace. Other callers need the permission and must be
/// administrators for as long as the change lasts, because existing wildcards match every new key. The namespace `core`
/// is declared in code, and no caller changes it.
pub(crate) fn require_own_namespace(
    policy: &Policy,
    ctx: &Context<'_>,
    namespace: &Namespace,
    permission: CorePermission,
    duration: RequiredDuration,
) -> Result<(), Refusal> {
    require_global(policy, ctx, permission)?;
    ctx.guard(Guard::AdministratorForCatalog, || match ctx.caller {
        _ if policy.integration_served_by(ctx.caller).is_some_and(|it| it.name == *namespace) => Ok(()),
        Caller::User { .. } | Caller::ActingFor { .. } => require_administrator(policy, ctx, duration),
        Caller::Module(_) | Caller::System => Ok(()),
    })?;
    let foreign = |detail: String| Err(Refusal::for_field(Code::ForeignNamespace, "namespace", detail));
    ctx.guard(Guard::OwnNamespace, || match ctx.caller {
        _ if namespace.is_core() => {
            foreign("the namespace `core` belongs to Charter and can't be changed".to_owned())
        }
        Caller::Module(own) if own != namespace => {
            foreign(format!("this module can only change its own namespace, `{own}`"))
        }
        _ => Ok(()),
    })
}

/// Refuses a user's change of a namespace that a module owns: the module would reverse it at its next start.
fn require_no_module(policy: &Policy, ctx: &Context<'_>, namespace: &Namespace) -> Result<(), Refusal> {
    if ctx.caller.user().is_none() || policy.module(namespace.as_str()).is_none() {
        return Ok(());
    }
    let detail = format!("the namespace `{namespace}` belongs to a module: upgrade or uninstall the module");
    Err(Refusal::for_field(Code::InUse, "namespace", detail))
}
