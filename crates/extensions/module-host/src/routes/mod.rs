//! The part of modules and agents in the API.

mod agents;
mod module_api;
mod modules;
mod problems;
mod screens;

use crate::{codes, modules::Modules};
use charter_events::{CorePermission, ObjectId};
use charter_http_core::{
    feature::{Answer, Feature},
    parameter::OTHERS,
    problem::Problem,
    request_context::AuthenticatedRequest,
    route::Route,
    routes,
    rule::Gate::{Key, SignedIn},
};

/// Its state is [`Modules`].
pub const FEATURE: Feature = Feature {
    codes: &[codes::CODES, codes::CODES_OF_SHIPPED_MODULES],
    require_may_delete: Some(ask_module),
    ..Feature::with_routes(ROUTES)
};

static ROUTES: &[Route] = routes! {
    read   GET    "/api/v1/modules", Key(CorePermission::ModuleRead), [], modules::list;
    write  POST   "/api/v1/modules", Key(CorePermission::ModuleInstall), [], modules::install;
    read   GET    "/api/v1/modules/{name}", Key(CorePermission::ModuleRead), [], modules::get;
    write  POST   "/api/v1/modules/{name}/upgrade", Key(CorePermission::ModuleInstall), [], modules::upgrade;
    read   GET    "/api/v1/modules/{name}/uninstall", Key(CorePermission::ModuleUninstall), [],
           modules::preview_uninstall;
    write  POST   "/api/v1/modules/{name}/uninstall", Key(CorePermission::ModuleUninstall), [], modules::uninstall;
    write  DELETE "/api/v1/modules/{name}/uninstall", Key(CorePermission::ModuleUninstall), [],
           modules::abandon_uninstall;
    read   GET    "/api/v1/shipped-modules", Key(CorePermission::ModuleInstall), [], modules::list_shipped;
    // It leaves out the modules of which the caller has no permission.
    read   GET    "/api/v1/module-screens", SignedIn, [], screens::list;
    // These are no commands, so they have no preview. The use case requires one of the module's permissions.
    read   GET    "/api/v1/modules/{name}/api/{*path}", SignedIn, [OTHERS], module_api::get;
    read   POST   "/api/v1/modules/{name}/api/{*path}", SignedIn, [OTHERS], module_api::post;
    read   PUT    "/api/v1/modules/{name}/api/{*path}", SignedIn, [OTHERS], module_api::put;
    read   PATCH  "/api/v1/modules/{name}/api/{*path}", SignedIn, [OTHERS], module_api::patch;
    read   DELETE "/api/v1/modules/{name}/api/{*path}", SignedIn, [OTHERS], module_api::delete;

    read   GET    "/api/v1/agents", Key(CorePermission::AgentRead), [], agents::list;
    write  POST   "/api/v1/agents", Key(CorePermission::AgentEnroll), [], agents::enroll;
    read   GET    "/api/v1/agents/{id}", Key(CorePermission::AgentRead), [], agents::get;
    write  POST   "/api/v1/agents/{id}/rotate", Key(CorePermission::AgentEnroll), [], agents::rotate;
    write  POST   "/api/v1/agents/{id}/revoke", Key(CorePermission::AgentRevoke), [], agents::revoke;
    write  DELETE "/api/v1/agents/{id}", Key(CorePermission::AgentRevoke), [], agents::remove;
    // The command decides: a job's own user needs no permission for this.
    write  POST   "/api/v1/jobs/{id}/cancel", SignedIn, [], agents::cancel_job;
};

fn modules_of(request: &AuthenticatedRequest) -> Result<&Modules, Problem> {
    request.app.feature_state().ok_or_else(|| {
        tracing::error!("the API has the routes of modules without their state");
        Problem::internal()
    })
}

fn ask_module(request: &AuthenticatedRequest, object: ObjectId) -> Answer<'_, ()> {
    Box::pin(async move { Ok(modules_of(request)?.require_may_delete(object).await?) })
}
