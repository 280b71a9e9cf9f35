//! The path of a request, and the patterns that it is compared with.
//!
//! The application behind a gateway parses the path again. A path that applications read in different ways is refused,
//! because no decision about it would be safe.

use super::separators::{AmbiguousPath, SEPARATORS};
use percent_encoding::percent_decode_str;

/// The longest path, in bytes.
const PATH_BYTES_MAX: usize = 8 * 1024;

/// Returns the decoded segments of a path, without its query. A trailing slash makes no difference.
pub(super) fn segments(target: &str) -> Result<Vec<String>, &'static str> {
    let path = target.split_once('?').map_or(target, |(path, _)| path);
    if path.len() > PATH_BYTES_MAX {
        return Err("is longer than 8,192 bytes");
    }
    if path.contains(['#', ' ']) {
        return Err("has `#` or a space that is not encoded");
    }
    split(path)?.map(decode).collect()
}

/// Whether the query has `_method`, by which Symfony and others use another method. PHP drops spaces before a name,
/// reads `.` in it as `_`, and ends it at `[` or a null byte.
pub(super) fn overrides_method(target: &str) -> bool {
    let query = target.split_once('?').map_or("", |(_, query)| query);
    query.split(['&', ';']).any(|parameter| {
        let decoded = percent_decode_str(parameter).decode_utf8_lossy();
        let name = decoded.trim_start_matches([' ', '+']).split(['=', '[', '\0']).next().unwrap_or_default();
        ["_method", ".method"].iter().any(|known| name.eq_ignore_ascii_case(known))
    })
}

fn split(path: &str) -> Result<impl Iterator<Item = &str>, &'static str> {
    Ok(path.strip_prefix('/').ok_or("does not begin with `/`")?.split_terminator('/'))
}

fn decode(segment: &str) -> Result<String, &'static str> {
    let text = percent_decode_str(segment).decode_utf8().map_err(|_| "is not UTF-8")?;
    let is_encoded_again = percent_decode_str(&text).count() != text.len();
    let is_dots = |piece: &str| !piece.is_empty() && piece.trim_end_matches([' ', '.']).is_empty();
    if text.is_empty() {
        Err("has two slashes in a row")
    } else if text.split(SEPARATORS).any(is_dots) {
        Err("has `.` or `..` as a segment")
    } else if text.contains('\\') {
        Err("has a backslash")
    } else if text.contains(char::is_control) {
        Err("has a control character")
    } else if is_encoded_again {
        Err("is encoded twice")
    } else {
        Ok(text.into_owned())
    }
}

fn decode_literal(segment: &str) -> Result<String, &'static str> {
    let text = decode(segment)?;
    if text.contains(SEPARATORS) {
        return Err(
            "has an encoded slash or a semicolon, which only `/**` with `rest_may_have` can stand for",
        );
    }
    Ok(text)
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Segment {
    Literal(String),
    Variable(String),
}

impl Segment {
    fn could_be(&self, text: &str) -> bool {
        match self {
            Self::Literal(literal) => fit_of_segment(literal, text) != Fit::No,
            Self::Variable(_) => true,
        }
    }
}

/// A path with variables, such as `/servers/{name}/**`.
#[derive(Debug, Clone)]
pub(super) struct PathPattern {
    segments: Vec<Segment>,
    /// Whether it ends in `/**`, which stands for any number of further segments.
    is_prefix: bool,
}

/// How a path fits a pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    No,
    /// A segment is the pattern's, followed by `.`, a space or `:`. Rails reads `users.json` as `users`, and Windows
    /// does so with `users.`, `users ` and `users::$DATA`.
    WithSuffix,
    InAnotherCase,
    Exactly,
}

impl PathPattern {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let fault = |cause: &str| format!("the path {cause}");
        let (fixed, is_prefix) = text.strip_suffix("/**").map_or((text, false), |fixed| (fixed, true));
        let mut pattern = Self { segments: Vec::new(), is_prefix };
        for part in split(if is_prefix && fixed.is_empty() { "/" } else { fixed }).map_err(fault)? {
            let segment = match part.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) {
                Some(name) if pattern.position(name).is_some() => return Err(fault("has a variable twice")),
                Some(name) if is_variable_name(name) => Segment::Variable(name.to_owned()),
                _ if part.contains(['{', '}', '*', '?']) => {
                    return Err(format!(
                        "`{part}` is not a valid segment: use a text, `{{name}}`, or `**` at the end"
                    ));
                }
                _ if is_notation_of_another_router(part) => {
                    return Err(format!(
                        "`{part}` looks like a pattern of another router, and would match only this exact \
                         text: write a variable as `{{name}}`, or percent-encode the text"
                    ));
                }
                _ => Segment::Literal(decode_literal(part).map_err(fault)?),
            };
            pattern.segments.push(segment);
        }
        Ok(pattern)
    }

    /// Returns which segment a variable stands for.
    pub(super) fn position(&self, name: &str) -> Option<usize> {
        self.segments.iter().position(|segment| matches!(segment, Segment::Variable(known) if known == name))
    }

    pub(super) fn fit(&self, path: &[String]) -> Fit {
        if !self.allows_length(path.len()) {
            return Fit::No;
        }
        self.fit_of_beginning(path)
    }

    /// Returns the position of the first segment that `**` stands for.
    pub(super) fn start_of_rest(&self) -> Option<usize> {
        self.is_prefix.then_some(self.segments.len())
    }

    /// Whether some reading of a path could fit, because of its separators. In doubt, it could.
    pub(super) fn could_fit(&self, path: &AmbiguousPath<'_>) -> bool {
        if self.fit_of_beginning(path.plain) == Fit::No {
            return false;
        }
        let Some(further) = self.segments.get(path.plain.len()..) else { return false };
        let mut pieces = path.pieces().peekable();
        // No reading drops the first piece, unless it is empty.
        let begins_otherwise = pieces.peek().is_some_and(|first| {
            !first.is_empty() && !further.first().is_some_and(|segment| segment.could_be(first))
        });
        !begins_otherwise && further.iter().all(|segment| pieces.any(|piece| segment.could_be(piece)))
    }

    /// Compares as many segments as both have.
    fn fit_of_beginning(&self, path: &[String]) -> Fit {
        let fits = self.segments.iter().zip(path).map(|(segment, text)| match segment {
            Segment::Literal(literal) => fit_of_segment(literal, text),
            Segment::Variable(_) => Fit::Exactly,
        });
        fits.min().unwrap_or(Fit::Exactly)
    }

    /// Whether this pattern, which `path` fits, spells out every segment that has a suffix for `earlier`.
    pub(super) fn names_suffixes(&self, earlier: &Self, path: &[String]) -> bool {
        earlier.segments.iter().zip(path).enumerate().all(|(position, (segment, text))| match segment {
            Segment::Literal(literal) if fit_of_segment(literal, text) == Fit::WithSuffix => {
                matches!(self.segments.get(position), Some(Segment::Literal(_)))
            }
            _ => true,
        })
    }

    /// Whether every path that fits `other` fits this one too, in any case.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.allows_length(other.segments.len())
            && (self.is_prefix || !other.is_prefix)
            && self.segments.iter().zip(&other.segments).all(|pair| match pair {
                (Segment::Variable(_), _) => true,
                (Segment::Literal(own), Segment::Literal(other)) => folded(own).eq(folded(other)),
                (Segment::Literal(_), Segment::Variable(_)) => false,
            })
    }

    fn allows_length(&self, length: usize) -> bool {
        length == self.segments.len() || (self.is_prefix && length > self.segments.len())
    }
}

fn fit_of_segment(literal: &str, text: &str) -> Fit {
    if literal == text {
        return Fit::Exactly;
    }
    let mut rest = folded(text);
    if !folded(literal).all(|letter| rest.next() == Some(letter)) {
        return Fit::No;
    }
    match rest.next() {
        None => Fit::InAnotherCase,
        Some('.' | ' ' | ':') => Fit::WithSuffix,
        Some(_) => Fit::No,
    }
}

/// Recognises `:id` and `users.:format`, `<int:id>`, `[id]`, regular expressions, and the `#` of a page's own router.
fn is_notation_of_another_router(segment: &str) -> bool {
    let has_variable = segment.starts_with(':') || segment.contains(".:") || segment.contains("-:");
    has_variable || segment.contains(['<', '>', '[', ']', '(', ')', '^', '|', '#']) || segment.ends_with('$')
}

fn is_variable_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// Upper case comes first, because applications that compare so take `ſ` for `s`.
fn folded(text: &str) -> impl Iterator<Item = char> {
    text.chars().flat_map(char::to_uppercase).flat_map(char::to_lowercase)
}
