//! Tells the decision log who uses Charter itself, and who may be a follower. Their access can't be called unused.

use charter_control::decision_log::Asked;
use charter_http_core::{parameter::AS_OF, request_context::AuthenticatedRequest, rule::Mark};

pub(super) fn record(request: &AuthenticatedRequest) {
    if !request.app.control.decision_log().is_recording() {
        return;
    }
    let route = request.route;
    if route.has(Mark::RecordsCaller) && request.params.text(AS_OF).is_none() && !request.only_inspects() {
        return;
    }
    let may_follow = route.has(Mark::Followed) && request.caller.token().is_some();
    request.record_use(Some(request.user), if may_follow { Asked::LogRead } else { Asked::Visit });
}
