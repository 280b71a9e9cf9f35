//! Measures durations: repeats, median and spread. Must not know what is measured.

use std::time::Instant;

/// How often each measurement is repeated.
pub(crate) const REPEATS: usize = 11;

/// The spread of repeated measurements.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Spread {
    pub(crate) min: f64,
    pub(crate) median: f64,
    pub(crate) max: f64,
}

impl Spread {
    /// Computes the spread of samples.
    pub(crate) fn of(mut samples: Vec<f64>) -> Self {
        samples.sort_by(f64::total_cmp);
        let at = |index: usize| samples.get(index).copied().unwrap_or(f64::NAN);
        Self { min: at(0), median: at(samples.len() / 2), max: at(samples.len().saturating_sub(1)) }
    }

    /// Computes the spread of the ratios of samples that were taken in pairs.
    pub(crate) fn of_ratios(samples: &[f64], limits: &[f64]) -> Self {
        Self::of(samples.iter().zip(limits).map(|(sample, limit)| sample / limit).collect())
    }

    /// Formats the median, with the minimum and the maximum in brackets.
    pub(crate) fn text(self, format: impl Fn(f64) -> String) -> String {
        format!("{} [{}–{}]", format(self.median), format(self.min), format(self.max))
    }

    /// Converts the values to another unit.
    pub(crate) fn times(self, factor: f64) -> Self {
        Self { min: self.min * factor, median: self.median * factor, max: self.max * factor }
    }
}

/// Measures nanoseconds per item. Each repeat runs over all items.
pub(crate) fn each<T>(items: &[T], repeats: usize, mut work: impl FnMut(&T)) -> Spread {
    let samples = (0..repeats).map(|_| {
        let start = Instant::now();
        items.iter().for_each(&mut work);
        start.elapsed().as_nanos() as f64 / items.len() as f64
    });
    Spread::of(samples.collect())
}

/// Runs a function once, and returns its result and its nanoseconds.
pub(crate) fn once<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let start = Instant::now();
    let result = work();
    (result, start.elapsed().as_nanos() as f64)
}

/// Measures each item once, in nanoseconds.
pub(crate) fn one_by_one<T>(items: &[T], mut work: impl FnMut(&T) -> usize) -> Vec<(f64, usize)> {
    items
        .iter()
        .map(|item| {
            let (rows, nanos) = once(|| work(item));
            (nanos, rows)
        })
        .collect()
}

/// Formats a duration in a suitable unit.
pub(crate) fn time(nanos: f64) -> String {
    match nanos {
        n if n < 1_000.0 => format!("{n:.0} ns"),
        n if n < 1_000_000.0 => format!("{:.2} µs", n / 1e3),
        n if n < 1_000_000_000.0 => format!("{:.2} ms", n / 1e6),
        n => format!("{:.2} s", n / 1e9),
    }
}

/// Formats the median, with the minimum and the maximum in brackets.
pub(crate) fn shown(spread: Spread) -> String {
    spread.text(time)
}

/// Formats a count with three significant digits, such as 45,300.
pub(crate) fn count(value: f64) -> String {
    let step = 10_f64.powf((value.max(1.0).log10().floor() - 2.0).max(0.0));
    let mut digits = format!("{:.0}", (value / step).round() * step);
    let mut at = digits.len();
    while at > 3 {
        at -= 3;
        digits.insert(at, ',');
    }
    digits
}

/// Formats a ratio.
pub(crate) fn ratio(value: f64) -> String {
    let decimals = match value {
        ..0.1 => 3,
        0.1..10.0 => 2,
        _ => 1,
    };
    format!("{value:.decimals$}")
}
