//! The state of each projection, and what a server last saw of the tables. Every server reports it, whichever of them
//! updates the tables.

use crate::targets::in_use;
use charter_events::{Offset, Timestamp};
use charter_store::{Generation, TableFault};
use charter_tables::{Projection, Spec};
use std::{
    collections::BTreeMap,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};
use tokio::sync::{Notify, watch};
use uuid::Uuid;

/// What is reported while the store's tables are damaged.
const TABLES_DAMAGED: &str = "the file with the tables is damaged: restart the server, which rebuilds it";

/// One generation of a projection's tables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GenerationState {
    /// The number of the generation, from 1.
    pub number: u32,
    pub version: u32,
    /// Whether this is the active generation, which the views for SQL show.
    pub active: bool,
    /// Whether it was never active: it is being built, waits for a switch, or was abandoned.
    pub is_new: bool,
    /// The last event in the tables.
    pub offset: Offset,
    /// The event it stopped at, and why.
    pub fault: Option<TableFault>,
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProjectionStatus {
    /// Its active tables follow the log.
    Following,
    /// It stopped at an event that it can't process, or the file with the tables is damaged.
    Stopped,
    /// It has no active tables yet.
    NotBuilt,
    /// Its active tables have another version than those of this build, until these are built and no older server runs.
    OtherVersion,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProjectionState {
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
    /// `None` until the generations were read for the first time.
    seen: Mutex<Option<Vec<Generation>>>,
    /// What can't continue for now, and why.
    problems: Mutex<Vec<String>>,
    /// By projection, the generation that is known to be of this log. That never changes again.
    of_this_log: Mutex<BTreeMap<&'static str, u32>>,
    runner_ended: AtomicBool,
    /// Whether this server has stopped waiting for its tables before it takes traffic.
    pub(crate) was_ready: AtomicBool,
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
            was_ready: AtomicBool::new(false),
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
        *lock(&self.seen) = Some(generations.to_vec());
        self.moved.send_replace(());
    }

    /// Whether no generation of this definition could be read when the generations were last seen.
    pub(crate) fn is_known_to_lack(&self, spec: &Spec) -> bool {
        lock(&self.seen).as_ref().is_some_and(|seen| Generation::readable(seen, spec).is_none())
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
    pub(crate) fn problems(&self, projections: &[&'static dyn Projection], are_damaged: bool) -> Vec<String> {
        let seen = lock(&self.seen);
        let mut problems = Vec::new();
        if are_damaged {
            problems.push(TABLES_DAMAGED.to_owned());
        }
        if self.runner_ended.load(Ordering::Relaxed) {
            problems.push("the tables are not updated".to_owned());
        }
        for spec in projections.iter().map(|projection| projection.spec()) {
            if let Some(fault) = seen.as_ref().and_then(|seen| fault_of(seen, spec)) {
                problems.push(format!("projection `{}` stopped at offset {}", spec.name, fault.offset));
            }
        }
        problems.extend(lock(&self.problems).iter().cloned());
        problems
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the event that a projection stopped at: in the generation in use, or if it has none, in the first one that
/// stopped.
pub(crate) fn fault_of<'a>(all: &'a [Generation], spec: &Spec) -> Option<&'a TableFault> {
    match in_use(all, spec) {
        Some(used) => used.fault.as_ref(),
        None => all.iter().filter(|one| one.projection == spec.name).find_map(|one| one.fault.as_ref()),
    }
}
