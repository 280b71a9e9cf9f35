//! The path of a request, and the patterns that it is compared with.
//!
//! The application behind a gateway parses the path again. A path that applications read in different ways is refused,
//! because no decision about it would be safe.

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

fn split(path: &str) -> Result<impl Iterator<Item = &str>, &'static str> {
    Ok(path.strip_prefix('/').ok_or("does not begin with `/`")?.split_terminator('/'))
}

fn decode(segment: &str) -> Result<String, &'static str> {
    let text = percent_decode_str(segment).decode_utf8().map_err(|_| "is not UTF-8")?;
    let is_encoded_again = percent_decode_str(&text).count() != text.len();
    if text.is_empty() {
        Err("has two slashes in a row")
    } else if text.trim_end_matches([' ', '.']).is_empty() {
        Err("has `.` or `..` as a segment")
    } else if text.contains(['/', '\\', ';']) {
        Err("has an encoded slash, a backslash or a semicolon")
    } else if text.contains(char::is_control) {
        Err("has a control character")
    } else if is_encoded_again {
        Err("is encoded twice")
    } else {
        Ok(text.into_owned())
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Segment {
    Literal(String),
    Variable(String),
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
                        "`{part}` is no segment: use a text, `{{name}}`, or `**` at the end"
                    ));
                }
                _ => Segment::Literal(decode(part).map_err(fault)?),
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
        let fits = self.segments.iter().zip(path).map(|(segment, text)| match segment {
            Segment::Literal(literal) if literal != text => {
                if folded(literal).eq(folded(text)) {
                    Fit::InAnotherCase
                } else {
                    Fit::No
                }
            }
            _ => Fit::Exactly,
        });
        fits.min().unwrap_or(Fit::Exactly)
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

fn is_variable_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// Upper case comes first, because applications that compare so take `ſ` for `s`.
fn folded(text: &str) -> impl Iterator<Item = char> {
    text.chars().flat_map(char::to_uppercase).flat_map(char::to_lowercase)
}
