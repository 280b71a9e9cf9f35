//! `charter man-pages`: writes a manual page for each command, for packages.

use crate::exit::{Exit, Outcome, ResultExt};
use clap::Command;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Folder for the pages, such as /usr/local/share/man/man1
    folder: PathBuf,
}

pub(crate) fn run(args: &Args, command: Command) -> Outcome {
    std::fs::create_dir_all(&args.folder)
        .and_then(|()| clap_mangen::generate_to(command, &args.folder))
        .context(format_args!("write to `{}`", args.folder.display()))?;
    Ok(Exit::Done)
}
