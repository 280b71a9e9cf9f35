//! Lengths of time, as people type them in options and settings.

use std::time::Duration;

const DECIMALS_MAX: u32 = 9;

/// Parses a length such as `90m`, `1h30m`, `1.5h` or `2 weeks`. It has to be a whole number of milliseconds.
///
/// Months and years have no fixed length, and a bare number has no unit, so those are refused.
pub fn parse_duration(text: &str) -> Option<Duration> {
    let is_of_number = |char: char| char.is_ascii_digit() || char == '.';
    let text = text.replace(' ', "");
    let mut rest = text.strip_prefix('+').unwrap_or(&text);
    let mut millis: u64 = 0;
    loop {
        let (number, tail) = rest.split_at(rest.find(|char| !is_of_number(char))?);
        let (unit, tail) = tail.split_at(tail.find(is_of_number).unwrap_or(tail.len()));
        millis = millis.checked_add(multiply(number, millis_of_unit(unit)?)?)?;
        if tail.is_empty() {
            return Some(Duration::from_millis(millis));
        }
        rest = tail;
    }
}

fn millis_of_unit(unit: &str) -> Option<u64> {
    match unit {
        "ms" => Some(1),
        "s" | "sec" | "second" | "seconds" => Some(1_000),
        "m" | "min" | "minute" | "minutes" => Some(60_000),
        "h" | "hour" | "hours" => Some(3_600_000),
        "d" | "day" | "days" => Some(86_400_000),
        "w" | "week" | "weeks" => Some(604_800_000),
        _ => None,
    }
}

/// Multiplies a decimal number. Returns `None` unless the product is a whole number.
fn multiply(number: &str, factor: u64) -> Option<u64> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let decimals = u32::try_from(fraction.len()).ok().filter(|count| *count <= DECIMALS_MAX)?;
    let divisor = 10_u64.pow(decimals);
    let of_fraction = fraction.parse::<u64>().ok()?.checked_mul(factor)?;
    let of_whole = whole.parse::<u64>().ok()?.checked_mul(factor)?;
    of_whole.checked_add(of_fraction / divisor).filter(|_| of_fraction.is_multiple_of(divisor))
}
