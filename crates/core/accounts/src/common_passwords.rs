//! Passwords that attackers try first: common ones, and runs of characters. Must not know whose password is checked.

use std::{collections::HashSet, sync::LazyLock};

/// The common passwords, in lower case.
static COMMON: LazyLock<HashSet<&str>> = LazyLock::new(|| {
    let lines = include_str!("common_passwords.txt").lines().filter(|line| !line.starts_with('#'));
    lines.flat_map(str::split_ascii_whitespace).collect()
});

/// Whether a password is a common one, in any case, or consists of one repeated character or of consecutive ones.
pub(crate) fn is_common(password: &str) -> bool {
    let password = password.to_lowercase();
    COMMON.contains(password.as_str()) || is_run(&password)
}

/// Whether each character has the same distance to the one before it: 0, 1 or -1.
fn is_run(password: &str) -> bool {
    let codes: Vec<i64> = password.chars().map(|c| i64::from(u32::from(c))).collect();
    let mut steps = codes.iter().zip(codes.iter().skip(1)).map(|(this, next)| next - this);
    steps.next().is_some_and(|first| first.abs() <= 1 && steps.all(|step| step == first))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_password_is_found_in_any_case() {
        assert!(COMMON.len() >= 3_000, "{}", COMMON.len());
        assert!(
            COMMON
                .iter()
                .all(|password| password.chars().count() >= crate::PASSWORD_CHARS_MIN && !is_run(password))
        );
        for common in ["password", "PassWord1", "QWERTYUIOP", "iloveyou", "trustno1"] {
            assert!(is_common(common), "{common}");
        }
        for uncommon in ["correct horse battery", "password of mine", " password", "The MIT License"] {
            assert!(!is_common(uncommon), "{uncommon}");
        }
    }

    #[test]
    fn run_of_characters_counts_as_common() {
        for run in
            ["aaaaaaaa", "12345678", "87654321", "abcdefghijkl", "HGFEDCBA", "\u{431}\u{432}\u{433}\u{434}"]
        {
            assert!(is_common(run), "{run}");
        }
        for uncommon in ["aaaaaaab", "12345679", "acegikmo", "a", ""] {
            assert!(!is_run(uncommon), "{uncommon}");
        }
    }
}
