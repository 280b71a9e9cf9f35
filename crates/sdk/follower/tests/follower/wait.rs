//! Waits for conditions.

use charter_test_installation::eventually;
use std::time::Duration;

/// Longer than any wait of a passing test.
pub(crate) const LONG: Duration = Duration::from_secs(30);
/// A short pause.
pub(crate) const SOON: Duration = Duration::from_millis(10);

/// Polls a condition until it holds.
#[track_caller]
pub(crate) fn until(what: &str, condition: impl Fn() -> bool) -> impl Future<Output = ()> {
    let waiting = eventually(what, move || std::future::ready(condition()), |holds| *holds);
    async move {
        waiting.await;
    }
}
