//! The signals of a program that has nothing to reload.

use std::io;
use tokio::signal::unix::{SignalKind, signal};

/// Listens for signals from now on. The future completes at SIGTERM or SIGINT.
///
/// SIGHUP is ignored. By default it ends a program at once, and systemd does not start that program again.
///
/// # Errors
/// Fails if a signal can't be received.
pub fn stop_signal() -> io::Result<impl Future<Output = ()> + Send> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut hang_up = signal(SignalKind::hangup())?;
    Ok(async move {
        loop {
            tokio::select! {
                _ = terminate.recv() => return,
                _ = interrupt.recv() => return,
                Some(()) = hang_up.recv() => tracing::info!("SIGHUP is ignored: there is nothing to reload"),
            }
        }
    })
}
