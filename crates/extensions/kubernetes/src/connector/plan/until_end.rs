//! Plans for an escalation whose access lasts through outages. Its Job's deadline is its end. If the cluster refuses to
//! write that Job, the binding goes without one, and the connector ends it.

use super::{DesiredBinding, EARLY_SECONDS_MAX, End, Owner, Step, Verdict, finish, gives_the_same, seconds};
use crate::objects::{Binding, Timer, TimerState};
use k8s_openapi::jiff::Timestamp;

/// The start of a Job is known to within this time, so a smaller difference is no reason to write it again.
const TOLERANCE_SECONDS: i64 = 1;

/// How the last write of this binding's Job went.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::connector) enum Jobs {
    Accepted,
    /// Also for a ClusterRoleBinding, which no Job can own.
    Refused,
    /// It was refused a while ago.
    WorthRetrying,
}

pub(in crate::connector) fn until_end(
    jobs: Jobs,
    verdict: Verdict<'_>,
    timer: Option<&Timer>,
    binding: Option<&Binding>,
) -> Vec<Step> {
    let mut steps = match verdict {
        Verdict::Unknown => Vec::new(),
        Verdict::NotDesired => finish(timer, binding, End::Withdrawn),
        Verdict::Desired(desired) if desired.now >= desired.record.expires_at => {
            expire(desired, timer, binding)
        }
        Verdict::Desired(desired) => keep(jobs, desired, timer, binding),
    };
    steps.retain(|step| jobs != Jobs::Refused || !step.writes_job());
    steps
}

/// A Job that could not be extended is still that of the escalation before, which did not expire.
fn expire(desired: &DesiredBinding, timer: Option<&Timer>, binding: Option<&Binding>) -> Vec<Step> {
    if timer.is_none_or(|timer| timer.record.escalation == desired.record.escalation) {
        return finish(timer, binding, End::Expired);
    }
    [finish(None, binding, End::Expired), finish(timer, None, End::Withdrawn)].concat()
}

fn keep(jobs: Jobs, desired: &DesiredBinding, timer: Option<&Timer>, binding: Option<&Binding>) -> Vec<Step> {
    if binding.is_some_and(|binding| !gives_the_same(binding, desired)) {
        return vec![Step::DeleteBinding];
    }
    if seconds(desired.now, desired.record.expires_at) < EARLY_SECONDS_MAX {
        // It is about to end by itself, unless it is still that of a longer escalation.
        let is_outdated = binding.is_some_and(|binding| binding.record != desired.record);
        return if is_outdated { finish(timer, binding, End::Withdrawn) } else { Vec::new() };
    }
    let for_job = job_steps(desired, timer);
    match jobs {
        Jobs::Accepted if !for_job.is_empty() => for_job,
        Jobs::Accepted | Jobs::Refused => binding_steps(desired, timer, binding),
        Jobs::WorthRetrying => [binding_steps(desired, timer, binding), for_job].concat(),
    }
}

fn start_of(desired: &DesiredBinding, timer: &Timer) -> Timestamp {
    timer.counts_from.or(timer.started_at).unwrap_or(desired.now)
}

fn deadline_for(desired: &DesiredBinding, timer: &Timer) -> i64 {
    seconds(start_of(desired, timer), desired.record.expires_at).max(1)
}

fn job_steps(desired: &DesiredBinding, timer: Option<&Timer>) -> Vec<Step> {
    let record = desired.record.clone();
    let Some(timer) = timer else {
        return vec![Step::CreateTimer { deadline: seconds(desired.now, record.expires_at), record }];
    };
    let is_same = timer.record.escalation == record.escalation;
    if timer.state == TimerState::Ended {
        return finish(Some(timer), None, if is_same { End::Interrupted } else { End::Withdrawn });
    }
    let deadline = deadline_for(desired, timer);
    if timer.record == record && (timer.deadline - deadline).abs() <= TOLERANCE_SECONDS {
        return Vec::new();
    }
    let mut steps = vec![Step::RenewTimer { record, started_at: start_of(desired, timer), deadline }];
    steps.extend((!is_same).then(|| Step::Report(timer.record.clone(), End::Replaced)));
    steps
}

fn binding_steps(desired: &DesiredBinding, timer: Option<&Timer>, binding: Option<&Binding>) -> Vec<Step> {
    let lasts = |timer: &&Timer| {
        timer.state != TimerState::Ended && timer.deadline >= deadline_for(desired, timer) - TOLERANCE_SECONDS
    };
    let owners = Vec::from_iter(timer.filter(lasts).map(|timer| timer.uid.as_str()));
    let owner = if owners.is_empty() { Owner::Connector } else { Owner::Job };
    let Some(binding) = binding else { return vec![Step::CreateBinding(owner)] };
    let mut steps = Vec::new();
    if binding.owners != owners {
        steps.push(Step::SetOwner(owner));
    }
    if binding.record != desired.record {
        steps.push(Step::UpdateBinding);
    }
    if timer.is_none() && binding.record.escalation != desired.record.escalation {
        steps.push(Step::Report(binding.record.clone(), End::Replaced));
    }
    steps
}

#[cfg(test)]
mod tests;
