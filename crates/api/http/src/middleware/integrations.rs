//! Admits an integration to the routes that are marked for it, and reads the header with which it acts for a user.

use charter_http_core::{
    problem::Problem,
    request_context::{AuthenticatedRequest, single_header},
    rule::Mark,
};

/// The header that names the user for whom an integration sends a request.
pub(crate) const ACTING_FOR: &str = "Charter-Acting-For";

/// Returns the request as that of the user whom its header names, and refuses what no integration may send. The header
/// of any other caller is refused too, because ignoring it would decide the request with the wrong user's permissions.
pub(super) fn admit(request: AuthenticatedRequest) -> Result<AuthenticatedRequest, Problem> {
    let route = request.route;
    let Some(value) = single_header(&request.headers, ACTING_FOR)? else {
        if request.integration().is_none() || route.has(Mark::ForUsers) || route.has(Mark::ForIntegrations) {
            return Ok(request);
        }
        let detail = format!("an integration can't call `{} {}`", route.method, route.path);
        return Err(AuthenticatedRequest::boundary_problem(detail));
    };
    let name = value.to_str().ok().filter(|name| !name.is_empty()).map(str::to_owned);
    let name = name
        .ok_or_else(|| Problem::invalid_header(ACTING_FOR, "must be a user's id, username or external id"))?;
    let acting = request.acting_for(&name)?;
    if !route.has(Mark::ForUsers) {
        let detail = format!("an integration can't call `{} {}` for a user", route.method, route.path);
        return Err(AuthenticatedRequest::boundary_problem(detail));
    }
    Ok(acting)
}
