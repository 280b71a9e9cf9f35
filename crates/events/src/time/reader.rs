//! The one reader of times, for the API, options and files. It takes RFC 3339, and what the usual languages, shells and
//! databases print. Must not guess: a text that could mean two times is refused.

use super::Timestamp;
use chrono::{DateTime, NaiveDate, NaiveDateTime, NaiveTime};

/// No program prints a longer time, even with the name of its zone.
const TEXT_BYTES_MAX: usize = 128;
const SECOND_MICROS: i64 = 1_000_000;
/// The forms with the names of a weekday and a month: those of Java's `Date` and of `date`, and JavaScript's.
const FORMS_WITH_NAMES: [&str; 2] = ["%a %b %e %H:%M:%S %#z %Y", "%a %b %d %Y %H:%M:%S GMT%z"];

/// What a text says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reading {
    /// A time with its zone.
    Exact(Timestamp),
    /// A date with a time of day, but without a zone. The value takes the zone as UTC.
    WithoutZone(Timestamp),
    /// A date. The value is its start in UTC.
    Date(Timestamp),
}

/// Reads a text. Decimals beyond a microsecond are cut off.
pub(crate) fn read(text: &str) -> Option<Reading> {
    let text = Some(text.trim()).filter(|text| text.len() <= TEXT_BYTES_MAX && text.is_ascii())?;
    let other = || of_dotnet_json(text).or_else(|| with_names(text)).map(Reading::Exact);
    of_iso_8601(text).or_else(other)
}

fn of_iso_8601(text: &str) -> Option<Reading> {
    let mut rest = Rest(text);
    let date = rest.date()?;
    if rest.0.is_empty() {
        // Eight digits without hyphens are more likely a number, such as an offset in the log.
        let start = micros_of(date.and_time(NaiveTime::MIN), 0)?;
        return text.contains('-').then_some(Reading::Date(start));
    }
    rest.0 = rest.0.strip_prefix(['T', 't', ' '])?;
    let local = date.and_time(rest.time_of_day()?);
    if rest.0.is_empty() {
        return micros_of(local, 0).map(Reading::WithoutZone);
    }
    let offset_seconds = rest.offset_seconds()?;
    is_remark(rest.0).then_some(Reading::Exact(micros_of(local, offset_seconds)?))
}

fn micros_of(local: NaiveDateTime, offset_seconds: i64) -> Option<Timestamp> {
    Timestamp::from_micros(local.and_utc().timestamp_micros() - offset_seconds * SECOND_MICROS)
}

/// The part of a text that has not been read.
struct Rest<'a>(&'a str);

impl Rest<'_> {
    fn skip(&mut self, sign: char) -> bool {
        self.0.strip_prefix(sign).map(|rest| self.0 = rest).is_some()
    }

    fn number(&mut self, length: usize) -> Option<u32> {
        let (digits, rest) = self.0.split_at_checked(length)?;
        let number = digits.parse().ok().filter(|_| digits.bytes().all(|byte| byte.is_ascii_digit()))?;
        self.0 = rest;
        Some(number)
    }

    /// Reads two digits, with or without a colon before them, if they follow.
    fn next_part(&mut self) -> Option<u32> {
        let mut ahead = Rest(self.0);
        ahead.skip(':');
        let part = ahead.number(2)?;
        self.0 = ahead.0;
        Some(part)
    }

    fn date(&mut self) -> Option<NaiveDate> {
        let year = self.number(4)?;
        let has_hyphens = self.skip('-');
        let month = self.number(2)?;
        (self.skip('-') == has_hyphens).then_some(())?;
        NaiveDate::from_ymd_opt(year.try_into().ok()?, month, self.number(2)?)
    }

    fn time_of_day(&mut self) -> Option<NaiveTime> {
        let hour = self.number(2)?;
        let has_colons = self.0.starts_with(':');
        let minute = self.next_part()?;
        let Some(second) = self.next_part() else { return NaiveTime::from_hms_opt(hour, minute, 0) };
        // PowerShell's `FileDateTimeUniversal` has decimals without a point.
        let has_decimals =
            self.skip('.') || self.skip(',') || (!has_colons && self.0.starts_with(char::is_numeric));
        let micros = if has_decimals { self.micros()? } else { 0 };
        match second {
            // Chrono writes a leap second as a second that lasts twice as long.
            60 => NaiveTime::from_hms_micro_opt(hour, minute, 59, micros + 1_000_000),
            _ => NaiveTime::from_hms_micro_opt(hour, minute, second, micros),
        }
    }

    fn micros(&mut self) -> Option<u32> {
        let length = self.0.bytes().take_while(u8::is_ascii_digit).count();
        let kept = length.min(6);
        let micros = self.number(kept)? * 10_u32.pow(u32::try_from(6 - kept).ok()?);
        self.0 = self.0.get(length - kept..)?;
        Some(micros)
    }

    /// Reads `Z`, `UTC`, `+01`, `+0100`, `+01:00` or `+00:53:28`.
    fn offset_seconds(&mut self) -> Option<i64> {
        self.skip(' ');
        if ["Z", "z", "UTC", "GMT"].contains(&self.0) {
            self.0 = "";
            return Some(0);
        }
        if self.skip('Z') {
            return Some(0);
        }
        let is_west = self.skip('-');
        (is_west || self.skip('+')).then_some(())?;
        let hours = self.number(2).filter(|hours| *hours < 24)?;
        let minutes = self.next_part().unwrap_or(0);
        let seconds = self.next_part().unwrap_or(0);
        let offset = i64::from(hours * 3_600 + minutes * 60 + seconds);
        (minutes < 60 && seconds < 60).then_some(if is_west { -offset } else { offset })
    }
}

/// Whether what follows the offset adds nothing to it: Java's `[Europe/Berlin]`, or Go's ` CET m=+0.001`.
fn is_remark(text: &str) -> bool {
    let without_clock = text.split_once(" m=").map_or(text, |(before, _)| before);
    let is_abbreviation = |name: &str| match name.strip_prefix(['+', '-']) {
        Some(digits) => digits.parse::<u16>().is_ok(),
        None => (3..=5).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphabetic()),
    };
    let is_annotation = text.starts_with('[') && text.ends_with(']') && !text.contains(' ');
    text.is_empty() || is_annotation || without_clock.strip_prefix(' ').is_some_and(is_abbreviation)
}

/// Reads `/Date(1772366400000)/`, as .NET and Windows PowerShell write JSON. An offset after the number is ignored.
fn of_dotnet_json(text: &str) -> Option<Timestamp> {
    let inner = text.strip_prefix("/Date(")?.strip_suffix(")/")?;
    let offset_start = inner.rfind(['+', '-']).filter(|start| *start > 0).unwrap_or(inner.len());
    Timestamp::from_micros(inner.get(..offset_start)?.parse::<i64>().ok()?.checked_mul(1_000)?)
}

/// Reads a time with the name of its month. A zone such as `CST` or `IST` has several meanings, so only UTC may have a
/// name in place of an offset.
fn with_names(text: &str) -> Option<Timestamp> {
    let without_remark = text.split_once(" (").map_or(text, |(before, _)| before);
    let with_offset = |word| if matches!(word, "UTC" | "GMT") { "+0000" } else { word };
    let words: Vec<&str> = without_remark.split_whitespace().map(with_offset).collect();
    let text = words.join(" ");
    let of_mail = words.last().filter(|zone| zone.starts_with(['+', '-']));
    let of_mail = of_mail.and_then(|_| DateTime::parse_from_rfc2822(&text).ok());
    let other = || FORMS_WITH_NAMES.iter().find_map(|form| DateTime::parse_from_str(&text, form).ok());
    Timestamp::from_micros(of_mail.or_else(other)?.timestamp_micros())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exact(text: &str) -> String {
        match read(text) {
            Some(Reading::Exact(time)) => time.to_string(),
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn each_program_s_spelling_gives_the_same_time() {
        let whole_seconds = [
            "2026-03-01t12:00:00z",
            "2026-03-01T12:00:00-00:00",
            "2026-03-01T11:59:60Z",
            " 2026-03-01T12:00:00Z\r\n",
            "2026-03-01 12:00:00 +0000 UTC",
            "2026-03-01 17:45:00 +0545 +0545",
            "2026-03-01T12:00Z",
            "2026-03-01T13:00+01:00[Europe/Berlin]",
            "2026-03-01T12:00Z[UTC]",
            "2026-03-01T13:00:00.000+0100",
            "Sun Mar 01 12:00:00 UTC 2026",
            "Sun Mar  1 12:00:00 GMT 2026",
            "Sun Mar 01 2026 13:00:00 GMT+0100 (Central European Standard Time)",
            "Sun, 01 Mar 2026 12:00:00 GMT",
            "Sun, 01 Mar 2026 12:00:00 UTC",
            "Sun, 1 Mar 2026 07:00:00 -0500",
            "2026-03-01 12:00:00Z",
            "2026-03-01 13:00:00 +01:00",
            "/Date(1772366400000)/",
            "/Date(1772366400000+0100)/",
            "20260301T120000Z",
            "20260301T1200000000Z",
            "2026-03-01 12:00:00+00",
            "2026-03-01 12:53:28+00:53:28",
            "2026-03-01 12:00:00 UTC",
        ];
        for text in whole_seconds {
            assert_eq!(exact(text), "2026-03-01T12:00:00Z", "{text}");
        }
        let with_decimals = [
            "2026-03-01T12:00:00.123456789Z",
            "2026-03-01T12:00:00.123456999999999999999999Z",
            "2026-03-01 13:00:00.123456789 +0100 CET m=+0.000012345",
            "2026-03-01T07:00:00.1234567-05:00",
            "2026-03-01 17:30:00.123456+05:30",
            "2026-03-01T12:00:00,123456789+00:00",
        ];
        for text in with_decimals {
            assert_eq!(exact(text), "2026-03-01T12:00:00.123456Z", "{text}");
        }
        assert_eq!(exact("9999-12-31T23:59:59.9999999+00:00"), "9999-12-31T23:59:59.999999Z");
        assert_eq!(exact("1969-12-31T23:59:59.9999999Z"), "1969-12-31T23:59:59.999999Z");
    }

    #[test]
    fn text_that_could_mean_several_times_is_not_read() {
        for text in [
            "3/1/2026 12:00:00 PM +01:00",
            "Sun Mar 01 12:00:00 CST 2026",
            "Sun, 01 Mar 2026 12:00:00 CST",
            "2026-03-01 12:00:00 CET",
            "2026-03-01T12:00:00 01:00",
            "2026-03-01T12:00:00+01:00 tomorrow",
            "2026-03-01T12:00:00+01:60",
            "2026-03-01T12:00:00.Z",
            "2026-03-01T24:00:00Z",
            "2026-03-01T12Z",
            "2026-0301",
            "20260301",
        ] {
            assert_eq!(read(text), None, "{text}");
        }
        assert!(matches!(read("2026-03-01 12:00:00.5"), Some(Reading::WithoutZone(_))));
    }
}
