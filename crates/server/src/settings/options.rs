//! The options of a server, as the command line defines them, and where the value of each comes from.

use crate::options::Options;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, parser::ValueSource};

/// An option of `charter serve`.
pub struct ServerOption {
    arg: Arg,
}

/// Where a value comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    Flag,
    /// A variable, with its name.
    Variable(String),
    /// A line of the file.
    Line(usize),
    /// No value is set.
    Default,
}

/// Returns the definition of `charter serve`.
pub fn serve_command() -> Command {
    Options::augment_args(Command::new("serve"))
}

/// Returns every option of the server, in the order of its help.
pub fn options() -> Vec<ServerOption> {
    serve_command()
        .get_arguments()
        .filter(|arg| arg.get_long().is_some())
        .cloned()
        .map(|arg| ServerOption { arg })
        .collect()
}

impl ServerOption {
    /// The key in the configuration file.
    pub fn key(&self) -> &str {
        self.arg.get_id().as_str()
    }

    pub fn flag(&self) -> String {
        format!("--{}", self.arg.get_long().unwrap_or_default())
    }

    pub fn variable(&self) -> String {
        self.arg.get_env().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
    }

    /// Whether the value may hold a secret. It is never shown then.
    pub fn is_secret(&self) -> bool {
        self.arg.is_hide_env_values_set()
    }

    /// Whether the value is true or false.
    pub fn is_switch(&self) -> bool {
        matches!(self.arg.get_action(), ArgAction::SetTrue | ArgAction::SetFalse)
    }

    /// Whether the option takes several values.
    pub fn is_list(&self) -> bool {
        matches!(self.arg.get_action(), ArgAction::Append)
    }

    /// Returns why a value is invalid, in the words of its parser; `None` if it is valid. A secret is not repeated.
    pub fn refusal(&self, value: &str) -> Option<String> {
        let command = Command::new("file").arg(self.arg.clone().env(None::<&str>));
        let error = command.try_get_matches_from(["file", &format!("{}={value}", self.flag())]).err()?;
        let known = clap::error::ContextKind::ValidValue;
        let why =
            std::error::Error::source(&error).map(ToString::to_string).or_else(|| match error.get(known) {
                Some(clap::error::ContextValue::Strings(words)) => {
                    Some(format!("use `{}`", words.join("` or `")))
                }
                _ => None,
            });
        let why = why.unwrap_or_else(|| "this option does not accept it".to_owned());
        Some(if self.is_secret() { why } else { format!("invalid value `{value}`: {why}") })
    }

    /// Returns the value that applies if none is set.
    pub fn default(&self) -> Option<String> {
        let values: Vec<_> =
            self.arg.get_default_values().iter().map(|text| text.to_string_lossy()).collect();
        match values.is_empty() {
            true => self.is_switch().then(|| "false".to_owned()),
            false => Some(values.join(",")),
        }
    }

    /// Returns the help text on one line.
    #[cfg(test)]
    pub fn help(&self) -> String {
        let help = self.arg.get_long_help().or_else(|| self.arg.get_help());
        help.map(|text| text.to_string().split_whitespace().collect::<Vec<_>>().join(" ")).unwrap_or_default()
    }

    /// Returns the effective value as text, if there is one.
    pub fn value(&self, matches: &ArgMatches) -> Option<String> {
        let values: Vec<_> =
            matches.get_raw(self.key())?.map(|text| text.to_string_lossy().into_owned()).collect();
        Some(values.join(","))
    }

    /// Returns where the effective value comes from. `line` is where the file sets this option.
    pub fn source(&self, matches: &ArgMatches, line: Option<usize>) -> Source {
        match matches.value_source(self.key()) {
            Some(ValueSource::CommandLine) => Source::Flag,
            Some(ValueSource::EnvVariable) => Source::Variable(self.variable()),
            _ => line.map_or(Source::Default, Source::Line),
        }
    }
}

impl std::fmt::Display for Source {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Flag => f.write_str("flag"),
            Self::Variable(name) => f.write_str(name),
            Self::Line(line) => write!(f, "line {line}"),
            Self::Default => f.write_str("default"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_option_has_key_flag_variable_and_help() {
        let all = options();
        assert!(all.len() > 10);
        for option in all {
            let key = option.key();
            assert_eq!(option.flag(), format!("--{}", key.replace('_', "-")));
            assert_eq!(option.variable(), format!("CHARTER_{}", key.to_uppercase()));
            assert!(!option.help().is_empty(), "{key}");
        }
    }

    #[test]
    fn options_that_may_hold_a_password_are_secret() {
        let secrets: Vec<_> = options().into_iter().filter(|option| option.is_secret()).collect();
        let keys: Vec<_> = secrets.iter().map(|option| option.key()).collect();
        for key in ["database_url", "migration_url", "nats_url"] {
            assert!(keys.contains(&key), "{key}");
        }
        for option in options() {
            // The public URL is meant to be known.
            let looks_secret = option.key() != "public_url"
                && ["password", "secret", "token", "_url"].iter().any(|word| option.key().ends_with(word));
            assert!(!looks_secret || option.is_secret(), "{} may hold a secret and is shown", option.key());
        }
    }
}
