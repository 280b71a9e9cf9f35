//! Records what a module does. The permission is checked here, so history never shows a user doing what they may not.
//!
//! Refusals: `not_found`; `foreign_namespace`; `forbidden`; `token_too_narrow`.

use super::installed;
use crate::{
    Code, CommandEvents, Context, Refusal,
    authorize::{require_on_object, require_permission},
    command::Decide,
};
use charter_events::{ModuleActed, Namespace, PermissionKey, Scope};
use charter_policy::{Caller, Policy};

/// Records an action of a module, for the caller or on the module's own initiative.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordModuleAction {
    /// The action.
    pub acted: ModuleActed,
}

impl Decide for RecordModuleAction {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let ModuleActed { module, permission, scope, .. } = &self.acted;
        require_may_act(policy, ctx, module, permission, *scope)?;
        Ok(CommandEvents::single(self.acted.clone()))
    }
}

/// Requires that a permission is the module's own, and that the caller has it.
pub(crate) fn require_may_act(
    policy: &Policy,
    ctx: &Context<'_>,
    module: &Namespace,
    permission: &PermissionKey,
    scope: Scope,
) -> Result<(), Refusal> {
    installed(policy, module)?;
    if !permission.is_in(module) || matches!(ctx.caller, Caller::Module(own) if own != module) {
        return Err(Refusal::new(
            Code::ForeignNamespace,
            "a module records only actions of its own namespace",
        ));
    }
    match scope {
        Scope::Global => require_permission(policy, ctx, permission, Scope::Global),
        Scope::Object(id) => {
            let object = policy.object(id).ok_or_else(|| Refusal::not_found("object"))?;
            require_on_object(policy, ctx, "object", &object, permission)
        }
    }
}
