//! Reports the state of each projection, to people, to readiness and as metrics. Every server reports it, whichever of
//! them updates the tables.

use crate::targets::{active, generation_of, newest_operation, was_never_active};
use charter_events::{Offset, Timestamp};
use charter_store::{Generation, Operation, OperationState, TableFault};
use charter_tables::Projection;
use std::{
    collections::BTreeMap,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};
use tokio::sync::{Notify, watch};
use uuid::Uuid;

/// One generation of a projection's tables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GenerationState {
    /// The number of the generation, from 1.
    pub number: u32,
    /// The version of the tables.
    pub version: u32,
    /// Whether this is the active generation, which queries read.
    pub active: bool,
    /// Whether it was never active: it is being built, waits for a switch, or was abandoned.
    pub is_new: bool,
    /// The last event in the tables.
    pub offset: Offset,
    /// The event it stopped at, and why.
    pub fault: Option<TableFault>,
    /// When it was created.
    pub created_at: Timestamp,
}

/// The state of a projection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProjectionStatus {
    /// Its active tables follow the log.
    Following,
    /// It stopped at an event that it can't process.
    Stopped,
    /// It has no active tables yet.
    NotBuilt,
    /// Its active tables have another version than those of this build, until these are built.
    OtherVersion,
}

/// A projection and its generations.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProjectionState {
    /// The name of the projection.
    pub name: &'static str,
    /// What the projection is for.
    pub about: &'static str,
    /// The version of its tables in this build.
    pub version: u32,
    /// Whether it follows the log, and if not, why.
    pub status: ProjectionStatus,
    /// How many events it is behind the published version. All of them if it has no active tables.
    pub behind: u64,
    /// Its generations, by number.
    pub generations: Vec<GenerationState>,
    /// The operation that is running on it.
    pub operation: Option<Uuid>,
}

/// What this server last saw of the tables.
#[derive(Debug)]
pub(crate) struct Tables {
    seen: Mutex<Vec<Generation>>,
    /// What can't continue for now, and why.
    problems: Mutex<Vec<String>>,
    /// By projection, the generation that is known to be of this log. That never changes again.
    of_this_log: Mutex<BTreeMap<&'static str, u32>>,
    runner_ended: AtomicBool,
    /// Notified whenever this server advanced a checkpoint, or saw that one has advanced.
    pub(crate) moved: watch::Sender<()>,
    /// Notified when a reader on this server waits for the tables.
    pub(crate) awaited: Notify,
}

impl Default for Tables {
    fn default() -> Self {
        Self {
            seen: Mutex::default(),
            problems: Mutex::default(),
            of_this_log: Mutex::default(),
            runner_ended: AtomicBool::new(false),
            moved: watch::Sender::new(()),
            awaited: Notify::new(),
        }
    }
}

impl Tables {
    /// Records that the runner has panicked.
    pub(crate) fn record_runner_end(&self) {
        self.runner_ended.store(true, Ordering::Relaxed);
    }

    pub(crate) fn record_generations(&self, generations: &[Generation]) {
        *lock(&self.seen) = generations.to_vec();
        self.moved.send_replace(());
    }

    pub(crate) fn record_problems(&self, problems: &BTreeMap<String, String>) {
        *lock(&self.problems) = problems.values().cloned().collect();
    }

    /// Whether a generation is known to be of this log.
    pub(crate) fn is_of_this_log(&self, projection: &str, number: u32) -> bool {
        lock(&self.of_this_log).get(projection) == Some(&number)
    }

    /// Records that a generation is of this log.
    pub(crate) fn confirm_of_this_log(&self, projection: &'static str, number: u32) {
        lock(&self.of_this_log).insert(projection, number);
    }

    /// Returns what is wrong with the tables, as texts for people. Decisions are not affected.
    pub(crate) fn problems(&self, projections: &[&'static dyn Projection]) -> Vec<String> {
        let seen = lock(&self.seen);
        let mut problems = Vec::new();
        if self.runner_ended.load(Ordering::Relaxed) {
            problems.push("the tables are not updated".to_owned());
        }
        for name in projections.iter().map(|projection| projection.spec().name) {
            if let Some(fault) = fault_of(&seen, name) {
                problems.push(format!("projection `{name}` stopped at offset {}", fault.offset));
            }
        }
        problems.extend(lock(&self.problems).iter().cloned());
        problems
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the event that a projection stopped at: in its active generation, or if it has none, in the first one that
/// stopped.
fn fault_of<'a>(all: &'a [Generation], projection: &str) -> Option<&'a TableFault> {
    match active(all, projection) {
        Some(active) => active.fault.as_ref(),
        None => all.iter().filter(|one| one.projection == projection).find_map(|one| one.fault.as_ref()),
    }
}

/// Returns the state of a projection at a version.
pub(crate) fn state_of(
    projection: &'static dyn Projection,
    all: &[Generation],
    operations: &[Operation],
    version: Offset,
) -> ProjectionState {
    let spec = projection.spec();
    let read = active(all, spec.name);
    let status = match read {
        _ if fault_of(all, spec.name).is_some() => ProjectionStatus::Stopped,
        None => ProjectionStatus::NotBuilt,
        Some(read) if read.version != spec.version => ProjectionStatus::OtherVersion,
        Some(_) => ProjectionStatus::Following,
    };
    let at = read.map_or(Offset::ZERO, |read| read.checkpoint.offset);
    let running = |operation: &&Operation| operation.state == OperationState::Running;
    let generations = all.iter().filter(|one| one.projection == spec.name).map(|one| GenerationState {
        number: one.number,
        version: one.version,
        active: one.active,
        is_new: was_never_active(operations, one),
        offset: one.checkpoint.offset,
        fault: one.fault.clone(),
        created_at: one.created_at,
    });
    ProjectionState {
        name: spec.name,
        about: spec.about,
        version: spec.version,
        status,
        behind: version.get().saturating_sub(at.get()),
        generations: generations.collect(),
        operation: newest_operation(operations, spec.name)
            .filter(running)
            .filter(|operation| generation_of(operation).is_some())
            .map(|operation| operation.id),
    }
}

/// Records the metrics of each projection.
#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; offsets stay far below 2^53")]
pub(crate) fn record_metrics(
    all: &[Generation],
    projections: &[&'static dyn Projection],
    version: Offset,
    leads: bool,
) {
    metrics::gauge!("charter_tables_leads").set(if leads { 1.0 } else { 0.0 });
    for name in projections.iter().map(|projection| projection.spec().name) {
        let at = active(all, name).map_or(Offset::ZERO, |active| active.checkpoint.offset);
        let behind = version.get().saturating_sub(at.get());
        metrics::gauge!("charter_projection_offset", "projection" => name).set(at.get() as f64);
        metrics::gauge!("charter_projection_lag_events", "projection" => name).set(behind as f64);
        let stopped = if fault_of(all, name).is_some() { 1.0 } else { 0.0 };
        metrics::gauge!("charter_projection_stopped", "projection" => name).set(stopped);
    }
}
