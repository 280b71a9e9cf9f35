//! Dates and times, as people write them in options and files. The API takes the same times, but no dates.

use crate::{
    Timestamp,
    time::{
        InvalidTimestamp,
        reader::{self, Reading},
    },
};
use serde::{Deserialize, Deserializer, de};

const SECOND_MICROS: i64 = 1_000_000;
const DAY_MICROS: i64 = 86_400 * SECOND_MICROS;

/// A day in UTC such as `2026-03-01`, or a time with its zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenTime {
    start: Timestamp,
    is_date: bool,
}

/// The text is neither a date nor a time with a zone.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidWrittenTime(InvalidTimestamp);

impl WrittenTime {
    /// Reads a text whose source keeps its times in UTC, so that a time may lack its zone.
    pub fn in_utc(text: &str) -> Option<Self> {
        Some(match reader::read(text)? {
            Reading::Exact(start) | Reading::WithoutZone(start) => Self { start, is_date: false },
            Reading::Date(start) => Self { start, is_date: true },
        })
    }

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
        match reader::read(text) {
            Some(Reading::Exact(start)) => Ok(Self { start, is_date: false }),
            Some(Reading::Date(start)) => Ok(Self { start, is_date: true }),
            Some(Reading::WithoutZone(_)) => Err(InvalidWrittenTime(InvalidTimestamp::without_zone(text))),
            None => Err(InvalidWrittenTime(InvalidTimestamp::new(
                text,
                "is not an RFC 3339 time such as 2026-03-01T12:00:00Z, or a date such as 2026-03-01",
            ))),
        }
    }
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
