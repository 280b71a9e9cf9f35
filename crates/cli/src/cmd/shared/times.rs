//! Times and versions of the log, as people type them.

use charter_control::{Clock, SystemClock};
use charter_events::Timestamp;
use charter_store::AsOf;

const SECOND_MICROS: i64 = 1_000_000;
const DAY_SECONDS: i64 = 86_400;

pub(crate) fn now() -> Timestamp {
    SystemClock.now()
}

/// Parses the start of something: RFC 3339, a duration from now such as `90m`, or a date, which is its start in UTC.
pub(crate) fn parse_start(text: &str) -> Result<Timestamp, String> {
    start_of_date(text).map_or_else(|| time_from(text, now()), Ok)
}

/// Parses the end of something: the same, but a date is its end.
pub(crate) fn parse_end(text: &str) -> Result<Timestamp, String> {
    end_of_date(text).map_or_else(|| time_from(text, now()), Ok)
}

/// Parses a version of the log: an offset, a time, or a duration before now.
pub(crate) fn parse_version(text: &str) -> Result<AsOf, String> {
    text.parse().or_else(|_| past_time_from(text, now()).map(AsOf::Time)).map_err(|_| {
        "use an offset, a time such as 2026-03-01T12:00:00Z, or how long ago, such as 90m, 12h or 30d"
            .to_owned()
    })
}

/// Parses the first version of a range. A date is its start in UTC.
pub(crate) fn parse_first_version(text: &str) -> Result<AsOf, String> {
    start_of_date(text).map_or_else(|| parse_version(text), |time| Ok(AsOf::Time(time)))
}

/// Parses the last version of a range. A date is its end in UTC, or now if it has not ended.
pub(crate) fn parse_last_version(text: &str) -> Result<AsOf, String> {
    end_of_date(text).map_or_else(|| parse_version(text), |time| Ok(AsOf::Time(time.min(now()))))
}

fn start_of_date(text: &str) -> Option<Timestamp> {
    if text.len() == "2026-12-31".len() { format!("{text}T00:00:00Z").parse().ok() } else { None }
}

fn end_of_date(text: &str) -> Option<Timestamp> {
    start_of_date(text).map(|start| start.saturating_add_micros(DAY_SECONDS * SECOND_MICROS - SECOND_MICROS))
}

fn past_time_from(text: &str, now: Timestamp) -> Result<Timestamp, String> {
    if text.parse::<Timestamp>().is_ok() {
        return time_from(text, now);
    }
    let span = time_from(text, now)?.as_micros().saturating_sub(now.as_micros());
    Ok(now.saturating_add_micros(-span))
}

fn time_from(text: &str, now: Timestamp) -> Result<Timestamp, String> {
    let unit = |unit: char| match unit {
        's' => Some(1),
        'm' => Some(60),
        'h' => Some(3_600),
        'd' => Some(DAY_SECONDS),
        'w' => Some(604_800),
        _ => None,
    };
    let relative = text.char_indices().last().and_then(|(at, last)| {
        let count: i64 = text.get(..at)?.parse().ok().filter(|c| *c >= 0)?;
        count.checked_mul(unit(last)?)?.checked_mul(SECOND_MICROS)
    });
    match relative {
        Some(micros) => Ok(now.saturating_add_micros(micros)),
        None => text.parse().map_err(|_| {
            "use a date such as 2026-12-31, a time such as 2026-03-01T12:00:00Z, or a duration such as 90m, 12h or 30d"
                .to_owned()
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_is_absolute_or_relative_to_now() {
        let now: Timestamp = "2026-03-01T12:00:00Z".parse().unwrap();
        for (text, expected) in [
            ("90m", "2026-03-01T13:30:00Z"),
            ("12h", "2026-03-02T00:00:00Z"),
            ("30d", "2026-03-31T12:00:00Z"),
            ("0s", "2026-03-01T12:00:00Z"),
            ("2027-01-01T00:00:00+01:00", "2026-12-31T23:00:00Z"),
        ] {
            assert_eq!(time_from(text, now).unwrap().to_string(), expected, "{text}");
        }
        for (text, expected) in
            [("90m", "2026-03-01T10:30:00Z"), ("2026-02-01T00:00:00Z", "2026-02-01T00:00:00Z")]
        {
            assert_eq!(past_time_from(text, now).unwrap().to_string(), expected, "{text}");
        }
        for text in ["", "m", "-5m", "5y", "tomorrow", "2026-03-01", "99999999999999999999d"] {
            assert!(time_from(text, now).is_err(), "{text}");
        }
    }

    #[test]
    fn date_is_its_start_or_its_end() {
        assert_eq!(parse_start("2026-12-31").unwrap().to_string(), "2026-12-31T00:00:00Z");
        assert_eq!(parse_end("2026-12-31").unwrap().to_string(), "2026-12-31T23:59:59Z");
        assert_eq!(parse_first_version("2024-02-29").unwrap().to_string(), "2024-02-29T00:00:00Z");
        assert_eq!(parse_last_version("2024-02-29").unwrap().to_string(), "2024-02-29T23:59:59Z");
        for text in ["2026-02-30", "31.12.2026", "2026-12-1", "2026-12-31T"] {
            assert!(parse_end(text).is_err(), "{text}");
        }
    }
}
