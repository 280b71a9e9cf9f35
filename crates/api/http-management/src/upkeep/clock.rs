//! The routes for a server's clock.

use charter_api_types as dto;
use charter_control::ControlPlane;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    body::NoBody,
    describe,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// Returns the clock of this server, and the time at which it decides.
#[describe(operation_id = "get_clock", tag = "operations",
    responses((status = 200, description = "Both times, and why they differ", body = dto::ClockState)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::ClockState> {
    request.require(CorePermission::ProjectionRead, Scope::Global)?;
    Ok(ApiResponse::ok(request.policy.version(), state(&request.app.control)))
}

/// Confirms that the clock of this server is right.
///
/// The time of decisions follows the clock again, and erasures go on. If that sets the time back, the command records
/// it. What had expired stays expired, and access with an end that was given at a later time is revoked.
#[describe(operation_id = "confirm_clock", tag = "operations",
    responses((status = 200, description = "Both times afterwards", body = dto::ClockState)))]
pub(crate) async fn confirm(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::ClockState> {
    let control = &request.app.control;
    let version =
        control.confirm_clock(request.caller.clone(), request.begin_command(body.hash).await?).await?;
    Ok(ApiResponse::ok(version, state(control)))
}

fn state(control: &ControlPlane) -> dto::ClockState {
    let status = control.clock_status();
    dto::ClockState {
        clock: status.clock,
        decisions: status.now,
        fault: status.fault.map(|fault| fault.code().to_owned()),
        erasures_wait_since: control.erasures_wait_since(),
    }
}
