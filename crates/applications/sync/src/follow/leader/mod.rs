//! The work of the copy that has the lock: it looks for marks, starts jobs and passes, and reports to the server.

mod reporting;
mod results;

use super::{
    faults::{Failures, Faults},
    passes::Passes,
    reports::Reports,
    seen_marks::SeenMarks,
};
use crate::{
    context::Context,
    database::Lock,
    error::Error,
    health::{self, Sign},
    marks::{EVERYTHING, Marks},
    metrics,
    part::{Job, Part},
    schedule::{Age, Schedule, Waiting},
    tables::Reader,
    triggers,
    workers::{Finished, Workers},
};
use charter_client::types::SyncState;
use charter_events::Timestamp;
use std::{
    collections::BTreeSet,
    convert::Infallible,
    sync::Arc,
    time::{Duration, Instant},
};

/// An application that waits for its marks waits for half of this time on average.
const LOOK_EVERY: Duration = Duration::from_millis(20);

pub(super) struct Leader {
    context: Arc<Context>,
    lock: Arc<Lock>,
    workers: Workers,
    schedule: Schedule,
    marks: SeenMarks,
    passes: Passes,
    reports: Reports,
    /// The marks whose work is done. They stay in the table until every server has their repairs.
    done: Vec<i64>,
    /// The parts in which a pass has left work. They get marks, so that the next copy knows of that work.
    to_mark: Vec<Part>,
    /// When a job with marks has last ended, and when a pass has last advanced.
    marks_advanced_at: Timestamp,
    pass_advanced_at: Timestamp,
    triggers_checked_at: Timestamp,
    /// Whether the last report was made while the pass after a restore was still to end.
    has_reported_restore: bool,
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
    pub(super) fn new(context: Arc<Context>, lock: Arc<Lock>, reader: Reader, state: SyncState) -> Self {
        let current_at = state.current_at.unwrap_or(state.now);
        let mut leader = Self {
            workers: Workers::new(Arc::clone(&context), reader),
            marks: SeenMarks::new(state.backlog_since.map_or(current_at, |since| since.min(current_at))),
            reports: Reports::new(Arc::clone(&context), Arc::clone(&lock), state),
            context,
            lock,
            schedule: Schedule::new(1),
            passes: Passes::new(),
            done: Vec::new(),
            to_mark: Vec::new(),
            marks_advanced_at: current_at,
            pass_advanced_at: current_at,
            triggers_checked_at: current_at,
            has_reported_restore: false,
            paused_until: Instant::now(),
            failing: BTreeSet::new(),
            has_survey_failed: false,
            lacks_trigger: false,
            repaired_by_pass: Vec::new(),
            failures: Failures::default(),
            faults: Faults::default(),
        };
        leader.follow_state(0);
        leader
    }

    /// Works until the lock is lost, the database is another one, or the token is refused.
    pub(super) async fn run(&mut self) -> Result<Infallible, Error> {
        let mut next_look = Instant::now();
        let mut next_check = Instant::now();
        loop {
            if next_check <= Instant::now() {
                self.check_triggers().await?;
                self.marks.drop_repeated_failures();
                next_check = Instant::now() + self.reports.interval();
            }
            if next_look <= Instant::now() {
                let start = Instant::now();
                self.look_for_marks().await?;
                // A long table of marks takes longer to read, and must not keep the database busy.
                next_look = Instant::now() + LOOK_EVERY.max(start.elapsed());
                self.schedule.wake(start);
            }
            if self.paused_until <= Instant::now() {
                self.advance_pass();
                self.workers.start_tasks(&mut self.schedule);
            }
            self.settle_done_marks();
            self.write_marks().await?;
            if self.reports.is_due() {
                self.report();
            }
            tokio::select! {
                finished = self.workers.next() => match finished {
                    Finished::Survey(result) => self.surveyed(result)?,
                    Finished::Task(task, result) => self.finished(*task, result)?,
                },
                reply = self.reports.next() => self.replied(reply)?,
                () = tokio::time::sleep_until(next_look.into()) => {}
            }
        }
    }

    /// Stops the running jobs, and returns their parts.
    pub(super) fn into_interrupted(self) -> BTreeSet<Part> {
        self.schedule.running().clone()
    }

    async fn look_for_marks(&mut self) -> Result<(), Error> {
        let table = Marks { lock: &self.lock, file: self.context.file() };
        for (mark, age) in self.marks.look(&table, self.reports.now()).await? {
            if let Some(part) = mark.part(self.context.file()) {
                self.schedule.add_marks(part, Waiting::of_mark(mark.id, age));
                continue;
            }
            let text = mark.changed.as_deref().unwrap_or_default();
            if text != EVERYTHING {
                let kind = text.split_once(':').map_or(text, |(kind, _)| kind).escape_debug();
                self.failures.warn(&format!(
                    "a mark that begins with `{kind}` names no user and no container of the file, so everything is compared"
                ));
            }
            self.passes.require(age, Some(mark.id));
        }
        metrics::set_oldest_mark(self.marks.oldest_age());
        self.report_repairs_without_mark();
        if self.failing.is_empty() && !self.has_survey_failed && !self.lacks_trigger {
            health::note(Sign::Working);
        }
        Ok(())
    }

    async fn write_marks(&mut self) -> Result<(), Error> {
        let table = Marks { lock: &self.lock, file: self.context.file() };
        let parts = std::mem::take(&mut self.to_mark);
        if let Err(failure) = table.insert(&parts.iter().collect::<Vec<_>>()).await {
            self.failures.warn(&format!("a failed comparison gets no mark: {failure}"));
        }
        self.marks.write(&table).await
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
        let now = self.reports.now();
        let missing = triggers::missing(&mut *self.lock.connection().await, self.context.file()).await?;
        if self.lacks_trigger || !missing.is_empty() {
            self.passes.require(Age::since(self.triggers_checked_at), None);
        }
        self.triggers_checked_at = now;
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
        if self.passes.is_due() && self.workers.try_start_survey() {
            self.passes.begin_survey(self.reports.state().counter);
        } else if self.passes.is_running() && !self.schedule.has_unmarked() {
            self.done.extend(self.passes.end(self.context.file().pass_every, self.faults.end_pass()));
            self.reports.report_soon();
            if !self.context.suspended().is_known() {
                self.passes.ask();
            }
        }
    }
}
