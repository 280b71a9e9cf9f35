//! The state of each projection, and what a server last saw of the tables. Every server reports it, whichever of them
//! updates the tables.

use crate::targets::active;
use charter_events::{Offset, Timestamp};
use charter_store::{Generation, TableFault};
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

/// What is reported while the store's tables are damaged.
const TABLES_DAMAGED: &str = "the file with the tables is damaged: restart the server, which rebuilds it";

/// One generation of a projection's tables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GenerationState {
    /// The number of the generation, from 1.
    pub number: u32,
    pub version: u32,
    /// Whether this is the active generation, which queries read.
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
    /// Its active tables have another version than those of this build, until these are built.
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
    pub(crate) fn problems(&self, projections: &[&'static dyn Projection], are_damaged: bool) -> Vec<String> {
        let seen = lock(&self.seen);
        let mut problems = Vec::new();
        if are_damaged {
            problems.push(TABLES_DAMAGED.to_owned());
        }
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
pub(crate) fn fault_of<'a>(all: &'a [Generation], projection: &str) -> Option<&'a TableFault> {
    match active(all, projection) {
        Some(active) => active.fault.as_ref(),
        None => all.iter().filter(|one| one.projection == projection).find_map(|one| one.fault.as_ref()),
    }
}
