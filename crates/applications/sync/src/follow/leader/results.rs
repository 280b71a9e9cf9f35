//! What the leader does with the result of a survey or a job.

use super::Leader;
use crate::{
    compare::{Compared, Next, Pass},
    error::Error,
    metrics,
    part::{Job, Part},
    report::Fault,
    schedule::{Age, Task, Waiting},
};
use charter_backoff::Backoff;
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

/// How long nothing starts after a failure that concerns every job.
const PAUSE_IN_OUTAGE: Duration = Duration::from_millis(500);
/// The longest wait of a job that fails.
const FAILED_JOB_WAITS_MAX: Duration = Duration::from_secs(5);
/// How long the server may still carry out a request that got no response.
const UNCONFIRMED_FOR: Duration = Duration::from_secs(60);
/// A lock or a busy container usually ends soon, so an application goes on waiting through this many attempts.
const PATIENT_ATTEMPTS: u32 = 4;

impl Leader {
    pub(super) fn surveyed(&mut self, result: Result<Pass, Error>) -> Result<(), Error> {
        self.passes.end_survey(result.is_ok());
        self.has_survey_failed = result.is_err();
        match result {
            Ok(pass) => {
                self.pass_advanced_at = self.reports.now();
                self.faults.begin_pass();
                self.faults.replace(&BTreeSet::new(), &pass.faults);
                self.failing.clear();
                for error in &pass.failures {
                    self.failures.note(error);
                    self.passes.note_failure();
                }
                self.schedule.begin_pass(pass.phases);
            }
            Err(error) if error.ends_lead() => return Err(error),
            Err(error) => self.failures.note(&error),
        }
        Ok(())
    }

    pub(super) fn finished(&mut self, task: Task, result: Result<Compared, Error>) -> Result<(), Error> {
        match result {
            // The task's parts stay among the running parts, so that they are marked again.
            Err(error) if error.ends_lead() => return Err(error),
            Err(error) => {
                self.schedule.finish(&task);
                self.failed(task, &error);
            }
            Ok(compared) => {
                self.schedule.finish(&task);
                self.compared(task, compared);
            }
        }
        Ok(())
    }

    fn compared(&mut self, mut task: Task, compared: Compared) {
        let repairs = compared.report.repairs();
        metrics::count_repairs(repairs);
        if repairs > 0 {
            self.reports.report_soon();
        }
        if let Next::Widen(job) = compared.next {
            return self.schedule.push_front(Task { job, ..task });
        }
        self.note_advance(&task);
        if repairs > 0 && !task.is_marked() && task.setbacks == 0 && self.passes.expects_no_repair() {
            self.repaired_by_pass.push((task.job.clone(), repairs));
        }
        self.failing.retain(|part| !task.job.parts.contains(part));
        for user in compared.users_left_out {
            task.origin.remove(&user);
            let alone = task.split_off(BTreeSet::from([user]));
            self.schedule.push_back(alone);
        }
        if task.origin.is_empty() {
            return;
        }
        self.faults.replace(&task.origin, &compared.report.faults);
        let is_unfinished = matches!(compared.next, Next::Continue);
        if compared.leaves_access && !is_unfinished {
            return self.split_or_repeat(task);
        }
        if is_unfinished && (task.is_marked() || self.passes.owed_by_running().is_some()) {
            self.owe(&mut task, Age::since(self.reports.now()));
            return self.repeat(task, PATIENT_ATTEMPTS);
        }
        self.end_marks(&mut task, compared.places_of_users);
        // A refusal may end without a change of the tables, for example when an administrator raises a quota.
        if is_unfinished || compared.report.faults.iter().any(Fault::concerns_access) {
            let wait = wait_after(task.setbacks).min(self.context.file().pass_every);
            let again = Task { setbacks: task.setbacks + 1, ..Task::unmarked(Job::of(task.origin)) };
            self.schedule.delay(again, Instant::now() + wait);
        }
    }

    /// The repetition of a task is no advance, or one failing part would excuse a backlog that stands still.
    fn note_advance(&mut self, task: &Task) {
        match (task.setbacks, task.is_marked()) {
            (0, true) => self.marks_advanced_at = self.reports.now(),
            (0, false) => self.pass_advanced_at = self.reports.now(),
            _ => {}
        }
    }

    /// A marked user may have been deleted and created again with the same id, which only their containers' rows show.
    /// So the marks of users stay until those containers are compared too.
    fn end_marks(&mut self, task: &mut Task, places_of_users: BTreeSet<Part>) {
        let Some(age) = task.marks.values().map(|waiting| waiting.age).reduce(Age::oldest) else { return };
        metrics::record_delay(age.seen_at.elapsed());
        if age.has_failed || age.is_from_earlier_run {
            self.reports.report_soon();
        }
        let ids: Vec<i64> =
            std::mem::take(&mut task.marks).into_values().flat_map(Waiting::release).collect();
        if places_of_users.is_empty() || task.origin.iter().all(|part| part.user().is_none()) {
            return self.done.extend(ids);
        }
        for (place, waiting) in
            places_of_users.into_iter().zip(Waiting::shared(ids, Age { has_failed: false, ..age }))
        {
            self.schedule.add_marks(place, waiting);
        }
    }

    fn failed(&mut self, mut task: Task, error: &Error) {
        self.failures.note(error);
        self.failing.extend(task.origin.iter().cloned());
        let now = Instant::now();
        if matches!(error, Error::Unconfirmed(_)) {
            self.schedule.delay(Task::unmarked(task.job.clone()), now + UNCONFIRMED_FOR);
        }
        if error.concerns_everything() {
            self.paused_until = now + PAUSE_IN_OUTAGE;
            return self.schedule.push_back(task);
        }
        self.note_advance(&task);
        if matches!(error, Error::Query { .. }) && task.origin.len() > 1 {
            return self.split(task);
        }
        if !task.is_marked() {
            self.passes.note_failure();
        }
        if let Some(age) = self.passes.owed_by_running() {
            self.owe(&mut task, age);
        }
        self.repeat(task, if matches!(error, Error::TableLocked { .. }) { PATIENT_ATTEMPTS } else { 0 });
    }

    fn split_or_repeat(&mut self, mut task: Task) {
        if task.origin.len() > 1 {
            return self.split(task);
        }
        self.owe(&mut task, self.passes.owed_by_running().unwrap_or_else(|| Age::since(self.reports.now())));
        self.repeat(task, 0);
    }

    /// Finds the user of a batch who causes the trouble, so that the other users are not held up.
    fn split(&mut self, mut task: Task) {
        let mut first_half: Vec<Part> = task.origin.iter().cloned().collect();
        let second_half = first_half.split_off(first_half.len() / 2);
        for parts in [first_half, second_half] {
            self.schedule.push_back(task.split_off(parts.into_iter().collect()));
        }
    }

    /// Makes the parts of a task without marks count as waiting, so that they become stale unless they are repaired.
    fn owe(&mut self, task: &mut Task, age: Age) {
        if !task.is_marked() {
            task.marks = task.origin.iter().map(|part| (part.clone(), Waiting::without_mark(age))).collect();
            self.to_mark.extend(task.origin.iter().cloned());
        }
    }

    /// Runs a task again later, with its marks. After `patient_attempts`, the marks say that they have failed. The job
    /// begins with its own parts again, because the trouble may come from a part that it no longer needs.
    fn repeat(&mut self, mut task: Task, patient_attempts: u32) {
        for (part, waiting) in &mut task.marks {
            waiting.age.has_failed = true;
            if task.setbacks >= patient_attempts {
                self.marks.note_failed(part, waiting.ids());
            }
        }
        let wait = wait_after(task.setbacks).min(FAILED_JOB_WAITS_MAX);
        let again = Task {
            job: Job::of(task.origin.iter().cloned()),
            setbacks: task.setbacks.saturating_add(1),
            ..task
        };
        self.schedule.delay(again, Instant::now() + wait);
    }
}

/// The wait doubles with each setback, beginning with a quarter of a second.
fn wait_after(setbacks: u32) -> Duration {
    Backoff::new(Duration::from_millis(250), Duration::MAX).after_failures(setbacks)
}
