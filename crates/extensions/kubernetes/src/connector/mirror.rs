//! Makes the bindings follow Charter's escalations, and takes over those of kube-escalate.

use super::{
    apply::{Failure, Work},
    desired::DesiredBinding,
    plan::{self, End, Jobs, Step, Verdict},
    round::{Outcome, POLL_EVERY, RETRY_AFTER, ROUND_EVERY, Round, SOON},
};
use crate::{
    names::binding_name,
    objects::{Binding, Place, TimerState},
    status::{SeenBinding, State, Status, binding_key},
};
use futures_util::{StreamExt, stream};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

const BINDINGS_AT_ONCE: usize = 8;
const RETRY_JOB_AFTER: Duration = Duration::from_secs(10);

/// What is remembered between rounds. Losing it repeats a report or an attempt, and changes no access.
#[derive(Default)]
pub(super) struct Mirror {
    /// The bindings without a Job. Nothing else would report that one was deleted.
    untimed: Vec<Binding>,
    /// The uids of the bindings of kube-escalate that this process has reported.
    taken_over: BTreeSet<String>,
    refusals: BTreeMap<Place, Refusal>,
    /// The uids of the Jobs whose end is reported, and that the cluster refuses to let go.
    stuck_timers: BTreeSet<String>,
}

/// The last time that the cluster refused to write a Job.
struct Refusal {
    at: Instant,
    escalation: Option<uuid::Uuid>,
}

impl Mirror {
    /// `desired` is `None` if Charter did not answer.
    pub(super) async fn follow(
        &mut self,
        round: &Round<'_>,
        desired: Option<BTreeMap<Place, DesiredBinding>>,
        outcome: &mut Outcome,
    ) {
        let has_answer = desired.is_some();
        let mut all = self.gather(round, desired.unwrap_or_default());
        for work in &mut all {
            work.steps = self.plan(round, work, has_answer);
        }
        all.extend(self.reports_of_deleted(round));
        let failures: Vec<_> =
            stream::iter(&all).map(|work| work.apply(round)).buffered(BINDINGS_AT_ONCE).collect().await;
        for (work, failure) in all.iter().zip(failures) {
            self.remember_refusal(work, failure.as_ref());
            outcome.come_back_in(pause_for(round, work, failure.as_ref()));
            note_state(&mut outcome.status, round, work, failure.as_ref());
            note_binding(&mut outcome.status, round, work);
            let failure = failure.filter(|failure| !failure.is_conflict);
            outcome.failures.extend(failure.map(|failure| (work.place.name.clone(), failure.cause)));
        }
        self.remember_bindings(round, &all);
    }

    fn gather(&mut self, round: &Round<'_>, desired: BTreeMap<Place, DesiredBinding>) -> Vec<Work> {
        let mut all: BTreeMap<Place, Work> = BTreeMap::new();
        let stuck = std::mem::take(&mut self.stuck_timers);
        for timer in &round.timers {
            let timer = all.entry(timer.place.clone()).or_default().timer.insert(timer.clone());
            if stuck.contains(&timer.uid) {
                timer.is_reported = true;
                timer.state = TimerState::Ended;
                self.stuck_timers.insert(timer.uid.clone());
            }
        }
        for binding in round.bindings.iter().filter(|binding| !binding.is_direct) {
            all.entry(place_of_timer(binding)).or_default().binding = Some(binding.clone());
        }
        for (place, desired) in desired {
            all.entry(place).or_default().desired = Some(desired);
        }
        self.refusals.retain(|place, _| all.contains_key(place));
        all.into_iter().map(|(place, work)| Work { place, ..work }).collect()
    }

    fn plan(&self, round: &Round<'_>, work: &Work, has_answer: bool) -> Vec<Step> {
        let settings = &round.settings;
        let timer = work.timer.as_ref();
        let binding = work.binding.as_ref();
        let record = binding.map(|binding| &binding.record).or(timer.map(|timer| &timer.record));
        if record.is_some_and(|record| record.escalation.is_none()) {
            return plan::for_taken_over(settings, round.now, timer, binding);
        }
        let verdict = match &work.desired {
            Some(desired) => Verdict::Desired(desired),
            None if has_answer || record.is_some_and(|record| round.was_ended_here(record)) => {
                Verdict::NotDesired
            }
            None => Verdict::Unknown,
        };
        if !settings.keeps_access() {
            return plan::with_lease(settings.lease.0.into(), verdict, timer, binding);
        }
        let jobs = match self.refusals.get(&work.place) {
            _ if work.place.namespace.is_none() => Jobs::Refused,
            None => Jobs::Accepted,
            // The cause may have passed, so a new escalation goes without a Job only after a refusal of its own.
            Some(refusal)
                if binding.is_none() && !is_over(work) && refusal.escalation != escalation_of(work) =>
            {
                Jobs::Accepted
            }
            // A Job whose end is to be reported is deleted in the same round, so that it is reported once.
            Some(_) if is_over(work) && timer.is_some_and(|timer| !timer.is_reported) => Jobs::WorthRetrying,
            Some(refusal) if refusal.at.elapsed() < RETRY_JOB_AFTER => Jobs::Refused,
            Some(_) => Jobs::WorthRetrying,
        };
        plan::until_end(jobs, verdict, timer, binding)
    }

    /// An expiry is reported by whichever connector deleted the binding.
    fn reports_of_deleted(&self, round: &Round<'_>) -> Vec<Work> {
        let uids: BTreeSet<&str> = round.bindings.iter().map(|binding| binding.uid.as_str()).collect();
        let is_early =
            |binding: &Binding| binding.ends_at(&round.settings).is_some_and(|end| round.now < end);
        let deleted =
            self.untimed.iter().filter(|binding| !uids.contains(binding.uid.as_str()) && is_early(binding));
        let report = |binding: &Binding| Work {
            place: binding.place.clone(),
            steps: vec![Step::Report(binding.effective_record(&round.settings), End::Revoked)],
            ..Work::default()
        };
        deleted.map(report).collect()
    }

    fn remember_refusal(&mut self, work: &Work, failure: Option<&Failure>) {
        match failure {
            Some(failure) if failure.step.writes_job() && !failure.is_conflict => {
                self.refusals.insert(
                    work.place.clone(),
                    Refusal { at: Instant::now(), escalation: escalation_of(work) },
                );
                let stuck = work.timer.as_ref().filter(|_| failure.step == Step::DeleteTimer);
                self.stuck_timers.extend(stuck.map(|timer| timer.uid.clone()));
            }
            None if work.steps.iter().any(Step::writes_job) => {
                self.refusals.remove(&work.place);
            }
            _ => {}
        }
    }

    fn remember_bindings(&mut self, round: &Round<'_>, all: &[Work]) {
        let known = std::mem::take(&mut self.taken_over);
        self.untimed.clear();
        for work in all {
            let Some(binding) = kept_binding(work) else { continue };
            if work.timer.is_none() {
                self.untimed.push(binding.clone());
            }
            if binding.record.escalation.is_some() {
                continue;
            }
            if work.timer.is_none() && !known.contains(&binding.uid) {
                let record = binding.effective_record(&round.settings);
                round.reporter(&binding.place).start(&record, record != binding.record);
            }
            self.taken_over.insert(binding.uid.clone());
        }
    }
}

fn escalation_of(work: &Work) -> Option<uuid::Uuid> {
    work.desired.as_ref()?.record.escalation
}

fn is_over(work: &Work) -> bool {
    work.desired.as_ref().is_none_or(|desired| desired.now >= desired.record.expires_at)
}

fn kept_binding(work: &Work) -> Option<&Binding> {
    work.binding.as_ref().filter(|_| !work.steps.iter().any(Step::deletes_binding))
}

/// The names of kube-escalate's bindings can be too long for a Job.
fn place_of_timer(binding: &Binding) -> Place {
    let name = match binding.record.escalation {
        Some(_) => binding.place.name.clone(),
        None => binding_name(&binding.record.requester, &[&binding.uid]),
    };
    Place { name, ..binding.place.clone() }
}

/// Returns when this binding needs the next round.
fn pause_for(round: &Round<'_>, work: &Work, failure: Option<&Failure>) -> Duration {
    if failure.is_some() {
        return RETRY_AFTER;
    }
    let is_routine = |step: &Step| !round.settings.keeps_access() && matches!(step, Step::RenewTimer { .. });
    if !work.steps.iter().all(is_routine) {
        return SOON;
    }
    if work.binding.is_none() && work.timer.as_ref().is_some_and(|timer| timer.state == TimerState::Waiting) {
        return POLL_EVERY;
    }
    let left = work.desired.as_ref().map(|desired| desired.record.expires_at.duration_since(desired.now));
    left.and_then(|left| left.try_into().ok()).unwrap_or(ROUND_EVERY)
}

/// An escalation is bound once its binding was read back.
fn note_state(status: &mut Status, round: &Round<'_>, work: &Work, failure: Option<&Failure>) {
    if let Some(id) = work.binding.as_ref().and_then(|binding| binding.record.escalation)
        && !work.desired.as_ref().is_some_and(|desired| desired.escalations.contains(&id))
    {
        status.note(id, State::Changing);
    }
    let Some(desired) = &work.desired else { return };
    let prevents_access = |failure: &&Failure| match failure.step {
        _ if failure.is_conflict => false,
        Step::CreateBinding(_) => true,
        Step::CreateTimer { .. } => !round.settings.keeps_access(),
        _ => false,
    };
    let state = match failure.filter(prevents_access) {
        Some(failure) => State::Refused(failure.cause.clone()),
        None if kept_binding(work).is_some_and(|binding| binding.record == desired.record) => State::Bound,
        None => State::Changing,
    };
    desired.escalations.iter().for_each(|id| status.note(*id, state.clone()));
}

fn note_binding(status: &mut Status, round: &Round<'_>, work: &Work) {
    let Some(binding) = &work.binding else { return };
    let Some(own) = binding.record.escalation else {
        status.has_taken_over = true;
        return;
    };
    let key = binding_key(&binding.place.name);
    let has_job = !binding.owners.is_empty();
    let timer = work.timer.as_ref().filter(|timer| timer.state != TimerState::Ended);
    let by_job = timer.map_or(Some(round.now), |timer| timer.ends_at).filter(|_| has_job);
    let by_deletion = kept_binding(work).is_none().then_some(round.now);
    let until = [binding.ends_at(&round.settings), by_job, by_deletion].into_iter().flatten().min();
    let escalations = match &work.desired {
        Some(desired) => desired.escalations.clone(),
        None => round.previous.bindings.get(key).map_or(vec![own], |seen| seen.escalations.clone()),
    };
    let until = Time(until.unwrap_or(round.now));
    status.bindings.insert(key.to_owned(), SeenBinding { escalations, until, has_job });
}
