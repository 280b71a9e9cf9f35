//! `charter system config`: checks the server's configuration file without starting anything, and shows the effective
//! configuration.

use crate::{
    app::App,
    cmd::shared::values::counted,
    exit::{Exit, Failure, Outcome},
    output::{OWN_ROWS, TableLayout, column},
};
use charter_server::{
    Options, ServerError,
    settings::{ReadError, SettingsFile, options, serve_command},
};
use clap::FromArgMatches;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Check a configuration file, without starting a server
    Check(Args),
    /// Show the settings that a server would start with, and where each comes from. Secrets are masked
    Show(Args),
}

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The file [default: that of `--config`]
    #[arg(value_name = "FILE", value_parser = charter_server::input::path_or_empty())]
    file: Option<PathBuf>,
}

const SHAPE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[column("KEY", "/key"), column("VALUE", "/value"), column("FROM", "/from")],
    name: "/key",
    view: None,
};

/// Printed in place of a secret.
const MASKED: &str = "***";

pub(crate) fn run(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Check(args) => check(app, &args),
        Verb::Show(args) => show(app, &args),
    }
}

impl Args {
    fn path(&self, app: &App) -> Option<PathBuf> {
        let given = self.file.clone().filter(|path| !path.as_os_str().is_empty());
        given.or_else(|| app.config_file())
    }
}

fn check(app: &App, args: &Args) -> Outcome {
    let path = args.path(app).ok_or_else(|| {
        Failure::usage("no configuration file is given").hint("use `charter system config check FILE`")
    })?;
    let file = read_valid_file(app, &path)?;
    let faults = combination_faults(Some(&file))?;
    for (key, failure) in &faults {
        let location = match file.line(key) {
            Some(line) => format!("{}:{line}", path.display()),
            None => path.display().to_string(),
        };
        app.out.warn(&format!("{location}: `{key}`: {}", failure.message));
        failure.hints.iter().for_each(|hint| app.out.warn(&format!("hint: {hint}")));
    }
    if !faults.is_empty() {
        return Err(invalid_file(&path, faults.len()));
    }
    app.out.note(&format!("`{}` is valid. It sets {}.", path.display(), counted(file.key_count(), "option")));
    Ok(Exit::Done)
}

fn show(app: &App, args: &Args) -> Outcome {
    let file = args.path(app).map(|path| read_valid_file(app, &path)).transpose()?;
    let matches = matches(file.as_ref())?;
    let rows: Vec<Value> = options()
        .iter()
        .map(|option| {
            let value = option.value(&matches).filter(|text| !text.is_empty());
            let shown = if option.is_secret() { value.map(|_| MASKED.to_owned()) } else { value };
            let line = file.as_ref().and_then(|file| file.line(option.key()));
            let from = option.source(&matches, line).to_string();
            json!({"key": option.key(), "value": shown, "from": from})
        })
        .collect();
    app.out.rows(&SHAPE, &rows)?;
    Ok(Exit::Done)
}

/// Reads the file. Every fault in it is printed.
fn read_valid_file(app: &App, path: &Path) -> Outcome<SettingsFile> {
    SettingsFile::read(path).map_err(|error| match error {
        ReadError::Refused(error) => error.into(),
        ReadError::Invalid(faults) => {
            faults.iter().for_each(|fault| app.out.warn(&fault.in_file(path)));
            invalid_file(path, faults.len())
        }
    })
}

fn invalid_file(path: &Path, faults: usize) -> Failure {
    Failure::usage(format!("`{}` has {}", path.display(), counted(faults, "error")))
}

/// Parses the configuration a server would start with: the current variables override the file.
fn matches(file: Option<&SettingsFile>) -> Outcome<clap::ArgMatches> {
    let parent = clap::Command::new("charter").subcommand(serve_command());
    let command = match file {
        Some(file) => file.set_defaults(parent, "serve"),
        None => parent,
    };
    let matches = command.try_get_matches_from(["charter", "serve"]);
    let mut matches = matches.map_err(|error| Failure::usage(first_line(&error.to_string())))?;
    matches.remove_subcommand().map(|(_, matches)| matches).ok_or_else(|| Failure::error("nothing to start"))
}

fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or_default().trim_start_matches("error: ").to_owned()
}

/// Finds settings that can't be used although each line by itself is valid.
fn combination_faults(file: Option<&SettingsFile>) -> Outcome<Vec<(&'static str, ServerError)>> {
    let args = Options::from_arg_matches(&matches(file)?);
    Ok(args.map_err(|error| Failure::usage(first_line(&error.to_string())))?.faults())
}
