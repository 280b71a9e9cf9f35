//! Turns events into rows: folds the next events of the log once, and collects the changes of rows for each generation
//! at that point. Writes nothing.

use charter_engine::{Folding, LoadError};
use charter_events::{Event, Head, Offset, StoredEvent};
use charter_policy::Policy;
use charter_store::{Checkpoint, TABLE_TEXT_BYTES_MAX, TableFault, table_checks::check_changes};
use charter_tables::{Changes, Projection, RecordedEvent};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A batch ends with the command that brings one generation to this many changes.
const BATCH_CHANGES_MAX: usize = 100_000;

/// The size of a batch. A command is never split.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    /// The batch ends with the command that reaches this many events.
    pub(crate) events_max: usize,
    pub(crate) commands_max: usize,
}

/// What a batch changes in one generation.
pub(crate) struct GenerationBatch {
    projection: &'static dyn Projection,
    /// The changes of complete commands, and while the batch is open, those of the next one so far.
    pub(crate) changes: Changes,
    /// The head after the last command in `changes`.
    pub(crate) head: Head,
    /// The event that the projection can't process.
    pub(crate) fault: Option<TableFault>,
    /// How many of the changes are of complete commands.
    complete: usize,
}

/// Commands of the log that are being turned into rows.
pub(crate) struct Batch {
    folding: Folding,
    bounds: Bounds,
    events: usize,
    commands: usize,
    open: bool,
    pub(crate) parts: Vec<GenerationBatch>,
}

pub(crate) const fn checkpoint(head: &Head) -> Checkpoint {
    Checkpoint { log_id: head.log_id, offset: head.offset, hash: head.hash }
}

/// Describes a fault, truncated to the size that the store accepts.
pub(crate) fn table_fault(offset: Offset, why: &str) -> TableFault {
    let mut end = why.len().min(TABLE_TEXT_BYTES_MAX);
    while !why.is_char_boundary(end) {
        end -= 1;
    }
    TableFault { offset, why: why.get(..end).unwrap_or_default().to_owned() }
}

impl Batch {
    /// Starts a batch for these projections at a state.
    pub(crate) fn new(
        policy: Policy,
        head: Head,
        projections: impl Iterator<Item = &'static dyn Projection>,
        bounds: Bounds,
    ) -> Self {
        let part = |projection| GenerationBatch {
            projection,
            changes: Changes::default(),
            head,
            fault: None,
            complete: 0,
        };
        Self {
            folding: Folding::new(policy, head),
            bounds,
            events: 0,
            commands: 0,
            open: false,
            parts: projections.map(part).collect(),
        }
    }

    pub(crate) const fn head(&self) -> Head {
        self.folding.head()
    }

    /// Whether the batch ends inside a command, so that more events must be read.
    pub(crate) const fn is_open(&self) -> bool {
        self.open
    }

    pub(crate) const fn commands(&self) -> usize {
        self.commands
    }

    /// Returns the policy and the head at the end of the batch, and what it changes in each generation.
    pub(crate) fn into_parts(self) -> (Policy, Head, Vec<GenerationBatch>) {
        let head = self.folding.head();
        (self.folding.policy, head, self.parts)
    }

    /// Processes the next events, up to the size of the batch: whole commands, or a part of one that is larger than the
    /// page. `present` is the newest policy, which knows the events to skip.
    pub(crate) fn take(&mut self, page: &[StoredEvent], present: &Policy) -> Result<(), LoadError> {
        let whole = page.iter().rposition(StoredEvent::ends_command).map_or(page.len(), |last| last + 1);
        for event in page.iter().take(whole) {
            if !self.open && self.is_full() {
                break;
            }
            self.event(event, present)?;
        }
        Ok(())
    }

    /// Whether the batch has reached its size.
    pub(crate) fn is_full(&self) -> bool {
        self.commands >= self.bounds.commands_max
            || self.events >= self.bounds.events_max
            || self.parts.iter().any(|part| part.changes.len() >= BATCH_CHANGES_MAX)
    }

    fn event(&mut self, stored: &StoredEvent, present: &Policy) -> Result<(), LoadError> {
        let parts = &mut self.parts;
        self.folding.fold_with(stored, |before, event| {
            let recorded = RecordedEvent { stored, event };
            parts.iter_mut().for_each(|part| part.event(before, recorded, present));
        })?;
        self.events += 1;
        self.open = !stored.ends_command();
        if !self.open {
            self.commands += 1;
            let head = self.folding.head();
            self.parts.iter_mut().for_each(|part| part.finish_command(head));
        }
        Ok(())
    }
}

impl GenerationBatch {
    fn event(&mut self, before: &Policy, recorded: RecordedEvent<'_>, present: &Policy) {
        let offset = recorded.stored.offset;
        if self.fault.is_some() || present.is_skipped(self.projection.spec().name, offset) {
            return;
        }
        if let Err(why) = project_event(self.projection, before, recorded, &mut self.changes) {
            self.changes.truncate(self.complete);
            self.fault = Some(table_fault(offset, &why));
        }
    }

    fn finish_command(&mut self, head: Head) {
        if self.fault.is_none() {
            self.complete = self.changes.len();
            self.head = head;
        }
    }
}

/// Collects the changes of an event. If the projection panics, it can't process the event.
fn project_event(
    projection: &dyn Projection,
    before: &Policy,
    recorded: RecordedEvent<'_>,
    out: &mut Changes,
) -> Result<(), String> {
    catch_unwind(AssertUnwindSafe(|| projection.apply(before, recorded, out)))
        // The message of a panic may repeat data of the event, so it is left out. The location is logged where the
        // panic happens.
        .unwrap_or_else(|_| Err(charter_tables::ApplyError { why: "the projection panicked".to_owned() }))
        .map_err(|poison| poison.why)
}

/// Finds the event of a command that results in a row which the database never accepts: the first whose rows don't fit
/// their table, else the first that changes the named table, else the first of the command.
pub(crate) fn find_faulty_event(
    policy: Policy,
    head: Head,
    command: &[StoredEvent],
    projection: &'static dyn Projection,
    table: Option<&str>,
    present: &Policy,
) -> Result<Offset, LoadError> {
    let mut folding = Folding::new(policy, head);
    let spec = projection.spec();
    let mut misfit = None;
    let mut touches = None;
    for stored in command {
        folding.fold_with(stored, |before: &Policy, event: &Event| {
            let mut changes = Changes::default();
            let skipped = present.is_skipped(spec.name, stored.offset);
            if skipped
                || project_event(projection, before, RecordedEvent { stored, event }, &mut changes).is_err()
            {
                return;
            }
            if misfit.is_none() && check_changes(spec, &changes).is_err() {
                misfit = Some(stored.offset);
            }
            let index = table.and_then(|name| spec.table(name)).map(|(index, _)| index);
            if touches.is_none()
                && changes.iter().any(|change| index.is_none_or(|index| index == change.table))
            {
                touches = Some(stored.offset);
            }
        })?;
    }
    let first = head.offset.plus(1).unwrap_or(Offset::MAX);
    Ok(misfit.or(touches).unwrap_or(first))
}
