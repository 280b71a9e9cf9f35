//! The route that starts a backup. Its progress is an operation. The backup stays in the folder of the server and is
//! never sent to a client.

use super::views;
use charter_api_types as dto;
use charter_control::ProofDemand;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    body::NoBody,
    describe,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// Starts a backup of the whole installation.
///
/// The backup is written to the server's backup folder. Only one backup runs at a time. The operation reports its
/// progress. `X-Reason` is recorded with it.
#[describe(operation_id = "create_backup", tag = "operations",
    responses((status = 202, description = "The operation that was started", body = dto::Operation)))]
pub(crate) async fn create(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::Operation> {
    request.require(CorePermission::BackupCreate, Scope::Global)?;
    request.app.control.accounts().require_proof(&request.authenticated, ProofDemand::Backup)?;
    let meta = request.begin_command(body.hash).await?;
    let operation = request.app.control.start_backup(Some(request.user), meta).await?;
    let location = format!("/api/v1/operations/{}", operation.id);
    Ok(ApiResponse::accepted(request.policy.version(), location, views::operation(operation)))
}
