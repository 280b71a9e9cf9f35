//! Waits for conditions.

use std::time::Duration;

/// Longer than any wait of a passing test.
pub(crate) const LONG: Duration = Duration::from_secs(30);
/// A short pause.
pub(crate) const SOON: Duration = Duration::from_millis(10);

/// Polls a condition until it holds.
#[track_caller]
pub(crate) fn until(what: &str, condition: impl Fn() -> bool) -> impl Future<Output = ()> {
    let caller = std::panic::Location::caller();
    let what = what.to_owned();
    async move {
        let started = std::time::Instant::now();
        while !condition() {
            assert!(started.elapsed() < LONG, "the condition never held: {what} ({caller})");
            tokio::time::sleep(SOON).await;
        }
    }
}
