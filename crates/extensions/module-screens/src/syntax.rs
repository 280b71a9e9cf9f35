//! What the strings of a description may look like: paths, names and texts.

use crate::{
    fault::{Place, Result, is_printable, quoted},
    values::Text,
};

const PATH_BYTES_MAX: usize = 200;
const NAME_BYTES_MAX: usize = 64;
const MEMBER_DEPTH_MAX: usize = 4;
const LABEL_CHARS_MAX: usize = 60;
const SENTENCE_CHARS_MAX: usize = 300;

pub(crate) const OBJECT: &str = "{object}";
pub(crate) const ROW: &str = "{row}";

/// Allows only what needs no escape, so that a browser, a proxy and the server all read the same segments.
pub(crate) fn path(path: &str, placeholders: &[&str], place: &Place) -> Result {
    place.require(path.len() <= PATH_BYTES_MAX, format_args!("may have {PATH_BYTES_MAX} bytes"))?;
    for segment in path.split('/').filter(|segment| !placeholders.contains(segment)) {
        let is_placeholder = [OBJECT, ROW].contains(&segment);
        place.require(!is_placeholder, format_args!("{} stands for nothing here", quoted(segment)))?;
        let is_plain = segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
        place.require(
            is_plain && !matches!(segment, "" | "." | ".."),
            format_args!(
                "{} is not a path of the module's own API: its segments have letters, digits and `._-`, and \
                 none is empty, `.` or `..`",
                quoted(path)
            ),
        )?;
    }
    Ok(())
}

fn is_name(name: &str) -> bool {
    name.len() <= NAME_BYTES_MAX
        && name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
}

pub(crate) fn name(name: &str, place: &Place) -> Result {
    let reason =
        format!("must begin with a letter, and have at most {NAME_BYTES_MAX} letters, digits and `_-`");
    place.require(is_name(name), reason)
}

pub(crate) fn member(member: &str, place: &Place) -> Result {
    let is_valid = member.split('.').all(is_name) && member.split('.').count() <= MEMBER_DEPTH_MAX;
    place.require(is_valid, format_args!("must be at most {MEMBER_DEPTH_MAX} names with dots between them"))
}

pub(crate) fn line(line: &str, chars_max: usize, place: &Place) -> Result {
    place.require(!line.trim().is_empty(), "must not be empty")?;
    place.require(line.chars().count() <= chars_max, format_args!("may have {chars_max} characters"))?;
    place.require(line.chars().all(is_printable), "must be one line without control characters")
}

fn text(text: &Text, chars_max: usize, place: &Place) -> Result {
    line(&text.en, chars_max, &place.at("en"))?;
    text.de.iter().try_for_each(|german| line(german, chars_max, &place.at("de")))
}

/// The text of a button, a heading or a column.
pub(crate) fn label(label: &Text, place: &Place) -> Result {
    text(label, LABEL_CHARS_MAX, place)
}

/// Takes a text or an optional one.
pub(crate) fn sentence<'a>(sentence: impl Into<Option<&'a Text>>, place: &Place) -> Result {
    sentence.into().map_or(Ok(()), |sentence| text(sentence, SENTENCE_CHARS_MAX, place))
}
