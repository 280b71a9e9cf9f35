//! Replays that leave something behind for the next question about the past. Events can't be taken back, so that
//! question needs a state before its version. After a restore, an import or an upgrade there is none.

use crate::{
    config::{EngineConfig, StartProgress, StartProgressFn},
    engine::Engine,
    engine_state::EngineState,
    load::{Folded, Folding, LoadError, fold_until, usable_snapshot},
    published_policy::State,
    snapshots,
};
use charter_events::{Head, Offset};
use charter_policy::Policy;
use charter_store::{
    Pages, SNAPSHOT_LOG_PARTS, Store, StoreError, as_of,
    background::{self, Priority},
    causes, chain,
};
use std::sync::Arc;

/// How far the base of a replayed state lies before it. The further, the less memory they share.
const BASE_DISTANCE_EVENTS: u64 = 2_000;
/// The recent past is one of this many parts of the events between two snapshots: 10,000 by default.
const RECENT_PARTS: u64 = 5;
/// Paced work rests only between pages.
const PACED_PAGE_EVENTS_MAX: usize = 1_000;

/// The state at an earlier head of the log.
#[derive(Clone)]
pub struct Replayed {
    pub state: Arc<State>,
    /// A state shortly before it, with which it shares most of its memory.
    pub base: Arc<State>,
}

impl Engine {
    /// Replays the log to an earlier head from the nearest snapshot. If that is far away, it saves others on the way.
    ///
    /// # Errors
    /// [`LoadError`].
    pub async fn replay_from_snapshot(&self, head: Head) -> Result<Replayed, LoadError> {
        let inner = &self.inner;
        let store = inner.store.as_ref();
        let gap_max = gap_max(inner);
        let mut folding = nearest_snapshot(store, &head).await?;
        while let Some(stop) =
            stop_at(store, &folding, folding.head().offset.get().saturating_add(gap_max), &head).await?
        {
            folding = fold_until(store, folding, &stop, None).await?;
            // Write the snapshot at normal priority instead of low priority, because a caller is waiting for the
            // replay.
            snapshots::write_earlier(inner, &state_of(&folding), Priority::Normal).await;
        }
        let base_offset = head.offset.get().saturating_sub(BASE_DISTANCE_EVENTS);
        if let Some(stop) = stop_at(store, &folding, base_offset, &head).await? {
            folding = fold_until(store, folding, &stop, None).await?;
        }
        let base = Arc::new(state_of(&folding));
        let folding = fold_until(store, folding, &head, None).await?;
        Ok(Replayed { state: Arc::new(state_of(&folding)), base })
    }
}

/// Returns the most events between two snapshots.
fn gap_max(inner: &EngineState) -> u64 {
    let part_of_log = inner.published.version().get() / SNAPSHOT_LOG_PARTS;
    part_of_log.max(inner.config.snapshot_every_events)
}

/// Writes the snapshots that a start without any has passed, up to `end`. That start would take half as long again if
/// it wrote them itself.
pub(crate) async fn write_missing_snapshots(inner: &EngineState, end: Head) {
    let delay = tokio::time::sleep(inner.config.snapshot_check_every);
    if inner.stop.run_until_cancelled(delay).await.is_none() {
        return;
    }
    let mut folding = Folding::new(Policy::new(), chain::empty(end.log_id));
    loop {
        folding = match inner.stop.run_until_cancelled(fold_one_gap(inner, folding, &end)).await {
            Some(Ok(Some(folding))) => folding,
            Some(Ok(None)) | None => return,
            Some(Err(error)) => {
                return tracing::warn!(error = %causes(&error), "snapshots of earlier versions can't be created");
            }
        };
        snapshots::write_earlier(inner, &state_of(&folding), Priority::Low).await;
    }
}

/// Folds to where the next snapshot belongs, if that is before `end`. It yields to requests.
async fn fold_one_gap(
    inner: &EngineState,
    mut folding: Folding,
    end: &Head,
) -> Result<Option<Folding>, LoadError> {
    let store = inner.store.as_ref();
    let begin = folding.head().offset;
    let Some(stop) = stop_at(store, &folding, begin.get().saturating_add(gap_max(inner)), end).await? else {
        background::discard(folding);
        return Ok(None);
    };
    let mut pages = Pages::new(store, begin, stop.offset).with_events_max(PACED_PAGE_EVENTS_MAX);
    while let Some(page) = pages.next().await? {
        let folded = Priority::Paced.spawn(move || folding.fold(&page).map(|()| folding));
        folding = folded.await.map_err(|error| StoreError::unavailable("folding the log", error))??;
    }
    folding.require_head(&stop)?;
    Ok(Some(folding))
}

/// What a start has read.
pub(crate) struct ReadLog {
    pub(crate) folded: Folded,
    /// After a long replay, the state before the recent past, which is worth a snapshot.
    pub(crate) earlier: Option<State>,
}

/// Folds the log up to its head, as [`fold_log`](crate::fold_log) does.
pub(crate) async fn read_log(store: &dyn Store, config: &EngineConfig) -> Result<ReadLog, LoadError> {
    let head = store.head().await?;
    let mut folding = nearest_snapshot(store, &head).await?;
    let begin = folding.head().offset;
    let progress = config.progress.clone().map(|report| -> StartProgressFn {
        Arc::new(move |progress| report(StartProgress { total: head.offset, ..progress }))
    });
    let recent = head.offset.get().saturating_sub(config.snapshot_every_events / RECENT_PARTS);
    let mut earlier = None;
    if recent.saturating_sub(begin.get()) > config.snapshot_every_events
        && let Some(stop) = stop_at(store, &folding, recent, &head).await?
    {
        folding = fold_until(store, folding, &stop, progress.as_ref()).await?;
        earlier = Some(state_of(&folding));
    }
    let policy = fold_until(store, folding, &head, progress.as_ref()).await?.policy;
    let from_snapshot = (begin > Offset::ZERO).then_some(begin);
    Ok(ReadLog { folded: Folded { policy, head, from_snapshot }, earlier })
}

async fn nearest_snapshot(store: &dyn Store, head: &Head) -> Result<Folding, LoadError> {
    let snapshot = usable_snapshot(store, head).await?;
    let (policy, at) = snapshot.unwrap_or_else(|| (Policy::new(), chain::empty(head.log_id)));
    Ok(Folding::new(policy, at))
}

/// Returns the end of the last command up to an offset, if a fold passes it on its way to `end`.
async fn stop_at(
    store: &dyn Store,
    folding: &Folding,
    offset: u64,
    end: &Head,
) -> Result<Option<Head>, LoadError> {
    let is_on_the_way = |offset: &Offset| folding.head().offset < *offset && *offset < end.offset;
    let Some(offset) = Offset::new(offset).filter(is_on_the_way) else { return Ok(None) };
    match as_of::last_complete_command(store, end, offset).await {
        Ok(stop) => Ok(stop.filter(|stop| is_on_the_way(&stop.offset))),
        // Ignore the damage here. The replay will report the log's first damaged event, which may be an earlier event.
        Err(StoreError::Damaged(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn state_of(folding: &Folding) -> State {
    State { policy: Arc::new(folding.policy.clone()), head: folding.head() }
}
