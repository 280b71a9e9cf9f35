//! Reads the times at which directories lock an account or let it expire, as exports and spreadsheets write them.

use crate::table::is_one_of;
use charter_events::{Timestamp, written_time::WrittenTime};

const SECOND_MICROS: i64 = 1_000_000;
const DAY_MICROS: i64 = 86_400 * SECOND_MICROS;
/// Active Directory counts tenths of a microsecond from 1601, which is this long before 1970.
const MICROS_FROM_1601: i64 = 11_644_473_600 * SECOND_MICROS;
/// A spreadsheet counts days from the end of 1899, which is this long before 1970.
const DAYS_FROM_1899: i64 = 25_569;
const NEVER: &str = "never neverexpires notset none null na nie niemals jamais nunca";
const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/// A time that may be known only roughly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Moment {
    Never,
    /// The first and the last time that a text can mean. `1/2/2027` may be in January or in February.
    Between {
        earliest: Timestamp,
        latest: Timestamp,
    },
}

impl Moment {
    /// Reads the text of a cell. The known heading of its column gives the unit of a number.
    pub(crate) fn read(text: &str, heading: &str) -> Option<Self> {
        if is_one_of(NEVER, text) || text == "-" {
            return Some(Self::Never);
        }
        // Programs write the start of their calendar for a time that is not set, which `of_date` knows.
        if let Some(time) = text.parse().ok().filter(|time: &Timestamp| time.as_micros() > 0) {
            return Some(Self::at(time));
        }
        if text.starts_with("/Date(") {
            return text.parse().ok().map(Self::at);
        }
        let by_number = || Self::of_number(whole_number(text)?, heading);
        generalized_time(text)
            .map(Self::at)
            .or_else(by_number)
            .or_else(|| Self::of_rounded_number(text, heading))
            .or_else(|| Self::of_date(text))
    }

    /// Returns none if that depends on how the text is meant.
    pub(crate) fn has_passed(self, now: Timestamp) -> Option<bool> {
        match self {
            Self::Never => Some(false),
            Self::Between { earliest, latest } => {
                ((earliest <= now) == (latest <= now)).then_some(latest <= now)
            }
        }
    }

    const fn at(time: Timestamp) -> Self {
        Self::Between { earliest: time, latest: time }
    }

    fn spanning(self, other: Self) -> Option<Self> {
        match (self, other) {
            (Self::Between { earliest, latest }, Self::Between { earliest: first, latest: last }) => {
                Some(Self::Between { earliest: earliest.min(first), latest: latest.max(last) })
            }
            _ => (self == other).then_some(self),
        }
    }

    fn of_number(number: i64, heading: &str) -> Option<Self> {
        let after_1970 = |count: i64, unit: i64| Self::at(from_micros(count.saturating_mul(unit)));
        Some(match number {
            // `chage --expiredate 0` is a usual way to end an account.
            0.. if heading == "shadowexpire" => after_1970(number, DAY_MICROS),
            -1 | 0 | i64::MAX => Self::Never,
            1.. if heading == "sambakickofftime" => after_1970(number, SECOND_MICROS),
            1..1_000_000 => {
                after_1970(number - DAYS_FROM_1899, DAY_MICROS).spanning(after_1970(number, DAY_MICROS))?
            }
            19_000_101..=99_991_231 => Self::at(day_end(number / 10_000, number / 100 % 100, number % 100)?),
            100_000_000..100_000_000_000 => after_1970(number, SECOND_MICROS),
            100_000_000_000..10_000_000_000_000 => after_1970(number, 1_000),
            10_000_000_000_000_000.. => Self::at(from_micros(number / 10 - MICROS_FROM_1601)),
            _ => return None,
        })
    }

    fn of_rounded_number(text: &str, heading: &str) -> Option<Self> {
        let RoundedNumber { number, unit } = RoundedNumber::of(text)?;
        let bound = |number: i64| Self::of_number(number.min(i64::MAX - 1), heading);
        bound(number - unit / 2)?.spanning(bound(number.saturating_add(unit / 2))?)
    }

    /// A time without a zone is taken as UTC, and a day without a time lasts to its end.
    fn of_date(text: &str) -> Option<Self> {
        let date = WrittenDate::of(text)?;
        // Programs write the start of their calendar for a time that is not set.
        if [1, 1600, 1601].contains(&date.year) {
            return Some(Self::Never);
        }
        if date.year > 9999 {
            return Some(Self::at(Timestamp::MAX));
        }
        if let Ok(time) = text.parse::<WrittenTime>() {
            return Some(Self::at(time.end()));
        }
        let reading = |month: i64, day: i64| {
            let end = day_end(date.year, month, day)?;
            let time = date.seconds.map_or(0, |seconds| (seconds + 1) * SECOND_MICROS - DAY_MICROS);
            Some(Self::at(end.saturating_add_micros(time)))
        };
        let swapped = reading(date.day, date.month).filter(|_| date.may_be_swapped);
        match (reading(date.month, date.day), swapped) {
            (Some(one), Some(other)) => one.spanning(other),
            (one, other) => one.or(other),
        }
    }
}

fn from_micros(micros: i64) -> Timestamp {
    Timestamp::default().saturating_add_micros(micros)
}

fn day_end(year: i64, month: i64, day: i64) -> Option<Timestamp> {
    format!("{year:04}-{month:02}-{day:02}T23:59:59Z").parse().ok()
}

/// A spreadsheet saves a long number as `1.33485E+17`, and so loses its last digits.
struct RoundedNumber {
    number: i64,
    /// What the last written digit is worth.
    unit: i64,
}

impl RoundedNumber {
    fn of(text: &str) -> Option<Self> {
        let (mantissa, exponent) = text.split_once(['E', 'e'])?;
        let (whole, decimals) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
        let digits: i64 = format!("{whole}{decimals}").parse().ok().filter(|digits| *digits >= 0)?;
        let lost_digits = exponent.parse::<u32>().ok()?.checked_sub(u32::try_from(decimals.len()).ok()?);
        // `5.1400E+02` has more digits than its number needs, and `0.00E+00` too.
        let Some(lost_digits) = lost_digits else {
            let shorter = mantissa.strip_suffix('0').filter(|_| mantissa.len() < 40)?;
            return Self::of(&format!("{shorter}E{exponent}"));
        };
        let unit = 10_i64.checked_pow(lost_digits)?;
        Some(Self { number: digits.saturating_mul(unit), unit })
    }
}

/// Reads a whole number, which a spreadsheet may have saved as `66,050`, `514.00` or `5.14E+02`.
pub(crate) fn whole_number(text: &str) -> Option<i64> {
    if let Some(RoundedNumber { number, unit: 1 }) = RoundedNumber::of(text) {
        return Some(number);
    }
    let text = [".0", ",0", ".00", ",00"].iter().find_map(|end| text.strip_suffix(end)).unwrap_or(text);
    let mut groups = text.split([',', '.', ' ', '\'', '’']);
    let first = groups.next()?;
    let digits =
        groups.try_fold(first.to_owned(), |digits, group| (group.len() == 3).then(|| digits + group))?;
    digits.parse().ok()
}

/// Reads LDAP's form of a time (RFC 4517), such as `20240101120000.0Z`. OpenLDAP locks for ever with the year 0.
fn generalized_time(text: &str) -> Option<Timestamp> {
    let (digits, rest) =
        text.split_at(text.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(text.len()));
    let zone = rest.trim_start_matches(|letter: char| letter.is_ascii_digit() || ".,".contains(letter));
    // A number of seconds also has ten digits, but no zone.
    if ![10, 12, 14].contains(&digits.len()) || (zone.is_empty() && digits.len() != 14) {
        return None;
    }
    if digits.starts_with("0000") {
        return Some(Timestamp::MIN);
    }
    let digits = format!("{digits:0<14}");
    let part = |start: usize| digits.get(start..start + 2).unwrap_or_default();
    let date = format!("{}{}-{}-{}", part(0), part(2), part(4), part(6));
    let zone = if zone.is_empty() { "Z" } else { zone };
    let time: WrittenTime = format!("{date}T{}:{}:{}{zone}", part(8), part(10), part(12)).parse().ok()?;
    Some(time.start())
}

/// The parts of a date in any usual order, such as `2027-03-31`, `31.03.2027 17:00` or `March 31, 2027 5:00 PM`.
struct WrittenDate {
    year: i64,
    month: i64,
    day: i64,
    /// Whether the month could be the day, as in `1/2/2027`.
    may_be_swapped: bool,
    /// The time of day.
    seconds: Option<i64>,
}

impl WrittenDate {
    fn of(text: &str) -> Option<Self> {
        let text = text.to_lowercase();
        let words: Vec<&str> = text.split(|letter: char| !letter.is_alphabetic()).collect();
        let named_month = (1..).zip(MONTHS).find(|(_, name)| words.iter().any(|word| word.starts_with(name)));
        let time_start = text.find(':').and_then(|colon| text.get(..colon)).map_or(text.len(), |before| {
            before.trim_end_matches(|letter: char| letter.is_ascii_digit()).len()
        });
        let (date, time) = text.split_at(time_start);
        let parts: Vec<&str> = digit_groups(date).collect();
        let number = |digits: &str| digits.parse::<i64>().ok();
        let (year, month, day) = match (named_month, parts.as_slice()) {
            (Some((month, _)), &[year, day]) if year.len() >= 4 => (year, month, day),
            (Some((month, _)), &[day, year]) => (year, month, day),
            (None, &[year, month, day]) if year.len() >= 4 => (year, number(month)?, day),
            (None, &[day, month, year]) => (year, number(month)?, day),
            _ => return None,
        };
        let century = if year.len() == 2 { 2000 } else { 0 };
        let begins_with_year = parts.first().is_some_and(|first| first.len() >= 4);
        Some(Self {
            year: number(year)? + century,
            month,
            day: number(day)?,
            may_be_swapped: named_month.is_none() && !begins_with_year && !date.contains('.'),
            seconds: if time.is_empty() { None } else { Some(seconds_of_day(time, &words)?) },
        })
    }
}

fn digit_groups(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_digit()).filter(|digits| !digits.is_empty())
}

fn seconds_of_day(time: &str, words: &[&str]) -> Option<i64> {
    let mut numbers = digit_groups(time).map(|digits| digits.parse::<i64>().ok());
    let hour = numbers.next()?.filter(|hour| *hour < 24)?;
    let minute = numbers.next()?.filter(|minute| *minute < 60)?;
    let hour = match (words.contains(&"am"), words.contains(&"pm")) {
        (true, _) => hour % 12,
        (_, true) => hour % 12 + 12,
        _ => hour,
    };
    Some((hour * 60 + minute) * 60)
}
