//! The routes that install, upgrade and uninstall modules.

use super::modules_of;
use crate::codes;
use charter_api_types::{self as dto, ModuleStatus};
use charter_commands::{AbandonUninstall, InstallModule, RequestUninstall, UninstallPlan, UpgradeModule};
use charter_control::Request;
use charter_events::{CorePermission, GrantId, Namespace, Offset, Scope};
use charter_http_core::{
    body::{Body, NoBody},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views,
};
use charter_policy::{ModuleConnection, UninstallStage};
use std::{collections::BTreeSet, sync::Arc};

const LISTED_MAX: usize = 1_000;

/// Lists the installed modules.
#[describe(operation_id = "list_modules", tag = "modules",
    responses((status = 200, description = "All modules", body = dto::List<dto::Module>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Module>> {
    request.require(CorePermission::ModuleRead, Scope::Global)?;
    let names: Vec<_> = request.policy.modules().map(|(name, _)| name).collect();
    let mut items = Vec::new();
    for name in names {
        items.push(module(&request, name).await?);
    }
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Lists the programs of modules that came with this server.
///
/// They are beside the server's own program, or in `../libexec/charter` from there. None is run for this. A server that
/// runs no modules lists none.
#[describe(operation_id = "list_shipped_modules", tag = "modules",
    responses((status = 200, description = "The programs, by name", body = dto::List<dto::ShippedModule>)))]
pub(crate) async fn list_shipped(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::ShippedModule>> {
    request.require(CorePermission::ModuleInstall, Scope::Global)?;
    let items = modules_of(&request)?.shipped().await?;
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Returns a module.
#[describe(operation_id = "get_module", tag = "modules",
    params(("name" = String, Path, description = "The module")),
    responses((status = 200, description = "The module", body = dto::Module)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Module> {
    // Clients poll this after a command, which another server may have taken.
    let control = &request.app.control;
    let request =
        if control.sync().await { request.after_version(control.version()).await? } else { request };
    let name = installed(&request, CorePermission::ModuleRead)?;
    Ok(ApiResponse::ok(request.policy.version(), module(&request, &name).await?))
}

/// Installs a module.
///
/// Only a permanent administrator may. The program is run to read its catalog, also for a preview.
#[describe(operation_id = "install_module", tag = "modules",
    request_body = dto::ModuleInstall,
    responses((status = 201, description = "The module, which is starting", body = dto::Module)))]
pub(crate) async fn install(
    request: AuthenticatedRequest,
    body: Body<dto::ModuleInstall>,
) -> ApiResult<dto::Module> {
    request.require(CorePermission::ModuleInstall, Scope::Global)?;
    require_may_run_program(&request, body.hash).await?;
    let (catalog, release) = modules_of(&request)?.inspect(&request.caller, &body.value.path).await?;
    let name = catalog.namespace.clone();
    let host = modules_of(&request)?.this_host().await?;
    if release.needs_data_folder
        && request.preview.is_none()
        && request.policy.module(name.as_str()).is_none()
    {
        modules_of(&request)?.create_folders(&name)?;
    }
    let command = InstallModule { catalog, release, host, take_over: body.value.take_over };
    let version = request.submit(command, body.hash).await?.last;
    let module = registered_module(&request, &name, version).await?;
    Ok(ApiResponse::created(version, format!("/api/v1/modules/{name}"), module))
}

/// The program runs before its command is decided, and also for a preview. So a request with invalid headers, or
/// without the proof that the command would demand, is refused first.
async fn require_may_run_program(
    request: &AuthenticatedRequest,
    body: charter_events::Hash,
) -> Result<(), Problem> {
    request.begin_command(body).await?;
    Ok(request
        .app
        .control
        .accounts()
        .require_proof(&request.authenticated, charter_control::ProofDemand::Module)?)
}

/// Replaces the program of a module, and restarts it.
///
/// Only a permanent administrator may. Permissions that the new program lacks become deprecated.
#[describe(operation_id = "upgrade_module", tag = "modules",
    params(("name" = String, Path, description = "The module")),
    request_body = dto::ModuleUpgrade,
    responses((status = 200, description = "The module", body = dto::Module)))]
pub(crate) async fn upgrade(
    request: AuthenticatedRequest,
    body: Body<dto::ModuleUpgrade>,
) -> ApiResult<dto::Module> {
    let name = installed(&request, CorePermission::ModuleInstall)?;
    require_may_run_program(&request, body.hash).await?;
    let (catalog, release) = modules_of(&request)?.inspect(&request.caller, &body.value.path).await?;
    if catalog.namespace != name {
        let detail = format!("the program is the module `{}`, not `{name}`", catalog.namespace);
        return Err(Problem::invalid_member(codes::INVALID_MODULE, "path", detail));
    }
    let version = request.submit(UpgradeModule { catalog, release }, body.hash).await?.last;
    Ok(ApiResponse::ok(version, registered_module(&request, &name, version).await?))
}

/// Shows what the uninstallation of a module would delete and change.
///
/// Only an administrator may.
#[describe(operation_id = "preview_uninstall", tag = "modules",
    params(("name" = String, Path, description = "The module")),
    responses((status = 200, description = "The preview", body = dto::UninstallPreview)))]
pub(crate) async fn preview_uninstall(request: AuthenticatedRequest) -> ApiResult<dto::UninstallPreview> {
    let name = installed(&request, CorePermission::ModuleUninstall)?;
    let policy = &request.policy;
    // The lists hide nothing, so they are only for a caller whose command would be accepted.
    let command = RequestUninstall { module: name.clone(), previewed_at: policy.version(), force: false };
    let meta = charter_control::RequestMeta::new(charter_events::Via::Api);
    request.app.control.dry_run(&Request::new(request.caller.clone(), command.into(), meta))?;
    let plan = UninstallPlan::of(policy, &name);
    let objects = plan
        .objects
        .iter()
        .filter_map(|id| Some(views::object_ref(&request, &policy.object(*id)?)))
        .take(LISTED_MAX)
        .collect();
    let roles = plan
        .roles
        .iter()
        .filter_map(|(id, removed)| {
            let removed = removed.iter().map(ToString::to_string).collect();
            Some(dto::ReducedRole { slug: policy.role(*id)?.slug.to_string(), removed })
        })
        .take(LISTED_MAX)
        .collect();
    let preview = dto::UninstallPreview {
        policy_version: policy.version(),
        object_count: plan.objects.len(),
        objects,
        ended_grant_count: plan.ended_grants.len(),
        ended_grants: grants(&request, &plan.ended_grants).await,
        reduced_grant_count: plan.reduced_grants.len(),
        reduced_grants: grants(&request, &plan.reduced_grants).await,
        role_count: plan.roles.len(),
        roles,
        outlook: modules_of(&request)?.uninstall_outlook(&name).await,
        summary: summary_of_uninstall(&request, name).await?,
    };
    Ok(ApiResponse::ok(policy.version(), preview))
}

async fn summary_of_uninstall(
    request: &AuthenticatedRequest,
    module: Namespace,
) -> Result<dto::AccessSummary, Problem> {
    let policy = Arc::clone(&request.policy);
    let now = request.now;
    let outcome = move || UninstallPlan::outcome(&policy, &module, now);
    let after = request.app.control.run_comparison(request.share, outcome).await??;
    charter_http_management::summary_of_change(request, after).await
}

/// Begins the uninstallation of a module.
///
/// Only an administrator may. It has ended when the module is not found, or has an `objection`. If an affected object,
/// grant or role is newer than the preview, the response is 412 `stale`.
#[describe(operation_id = "uninstall_module", tag = "modules",
    params(("name" = String, Path, description = "The module")),
    request_body = dto::ModuleUninstall,
    responses((status = 202, description = "It has begun", body = dto::Done)))]
pub(crate) async fn uninstall(
    request: AuthenticatedRequest,
    body: Body<dto::ModuleUninstall>,
) -> ApiResult<dto::Done> {
    let module = installed(&request, CorePermission::ModuleUninstall)?;
    let dto::ModuleUninstall { name, policy_version: previewed_at, force } = body.value;
    if name != module.as_str() {
        return Err(Problem::invalid_member(codes::INVALID_VALUE, "name", "must be the name of the module"));
    }
    let policy_version =
        request.submit(RequestUninstall { module, previewed_at, force }, body.hash).await?.last;
    Ok(ApiResponse::accepted(policy_version, format!("/api/v1/modules/{name}"), dto::Done { policy_version }))
}

/// Abandons an unfinished uninstallation.
///
/// Only an administrator may. What was deleted stays deleted.
#[describe(operation_id = "abandon_uninstall", tag = "modules",
    params(("name" = String, Path, description = "The module")),
    responses((status = 204, description = "The module stays installed")))]
pub(crate) async fn abandon_uninstall(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let module = installed(&request, CorePermission::ModuleUninstall)?;
    Ok(ApiResponse::no_content(request.submit(AbandonUninstall { module }, body.hash).await?.last))
}

/// Requires a permission platform-wide, and returns the installed module of the path.
fn installed(request: &AuthenticatedRequest, permission: CorePermission) -> Result<Namespace, Problem> {
    request.require(permission, Scope::Global)?;
    let name = request.path_param("name");
    request.policy.module(name).and(name.parse().ok()).ok_or_else(|| Problem::no_such("module", name))
}

async fn grants(request: &AuthenticatedRequest, ids: &BTreeSet<GrantId>) -> Vec<dto::Grant> {
    let grants: Vec<_> = ids.iter().filter_map(|id| request.policy.grant(*id)).take(LISTED_MAX).collect();
    views::grants(request, &grants).await
}

async fn module(request: &AuthenticatedRequest, name: &Namespace) -> Result<dto::Module, Problem> {
    let module = request.policy.module(name.as_str()).ok_or_else(Problem::not_found)?;
    let has_host = modules_of(request)?.has_running_host(module).await;
    let (status, cause) = match &module.connection {
        _ if !has_host => (ModuleStatus::Stopped, Some(modules_of(request)?.cause_of_waiting(name, module))),
        ModuleConnection::Starting => (ModuleStatus::Starting, None),
        ModuleConnection::Connected => (ModuleStatus::Running, None),
        ModuleConnection::Disconnected(cause) => (ModuleStatus::Stopped, Some(cause.clone())),
    };
    Ok(dto::Module {
        name: name.to_string(),
        title: module.release.title.to_string(),
        version: module.release.version.to_string(),
        status: if module.uninstall.is_under_way() { ModuleStatus::Uninstalling } else { status },
        cause: cause.filter(|_| module.uninstall != UninstallStage::Removing),
        objection: if let UninstallStage::Refused(cause) = &module.uninstall {
            Some(cause.clone())
        } else {
            None
        },
        server: module.host.as_ref().filter(|_| has_host).map(|host| host.server),
        path: module.release.path.clone(),
        digest: module.release.digest.to_string(),
        installed_at: module.installed_at,
        warnings: Vec::new(),
    })
}

const LOOKS_FOR_HOST: u32 = 40;
const LOOK_FOR_HOST_EVERY: std::time::Duration = std::time::Duration::from_millis(50);

/// Returns a module after a request has registered its catalog at this version.
async fn registered_module(
    request: &AuthenticatedRequest,
    name: &Namespace,
    version: Offset,
) -> Result<dto::Module, Problem> {
    let mut after = request.after_version(version).await?;
    // A module whose server is gone is taken on in the background. Without this wait, it would be reported as stopped.
    for _ in 0..LOOKS_FOR_HOST {
        let Some(module) = after.policy.module(name.as_str()) else { break };
        if modules_of(request)?.has_running_host(module).await {
            break;
        }
        tokio::time::sleep(LOOK_FOR_HOST_EVERY).await;
        after = request.after_version(version).await?;
    }
    let warnings = views::deprecation_warnings(request, name, &request.policy, &after.policy);
    Ok(dto::Module { warnings, ..module(&after, name).await? })
}
