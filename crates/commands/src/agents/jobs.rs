//! Queues jobs, and ends those that must not start any more.
//!
//! Refusals: those of a module's action; `not_found`; `invalid_state`; `invalid_time`; `limit_exceeded`; `system_only`.

use super::{DAY_MICROS, existing, require_state};
use crate::{
    Code, CommandEvents, Context, Refusal, authorize::require_system, command::Decide,
    modules::require_may_act,
};
use charter_events::{AgentId, AgentJobFinished, AgentJobQueued, JobOrder, JobOutcome, Scope, Timestamp};
use charter_policy::{AccessControl, Agent, Caller, Job, JobState, Policy};

const OPEN_JOBS_MAX: usize = 256;
/// The last places of a node's queue are for permanent administrators and modules.
const OPEN_JOBS_RESERVED: usize = 32;
/// One user's share of a node's queue. Permanent administrators and modules have none.
const OPEN_JOBS_PER_USER_MAX: usize = 64;
/// Each user has their own, so that none keeps the others from stopping a server.
const OPEN_JOBS_PER_OBJECT_MAX: usize = 8;

/// Gives a node a job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueueJob {
    /// The agent.
    pub agent: AgentId,
    /// What is to be done.
    pub order: JobOrder,
}

/// Ends the queued jobs of an agent that must not start any more.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndQueuedJobs {
    /// The agent.
    pub agent: AgentId,
}

/// Returns why a queued job must not start any more.
pub(super) fn job_obstacle(policy: &Policy, job: &Job, now: Timestamp) -> Option<(JobOutcome, &'static str)> {
    let JobOrder { permission, object, expires_at, .. } = &job.order;
    let is_refused =
        |user| policy.at(now).require(&Caller::of(user), permission, Scope::Object(*object)).is_err();
    if job.state != JobState::Queued {
        None
    } else if now >= *expires_at {
        Some((JobOutcome::Expired, "the node did not claim it in time"))
    } else if policy.object(*object).is_none() {
        Some((JobOutcome::Cancelled, "its object was deleted"))
    } else {
        job.requested_by
            .is_some_and(is_refused)
            .then_some((JobOutcome::Cancelled, "its user lost the permission"))
    }
}

impl Decide for QueueJob {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let order = self.order.clone();
        require_may_act(policy, ctx, &order.module, &order.permission, Scope::Object(order.object))?;
        let agent = existing(policy, self.agent)?;
        require_state(agent.credential.is_some(), "the node was revoked, or has not enrolled")?;
        require_state(
            agent.runtime(order.module.as_str()).is_some(),
            "the node has no runtime for this module",
        )?;
        if order.expires_at <= ctx.now || order.expires_at > ctx.now.saturating_add_micros(7 * DAY_MICROS) {
            return Err(Refusal::new(Code::InvalidTime, "a job must expire within the next 7 days"));
        }
        require_place_in_queue(policy, ctx, agent, &order)?;
        let job = ctx.ids.next();
        let queued =
            AgentJobQueued { agent: agent.id, job: job.into(), order, requested_by: ctx.caller.user() };
        Ok(CommandEvents::created(job, vec![queued.into()]))
    }
}

fn require_place_in_queue(
    policy: &Policy,
    ctx: &Context<'_>,
    agent: &Agent,
    order: &JobOrder,
) -> Result<(), Refusal> {
    let own = || agent.open_jobs().filter(|job| job.requested_by == ctx.caller.user());
    if own().filter(|job| job.order.object == order.object).count() >= OPEN_JOBS_PER_OBJECT_MAX {
        return Err(Refusal::limit(
            "object",
            "open jobs of one user for one object",
            OPEN_JOBS_PER_OBJECT_MAX,
        ));
    }
    let has_share = ctx.caller.user().is_some_and(|user| !policy.holds_everything(user, ctx.now));
    if has_share && own().count() >= OPEN_JOBS_PER_USER_MAX {
        return Err(Refusal::limit("agent", "open jobs of one user for one node", OPEN_JOBS_PER_USER_MAX));
    }
    let places = if has_share { OPEN_JOBS_MAX - OPEN_JOBS_RESERVED } else { OPEN_JOBS_MAX };
    if agent.open_jobs().count() >= places {
        return Err(Refusal::limit("agent", "open jobs for one node", places));
    }
    Ok(())
}

impl Decide for EndQueuedJobs {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let ended = existing(policy, self.agent)?.open_jobs().filter_map(|job| {
            let (outcome, detail) = job_obstacle(policy, job, ctx.now)?;
            Some(
                AgentJobFinished { agent: self.agent, job: job.id, outcome, detail: detail.to_owned() }
                    .into(),
            )
        });
        Ok(CommandEvents::new(ended.collect()))
    }
}
