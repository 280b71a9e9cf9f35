//! Parses the command line. For the verbs on a server's host, flags override `CHARTER_*` variables, which override the
//! server's configuration file.

use crate::{
    cli::Cli,
    exit::{Failure, Outcome},
    help, variables,
};
use charter_server::{
    input::SecretArg,
    settings::{ReadError, SettingsFile},
};
use clap::{ArgMatches, Command, FromArgMatches, parser::ValueSource};
use std::path::{Path, PathBuf};

const SYSTEM: &str = "system";
/// The verbs on the host that read the file, because they share options with the server.
const VERBS: [&str; 9] =
    ["serve", "migrate", "doctor", "recover-admin", "backup", "restore", "accept-loss", "replay", "verify"];

/// Parses the command line. The file's values apply where neither a flag nor a variable is set. An invalid command line
/// ends the program with a message; an invalid file is returned as a failure.
pub(crate) fn parse_command_line() -> Outcome<Cli> {
    let mut matches = help::parse(help::command());
    if matches.subcommand().is_some_and(|(verb, serve)| verb == "serve" && serve.get_flag("dev")) {
        if matches.value_source("config") == Some(ValueSource::CommandLine) {
            return Err(
                Failure::usage("`--dev` reads no configuration file").hint("give its settings as flags")
            );
        }
        matches = help::parse(help::command().mut_subcommand("serve", with_flags_only));
    } else if let Some((verb, verb_matches)) = verb_of(&matches)
        && VERBS.contains(&verb)
    {
        // These two verbs also run far from any server, where such variables may mean anything.
        if !matches!(verb, "replay" | "verify") {
            variables::refuse_mistyped()?;
        }
        if let Some(path) = config_file(verb_matches).filter(|_| !is_about_own_source(verb, verb_matches)) {
            let file = read(&path)?;
            let with_defaults = |parent: Command| file.set_defaults(parent, verb);
            matches = help::parse(match verb {
                "serve" => with_defaults(help::command()),
                _ => help::command().mut_subcommand(SYSTEM, with_defaults),
            });
        }
    }
    if let Some(("restore", restore)) = verb_of(&matches) {
        refuse_folder_beside_database(restore)?;
    }
    if matches.subcommand_name() == Some("deploy") {
        // Its `--config` names the values of a class, and would take the server's file from the variable.
        matches = help::parse(help::command().mut_arg("config", |arg| arg.env(None::<&str>)));
    }
    Cli::from_arg_matches_mut(&mut matches).map_err(|error| Failure::usage(error.to_string()))
}

/// Returns the verb below `system`, or otherwise the first verb.
fn verb_of(matches: &ArgMatches) -> Option<(&str, &ArgMatches)> {
    matches.subcommand_matches(SYSTEM).unwrap_or(matches).subcommand()
}

fn is_typed(matches: &ArgMatches, id: &str) -> bool {
    matches.try_contains_id(id).is_ok() && matches.value_source(id) == Some(ValueSource::CommandLine)
}

/// Whether a tool for logs was told which folder or file to use. The server's database must not replace that.
fn is_about_own_source(verb: &str, matches: &ArgMatches) -> bool {
    match (verb, matches.subcommand()) {
        ("replay", Some(("import", import))) => is_typed(import, "data"),
        ("replay", Some((_, tool))) => is_typed(tool, "data") || is_typed(tool, "file"),
        ("verify", _) => is_typed(matches, "data") || is_typed(matches, "file"),
        _ => false,
    }
}

/// A user who types only a folder expects the restore there, and not in the database of the configuration.
fn refuse_folder_beside_database(restore: &ArgMatches) -> Outcome<()> {
    let has_database = restore.get_one::<SecretArg>("database_url").is_some_and(|url| url.given().is_some());
    let names_only_folder = is_typed(restore, "data") && !is_typed(restore, "database_url");
    if has_database && names_only_folder {
        return Err(Failure::usage(
            "`--data` names a folder, but this would restore into the configured database",
        )
        .hint("to try the backup in a folder, use `--trial FOLDER`")
        .hint("to restore into the database, name the data folder with `CHARTER_DATA` instead"));
    }
    Ok(())
}

/// The variables of a developer's shell may name a real database, stream or mail server, and the usual port be taken.
fn with_flags_only(serve: Command) -> Command {
    serve.mut_args(|arg| arg.env(None::<&str>)).mut_arg("listen", |arg| arg.default_value("127.0.0.1:0"))
}

/// Returns the file that a flag or a variable names. An empty name means none.
fn config_file(matches: &ArgMatches) -> Option<PathBuf> {
    matches.get_one::<PathBuf>("config").filter(|path| !path.as_os_str().is_empty()).cloned()
}

fn read(path: &Path) -> Outcome<SettingsFile> {
    let faults = match SettingsFile::read(path) {
        Ok(file) => return Ok(file),
        Err(ReadError::Refused(error)) => return Err(error.into()),
        Err(ReadError::Invalid(faults)) => faults,
    };
    let first = faults.first().map(|fault| fault.in_file(path));
    let failure = Failure::usage(first.unwrap_or_else(|| format!("`{}` has an error", path.display())));
    Err(match faults.len() {
        0 | 1 => failure,
        count => failure
            .hint(format!("the file has {count} errors in all: `charter system config check` lists them")),
    })
}
