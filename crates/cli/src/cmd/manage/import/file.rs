//! Reads import files: CSV with headings, or a JSON list. Parsing is strict: unknown and repeated members are refused,
//! and every invalid line is reported with its reason.

use super::{LineKind, rewritten_keys};
use crate::{
    app::App,
    cmd::shared::documents::read_text,
    exit::{Failure, Outcome},
};
use charter_import_files::{InvalidFile, LINES_MAX, RawLine, read_csv, read_json};
use charter_input::with_invisible_character;
use serde_json::Value;
use std::{collections::HashMap, path::Path};

/// A directory's export with all attributes has a few kilobytes for each user.
const FILE_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// How a file is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum FileFormat {
    /// Values separated by commas, semicolons or tabs, with a line of headings
    Csv,
    /// A JSON list of objects
    Json,
    /// The export of an LDAP directory, for users and groups
    Ldif,
}

/// One entry of a file.
#[derive(Debug)]
pub(super) struct Line<T> {
    /// The line in a CSV file, or the position in a JSON list, from 1.
    pub(super) number: u64,
    /// The parsed entry, or why it is invalid.
    pub(super) read: Result<T, String>,
}

impl<T> Line<T> {
    pub(super) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Line<U> {
        self.and_then(|read| Ok(convert(read)))
    }

    pub(super) fn and_then<U>(self, convert: impl FnOnce(T) -> Result<U, String>) -> Line<U> {
        Line { number: self.number, read: self.read.and_then(convert) }
    }
}

/// The text of a file to import.
pub(super) struct ImportFile {
    pub(super) text: String,
    pub(super) format: FileFormat,
}

impl ImportFile {
    pub(super) fn read(path: &Path, format: Option<FileFormat>) -> Outcome<Self> {
        let format = format.or_else(|| format_by_extension(path)).ok_or_else(|| {
            Failure::usage(format!(
                "the name of `{}` does not say whether it is CSV, LDIF or JSON",
                path.display()
            ))
            .hint("add `--format` with `csv`, `ldif` or `json`; save a workbook as CSV first")
        })?;
        Ok(Self { text: read_text(path, FILE_BYTES_MAX)?, format })
    }

    /// Parses JSON, or the CSV of objects or grants.
    pub(super) fn lines<K: LineKind>(&self, app: &App) -> Outcome<Vec<Line<K::Line>>> {
        let mut lines = raw_lines::<K>(&self.text, self.format)?;
        if self.format == FileFormat::Csv {
            rewritten_keys::warn(app, &rewritten_keys::examine(&mut lines));
        }
        Ok(parse_lines::<K>(lines))
    }
}

fn raw_lines<K: LineKind>(text: &str, format: FileFormat) -> Outcome<Vec<RawLine>> {
    let members = match format {
        FileFormat::Csv => read_csv(&K::COLUMNS, text),
        FileFormat::Json => read_json(text),
        FileFormat::Ldif => return Err(Failure::usage("only users and groups can be imported from LDIF")),
    };
    let members = members.map_err(|InvalidFile { message, hint }| {
        hint.into_iter().fold(Failure::usage(with_invisible_character(message, text, None)), Failure::hint)
    })?;
    if members.len() > LINES_MAX {
        return Err(Failure::usage(format!("more than {LINES_MAX} lines in one file"))
            .hint("import it in several parts"));
    }
    Ok(members)
}

fn format_by_extension(path: &Path) -> Option<FileFormat> {
    let end = path.extension()?.to_str()?.to_ascii_lowercase();
    match end.as_str() {
        "csv" | "tsv" => Some(FileFormat::Csv),
        "json" => Some(FileFormat::Json),
        "ldif" | "ldf" => Some(FileFormat::Ldif),
        _ => None,
    }
}

/// Parses every line, and refuses those that repeat the name of an earlier one.
fn parse_lines<K: LineKind>(lines: Vec<RawLine>) -> Vec<Line<K::Line>> {
    let mut first: HashMap<String, u64> = HashMap::new();
    let mut all = Vec::with_capacity(lines.len());
    for (number, members) in lines {
        let read = members.and_then(|mut members| {
            K::normalize(&mut members)?;
            // An empty cell or a null means the same as a missing member.
            members.retain(|_, value| !value.is_null());
            serde_path_to_error::deserialize::<_, K::Line>(Value::Object(members))
                .map_err(|error| error.to_string())
        });
        let read = read.and_then(|line| match K::unique(&line) {
            Some(name) => match first.insert(name.clone(), number) {
                Some(earlier) => Err(format!("`{name}` is already in line {earlier}")),
                None => Ok(line),
            },
            None => Ok(line),
        });
        all.push(Line { number, read });
    }
    all
}

#[cfg(test)]
mod tests {
    use super::{super::users::Users, *};

    fn read(text: &str, format: FileFormat) -> Outcome<Vec<Line<<Users as LineKind>::Line>>> {
        raw_lines::<Users>(text, format).map(parse_lines::<Users>)
    }

    fn faults(text: &str, format: FileFormat) -> Vec<(u64, String)> {
        let lines = read(text, format).unwrap();
        lines.into_iter().filter_map(|line| line.read.err().map(|why| (line.number, why))).collect()
    }

    #[test]
    fn invalid_line_is_reported_with_number_and_reason() {
        let csv = "username,email\nbob,b@example.org\n,c@example.org\nBob,\nbob,\n\"quoted, \"\"x\"\"\",\n";
        let found = faults(csv, FileFormat::Csv);
        assert_eq!(found.iter().map(|(line, _)| *line).collect::<Vec<_>>(), [3, 4, 5, 6]);
        assert!(found[0].1.contains("missing field `username`"), "{found:?}");
        assert_eq!(found[2].1, "`bob` is already in line 2");
        let json = r#"[{"username":"bob"},{"username":"x","username":"y"},{"username":1},{"user":"z"}]"#;
        let found = faults(json, FileFormat::Json);
        assert_eq!(found.iter().map(|(line, _)| *line).collect::<Vec<_>>(), [2, 3, 4]);
        assert_eq!(found[0].1, "`username` is given twice");
    }

    #[test]
    fn file_with_wrong_structure_is_refused() {
        for text in ["username,shoe_size\nbob,44\n", "username,username\na,b\n", "", "Staff\nusername\nbob\n"]
        {
            assert!(read(text, FileFormat::Csv).is_err(), "{text}");
        }
        for text in ["{}", "[1]", "[{]", "", r#"[["username","bob"]]"#] {
            assert!(read(text, FileFormat::Json).is_err(), "{text}");
        }
    }

    #[test]
    fn file_of_any_size_is_read_or_refused() {
        for size in std::iter::successors(Some(1_usize), |size| Some(size * 2)).take(13) {
            let names: Vec<String> = (0..size).map(|number| format!("user{number}")).collect();
            let csv = format!("username\n{}\n", names.join("\n"));
            assert_eq!(read(&csv, FileFormat::Csv).unwrap().len(), size);
            let objects: Vec<String> =
                names.iter().map(|name| format!("{{\"username\":\"{name}\"}}")).collect();
            assert_eq!(read(&format!("[{}]", objects.join(",")), FileFormat::Json).unwrap().len(), size);
            // Every line but the first repeats the one before it.
            let same = format!("username\n{}", "bob\n".repeat(size));
            assert_eq!(faults(&same, FileFormat::Csv).len(), size - 1);
            // One cell that is as long as everything else.
            let cell =
                read(&format!("username,email\n\"{}\",\n", "\"\"".repeat(size)), FileFormat::Csv).unwrap();
            assert_eq!(cell.len(), 1);
            assert!(cell[0].read.is_err(), "{size} quotes are no username");
            assert!(
                read(&format!("username\n\"{}", "a\n".repeat(size)), FileFormat::Csv)
                    .is_ok_and(|all| all.len() == 1)
            );
            assert!(read(&"username,".repeat(size + 1), FileFormat::Csv).is_err());
        }
    }
}
