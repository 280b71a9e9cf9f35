//! Sets the time of decisions back, after a wrong clock has left it ahead.
//!
//! Refusals: `forbidden` without `core.clock.confirm` on the platform.

use crate::{
    CommandEvents, Context, authorize::require_global, command::Decide,
    consequences::access_requests::lapse_at_correction, consequences::escalations::early_end,
    refusal::Refusal,
};
use charter_events::{
    AgentBootstrapRevoked, AgentCredentialRevoked, AgentJobFinished, ClockCorrected, CorePermission,
    CredentialTokenRevoked, Effect, EscalationExpired, Event, GrantExpired, GrantRevoked, JobOutcome,
    Timestamp,
};
use charter_policy::{Agent, Escalation, GrantView, JobState, Policy, TokenView};

/// The time of decisions may be this far ahead of the clock, and still counts as right.
pub const CLOCK_TOLERANCE_MICROS: i64 = 60 * 1_000_000;

const CAUSE: &str = "the clock was corrected";

/// Sets the time of decisions back. It first ends what had expired, so that it does not return, and the access with an
/// end that was given at a time which is still to come, so that it does not last longer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CorrectClock {
    /// What the server's clock shows. A caller never chooses it.
    pub to: Timestamp,
}

impl Decide for CorrectClock {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::ClockConfirm)?;
        if ctx.now <= self.to.saturating_add_micros(CLOCK_TOLERANCE_MICROS) {
            return Ok(CommandEvents::unchanged());
        }
        let correction = ClockCorrected { from: ctx.now, to: self.to };
        let tokens = policy.users().flat_map(|user| policy.tokens_of(user.id));
        let mut events = Vec::new();
        events.extend(
            policy
                .unfinished_escalations()
                .filter_map(|escalation| end_of_escalation(escalation, &correction, ctx)),
        );
        events.extend(policy.grants().filter_map(|grant| end_of_grant(&grant, &correction)));
        events.extend(tokens.filter_map(|token| end_of_token(&token, &correction)));
        events.extend(policy.agents().flat_map(|agent| ends_of_agent(agent, &correction)));
        events.extend(lapse_at_correction(policy, &correction));
        events.push(correction.into());
        Ok(CommandEvents::new(events))
    }
}

fn end_of_escalation(
    escalation: &Escalation,
    correction: &ClockCorrected,
    ctx: &Context<'_>,
) -> Option<Event> {
    if escalation.ends_at <= correction.from {
        return Some(EscalationExpired { escalation: escalation.id }.into());
    }
    let approvals = escalation.approvals.iter().map(|approval| approval.at);
    let activation = escalation.activation.map(|(at, _)| at);
    let mut steps = approvals.chain(activation).chain([escalation.requested_at]);
    steps.any(|at| at > correction.to).then(|| early_end(escalation, ctx, CAUSE.to_owned()))
}

/// A deny that lasts longer gives no access, so it stays.
fn end_of_grant(grant: &GrantView<'_>, correction: &ClockCorrected) -> Option<Event> {
    if grant.expires_at? <= correction.from {
        return Some(GrantExpired { grant: grant.id }.into());
    }
    let would_last_longer = grant.effect == Effect::Allow && grant.issued_at > correction.to;
    would_last_longer.then(|| GrantRevoked { grant: grant.id }.into())
}

fn end_of_token(token: &TokenView<'_>, correction: &ClockCorrected) -> Option<Event> {
    let expires_at = token.expires_at?;
    let would_return = correction.to < expires_at && expires_at <= correction.from;
    let would_last_longer = token.issued_at > correction.to;
    (would_return || would_last_longer).then(|| CredentialTokenRevoked { token: token.id }.into())
}

/// Bootstrap tokens and waiting jobs are short-lived and easy to make again, so all of them end.
fn ends_of_agent(agent: &Agent, correction: &ClockCorrected) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    if agent.token.as_ref().is_some_and(|token| token.expires_at > correction.to) {
        events.push(AgentBootstrapRevoked { agent: agent.id }.into());
    }
    for job in agent.open_jobs().filter(|job| job.state == JobState::Queued) {
        let outcome = JobOutcome::Cancelled;
        events.push(
            AgentJobFinished { agent: agent.id, job: job.id, outcome, detail: CAUSE.to_owned() }.into(),
        );
    }
    let expires_at = agent.credential.as_ref().map(|credential| credential.certificate.expires_at);
    if expires_at.is_some_and(|end| correction.to < end && end <= correction.from) {
        events.push(AgentCredentialRevoked { agent: agent.id }.into());
    }
    events
}
