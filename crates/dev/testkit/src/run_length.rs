//! How long searches and repetitions run.

/// Returns `short` in `make test`, and `full` with `CHARTER_TEST_FULL=1`, as in `make test-long`.
#[expect(clippy::disallowed_methods, reason = "only the length of a search depends on the environment")]
pub fn short_or_full<T>(short: T, full: T) -> T {
    if std::env::var_os("CHARTER_TEST_FULL").is_some() { full } else { short }
}
