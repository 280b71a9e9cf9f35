//! `charter system keys`: lists the keys of the installation, replaces them, and creates a wrapping key.

use crate::{
    app::App,
    cmd::shared::{args::ConfirmArgs, times::parse_end},
    exit::{Exit, Failure, Outcome, ResultExt},
    output::{TableLayout, column},
};
use charter_api_types::{InstallationKey, List, RotateKeysRequest};
use charter_events::{KeyPurpose, Timestamp};
use charter_store::WrappingKeys;
use std::{
    fs::OpenOptions,
    io::Write,
    path::{Path, PathBuf},
};

const SHAPE: TableLayout = TableLayout {
    of: "InstallationKey",
    columns: &[
        column("KEY", "/key"),
        column("GENERATION", "/generation"),
        column("STATE", "/state"),
        column("CREATED", "/created_at"),
        column("UNTIL", "/overlap_until"),
        column("WRAPPED", "/wrapped"),
    ],
    name: "/key",
    view: None,
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List the keys, with their earlier generations
    Ls,
    /// Replace keys on all servers
    Rotate(Rotate),
    /// Write a new key for `--wrapping-key-file` into a file. No server has to run
    CreateWrappingKey {
        /// The file, which must not exist yet
        file: PathBuf,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct Rotate {
    /// Which keys: `agent_authority`, `log_signing`, `servers` or `clients`
    #[arg(value_name = "KEY", value_parser = parse_purpose, required_unless_present = "all")]
    keys: Vec<KeyPurpose>,
    /// Replace all four
    #[arg(long, conflicts_with = "keys")]
    all: bool,
    /// Until when the replaced keys are accepted, such as 7d [default: 90 days for nodes, an hour for clients]
    #[arg(long, value_name = "TIME", value_parser = parse_end)]
    until: Option<Timestamp>,
    /// End the earlier keys at once. For `agent_authority` that revokes all nodes
    #[arg(long, conflicts_with = "until")]
    no_overlap: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

fn parse_purpose(text: &str) -> Result<KeyPurpose, String> {
    let known = KeyPurpose::ALL.into_iter().find(|purpose| purpose.as_str() == text);
    known.ok_or_else(|| {
        format!("only these can be replaced: {}", KeyPurpose::ALL.map(KeyPurpose::as_str).join(", "))
    })
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Ls => {
            app.out.rows(&SHAPE, &app.client()?.list_unpaged("/keys").await?)?;
            app.out
                .note("Fixed keys can't be replaced or wrapped. They protect the names of users in the log.");
        }
        Verb::Rotate(args) => rotate(app, args).await?,
        Verb::CreateWrappingKey { file } => create_wrapping_key(app, &file)?,
    }
    Ok(Exit::Done)
}

async fn rotate(app: &App, args: Rotate) -> Outcome<()> {
    let keys = if args.all { KeyPurpose::ALL.to_vec() } else { args.keys };
    let replaces_authority = keys.contains(&KeyPurpose::AgentAuthority);
    if replaces_authority && args.no_overlap {
        app.confirm(args.confirm.yes, "revoke all nodes", "revoke")?;
    }
    let request = RotateKeysRequest { keys, overlap_until: args.until, no_overlap: args.no_overlap };
    let response = app.client()?.post("/keys/rotate", &request).await?;
    app.out.rows(&SHAPE, &response.items()?)?;
    // The newest generation comes first.
    let verifier_key =
        response.parse::<List<InstallationKey>>()?.items.into_iter().find_map(|key| key.verifier_key);
    if let Some(key) = verifier_key.filter(|_| request.keys.contains(&KeyPurpose::LogSigning)) {
        app.out.note(&format!("Give this key to all who verify checkpoints: {key}"));
    }
    if replaces_authority {
        app.out.note(if args.no_overlap {
            "All nodes are revoked. Enroll them again with `charter system agent enroll`."
        } else {
            "Nodes change to the new authority when they are connected."
        });
    }
    Ok(())
}

/// An existing file is never replaced, because it may have the only key to the backups.
fn create_wrapping_key(app: &App, path: &Path) -> Outcome<()> {
    if app.is_preview() {
        return Err(Failure::usage("creating a wrapping key can't be previewed"));
    }
    let key =
        WrappingKeys::new_file().ok_or_else(|| Failure::error("the system provides no random numbers"))?;
    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let written =
        options.open(path).and_then(|mut file| file.write_all(key.as_bytes()).and_then(|()| file.sync_all()));
    written.context(format_args!("create `{}`", path.display()))?;
    app.out.note(&format!(
        "Created `{}`. Give this file to every server as `wrapping_key_file`. Keep a copy apart from the backups: \
         without the key, a restore has no names, passwords or tokens.",
        path.display()
    ));
    Ok(())
}
