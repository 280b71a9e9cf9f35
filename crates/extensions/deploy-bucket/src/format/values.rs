//! Configuration values: `NAME=value` files as people write them, and the canonical `.config` object.
//! An error names a line, and never what the line contains.

use crate::error::{Error, Result, invalid};
use charter_read_file::{UTF_8, decode_text};
use std::{collections::BTreeMap, fmt, io::Read, path::Path};

/// The most bytes of the values of a class, in canonical form.
pub const VALUES_BYTES_MAX: usize = 64 * 1024;
pub const VALUES_MAX: usize = 500;
/// A file may also have comments, and may be UTF-16.
const FILE_BYTES_MAX: usize = 16 * VALUES_BYTES_MAX;

/// The values of one class. `Debug` shows only their names.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Values(BTreeMap<String, String>);

impl fmt::Debug for Values {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl Values {
    /// Reads a file of `NAME=value` lines from the disk.
    ///
    /// # Errors
    /// As [`Values::from_file`], with the file's path.
    pub fn read(path: &Path) -> Result<Self> {
        let mut bytes = Vec::new();
        std::fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
            .or_else(|error| invalid(error.to_string()))
            .and_then(|_| Self::from_file(&bytes))
            .or_else(|error| invalid(format!("`{}`: {error}", path.display())))
    }

    /// Parses a file. It may have comments, blank lines, `export` and quotes. Nothing inside quotes is interpreted.
    ///
    /// # Errors
    /// Fails on any other line, on a name that is set twice, and beyond the limit of size.
    pub fn from_file(bytes: &[u8]) -> Result<Self> {
        if bytes.len() > FILE_BYTES_MAX {
            return invalid("the file is larger than 1 MiB");
        }
        let text = decode(bytes)?.replace("\r\n", "\n");
        let lines = (1..).zip(text.split(['\n', '\r']).map(str::trim));
        Self::from_lines(lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')), |line| {
            let (name, value) =
                line.strip_prefix("export ").unwrap_or(line).split_once('=').ok_or(NO_PAIR)?;
            Ok((name.trim(), unquote(value)?))
        })
    }

    /// Parses the canonical form, and no other.
    ///
    /// # Errors
    /// Fails if [`Values::to_canonical`] would not have written these bytes.
    pub fn from_canonical(bytes: &[u8]) -> Result<Self> {
        let text = std::str::from_utf8(bytes).or_else(|_| invalid("it is not UTF-8"))?;
        let values = Self::from_lines((1..).zip(text.split_terminator('\n')), |line| {
            line.strip_suffix('\'').and_then(|line| line.split_once("='")).ok_or(NO_PAIR)
        })?;
        if values.to_canonical() == text { Ok(values) } else { invalid("it is not in canonical form") }
    }

    /// Takes names with their values.
    ///
    /// # Errors
    /// Fails on a name or a value that a file can't hold, and beyond the limit of size.
    pub fn from_pairs(pairs: impl IntoIterator<Item = (String, String)>) -> Result<Self> {
        let mut values = Self::default();
        for (number, (name, value)) in (1..).zip(pairs) {
            values.insert(&name, &value).or_else(|problem| invalid(format!("value {number}: {problem}")))?;
        }
        values.within_limit()
    }

    fn from_lines<'text>(
        lines: impl Iterator<Item = (usize, &'text str)>,
        split: impl Fn(&'text str) -> Result<(&'text str, &'text str), &'static str>,
    ) -> Result<Self> {
        let mut values = Self::default();
        for (number, line) in lines {
            let inserted = split(line).and_then(|(name, value)| values.insert(name, value));
            inserted.or_else(|problem| invalid(format!("line {number}: {problem}")))?;
        }
        values.within_limit()
    }

    fn insert(&mut self, name: &str, value: &str) -> Result<(), &'static str> {
        let is_name = name.starts_with(|c: char| !c.is_ascii_digit())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        if !is_name {
            return Err("a name has only letters, digits and `_`, and does not begin with a digit");
        }
        if value.chars().any(|c| c.is_control() && c != '\t') {
            return Err("the value contains a control character");
        }
        self.0.insert(name.to_owned(), value.to_owned()).map_or(Ok(()), |_| Err("this name is set twice"))
    }

    fn within_limit(self) -> Result<Self> {
        if self.0.len() > VALUES_MAX {
            return invalid(format!("a class has at most {VALUES_MAX} values"));
        }
        if self.to_canonical().len() > VALUES_BYTES_MAX {
            return invalid("the values of a class have at most 64 KiB");
        }
        Ok(self)
    }

    /// Returns the content of a `.config` object.
    pub fn to_canonical(&self) -> String {
        self.iter().map(|(name, value)| format!("{name}='{value}'\n")).collect()
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Returns the names and values, sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns the sorted names.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns these values with others over them: the others win by name.
    #[must_use]
    pub fn overridden_by(&self, others: &Self) -> Self {
        Self(self.0.clone().into_iter().chain(others.0.clone()).collect())
    }
}

const NO_PAIR: &str = "it is not of the form NAME=value";

/// Returns the value in what follows `=`, without its quotes and without a comment.
fn unquote(text: &str) -> Result<&str, &'static str> {
    let trimmed = text.trim();
    if trimmed.starts_with(['“', '‘', '„']) {
        return Err("the value begins with a typographic quote: put it in straight ones");
    }
    let Some((quote, rest)) =
        ['\'', '"'].iter().find_map(|quote| Some((*quote, trimmed.strip_prefix(*quote)?)))
    else {
        let comment = [" #", "\t#"].iter().filter_map(|start| text.find(start)).min();
        return Ok(text.split_at(comment.unwrap_or(text.len())).0.trim());
    };
    let ends_line = |after: &str| {
        after.is_empty() || (after.starts_with([' ', '\t']) && after.trim_start().starts_with('#'))
    };
    rest.match_indices(quote)
        .map(|(index, _)| rest.split_at(index))
        .find(|(_, from_quote)| from_quote.strip_prefix(quote).is_some_and(ends_line))
        .map(|(value, _)| value)
        .ok_or("the line does not end with the closing quote; a value can't span lines")
}

/// Windows editors and PowerShell write a byte order mark, often with UTF-16.
fn decode(bytes: &[u8]) -> Result<String> {
    match decode_text(bytes.to_vec(), UTF_8) {
        Ok(text) if !text.contains('\0') => Ok(text),
        _ => Err(Error::Invalid("the file is not text in UTF-8: save it in that encoding".into())),
    }
}
