//! Value types from the texts of a test.

/// Parses a text as a value type.
///
/// # Panics
/// Panics if the text is not valid.
pub fn parsed<T: std::str::FromStr<Err: std::fmt::Debug>>(text: &str) -> T {
    text.parse().expect("a test's name, key or pattern is valid")
}

/// Parses texts as value types, sorted and without duplicates.
pub fn sorted<T: std::str::FromStr<Err: std::fmt::Debug> + Ord>(
    texts: impl IntoIterator<Item = impl AsRef<str>>,
) -> Vec<T> {
    let mut all: Vec<T> = texts.into_iter().map(|text| parsed(text.as_ref())).collect();
    all.sort();
    all.dedup();
    all
}
