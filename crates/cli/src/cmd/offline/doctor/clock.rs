//! Compares the clocks with each other and with the log.

use crate::{cmd::shared::times::now, exit::error_chain};
use charter_control::{CLOCK_TOLERANCE_MICROS, JUMP_MICROS_MAX, erasures};
use charter_events::Timestamp;
use charter_policy::Policy;
use charter_store::Store;

pub(super) async fn examine(store: &dyn Store) -> Result<String, String> {
    let status = store.poll().await.map_err(|error| error_chain(&error))?;
    let host = now();
    let clock = status.now.unwrap_or(host);
    let recorded_at = status.head.recorded_at;
    if recorded_at > clock.saturating_add_micros(CLOCK_TOLERANCE_MICROS) {
        return Err(format!(
            "the log is ahead of the clock: its last event is of {recorded_at}, and the clock shows {clock}. \
             Set the clock if it is wrong, or run `charter system clock confirm`"
        ));
    }
    if clock.as_micros().abs_diff(host.as_micros()) > JUMP_MICROS_MAX.unsigned_abs() {
        return Err(format!("the database's clock shows {clock}, and this machine's {host}"));
    }
    Ok("the log is not ahead of it".to_owned())
}

/// Returns why erasures wait, if they do.
pub(super) async fn waiting_erasures(store: &dyn Store, policy: &Policy) -> Option<String> {
    let clock: Timestamp = match store.poll().await {
        Ok(status) => status.now.unwrap_or_else(now),
        Err(error) => return Some(error_chain(&error)),
    };
    match erasures::gap_before(store, policy, clock).await {
        Ok(gap) => gap.map(erasures::describe_gap),
        Err(error) => Some(error_chain(&error)),
    }
}
