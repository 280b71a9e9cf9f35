//! Long-running operations. Callers who may see an operation can read its state. Callers who may start such an
//! operation can also cancel and resume it.

use super::views;
use charter_api_types as dto;
use charter_control::BACKUP_OPERATION;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    body::NoBody,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_store::Operation;
use uuid::Uuid;

/// Lists the operations that the caller may see, newest first.
///
/// Operations on projections need `core.projection.read` or `core.projection.rebuild`, backups need
/// `core.backup.create`. Callers without any of these permissions are refused.
#[describe(operation_id = "list_operations", tag = "operations",
    responses((status = 200, description = "All stored operations that the caller may see",
               body = dto::List<dto::Operation>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Operation>> {
    if !KINDS.iter().flat_map(|kind| keys(kind)).any(|key| request.has_core_permission(key, Scope::Global)) {
        request.require(CorePermission::ProjectionRead, Scope::Global)?;
    }
    let all = request.app.control.operations().list().await?.into_iter().filter(|one| can_see(&request, one));
    let items = all.map(views::operation).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Returns an operation.
#[describe(operation_id = "get_operation", tag = "operations",
    params(("id" = Uuid, Path, description = "The operation's id")),
    responses((status = 200, description = "The operation", body = dto::Operation)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Operation> {
    let operation = path_operation(&request).await?;
    Ok(ApiResponse::ok(request.policy.version(), views::operation(operation)))
}

/// Cancels an operation.
///
/// If the operation can be resumed, what it has done so far is kept.
#[describe(operation_id = "cancel_operation", tag = "operations",
    params(("id" = Uuid, Path, description = "The operation's id")),
    responses((status = 200, description = "The cancelled operation", body = dto::Operation)))]
pub(crate) async fn cancel(request: AuthenticatedRequest, _body: NoBody) -> ApiResult<dto::Operation> {
    let id = path_operation_to_control(&request).await?;
    Ok(ApiResponse::ok(
        request.policy.version(),
        views::operation(request.app.control.operations().cancel(id).await?),
    ))
}

/// Resumes a cancelled operation.
#[describe(operation_id = "resume_operation", tag = "operations",
    params(("id" = Uuid, Path, description = "The operation's id")),
    responses((status = 200, description = "The running operation", body = dto::Operation)))]
pub(crate) async fn resume(request: AuthenticatedRequest, _body: NoBody) -> ApiResult<dto::Operation> {
    let id = path_operation_to_control(&request).await?;
    Ok(ApiResponse::ok(
        request.policy.version(),
        views::operation(request.app.control.operations().resume(id).await?),
    ))
}

/// One operation kind for each set of permissions.
const KINDS: [&str; 2] = ["projection.rebuild", BACKUP_OPERATION];

/// Returns the permissions to read and to start operations of a kind.
fn keys(kind: &str) -> [CorePermission; 2] {
    if kind.starts_with("projection.") {
        [CorePermission::ProjectionRead, CorePermission::ProjectionRebuild]
    } else {
        [CorePermission::BackupCreate, CorePermission::BackupCreate]
    }
}

fn can_see(request: &AuthenticatedRequest, operation: &Operation) -> bool {
    let [read_key, control_key] = keys(&operation.kind);
    request.has_core_permission(read_key, Scope::Global)
        || request.has_core_permission(control_key, Scope::Global)
}

/// Returns the operation of the path. The result is 404 if the caller may not see it.
async fn path_operation(request: &AuthenticatedRequest) -> Result<Operation, Problem> {
    let id = Uuid::try_parse(request.path_param("id")).map_err(|_| Problem::not_found())?;
    let operation = request.app.control.operations().get(id).await?;
    if can_see(request, &operation) { Ok(operation) } else { Err(Problem::not_found()) }
}

/// Returns the operation of the path, if the caller may start such operations.
async fn path_operation_to_control(request: &AuthenticatedRequest) -> Result<Uuid, Problem> {
    let operation = path_operation(request).await?;
    let [_, control_key] = keys(&operation.kind);
    request.require(control_key, Scope::Global)?;
    if request.app.control.accounts().is_still_valid(&request.authenticated).await {
        Ok(operation.id)
    } else {
        Err(Problem::invalid_token())
    }
}
