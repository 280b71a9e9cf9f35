//! Recognises a key that a spreadsheet has rewritten, because it took the key for a number, a date or a formula.
//!
//! A rewritten key names another object or user than the application does, so that, for example, a private object
//! would stay readable. Lost zeros at the start of a key leave no trace, and can't be recognised.

use std::fmt;

/// A spreadsheet keeps this many digits of a number, and replaces the others by zeros.
const DIGITS_KEPT: usize = 15;
/// A version such as `1.0` is a usual key. A longer number with that ending is not.
const VERSION_DIGITS_MAX: usize = 3;
const ERRORS: [&str; 10] =
    ["#NAME?", "#REF!", "#VALUE!", "#DIV/0!", "#N/A", "#NUM!", "#NULL!", "#WERT!", "#BEZUG!", "#NV"];
const MONTHS: &str = "jan feb mar mrz mär apr may mai jun jul aug sep sept oct okt nov dec dez";

/// A key that looks rewritten. It is displayed as the message for the file's author.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RewrittenKey {
    key: Box<str>,
    looks_like: &'static str,
    /// Whether the key must be refused. Otherwise it may be meant, and gets a warning.
    pub is_certain: bool,
}

impl RewrittenKey {
    /// Examines the whole text of a cell.
    pub fn of(key: &str) -> Option<Self> {
        let found = |looks_like, is_certain| Some(Self { key: key.into(), looks_like, is_certain });
        let number = key.strip_prefix('-').unwrap_or(key);
        match without_zero_decimals(number) {
            _ if key.len() > 64 => None,
            _ if has_exponent(number) => found("a rounded number", true),
            _ if ERRORS.contains(&key) || key.starts_with("###") => found("the error of a cell", true),
            _ if key.starts_with("=\"") && key.ends_with('"') => found("a formula", true),
            Some(whole) if is_digits(whole) => {
                found("a number with decimals", whole.len() > VERSION_DIGITS_MAX)
            }
            Some(whole) if is_grouped(whole) => found("a number with decimals", true),
            _ if is_grouped(number) => found("a number with separators", false),
            _ if has_lost_digits(number) => found("a rounded number", false),
            _ if is_date(key) => found("a date", false),
            _ if ["TRUE", "FALSE", "WAHR", "FALSCH"].contains(&key) => found("a truth value", false),
            _ => None,
        }
    }
}

impl fmt::Display for RewrittenKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = self.key.escape_debug();
        let looks_like = self.looks_like;
        if self.is_certain {
            write!(
                formatter,
                "a spreadsheet has rewritten the key as {looks_like}, `{key}`; format the column as text and fill it \
                 again, or use a JSON file if you mean this key"
            )
        } else {
            write!(
                formatter,
                "`{key}` looks like {looks_like}; check that no spreadsheet has rewritten this key"
            )
        }
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns `34001` for `34001.0` and for `34001,00`. Three zeros would be a group of thousands.
fn without_zero_decimals(text: &str) -> Option<&str> {
    let (whole, decimals) = text.rsplit_once(['.', ','])?;
    let is_group = decimals.len() == 3 && whole.len() <= 3;
    (is_digits(decimals) && decimals.bytes().all(|byte| byte == b'0') && !is_group).then_some(whole)
}

/// Matches `1.23457E+18` and `1E+18`, but not a hexadecimal key such as `1e18`.
fn has_exponent(text: &str) -> bool {
    let Some((mantissa, exponent)) = text.split_once(['E', 'e']) else { return false };
    let (whole, decimals) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, "0"));
    let is_marked = exponent.starts_with('+') || mantissa.contains(['.', ',']);
    let digits = exponent.trim_start_matches(['+', '-']);
    is_marked && whole.len() == 1 && is_digits(whole) && is_digits(decimals) && is_digits(digits)
}

/// Matches `34,001` and `1.234.567`, but not an address such as `192.168.100.200`.
fn is_grouped(text: &str) -> bool {
    let groups: Vec<&str> = text.split([',', '.', ' ', '\'', '’', '\u{a0}', '\u{202f}']).collect();
    let Some((first, others)) = groups.split_first() else { return false };
    let is_address = text.parse::<std::net::Ipv4Addr>().is_ok();
    let are_thousands = !others.is_empty() && others.iter().all(|group| group.len() == 3 && is_digits(group));
    are_thousands && is_digits(first) && first.len() <= 3 && !first.starts_with('0') && !is_address
}

fn has_lost_digits(text: &str) -> bool {
    is_digits(text) && text.len() > DIGITS_KEPT && text.trim_end_matches('0').len() <= DIGITS_KEPT
}

/// Matches `01-Mar`, `Mar-26`, `01. Mrz`, `3/1/2026` and `01.03.2026`, also with midnight after them.
fn is_date(text: &str) -> bool {
    let day = [" 00:00:00", " 00:00", " 0:00"].iter().find_map(|midnight| text.strip_suffix(midnight));
    let parts: Vec<&str> =
        day.unwrap_or(text).split(['-', '/', '.', ' ']).filter(|part| !part.is_empty()).collect();
    let is_small = |part: &str| is_digits(part) && part.len() <= 2;
    let is_month = |part: &str| {
        part.starts_with(char::is_uppercase) && MONTHS.split(' ').any(|month| month == part.to_lowercase())
    };
    match parts[..] {
        [first, second] => (is_small(first) && is_month(second)) || (is_month(first) && is_small(second)),
        [first, second, year] if is_small(first) && is_digits(year) => {
            is_month(second) || (is_small(second) && (year.len() == 4 || text.contains('/')))
        }
        [year, month, day_of_month] => {
            day.is_some() && [year, month, day_of_month].into_iter().all(is_digits)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn certainty(keys: &str) -> Vec<Option<bool>> {
        let mut found: Vec<_> =
            keys.split('|').map(|key| RewrittenKey::of(key).map(|it| it.is_certain)).collect();
        found.dedup();
        found
    }

    #[test]
    fn rewritten_key_is_certain_or_doubtful_and_an_ordinary_key_is_neither() {
        let certain =
            "34001.0|34001,00|34,001.00|1.23457E+18|1,23457E+18|1.2345e+18|1E+18|1.2E18|#NAME?|####|=\"007\"";
        assert_eq!(certainty(certain), [Some(true)]);
        let doubtful = "1.0|42.00|34,001|34.000|1 234 567|1234567890123450000|01-Mar|Mar-26|01. Mrz|3/1/2026|01.03.2026|\
                        1-Mar-26|2026-03-01 00:00:00|TRUE";
        assert_eq!(certainty(doubtful), [Some(false)]);
        let ordinary = "34001|007|1e18|1e-5|12e345|1.2.3|1.5|v1.0|192.168.100.200|2026-03-01|1234567890123456789|may-1|true";
        assert_eq!(certainty(ordinary), [None]);
    }
}
