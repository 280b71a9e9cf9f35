//! Decides what to do, from the generations and operations in the store. They are read again regularly, and after every
//! unexpected result. The runner's own state only avoids reading and folding the log again: nothing is lost with it.

use crate::{
    batch_group::{BatchGroup, GroupMember, RunnerError},
    projector::Projector,
    releases::OlderServers,
    report::record_metrics,
    targets::{self, active, generation, newest_operation},
    work_in_progress::{Build, Phase, Replay, SecondAttempt, StateLookup},
};
use charter_engine::{NotReady, OperationError, State, with_timeout};
use charter_store::{
    Checkpoint, Generation, Leadership, Operation, OperationState, StoreError, Task, background, causes,
};
use charter_tables::Projection;
use std::{
    collections::{BTreeMap, HashMap, VecDeque},
    sync::Arc,
    time::Instant,
};
use tokio::sync::Semaphore;
use uuid::Uuid;

/// How many tasks on whole tables run beside the groups at the same time. The database has connections for those, one
/// more that updates the tables, and one that stores the progress.
const BACKGROUND_TASKS_MAX: usize = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    More,
    /// There is nothing to do until something happens.
    Idle,
    Unsupported,
}

/// Schedules projection batches and rebuilds.
pub(crate) struct ProjectionRunner {
    pub(crate) projector: Arc<Projector>,
    lead: Option<Box<dyn Leadership>>,
    /// The task that this server leads, or tries to lead.
    task: Task,
    pub(crate) older_servers: OlderServers,
    pub(crate) refreshed_at: Option<Instant>,
    pub(crate) generations: Vec<Generation>,
    pub(crate) operations: Vec<Operation>,
    pub(crate) groups: Vec<BatchGroup>,
    pub(crate) recent_states: VecDeque<Arc<State>>,
    pub(crate) builds: HashMap<Uuid, Build>,
    pub(crate) replays: Vec<Replay>,
    /// Limits the tasks on whole tables.
    pub(crate) task_slots: Arc<Semaphore>,
    /// What can't continue for now, and why.
    pub(crate) problems: BTreeMap<String, String>,
    /// `None` until the first round as the leader.
    pub(crate) second_attempts: Option<Vec<SecondAttempt>>,
}

impl ProjectionRunner {
    pub(crate) fn new(projector: Arc<Projector>) -> Self {
        Self {
            projector,
            lead: None,
            task: Task::Tables,
            older_servers: OlderServers::default(),
            refreshed_at: None,
            generations: Vec::new(),
            operations: Vec::new(),
            groups: Vec::new(),
            recent_states: VecDeque::new(),
            builds: HashMap::new(),
            replays: Vec::new(),
            task_slots: Arc::new(Semaphore::new(BACKGROUND_TASKS_MAX)),
            problems: BTreeMap::new(),
            second_attempts: None,
        }
    }

    /// Makes the next round read the store again.
    pub(crate) fn request_refresh(&mut self) {
        self.refreshed_at = None;
    }

    /// Returns a projection, unless this build lacks it or an older server updates it.
    pub(crate) fn projection(&self, name: &str) -> Option<&'static dyn Projection> {
        let found =
            self.projector.config.projections.iter().find(|projection| projection.spec().name == name);
        found.copied().filter(|projection| !self.older_servers.update(projection.spec()))
    }

    /// Whether the servers of this release read a generation that this runner updates.
    pub(crate) fn is_read(&self, projection: &str, number: u32) -> bool {
        self.projection(projection)
            .and_then(|projection| Generation::readable(&self.generations, projection.spec()))
            .is_some_and(|read| read.number == number)
    }

    /// Runs one round: advances every group by at most one batch, and every operation by at most one step.
    pub(crate) async fn run_round(&mut self) -> Result<Progress, RunnerError> {
        let every = self.projector.config.tables_poll_every;
        if self.refreshed_at.is_none_or(|refreshed_at| refreshed_at.elapsed() >= every)
            && !self.refresh().await?
        {
            return Ok(Progress::Unsupported);
        }
        if self.lead.is_none() {
            return Ok(Progress::Idle);
        }
        let goal = self.projector.engine.state();
        let behind = self.advance_groups(&goal).await?;
        self.merge_groups();
        for operation in self.operations.clone() {
            if operation.state == OperationState::Running && self.is_retry_due(operation.id) {
                match self.advance(&operation, &goal).await {
                    Ok(()) => self.clear_problem(&operation.id.to_string()),
                    // It must not delay the others.
                    Err(error) => self.handle_failure(&operation, &error).await,
                }
            }
        }
        Ok(if behind || self.refreshed_at.is_none() { Progress::More } else { Progress::Idle })
    }

    /// Reads everything from the store, and takes the leadership if no server has it. Returns whether the store
    /// supports tables.
    async fn refresh(&mut self) -> Result<bool, RunnerError> {
        let projector = Arc::clone(&self.projector);
        // In this order, because an operation is started after its generation was created.
        self.operations = match projector.operations.list().await {
            Ok(operations) => operations,
            Err(OperationError::Store(error)) => return Err(error.into()),
            Err(_) => return Ok(false),
        };
        let generations = projector.store.generations();
        let generations = with_timeout(
            projector.engine.config().store_wait,
            "reading the state of the tables",
            generations,
        );
        self.generations = match generations.await {
            Err(StoreError::Refused(_)) => return Ok(false),
            generations => generations?,
        };
        self.older_servers = projector.known_older_servers();
        if !self.older_servers.is_empty() {
            // Read the leases again, because no server updates the shared tables once the last older server has left.
            self.older_servers = projector.read_older_servers().await?;
        }
        projector.review_readiness(&self.older_servers, &self.generations, &self.operations);
        let leads = self.ensure_leadership().await;
        projector.record_generations(&self.generations);
        record_metrics(&projector, &self.generations, leads);
        self.refreshed_at = Some(Instant::now());
        if leads {
            self.prepare().await?;
        } else {
            self.drop_state();
        }
        Ok(true)
    }

    /// Whether this server leads. One of several that no longer agrees with the log leaves the tables to the others.
    async fn ensure_leadership(&mut self) -> bool {
        let engine = &self.projector.engine;
        let differs = matches!(
            engine.readiness().not_ready,
            Some(NotReady::Damaged { .. } | NotReady::EventsLost { .. })
        );
        let task = self.older_servers.task_for(&self.projector.config);
        if std::mem::replace(&mut self.task, task) != task {
            self.lead = None;
            self.second_attempts = None;
        }
        // A command on the host would leave an unfinished build behind, which blocks the older servers' rebuilds.
        let is_guest = task != Task::Tables && !engine.config().answers_checks;
        if is_guest || (differs && engine.config().follow_every.is_some()) {
            self.lead = None;
            return false;
        }
        engine.ensure_leadership(task, &mut self.lead).await
    }

    /// Handles what was found, and puts every generation that must advance into a group.
    async fn prepare(&mut self) -> Result<(), RunnerError> {
        if self.discard_other_histories().await? {
            // The next refresh shows what is left.
            return Ok(());
        }
        let changed = self.review_second_attempts().await?
            | self.resume_after_skipped_events().await?
            | self.resume_switched_operations().await?;
        if changed | self.begin_due_builds().await? {
            self.refreshed_at = None;
        }
        self.assign_groups().await
    }

    /// Drops all state, because another server leads.
    fn drop_state(&mut self) {
        self.groups.clear();
        self.builds.clear();
        self.recent_states.clear();
        self.replays.clear();
        self.second_attempts = None;
        self.problems.clear();
        self.projector.tables.record_problems(&self.problems);
    }

    /// Records that something can't continue for now.
    pub(crate) fn record_problem(&mut self, what: String, problem: String) {
        if self.problems.get(&what) != Some(&problem) {
            tracing::warn!("{problem}");
            self.problems.insert(what, problem);
            self.projector.tables.record_problems(&self.problems);
        }
    }

    /// Records that something continues again, or has ended.
    pub(crate) fn clear_problem(&mut self, what: &str) {
        if self.problems.remove(what).is_some() {
            self.projector.tables.record_problems(&self.problems);
        }
    }

    /// Continues generations that stopped at an event which is now skipped, and the operations that build them.
    async fn resume_after_skipped_events(&mut self) -> Result<bool, RunnerError> {
        let policy = self.projector.engine.policy();
        let mut changed = false;
        for one in &self.generations {
            let Some(projection) = self.projection(&one.projection) else { continue };
            let Some(fault) =
                one.fault.as_ref().filter(|fault| policy.is_skipped(&one.projection, fault.offset))
            else {
                continue;
            };
            let name = &one.projection;
            let number = one.number;
            tracing::info!(projection = name, generation = number, offset = %fault.offset, "an event is skipped");
            self.projector.store.set_fault(GroupMember { projection, number }.target(), None).await?;
            let builder = newest_operation(&self.operations, name);
            if let Some(builder) = builder.filter(|last| targets::generation_of(last) == Some((name, number)))
            {
                let from = OperationState::Cancelled;
                let to = OperationState::Running;
                self.projector
                    .store
                    .change_operation_state(builder.id, from, to, self.projector.engine.time())
                    .await?;
            }
            changed = true;
        }
        Ok(changed)
    }

    /// An operation that was cancelled during its switch is already past it, so it is completed.
    async fn resume_switched_operations(&mut self) -> Result<bool, RunnerError> {
        let mut changed = false;
        for projection in &self.projector.config.projections {
            let name = projection.spec().name;
            let Some(last) = newest_operation(&self.operations, name) else { continue };
            let read = active(&self.generations, name).map(|active| (name, active.number));
            if last.state == OperationState::Cancelled && targets::generation_of(last) == read {
                let from = OperationState::Cancelled;
                let to = OperationState::Running;
                changed |= self
                    .projector
                    .store
                    .change_operation_state(last.id, from, to, self.projector.engine.time())
                    .await?;
            }
        }
        Ok(changed)
    }

    /// Builds tables of which there are none yet, or only of an earlier version, without a request.
    async fn begin_due_builds(&mut self) -> Result<bool, RunnerError> {
        let mut started = false;
        for projection in self.projector.config.projections.clone() {
            let spec = projection.spec();
            let is_due = |version| targets::is_due(&self.generations, &self.operations, spec.name, version);
            // Older servers build their tables first, because a projection has only one operation at a time.
            if is_due(spec.version) && !self.older_servers.versions_of(spec.name).any(is_due) {
                let begin = self.projector.begin_build(projection, targets::REBUILD, None).await;
                started |= match begin {
                    Ok(_) => true,
                    // Another server was faster.
                    Err(OperationError::Running { .. }) => true,
                    Err(OperationError::Store(error)) => return Err(error.into()),
                    Err(error) => {
                        tracing::warn!(%error, projection = spec.name, "a due rebuild can't be started");
                        false
                    }
                };
            }
        }
        Ok(started)
    }

    /// Returns the generations that must advance: those that are read, and those that an operation builds.
    fn members_to_advance(&mut self) -> Vec<(GroupMember, Checkpoint)> {
        let operations = &self.operations;
        let runs = |id: &Uuid| operations.iter().any(|o| o.id == *id && o.state == OperationState::Running);
        self.builds.retain(|id, _| runs(id));
        for operation in operations.iter().filter(|operation| runs(&operation.id)) {
            if targets::generation_of(operation).is_some() {
                self.builds.entry(operation.id).or_default();
            }
        }
        let worked_on = |one: &Generation| {
            operations.iter().any(|operation| {
                targets::generation_of(operation) == Some((one.projection.as_str(), one.number))
                    && self.builds.get(&operation.id).is_some_and(|build| build.phase.follows_log())
            })
        };
        let is_read = |one: &Generation| self.is_read(&one.projection, one.number);
        let moves = |one: &&Generation| {
            (one.fault.is_none() || self.has_second_attempt(one)) && (is_read(one) || worked_on(one))
        };
        let to_advance = self.generations.iter().filter(moves).filter_map(|one| {
            let projection = self.projection(&one.projection)?;
            let member = GroupMember { projection, number: one.number };
            (projection.spec().version == one.version).then_some((member, one.checkpoint, is_read(one)))
        });
        // The generations that are read come first.
        let mut to_advance: Vec<_> = to_advance.collect();
        to_advance.sort_by_key(|(_, _, is_read)| !is_read);
        to_advance.into_iter().map(|(member, checkpoint, _)| (member, checkpoint)).collect()
    }

    /// Puts every generation that must advance into a group at its checkpoint.
    async fn assign_groups(&mut self) -> Result<(), RunnerError> {
        let to_advance = self.members_to_advance();
        for group in &mut self.groups {
            let at = group.checkpoint();
            let stays = |member: &GroupMember| {
                to_advance.iter().any(|(one, from)| {
                    *from == at && one.matches(member.projection.spec().name, member.number)
                })
            };
            group.members.retain(stays);
        }
        self.retain_replays(|at| to_advance.iter().any(|(_, from)| *from == at));
        for (member, from) in to_advance {
            if self.group_of(member.projection.spec().name, member.number).is_none() {
                self.join_group(member, from).await?;
            }
        }
        self.remove_empty_groups();
        if self.builds.is_empty() && !self.recent_states.is_empty() {
            background::discard(std::mem::take(&mut self.recent_states));
        }
        Ok(())
    }

    /// Puts a generation into a group as soon as the state at its checkpoint is available.
    async fn join_group(&mut self, member: GroupMember, from: Checkpoint) -> Result<(), RunnerError> {
        if let Some(group) = self.groups.iter_mut().find(|l| l.accepts_members() && l.checkpoint() == from) {
            group.members.push(member);
            self.record_joined(member);
            return Ok(());
        }
        let name = member.projection.spec().name;
        let number = member.number;
        let what = targets::target(name, number);
        match self.state_at(from).await {
            Ok(StateLookup::Ready(state)) => {
                self.clear_problem(&what);
                self.groups.push(BatchGroup::new(state, vec![member]));
                self.record_joined(member);
            }
            Ok(StateLookup::Pending) => {}
            Ok(StateLookup::OtherHistory) => self.discard_generation(name, number, from.offset).await?,
            // The others continue meanwhile. The next refresh starts the replay again.
            Err(error) => {
                let problem =
                    format!("tables `{what}` can't continue from offset {}: {}", from.offset, causes(&error));
                self.record_problem(what, problem);
            }
        }
        Ok(())
    }

    pub(crate) fn generation(&self, projection: &str, number: u32) -> Option<&Generation> {
        generation(&self.generations, projection, number)
    }

    pub(crate) fn set_phase(&mut self, id: Uuid, phase: Phase) {
        self.builds.entry(id).or_default().phase = phase;
    }
}
