//! The route that gives the dashboard the screens of modules.

use super::modules_of;
use crate::modules::{Modules, has_any_permission};
use charter_events::Namespace;
use charter_http_core::{
    describe,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_module_screens::Screens;
use charter_policy::{InstalledModule, Policy};
use futures_util::future::join_all;
use serde::Serialize;
use utoipa::ToSchema;

/// The screens of the modules that the caller may use.
#[derive(Serialize, ToSchema)]
pub(crate) struct ModuleScreensList {
    /// One for each module. There are no further pages.
    items: Vec<ModuleScreens>,
}

/// What the dashboard shows of one module.
#[derive(Serialize, ToSchema)]
pub(crate) struct ModuleScreens {
    /// The module's name and namespace.
    module: String,
    /// The name that people read.
    title: String,
    /// Its permissions that count only platform-wide. The others count on the object.
    platform_wide: Vec<String>,
    /// Its description. It is absent if the module has none, or with `cause`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    screens: Option<Screens>,
    /// Why it is not known now whether the module has screens, or why they can't be used.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    cause: Option<String>,
}

/// Lists the screens that modules describe.
///
/// It has the modules of which the caller has any permission, anywhere, except those that are being uninstalled.
#[describe(operation_id = "list_module_screens", tag = "modules",
    responses((status = 200, description = "The screens", body = ModuleScreensList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<ModuleScreensList> {
    let modules = modules_of(&request)?;
    let policy = &request.policy;
    let mut answers = Vec::new();
    for (name, module) in policy.modules() {
        let may_use = has_any_permission(policy, &request.authenticated, name.as_str(), request.now);
        if may_use && !module.uninstall.is_under_way() {
            answers.push(screens_of(modules, policy, name, module));
        }
    }
    Ok(ApiResponse::ok(policy.version(), ModuleScreensList { items: join_all(answers).await }))
}

async fn screens_of(
    modules: &Modules,
    policy: &Policy,
    name: &Namespace,
    module: &InstalledModule,
) -> ModuleScreens {
    let answer = modules.screens(name, module).await;
    let platform_wide = policy.permissions_in(name).filter(|known| known.object_types.is_empty());
    ModuleScreens {
        module: name.to_string(),
        title: module.release.title.to_string(),
        platform_wide: platform_wide.map(|known| known.key.to_string()).collect(),
        cause: answer.as_ref().err().map(|error| error.detail.clone()),
        screens: answer.unwrap_or_default(),
    }
}
