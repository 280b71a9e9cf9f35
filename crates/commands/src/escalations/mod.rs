//! Time-boxed escalation: eligibilities, requests, and what people do with a request.

mod act;
mod activation;
mod confirm_end;
mod eligibility;
mod link_cluster;
mod record;
mod report_direct;
mod request;

pub use act::{ActOnEscalation, EscalationAction};
pub use confirm_end::{ConfirmEscalationEnd, may_report_on};
pub use eligibility::{GiveEligibility, WithdrawEligibility};
pub use link_cluster::LinkCluster;
pub use record::{ExpireEscalations, RecordNotified};
pub use report_direct::ReportDirectEscalation;
pub use request::{EscalationPlan, EscalationTarget, RequestEscalation, effective_rules};

use crate::{
    Code, Context, Refusal,
    authorize::token_too_narrow,
    delegation::require_content_held,
    free_text::{cut_to_line, single_line},
};
use charter_events::{EscalationId, Pattern, Reach, RoleId, Scope};
use charter_policy::{Escalation, Policy, RequiredDuration};

const REASON_CHARS_MAX: usize = 1_000;
const PERMANENT: RequiredDuration = RequiredDuration::Until(None);

fn visible<'p>(policy: &'p Policy, ctx: &Context<'_>, id: EscalationId) -> Result<&'p Escalation, Refusal> {
    policy
        .escalation(id)
        .filter(|escalation| policy.can_see_escalation(ctx.caller, &escalation.request, ctx.now))
        .ok_or_else(|| Refusal::not_found("escalation"))
}

fn permissions(policy: &Policy, role: RoleId) -> &[Pattern] {
    policy.role(role).map_or(&[], |role| role.permissions)
}

fn require_role_held(
    policy: &Policy,
    ctx: &Context<'_>,
    role: RoleId,
    scope: Scope,
    duration: RequiredDuration,
) -> Result<(), Refusal> {
    require_content_held(policy, ctx, permissions(policy, role), scope, Reach::ALL, duration)
}

/// A limited token acts on its user's escalation only if it could use the whole role.
fn require_token_covers(policy: &Policy, ctx: &Context<'_>, role: RoleId) -> Result<(), Refusal> {
    let is_outside = |item: &&Pattern| {
        ctx.caller.token_permissions().is_some_and(|limit| !limit.iter().any(|own| own.covers(item)))
    };
    permissions(policy, role)
        .iter()
        .find(is_outside)
        .map_or(Ok(()), |item| Err(token_too_narrow(item.as_str())))
}

fn reason_pattern(text: &str) -> Result<regex_lite::Regex, Refusal> {
    const FIELD: &str = "reason_pattern";
    single_line(FIELD, text, 200)?;
    regex_lite::RegexBuilder::new(text).size_limit(32 * 1024).build().map_err(|error| {
        Refusal::for_field(Code::InvalidRules, FIELD, format!("the pattern is invalid: {error}"))
    })
}
