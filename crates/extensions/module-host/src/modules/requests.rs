//! The coarse gate before a module, and the delivery of a request on the server that runs it.

use crate::{
    codes::Code,
    modules::{error::ModuleError, shared::HostState},
};
use charter_control::{Authenticated, RequestMeta};
use charter_events::{CorePermission, PermissionKey, Scope, Timestamp, Via};
use charter_module_protocol::{ForwardedRequest, HttpResponse};
use charter_policy::{AccessControl, InstalledModule, Policy};

pub(crate) fn has_any_permission(
    policy: &Policy,
    user: &Authenticated,
    module: &str,
    now: Timestamp,
) -> bool {
    let has =
        |key: &PermissionKey| user.caller.token_allows(key) && policy.allows_anywhere(user.user, key, now);
    policy.permissions().any(|known| known.namespace == module && has(known.key))
}

/// Returns the module, if the user has any of its permissions anywhere. The module checks the one that it needs.
pub(crate) fn admit(
    shared: &HostState,
    user: &Authenticated,
    name: &str,
) -> Result<InstalledModule, ModuleError> {
    let policy = shared.control.policy();
    let now = shared.control.now();
    let module = match policy.module(name) {
        Some(module) if has_any_permission(&policy, user, name, now) => module,
        // Only those who may list the modules learn which ones exist.
        None if policy
            .at(now)
            .require(&user.caller, CorePermission::ModuleRead.key(), Scope::Global)
            .is_ok() =>
        {
            return Err(ModuleError::new(Code::NotFound, "no such module"));
        }
        _ => {
            return Err(ModuleError::new(
                Code::Forbidden,
                "you have no permission of this module, or it does not exist",
            ));
        }
    };
    if module.uninstall.is_under_way() {
        return Err(ModuleError::new(Code::InvalidState, "the module is being uninstalled"));
    }
    Ok(module.clone())
}

pub(crate) async fn deliver(
    shared: &HostState,
    user: Authenticated,
    request: ForwardedRequest,
) -> Result<HttpResponse, ModuleError> {
    let ForwardedRequest { module, request, request_id, reason, .. } = request;
    let instance = shared.instances.lock().await.get(module.as_str()).cloned();
    let instance =
        instance.ok_or_else(|| ModuleError::unavailable("the module is not running: try again later"))?;
    let meta = RequestMeta { request_id, reason, ..RequestMeta::new(Via::Module) };
    let handled = tokio::spawn(instance.handle(user, meta, request.unwrap_or_default())).await;
    handled.unwrap_or_else(|_| Err(ModuleError::no_answer()))
}
