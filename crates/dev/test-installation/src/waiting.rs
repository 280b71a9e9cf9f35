//! Waits for what an installation does in the background.

use std::{
    fmt::Debug,
    panic::Location,
    time::{Duration, Instant},
};

/// Longer than any wait of a passing test.
const WAIT_MAX: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(2);

/// Looks at something again and again until it is as expected, and returns it. A failure shows what was seen last.
#[track_caller]
pub fn eventually<Seen: Debug, Looking: Future<Output = Seen>>(
    what: &str,
    mut look: impl FnMut() -> Looking,
    is_expected: impl Fn(&Seen) -> bool,
) -> impl Future<Output = Seen> {
    let caller = Location::caller();
    async move {
        let began = Instant::now();
        loop {
            let seen = look().await;
            if is_expected(&seen) {
                return seen;
            }
            assert!(began.elapsed() < WAIT_MAX, "never as expected: {what} ({caller}): {seen:?}");
            tokio::time::sleep(PAUSE).await;
        }
    }
}
