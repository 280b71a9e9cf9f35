//! Finds events in the stream that the log lacks.

use super::{
    evidence::{Evidence, Source},
    log_view::LogView,
};
use crate::{error::Result, store::store_failure};
use charter_bus_nats::Bus;
use charter_events::Offset;
use charter_store::Store;

/// Returns the stream's last event if the log lacks it, unless a restore has replaced it. A last message that
/// is no event proves nothing.
pub(super) async fn lost_in_stream(store: &dyn Store, bus: &Bus) -> Result<Option<Evidence>> {
    let log_id = store.head().await.map_err(|error| store_failure(&error))?.log_id;
    let Some(state) = bus.stream_state(log_id).await? else { return Ok(None) };
    let Some((last, hash)) = Offset::new(state.last).zip(state.last_hash) else { return Ok(None) };
    let evidence = Evidence::new(Source::Stream, log_id, last, hash);
    // Read after the stream, to which another server may be publishing.
    let mut log = LogView::read(Some(store)).await?;
    if log.has(&evidence).await? {
        return Ok(None);
    }
    let mut same = Offset::ZERO;
    let mut differs = last;
    while differs.get() - same.get() > 1 {
        let middle = Offset::new(same.get().midpoint(differs.get())).unwrap_or(differs);
        let is_same = match log.event(middle).await? {
            // A message that was deleted counts as equal.
            Some(event) => bus.hash_in_stream(log_id, middle).await?.is_none_or(|hash| hash == event.hash),
            None => false,
        };
        if is_same { same = middle } else { differs = middle }
    }
    if log.is_restore(differs).await? {
        return Ok(None);
    }
    Ok(Some(Evidence { differs_from: Some(differs), ..evidence }))
}
