//! The steps by which a restored installation replaces the lost installation: the access that left-out events took
//! away, its administrator, its stream and its key file.

use super::{
    args::Args,
    plan::{Plan, Start},
    questions,
    sources::Stream,
};
use crate::{
    app::App,
    cmd::{offline::recover::make_administrator, shared::times::now},
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_control::{Backups, Config, ControlPlane, KeyFileStatus, PASSWORD_CHARS_MIN, SecretText};
use charter_events::{LogId, Offset};
use charter_replay_tools::backup::BackupError;
use charter_server::{
    backup::{BackupPlace, REPLACEMENT_CHECKED_EVERY},
    store::{Access, StoreLocation},
};
use charter_store::{BoxError, Store};
use std::{sync::Arc, time::Duration};

/// How long a server may need to read the record of the take-over, and to stop its publisher.
const STOPPING_TAKES: Duration = Duration::from_secs(1);

pub(super) struct TakeOver {
    password: Option<SecretText>,
    place: Option<BackupPlace>,
}

impl TakeOver {
    /// Asks for all that the steps need, before anything is changed. Returns `None` without `--take-over`.
    pub(super) fn prepare(app: &App, args: &Args, plan: &Plan) -> Outcome<Option<Self>> {
        if !args.take_over {
            return Ok(None);
        }
        if let Some(why) = &plan.search.stream_failure {
            let question =
                format!("The stream may have later events, but it can't be read: {why}. Is it lost too?");
            if !questions::can_ask(app, args) || !questions::agrees(app, &question)? {
                return Err(Failure::error(format!(
                    "nothing was changed, because the stream can't be read: {why}"
                ))
                .hint("it may have later events; if it is lost too, add `--nats-url none`"));
            }
        }
        // The take-over may write a key file, and the servers would not start without the choice either.
        let location = args.store.location()?;
        if args.place.leaves_data_folder(&location) {
            args.place.place_to_write(&location, &args.wrapping)?;
        }
        let password = args.admin.as_ref().map(|_| app.password(false, true)).transpose()?;
        if password.as_ref().is_some_and(|password| password.expose().chars().count() < PASSWORD_CHARS_MIN) {
            return Err(Failure::usage(format!("a password needs at least {PASSWORD_CHARS_MIN} characters")));
        }
        let password = password.map(|password| SecretText::new(password.into_inner()));
        Ok(Some(Self { password, place: args.backup_place()? }))
    }

    pub(super) async fn run(
        self,
        app: &App,
        args: &Args,
        location: &StoreLocation,
        plan: &Plan,
    ) -> Outcome<()> {
        let opened = location.open(Access::Server).await?;
        let done = self.run_on(app, args, &opened.store, plan).await;
        opened.close().await;
        done
    }

    async fn run_on(self, app: &App, args: &Args, store: &Arc<dyn Store>, plan: &Plan) -> Outcome<()> {
        if let Some(username) = &args.admin {
            let config = Config { wrapping_keys: args.wrapping.keys()?, ..Config::for_host_command() };
            let control = ControlPlane::start(Arc::clone(store), config).await?.control;
            let made = make_administrator(app, &control, username, None, self.password).await;
            control.shutdown().await;
            app.out.note(&format!("{username} {}, and has the new password.", made?.outcome));
        }
        if let Some(stream) = &plan.search.stream
            && !continues(store.as_ref(), stream).await?
        {
            if self.place.is_some() {
                // A server that has not seen the take-over yet would fill the new stream with its own log.
                tokio::time::sleep(REPLACEMENT_CHECKED_EVERY + STOPPING_TAKES).await;
            }
            delete_streams(app, args, stream, store.head().await?.log_id).await?;
            app.out.note("The old stream is deleted. The first server publishes the restored log. Restart the followers then.");
        }
        if let Some(place) = &self.place {
            let replaced = replace_key_file(app, place, store).await;
            replaced.map_err(|error| {
                Failure::error(format!("can't replace the key file: {}", error_chain(error.as_ref())))
            })?;
        }
        Ok(())
    }
}

/// Appends the commands that take away what the restored log allows in addition to the events without proof.
pub(super) async fn take_difference_away(store: &dyn Store, plan: &Plan) -> Outcome<()> {
    let judgement = &plan.judgements.unproven;
    let removals = match &plan.start {
        Start::New(_) => Vec::new(),
        Start::Earlier(run) => plan.recovery.removals_of_ended_secrets(&run.own_events),
    };
    if judgement.commands().next().is_some() || !removals.is_empty() {
        judgement.append(store, removals).await?;
    }
    Ok(())
}

/// Whether the log has the stream's last event, so that a server can go on publishing there.
async fn continues(store: &dyn Store, stream: &Stream) -> Outcome<bool> {
    let Some(last) = stream.last() else { return Ok(false) };
    let before = Offset::new(last.offset.get() - 1).unwrap_or_default();
    Ok(store.hashes(before, 1).await?.first() == Some(&last.hash))
}

async fn delete_streams(app: &App, args: &Args, stream: &Stream, log_id: LogId) -> Outcome<()> {
    let has_grown =
        stream.bus.stream_state(log_id).await?.is_some_and(|state| state.last != stream.state.last);
    if has_grown && !args.even_if_running {
        return Err(Failure::new(
            Exit::Conflict,
            "the stream has grown since it was read, so it was not deleted",
        )
        .hint("stop all servers of the old installation"));
    }
    // New heads push the old heads out, so an installation without the right for their stream loses nothing.
    if let Err(error) = stream.bus.delete_head_stream(log_id).await {
        app.out.warn(&format!("The old signed heads can't be deleted: {}.", error_chain(&error)));
    }
    Ok(stream.bus.delete_stream(log_id).await?)
}

/// A server takes no backup while the key file is of another history, or has keys that its store lacks.
async fn replace_key_file(app: &App, place: &BackupPlace, store: &Arc<dyn Store>) -> Result<(), BoxError> {
    let is_own = match place.key_file_status(Arc::clone(store)).await {
        Err(error) if matches!(error.downcast_ref(), Some(BackupError::OtherWrappingKey(_))) => false,
        status => status? == KeyFileStatus::ThisInstallation { missing: Vec::new() },
    };
    if !is_own {
        let old_file = place.set_key_file_aside(store.as_ref(), now()).await?;
        app.out.warn(&format!(
            "The old key file is now `{old_file}`. It keeps the keys of users who are erased later, so \
             delete it once you have checked the restore."
        ));
    }
    Ok(())
}
