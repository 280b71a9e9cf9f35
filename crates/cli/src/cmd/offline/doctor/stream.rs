//! Checks that the stream contains the same events as the log.

use crate::exit::error_chain;
use charter_bus_nats::{NatsConfig, StreamState, connect};
use charter_events::{Head, Offset};
use charter_store::Store;

/// Returns how far the stream is behind the log, or what is wrong with it.
pub(super) async fn examine(config: &NatsConfig, store: &dyn Store, head: &Head) -> Result<String, String> {
    let bus = connect(config).await.map_err(|error| error_chain(&error))?;
    let state = bus.stream_state(head.log_id).await.map_err(|error| error_chain(&error))?;
    let Some(StreamState { first, last, last_hash, .. }) = state else {
        return Ok(format!("{}: no stream yet; the server that publishes creates it", bus.url()));
    };
    // Events may have been appended and published since `head` was read. That is not a fault of the stream.
    let end = store.head().await.map_err(|error| error_chain(&error))?.offset.get();
    if last > end {
        return Err(format!("the stream ends at {last}, beyond the log, which ends at {end}"));
    }
    let before = Offset::new(last.saturating_sub(1)).unwrap_or(Offset::ZERO);
    let event =
        if last == 0 { Vec::new() } else { store.read(before, 1).await.map_err(|e| error_chain(&e))? };
    if let (Some(event), Some(hash)) = (event.first(), last_hash)
        && event.hash != hash
    {
        return Err(format!("the stream and the log have different events at offset {last}"));
    }
    Ok(format!("{}: {first} to {last}, {} behind the log", bus.url(), end.saturating_sub(last)))
}
