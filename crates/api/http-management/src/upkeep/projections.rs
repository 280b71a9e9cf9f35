//! The routes for projections: their state, and the commands to rebuild, switch, roll back and skip an event.

use super::views;
use charter_api_types as dto;
use charter_control::{OnBuilt, ProjectionError};
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    body::{Body, NoBody},
    codes::error_codes,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_store::Operation;

error_codes! {
    pub(crate) CODES under "Backups and projections";

    /// A rebuild can't both accept a difference and hold the switch.
    NOT_WITH_HOLD 422 "not_with_hold";
}

/// Lists the projections with their status.
#[describe(operation_id = "list_projections", tag = "operations",
    responses((status = 200, description = "All projections", body = dto::List<dto::Projection>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Projection>> {
    request.require(CorePermission::ProjectionRead, Scope::Global)?;
    let items =
        request.app.control.projector().projections().await?.into_iter().map(views::projection).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Rebuilds a projection.
///
/// The new tables are built beside the current ones. They replace them if both are equal, or if `accept_difference` is
/// set. The operation reports its progress.
#[describe(operation_id = "rebuild_projection", tag = "operations",
    params(("name" = String, Path, description = "The name of the projection")),
    request_body = dto::RebuildRequest,
    responses((status = 202, description = "The operation that was started", body = dto::Operation)))]
pub(crate) async fn rebuild(
    request: AuthenticatedRequest,
    body: Body<dto::RebuildRequest>,
) -> ApiResult<dto::Operation> {
    require_rebuild_permission(&request).await?;
    let control = &request.app.control;
    let on_built = match (body.value.switch, body.value.accept_difference) {
        (true, false) => OnBuilt::Switch,
        (true, true) => OnBuilt::ForceSwitch,
        (false, false) => OnBuilt::Hold,
        (false, true) => {
            let detail = "can't be combined with `\"switch\": false`";
            return Err(Problem::invalid_member(NOT_WITH_HOLD, "accept_difference", detail));
        }
    };
    accepted(
        &request,
        control.projector().rebuild(request.path_param("name"), on_built, &request.caller).await,
    )
}

/// Puts a rebuilt generation of a projection into use.
///
/// This is for a rebuild with `"switch": false`.
#[describe(operation_id = "switch_projection", tag = "operations",
    params(("name" = String, Path, description = "The name of the projection")),
    responses((status = 202, description = "The operation that was started", body = dto::Operation)))]
pub(crate) async fn switch(request: AuthenticatedRequest, _body: NoBody) -> ApiResult<dto::Operation> {
    require_rebuild_permission(&request).await?;
    accepted(
        &request,
        request.app.control.projector().switch(request.path_param("name"), &request.caller).await,
    )
}

/// Puts the previous generation of a projection back into use.
///
/// The switch takes place once that generation has caught up with the log.
#[describe(operation_id = "roll_back_projection", tag = "operations",
    params(("name" = String, Path, description = "The name of the projection")),
    responses((status = 202, description = "The operation that was started", body = dto::Operation)))]
pub(crate) async fn rollback(request: AuthenticatedRequest, _body: NoBody) -> ApiResult<dto::Operation> {
    require_rebuild_permission(&request).await?;
    accepted(
        &request,
        request.app.control.projector().roll_back(request.path_param("name"), &request.caller).await,
    )
}

/// Drops the tables that a projection has kept since its last rebuild.
///
/// This frees their space, and makes a rollback impossible.
#[describe(operation_id = "prune_projection", tag = "operations",
    params(("name" = String, Path, description = "The name of the projection")),
    responses((status = 200, description = "The projection", body = dto::Projection)))]
pub(crate) async fn prune(request: AuthenticatedRequest, _body: NoBody) -> ApiResult<dto::Projection> {
    require_rebuild_permission(&request).await?;
    let projector = request.app.control.projector();
    let name = request.path_param("name");
    projector.drop_kept(name, &request.caller).await?;
    Ok(ApiResponse::ok(request.policy.version(), views::projection(projector.projection(name).await?)))
}

/// Skips the event at which a projection stopped.
///
/// `X-Reason` is required and recorded. The event still counts for decisions.
#[describe(operation_id = "skip_event", tag = "operations",
    params(("name" = String, Path, description = "The name of the projection")),
    request_body = dto::SkipRequest,
    responses((status = 200, description = "The projection", body = dto::Projection)))]
pub(crate) async fn skip(
    request: AuthenticatedRequest,
    body: Body<dto::SkipRequest>,
) -> ApiResult<dto::Projection> {
    request.require(CorePermission::ProjectionRebuild, Scope::Global)?;
    let control = &request.app.control;
    let name = request.path_param("name");
    let meta = request.begin_command(body.hash).await?;
    let version = control.projector().skip_event(name, body.value.offset, &request.caller, meta).await?;
    Ok(ApiResponse::ok(version, views::projection(control.projector().projection(name).await?)))
}

/// Requires the permission to rebuild projections, and a credential that is still valid. These requests are no
/// commands, which would be checked again before they take effect.
async fn require_rebuild_permission(request: &AuthenticatedRequest) -> Result<(), Problem> {
    request.require(CorePermission::ProjectionRebuild, Scope::Global)?;
    if request.app.control.accounts().is_still_valid(&request.authenticated).await {
        Ok(())
    } else {
        Err(Problem::invalid_token())
    }
}

fn accepted(
    request: &AuthenticatedRequest,
    result: Result<Operation, ProjectionError>,
) -> ApiResult<dto::Operation> {
    let operation = result?;
    let location = format!("/api/v1/operations/{}", operation.id);
    Ok(ApiResponse::accepted(request.policy.version(), location, views::operation(operation)))
}
