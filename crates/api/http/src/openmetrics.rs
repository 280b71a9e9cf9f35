//! Converts metrics from Prometheus' text format to OpenMetrics 1.0, for clients that request it. Owns the format; must
//! not know what is measured.

use std::{collections::BTreeSet, fmt::Write};

/// The media type of OpenMetrics.
pub(crate) const OPENMETRICS_TYPE: &str = "application/openmetrics-text";

/// The units that the name of a metric may end with.
const UNITS: [&str; 2] = ["seconds", "bytes"];

/// Converts text in Prometheus' format.
pub(crate) fn to_openmetrics(text: &str) -> String {
    let counters: BTreeSet<&str> = text
        .lines()
        .filter_map(|line| line.strip_prefix("# TYPE ")?.strip_suffix(" counter")?.strip_suffix("_total"))
        .collect();
    let mut output = String::with_capacity(text.len());
    for line in text.lines().filter(|line| !line.is_empty()) {
        let Some((kind, name, rest)) = parse_metadata_line(line) else {
            push_line(&mut output, format_args!("{line}"));
            continue;
        };
        let family = name.strip_suffix("_total").filter(|family| counters.contains(family)).unwrap_or(name);
        push_line(&mut output, format_args!("# {kind} {family} {rest}"));
        let unit = UNITS.iter().find(|unit| family.rsplit('_').next() == Some(**unit));
        if let ("TYPE", Some(unit)) = (kind, unit) {
            push_line(&mut output, format_args!("# UNIT {family} {unit}"));
        }
    }
    output.push_str("# EOF\n");
    output
}

fn push_line(output: &mut String, line: std::fmt::Arguments<'_>) {
    // Writing to a `String` can't fail.
    let _ = writeln!(output, "{line}");
}

fn parse_metadata_line(line: &str) -> Option<(&str, &str, &str)> {
    let mut parts = line.strip_prefix("# ")?.splitn(3, ' ');
    let kind = parts.next()?;
    let name = parts.next()?;
    let rest = parts.next()?;
    matches!(kind, "TYPE" | "HELP").then_some((kind, name, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counter_names_units_and_end_are_converted() {
        let text = "# HELP a_total How many.\n# TYPE a_total counter\na_total{b=\"c d\"} 3\n\n\
                    # TYPE e_seconds histogram\ne_seconds_bucket{le=\"+Inf\"} 1\ne_seconds_sum 2\n\n\
                    # TYPE f_total gauge\nf_total 1\n";
        let expected = "# HELP a How many.\n# TYPE a counter\na_total{b=\"c d\"} 3\n\
                    # TYPE e_seconds histogram\n# UNIT e_seconds seconds\n\
                    e_seconds_bucket{le=\"+Inf\"} 1\ne_seconds_sum 2\n\
                    # TYPE f_total gauge\nf_total 1\n# EOF\n";
        assert_eq!(to_openmetrics(text), expected);
        assert_eq!(to_openmetrics(""), "# EOF\n");
    }
}
