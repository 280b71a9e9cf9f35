//! The public interface of a follower: starting, checking permissions, waiting for a version, status and shutdown.

use crate::{
    api::Api,
    config::FollowerConfig,
    error::{FollowerError, StaleError, VersionWaitError},
    follow, head_check,
    replica::{Replica, State},
    snapshots,
    status::Status,
};
use charter_events::{ObjectType, Offset, PermissionKey, Scope, StoredEvent, Timestamp, UserId};
use charter_policy::{
    AccessControl, AccessError, AllowedObjects, Caller, ContainerFilter, Decision, DecisionInParent,
    EffectiveEntry, FilterError, FilterQuery, FilterReader, ListFilter, ObjectInParent, Page, Policy,
    StaleData, Staleness,
};
use charter_store::chain;
use std::{
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use tokio::{
    sync::{broadcast, watch},
    task::JoinHandle,
};
use tokio_util::sync::{CancellationToken, DropGuard};

/// A policy in this process that is kept up to date. Clones share it. Following ends when the last clone is dropped.
#[derive(Clone)]
pub struct Follower {
    replica: Arc<Replica>,
    running: Arc<Running>,
}

struct Running {
    stop: CancellationToken,
    tasks: Mutex<Vec<JoinHandle<()>>>,
    _stop_on_drop: DropGuard,
}

impl std::fmt::Debug for Follower {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Follower").field("version", &self.replica.version()).finish_non_exhaustive()
    }
}

impl Follower {
    /// Starts a follower. It loads its newest snapshot if the server's log still contains that version, reads and
    /// verifies all later events, and follows the log from there. Needs a tokio runtime with time and I/O.
    ///
    /// # Errors
    /// [`FollowerError`] for an invalid address or token, an unreachable server, or a log that can't be applied. After
    /// the start, errors are reported in [`Follower::status`] instead, and all but a permanent stop are retried.
    pub async fn start(config: FollowerConfig) -> Result<Self, FollowerError> {
        let api = Api::new(&config)?;
        let head = api.head(config.request_timeout).await?.head;
        let snapshot = match &config.snapshot_dir {
            None => None,
            Some(folder) => snapshots::newest(folder, &api, head).await?,
        };
        let (policy, at) = snapshot.unwrap_or_else(|| (Policy::new(), chain::empty(head.log_id)));
        let last_snapshot = snapshots::LastSnapshot::new(at.offset);
        tracing::info!(server = api.server, from = %at.offset, to = %head.offset, "the log was read");
        let replica = Arc::new(Replica::new(api, config, policy, at));
        replica.check(replica.config.request_timeout).await?;
        if replica.freshness.age() > replica.config.check_every {
            // Reading the log took so long that there may be new events.
            replica.check(replica.config.request_timeout).await?;
        }
        let stop = CancellationToken::new();
        let mut tasks = vec![tokio::spawn({
            let replica = Arc::clone(&replica);
            let stop = stop.clone();
            async move {
                let metrics = head_check::record_metrics(&replica);
                tokio::select! {
                    () = stop.cancelled() => {}
                    // Metrics are recorded after a permanent stop too.
                    ((), ()) = async { tokio::join!(follow::run(&replica), metrics) } => {}
                }
            }
        })];
        if replica.config.snapshot_dir.is_some() {
            tasks.push(tokio::spawn(snapshots::write_periodically(
                Arc::clone(&replica),
                last_snapshot,
                stop.clone(),
            )));
        }
        let running = Running { _stop_on_drop: stop.clone().drop_guard(), stop, tasks: Mutex::new(tasks) };
        Ok(Self { replica, running: Arc::new(running) })
    }

    /// Returns the current policy if it is recent enough for decisions. A request should take it once and use it
    /// throughout: it never changes.
    ///
    /// # Errors
    /// [`StaleError`] if the server has not confirmed the state for longer than [`FollowerConfig::stale_max`], or if
    /// the follower has stopped. Refuse the request then. The policy can answer anything, so this also fails while any
    /// data of a synchronized application is stale. The other methods fail only for a question about that data.
    pub fn fresh_policy(&self) -> Result<Arc<Policy>, StaleError> {
        self.context_unless(|staleness, _| staleness.all().first()).map(|context| context.policy)
    }

    /// Returns what a question is evaluated with, unless `find` names stale data on which the question depends.
    fn context_unless(
        &self,
        find: impl for<'s> FnOnce(&'s Staleness, &CheckContext) -> Option<&'s StaleData>,
    ) -> Result<CheckContext, StaleError> {
        // The reports are loaded first, so that the state has every event from before them.
        let reports = self.replica.sync_reports.load();
        let state = self.replica.fresh_state()?;
        let context = CheckContext { now: evaluation_time(&state), policy: Arc::clone(&state.policy) };
        match find(&context.policy.staleness(&reports, context.now), &context) {
            Some(stale) => Err(StaleError::Sync(Box::new(stale.clone()))),
            None => Ok(context),
        }
    }

    fn context_of_checks(&self, user: Option<UserId>, scopes: &[Scope]) -> Result<CheckContext, StaleError> {
        self.context_unless(|staleness, context| {
            scopes.iter().find_map(|scope| staleness.of_check(&context.policy, user, *scope))
        })
    }

    fn context_of_list(
        &self,
        user: Option<UserId>,
        of: &str,
        within: Scope,
    ) -> Result<CheckContext, StaleError> {
        self.context_unless(|staleness, context| {
            staleness.of_list(&context.policy, user, of, within, context.now)
        })
    }

    fn policy_for_filter(&self, query: &FilterQuery<'_>) -> Result<Arc<Policy>, FilterError> {
        let within = query.within.map_or(Scope::Global, Scope::Object);
        let context = self.context_of_list(Some(query.user), query.object_type, within);
        context.map(|it| it.policy).map_err(|error| FilterError::Unavailable(error.to_string()))
    }

    /// Returns the current policy, however old it is. Use it for display; use [`Follower::fresh_policy`] for decisions.
    pub fn policy(&self) -> Arc<Policy> {
        Arc::clone(&self.replica.state().policy)
    }

    /// Returns the version of the current policy.
    pub fn version(&self) -> Offset {
        self.replica.version()
    }

    /// Waits until the policy has reached a version, such as the `Policy-Version` header of a response, and returns it.
    /// Missing events are requested from the server at once. The policy may still be too old: for a decision, call
    /// [`Follower::fresh_policy`] afterwards, which has this version or a later one.
    ///
    /// # Errors
    /// [`VersionWaitError`] if `wait` has passed, or if the follower stopped before the version.
    pub async fn wait_for_version(
        &self,
        version: Offset,
        wait: Duration,
    ) -> Result<Arc<Policy>, VersionWaitError> {
        self.replica.wait_for_version(version, wait).await
    }

    /// Checks a permission at the current version, which the decision names. Unknown users, permissions and objects are
    /// denied.
    ///
    /// # Errors
    /// [`StaleError`]: refuse the request then.
    pub fn check(
        &self,
        user: UserId,
        permission: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Result<Decision, StaleError> {
        self.context_of_checks(Some(user), &[scope]).map(|it| it.policy.check(user, permission, scope, now))
    }

    /// Checks a permission on an object that need not be registered, as [`Policy::check_with_parent`] does.
    ///
    /// # Errors
    /// [`StaleError`]: refuse the request then.
    pub fn check_with_parent(
        &self,
        user: UserId,
        permission: &PermissionKey,
        object: &ObjectInParent,
        now: Timestamp,
    ) -> Result<DecisionInParent, StaleError> {
        let context = self.context_unless(|staleness, CheckContext { policy, .. }| {
            let mut places = policy.registered_as(object).into_iter().chain([object.parent]);
            places.find_map(|place| staleness.of_check(policy, Some(user), Scope::Object(place)))
        })?;
        Ok(context.policy.check_with_parent(user, permission, object, now))
    }

    /// Returns the condition that selects the objects on which a user has a permission, for your own database. It has
    /// external ids, and is of the current version.
    ///
    /// # Errors
    /// [`FilterError`], also if the policy is too old: show no rows then.
    pub fn filter(&self, query: &FilterQuery<'_>, now: Timestamp) -> Result<ListFilter<String>, FilterError> {
        let policy = self.policy_for_filter(query)?;
        let filter = policy.list_filter(query, FilterReader::Unrestricted, now)?;
        Ok(policy.with_external_ids(filter))
    }

    /// Like [`Follower::filter`], which fails if the answer depends on an application's own containers.
    /// [`Policy::container_filter`] explains `parent_types`.
    ///
    /// # Errors
    /// [`FilterError`], also if the policy is too old: show no rows then.
    pub fn container_filter(
        &self,
        query: &FilterQuery<'_>,
        parent_types: Option<&[ObjectType]>,
        now: Timestamp,
    ) -> Result<ContainerFilter<String>, FilterError> {
        let policy = self.policy_for_filter(query)?;
        let filter = policy.container_filter(query, parent_types, FilterReader::Unrestricted, now)?;
        Ok(filter.map_ids(|id| policy.key_or_id(&Caller::System, id)))
    }

    /// Returns the time for evaluations: the system time, but never before the last event, so that a clock that is set
    /// back does not revive an expired grant.
    pub fn now(&self) -> Timestamp {
        evaluation_time(&self.replica.state())
    }

    /// Returns the follower's status.
    pub fn status(&self) -> Status {
        self.replica.status()
    }

    /// Returns a receiver that is notified of each new version, and of a permanent stop.
    pub fn versions(&self) -> watch::Receiver<Offset> {
        self.replica.versions()
    }

    /// Returns a receiver for events from now on, as they are applied. Events of an unfinished command arrive before
    /// its version is visible. A receiver that is thousands of events behind loses some, and gets their number.
    pub fn events(&self) -> broadcast::Receiver<Arc<StoredEvent>> {
        self.replica.events()
    }

    /// Stops following and writes a snapshot. Other clones keep their last state.
    pub async fn shutdown(self) {
        self.running.stop.cancel();
        let tasks = std::mem::take(&mut *self.running.tasks.lock().unwrap_or_else(PoisonError::into_inner));
        for task in tasks {
            if let Err(error) = task.await {
                tracing::error!(%error, "a task of the follower failed");
            }
        }
    }
}

fn evaluation_time(state: &State) -> Timestamp {
    let micros = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros());
    let clock = i64::try_from(micros).ok().and_then(Timestamp::from_micros);
    clock.unwrap_or(Timestamp::MAX).max(state.head.recorded_at)
}

fn unavailable(error: StaleError) -> AccessError {
    AccessError::Unavailable(error.to_string())
}

/// A policy that is recent enough for decisions, and the time of the evaluation.
struct CheckContext {
    policy: Arc<Policy>,
    now: Timestamp,
}

/// Checks at the current version and [`Follower::now`]. For several consistent checks, use one
/// [`Follower::fresh_policy`]. If the policy is too old, each method returns [`AccessError::Unavailable`].
impl AccessControl for Follower {
    fn is_allowed(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<Decision, AccessError> {
        let CheckContext { policy, now } =
            self.context_of_checks(actor.user(), &[scope]).map_err(unavailable)?;
        policy.at(now).is_allowed(actor, permission, scope)
    }

    fn is_allowed_batch(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scopes: &[Scope],
    ) -> Result<Vec<Decision>, AccessError> {
        let CheckContext { policy, now } =
            self.context_of_checks(actor.user(), scopes).map_err(unavailable)?;
        policy.at(now).is_allowed_batch(actor, permission, scopes)
    }

    fn effective(&self, actor: &Caller, scope: Scope) -> Result<Vec<EffectiveEntry>, AccessError> {
        let CheckContext { policy, now } =
            self.context_of_checks(actor.user(), &[scope]).map_err(unavailable)?;
        policy.at(now).effective(actor, scope)
    }

    fn allowed_objects(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        of: &str,
        page: Page,
    ) -> Result<AllowedObjects, AccessError> {
        let CheckContext { policy, now } =
            self.context_of_list(actor.user(), of, Scope::Global).map_err(unavailable)?;
        policy.at(now).allowed_objects(actor, permission, of, page)
    }

    fn require(&self, actor: &Caller, permission: &PermissionKey, scope: Scope) -> Result<(), AccessError> {
        let CheckContext { policy, now } =
            self.context_of_checks(actor.user(), &[scope]).map_err(unavailable)?;
        policy.at(now).require(actor, permission, scope)
    }
}
