//! What a date, a time or a duration means in each kind of option.

use charter_control::{Clock, SystemClock};
use charter_events::{Timestamp, written_time::WrittenTime};
use charter_input::parse_duration;
use charter_store::AsOf;

const TIME_FORMS: &str = "use a date such as 2026-12-31, a time such as 2026-03-01T12:00:00Z, or a duration such as 90m, 12h or 30d";
const VERSION_FORMS: &str =
    "use an offset, a time such as 2026-03-01T12:00:00Z, a date, or how long ago, such as 90m, 12h or 30d";

pub(crate) fn now() -> Timestamp {
    SystemClock.now()
}

/// Parses the start of something: a time, a duration from now such as `90m`, or a date, which is its start in UTC.
pub(crate) fn parse_start(text: &str) -> Result<Timestamp, String> {
    text.parse().map(WrittenTime::start).or_else(|_| time_after(now(), text))
}

/// Parses the end of something: the same, but a date is its end.
pub(crate) fn parse_end(text: &str) -> Result<Timestamp, String> {
    text.parse().map(WrittenTime::end).or_else(|_| time_after(now(), text))
}

/// Parses a version of the log: an offset, a time, a duration before now, or a date, which is its end in UTC. A day
/// that has not begun stays in the future, so that the question is refused and not answered for today.
pub(crate) fn parse_version(text: &str) -> Result<AsOf, String> {
    version(text, |time| time.last_instant(now()).max(time.start()))
}

/// Parses the first version of a range. A date is its start in UTC.
pub(crate) fn parse_first_version(text: &str) -> Result<AsOf, String> {
    version(text, WrittenTime::start)
}

/// Parses the last version of a range. A date is its end in UTC, or now if it has not ended.
pub(crate) fn parse_last_version(text: &str) -> Result<AsOf, String> {
    version(text, |time| time.last_instant(now()))
}

fn version(text: &str, instant_of: impl FnOnce(WrittenTime) -> Timestamp) -> Result<AsOf, String> {
    match text.parse().ok().map(instant_of).or_else(|| time_before(now(), text)) {
        Some(time) => Ok(AsOf::Time(time)),
        None => text.parse().map_err(|_| refusal(text, VERSION_FORMS)),
    }
}

/// Names the missing zone of a time, and otherwise the forms that the option takes.
fn refusal(text: &str, forms: &str) -> String {
    match text.parse::<WrittenTime>() {
        Err(error) if WrittenTime::in_utc(text).is_some() => error.to_string(),
        _ => forms.to_owned(),
    }
}

fn time_after(now: Timestamp, duration: &str) -> Result<Timestamp, String> {
    Ok(now.saturating_add_micros(micros_of(duration).ok_or_else(|| refusal(duration, TIME_FORMS))?))
}

fn time_before(now: Timestamp, duration: &str) -> Option<Timestamp> {
    Some(now.saturating_add_micros(-micros_of(duration)?))
}

fn micros_of(duration: &str) -> Option<i64> {
    parse_duration(duration)?.as_micros().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duration_counts_from_now() {
        let now: Timestamp = "2026-03-01T12:00:00Z".parse().unwrap();
        for (text, expected) in [
            ("90m", "2026-03-01T13:30:00Z"),
            ("1h30m", "2026-03-01T13:30:00Z"),
            ("30d", "2026-03-31T12:00:00Z"),
            ("2w", "2026-03-15T12:00:00Z"),
            ("0s", "2026-03-01T12:00:00Z"),
        ] {
            assert_eq!(time_after(now, text).unwrap().to_string(), expected, "{text}");
        }
        assert_eq!(time_before(now, "90m").unwrap().to_string(), "2026-03-01T10:30:00Z");
        for text in ["", "m", "-5m", "5y", "tomorrow", "99999999999999999999d"] {
            assert!(time_after(now, text).is_err(), "{text}");
        }
    }

    #[test]
    fn date_is_its_start_or_its_end() {
        assert_eq!(parse_start("2026-12-31").unwrap().to_string(), "2026-12-31T00:00:00Z");
        assert_eq!(parse_end("2026-12-31").unwrap().to_string(), "2026-12-31T23:59:59Z");
        assert_eq!(parse_first_version("2024-02-29").unwrap().to_string(), "2024-02-29T00:00:00Z");
        assert_eq!(parse_last_version("2024-02-29").unwrap().to_string(), "2024-02-29T23:59:59.999999Z");
        for text in ["2026-02-30", "31.12.2026", "2026-12-1", "2026-12-31T", "2026-12-31T12:00"] {
            assert!(parse_end(text).is_err(), "{text}");
        }
    }
}
