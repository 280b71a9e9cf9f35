//! `charter restore`: restores a backup into an empty store, completely or not at all. The file is verified before
//! anything is created.

use crate::{
    app::App,
    cmd::{
        host::backup::{open_verified, read_keys_file},
        shared::times::now,
    },
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_control::KeyRing;
use charter_events::LogId;
use charter_replay_tools::{
    Progress,
    backup::{BackupError, Options, Restored, Verified, require_empty, restore},
};
use charter_server::{
    loss::{Records, examine_closed, require_no_other_log},
    schema::{OwnerArgs, SchemaVersions, bring_up_to_date, schema_versions},
    store::{Access, OpenStore, StoreArgs, StoreLocation, store_failure},
    wrapping::{WrappingArgs, missing_wrapping_key},
};
use serde_json::json;
use std::{fs::File, path::PathBuf};

/// How many users without a key a warning names.
const NAMED_USERS_MAX: usize = 5;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The backup file
    file: PathBuf,
    /// Newest file of users' keys. Without it, the names of users stay encrypted
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Restore passwords too. This includes passwords that were changed after the backup because they had leaked
    #[arg(long, requires = "keys")]
    keep_passwords: bool,
    #[command(flatten)]
    wrapping: WrappingArgs,
    /// Restore although the wrapping key is lost. No server starts before `charter system recover-admin --after-leak`
    #[arg(long)]
    lost_wrapping_key: bool,
    /// Where it is to be kept: a store with nothing in it
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    owner: OwnerArgs,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let location = args.store.location()?;
    let (file, verified) = open_verified(app, &args.file)?;
    let keys = args.keys.as_deref().map(read_keys_file).transpose()?;
    let options = Options { keys, keep_passwords: args.keep_passwords, reason: app.reason() };
    if let Some(keys) = options.keys.as_ref().filter(|keys| keys.log_id != verified.contents.head.log_id) {
        let backup = verified.contents.head.log_id;
        return Err(backup_failure(&BackupError::OtherKeys { keys: keys.log_id, backup }));
    }
    if !args.lost_wrapping_key {
        require_wrapping_key(&verified, &args.wrapping)?;
    }
    require_empty_store(app, &location, &args.owner).await?;
    require_no_other_log(&location, verified.contents.head.log_id).await?;
    let module_folders = module_folders(&verified, &location);
    let opened = location.open(Access::Server).await?;
    let done = restore_into(app, &opened, file, verified, &options).await;
    opened.close().await;
    let restored = done?;
    let exit = print_restored(app, &restored, &module_folders)?;
    if let Err(failure) = accept_loss(app, &location, restored.head.log_id).await {
        app.out.warn(&format!("A server may wait for `charter accept-loss` here: {}.", failure.message));
    }
    Ok(exit)
}

/// Refuses a backup with keys that a server could not use.
fn require_wrapping_key(verified: &Verified, wrapping: &WrappingArgs) -> Outcome<()> {
    let ring = KeyRing::of_records(&verified.key_records, &wrapping.keys()?)
        .map_err(|error| store_failure(&error))?;
    ring.require_unwrapped(now())
        .map_err(|error| missing_wrapping_key(&error).hint("if it is lost, use `--lost-wrapping-key`").into())
}

/// Returns where a server looks for the data of modules, unless it has `--module-folder`.
fn module_folders(verified: &Verified, location: &StoreLocation) -> Vec<String> {
    let with_data = verified.policy.modules().filter(|(_, module)| module.release.needs_data_folder);
    let folders = with_data.map(|(name, _)| location.data_folder().join(format!("modules/{name}/data")));
    folders.map(|folder| folder.display().to_string()).collect()
}

/// Accepts the loss of the events after the backup, if the data folder has seen any.
async fn accept_loss(app: &App, location: &StoreLocation, restored: LogId) -> Outcome<()> {
    let Some(mut loss) = examine_closed(location, None).await?.loss else { return Ok(()) };
    if loss.log_id != restored {
        return Err(loss.failure().into());
    }
    loss.is_by_restore = true;
    let kept = Records::new(location.data_folder()).accept(&loss, app.reason())?;
    app.out.warn(&format!("With this restore, {loss}. The evidence is kept in `{}`.", kept.display()));
    Ok(())
}

/// Refuses a store that contains anything, before it is opened for writing.
async fn require_empty_store(app: &App, location: &StoreLocation, owner: &OwnerArgs) -> Outcome<()> {
    let SchemaVersions { found, known } = schema_versions(location).await?;
    // However far an earlier attempt came in creating it.
    if let StoreLocation::Folder(folder) = location
        && !charter_store_sqlite::has_events(folder).await.map_err(|error| store_failure(&error))?
    {
        return Ok(());
    }
    if found == 0 {
        return Ok(bring_up_to_date(location, owner, |text| app.out.warn(text)).await?);
    }
    if found != known {
        return Err(Failure::new(
            Exit::Conflict,
            format!("{location} already has a store, of an older build"),
        )
        .hint("restore into an empty folder or database"));
    }
    let opened = location.open(Access::ReadOnly).await?;
    let empty = require_empty(opened.store.as_ref()).await;
    opened.close().await;
    empty.map_err(|error| backup_failure(&error))
}

async fn restore_into(
    app: &App,
    opened: &OpenStore,
    mut file: File,
    verified: Verified,
    options: &Options,
) -> Outcome<Restored> {
    opened.require_no_servers(now()).await?;
    let bar = app.out.progress("restoring", Some(verified.contents.head.offset.get()));
    let mut report_progress = |Progress { at, .. }| {
        bar.set_position(at.get());
        true
    };
    let done =
        restore(opened.store.as_ref(), &mut file, verified, options, now(), &mut report_progress).await;
    bar.finish();
    done.map_err(|error| backup_failure(&error))
}

fn print_restored(app: &App, restored: &Restored, module_folders: &[String]) -> Outcome {
    let Restored { contents, head, keys, passwords, names_encrypted: sealed, encrypted_users: sealed_users } =
        restored;
    let value = json!({
        "log_id": head.log_id,
        "restored": contents.head.offset,
        "head": head.offset,
        "head_hash": head.hash,
        "sha256": contents.digest,
        "users_with_key": keys,
        "users_without_key": sealed,
        "passwords": passwords,
        "module_folders": module_folders,
    });
    app.out.value(&value, || {
        format!(
            "Restored log {} up to offset {}, as of {}. Offset {} records the restore.\nhead {}  hash {}",
            head.log_id, contents.head.offset, contents.made_at, head.offset, head.offset, head.hash
        )
    })?;
    if *sealed > 0 {
        let named: Vec<String> =
            sealed_users.iter().take(NAMED_USERS_MAX).map(|user| user.to_string()).collect();
        let more = if named.len() as u64 == *sealed { "" } else { ", …" };
        app.out.warn(&format!(
            "{sealed} users have no key, so their names stay encrypted: {}{more}. They include users who were erased \
             after the backup: delete their accounts again.",
            named.join(", ")
        ));
    }
    for folder in module_folders {
        app.out.warn(&format!(
            "A backup has no data of modules. Before you start a server, put your copy at `{folder}`, or at the same \
             place below its `--module-folder`. The module stays stopped without it."
        ));
    }
    app.out.note(
        "All sessions and tokens ended. `charter system recover-admin` gives an administrator a password.",
    );
    app.out.note(
        "If later events of this log were published on NATS, the server will report the stream as forked.",
    );
    Ok(Exit::Done)
}

fn backup_failure(error: &BackupError) -> Failure {
    match error {
        BackupError::Store(error) => store_failure(error).into(),
        BackupError::NotEmpty { .. } => {
            Failure::new(Exit::Conflict, error_chain(error)).hint("restore into an empty folder or database")
        }
        BackupError::OtherKeys { .. } => Failure::new(Exit::Conflict, error_chain(error)),
        _ => Failure::error(format!("nothing was restored: {}", error_chain(error))),
    }
}
