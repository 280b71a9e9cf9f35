//! Access requests: asking for a grant on an object, answering, and withdrawing.
//!
//! Nothing that a requester is told may differ between an object that they can't see and one that does not exist.

mod answer;
mod lapse;
mod open;
mod withdraw;

pub use answer::{DeclineAccessRequest, GrantAccessRequest};
pub use lapse::LapseAccessRequests;
pub use open::{ACCESS_REQUEST_PENDING_SECONDS, ACCESS_REQUEST_SECONDS_MAX, OpenAccessRequest};
pub use withdraw::WithdrawAccessRequest;

use crate::{Code, Context, Refusal};
use charter_events::{AccessRequestId, UserId};
use charter_policy::{AccessRequest, AccessRequestState, Policy};

const REASON_CHARS_MAX: usize = 1_000;

fn visible<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    id: AccessRequestId,
) -> Result<&'p AccessRequest, Refusal> {
    let can_see = |request: &&AccessRequest| {
        policy.is_requester(ctx.caller, request)
            || policy.can_read_access_request(ctx.caller, request, ctx.now)
    };
    policy.access_request(id).filter(can_see).ok_or_else(|| Refusal::not_found("request"))
}

fn calling_user(ctx: &Context<'_>) -> Result<UserId, Refusal> {
    ctx.caller.user().ok_or_else(|| Refusal::new(Code::Forbidden, "only a user can do this"))
}

fn require_pending(state: AccessRequestState) -> Result<(), Refusal> {
    let detail = match state {
        AccessRequestState::Pending => return Ok(()),
        AccessRequestState::Lapsed(cause) => format!("the request has lapsed: {}", cause.text()),
        _ => format!("the request is already {}", state.as_str()),
    };
    Err(Refusal::new(Code::InvalidState, detail))
}

fn require_seconds(seconds: Option<u32>) -> Result<(), Refusal> {
    if seconds.is_none_or(|seconds| (1..=ACCESS_REQUEST_SECONDS_MAX).contains(&seconds)) {
        return Ok(());
    }
    Err(Refusal::for_field(
        Code::InvalidTime,
        "seconds",
        "access must last from a second to ten years, or have no end",
    ))
}
