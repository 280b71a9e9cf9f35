//! Administration of projections: their state, rebuilds, switches, rollbacks, skipped events. Checks permissions
//! itself, even if a route has checked them before.

use crate::{
    codes::{self, ErrorCode},
    projector::Projector,
    report::state_of,
    status::ProjectionState,
    targets::{self, BUILD, REBUILD, REPAIR, ROLLBACK, SWITCH, newest_operation, previously_active},
};
use charter_commands::{Code, SkipEvent};
use charter_engine::{CommandError, OperationError, Request, RequestMeta, with_timeout};
use charter_events::{CorePermission, Offset, Scope, UserId};
use charter_policy::{AccessControl as _, AccessError, Caller};
use charter_store::{Generation, Operation, OperationState, StoreError, causes};
use charter_tables::Projection;

/// Why a request about a projection failed.
#[derive(Debug, thiserror::Error)]
pub enum ProjectionError {
    /// There is no projection with this name (404).
    #[error("there is no projection `{name}`, only `{known}`")]
    Unknown {
        name: String,
        /// The names of all projections.
        known: String,
    },
    /// The caller lacks the permission (403).
    #[error(transparent)]
    Access(#[from] AccessError),
    /// An operation on the projection is running (409).
    #[error("operation `{id}` is working on this projection: wait for it, or cancel it")]
    Running {
        /// The running operation.
        id: uuid::Uuid,
    },
    /// No generation waits to be activated (409).
    #[error("there is no generation to switch to: a rebuild with `hold` creates one")]
    NothingToSwitchTo,
    /// No earlier generation of this version is stored (409).
    #[error("there is no earlier generation of this version")]
    NothingToRollBackTo,
    /// The store refuses to drop the tables, for example because a view depends on them (409).
    #[error("the kept tables can't be dropped: {0}")]
    TablesInUse(String),
    /// The log has no such event (422).
    #[error("the log has no event at offset {offset}: it ends at {head}")]
    UnknownOffset {
        /// The requested offset.
        offset: u64,
        /// The offset of the last event.
        head: Offset,
    },
    /// The projection did not stop at this event (409).
    #[error("projection `{projection}` did not stop at offset {offset}")]
    NotStoppedThere {
        projection: String,
        /// The requested offset.
        offset: Offset,
    },
    /// Skipping an event requires a reason (422).
    #[error("give a reason for skipping the event")]
    ReasonRequired,
    /// The operation could not be started or read.
    #[error(transparent)]
    Operation(#[from] OperationError),
    #[error(transparent)]
    Command(#[from] CommandError),
}

impl ProjectionError {
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::Unknown { .. } => Code::NotFound.error_code(),
            Self::Access(_) => Code::Forbidden.error_code(),
            Self::Running { .. } => codes::REBUILD_RUNNING,
            Self::NothingToSwitchTo => codes::NOTHING_TO_SWITCH_TO,
            Self::NothingToRollBackTo => codes::NOTHING_TO_ROLL_BACK_TO,
            Self::TablesInUse(_) => Code::InUse.error_code(),
            Self::UnknownOffset { .. } => codes::UNKNOWN_OFFSET,
            Self::NotStoppedThere { .. } => codes::NOT_STOPPED_THERE,
            Self::ReasonRequired => codes::REASON_REQUIRED,
            Self::Operation(error) => error.error_code(),
            Self::Command(error) => error.error_code(),
        }
    }
}

impl From<StoreError> for ProjectionError {
    fn from(error: StoreError) -> Self {
        Self::Operation(error.into())
    }
}

/// An operation on a projection excludes all others on it.
fn as_running_error(error: OperationError) -> ProjectionError {
    match error {
        OperationError::Running { id } => ProjectionError::Running { id },
        error => error.into(),
    }
}

/// What happens to a new generation once it is built.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnBuilt {
    /// It is activated if its rows equal those of the active generation.
    Switch,
    /// It is activated even if its rows differ, because those of the active generation may be wrong.
    ForceSwitch,
    /// It waits for a switch, if its rows equal those of the active generation.
    Hold,
}

impl Projector {
    /// Returns what is wrong with the projections' tables, as texts for people. Decisions are not affected.
    pub fn degraded(&self) -> Vec<String> {
        let mut problems = self.tables.problems(&self.config.projections, self.store.are_tables_damaged());
        let specs = self.config.projections.iter().map(|projection| projection.spec());
        for spec in specs.filter(|spec| self.lacks_tables(spec)) {
            problems.push(format!("the tables of projection `{}` are not built yet", spec.name));
        }
        problems
    }

    /// Returns the state of every projection that this server knows.
    ///
    /// # Errors
    /// [`ProjectionError::Operation`] if the store does not answer, or supports no tables.
    pub async fn projections(&self) -> Result<Vec<ProjectionState>, ProjectionError> {
        let (generations, operations) = self.generations_and_operations().await?;
        let all = self.config.projections.iter();
        Ok(all.map(|projection| state_of(self, *projection, &generations, &operations)).collect())
    }

    /// Returns the state of one projection.
    ///
    /// # Errors
    /// [`ProjectionError::Unknown`], and those of [`Projector::projections`].
    pub async fn projection(&self, name: &str) -> Result<ProjectionState, ProjectionError> {
        let projection = self.known_projection(name)?;
        let (generations, operations) = self.generations_and_operations().await?;
        Ok(state_of(self, projection, &generations, &operations))
    }

    /// Starts to rebuild a projection, beside its active tables.
    ///
    /// # Errors
    /// [`ProjectionError::Unknown`], [`ProjectionError::Access`], [`ProjectionError::Running`], and those of
    /// [`Projector::projections`].
    pub async fn rebuild(
        &self,
        name: &str,
        on_built: OnBuilt,
        caller: &Caller,
    ) -> Result<Operation, ProjectionError> {
        let projection = self.require_rebuild(name, caller)?;
        let kind = match on_built {
            OnBuilt::Switch => REBUILD,
            OnBuilt::ForceSwitch => REPAIR,
            OnBuilt::Hold => BUILD,
        };
        self.begin_build(projection, kind, user_of(caller)).await.map_err(as_running_error)
    }

    /// Activates the generation that was built and held.
    ///
    /// # Errors
    /// [`ProjectionError::NothingToSwitchTo`], and those of [`Projector::rebuild`].
    pub async fn switch(&self, name: &str, caller: &Caller) -> Result<Operation, ProjectionError> {
        let spec = self.require_rebuild(name, caller)?.spec();
        let (generations, operations) = self.generations_and_operations().await?;
        let held = |last: &&Operation| {
            (last.kind == BUILD && last.state == OperationState::Done) || last.kind == SWITCH
        };
        let number = newest_operation(&operations, spec.name)
            .filter(held)
            .and_then(targets::generation_of)
            .and_then(|(_, number)| targets::generation(&generations, spec.name, number))
            .filter(|one| !one.active && one.version == spec.version)
            .map(|one| one.number)
            .ok_or(ProjectionError::NothingToSwitchTo)?;
        self.begin_operation_on(spec.name, SWITCH, number, user_of(caller)).await.map_err(as_running_error)
    }

    /// Activates the previous generation again, once it has caught up.
    ///
    /// # Errors
    /// [`ProjectionError::NothingToRollBackTo`], and those of [`Projector::rebuild`].
    pub async fn roll_back(&self, name: &str, caller: &Caller) -> Result<Operation, ProjectionError> {
        let spec = self.require_rebuild(name, caller)?.spec();
        let (generations, operations) = self.generations_and_operations().await?;
        let number = previously_active(&generations, &operations, spec.name)
            .filter(|one| one.version == spec.version)
            .map(|one| one.number)
            .ok_or(ProjectionError::NothingToRollBackTo)?;
        self.begin_operation_on(spec.name, ROLLBACK, number, user_of(caller)).await.map_err(as_running_error)
    }

    /// Drops the tables that were in use before the last rebuild, if they are still kept. No rollback is possible then.
    ///
    /// # Errors
    /// [`ProjectionError::TablesInUse`], and those of [`Projector::rebuild`].
    pub async fn drop_kept(&self, name: &str, caller: &Caller) -> Result<(), ProjectionError> {
        let spec = self.require_rebuild(name, caller)?.spec();
        let (generations, operations) = self.generations_and_operations().await?;
        if let Some(last) = newest_operation(&operations, spec.name)
            && last.state == OperationState::Running
        {
            return Err(ProjectionError::Running { id: last.id });
        }
        let Some(kept) = previously_active(&generations, &operations, spec.name) else { return Ok(()) };
        match self.store.drop_generation(spec.name, kept.number).await {
            Err(StoreError::Refused(why)) => return Err(ProjectionError::TablesInUse(why)),
            dropped => dropped?,
        }
        self.operations.changed.notify_one();
        Ok(())
    }

    /// Skips the event that a projection stopped at. The reason is recorded.
    ///
    /// # Errors
    /// [`ProjectionError::UnknownOffset`], [`ProjectionError::NotStoppedThere`], [`ProjectionError::ReasonRequired`],
    /// [`ProjectionError::Command`], and those of [`Projector::rebuild`].
    pub async fn skip_event(
        &self,
        name: &str,
        offset: u64,
        caller: &Caller,
        meta: RequestMeta,
    ) -> Result<Offset, ProjectionError> {
        let spec = self.require_rebuild(name, caller)?.spec();
        let head = self.engine.head().offset;
        let at = Offset::new(offset).filter(|at| *at > Offset::ZERO && *at <= head);
        let at = at.ok_or(ProjectionError::UnknownOffset { offset, head })?;
        if meta.reason.as_ref().is_none_or(|reason| reason.trim().is_empty()) {
            return Err(ProjectionError::ReasonRequired);
        }
        let projection = spec.name.parse().map_err(|_| self.unknown_projection(name))?;
        if !self.engine.policy().is_skipped(spec.name, at) {
            let (generations, _) = self.generations_and_operations().await?;
            let stopped = |one: &Generation| one.fault.as_ref().is_some_and(|fault| fault.offset == at);
            if !generations.iter().any(|one| one.projection == spec.name && stopped(one)) {
                return Err(ProjectionError::NotStoppedThere {
                    projection: spec.name.to_owned(),
                    offset: at,
                });
            }
        }
        let command = SkipEvent { projection, offset: at };
        let receipt = self.engine.submit(Request::new(caller.clone(), command.into(), meta)).await?;
        self.operations.changed.notify_one();
        Ok(receipt.last)
    }

    fn known_projection(&self, name: &str) -> Result<&'static dyn Projection, ProjectionError> {
        let all = &self.config.projections;
        let found = all.iter().find(|projection| projection.spec().name == name).copied();
        found.ok_or_else(|| self.unknown_projection(name))
    }

    fn unknown_projection(&self, name: &str) -> ProjectionError {
        let all: Vec<_> = self.config.projections.iter().map(|one| one.spec().name).collect();
        ProjectionError::Unknown { name: name.to_owned(), known: all.join("`, `") }
    }

    fn require_rebuild(
        &self,
        name: &str,
        caller: &Caller,
    ) -> Result<&'static dyn Projection, ProjectionError> {
        let key = CorePermission::ProjectionRebuild.key();
        self.engine.policy().at(self.engine.now()).require(caller, key, Scope::Global)?;
        self.known_projection(name)
    }

    async fn generations_and_operations(&self) -> Result<(Vec<Generation>, Vec<Operation>), ProjectionError> {
        let generations = self.store.generations();
        let generations =
            with_timeout(self.engine.config().store_wait, "reading the state of the tables", generations)
                .await?;
        Ok((generations, self.operations.list().await?))
    }
}

impl Projector {
    /// Creates a generation, and starts the operation that builds it.
    pub(crate) async fn begin_build(
        &self,
        projection: &'static dyn Projection,
        kind: &str,
        requested_by: Option<UserId>,
    ) -> Result<Operation, OperationError> {
        let spec = projection.spec();
        // Checked first, so that a refused request creates no tables.
        let last = self.store.operations().await?;
        let running =
            targets::newest_operation(&last, spec.name).filter(|last| last.state == OperationState::Running);
        if let Some(running) = running {
            return Err(OperationError::Running { id: running.id });
        }
        let number = self.store.create_generation(spec, self.engine.time()).await?;
        let started = self.begin_operation_on(spec.name, kind, number, requested_by).await;
        let unneeded = match &started {
            Err(_) => vec![number],
            Ok(_) => {
                let all = self.store.generations().await?;
                let operations = self.store.operations().await?;
                targets::abandoned(&all, &operations, spec)
            }
        };
        let unneeded = unneeded.into_iter().filter(|one| started.is_err() || *one != number);
        for number in unneeded {
            if let Err(error) = self.store.drop_generation(spec.name, number).await {
                let projection = spec.name;
                tracing::warn!(projection, number, error = %causes(&error), "unneeded tables can't be removed");
            }
        }
        started
    }

    /// Starts an operation on a generation, unless one on its projection is running.
    pub(crate) async fn begin_operation_on(
        &self,
        name: &str,
        kind: &str,
        number: u32,
        requested_by: Option<UserId>,
    ) -> Result<Operation, OperationError> {
        let same = |other: &Operation| {
            targets::generation_of(other).is_some_and(|(projection, _)| projection == name)
        };
        self.operations.begin_unless(kind, &targets::target(name, number), requested_by, same).await
    }
}

/// Returns the user who makes the request, if it is a user.
const fn user_of(caller: &Caller) -> Option<UserId> {
    match caller {
        Caller::User { id, .. } | Caller::ActingFor { user: id, .. } => Some(*id),
        Caller::Module(_) | Caller::System => None,
    }
}
