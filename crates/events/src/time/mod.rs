//! Times, in microseconds since 1970 UTC. They are written as RFC 3339. Nothing here reads a clock.

pub(crate) mod reader;

use chrono::{DateTime, Datelike, Timelike, Utc};
use reader::Reading;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// A time in whole microseconds since 1970-01-01T00:00:00Z, from year 1 to year 9999.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Timestamp(i64);

/// The text is no time with a zone, or is outside the years 1 to 9999.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` {cause}")]
pub struct InvalidTimestamp {
    text: String,
    cause: &'static str,
}

impl InvalidTimestamp {
    pub(crate) fn new(text: &str, cause: &'static str) -> Self {
        Self { text: text.chars().take(64).collect(), cause }
    }

    /// Returns the error for a time of day without a zone.
    pub(crate) fn without_zone(text: &str) -> Self {
        Self::new(text, "has no time zone: add `Z` for UTC, or an offset such as `+01:00`")
    }
}

impl Timestamp {
    /// 9999-12-31T23:59:59.999999Z, the latest time.
    pub const MAX: Self = Self(253_402_300_799_999_999);
    /// 0001-01-01T00:00:00Z, the earliest time.
    pub const MIN: Self = Self(-62_135_596_800_000_000);

    /// Returns the time this many microseconds after 1970; `None` outside the years 1 to 9999.
    pub const fn from_micros(micros: i64) -> Option<Self> {
        if micros < Self::MIN.0 || micros > Self::MAX.0 { None } else { Some(Self(micros)) }
    }

    /// Returns the microseconds since 1970.
    #[inline]
    pub const fn as_micros(self) -> i64 {
        self.0
    }

    /// Returns the time this many microseconds later, at most [`Timestamp::MAX`] and at least [`Timestamp::MIN`].
    pub const fn saturating_add_micros(self, micros: i64) -> Self {
        let sum = self.0.saturating_add(micros);
        if sum > Self::MAX.0 {
            Self::MAX
        } else if sum < Self::MIN.0 {
            Self::MIN
        } else {
            Self(sum)
        }
    }

    /// Returns the time some seconds later.
    pub const fn plus_seconds(self, seconds: u32) -> Self {
        self.saturating_add_micros(seconds as i64 * 1_000_000)
    }
}

/// Writes as few decimals as the time needs: none, three or six. Every decision and every event has a time, so the
/// digits are written directly.
impl std::fmt::Display for Timestamp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Some(time) = DateTime::<Utc>::from_timestamp_micros(self.0) else {
            return write!(f, "{}us", self.0);
        };
        let micros = time.timestamp_subsec_micros();
        let time = time.naive_utc();
        let mut text = *b"0000-00-00T00:00:00.000000Z";
        let mut put = |digits: std::ops::Range<usize>, mut number: u32| {
            for digit in text.get_mut(digits).unwrap_or_default().iter_mut().rev() {
                *digit = b'0' + (number % 10) as u8;
                number /= 10;
            }
        };
        put(0..4, time.year().unsigned_abs());
        put(5..7, time.month());
        put(8..10, time.day());
        put(11..13, time.hour());
        put(14..16, time.minute());
        put(17..19, time.second());
        put(20..26, micros);
        let zone = match micros {
            0 => 19,
            _ if micros.is_multiple_of(1_000) => 23,
            _ => 26,
        };
        let text = text.get_mut(..=zone).unwrap_or_default();
        if let Some(last) = text.last_mut() {
            *last = b'Z';
        }
        f.write_str(str::from_utf8(text).map_err(|_| std::fmt::Error)?)
    }
}

impl std::str::FromStr for Timestamp {
    type Err = InvalidTimestamp;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match reader::read(text) {
            Some(Reading::Exact(time)) => Ok(time),
            Some(Reading::WithoutZone(_)) => Err(InvalidTimestamp::without_zone(text)),
            Some(Reading::Date(_)) | None => Err(InvalidTimestamp::new(
                text,
                "is not an RFC 3339 time such as 2026-03-01T12:00:00Z, in the years 1 to 9999",
            )),
        }
    }
}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(self)
        } else {
            serializer.serialize_i64(self.0)
        }
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            crate::text::from_text(deserializer)
        } else {
            let micros = i64::deserialize(deserializer)?;
            Self::from_micros(micros).ok_or_else(|| de::Error::custom("a time outside the years 1 to 9999"))
        }
    }
}

/// Writes a duration as people type it, such as `1h30m`.
pub fn duration_text(seconds: u32) -> String {
    let parts = [(seconds / 3_600, 'h'), (seconds / 60 % 60, 'm'), (seconds % 60, 's')].into_iter();
    parts
        .filter(|(count, unit)| *count > 0 || (seconds == 0 && *unit == 's'))
        .map(|(count, unit)| format!("{count}{unit}"))
        .collect()
}

crate::text::string_schema!(Timestamp, "date-time", r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,6})?Z$");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamp_text_and_microseconds_agree() {
        for (text, expected) in [
            ("2026-03-01T12:00:00Z", "2026-03-01T12:00:00Z"),
            ("2026-03-01T12:00:00.000001Z", "2026-03-01T12:00:00.000001Z"),
            ("2026-03-01T14:00:00.5+02:00", "2026-03-01T12:00:00.500Z"),
            ("9999-12-31T23:59:59.999999Z", "9999-12-31T23:59:59.999999Z"),
        ] {
            let time: Timestamp = text.parse().unwrap();
            assert_eq!(time.to_string(), expected);
            assert_eq!(expected.parse::<Timestamp>().unwrap(), time);
        }
    }

    #[test]
    fn invalid_timestamp_is_rejected() {
        for text in [
            "",
            "now",
            "2026-03-01",
            "2026-03-01T12:00:00",
            "2026-02-30T00:00:00Z",
            "10000-01-01T00:00:00Z",
            "-1",
        ] {
            assert!(text.parse::<Timestamp>().is_err(), "{text}");
        }
    }

    #[test]
    fn long_timestamp_is_rejected_with_a_short_error() {
        for unit in ["1", "2026-03-01T12:00:00Z", ".", "\u{e9}", " "] {
            for prefix in ["", "2026-03-01T12:00:00.", "2026-03-01T12:00:00+"] {
                for size in std::iter::successors(Some(16_usize), |size| Some(size * 2)).take(17) {
                    let text = format!("{prefix}{}", unit.repeat(size));
                    let message = text.parse::<Timestamp>().unwrap_err().to_string();
                    assert!(message.len() < 256, "{message}");
                }
            }
        }
    }

    #[test]
    fn text_is_the_shortest_of_rfc_3339() {
        let ends = [Timestamp::MIN.0, -1, 0, 1, 1_000, 120_000, 1_000_000, Timestamp::MAX.0];
        let between = (Timestamp::MIN.0..Timestamp::MAX.0).step_by(99_991_234_567_250);
        for micros in ends.into_iter().chain(between) {
            let time = DateTime::<Utc>::from_timestamp_micros(micros).unwrap();
            assert_eq!(
                Timestamp(micros).to_string(),
                time.to_rfc3339_opts(chrono::SecondsFormat::AutoSi, true)
            );
        }
    }
}
