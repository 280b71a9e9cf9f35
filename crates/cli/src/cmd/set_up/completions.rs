//! `charter completions`: prints a completion script, generated from the definition of the command line.

use crate::{
    app::App,
    exit::{Exit, Outcome},
};
use clap::Command;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Shell to print the script for
    shell: clap_complete::Shell,
}

pub(crate) fn run(app: &App, args: Args, mut command: Command) -> Outcome {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut command, "charter", &mut script);
    app.out.text(&String::from_utf8_lossy(&script))?;
    Ok(Exit::Done)
}
