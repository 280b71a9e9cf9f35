//! The configuration file: TOML, with each key at most once. Every fault is reported with its line. An unknown or empty
//! key is a fault and never ignored: otherwise a default would apply where a value was meant to.

use super::options::{ServerOption, options};
use crate::{
    error::{Result, ResultExt, ServerError},
    input::exposed_to_others,
};
use charter_input::with_invisible_character;
use clap::Command;
use std::{fs::File, io::Read, ops::Range, path::Path};
use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

const FILE_BYTES_MAX: u64 = 256 * 1024;
/// How many letters a mistyped key may differ in from the one that is suggested.
const TYPO_LETTERS_MAX: usize = 3;

/// A valid configuration file.
#[derive(Debug)]
pub struct SettingsFile {
    entries: Vec<Entry>,
}

/// One key and its values.
struct Entry {
    key: String,
    values: Vec<String>,
    line: usize,
}

impl std::fmt::Debug for Entry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} in line {}", self.key, self.line)
    }
}

/// A fault in the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The line, from 1.
    pub line: usize,
    /// What is wrong, on one line.
    pub message: String,
}

impl Fault {
    /// Formats the fault with its path and line, as compilers do.
    pub fn in_file(&self, path: &Path) -> String {
        format!("{}:{}: {}", path.display(), self.line, self.message)
    }
}

/// Why a configuration file can't be used.
#[derive(Debug)]
pub enum ReadError {
    /// The file can't be read, or other users may read the secrets in it.
    Refused(ServerError),
    /// The faults in the file, in the order of its lines.
    Invalid(Vec<Fault>),
}

impl From<ServerError> for ReadError {
    fn from(error: ServerError) -> Self {
        Self::Refused(error)
    }
}

impl SettingsFile {
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        let what = format!("read `{}`", path.display());
        let mut file = File::open(path).context(&what)?;
        let mut text = String::new();
        let read = (&mut file).take(FILE_BYTES_MAX + 1).read_to_string(&mut text).context(&what)?;
        if read as u64 > FILE_BYTES_MAX {
            let message = format!("`{}` is larger than {FILE_BYTES_MAX} bytes", path.display());
            return Err(ServerError::usage(message).into());
        }
        let parsed = Self::parse(&text).map_err(ReadError::Invalid)?;
        parsed.refuse_other_readers(path, &file)?;
        Ok(parsed)
    }

    /// Parses the text of a file.
    ///
    /// # Errors
    /// All faults in the text.
    pub fn parse(text: &str) -> Result<Self, Vec<Fault>> {
        let table = DeTable::parse(text).map_err(|error| {
            let at = error.span().map_or(0, |span| span.start);
            let line = line_of(text, at);
            vec![Fault {
                line,
                message: with_invisible_character(one_line(error.message()), text, Some(line)),
            }]
        })?;
        let known = options();
        let mut entries = Vec::new();
        let mut faults = Vec::new();
        for (key, value) in table.get_ref() {
            let line = line_of(text, key.span().start);
            match parse_entry(&known, key.get_ref(), value) {
                Ok((key, values)) => entries.push(Entry { key, values, line }),
                Err(message) => faults.push(Fault { line, message }),
            }
        }
        faults.sort_by_key(|fault| fault.line);
        if faults.is_empty() { Ok(Self { entries }) } else { Err(faults) }
    }

    /// Returns the line that sets a key.
    pub fn line(&self, key: &str) -> Option<usize> {
        self.entries.iter().find(|entry| entry.key == key).map(|entry| entry.line)
    }

    /// Returns how many keys are set.
    pub const fn key_count(&self) -> usize {
        self.entries.len()
    }

    /// Makes the file's values the defaults of a verb, so that flags and variables override them.
    pub fn set_defaults(&self, command: Command, verb: &str) -> Command {
        command.mut_subcommand(verb, |verb| self.with_defaults(verb))
    }

    fn with_defaults(&self, mut verb: Command) -> Command {
        for entry in &self.entries {
            // An argument of the same name that has no variable means something else.
            if verb.get_arguments().any(|arg| arg.get_id().as_str() == entry.key && arg.get_env().is_some()) {
                // They are needed until the program ends, like the command line.
                let values: Vec<&'static str> =
                    entry.values.iter().map(|text| &*text.clone().leak()).collect();
                verb = verb.mut_arg(&entry.key, |arg| arg.default_values(values));
            }
        }
        verb.mut_subcommands(|below| self.with_defaults(below))
    }

    /// Refuses a file with secrets that other users of this machine may read or change.
    fn refuse_other_readers(&self, path: &Path, file: &File) -> Result<()> {
        let secret =
            options().into_iter().find(|option| option.is_secret() && self.line(option.key()).is_some());
        let Some(secret) = secret else { return Ok(()) };
        if let Some(why) = exposed_to_others(file).context(format_args!("examine `{}`", path.display()))? {
            return Err(ServerError::usage(format!(
                "`{}` holds `{}`, which may be a secret, and {why}",
                path.display(),
                secret.key()
            ))
            .hint(format!(
                "run `chmod 600 {}`, or 640 if root owns it and a group reads it",
                path.display()
            )));
        }
        Ok(())
    }
}

/// Parses a key and its values, or returns what is wrong with them.
fn parse_entry(
    known: &[ServerOption],
    key: &str,
    value: &Spanned<DeValue<'_>>,
) -> Result<(String, Vec<String>), String> {
    let Some(option) = known.iter().find(|option| option.key() == key) else {
        return Err(unknown_option(known, key));
    };
    let values = match value.get_ref() {
        DeValue::Boolean(on) if option.is_switch() => vec![on.to_string()],
        _ if option.is_switch() => return Err(format!("`{key}` must be `true` or `false`")),
        DeValue::Array(values) if option.is_list() => {
            values.iter().map(|value| scalar(key, value.get_ref())).collect::<Result<_, _>>()?
        }
        DeValue::Array(_) => return Err(format!("`{key}` takes one value, not a list")),
        value => vec![scalar(key, value)?],
    };
    if values.iter().any(|value| value.trim().is_empty()) {
        return Err(format!(
            "`{key}` is empty; remove the line to use the default, {}",
            option.default().as_deref().unwrap_or("not set")
        ));
    }
    if !option.is_switch()
        && let Some(why) = values.iter().find_map(|value| option.refusal(value))
    {
        return Err(format!("`{key}`: {why}"));
    }
    Ok((key.to_owned(), values))
}

/// Converts a text or a whole number to an argument of the command line.
fn scalar(key: &str, value: &DeValue<'_>) -> Result<String, String> {
    match value {
        DeValue::String(text) => Ok(text.to_string()),
        DeValue::Integer(number) if number.radix() == 10 => Ok(number.as_str().to_owned()),
        other => {
            Err(format!("`{key}` takes a text or a whole number, not a value of type {}", other.type_str()))
        }
    }
}

fn unknown_option(known: &[ServerOption], key: &str) -> String {
    let shown: String = key.chars().take(64).flat_map(char::escape_debug).collect();
    let nearest = known.iter().map(|option| (strsim::damerau_levenshtein(option.key(), key), option.key()));
    match nearest.filter(|(letters, _)| *letters <= TYPO_LETTERS_MAX).min() {
        Some((_, meant)) => format!("there is no option `{shown}`; did you mean `{meant}`?"),
        None => format!("there is no option `{shown}`"),
    }
}

fn line_of(text: &str, at: usize) -> usize {
    let Range { start, end } = 0..at;
    1 + text.as_bytes().get(start..end).unwrap_or_default().iter().filter(|byte| **byte == b'\n').count()
}

fn one_line(text: &str) -> String {
    text.lines().map(str::trim).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn faults(text: &str) -> Vec<(usize, String)> {
        let faults = SettingsFile::parse(text).unwrap_err();
        faults.into_iter().map(|fault| (fault.line, fault.message)).collect()
    }

    #[test]
    fn every_fault_is_reported_with_its_line() {
        let found =
            faults("# a comment\nlisten = \"nowhere\"\n\nlog-format = \"text\"\nlog_format = \"xml\"\n");
        assert_eq!(
            found,
            [
                (2, "`listen`: invalid value `nowhere`: invalid socket address syntax".to_owned()),
                (4, "there is no option `log-format`; did you mean `log_format`?".to_owned()),
                (5, "`log_format`: invalid value `xml`: use `text` or `json`".to_owned()),
            ]
        );
    }

    #[test]
    fn invalid_toml_is_reported_with_its_line() {
        for (text, line) in [("listen = null\n", 1), ("\nlisten = \"a\"\nlisten = \"b\"\n", 3), ("x\n", 1)] {
            let found = faults(text);
            assert_eq!(found.len(), 1, "{text:?}");
            assert_eq!(found[0].0, line, "{text:?}: {found:?}");
        }
    }

    #[test]
    fn empty_wrongly_typed_or_mistyped_key_is_a_fault() {
        for option in options() {
            let key = option.key();
            for value in ["\"\"", "\"  \"", "{}", "1.5", "1979-05-27", "[[1]]", "nan"] {
                let found = faults(&format!("{key} = {value}"));
                assert!(found.len() == 1 && found[0].1.contains(key), "{key} = {value}: {found:?}");
            }
            let found = faults(&format!("{key}x = \"1\""));
            assert!(found[0].1.contains("there is no option") && found[0].1.contains(key), "{found:?}");
        }
        assert_eq!(faults("[server]\nlisten = \"127.0.0.1:1\"")[0].1, "there is no option `server`");
    }

    #[test]
    fn faults_contain_no_secret() {
        for option in options().into_iter().filter(ServerOption::is_secret) {
            for value in ["[\"hunter2\"]", "{a = \"hunter2\"}", "\"hunter2\\u0000\""] {
                if let Err(faults) = SettingsFile::parse(&format!("{} = {value}", option.key())) {
                    assert!(!format!("{faults:?}").contains("hunter2"), "{faults:?}");
                }
            }
        }
    }

    #[cfg(unix)]
    #[test]
    fn file_with_secrets_must_be_private() {
        use std::os::unix::fs::PermissionsExt;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("charter.toml");
        let owner =
            std::fs::metadata(folder.path()).map(|of| std::os::unix::fs::MetadataExt::uid(&of)).unwrap();
        for (text, mode, taken) in [
            ("log = \"info\"", 0o644, true),
            ("database_url = \"postgres://a:b@c/d\"", 0o600, true),
            ("database_url = \"postgres://a:b@c/d\"", 0o400, true),
            ("database_url = \"postgres://a:b@c/d\"", 0o640, owner == 0),
            ("database_url = \"postgres://a:b@c/d\"", 0o660, false),
            ("database_url = \"postgres://a:b@c/d\"", 0o604, false),
            ("nats_url = \"nats://a:b@c\"", 0o644, false),
        ] {
            std::fs::write(&path, text).unwrap();
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            let read = SettingsFile::read(&path);
            // Only root could write to a file that is read-only.
            std::fs::remove_file(&path).unwrap();
            assert_eq!(read.is_ok(), taken, "{text} {mode:o}");
            if let Err(error) = read {
                let ReadError::Refused(failure) = error else { panic!("{error:?}") };
                assert!(failure.message.contains("others may") && !failure.message.contains("a:b"));
            }
        }
    }
}
