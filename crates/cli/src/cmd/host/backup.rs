//! `charter system backup`: requests a backup from the server, takes one on the host, verifies a backup file, or lists
//! the backups.

mod list;
mod take_back;

use crate::{
    app::App,
    client::{ApiResponse, Client},
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
    output::Format,
};
use charter_api_types::Operation;
use charter_control::{BackupFailed, BackupResult, BackupWatch, Config, ControlPlane, RequestMeta};
use charter_events::Via;
use charter_replay_tools::{
    Progress,
    backup::{BackupError, Contents, ProgressCallback, UserKeys, Verified, read_keys, verify},
};
use charter_server::{
    ErrorKind, TAKE_OVER_ADVICE,
    backup::{BackupPlace, PlaceArgs},
    store::{Access, OpenStore, StoreArgs},
    wrapping::WrappingArgs,
};
use charter_store::{WrappingKeys, restored::is_copy};
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    fs::File,
    io::BufReader,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

/// How often the progress of a backup is read.
const POLL_EVERY: Duration = Duration::from_millis(250);

/// Take, verify or list backups.
#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Args {
    /// What to do with a backup
    #[command(subcommand)]
    verb: Option<Verb>,
    #[command(flatten)]
    take: Take,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// Check that a backup is complete and unchanged, and that this build can restore it
    Verify(Verify),
    /// List the backups, segments and timelines in the place of the backups. No server has to run
    #[command(alias = "list")]
    Ls(list::Args),
    /// Reverse a mistaken `restore --take-over`: give the place of the backups and the stream back to this store. Stop
    /// the servers of both installations first
    TakeBack(Box<take_back::Args>),
}

#[derive(Debug, clap::Args)]
struct Take {
    /// Take the backup here instead of at the server, from the store of `--data` or `--database-url`. A data folder
    /// must not be in use by a server
    #[arg(long)]
    offline: bool,
    /// Don't wait until the server has taken the backup
    #[arg(long, conflicts_with = "offline")]
    no_wait: bool,
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    place: PlaceArgs,
    #[command(flatten)]
    wrapping: WrappingArgs,
}

#[derive(Debug, clap::Args)]
struct Verify {
    /// The backup file
    file: PathBuf,
    /// Also check this file of users' keys
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    #[command(flatten)]
    wrapping: WrappingArgs,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    match args.verb {
        Some(Verb::Verify(args)) => verify_file(app, &args),
        Some(Verb::Ls(args)) => list::run(app, &args).await,
        Some(Verb::TakeBack(args)) => take_back::run(app, &args).await,
        None if args.take.offline => take_offline(app, &args.take).await,
        None => take_at_server(app, args.take.no_wait).await,
    }
}

async fn take_at_server(app: &App, no_wait: bool) -> Outcome {
    let client = app.client()?;
    let started = client.send(Method::POST, "/backups").await?;
    if no_wait {
        let Operation { id, .. } = started.parse()?;
        app.out.value(&started.body, || format!("The backup is operation {id}."))?;
        return Ok(Exit::Done);
    }
    let ended = wait_until_ended(app, &client, started).await?;
    let Operation { state, detail, result, .. } = ended.parse()?;
    match state.as_str() {
        "done" => {
            print_backup(app, &ended.body, detail, result.map(|result| result.file))?;
            Ok(Exit::Done)
        }
        "cancelled" => Err(Failure::error("the backup was cancelled")),
        _ => Err(Failure::error(format!("no backup was taken: {detail}"))),
    }
}

/// Polls an operation until it has ended, and shows its progress.
async fn wait_until_ended(app: &App, client: &Client, mut response: ApiResponse) -> Outcome<ApiResponse> {
    let mut operation: Operation = response.parse()?;
    let mut bar = None;
    while operation.state == "running" {
        tokio::time::sleep(POLL_EVERY).await;
        response = client.get(&format!("/operations/{}", operation.id), &[]).await?;
        operation = response.parse()?;
        if operation.total > 0 {
            bar.get_or_insert_with(|| app.out.progress("backing up", Some(operation.total)))
                .set_position(operation.done);
        }
    }
    if let Some(bar) = bar {
        bar.finish();
    }
    Ok(response)
}

async fn take_offline(app: &App, args: &Take) -> Outcome {
    let location = args.store.location()?;
    let place = args.place.place_to_write(&location, &args.wrapping)?;
    // Opening a store for writing would create a missing one, and there would be nothing to back up.
    location.open(Access::ReadOnly).await?.close().await;
    charter_server::loss::require_no_loss(&location).await?;
    let opened = location.open(Access::Server).await.map_err(|failure| {
        if failure.kind == ErrorKind::StoreInUse {
            failure.hint("leave out `--offline`, and the server takes the backup")
        } else {
            failure
        }
    })?;
    let done = async {
        if args.place.leaves_data_folder(&location) && is_copy(opened.store.as_ref()).await? {
            let refusal = "this store is a restored copy, and writes no backup outside its data folder";
            return Err(Failure::new(Exit::Conflict, refusal).hint(TAKE_OVER_ADVICE));
        }
        take_backup(app, &opened, place).await
    };
    let done = done.await;
    opened.close().await;
    let result = done?;
    let output = json!({"detail": result.to_string(), "result": result});
    print_backup(app, &output, result.to_string(), Some(result.file.to_string()))?;
    Ok(Exit::Done)
}

/// Prints a backup that was taken. In the `name` format that is its path.
fn print_backup(app: &App, result: &Value, detail: String, file: Option<String>) -> Outcome<()> {
    app.out.value(result, || file.filter(|_| app.out.format() == Format::Name).unwrap_or(detail))
}

async fn take_backup(app: &App, opened: &OpenStore, backups: BackupPlace) -> Outcome<BackupResult> {
    let control = ControlPlane::start(opened.store.clone(), Config::for_host_command()).await?.control;
    let meta = RequestMeta { reason: app.reason(), ..RequestMeta::new(Via::Cli) };
    let watch = Arc::new(BackupWatch::default());
    let taking = control.take_backup(&backups, None, meta, Arc::clone(&watch));
    let done = with_progress_bar(app, taking, &watch).await;
    control.shutdown().await;
    done.map_err(|error| Failure::error(format!("no backup was taken: {}", error_chain(&error))))
}

async fn with_progress_bar(
    app: &App,
    taking: impl Future<Output = Result<BackupResult, BackupFailed>>,
    watch: &BackupWatch,
) -> Result<BackupResult, BackupFailed> {
    tokio::pin!(taking);
    let mut bar = None;
    let taken = loop {
        tokio::select! {
            taken = &mut taking => break taken,
            () = tokio::time::sleep(POLL_EVERY) => {
                let (done, total) = watch.progress();
                if total > 0 {
                    bar.get_or_insert_with(|| app.out.progress("backing up", Some(total))).set_position(done);
                }
            }
        }
    };
    if let Some(bar) = bar {
        bar.finish();
    }
    taken
}

fn verify_file(app: &App, args: &Verify) -> Outcome {
    let wrapping = args.wrapping.keys()?;
    let (_, verified) = open_verified(app, &args.file, &wrapping)?;
    let passwords = verified.password_count();
    if passwords.is_none() {
        app.out.warn("The secrets in this backup were not decrypted. A restore needs their key as `--wrapping-key-file`.");
    }
    let Verified { contents: Contents { head, made_at, digest, bytes }, policy, .. } = verified;
    let keys = args.keys.as_deref().map(|path| read_keys_file(path, &wrapping)).transpose()?;
    if let Some(keys) = keys.as_ref().filter(|keys| keys.log_id != head.log_id) {
        let error = BackupError::OtherKeys { keys: keys.log_id, backup: head.log_id };
        return Err(Failure::new(Exit::Conflict, error_chain(&error)));
    }
    let names = keys.map(|keys| {
        let named = policy.users().filter(|user| user.profile.is_some());
        let (open, locked): (Vec<_>, Vec<_>) = named.partition(|user| keys.keys.contains_key(&user.id));
        (open.len(), locked.len())
    });
    let value = json!({
        "log_id": head.log_id,
        "head": head.offset,
        "head_hash": head.hash,
        "made_at": made_at,
        "passwords": passwords,
        "sha256": digest,
        "bytes": bytes,
        "state_digest": hex::encode(policy.digest()),
        "users_with_key": names.map(|(open, _)| open),
        "users_without_key": names.map(|(_, locked)| locked),
    });
    app.out.value(&value, || {
        let mut summary = format!(
            "{} events of log {}, as of {made_at}: complete and unchanged.\nhead {}  hash {}\nSHA-256 {digest}",
            head.offset, head.log_id, head.offset, head.hash
        );
        if let Some((open, locked)) = names {
            summary.push_str(&format!("\nThe keys decrypt the names of {open} users; {locked} stay encrypted."));
        }
        summary
    })?;
    Ok(Exit::Done)
}

/// Verifies a backup, and returns it with its open file.
pub(crate) fn open_verified(app: &App, path: &Path, wrapping: &WrappingKeys) -> Outcome<(File, Verified)> {
    let mut file = File::open(path).context(format_args!("read `{}`", path.display()))?;
    let verified = verify_open(app, &mut file, path, wrapping)?;
    Ok((file, verified))
}

pub(crate) fn verify_open(
    app: &App,
    file: &mut File,
    path: &Path,
    wrapping: &WrappingKeys,
) -> Outcome<Verified> {
    let mut bar = None;
    let mut report_progress = |Progress { at, end }| {
        bar.get_or_insert_with(|| app.out.progress("verifying", Some(end.get()))).set_position(at.get());
        true
    };
    let verified = verify(&mut BufReader::new(file), wrapping, &mut report_progress);
    if let Some(bar) = bar {
        bar.finish();
    }
    verified.map_err(|error| not_a_backup(path, &error))
}

/// Shows the progress of work that verifies backups.
pub(crate) async fn while_verifying<T>(app: &App, work: impl AsyncFnOnce(ProgressCallback<'_>) -> T) -> T {
    let mut bar = None;
    let mut report_progress = |Progress { at, end }| {
        bar.get_or_insert_with(|| app.out.progress("verifying", Some(end.get()))).set_position(at.get());
        true
    };
    let result = work(&mut report_progress).await;
    if let Some(bar) = bar {
        bar.finish();
    }
    result
}

/// Reads a file of user keys.
pub(crate) fn read_keys_file(path: &Path, wrapping: &WrappingKeys) -> Outcome<UserKeys> {
    let file = File::open(path).context(format_args!("read `{}`", path.display()))?;
    read_keys(&mut BufReader::new(file), wrapping).map_err(|error| match error {
        BackupError::OtherWrappingKey(_) => Failure::error(error_chain(&error)),
        _ => Failure::error(format!(
            "`{}` is not an unchanged file of user keys: {}",
            path.display(),
            error_chain(&error)
        )),
    })
}

fn not_a_backup(path: &Path, error: &BackupError) -> Failure {
    match error {
        BackupError::Replay { .. } => Failure::error(format!("`{}`: {}", path.display(), error_chain(error)))
            .hint("restore it with the newer build that took it"),
        _ => {
            Failure::error(format!("`{}` is not an unchanged backup: {}", path.display(), error_chain(error)))
                .hint("nothing was changed; use another copy, or an earlier backup")
        }
    }
}
