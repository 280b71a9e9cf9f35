//! Lengths of time, as people type them.

/// Parses `90m`, `1h30m` or `2 hours` into seconds.
pub fn parse_seconds(text: &str) -> Result<u32, &'static str> {
    seconds(&text.replace(' ', ""))
        .filter(|seconds| *seconds > 0)
        .ok_or("use a length above zero in whole seconds, minutes, hours or days, such as 30m, 1h30m or 2d")
}

fn seconds(mut rest: &str) -> Option<u32> {
    let mut sum: u32 = 0;
    while !rest.is_empty() {
        let (count, tail) = rest.split_at(rest.find(|char: char| !char.is_ascii_digit())?);
        let unit;
        (unit, rest) = tail.split_at(tail.find(|char: char| char.is_ascii_digit()).unwrap_or(tail.len()));
        let unit = match unit {
            "s" | "sec" | "second" | "seconds" => 1,
            "m" | "min" | "minute" | "minutes" => 60,
            "h" | "hour" | "hours" => 3_600,
            "d" | "day" | "days" => 86_400,
            _ => return None,
        };
        sum = sum.checked_add(count.parse::<u32>().ok()?.checked_mul(unit)?)?;
    }
    Some(sum)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_are_read_exactly_or_refused() {
        for text in ["90m", "1h30m", "1 hour 30 min", "5400s"] {
            assert_eq!(parse_seconds(text), Ok(5_400));
        }
        for text in
            ["", "0", "0s", "-1h", "1 month", "1M", "1ms", "NaN", "1.5h", "60", "1h30", "99999d", "1é"]
        {
            assert!(parse_seconds(text).is_err(), "{text}");
        }
        assert!(
            (1..90_000).all(|seconds| parse_seconds(&charter_events::duration_text(seconds)) == Ok(seconds))
        );
    }
}
