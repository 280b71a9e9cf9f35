//! Replays the log to historical versions: once for all callers that need a version, and a few at a time. A replay
//! continues even if no caller waits any longer.

use crate::{
    codes::{self, ErrorCode},
    config::Config,
    state_cache::{ENTRIES_MAX, StateCache},
};
use charter_engine::{
    BlockingPermit, BlockingPool, ClientKey, Engine, Folding, LoadError, QueueFull, Replayed, State, fold_to,
};
use charter_events::{Head, Offset};
use charter_store::{AsOf, StoreError, as_of, background::discard, causes};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// How many replays run at the same time. One caller never has all of them: each takes a processor, and the memory of a
/// whole state.
const CONCURRENT_REPLAYS_MAX: usize = 2;
/// How many replays wait in the queue.
const QUEUED_REPLAYS_MAX: usize = 16;
/// If a cached state is at most this many events away, the replay starts from it. Otherwise it looks for a snapshot,
/// which must be read whole.
const NEARBY_EVENTS_MAX: u64 = 20_000;

type Outcome = Result<Arc<State>, Arc<LoadError>>;

/// The cached historical states, and the replays that are running.
pub(crate) struct HistoricalPolicies {
    engine: Engine,
    wait: Duration,
    replays: Mutex<Replays>,
    pool: BlockingPool,
    #[cfg(test)]
    started: std::sync::atomic::AtomicUsize,
}

struct Replays {
    cache: StateCache,
    running: HashMap<Offset, watch::Receiver<Option<Outcome>>>,
}

impl HistoricalPolicies {
    pub(crate) fn new(engine: &Engine, config: &Config) -> Self {
        let replays = Replays {
            cache: StateCache::new(config.historical_policies_max, ENTRIES_MAX),
            running: HashMap::new(),
        };
        Self {
            engine: engine.clone(),
            wait: config.historical_wait,
            replays: Mutex::new(replays),
            pool: BlockingPool::for_long_tasks(CONCURRENT_REPLAYS_MAX, QUEUED_REPLAYS_MAX),
            #[cfg(test)]
            started: std::sync::atomic::AtomicUsize::new(0),
        }
    }

    #[cfg(test)]
    pub(crate) fn started(&self) -> usize {
        self.started.load(std::sync::atomic::Ordering::SeqCst)
    }

    /// Removes states that were not used lately.
    pub(crate) fn remove_idle(&self) {
        let mut replays = self.replays();
        replays.cache.remove_idle(Instant::now());
        replays.record_metrics();
    }

    fn replays(&self) -> MutexGuard<'_, Replays> {
        // A panic leaves the data consistent, because each change is a single call.
        self.replays.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Replays {
    fn record_metrics(&self) {
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float; a handful of states")]
        metrics::gauge!("charter_past_policies").set(self.cache.len() as f64);
    }
}

/// Returns the state at a previous head of the log: from the cache, a running replay, or a new one. Waits no longer
/// than `Config::historical_wait`.
pub(crate) async fn state(
    policies: &Arc<HistoricalPolicies>,
    client: ClientKey,
    head: Head,
) -> Result<Arc<State>, AsOfError> {
    let mut outcome = match find_or_start(policies, client, head)? {
        Lookup::Cached(state) => return Ok(state),
        Lookup::Running(outcome) => outcome,
    };
    let waiting = outcome.wait_for(Option::is_some);
    let ended = tokio::time::timeout(policies.wait, waiting).await.map_err(|_| AsOfError::StillReplaying)?;
    // A replay ends without an outcome if the server is shutting down.
    let outcome = ended.map_err(|_| AsOfError::Busy)?;
    match outcome.clone() {
        Some(Ok(state)) => Ok(state),
        Some(Err(error)) => Err(error.into()),
        None => Err(AsOfError::StillReplaying),
    }
}

enum Lookup {
    Cached(Arc<State>),
    Running(watch::Receiver<Option<Outcome>>),
}

/// Searches the cache and the running replays under one lock, so that nothing is replayed twice. Starts a replay if
/// there is neither.
fn find_or_start(
    policies: &Arc<HistoricalPolicies>,
    client: ClientKey,
    head: Head,
) -> Result<Lookup, AsOfError> {
    let mut replays = policies.replays();
    if let Some(state) = replays.cache.get(&head, Instant::now()) {
        return Ok(Lookup::Cached(state));
    }
    if let Some(outcome) = replays.running.get(&head.offset) {
        return Ok(Lookup::Running(outcome.clone()));
    }
    let permit = policies.pool.enqueue(client).map_err(|QueueFull| AsOfError::Busy)?;
    let (sender, outcome) = watch::channel(None);
    replays.running.insert(head.offset, outcome.clone());
    drop(replays);
    let entry = RunningReplay { policies: Arc::clone(policies), offset: head.offset };
    policies.engine.spawn(run(entry, permit, head, sender));
    Ok(Lookup::Running(outcome))
}

/// Removes a replay from the running ones, however it ends.
struct RunningReplay {
    policies: Arc<HistoricalPolicies>,
    offset: Offset,
}

impl Drop for RunningReplay {
    fn drop(&mut self) {
        self.policies.replays().running.remove(&self.offset);
    }
}

/// Replays the log when it is its turn. A replay that has started continues even if no caller waits: a later request
/// finds the state in the cache.
async fn run(
    entry: RunningReplay,
    permit: impl Future<Output = Option<BlockingPermit>>,
    head: Head,
    sender: watch::Sender<Option<Outcome>>,
) {
    let policies = &entry.policies;
    let folding = async {
        let _permit = permit.await?;
        // One receiver is kept for callers that come later.
        let has_callers = sender.receiver_count() > 1;
        if !has_callers {
            return None;
        }
        Some(replay(policies, head).await.map_err(Arc::new))
    };
    let Some(Some(outcome)) = policies.engine.stop_signal().run_until_cancelled(folding).await else {
        return;
    };
    match &outcome {
        Ok(replayed) => {
            let mut replays = policies.replays();
            discard(replays.cache.insert(replayed.clone(), Instant::now()));
            replays.record_metrics();
        }
        Err(error) => {
            let error = causes(error.as_ref());
            tracing::error!(%error, offset = %head.offset, "a historical state can't be rebuilt from the log");
        }
    }
    metrics::counter!("charter_past_replays_total").increment(1);
    // Cached before it is removed from the running replays, so that every lookup finds one of the two.
    drop(entry);
    sender.send_replace(Some(outcome.map(|replayed| replayed.state)));
}

async fn replay(policies: &HistoricalPolicies, head: Head) -> Result<Replayed, LoadError> {
    #[cfg(test)]
    policies.started.fetch_add(1, std::sync::atomic::Ordering::SeqCst);
    let is_nearby =
        |state: &State| head.offset.get().saturating_sub(state.head.offset.get()) <= NEARBY_EVENTS_MAX;
    let nearest = policies.replays().cache.latest_until(head.offset);
    let Some(nearest) = nearest.filter(|nearest| is_nearby(&nearest.state)) else {
        return policies.engine.replay_from_snapshot(head).await;
    };
    let folding = Folding::new((*nearest.state.policy).clone(), nearest.state.head);
    let state = fold_to(policies.engine.store().as_ref(), folding, head).await?;
    let base = if is_nearby(&nearest.base) { nearest.base } else { nearest.state };
    Ok(Replayed { state, base })
}

/// Why a historical policy is not available.
#[derive(Debug, Clone, thiserror::Error)]
pub enum AsOfError {
    /// The requested version or time is in the future (422).
    #[error("`{requested}` is after the last event, which is at offset {head}")]
    BeyondHead {
        requested: AsOf,
        /// The last event's offset.
        head: Offset,
    },
    /// No command was complete at the requested version or time (422).
    #[error("`{requested}` is before the installation was created")]
    BeforeFirstEvent { requested: AsOf },
    /// The events of the requested time were lost (422).
    #[error(transparent)]
    Lost(as_of::LostTime),
    /// Too many requests for historical policies are waiting (503). Try again later.
    #[error("too many historical states are being read: try again later")]
    Busy,
    /// The state is still being replayed (503). Repeat the question later to get the answer.
    #[error("this historical state is still being built: try again in a moment")]
    StillReplaying,
    /// The log can't be read (503).
    #[error("the log can't be read")]
    Unavailable(#[source] Arc<LoadError>),
    /// An event that must be replayed is damaged, or unknown to this build (500).
    #[error("the state at this version can't be rebuilt from the log")]
    Unreadable(#[source] Arc<LoadError>),
}

impl AsOfError {
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::BeyondHead { .. } => codes::BEYOND_HEAD,
            Self::BeforeFirstEvent { .. } => codes::BEFORE_FIRST_EVENT,
            Self::Lost(_) => codes::HISTORY_UNKNOWN,
            Self::Busy => codes::OVERLOADED,
            Self::StillReplaying => codes::STILL_REPLAYING,
            Self::Unavailable(_) => codes::UNAVAILABLE,
            Self::Unreadable(_) => codes::INTERNAL,
        }
    }
}

impl From<as_of::ResolveVersionError> for AsOfError {
    fn from(error: as_of::ResolveVersionError) -> Self {
        match error {
            as_of::ResolveVersionError::BeyondHead { requested, head } => {
                Self::BeyondHead { requested, head }
            }
            as_of::ResolveVersionError::BeforeFirstEvent { requested } => {
                Self::BeforeFirstEvent { requested }
            }
            as_of::ResolveVersionError::Lost(time) => Self::Lost(time),
            as_of::ResolveVersionError::Store(error) => Arc::new(LoadError::Store(error)).into(),
        }
    }
}

impl From<Arc<LoadError>> for AsOfError {
    fn from(error: Arc<LoadError>) -> Self {
        match error.as_ref() {
            LoadError::Store(StoreError::Damaged(_))
            | LoadError::Damaged(_)
            | LoadError::Unknown { .. }
            | LoadError::Inconsistent { .. } => Self::Unreadable(error),
            LoadError::Store(_) => Self::Unavailable(error),
        }
    }
}
