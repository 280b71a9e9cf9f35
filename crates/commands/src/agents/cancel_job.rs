//! Cancels a job that still waits for its node.
//!
//! Its user may, and so may those who could end it anyway: by deleting its object, or by revoking its node. The job's
//! own permission is not enough, or a user who may stop a server could cancel another user's stop.
//!
//! Refusals: `not_found`, also if the caller may not see the job's object; `forbidden`; `invalid_state`.

use super::require_state;
use crate::{
    CommandEvents, Context, Refusal,
    authorize::{can_see, has_global, object_to_manage, require_token_permission},
    command::Decide,
};
use charter_events::{AgentJobFinished, CorePermission, JobId, JobOutcome};
use charter_policy::{Job, JobState, Policy};

/// Cancels a job that still waits for its node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CancelJob {
    /// The job.
    pub job: JobId,
}

impl Decide for CancelJob {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let mut jobs = policy.agents().flat_map(|agent| agent.jobs.iter().map(|job| (agent.id, job)));
        let (agent, job) =
            jobs.find(|(_, job)| job.id == self.job).ok_or_else(|| Refusal::not_found("job"))?;
        require_may_cancel(policy, ctx, job)?;
        if matches!(job.state, JobState::Finished(JobOutcome::Cancelled, _)) {
            return Ok(CommandEvents::unchanged());
        }
        require_state(job.state == JobState::Queued, "the job no longer waits: it has begun or ended")?;
        let detail = "a user cancelled it".to_owned();
        Ok(CommandEvents::single(AgentJobFinished {
            agent,
            job: job.id,
            outcome: JobOutcome::Cancelled,
            detail,
        }))
    }
}

fn require_may_cancel(policy: &Policy, ctx: &Context<'_>, job: &Job) -> Result<(), Refusal> {
    if has_global(policy, ctx, CorePermission::AgentRevoke) {
        return Ok(());
    }
    let Err(refusal) = object_to_manage(policy, ctx, job.order.object) else { return Ok(()) };
    if job.requested_by.is_some() && job.requested_by == ctx.caller.user() {
        return require_token_permission(ctx, &job.order.permission);
    }
    let is_visible = policy.object(job.order.object).is_some_and(|object| can_see(policy, ctx, &object));
    Err(if is_visible { refusal } else { Refusal::not_found("job") })
}
