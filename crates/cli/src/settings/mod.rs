//! The configuration of a server: flags override `CHARTER_*` variables, which override one configuration file. The
//! file's keys are the options of `charter serve`, taken from the definition of the command line, so that a new option
//! is also a new key. Owns the file and the order of precedence; each option is interpreted in its own file under
//! `cmd`.

#[cfg(test)]
mod docs_table;
mod file;
mod options;
mod variables;

pub(crate) use file::{SettingsFile, exposed_to_others};
pub(crate) use options::{options, serve_command};
#[cfg(test)]
pub(crate) use variables::known as variables;

use crate::{
    cli::Cli,
    exit::{Failure, Outcome},
    help,
};
use clap::{ArgMatches, FromArgMatches};
use std::path::{Path, PathBuf};

/// The verbs on the host that read the file, because they share options with the server.
const VERBS: [&str; 7] = ["serve", "migrate", "doctor", "recover-admin", "backup", "restore", "accept-loss"];

/// Parses the command line. The file's values apply where neither a flag nor a variable is set. An invalid command line
/// ends the program with a message; an invalid file is returned as a failure.
pub(crate) fn parse_command_line() -> Outcome<Cli> {
    let mut matches = help::parse(help::command());
    if let Some((verb, verb_matches)) = matches.subcommand()
        && VERBS.contains(&verb)
    {
        variables::refuse_mistyped()?;
        if let Some(path) = config_file(verb_matches) {
            let file = read(&path)?;
            matches = help::parse(file.set_defaults(help::command(), verb));
        }
    }
    if matches.subcommand_name() == Some("deploy") {
        // Its `--config` names the values of a class, and would take the server's file from the variable.
        matches = help::parse(help::command().mut_arg("config", |arg| arg.env(None::<&str>)));
    }
    Cli::from_arg_matches_mut(&mut matches).map_err(|error| Failure::usage(error.to_string()))
}

/// Returns the file that a flag or a variable names. An empty name means none.
pub(crate) fn config_file(matches: &ArgMatches) -> Option<PathBuf> {
    matches.get_one::<PathBuf>("config").filter(|path| !path.as_os_str().is_empty()).cloned()
}

fn read(path: &Path) -> Outcome<SettingsFile> {
    SettingsFile::read(path)?.map_err(|faults| {
        let mut messages = faults.iter().map(|fault| fault.in_file(path));
        let failure =
            Failure::usage(messages.next().unwrap_or_else(|| format!("`{}` has an error", path.display())));
        match faults.len() {
            0 | 1 => failure,
            count => {
                failure.hint(format!("the file has {count} errors in all: `charter config check` lists them"))
            }
        }
    })
}
