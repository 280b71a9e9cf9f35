//! The route for the made-up company.

use charter_api_types as dto;
use charter_demo::Company;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// Returns the requests that create a made-up company.
///
/// It has 300 people, 25 groups and 2,000 objects. This changes nothing: `charter demo --company` and the dashboard
/// send the requests to an empty installation.
#[describe(operation_id = "demo_company", tag = "first run",
    responses((status = 200, description = "The requests", body = dto::DemoPlan)))]
pub(crate) async fn company(request: AuthenticatedRequest) -> ApiResult<dto::DemoPlan> {
    request.require(CorePermission::ModuleInstall, Scope::Global)?;
    let company = Company::new().map_err(|error| {
        tracing::error!(%error, "the description of the company can't be read");
        Problem::internal()
    })?;
    Ok(ApiResponse::ok(request.policy.version(), company.plan(request.now)))
}
