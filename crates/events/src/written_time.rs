//! Dates and times, as people write them in options and files. Events and the API have only RFC 3339.

use crate::Timestamp;
use serde::{Deserialize, Deserializer, de};

const SECOND_MICROS: i64 = 1_000_000;
const DAY_MICROS: i64 = 86_400 * SECOND_MICROS;

/// A day in UTC such as `2026-03-01`, or a time with its zone. The time may lack its seconds, and the zone may be
/// written as `Z`, `+01:00`, `+0100` or `+01`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenTime {
    start: Timestamp,
    is_date: bool,
}

/// The text is neither a date nor a time with a zone.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not an RFC 3339 time such as 2026-03-01T12:00:00Z, or a date such as 2026-03-01")]
pub struct InvalidWrittenTime(String);

impl WrittenTime {
    /// Returns the time, or the start of the day.
    pub const fn start(self) -> Timestamp {
        self.start
    }

    /// Returns the time, or the last whole second of the day, at which something that lasts until that day expires.
    pub const fn end(self) -> Timestamp {
        if self.is_date { self.start.saturating_add_micros(DAY_MICROS - SECOND_MICROS) } else { self.start }
    }

    /// Returns the time, or the last microsecond of the day. A day that is not over yet ends `now`.
    pub fn last_instant(self, now: Timestamp) -> Timestamp {
        if self.is_date { self.start.saturating_add_micros(DAY_MICROS - 1).min(now) } else { self.start }
    }
}

impl std::str::FromStr for WrittenTime {
    type Err = InvalidWrittenTime;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let is_date = text.len() == "2026-03-01".len();
        let start = match is_date {
            true => format!("{text}T00:00:00Z").parse().ok(),
            false => text.parse().ok().or_else(|| as_rfc_3339(text)?.parse().ok()),
        };
        let start = start.ok_or_else(|| InvalidWrittenTime(text.chars().take(64).collect()))?;
        Ok(Self { start, is_date })
    }
}

/// Adds the seconds of a time and the minutes of its zone, where they are missing.
fn as_rfc_3339(text: &str) -> Option<String> {
    let (local, zone) = text.split_at(text.rfind(['Z', 'z', '+', '-'])?);
    let local = local.trim_end_matches(' ');
    let seconds = if local.len() == "2026-03-01T12:00".len() { ":00" } else { "" };
    Some(match zone.split_at_checked("+01".len()) {
        Some((hours, "")) => format!("{local}{seconds}{hours}:00"),
        Some((hours, minutes)) if !minutes.starts_with(':') => format!("{local}{seconds}{hours}:{minutes}"),
        _ => format!("{local}{seconds}{zone}"),
    })
}

impl<'de> Deserialize<'de> for WrittenTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Only the error of a visitor gets the line of the value.
        deserializer.deserialize_str(TimeVisitor)
    }
}

struct TimeVisitor;

impl de::Visitor<'_> for TimeVisitor {
    type Value = WrittenTime;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("a time such as 2027-03-15T12:00:00Z")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<WrittenTime, E> {
        text.parse().map_err(E::custom)
    }
}

/// Reads an optional member of a file as [`WrittenTime::start`].
///
/// # Errors
/// If the member is neither a date nor a time.
pub fn optional_start<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Timestamp>, D::Error> {
    Ok(Option::<WrittenTime>::deserialize(deserializer)?.map(WrittenTime::start))
}

/// Reads an optional member of a file as [`WrittenTime::end`].
///
/// # Errors
/// If the member is neither a date nor a time.
pub fn optional_end<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Timestamp>, D::Error> {
    Ok(Option::<WrittenTime>::deserialize(deserializer)?.map(WrittenTime::end))
}
