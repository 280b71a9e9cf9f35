//! Lengths of time, as people type them.

/// Parses `90m`, `1h30m` or `2 hours` into seconds.
pub fn parse_seconds(text: &str) -> Result<u32, &'static str> {
    let length = charter_input::parse_duration(text).filter(|length| length.subsec_nanos() == 0);
    let seconds = length.and_then(|length| u32::try_from(length.as_secs()).ok());
    seconds
        .filter(|seconds| *seconds > 0)
        .ok_or("use a length above zero in whole seconds, such as 30m, 1h30m or 2d")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_are_read_exactly_or_refused() {
        for text in ["90m", "1h30m", "1 hour 30 min", "5400s", "1.5h", "+90m", "5400000ms"] {
            assert_eq!(parse_seconds(text), Ok(5_400));
        }
        for text in [
            "", "0", "0s", "-1h", "1 month", "1M", "1ms", "NaN", "1.5s", "1.h", "1.2.3h", "60", "1h30",
            "99999d", "1é",
        ] {
            assert!(parse_seconds(text).is_err(), "{text}");
        }
        assert_eq!(parse_seconds("2w"), parse_seconds("14 days"));
        assert!(
            (1..90_000).all(|seconds| parse_seconds(&charter_events::duration_text(seconds)) == Ok(seconds))
        );
    }
}
