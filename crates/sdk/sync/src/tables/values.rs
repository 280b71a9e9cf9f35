//! Converts the values of columns to the values of items.

use charter_events::written_time::WrittenTime;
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

/// Reads a time as the databases print it. A time without an offset is in UTC, and a date stands for its beginning.
pub(super) fn time(text: &str) -> Option<Value> {
    let time = DateTime::from_timestamp_micros(WrittenTime::in_utc(text)?.start().as_micros())?;
    Some(time.to_rfc3339_opts(SecondsFormat::Micros, true).into())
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
            assert_eq!(time(text), Some(json!("2031-05-17T09:30:00.000000Z")), "{text}");
        }
        assert_eq!(time("2031-05-17"), Some(json!("2031-05-17T00:00:00.000000Z")));
        for text in ["", "tomorrow", "1936776600", "0000-00-00 00:00:00"] {
            assert_eq!(time(text), None, "{text}");
        }
    }

    #[test]
    fn permissions_are_read_from_lists_and_arrays() {
        for text in ["a.b.d, a.b.c", "a.b.c a.b.d", "{a.b.c,a.b.d}", r#"["a.b.c", "a.b.d"]"#] {
            assert_eq!(permissions(text), json!(["a.b.c", "a.b.d"]), "{text}");
        }
    }
}
