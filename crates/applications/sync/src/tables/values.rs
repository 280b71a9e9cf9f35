//! Converts the values of columns to the values of items.

use charter_events::{Timestamp, written_time::WrittenTime};
use chrono::{DateTime, SecondsFormat};
use serde_json::Value;

/// Reads a truth value as PostgreSQL, MySQL and SQLite print it. A `BIT(1)` of MySQL is one byte.
pub(super) fn boolean(text: &str) -> Option<bool> {
    match text {
        "t" | "true" | "1" | "\u{1}" => Some(true),
        "f" | "false" | "0" | "\0" => Some(false),
        _ => None,
    }
}

/// Reads the start of a grant. A date stands for its beginning, and `None` for no limit.
pub(super) fn start(text: &str) -> Result<Option<Value>, String> {
    match text {
        _ if text == "-infinity" || is_zero_time(text) => Ok(None),
        "infinity" => Ok(Some("9999-01-01T00:00:00.000000Z".into())),
        _ => time(text, WrittenTime::start).map(Some),
    }
}

/// Reads the end of a grant. A date lasts for its whole day, and `None` stands for no limit.
pub(super) fn end(text: &str) -> Result<Option<Value>, String> {
    match text {
        _ if text == "infinity" || text.starts_with("9999-") => Ok(None),
        "-infinity" => Ok(Some("1970-01-01T00:00:00.000000Z".into())),
        _ if is_zero_time(text) => {
            Err(format!("has `{}`, which may mean never or long ago: return NULL for never", shown(text)))
        }
        _ => time(text, WrittenTime::end).map(Some),
    }
}

/// MySQL and Go store these for a time that was not set.
fn is_zero_time(text: &str) -> bool {
    text.starts_with("0000-00-00") || text.starts_with("0001-01-01")
}

/// Reads a time as the databases print it. A time without an offset is in UTC.
fn time(text: &str, instant: fn(WrittenTime) -> Timestamp) -> Result<Value, String> {
    let time =
        WrittenTime::in_utc(text).and_then(|it| DateTime::from_timestamp_micros(instant(it).as_micros()));
    let no_time = || {
        format!("has `{}`, which is no time: let the query convert it to a timestamp or a date", shown(text))
    };
    Ok(time.ok_or_else(no_time)?.to_rfc3339_opts(SecondsFormat::Micros, true).into())
}

fn shown(text: &str) -> String {
    text.chars().take(40).flat_map(char::escape_debug).collect()
}

/// Reads permission keys that are separated by commas or spaces, or that form an array of PostgreSQL or JSON.
pub(super) fn permissions(text: &str) -> Value {
    let is_separator = |char: char| char.is_whitespace() || ",{}[]\"".contains(char);
    let mut keys: Vec<&str> = text.split(is_separator).filter(|key| !key.is_empty()).collect();
    keys.sort_unstable();
    keys.dedup();
    keys.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn time_is_read_as_each_database_prints_it() {
        let spellings = [
            "2031-05-17 09:30:00",
            "2031-05-17 09:30:00.000000",
            "2031-05-17 09:30:00+00",
            "2031-05-17 15:00:00+05:30",
            "2031-05-17T09:30:00Z",
            "2031-05-17T09:30:00.000000123Z",
        ];
        for text in spellings {
            assert_eq!(start(text), Ok(Some(json!("2031-05-17T09:30:00.000000Z"))), "{text}");
            assert_eq!(end(text), start(text), "{text}");
        }
        assert_eq!(start("2031-05-17"), Ok(Some(json!("2031-05-17T00:00:00.000000Z"))));
        assert_eq!(end("2031-05-17"), Ok(Some(json!("2031-05-17T23:59:59.000000Z"))));
        for text in ["", "tomorrow", "1936776600", "0000-00-00 00:00:00", "0001-01-01 00:00:00+00"] {
            assert!(end(text).is_err_and(|why| why.contains(text)), "{text}");
        }
    }

    #[test]
    fn times_that_programs_store_for_no_limit_set_none() {
        for text in ["-infinity", "0000-00-00 00:00:00", "0001-01-01 00:00:00+00"] {
            assert_eq!(start(text), Ok(None), "{text}");
        }
        for text in ["infinity", "9999-12-31 23:59:59"] {
            assert_eq!(end(text), Ok(None), "{text}");
        }
    }

    #[test]
    fn permissions_are_read_from_lists_and_arrays() {
        for text in ["a.b.d, a.b.c", "a.b.c a.b.d", "{a.b.c,a.b.d}", r#"["a.b.c", "a.b.d"]"#] {
            assert_eq!(permissions(text), json!(["a.b.c", "a.b.d"]), "{text}");
        }
    }
}
