//! Grants or declines an access request. A yes is the ordinary command that issues a grant, so it bypasses no guard.
//!
//! Refusals: `not_found`; `separation_of_duties` for one's own request; `invalid_state`; `invalid_time`;
//! `limit_exceeded`. For a yes, every refusal of issuing the grant. For a no, `not_held` unless the caller could grant
//! it, and `empty` without a reason.

use super::{REASON_CHARS_MAX, calling_user, require_pending, require_seconds, visible};
use crate::{
    Code, CommandEvents, Context, Guard, IssueGrant, Refusal, command::Decide, free_text::single_line,
};
use charter_events::{
    AccessRequestDeclined, AccessRequestGranted, AccessRequestId, Affects, ChildTypes, Effect, GrantId,
    Scope, Subject,
};
use charter_policy::{AccessRequest, Policy};

/// Answers a request with the grant that it asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GrantAccessRequest {
    /// The request.
    pub request: AccessRequestId,
    /// The longest that the grant is to last. It never lasts longer than was asked for.
    pub seconds: Option<u32>,
    /// What the caller writes to the requester.
    pub reason: String,
}

/// Answers a request with a no.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeclineAccessRequest {
    /// The request.
    pub request: AccessRequestId,
    /// Why.
    pub reason: String,
}

impl Decide for GrantAccessRequest {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let request = to_answer(policy, ctx, self.request)?;
        require_seconds(self.seconds)?;
        let reason = single_line("reason", &self.reason, REASON_CHARS_MAX)?;
        let issue = self.grant_for(request, ctx)?;
        let (grant, mut decided) = issue_or_find(policy, ctx, issue)?;
        let granted = AccessRequestGranted { request: self.request, grant, by: calling_user(ctx)?, reason };
        decided.events.insert(0, granted.into());
        Ok(decided)
    }
}

impl GrantAccessRequest {
    fn grant_for(&self, request: &AccessRequest, ctx: &Context<'_>) -> Result<IssueGrant, Refusal> {
        let asked = &request.asked;
        let no_object =
            || Refusal::new(Code::InvalidState, "the request names an object that does not exist");
        let seconds = asked.seconds.into_iter().chain(self.seconds).min();
        Ok(IssueGrant {
            subject: Subject::User(asked.user),
            content: asked.content.clone(),
            scope: Scope::Object(asked.object.ok_or_else(no_object)?),
            effect: Effect::Allow,
            not_before: None,
            expires_at: seconds.map(|seconds| ctx.now.plus_seconds(seconds)),
            affects: Affects::All,
            child_types: ChildTypes::All,
        })
    }
}

/// The object may have been shared with the requester meanwhile. That refusal comes after all guards of the caller.
fn issue_or_find(
    policy: &Policy,
    ctx: &mut Context<'_>,
    issue: IssueGrant,
) -> Result<(GrantId, CommandEvents), Refusal> {
    let mut grants = policy.grants_at_for(issue.scope, issue.subject);
    let existing = grants.find(|grant| issue.is_same_grant(grant, &issue.content)).map(|grant| grant.id);
    match (crate::decide(policy, &issue.into(), &mut ctx.for_next_command()), existing) {
        (Ok(decided), _) => {
            let grant = decided.created.ok_or_else(|| Refusal::not_found("grant"))?;
            Ok((GrantId::new(grant), decided))
        }
        (Err(refusal), Some(grant)) if refusal.code == Code::AlreadyGranted => {
            Ok((grant, CommandEvents::unchanged()))
        }
        (Err(refusal), _) => Err(refusal),
    }
}

impl Decide for DeclineAccessRequest {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let request = to_answer(policy, ctx, self.request)?;
        ctx.guard(Guard::HoldToDecline, || {
            if policy.can_answer(ctx.caller, request, ctx.now) {
                return Ok(());
            }
            Err(Refusal::new(Code::NotHeld, "only a user who could grant this can decline it"))
        })?;
        let reason = single_line("reason", &self.reason, REASON_CHARS_MAX)?;
        if reason.is_empty() {
            return Err(Refusal::for_field(Code::Empty, "reason", "say why you decline it"));
        }
        Ok(CommandEvents::single(AccessRequestDeclined {
            request: self.request,
            by: calling_user(ctx)?,
            reason,
        }))
    }
}

/// The requester is refused first, because the state would tell them more than they may know.
fn to_answer<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    id: AccessRequestId,
) -> Result<&'p AccessRequest, Refusal> {
    let request = visible(policy, ctx, id)?;
    if calling_user(ctx)? == request.asked.user {
        return Err(Refusal::new(Code::SeparationOfDuties, "you can't answer your own request"));
    }
    require_pending(request.state(ctx.now))?;
    Ok(request)
}
