//! What the runner remembers between its rounds: the step of each build, and the replays that are running.

use crate::{batch_group::GroupMember, progress::Estimator};
use charter_engine::{CommandError, LoadError, State};
use charter_events::{Hash, Offset};
use charter_store::{Checkpoint, StoreError};
use charter_tables::RowsDigest;
use std::{sync::Arc, time::Instant};
use tokio_util::task::AbortOnDropHandle;

pub(crate) type Digests = Result<Vec<(Checkpoint, RowsDigest)>, StoreError>;

/// The current step of an operation on a generation.
#[derive(Default)]
pub(crate) enum Phase {
    /// Its tables are being filled.
    #[default]
    Filling,
    /// Its rows are being compared with those of the active generation.
    Comparing(AbortOnDropHandle<Digests>),
    /// Its remaining indexes are created as soon as there is a free slot.
    Compared,
    /// Its remaining indexes are being created. It is paused meanwhile.
    Indexing(AbortOnDropHandle<Result<(), StoreError>>),
    /// It is activated as soon as it has caught up, and no older server reads the active generation.
    ReadyToSwitch,
    /// It is active, and that is being recorded.
    Recording(AbortOnDropHandle<Result<(), CommandError>>),
}

impl Phase {
    /// Whether the generation follows the log during this step.
    pub(crate) const fn follows_log(&self) -> bool {
        !matches!(self, Self::Indexing(_))
    }
}

/// The result of comparing a generation with the active one.
#[derive(Clone, Copy)]
pub(crate) struct Comparison {
    pub(crate) up_to: Offset,
    pub(crate) digest: Hash,
    /// Whether its rows differ from those of the active generation.
    pub(crate) differed: bool,
}

/// The progress of an operation on a generation.
#[derive(Default)]
pub(crate) struct Build {
    pub(crate) phase: Phase,
    pub(crate) comparison: Option<Comparison>,
    pub(crate) attempts: u32,
    pub(crate) reported_at: Option<Instant>,
    /// The step that was last reported.
    pub(crate) step: String,
    pub(crate) estimator: Estimator,
    /// How often the operation could not continue.
    pub(crate) failures: u32,
    /// The operation does not continue before this time.
    pub(crate) retry_at: Option<Instant>,
}

/// A state that is being replayed.
pub(crate) struct Replay {
    pub(crate) at: Checkpoint,
    pub(crate) task: AbortOnDropHandle<Result<Arc<State>, LoadError>>,
}

/// The result of looking for the state at a checkpoint.
pub(crate) enum StateLookup {
    Ready(Arc<State>),
    /// It is being replayed, or this server has not seen yet what another one committed.
    Pending,
    /// The log has no such event.
    OtherHistory,
}

/// A generation that advances although it has stopped.
pub(crate) struct SecondAttempt {
    pub(crate) member: GroupMember,
    /// Whether it was in a group. It leaves that if it stops again.
    pub(crate) has_begun: bool,
}
