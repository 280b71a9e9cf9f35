//! The work of the copy that has the lock.

use super::{
    faults::{Failures, Faults},
    passes::Passes,
    seen_marks::SeenMarks,
};
use crate::{
    compare::{Compared, Next, Pass},
    context::Context,
    database::Lock,
    error::Error,
    health::{self, Sign},
    marks::{EVERYTHING, Marks},
    metrics,
    part::{Job, Part},
    report::Fault,
    schedule::{Schedule, Task, Waiting},
    tables::Reader,
    triggers,
    workers::{Finished, Workers},
};
use std::{
    collections::BTreeSet,
    convert::Infallible,
    sync::Arc,
    time::{Duration, Instant},
};

const LOOK_EVERY: Duration = Duration::from_millis(25);
const TRIGGERS_CHECKED_EVERY: Duration = Duration::from_secs(5);
/// How long nothing starts after a failure that concerns every job.
const PAUSE_IN_OUTAGE: Duration = Duration::from_millis(500);
/// The longest wait of a job that fails.
const FAILED_JOB_WAITS_MAX: Duration = Duration::from_secs(5);
/// How long the server may still carry out a request that got no response.
const UNCONFIRMED_FOR: Duration = Duration::from_secs(60);

pub(super) struct Leader {
    context: Arc<Context>,
    lock: Arc<Lock>,
    workers: Workers,
    schedule: Schedule,
    marks: SeenMarks,
    passes: Passes,
    paused_until: Instant,
    /// The parts whose last job has failed.
    failing: BTreeSet<Part>,
    has_survey_failed: bool,
    lacks_trigger: bool,
    /// The jobs of a pass that have repaired something. The next look shows whether a mark explains that.
    repaired_by_pass: Vec<(Job, u64)>,
    failures: Failures,
    faults: Faults,
}

impl Leader {
    pub(super) fn new(context: Arc<Context>, lock: Arc<Lock>, reader: Reader) -> Self {
        Self {
            workers: Workers::new(Arc::clone(&context), reader),
            context,
            lock,
            schedule: Schedule::new(1),
            marks: SeenMarks::default(),
            passes: Passes::new(),
            paused_until: Instant::now(),
            failing: BTreeSet::new(),
            has_survey_failed: false,
            lacks_trigger: false,
            repaired_by_pass: Vec::new(),
            failures: Failures::default(),
            faults: Faults::default(),
        }
    }

    /// Works until the lock is lost, or the token is refused.
    pub(super) async fn run(&mut self) -> Result<Infallible, Error> {
        let mut next_look = Instant::now();
        let mut next_check = Instant::now() + TRIGGERS_CHECKED_EVERY;
        loop {
            if next_look <= Instant::now() {
                let start = Instant::now();
                self.look_for_marks().await?;
                // A long table of marks takes longer to read, and must not keep the database busy.
                next_look = Instant::now() + LOOK_EVERY.max(start.elapsed());
                self.schedule.wake(start);
            }
            if next_check <= Instant::now() {
                self.check_triggers().await?;
                next_check = Instant::now() + TRIGGERS_CHECKED_EVERY;
            }
            if self.paused_until <= Instant::now() {
                self.advance_pass();
                self.workers.start_tasks(&mut self.schedule);
            }
            self.marks.delete_done(&Marks { lock: &self.lock, file: self.context.file() }).await?;
            match tokio::time::timeout_at(next_look.into(), self.workers.next()).await {
                Ok(Finished::Survey(Err(error))) if error.is_of_token() => return Err(error),
                Ok(Finished::Survey(result)) => self.surveyed(result),
                Ok(Finished::Task(task, result)) => self.finished(*task, result)?,
                Err(_) => {}
            }
        }
    }

    /// Stops the running jobs, and returns their parts.
    pub(super) fn into_interrupted(self) -> BTreeSet<Part> {
        self.schedule.running().clone()
    }

    async fn look_for_marks(&mut self) -> Result<(), Error> {
        for mark in self.marks.look(&Marks { lock: &self.lock, file: self.context.file() }).await? {
            if let Some(part) = mark.part(self.context.file()) {
                self.schedule.add_marks(part, Waiting::of_mark(mark.id, Instant::now()));
                continue;
            }
            let text = mark.changed.as_deref().unwrap_or_default();
            if text != EVERYTHING {
                let kind = text.split_once(':').map_or(text, |(kind, _)| kind).escape_debug();
                self.failures.warn(&format!(
                    "a mark that begins with `{kind}` names no user and no container of the file, so everything is compared"
                ));
            }
            self.passes.ask(Some(mark.id));
        }
        metrics::set_oldest_mark(self.marks.oldest_age());
        self.report_repairs_without_mark();
        if self.failing.is_empty() && !self.has_survey_failed && !self.lacks_trigger {
            health::note(Sign::Working);
        }
        Ok(())
    }

    fn report_repairs_without_mark(&mut self) {
        for (job, count) in std::mem::take(&mut self.repaired_by_pass) {
            let may_have_mark =
                self.marks.has_backlog() || job.parts.iter().any(|part| self.schedule.concerns(part));
            if !may_have_mark {
                metrics::count_unmarked_repairs(count);
                tracing::warn!(
                    "a whole pass has repaired {job} without a mark: a trigger is missing, or another program writes to Charter"
                );
            }
        }
    }

    /// Without a trigger, only whole passes find the changes of its table. One more pass follows its return.
    async fn check_triggers(&mut self) -> Result<(), Error> {
        let missing = triggers::missing(&mut *self.lock.connection().await, self.context.file()).await?;
        if self.lacks_trigger || !missing.is_empty() {
            self.passes.ask(None);
        }
        self.lacks_trigger = !missing.is_empty();
        metrics::set_tables_without_triggers(missing.len());
        if self.lacks_trigger {
            self.failures.warn(&format!(
                "{}. Until then, everything is compared again and again",
                triggers::lack(&missing)
            ));
        }
        Ok(())
    }

    fn advance_pass(&mut self) {
        if self.context.api().take_restore() {
            self.passes.ask(None);
        }
        if self.passes.is_due() && self.workers.try_start_survey() {
            self.passes.begin_survey();
        } else if self.passes.is_running() && !self.schedule.has_unmarked() {
            let done = self.passes.end(self.context.file().pass_every, self.faults.end_pass());
            self.marks.note_done(done);
            if !self.context.suspended().is_known() {
                self.passes.ask(None);
            }
        }
    }

    fn surveyed(&mut self, result: Result<Pass, Error>) {
        self.passes.end_survey(result.is_ok());
        self.has_survey_failed = result.is_err();
        match result {
            Ok(pass) => {
                self.faults.begin_pass();
                self.faults.replace(&BTreeSet::new(), &pass.faults);
                self.failing.clear();
                for error in &pass.failures {
                    self.failures.note(error);
                    self.passes.note_failure();
                }
                self.schedule.begin_pass(pass.phases);
            }
            Err(error) => self.failures.note(&error),
        }
    }

    fn finished(&mut self, task: Task, result: Result<Compared, Error>) -> Result<(), Error> {
        match result {
            // The task's parts stay among the running parts, so that they are marked again.
            Err(error) if matches!(error, Error::LockLost(_)) || error.is_of_token() => return Err(error),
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
        if let Next::Widen(job) = compared.next {
            return self.schedule.push_front(Task { job, ..task });
        }
        if repairs > 0 && !task.is_marked() && task.setbacks == 0 && self.passes.expects_no_repair() {
            self.repaired_by_pass.push((task.job.clone(), repairs));
        }
        self.failing.retain(|part| !task.job.parts.contains(part));
        for user in compared.users_left_out {
            let alone = task.split_off(BTreeSet::from([user]));
            self.schedule.push_back(alone);
        }
        self.end_marks(&mut task, compared.places_of_users);
        self.faults.replace(&task.origin, &compared.report.faults);
        // A refusal may end without a change of the tables, for example when an administrator raises a quota.
        if matches!(compared.next, Next::Continue)
            || compared.report.faults.iter().any(Fault::concerns_access)
        {
            let wait = wait_after(task.setbacks).min(self.context.file().pass_every);
            let again = Task { setbacks: task.setbacks + 1, ..Task::unmarked(Job::of(task.origin)) };
            self.schedule.delay(again, Instant::now() + wait);
        }
    }

    /// A marked user may have been deleted and created again with the same id, which only their containers' rows show.
    /// So the marks of users stay until those containers are compared too.
    fn end_marks(&mut self, task: &mut Task, places_of_users: BTreeSet<Part>) {
        let Some(seen_at) = task.marks.values().map(|waiting| waiting.seen_at).min() else { return };
        metrics::record_delay(seen_at.elapsed());
        let ids: Vec<i64> =
            std::mem::take(&mut task.marks).into_values().flat_map(Waiting::release).collect();
        if places_of_users.is_empty() || task.origin.iter().all(|part| part.user().is_none()) {
            return self.marks.note_done(ids);
        }
        for (place, waiting) in places_of_users.into_iter().zip(Waiting::shared(ids, seen_at)) {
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
        if !task.is_marked() {
            self.passes.note_failure();
        }
        // The job begins with its own parts again, because the failure may come from a part that it no longer needs. A
        // query that fails for the row of one user must not hold up the other users of a batch.
        let mut own: Vec<Part> = task.origin.iter().cloned().collect();
        let is_of_row = matches!(error, Error::Query { .. }) && task.setbacks > 0;
        let second_half = own.split_off(if is_of_row { own.len().div_ceil(2) } else { own.len() });
        let wait = wait_after(task.setbacks).min(FAILED_JOB_WAITS_MAX);
        task.setbacks += 1;
        for parts in [own, second_half].into_iter().filter(|parts| !parts.is_empty()) {
            self.schedule.delay(task.split_off(parts.into_iter().collect()), now + wait);
        }
    }
}

/// The wait doubles with each setback, beginning with a quarter of a second.
fn wait_after(setbacks: u32) -> Duration {
    Duration::from_millis(250).saturating_mul(2_u32.saturating_pow(setbacks))
}
