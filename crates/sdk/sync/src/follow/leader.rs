//! The work of the copy that has the lock.

use super::faults::{Failures, Faults};
use crate::{
    compare::{Compared, Next, Pass},
    context::Context,
    database::Lock,
    error::Error,
    marks::{Mark, Marks},
    metrics,
    part::{Job, Part},
    schedule::{Schedule, Task},
    tables::Reader,
    workers::{Finished, Workers},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    sync::Arc,
    time::{Duration, Instant},
};

const LOOK_EVERY: Duration = Duration::from_millis(25);
/// How long nothing starts after a failure that concerns every job.
const PAUSE_IN_OUTAGE: Duration = Duration::from_millis(500);
/// The longest wait of a mark whose job fails.
const FAILED_MARK_WAITS_MAX: Duration = Duration::from_secs(5);
/// How long the server may still carry out a request that got no response.
const UNCONFIRMED_FOR: Duration = Duration::from_secs(60);
/// How long a pass waits after a failed beginning, and how often unknown marks cause a pass.
const PASS_AGAIN_AFTER: Duration = Duration::from_secs(5);

#[derive(Clone, Copy)]
enum PassState {
    Due(Instant),
    Surveying,
    /// The pass began at this time.
    Running(Instant),
}

pub(super) struct Leader {
    context: Arc<Context>,
    lock: Arc<Lock>,
    workers: Workers,
    schedule: Schedule,
    /// The marks that have a task, with the time at which each was first seen.
    pending: BTreeMap<Mark, Instant>,
    pass: PassState,
    /// Whether something has happened since the last pass began that only a pass repairs.
    needs_pass: bool,
    paused_until: Instant,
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
            pending: BTreeMap::new(),
            pass: PassState::Due(Instant::now()),
            needs_pass: false,
            paused_until: Instant::now(),
            failures: Failures::default(),
            faults: Faults::default(),
        }
    }

    /// Works until the lock is lost, or the token is refused.
    pub(super) async fn run(&mut self) -> Result<Infallible, Error> {
        let mut next_look = Instant::now();
        loop {
            if next_look <= Instant::now() {
                let start = Instant::now();
                self.look_for_marks().await?;
                // A long table of marks takes longer to read, and must not keep the database busy.
                next_look = Instant::now() + LOOK_EVERY.max(start.elapsed());
                self.schedule.wake(start);
            }
            if self.paused_until <= Instant::now() {
                self.workers.start_tasks(&mut self.schedule);
                self.advance_pass();
            }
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
        let marks = Marks(&self.lock);
        for marked in marks.waiting().await? {
            if self.pending.contains_key(&marked.mark) {
                continue;
            }
            if let Some(part) = marked.mark.part(self.context.file()) {
                self.pending.insert(marked.mark.clone(), Instant::now());
                self.schedule.push_back(Task::new(Job::of([part]), Some(marked)));
                continue;
            }
            let text = marked.mark.0.as_deref().unwrap_or_default();
            let kind = text.split_once(':').map_or(text, |(kind, _)| kind).escape_debug();
            self.failures.warn(&format!(
                "a mark that begins with `{kind}` names no user and no container of the file, so everything is compared"
            ));
            self.needs_pass = true;
            marks.delete(&marks.ids_of(&marked).await?).await?;
        }
        metrics::set_oldest_mark(self.pending.values().min().map(Instant::elapsed).unwrap_or_default());
        Ok(())
    }

    fn advance_pass(&mut self) {
        self.needs_pass |= self.context.api().take_restore();
        match self.pass {
            PassState::Due(at) if at <= Instant::now() => {
                self.needs_pass = false;
                self.pass = PassState::Surveying;
                self.workers.start_survey();
            }
            PassState::Due(at) if self.needs_pass => {
                self.pass = PassState::Due(at.min(Instant::now() + PASS_AGAIN_AFTER))
            }
            PassState::Running(began_at) if !self.schedule.has_unmarked() => {
                let faults = self.faults.end_pass();
                tracing::info!(
                    milliseconds = began_at.elapsed().as_millis(),
                    faults,
                    "everything was compared"
                );
                metrics::note_pass();
                self.pass = PassState::Due(began_at + self.context.file().pass_every);
            }
            _ => {}
        }
    }

    fn surveyed(&mut self, result: Result<Pass, Error>) {
        match result {
            Ok(pass) => {
                self.faults.begin_pass();
                self.faults.replace(&BTreeSet::new(), &pass.faults);
                self.schedule.begin_pass(pass.phases);
                self.pass = PassState::Running(Instant::now());
            }
            Err(error) => {
                self.failures.note(&error);
                self.pass = PassState::Due(Instant::now() + PASS_AGAIN_AFTER);
            }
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

    fn compared(&mut self, task: Task, compared: Compared) {
        metrics::count_repairs(compared.report.repairs());
        if let Next::Widen(job) = compared.next {
            return self.schedule.push_front(Task { job, ..task });
        }
        if let Some(seen_at) = task.marked.as_ref().and_then(|marked| self.pending.remove(&marked.mark)) {
            metrics::record_delay(seen_at.elapsed());
        }
        self.faults.replace(&task.origin, &compared.report.faults);
        // A refusal may end without a change of the tables, for example when an administrator raises a quota.
        if matches!(compared.next, Next::Continue) || !compared.report.faults.is_empty() {
            let wait = wait_after(task.setbacks).min(self.context.file().pass_every);
            let again = Task { setbacks: task.setbacks + 1, ..Task::new(Job::of(task.origin), None) };
            self.schedule.delay(again, Instant::now() + wait);
        }
    }

    fn failed(&mut self, task: Task, error: &Error) {
        self.failures.note(error);
        let now = Instant::now();
        if matches!(error, Error::Unconfirmed(_)) {
            self.schedule.delay(Task::new(task.job.clone(), None), now + UNCONFIRMED_FOR);
        }
        if error.concerns_everything() {
            self.paused_until = now + PAUSE_IN_OUTAGE;
            return self.schedule.push_back(task);
        }
        let longest =
            if task.marked.is_some() { FAILED_MARK_WAITS_MAX } else { self.context.file().pass_every };
        let wait = wait_after(task.setbacks).min(longest);
        // The job begins with its own parts again, because the failure may come from a part that it no longer needs.
        let again = Task { setbacks: task.setbacks + 1, ..Task::new(Job::of(task.origin), task.marked) };
        self.schedule.delay(again, now + wait);
    }
}

/// The wait doubles with each setback, beginning with a quarter of a second.
fn wait_after(setbacks: u32) -> Duration {
    Duration::from_millis(250).saturating_mul(2_u32.saturating_pow(setbacks))
}
