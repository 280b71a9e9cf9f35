//! Tells the decision log who uses Charter itself, and who may be a follower. Their access can't be called unused.

use charter_authzen as authzen;
use charter_control::decision_log::Asked;
use charter_http_core::request_context::AuthenticatedRequest;

/// Every follower asks one of these regularly, also if it reads its events from NATS.
const FOLLOWED_PATHS: [&str; 2] = ["/api/v1/events", "/api/v1/log"];

pub(super) fn record(request: &AuthenticatedRequest) {
    if !request.app.control.decision_log().is_recording() {
        return;
    }
    let route = request.route;
    let is_check = route.path.starts_with("/api/v1/check") || authzen::is_evaluation_route(route);
    // Its own row names the caller.
    if is_check && request.params.text("as_of").is_none() && !request.only_inspects() {
        return;
    }
    let may_follow = FOLLOWED_PATHS.contains(&route.path) && request.caller.token().is_some();
    request.record_use(Some(request.user), if may_follow { Asked::LogRead } else { Asked::Visit });
}
