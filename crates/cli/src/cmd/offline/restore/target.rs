//! The store that gets the backup: whether it may, and the writing.

use super::{args::Args, backup_files::BackupFiles};
use crate::{
    app::App,
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_control::fold_log;
use charter_events::{Event, Head, LogId, StoredEvent};
use charter_policy::Policy;
use charter_replay_tools::{
    Progress,
    backup::{BackupError, Verified, require_empty},
    roll_forward::{ChosenSecrets, Recovery, RestoreRecord},
};
use charter_server::{
    loss::{Records, examine_closed, require_no_other_log},
    schema::{SchemaVersions, bring_up_to_date, schema_versions},
    store::{Access, OpenStore, StoreLocation, store_failure},
};
use charter_store::{Pages, Store, as_of::event_at};

/// A store that has more events than this after its restore is an installation at work, and no unfinished restore.
const OWN_EVENTS_MAX: u64 = 2_000_000;

/// A store into which this backup was restored before.
pub(super) struct EarlierRun {
    pub(super) policy: Policy,
    pub(super) head: Head,
    /// The event that records that restore.
    pub(super) record: StoredEvent,
    /// The events after that event.
    pub(super) own_events: Vec<StoredEvent>,
    pub(super) has_passwords: bool,
    /// Whether the store has any token, session or link.
    pub(super) has_credentials: bool,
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
    let Ok(folded) = fold_log(store, None).await else { return Err(backup_failure(&not_empty)) };
    let policy = folded.policy;
    let head = store.head().await?;
    let last_restore =
        policy.restores().last().filter(|offset| head.offset.get() - offset.get() <= OWN_EVENTS_MAX);
    let Some(&offset) = last_restore else { return Err(backup_failure(&not_empty)) };
    let record = event_at(store, offset).await?;
    if !matches!(record.decode(), Ok(Event::BackupRestored(restored)) if restored.digest == backup.contents.digest)
    {
        return Err(backup_failure(&not_empty));
    }
    if !args.take_over {
        return Err(
            backup_failure(&not_empty).hint("it has this backup already: `--take-over` does the other steps")
        );
    }
    let mut own_events = Vec::new();
    let mut pages = Pages::new(store, offset, head.offset);
    while let Some(page) = pages.next().await? {
        own_events.extend(page);
    }
    let has_passwords = !store.passwords_after(None, 1).await?.is_empty();
    let has_credentials = !store.credentials_after(None, 1).await?.is_empty();
    Ok(Some(EarlierRun { policy, head, record, own_events, has_passwords, has_credentials }))
}

/// Opens the store for writing, and creates it if necessary.
pub(super) async fn open(app: &App, location: &StoreLocation, args: &Args) -> Outcome<OpenStore> {
    if location.is_shared() {
        app.out.warn(&format!("Restoring into the database `{location}`."));
        bring_up_to_date(location, &args.owner, |text| app.out.warn(text)).await?;
    }
    Ok(location.open(Access::Server).await?)
}

/// Writes the backup and the proven events in one transaction.
pub(super) async fn write(
    app: &App,
    store: &dyn Store,
    backup: &mut BackupFiles,
    recovery: &Recovery,
    secrets: &ChosenSecrets,
    record: &RestoreRecord,
) -> Outcome<Head> {
    let bar = app.out.progress("restoring", Some(recovery.head.offset.get()));
    let mut report_progress = |Progress { at, .. }| {
        bar.set_position(at.get());
        true
    };
    let done = recovery.restore(store, &mut backup.file, secrets, record, &mut report_progress).await;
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
        _ => Failure::error(format!("nothing was restored: {}", error_chain(error))),
    }
}
