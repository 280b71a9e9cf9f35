//! Turns the application's texts into names that Charter accepts. A name gives no access, so no name may fail a run.

use charter_events::{Slug, unicode::slug_base};
use sha2::{Digest, Sha256};

const DISPLAY_NAME_CHARS_MAX: usize = 128;
const HASH_DIGITS: usize = 10;

pub(crate) fn display_name(text: &str) -> String {
    let cleaned = text.replace(char::is_control, " ");
    cleaned.trim().chars().take(DISPLAY_NAME_CHARS_MAX).collect::<String>().trim_end().to_owned()
}

/// A valid username stays as it is. Any other name is derived as for a user of a directory.
pub(crate) fn username(text: &str) -> String {
    if text.parse::<Slug>().is_ok() { text.to_owned() } else { slug_base(text, "user") }
}

/// Returns the username for a user whose own username is taken. It is the same in every run.
pub(crate) fn substitute_username(username: &str, external_id: &str) -> String {
    format!("{}-{}", slug_base(username, "user"), short_hash(external_id))
}

pub(crate) fn short_hash(text: &str) -> String {
    hex::encode(Sha256::digest(text)).chars().take(HASH_DIGITS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::DisplayName;

    #[test]
    fn every_text_gives_valid_names() {
        let long = format!("{} x", "é".repeat(127));
        for text in ["Ann", "bob@example.org", "\ta\nb ", "日本", "-x", &long, &"x".repeat(999)] {
            assert!(display_name(text).parse::<DisplayName>().is_ok(), "{text}");
            assert!(username(text).parse::<Slug>().is_ok(), "{text}");
            assert!(substitute_username(&username(text), "7").parse::<Slug>().is_ok(), "{text}");
        }
        assert_eq!(username("Bob@example.org"), "bob-example.org");
    }
}
