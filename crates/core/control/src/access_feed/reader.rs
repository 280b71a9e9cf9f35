//! Moves one consumer's position through commands and through time, for the length of one request.

use super::{
    cursor::{ChangeKind, FeedCursor, NextRow, UnfinishedChange},
    position::LogPosition,
    question::FeedQuestion,
    step::{FeedCause, FeedRow, Step},
};
use crate::{
    control::ControlPlane,
    feed_resources::{ConsumerPlace, FeedError},
};
use charter_commands::CLOCK_TOLERANCE_MICROS;
use charter_engine::{BlockingError, ClientKey, State};
use charter_events::{Offset, Timestamp};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// A page ends after this time, even if it has no rows yet.
const PAGE_TIME_MAX: Duration = Duration::from_secs(2);
/// A waiting consumer reads the clock at least so often, because the clock can be stepped.
const CLOCK_READ_EVERY: Duration = Duration::from_secs(1);

/// Where a request begins.
#[derive(Debug, Clone, Copy)]
pub enum FeedStart {
    State,
    Now,
    Cursor(FeedCursor),
}

#[derive(Debug, Default)]
pub struct FeedPage {
    pub changes: Vec<FeedChange>,
    pub is_caught_up: bool,
}

/// The rows of one cause that are on one page.
#[derive(Debug)]
pub struct FeedChange {
    pub version: Offset,
    pub at: Timestamp,
    pub cause: FeedCause,
    pub rows: Vec<FeedRow>,
    pub continues: bool,
    pub cursor: FeedCursor,
}

/// The next start or end of a grant that concerns the question.
#[derive(Clone, Copy)]
enum Boundary {
    NotComputed,
    At(Timestamp),
    Never,
}

/// Reads the pages of one request.
pub struct FeedReader {
    control: ControlPlane,
    client: ClientKey,
    question: Arc<FeedQuestion>,
    position: LogPosition,
    time: Timestamp,
    /// The step that led to the position, while some of its rows are still to be delivered.
    step: Option<Step>,
    boundary: Boundary,
    _place: ConsumerPlace,
}

impl FeedReader {
    /// Takes a place among the consumers, and finds the state at which the request begins.
    ///
    /// # Errors
    /// [`FeedError`].
    pub async fn open(
        control: &ControlPlane,
        client: ClientKey,
        question: FeedQuestion,
        start: FeedStart,
    ) -> Result<Self, FeedError> {
        let place = control.inner.feed_resources.admit(client)?;
        let position = LogPosition::published(control.state());
        let mut reader = Self {
            control: control.clone(),
            client,
            question: Arc::new(question),
            time: control.now().max(position.state.head.recorded_at),
            position,
            step: None,
            boundary: Boundary::NotComputed,
            _place: place,
        };
        match start {
            FeedStart::State => reader.step = Some(reader.step_here(ChangeKind::State)),
            FeedStart::Now => {}
            FeedStart::Cursor(cursor) => reader.move_to(cursor).await?,
        }
        Ok(reader)
    }

    async fn move_to(&mut self, cursor: FeedCursor) -> Result<(), FeedError> {
        self.position = LogPosition::of_cursor(&self.control, self.client, &cursor).await?;
        self.time = cursor.time.max(self.position.state.head.recorded_at);
        let Some(UnfinishedChange { kind, next }) = cursor.unfinished else { return Ok(()) };
        let mut command = None;
        if kind == ChangeKind::Command {
            let unfinished = self.position.next_command(&self.control).await?;
            self.position.pass(&unfinished);
            command = Some(unfinished);
        }
        self.step = Some(Step { command, next, ..self.step_here(kind) });
        Ok(())
    }

    /// Returns the next changes without waiting for any.
    ///
    /// # Errors
    /// [`FeedError`].
    pub async fn read(&mut self, rows_max: usize) -> Result<FeedPage, FeedError> {
        let deadline = Instant::now() + PAGE_TIME_MAX;
        let latest = self.control.state();
        let now = self.control.now();
        self.require_possible_time(&latest, now)?;
        let mut page = FeedPage::default();
        let mut rows_left = rows_max;
        while rows_left > 0 && !page.is_caught_up && Instant::now() < deadline {
            if let Some(step) = self.step.take() {
                for change in self.deliver(step, rows_left, deadline).await? {
                    rows_left = rows_left.saturating_sub(change.rows.len());
                    page.changes.extend((!change.rows.is_empty()).then_some(change));
                }
            } else if self.position.state.head.offset < latest.head.offset {
                self.approach_next_command().await?;
                tokio::task::consume_budget().await;
            } else {
                self.position = LogPosition::published(Arc::clone(&latest));
                page.is_caught_up = self.pass_time(now).await?;
            }
        }
        metrics::counter!("charter_access_feed_rows_total").increment((rows_max - rows_left) as u64);
        Ok(page)
    }

    /// Waits until there may be more to read: after a command, or when a grant begins or ends.
    pub async fn wait(&self) {
        let mut pause = CLOCK_READ_EVERY;
        if let Boundary::At(boundary) = self.boundary {
            let micros = boundary.as_micros().saturating_sub(self.control.now().as_micros());
            pause = pause.min(Duration::from_micros(u64::try_from(micros).unwrap_or(0)));
        }
        let offset = self.position.state.head.offset;
        let mut versions = self.control.versions();
        // The end of the pause is no failure, and the channel stays open as long as the control plane exists.
        drop(tokio::time::timeout(pause, versions.wait_for(|version| *version > offset)).await);
    }

    /// Whether the folder exists at the position, within the reach of the consumer.
    pub fn has_folder(&self) -> bool {
        self.question.is_open_in(&self.position.state.policy)
    }

    /// Ends the request, and returns the cursor of the next request.
    pub fn finish(self) -> FeedCursor {
        self.position.keep(&self.control, self.step.as_ref().and_then(|step| step.command.as_deref()));
        self.cursor()
    }

    fn cursor(&self) -> FeedCursor {
        let head = self.position.state.head;
        FeedCursor {
            folder: self.question.folder,
            offset: head.offset,
            hash: head.hash,
            time: self.time,
            unfinished: self.step.as_ref().map(|step| UnfinishedChange { kind: step.kind, next: step.next }),
        }
    }

    /// Refuses a time in the future, unless a later command sets the clock back. The consumer would otherwise see
    /// grants begin and end too early, until the true time has caught up.
    fn require_possible_time(&self, latest: &State, now: Timestamp) -> Result<(), FeedError> {
        let unfinished = self.step.as_ref().and_then(|step| step.command.as_ref());
        let finished = unfinished.map_or(&self.position.state, |command| &command.before).head.offset;
        let is_corrected =
            latest.policy.clock_corrections().last().is_some_and(|last| last.offset > finished);
        let time_max = now.max(latest.head.recorded_at).saturating_add_micros(CLOCK_TOLERANCE_MICROS);
        if self.time <= time_max || is_corrected { Ok(()) } else { Err(FeedError::TimeWentBack) }
    }

    /// Moves past the next command, or to a boundary before that command.
    ///
    /// A command gets its time before it commits, so the consumer may have passed that time. The command is then
    /// evaluated at the consumer's time. At its own time, it would not take back a grant that has begun meanwhile.
    async fn approach_next_command(&mut self) -> Result<(), FeedError> {
        let command = self.position.next_command(&self.control).await?;
        if self.pass_time(command.after.head.recorded_at).await? {
            self.position.pass(&command);
            if self.question.is_affected_by(&command) {
                self.step = Some(Step { command: Some(command), ..self.step_here(ChangeKind::Command) });
            }
        }
        Ok(())
    }

    /// Moves the time forward, and returns whether it has reached `until`. Otherwise a boundary is the next step.
    async fn pass_time(&mut self, until: Timestamp) -> Result<bool, FeedError> {
        if until <= self.time {
            return Ok(true);
        }
        if matches!(self.boundary, Boundary::NotComputed) {
            let filter = self.question.filter();
            let policy = Arc::clone(&self.position.state.policy);
            let after = self.time;
            let next = self.compute(move || filter.next_boundary(&policy, after)).await?;
            self.boundary = next.map_or(Boundary::Never, Boundary::At);
        }
        if let Boundary::At(boundary) = self.boundary
            && boundary <= until
        {
            self.time = boundary;
            self.step = Some(self.step_here(ChangeKind::Time));
            return Ok(false);
        }
        self.time = until;
        Ok(true)
    }

    fn step_here(&self, kind: ChangeKind) -> Step {
        let state = Arc::clone(&self.position.state);
        Step { kind, command: None, state, time: self.time, next: NextRow::default() }
    }

    async fn deliver(
        &mut self,
        step: Step,
        rows_max: usize,
        deadline: Instant,
    ) -> Result<Vec<FeedChange>, FeedError> {
        let question = Arc::clone(&self.question);
        let searched = step.clone();
        let runs = self.compute(move || searched.rows(&question, rows_max, deadline)).await?;
        let at = step.time_after();
        self.boundary = Boundary::NotComputed;
        let mut changes = Vec::new();
        for run in runs {
            self.step = run.next.map(|next| Step { next, ..step.clone() });
            if self.step.is_none() {
                self.time = at;
            }
            changes.push(FeedChange {
                version: self.position.state.head.offset,
                at,
                cause: run.cause,
                rows: run.rows,
                continues: self.step.is_some(),
                cursor: self.cursor(),
            });
        }
        Ok(changes)
    }

    async fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, FeedError> {
        let inner = &self.control.inner;
        let computed =
            inner.feed_resources.threads.run(self.client, inner.config.historical_wait, work).await;
        computed.map_err(|error| match error {
            BlockingError::Busy => FeedError::Busy,
            BlockingError::Failed(error) => {
                tracing::error!(%error, "the changes of access can't be computed");
                FeedError::Failed
            }
        })
    }
}
