//! Approves, denies, activates, ends or reviews an escalation.
//!
//! Refusals: `not_found`; `forbidden`; `token_too_narrow`; `not_held`; `outlives_holder`; `separation_of_duties`;
//! `invalid_state`; `invalid_time`; `unmet_condition`.

use super::{
    PERMANENT, REASON_CHARS_MAX,
    activation::{activate, independent_approvers},
    require_role_held, require_token_covers, single_line, visible,
};
use crate::{
    Code, CommandEvents, Context, Guard, Refusal,
    authorize::{require_permission, require_token_permission},
    command::Decide,
    consequences::escalations::early_end,
    delegation::require_held,
};
use charter_events::{
    CorePermission, EscalationApproved, EscalationClamped, EscalationDenied, EscalationId, EscalationRequest,
    EscalationReviewed, Event, Reach, Scope, UserId,
};
use charter_policy::{Escalation, EscalationState as State, Policy, RequiredDuration};

const NOT_INDEPENDENT: &str = "only independent people can decide: not a service, and not two users if one \
    may control the other's account";

/// What a user does with an escalation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EscalationAction {
    /// An approver agrees to a pending request.
    Approve,
    /// An approver objects to a pending request.
    Deny,
    /// The requester begins an approved escalation.
    Activate,
    /// Ends an escalation early, or cancels a request.
    Revoke,
    /// Closes the review of a break-glass escalation that has ended.
    Review,
}

/// Acts on an escalation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ActOnEscalation {
    /// The escalation.
    pub escalation: EscalationId,
    /// What the caller does.
    pub action: EscalationAction,
    /// Why. A review needs it, and so does the end of another user's escalation.
    pub reason: String,
    /// For an approval: the longest that the escalation is to last. The shortest of all approvals counts.
    pub seconds: Option<u32>,
}

impl Decide for ActOnEscalation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let known = visible(policy, ctx, self.escalation)?;
        let by = ctx.caller.user().ok_or_else(|| Refusal::new(Code::Forbidden, "only a user can do this"))?;
        self.authorize(policy, ctx, known, by)?;
        let reason = single_line("reason", &self.reason, REASON_CHARS_MAX)?;
        let state = known.state(ctx.now);
        let events = match (self.action, state) {
            (EscalationAction::Approve | EscalationAction::Deny, State::Pending) => {
                self.vote(policy, ctx, known, by, reason)?
            }
            (EscalationAction::Activate, State::Approved) if has_approvals(policy, ctx, known, None) => {
                activate(policy, ctx, known.id, &known.request)
            }
            (EscalationAction::Activate, State::Approved) => {
                return Err(invalid_state(
                    "an approver has lost the right to approve: revoke the request, and ask again",
                ));
            }
            (EscalationAction::Revoke, _) if state.is_open() => {
                vec![early_end(known, ctx, if by == known.request.user { reason } else { required(reason)? })]
            }
            (EscalationAction::Review, _) if !known.needs_review() => {
                return Err(invalid_state("the escalation has no open review"));
            }
            (EscalationAction::Review, _) if !state.is_open() => {
                vec![EscalationReviewed { escalation: known.id, by, reason: required(reason)? }.into()]
            }
            _ => {
                let word = if state.is_open() { "until" } else { "since" };
                return Err(invalid_state(&format!(
                    "the escalation is {} {word} {}",
                    state.as_str(),
                    known.ends_at
                )));
            }
        };
        Ok(CommandEvents::new(events))
    }
}

impl ActOnEscalation {
    fn authorize(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        known: &Escalation,
        by: UserId,
    ) -> Result<(), Refusal> {
        let request = &known.request;
        let is_approver = policy.is_approver(request, by);
        // Fall back to the global scope if the object was deleted. It must stay possible to review the escalation, or
        // to revoke a direct escalation (one that a Kubernetes cluster reported).
        let scope = match request.scope {
            Scope::Object(object) if policy.object(object).is_none() => Scope::Global,
            scope => scope,
        };
        match self.action {
            // To revoke a direct escalation, neither the caller nor their token has to hold its role. That role exists
            // only in the Kubernetes cluster, not in Charter.
            EscalationAction::Revoke if known.direct.is_some() && by == request.user => {
                require_token_permission(ctx, CorePermission::EscalationRevoke.key())
            }
            EscalationAction::Revoke if known.direct.is_some() => {
                require_permission(policy, ctx, CorePermission::EscalationRevoke.key(), scope)
            }
            EscalationAction::Activate | EscalationAction::Revoke if by == request.user => {
                require_token_covers(policy, ctx, request.role)
            }
            EscalationAction::Activate => {
                Err(Refusal::new(Code::Forbidden, "only its requester can activate an escalation"))
            }
            EscalationAction::Revoke if is_approver => {
                require_token_permission(ctx, CorePermission::EscalationRevoke.key())
            }
            EscalationAction::Revoke => {
                require_permission(policy, ctx, CorePermission::EscalationRevoke.key(), request.scope)?;
                ctx.guard(Guard::HoldToRevoke, || {
                    require_role_held(policy, ctx, request.role, request.scope, RequiredDuration::Now)
                })
            }
            EscalationAction::Approve | EscalationAction::Deny | EscalationAction::Review => {
                require_independent(policy, ctx, by, request.user)?;
                if is_approver {
                    return require_token_permission(ctx, CorePermission::EscalationApprove.key());
                }
                if self.action != EscalationAction::Review {
                    return Err(Refusal::new(
                        Code::Forbidden,
                        "you are not in the group that approves this request",
                    ));
                }
                require_held(
                    policy,
                    ctx,
                    &[CorePermission::EscalationApprove.into()],
                    scope,
                    Reach::ALL,
                    PERMANENT,
                )
            }
        }
    }

    fn vote(
        &self,
        policy: &Policy,
        ctx: &mut Context<'_>,
        known: &Escalation,
        by: UserId,
        reason: String,
    ) -> Result<Vec<Event>, Refusal> {
        let escalation = known.id;
        let rules = &known.request.rules;
        for other in known.approvals.iter().chain(&known.denials).filter_map(|vote| vote.by) {
            if other == by {
                return Err(invalid_state(
                    "you have already decided on this request; you can still revoke it",
                ));
            }
            require_independent(policy, ctx, by, other)?;
        }
        if self.action == EscalationAction::Deny {
            let is_final = known.denials.len() + 1 >= rules.denials as usize;
            return Ok(vec![EscalationDenied { escalation, by, reason, is_final }.into()]);
        }
        let is_final = has_approvals(policy, ctx, known, Some(by));
        let seconds = self.approved_seconds(&known.request)?;
        let mut events: Vec<Event> = Vec::new();
        if seconds < known.request.seconds {
            events.push(EscalationClamped { escalation, seconds }.into());
        }
        events.push(EscalationApproved { escalation, by, reason, is_final }.into());
        if is_final && rules.activation_seconds == 0 {
            let approved = EscalationRequest { seconds, ..known.request.clone() };
            events.extend(activate(policy, ctx, escalation, &approved));
        }
        Ok(events)
    }

    fn approved_seconds(&self, request: &EscalationRequest) -> Result<u32, Refusal> {
        match self.seconds {
            Some(0) => {
                Err(Refusal::for_field(Code::InvalidTime, "seconds", "an escalation lasts at least a second"))
            }
            Some(seconds) => Ok(seconds.min(request.seconds)),
            None => Ok(request.seconds),
        }
    }
}

/// An approval counts only while its approver could still give it.
fn has_approvals(policy: &Policy, ctx: &Context<'_>, known: &Escalation, new: Option<UserId>) -> bool {
    independent_approvers(
        policy,
        &known.request,
        known.approvals.iter().filter_map(|vote| vote.by).chain(new),
        ctx.now,
    ) >= known.request.rules.approvals
}

fn require_independent(policy: &Policy, ctx: &Context<'_>, by: UserId, other: UserId) -> Result<(), Refusal> {
    ctx.guard(Guard::SeparationOfDuties, || {
        if policy.is_other_person(by, other, ctx.now) {
            return Ok(());
        }
        let detail = if by == other { "you can't decide on your own escalation" } else { NOT_INDEPENDENT };
        Err(Refusal::new(Code::SeparationOfDuties, detail))
    })
}

fn required(reason: String) -> Result<String, Refusal> {
    if reason.is_empty() {
        Err(Refusal::for_field(Code::UnmetCondition, "reason", "a reason is required"))
    } else {
        Ok(reason)
    }
}

fn invalid_state(detail: &str) -> Refusal {
    Refusal::new(Code::InvalidState, detail)
}
