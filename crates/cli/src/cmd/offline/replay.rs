//! `charter system replay`: tools for a whole log. They verify and fold it, export it as lines of JSON, and import it
//! into another store together with its secrets.

mod as_of;
mod change_rows;
mod changes;
mod checkpoint_files;
pub(crate) mod fetch;
mod import;
mod inventory;
mod periods;
mod prove;
mod rebuild;
mod simulation;
mod source;
mod verify;

use crate::{
    app::App,
    cmd::shared::{times::now, values::counted},
    example::example,
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
};
use charter_events::Head;
use charter_replay_tools::{
    Progress, ToolError,
    export::{Format, export_as},
    secrets,
};
use charter_server::store::{Access, OpenStore, StoreArgs, StoreLocation, store_failure};
use charter_store::as_of::LostTime;
use std::{
    fs::{File, OpenOptions},
    io::{self, BufRead, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Export a log as lines of JSON, also as CloudEvents or OCSF
    Export(Export),
    /// Import an exported log into an empty store. If it is interrupted, run it again to continue
    Import(import::Import),
    /// Verify every hash, compare the log with checkpoints, and replay every event
    Verify(verify::Verify),
    /// Query an earlier version from the log, without a server
    AsOf(as_of::Args),
    /// List who had access during a period, and what began and ended it, without a server
    Periods(periods::Args),
    /// Show who gained or lost which permission between two versions, without a server
    Diff(changes::DiffArgs),
    /// Show what commands would do, without writing anything. Exit code 3 if one would be refused
    Simulate(changes::SimulateArgs),
    /// Count events by type and version
    Inventory(inventory::Args),
    /// Print a proof that an event is in the log. Anyone with the log's key can check it
    Prove(prove::Prove),
    /// Check a proof, without the log
    #[command(after_help = example(&["charter system replay check-proof event.tlog-proof --key \"$KEY\""]))]
    CheckProof(prove::CheckProof),
    /// Rebuild projections in a separate store, and compare them with the active ones
    Rebuild(rebuild::Rebuild),
}

#[derive(Debug, clap::Args)]
pub(crate) struct Export {
    #[command(flatten)]
    store: StoreArgs,
    /// File to create; `-` is stdout
    #[arg(long, value_name = "FILE", default_value = "-")]
    out: PathBuf,
    /// Format of the lines. Only `charter` can be imported and verified
    #[arg(long, value_enum, default_value_t)]
    format: ExportFormat,
    /// Also create a file with the installation's secrets: keys, password hashes, sessions and tokens. No server may
    /// run. The file decrypts every name in the log, so destroy it after the import
    #[arg(long, value_name = "FILE")]
    secrets: Option<PathBuf>,
}

/// The form of an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, clap::ValueEnum)]
enum ExportFormat {
    /// Charter's own
    #[default]
    Charter,
    /// CloudEvents 1.0, JSON format
    Cloudevents,
    /// Open Cybersecurity Schema Framework
    Ocsf,
}

impl From<ExportFormat> for Format {
    fn from(form: ExportFormat) -> Self {
        match form {
            ExportFormat::Charter => Self::Charter,
            ExportFormat::Cloudevents => Self::CloudEvents,
            ExportFormat::Ocsf => Self::Ocsf,
        }
    }
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Export(args) => run_export(app, args).await,
        Verb::Import(args) => import::run_import(app, args).await,
        Verb::Verify(args) => verify::run_verify(app, args).await,
        Verb::AsOf(args) => as_of::run(app, args).await,
        Verb::Periods(args) => periods::run(app, args).await,
        Verb::Diff(args) => changes::run_diff(app, args).await,
        Verb::Simulate(args) => changes::run_simulate(app, args).await,
        Verb::Inventory(args) => inventory::run(app, args).await,
        Verb::Prove(args) => prove::run_prove(app, args).await,
        Verb::CheckProof(args) => prove::run_check_proof(app, &args),
        Verb::Rebuild(args) => rebuild::run_rebuild(app, args).await,
    }
}

async fn run_export(app: &App, args: Export) -> Outcome {
    if args.secrets.as_deref() == Some(Path::new("-")) {
        return Err(Failure::usage("secrets are only written to a file, never to stdout"));
    }
    if args.secrets.is_some() && args.format != ExportFormat::Charter {
        return Err(Failure::usage("secrets are of no use with an export that can't be imported")
            .hint("leave out `--format` or `--secrets`"));
    }
    // Opening a data folder like a server does locks it. Servers on a database are known by their leases.
    let access = if args.secrets.is_some() { Access::Server } else { Access::ReadOnly };
    let location = args.store.location()?;
    if access == Access::Server {
        // Opening a store for writing would create a missing one, and there would be nothing to export.
        location.open(Access::ReadOnly).await?.close().await;
    }
    let opened = location.open(access).await?;
    let done = write_log_and_secrets(app, &location, &opened, &args).await;
    opened.close().await;
    done?;
    Ok(Exit::Done)
}

async fn write_log_and_secrets(
    app: &App,
    location: &StoreLocation,
    opened: &OpenStore,
    args: &Export,
) -> Outcome<()> {
    if args.secrets.is_some() {
        opened.require_no_servers(now()).await?;
    }
    let lost_times = source::lost_times_of(app, location, opened).await?;
    let head = write_log(app, opened, &lost_times, args).await?;
    if args.format != ExportFormat::Charter {
        for lost in &lost_times {
            app.out.warn(&format!("This format can't say that {lost}."));
        }
    }
    let events = counted(head.offset.get(), "event");
    app.out.note(&format!("{events} of log {}, hash {}.", head.log_id, head.hash));
    let Some(path) = &args.secrets else {
        app.out.note(match args.format {
            ExportFormat::Charter => {
                "The names of users are encrypted in it. `--secrets` also exports the keys and other secrets."
            }
            ExportFormat::Cloudevents => "The names of users are encrypted in it. It can't be imported.",
            ExportFormat::Ocsf => "The names of users are not in it. It can't be imported.",
        });
        return Ok(());
    };
    let mut out = BufWriter::new(create_private_file(path)?);
    let rows = secrets::export(opened.store.as_ref(), &head, &mut out).await;
    let rows = rows.map_err(|error| {
        // An incomplete file of secrets is useless.
        drop(std::fs::remove_file(path));
        tool_failure(&error)
    })?;
    flush_and_sync(out, path)?;
    app.out.warn(&format!(
        "`{}` has {rows} secrets. Keep it private, and destroy it after the import.",
        path.display()
    ));
    Ok(())
}

async fn write_log(app: &App, opened: &OpenStore, lost_times: &[LostTime], args: &Export) -> Outcome<Head> {
    let path = args.out.as_path();
    let format = args.format.into();
    let total = opened.store.head().await.map_err(|error| store_failure(&error))?.offset;
    let bar = app.out.progress("exporting", Some(total.get()));
    let progress = |Progress { at, .. }| bar.set_position(at.get());
    let head = if path == Path::new("-") {
        export_as(format, opened.store.as_ref(), lost_times, &mut BufWriter::new(io::stdout()), progress)
            .await
    } else {
        let mut out = BufWriter::new(create_private_file(path)?);
        let head = export_as(format, opened.store.as_ref(), lost_times, &mut out, progress).await;
        flush_and_sync(out, path)?;
        head
    };
    bar.finish();
    head.map_err(|error| match error {
        ToolError::File(error) if path == Path::new("-") && error.kind() == io::ErrorKind::BrokenPipe => {
            Failure::reader_left()
        }
        error => tool_failure(&error),
    })
}

/// Creates a file that only its owner can read. An existing file is left unchanged.
fn create_private_file(path: &Path) -> Outcome<File> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path).context(format_args!("create `{}`", path.display()))
}

fn flush_and_sync(mut out: BufWriter<File>, path: &Path) -> Outcome<()> {
    let done = out.flush().and_then(|()| out.get_ref().sync_all());
    done.context(format_args!("write `{}`", path.display()))
}

fn open_reader(path: &Path) -> Outcome<Box<dyn BufRead + Send>> {
    if path == Path::new("-") {
        return Ok(Box::new(BufReader::new(io::stdin())));
    }
    let file = File::open(path).context(format_args!("read `{}`", path.display()))?;
    Ok(Box::new(BufReader::new(file)))
}

fn tool_failure(error: &ToolError) -> Failure {
    match error {
        ToolError::Store(error) => store_failure(error).into(),
        ToolError::OtherLog(_) => Failure::new(Exit::Conflict, error_chain(error)),
        ToolError::Line { .. } | ToolError::Chain { .. } => {
            Failure::error(format!("the file is not an unchanged export: {}", error_chain(error)))
        }
        _ => Failure::error(error_chain(error)),
    }
}
