//! Text that users write into events, such as reasons.

use crate::Refusal;

/// Pasted text may have line breaks, and must not add lines to a table or an e-mail.
pub(crate) fn single_line(field: &str, text: &str, chars_max: usize) -> Result<String, Refusal> {
    if text.chars().nth(chars_max).is_some() {
        return Err(Refusal::limit(field, &format!("characters in the {field}"), chars_max));
    }
    Ok(cut_to_line(text, chars_max))
}

/// For what a cluster reports. That has happened, so no text in it is a reason to refuse the record.
pub(crate) fn cut_to_line(text: &str, chars_max: usize) -> String {
    let start: String = text.chars().take(chars_max).collect();
    start.replace(char::is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ")
}
