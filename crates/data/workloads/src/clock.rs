//! Fixed times for tests. This module reads no clock.

use charter_events::Timestamp;

/// The default time at which histories begin and scenarios are evaluated.
pub const START: &str = "2026-01-01T00:00:00Z";

/// Parses an RFC 3339 time.
///
/// # Panics
/// Panics if the text is not valid.
pub fn at(text: &str) -> Timestamp {
    text.parse().expect("a test's time is RFC 3339")
}

/// Returns the time that many microseconds later, or earlier for a negative number.
pub fn plus_micros(time: Timestamp, micros: i64) -> Timestamp {
    time.saturating_add_micros(micros)
}
