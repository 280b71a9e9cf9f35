//! Reads a name or a description as people write it in a file: perhaps over several lines, or with spaces at its ends.

use charter_events::DisplayName;
use serde::{Deserialize, Deserializer, de::Error};

/// Trims the text and joins its lines. A blank text is no text.
pub(crate) fn in_one_line<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<DisplayName>, D::Error> {
    let Some(written) = Option::<String>::deserialize(deserializer)? else { return Ok(None) };
    let lines: Vec<&str> = written.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    if lines.is_empty() {
        return Ok(None);
    }
    let invalid = |_| D::Error::custom("use at most 128 characters, and no control characters");
    lines.join(" ").parse().map(Some).map_err(invalid)
}
