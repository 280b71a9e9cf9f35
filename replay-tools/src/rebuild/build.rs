//! Builds a generation from the log in batches of complete commands, and verifies every hash. The next page is read and
//! the previous batch is written while the current one is processed.

use crate::{Progress, ToolError, replay};
use charter_events::{Event, Head, Offset, StoredEvent, Timestamp};
use charter_policy::Policy;
use charter_store::{
    Checkpoint, GenerationRef, LogStore, Pages, Store, StoreError, TableStore, chain::Verifier,
};
use charter_tables::{Changes, Projection, RecordedEvent};
use std::{
    collections::BTreeSet,
    future::{Future, poll_fn},
    pin::Pin,
    task::Poll,
};

/// How many changes are written at once; more if a single command causes more.
const BATCH_CHANGES_MAX: usize = 25_000;
/// After this many events, the running write is polled.
const EVENTS_BETWEEN_POLLS: usize = 100;

/// The type of the event by which an administrator skips an event for a projection.
const SKIPPED: &str = "operations.projection_skipped";

type Writing<'a> = Pin<Box<dyn Future<Output = Result<(), StoreError>> + Send + 'a>>;

/// A generation that is being built.
pub(super) struct GenerationBuilder {
    projection: &'static dyn Projection,
    number: u32,
    /// The version that is written to the new store.
    at: Checkpoint,
    policy: Policy,
    verifier: Verifier,
    /// The events to skip.
    skipped: BTreeSet<Offset>,
    /// The events that the log says to skip, as far as it was read.
    skips: BTreeSet<Offset>,
    changes: Changes,
    /// The end of the last complete command in `changes`.
    end: Head,
    /// The changes of the unfinished command.
    current: Changes,
}

impl GenerationBuilder {
    /// Creates an empty generation in the new store.
    pub(super) async fn begin(
        log: &dyn Store,
        fresh: &dyn Store,
        projection: &'static dyn Projection,
        now: Timestamp,
        skipped: BTreeSet<Offset>,
    ) -> Result<Self, ToolError> {
        let spec = projection.spec();
        let number = fresh.create_generation(spec, now).await?;
        let all = fresh.generations().await?;
        let generation = all.into_iter().find(|one| one.projection == spec.name && one.number == number);
        let generation =
            generation.ok_or_else(|| StoreError::Refused("the new tables are not there".into()))?;
        let head = log.head().await?;
        let verifier = Verifier::from_start(head.log_id);
        let end = verifier.head();
        Ok(Self {
            projection,
            number,
            at: generation.checkpoint,
            policy: Policy::new(),
            verifier,
            skipped,
            skips: BTreeSet::new(),
            changes: Changes::default(),
            end,
            current: Changes::default(),
        })
    }

    pub(super) fn target(&self) -> GenerationRef {
        GenerationRef { spec: self.projection.spec(), number: self.number }
    }

    /// Builds up to an offset, which must be the end of a command. Returns the head that was reached.
    pub(super) async fn build_to(
        &mut self,
        log: &dyn LogStore,
        fresh: &dyn TableStore,
        to: Offset,
        progress: &mut (impl FnMut(Progress) + Send),
    ) -> Result<Head, ToolError> {
        let mut pages = Pages::new(log, self.verifier.head().offset, to);
        let mut writing: Option<Writing<'_>> = None;
        while let Some(page) = pages.next().await? {
            for events in page.chunks(EVENTS_BETWEEN_POLLS) {
                for stored in events {
                    self.apply(stored)?;
                }
                poll_write(&mut writing).await?;
                if self.changes.len() >= BATCH_CHANGES_MAX {
                    self.write(fresh, &mut writing).await?;
                }
            }
            progress(Progress { at: self.verifier.head().offset, end: to });
        }
        self.write(fresh, &mut writing).await?;
        if let Some(writing) = writing {
            writing.await?;
        }
        Ok(self.end)
    }

    /// Returns the events that the whole log says to skip for this projection.
    pub(super) async fn all_skips(&self, log: &dyn LogStore) -> Result<BTreeSet<Offset>, ToolError> {
        let mut skips = self.skips.clone();
        let mut pages = Pages::new(log, self.verifier.head().offset, log.head().await?.offset);
        while let Some(page) = pages.next().await? {
            for stored in page.iter().filter(|stored| stored.type_name == SKIPPED) {
                let failed = |why: String| ToolError::Fold { offset: stored.offset, why };
                let event = stored.decode().map_err(|error| failed(error.to_string()))?;
                skips.extend(skip_of(self.projection.spec().name, &event));
            }
        }
        Ok(skips)
    }

    fn apply(&mut self, stored: &StoredEvent) -> Result<(), ToolError> {
        self.verifier.next(stored).map_err(StoreError::from)?;
        let name = self.projection.spec().name;
        replay::inspect_and_apply(&mut self.policy, stored, |before, event| {
            self.skips.extend(skip_of(name, event));
            if self.skipped.contains(&stored.offset) {
                return Ok(());
            }
            let applied = self.projection.apply(before, RecordedEvent { stored, event }, &mut self.current);
            applied.map_err(|error| ToolError::Fold {
                offset: stored.offset,
                why: format!("the projection `{name}` can't process it: {error}"),
            })
        })?;
        if stored.ends_command() {
            self.changes.then(std::mem::take(&mut self.current));
            self.end = self.verifier.head();
        }
        Ok(())
    }

    /// Starts to write the changes, after the previous write has finished.
    async fn write<'a>(
        &mut self,
        fresh: &'a dyn TableStore,
        writing: &mut Option<Writing<'a>>,
    ) -> Result<(), ToolError> {
        if let Some(before) = writing.take() {
            before.await?;
        }
        if self.at.offset == self.end.offset {
            return Ok(());
        }
        let target = self.target();
        let from = self.at;
        let to = Checkpoint { log_id: from.log_id, offset: self.end.offset, hash: self.end.hash };
        let changes = std::mem::take(&mut self.changes);
        self.at = to;
        *writing = Some(Box::pin(async move { fresh.change_rows(target, from, to, &changes).await }));
        poll_write(writing).await
    }
}

/// Polls the running write, which makes no progress otherwise.
async fn poll_write(writing: &mut Option<Writing<'_>>) -> Result<(), ToolError> {
    let Some(work) = writing else { return Ok(()) };
    if let Poll::Ready(done) = poll_fn(|cx| Poll::Ready(work.as_mut().poll(cx))).await {
        *writing = None;
        done?;
    }
    Ok(())
}

/// Returns the offset that an event tells this projection to skip.
fn skip_of(projection: &str, event: &Event) -> Option<Offset> {
    match event {
        Event::ProjectionSkipped(skip) if skip.projection.as_str() == projection => Some(skip.skipped),
        _ => None,
    }
}
