//! The two notations of declarations, and Puppet's catalogs. Each is read into one syntax tree, from which the
//! model is built.

mod build;
mod catalog;
mod comments;
mod print;
mod puppet;
mod puppet_forms;
mod tree;
mod yaml;

pub use catalog::is_catalog;

use crate::{
    model::{Declaration, Dialect, Location, Set},
    target::Error,
};
use charter_input::with_invisible_character;
use std::collections::BTreeMap;
use tree::{Document, Fault, Position};

/// The largest file, in bytes.
pub const FILE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The largest catalog of Puppet, which also holds all other resources of its node.
pub const CATALOG_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The most declarations of a set.
pub const DECLARATIONS_MAX: usize = 10_000;
/// The longest name of a set.
const SET_NAME_CHARS_MAX: usize = 40;

/// How a file is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Notation {
    /// `acl { 'title': … }`, a subset of Puppet's language.
    Puppet,
    /// YAML, with the titles as keys below `acl`.
    Yaml,
}

impl Notation {
    /// Returns the notation that a file's name stands for: YAML for `.yaml`, `.yml` and `.json`.
    pub fn of_file(name: &str) -> Self {
        let name = name.to_ascii_lowercase();
        if [".yaml", ".yml", ".json"].iter().any(|end| name.ends_with(end)) {
            Self::Yaml
        } else {
            Self::Puppet
        }
    }
}

/// Reads the declarations of a file. Its name appears in errors, and decides the notation unless it is a catalog.
pub fn parse(file: &str, text: &str) -> Result<Vec<Declaration>, Error> {
    if is_catalog(text) {
        return catalog::declarations(file, text);
    }
    let document = read(file, text)?;
    build::declarations(file, &document).map_err(|fault| explained(fault, text).in_file(file))
}

fn explained(fault: Fault, text: &str) -> Fault {
    if let Some(advice) = catalog::advice_for_other_form(text) {
        return Fault::new(fault.at, advice);
    }
    Fault::new(fault.at, with_invisible_character(&fault.cause, text, Some(fault.at.line)))
}

/// Returns the canonical form of a file. It states the same, and keeps the order and the comments.
///
/// A file from which that would take something that Puppet needs is returned as it is.
pub fn format(file: &str, text: &str) -> Result<String, Error> {
    if is_catalog(text) {
        return parse(file, text).map(|_| text.to_owned());
    }
    let document = read(file, text)?;
    let in_file = |fault| explained(fault, text).in_file(file);
    let dialect = build::dialect(&document).map_err(in_file)?;
    let declarations = build::declarations(file, &document).map_err(in_file)?;
    if document.loses_by_formatting {
        return Ok(text.to_owned());
    }
    Ok(print::file(Notation::of_file(file), dialect, &declarations, &comments::attach(&document)))
}

/// Writes declarations of one dialect in the canonical form.
pub fn write(notation: Notation, declarations: &[Declaration]) -> String {
    let needs_dialect = |one: &&Declaration| one.is_dialect_stated || one.dialect != Dialect::default();
    let dialect = declarations.iter().find(needs_dialect).map(|one| one.dialect);
    print::file(notation, dialect, declarations, &comments::Attached::default())
}

fn read(file: &str, text: &str) -> Result<Document, Error> {
    let start = Position { line: 1, column: 1 };
    if text.len() > FILE_BYTES_MAX {
        let cause = format!("the file is larger than {} MiB: split it", FILE_BYTES_MAX / 1024 / 1024);
        return Err(Fault::new(start, cause).in_file(file));
    }
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    if let Some((before, _)) = text.split_once('\0') {
        let cause = "the file has a NUL character, as UTF-16 without a byte order mark has: save it as UTF-8";
        return Err(Fault::new(before.chars().fold(start, Position::after), cause).in_file(file));
    }
    let document = match Notation::of_file(file) {
        Notation::Puppet => puppet::read(&text),
        Notation::Yaml => yaml::read(&text),
    };
    let in_file = |fault| explained(fault, &text).in_file(file);
    let mut document = document.map_err(in_file)?;
    if let Some(comment) = document.comments.iter().find(|comment| comment.text.lines().any(is_about_dialect))
    {
        let cause = "this comment nearly states a dialect: write a first line `# dialect: NAME` \
                     (in YAML without `#`), or reword it";
        return Err(Fault::new(Position { line: comment.line, ..start }, cause).in_file(file));
    }
    if build::dialect(&document).map_err(in_file)? == Some(Dialect::PuppetlabsAcl) {
        puppet_forms::reduce(&mut document).map_err(in_file)?;
    }
    Ok(document)
}

/// Whether a line of a comment looks meant to state the dialect. Passing over it would change what `write` allows.
fn is_about_dialect(line: &str) -> bool {
    let line = line.to_lowercase();
    let line = line.trim_start_matches(|c: char| !c.is_alphabetic());
    let rest = line.trim_start_matches(char::is_alphabetic);
    let word = line.strip_suffix(rest).unwrap_or_default();
    let rest = rest.trim();
    let names_one = rest.starts_with([':', '=']) || Dialect::WORDS.iter().any(|(name, _)| *name == rest);
    names_one && strsim::damerau_levenshtein(word, "dialect") <= 1
}

impl Fault {
    fn in_file(self, file: &str) -> Error {
        Error::Invalid { location: self.at.in_file(file), cause: self.cause }
    }
}

impl Position {
    fn in_file(self, file: &str) -> Location {
        Location { file: file.to_owned(), line: self.line, column: self.column }
    }
}

impl Set {
    /// Joins the declarations of several files. It refuses an invalid name, and a title that is used twice.
    pub fn new(name: &str, declarations: Vec<Declaration>) -> Result<Self, Error> {
        let name = Self::parse_name(name).map_err(Error::Failed)?;
        if let Some(beyond) = declarations.get(DECLARATIONS_MAX) {
            let cause = format!("a set has at most {DECLARATIONS_MAX} declarations: split it");
            return Err(Error::invalid(&beyond.location, cause));
        }
        let mut titles = BTreeMap::new();
        for declaration in &declarations {
            if let Some(first) = titles.insert(&declaration.title, &declaration.location) {
                let cause = format!("the title `{}` is already used at {first}", declaration.title);
                return Err(Error::invalid(&declaration.location, cause));
            }
        }
        Ok(Self { name, declarations })
    }

    /// Checks the name of a set.
    pub fn parse_name(name: &str) -> Result<String, String> {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if (1..=SET_NAME_CHARS_MAX).contains(&name.len()) && name.chars().all(is_allowed) {
            return Ok(name.to_owned());
        }
        Err(format!("the name of a set has 1 to {SET_NAME_CHARS_MAX} lower-case letters, digits and hyphens"))
    }
}
