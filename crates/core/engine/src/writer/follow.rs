//! Reads what other servers appended, with the head locked, before anything is decided.

use crate::{
    engine_state::EngineState,
    load::{LoadError, folding_if_behind, page_limit},
    published_policy::State,
};
use charter_store::Append;
use std::sync::Arc;

/// Folds and publishes what other servers appended since the published version. Returns the state at the head, which
/// stays locked, so nothing can follow it.
pub(super) async fn catch_up(inner: &EngineState, append: &mut dyn Append) -> Result<Arc<State>, LoadError> {
    let head = append.head();
    let state = inner.published.load();
    let Some(mut folding) = folding_if_behind(&state, &head)? else { return Ok(state) };
    inner.log_follower.expect_from_writer(head);
    while folding.head().offset < head.offset {
        let at = folding.head().offset;
        let page = append.read_since(at, page_limit(at, &head)).await?;
        if page.is_empty() {
            break;
        }
        folding.fold(&page)?;
    }
    folding.require_head(&head)?;
    Ok(inner.publish(folding, head))
}
