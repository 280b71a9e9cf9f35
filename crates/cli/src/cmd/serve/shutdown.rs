//! When a server stops answering.

use super::lost_events::ShutdownSignal;
use crate::{cmd::signals::shutdown_signal, exit::Outcome};
use charter_control::ControlPlane;
use std::time::Duration;

/// Listens for signals from now on, unless `listening` does that already. After the first one the server is not ready.
/// The future completes `delay` later, or at the next signal.
pub(super) fn after_signal(
    control: ControlPlane,
    delay: Duration,
    listening: Option<ShutdownSignal>,
) -> Outcome<impl Future<Output = ()> + Send> {
    let first: ShutdownSignal = match listening {
        Some(first) => first,
        None => Box::pin(shutdown_signal()?),
    };
    Ok(async move {
        first.await;
        if delay.is_zero() {
            return;
        }
        let second = shutdown_signal();
        control.announce_stop();
        match second {
            // A timeout is the usual case.
            Ok(second) => drop(tokio::time::timeout(delay, second).await),
            Err(_) => tokio::time::sleep(delay).await,
        }
    })
}
