//! Decides what to do about one binding and its Job. It is pure.
//!
//! A Job counts its deadline from its own start. So the plan needs only lengths of time, all by Charter's clock: the
//! clocks of the cluster and of the connector can be wrong.

mod until_end;

pub(super) use until_end::{Jobs, until_end};

use super::desired::DesiredBinding;
use crate::{
    objects::{Binding, Record, Timer, TimerState},
    settings::Settings,
};
use k8s_openapi::jiff::Timestamp;

/// Deadlines are rounded down, and so is the start of a Job. One that ends within this time has ended on time.
pub(super) const EARLY_SECONDS_MAX: i64 = 3;

/// The steps for one binding are done in order, until one fails.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Step {
    CreateTimer {
        record: Record,
        deadline: i64,
    },
    RenewTimer {
        record: Record,
        started_at: Timestamp,
        deadline: i64,
    },
    DeleteTimer,
    CreateBinding(Owner),
    SetOwner(Owner),
    UpdateBinding,
    /// Removes the finalizers of a binding of kube-escalate, and lets its Job own it, if it has one.
    AdoptBinding,
    DeleteBinding,
    /// Deletes a binding that no Job reports for, and reports its end unless it was gone already.
    EndBinding(End),
    Report(Record, End),
}

impl Step {
    pub(super) const fn writes_job(&self) -> bool {
        matches!(self, Self::CreateTimer { .. } | Self::RenewTimer { .. } | Self::DeleteTimer)
    }

    pub(super) const fn deletes_binding(&self) -> bool {
        matches!(self, Self::DeleteBinding | Self::EndBinding(_))
    }
}

/// What ends a binding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    Job,
    Connector,
}

/// Why access ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Expired,
    Revoked,
    /// It was ended in the cluster, without Charter.
    Deleted,
    /// The lease ran out while the escalation is live. It gets a new binding.
    Interrupted,
    /// Charter no longer confirms the escalation, and knows why.
    Withdrawn,
    /// Another escalation goes on with the same binding.
    Replaced,
}

impl End {
    /// For a binding that is gone, of which only the time is known.
    pub(super) fn by_time(now: Timestamp, ends_at: Timestamp) -> Self {
        if seconds(now, ends_at) < EARLY_SECONDS_MAX { Self::Expired } else { Self::Revoked }
    }
}

/// What Charter says about a binding.
#[derive(Debug, Clone, Copy)]
pub(super) enum Verdict<'a> {
    Desired(&'a DesiredBinding),
    NotDesired,
    /// Charter does not answer. Nothing is renewed, so access ends with its Job.
    Unknown,
}

pub(super) fn seconds(from: Timestamp, to: Timestamp) -> i64 {
    to.duration_since(from).as_secs()
}

/// Plans for an escalation whose access ends in an outage.
pub(super) fn with_lease(
    lease: i64,
    verdict: Verdict<'_>,
    timer: Option<&Timer>,
    binding: Option<&Binding>,
) -> Vec<Step> {
    let desired = match verdict {
        Verdict::Desired(desired) => desired,
        Verdict::NotDesired => return finish(timer, binding, End::Withdrawn),
        Verdict::Unknown => {
            let has_lease = timer.is_some_and(|timer| timer.state == TimerState::Running);
            return if has_lease { Vec::new() } else { finish(None, binding, End::Interrupted) };
        }
    };
    let left = seconds(desired.now, desired.record.expires_at);
    match timer {
        _ if desired.now >= desired.record.expires_at => finish(timer, binding, End::Expired),
        None if binding.is_none() && left >= EARLY_SECONDS_MAX => {
            vec![Step::CreateTimer { record: desired.record.clone(), deadline: lease.min(left) }]
        }
        // A binding is made only once its timer is seen to run.
        Some(timer) if timer.state == TimerState::Waiting => finish(None, binding, End::Interrupted),
        Some(timer) if timer.state == TimerState::Running => keep(lease, desired, timer, binding),
        Some(timer) if timer.record.escalation != desired.record.escalation => {
            finish(Some(timer), binding, End::Withdrawn)
        }
        _ => finish(timer, binding, if left < EARLY_SECONDS_MAX { End::Expired } else { End::Interrupted }),
    }
}

/// Access ends first. The Job keeps the record until the end is reported.
fn finish(timer: Option<&Timer>, binding: Option<&Binding>, end: End) -> Vec<Step> {
    let report =
        timer.filter(|timer| !timer.is_reported).map(|timer| Step::Report(timer.record.clone(), end));
    let delete = binding.map(|binding| {
        let job_reports = timer.is_some_and(|timer| timer.record.escalation == binding.record.escalation);
        if job_reports || !binding.owners.is_empty() { Step::DeleteBinding } else { Step::EndBinding(end) }
    });
    [delete, report, timer.map(|_| Step::DeleteTimer)].into_iter().flatten().collect()
}

fn keep(lease: i64, desired: &DesiredBinding, timer: &Timer, binding: Option<&Binding>) -> Vec<Step> {
    // The Job was seen running before Charter was asked. So it started no later than this, and can only end early.
    let started_at = timer.started_at.unwrap_or(desired.now);
    let last = seconds(started_at, desired.record.expires_at).max(1);
    let deadline = (seconds(started_at, desired.now) + lease).clamp(1, last);
    let is_due = deadline - timer.deadline >= lease / 3 || (deadline == last && timer.deadline < last);
    let mut steps = Vec::new();
    if is_due || timer.deadline > deadline || timer.started_at.is_none() || timer.record != desired.record {
        steps.push(Step::RenewTimer { record: desired.record.clone(), started_at, deadline });
    }
    if timer.record.escalation != desired.record.escalation {
        steps.push(Step::Report(timer.record.clone(), End::Replaced));
    }
    match binding {
        None => steps.push(Step::CreateBinding(Owner::Job)),
        Some(binding) if !is_intact(binding, desired, timer) => steps.insert(0, Step::DeleteBinding),
        Some(binding) if binding.record != desired.record => steps.push(Step::UpdateBinding),
        Some(_) => {}
    }
    steps
}

fn is_intact(binding: &Binding, desired: &DesiredBinding, timer: &Timer) -> bool {
    binding.owners == [timer.uid.as_str()] && gives_the_same(binding, desired)
}

fn gives_the_same(binding: &Binding, desired: &DesiredBinding) -> bool {
    !binding.has_finalizers
        && binding.role == desired.role
        && binding.user.as_ref() == Some(&desired.record.requester)
}

/// Plans for a binding that kube-escalate made. Charter does not know it, so `now` is the cluster's time.
pub(super) fn for_taken_over(
    settings: &Settings,
    now: Timestamp,
    timer: Option<&Timer>,
    binding: Option<&Binding>,
) -> Vec<Step> {
    let end_of = |record: &Record| End::by_time(now, record.expires_at);
    let Some(binding) = binding else {
        return timer.map_or_else(Vec::new, |timer| finish(Some(timer), None, end_of(&timer.record)));
    };
    let record = binding.effective_record(settings);
    if binding.is_deleted
        || now >= record.expires_at
        || timer.is_some_and(|timer| timer.state == TimerState::Ended)
    {
        let end = end_of(&record);
        return match timer {
            Some(_) => finish(timer, Some(binding), end),
            None => vec![Step::EndBinding(end)],
        };
    }
    let is_adopted =
        !binding.has_finalizers && timer.is_none_or(|timer| binding.owners == [timer.uid.as_str()]);
    let mut steps = Vec::from_iter((!is_adopted).then_some(Step::AdoptBinding));
    let deadline = seconds(now, record.expires_at);
    let may_have_job =
        binding.place.namespace.as_ref().is_some_and(|name| settings.namespaces.contains_key(name));
    if timer.is_none() && may_have_job && deadline >= EARLY_SECONDS_MAX {
        steps.push(Step::CreateTimer { record, deadline });
    }
    steps
}

#[cfg(test)]
mod tests;
