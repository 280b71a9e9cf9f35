//! Stops a server whose installation a restore with `--take-over` has replaced.

use super::place::run_blocking;
use charter_control::ControlPlane;
use charter_replay_tools::backup::Place;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

/// How often a server asks its place. It can acknowledge changes for so long after it was replaced.
pub const REPLACEMENT_CHECKED_EVERY: Duration = Duration::from_secs(3);

/// Looks once before the server takes requests, and then in the background. The result is cancelled once the server is
/// replaced.
pub(super) async fn watch(control: &ControlPlane, place: Option<Place>) -> CancellationToken {
    let replaced = CancellationToken::new();
    let Some(place) = place else { return replaced };
    let watcher = Watcher { control: control.clone(), place, replaced: replaced.clone() };
    // A place that does not answer must not delay the start for long.
    drop(timeout(REPLACEMENT_CHECKED_EVERY, watcher.look()).await);
    let watching = async move {
        while !watcher.replaced.is_cancelled() {
            sleep(REPLACEMENT_CHECKED_EVERY).await;
            watcher.look().await;
        }
    };
    control.spawn(control.stop_signal().clone().run_until_cancelled_owned(watching));
    replaced
}

struct Watcher {
    control: ControlPlane,
    place: Place,
    replaced: CancellationToken,
}

impl Watcher {
    async fn look(&self) {
        let control = self.control.clone();
        let place = self.place.clone();
        let looking = run_blocking(async move {
            Ok(place.replaced_at(control.store().as_ref(), &control.policy(), control.log_id()).await?)
        });
        match looking.await {
            Ok(Some(replaced_at)) => {
                tracing::error!(%replaced_at, place = %self.place, "a restore has taken the place of the backups over");
                self.control.report_replacement();
                self.replaced.cancel();
            }
            Ok(None) => {}
            // An unreadable place proves nothing, and the schedule reports it.
            Err(error) => tracing::debug!(%error, "the place can't be asked for a take-over"),
        }
    }
}
