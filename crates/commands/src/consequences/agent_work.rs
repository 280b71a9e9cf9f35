//! Runs after every command: what a revoked API token may have left waiting ends with it. After a leak, its queued jobs
//! must not run, and its bootstrap tokens must not enroll a node.
//!
//! The log names the user of a command and not their credential, so this concerns all that the user ordered while the
//! token was valid.

use crate::{
    Context, Guard, Refusal,
    limits::{DAY_MICROS, MINUTE_MICROS},
    staging::apply_events,
};
use charter_events::{AgentBootstrapRevoked, AgentJobFinished, BootstrapToken, Event, JobOutcome};
use charter_policy::{Job, JobState, Policy, TokenView};

const CAUSE: &str = "an API token of its user was revoked";

pub(crate) fn end_work_of_revoked_tokens(
    before: &Policy,
    events: &mut Vec<Event>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if before.agents().next().is_none() || !ctx.is_guard_enabled(Guard::WorkEndsWithToken) {
        return Ok(());
    }
    let revoked_token = |event: &Event| match event {
        Event::CredentialTokenRevoked(e) => before.token(e.token),
        _ => None,
    };
    let revoked: Vec<TokenView<'_>> = events.iter().filter_map(revoked_token).collect();
    if revoked.is_empty() {
        return Ok(());
    }
    let mut after = before.clone();
    apply_events(&mut after, events, ctx)?;
    for agent in after.agents() {
        let unused = agent.token.as_ref().filter(|bootstrap| ctx.now < bootstrap.expires_at);
        if unused.is_some_and(|bootstrap| revoked.iter().any(|token| may_have_issued(token, bootstrap))) {
            events.push(AgentBootstrapRevoked { agent: agent.id }.into());
        }
        for job in agent.open_jobs().filter(|job| revoked.iter().any(|token| may_have_queued(token, job))) {
            let outcome = JobOutcome::Cancelled;
            events.push(
                AgentJobFinished { agent: agent.id, job: job.id, outcome, detail: CAUSE.to_owned() }.into(),
            );
        }
    }
    Ok(())
}

fn may_have_issued(token: &TokenView<'_>, bootstrap: &BootstrapToken) -> bool {
    let earliest_issue = bootstrap.expires_at.saturating_add_micros(-(DAY_MICROS + MINUTE_MICROS));
    bootstrap.issued_by == token.user && token.expires_at.is_none_or(|end| earliest_issue < end)
}

fn may_have_queued(token: &TokenView<'_>, job: &Job) -> bool {
    job.state == JobState::Queued
        && job.requested_by == Some(token.user)
        && token.issued_at <= job.queued_at
        && token.expires_at.is_none_or(|end| job.queued_at < end)
}
