//! The store that gets the backup: whether it may, and the writing.

use super::{args::Args, backup_files::BackupFiles};
use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_control::fold_log;
use charter_events::{Event, LogId, UserId};
use charter_policy::Policy;
use charter_replay_tools::{
    Progress,
    backup::{BackupError, Options, Restored, Verified, require_empty, restore},
};
use charter_server::{
    loss::{Records, examine_closed, require_no_other_log},
    schema::{SchemaVersions, bring_up_to_date, schema_versions},
    store::{Access, OpenStore, StoreLocation, store_failure},
};
use std::collections::BTreeSet;

/// A store into which this backup was restored before.
pub(super) struct EarlierRun {
    pub(super) policy: Policy,
}

/// Refuses a store that has anything but an earlier restore of this backup. Changes nothing.
pub(super) async fn examine(
    location: &StoreLocation,
    backup: &Verified,
    args: &Args,
) -> Outcome<Option<EarlierRun>> {
    let SchemaVersions { found, known } = schema_versions(location).await?;
    let is_new = match location {
        // However far an earlier attempt came in creating it.
        StoreLocation::Folder(folder) => {
            !charter_store_sqlite::has_events(folder).await.map_err(|error| store_failure(&error))?
        }
        StoreLocation::Database { .. } => found == 0,
    };
    if is_new {
        require_no_other_log(location, backup.contents.head.log_id).await?;
        return Ok(None);
    }
    if found != known {
        return Err(Failure::new(
            Exit::Conflict,
            format!("{location} already has a store, of an older build"),
        )
        .hint("restore into an empty folder or database"));
    }
    let opened = location.open(Access::ReadOnly).await?;
    let examined = examine_open(&opened, backup, args).await;
    opened.close().await;
    examined
}

async fn examine_open(opened: &OpenStore, backup: &Verified, args: &Args) -> Outcome<Option<EarlierRun>> {
    let store = opened.store.as_ref();
    let Err(not_empty) = require_empty(store).await else { return Ok(None) };
    let next_event =
        store.read(backup.contents.head.offset, 1).await.ok().and_then(|page| page.first()?.decode().ok());
    if !matches!(next_event, Some(Event::BackupRestored(restored)) if restored.digest == backup.contents.digest)
    {
        return Err(backup_failure(&not_empty));
    }
    if !args.take_over {
        return Err(
            backup_failure(&not_empty).hint("it has this backup already: `--take-over` does the other steps")
        );
    }
    Ok(Some(EarlierRun { policy: fold_log(store, None).await?.policy }))
}

/// Writes the backup in one transaction.
pub(super) async fn restore_into(
    app: &App,
    location: &StoreLocation,
    args: &Args,
    backup: &mut BackupFiles,
    outdated_passwords: BTreeSet<UserId>,
) -> Outcome<Restored> {
    if location.is_shared() {
        app.out.warn(&format!("Restoring into the database `{location}`."));
        bring_up_to_date(location, &args.owner, |text| app.out.warn(text)).await?;
    }
    let options = Options {
        keys: backup.keys.take(),
        keep_passwords: args.keep_passwords,
        outdated_passwords,
        reason: app.reason(),
    };
    let opened = location.open(Access::Server).await?;
    let restored = write(app, &opened, backup, &options).await;
    opened.close().await;
    backup.keys = options.keys;
    restored
}

async fn write(
    app: &App,
    opened: &OpenStore,
    backup: &mut BackupFiles,
    options: &Options,
) -> Outcome<Restored> {
    opened.require_no_servers(now()).await?;
    let verified = backup.verified.clone();
    let bar = app.out.progress("restoring", Some(verified.contents.head.offset.get()));
    let mut report_progress = |Progress { at, .. }| {
        bar.set_position(at.get());
        true
    };
    let done =
        restore(opened.store.as_ref(), &mut backup.file, verified, options, now(), &mut report_progress)
            .await;
    bar.finish();
    done.map_err(|error| backup_failure(&error))
}

/// Accepts the loss of the events after the backup, if the data folder has seen any.
pub(super) async fn accept_loss(app: &App, location: &StoreLocation, restored: LogId) {
    if let Err(failure) = try_to_accept_loss(app, location, restored).await {
        app.out
            .warn(&format!("A server may wait for `charter system accept-loss` here: {}.", failure.message));
    }
}

async fn try_to_accept_loss(app: &App, location: &StoreLocation, restored: LogId) -> Outcome<()> {
    let Some(mut loss) = examine_closed(location, None).await?.loss else { return Ok(()) };
    if loss.log_id != restored {
        return Err(loss.failure().into());
    }
    loss.is_by_restore = true;
    let kept = Records::new(location.data_folder()).accept(&loss, app.reason())?;
    app.out.warn(&format!("With this restore, {loss}. The evidence is kept in `{}`.", kept.display()));
    Ok(())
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
