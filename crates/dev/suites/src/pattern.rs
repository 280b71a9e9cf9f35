//! The patterns of `tests/suites.toml`, for names of tests and for paths.

/// Returns whether a text begins as the pattern says. A `*` in the pattern stands for any characters.
pub(crate) fn matches(pattern: &str, text: &str) -> bool {
    let mut parts = pattern.split('*');
    let after_beginning = text.strip_prefix(parts.next().unwrap_or_default());
    let find_next = |rest, part| str::split_once(rest, part).map(|(_, after)| after);
    after_beginning.and_then(|rest| parts.try_fold(rest, find_next)).is_some()
}

pub(crate) fn any_matches(patterns: &[String], text: &str) -> bool {
    patterns.iter().any(|pattern| matches(pattern, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pattern_matches_the_beginning_and_a_star_stands_for_anything() {
        for (pattern, text, expected) in [
            ("crates/core/", "crates/core/engine/src/lib.rs", true),
            ("crates/core/", "other/crates/core/lib.rs", false),
            ("*.sh", "tests/package.sh", true),
            ("*.sh", "tests/shell", false),
            ("p a::*on_postgres", "p a::restores::on_postgres", true),
            ("p a::*on_postgres", "p b::restores::on_postgres", false),
            ("p *", "p anything", true),
            ("p *", "p::other anything", false),
            ("a*b*c", "a c b", false),
        ] {
            assert_eq!(matches(pattern, text), expected, "{pattern} on {text}");
        }
    }
}
