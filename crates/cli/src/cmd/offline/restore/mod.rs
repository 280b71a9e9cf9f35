//! `charter system restore`: restores a backup and the later events that a hash proves into an empty store, and says
//! what is left out. With `--take-over` it also does all that the restored installation needs to replace the lost one.
//!
//! No step records that it was done. Each step looks at the store, the stream or the backups' place, so the same
//! command can go on after an interruption.

mod abandoned_commands;
mod args;
mod backup_files;
mod evidence;
mod lists;
mod plan;
mod questions;
mod repeat_option;
mod repetition;
mod replaced_keys;
mod report;
mod signs_of_life;
mod sources;
mod take_over;
mod target;

pub(crate) use args::Args;

use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
};
use backup_files::BackupFiles;
use charter_replay_tools::roll_forward::record_timeline;
use charter_store::restored::remove_copy_mark;
use plan::{Plan, Start};
use report::Report;
use signs_of_life::{Watch, still_running};
use take_over::TakeOver;

pub(crate) async fn run(app: &App, mut args: Args) -> Outcome {
    args.require_past_end(now())?;
    let location = args.target()?;
    let mut backup = BackupFiles::open(app, &args).await?;
    let has_key_file = backup.has_key_file(&args);
    questions::complete_args(app, &mut args, has_key_file)?;
    let earlier_run = target::examine(&location, &backup.verified, &args).await?;
    if earlier_run.is_none() {
        backup.require_keys(&args)?;
    }
    let is_watched = args.take_over && !args.even_if_running && !app.is_preview();
    let watch = match is_watched {
        true => Some(Watch::begin(&args, &location, &backup).await),
        false => None,
    };
    let plan = Plan::make(app, &mut args, &location, &mut backup, earlier_run).await?;
    if app.is_preview() {
        let report =
            Report { app, args: &args, location: &location, backup: &backup, plan: &plan, head: None };
        report.print()?;
        report.print_verdict()?;
        return Ok(Exit::Done);
    }
    let take_over = TakeOver::prepare(app, &args, &plan)?;
    if let Some(watch) = watch
        && let Some(growth) = watch.growth(&args, &location, &backup).await
    {
        return Err(still_running(&growth));
    }

    let opened = target::open(app, &location, &args).await?;
    let written = async {
        opened.require_no_servers(now()).await?;
        plan.evidence.keep(&plan.recovery).context("keep the evidence in the data folder's `lost`")?;
        if args.take_over {
            begin_timeline(app, &backup, &plan).await?;
        }
        let store = opened.store.as_ref();
        let head = match &plan.start {
            Start::New(record) => {
                Some(target::write(app, store, &mut backup, &plan.recovery, &plan.secrets, record).await?)
            }
            Start::Earlier(_) => None,
        };
        if take_over.is_some() {
            take_over::take_difference_away(store, &plan).await.map_err(unfinished)?;
            remove_copy_mark(store).await?;
        }
        Ok::<_, Failure>(head)
    };
    let written = written.await;
    opened.close().await;
    let head = written?;
    target::accept_loss(app, &location, backup.log_id()).await;
    replaced_keys::replace_again(app, &args, &location, &plan).await.map_err(unfinished)?;

    let report = Report { app, args: &args, location: &location, backup: &backup, plan: &plan, head };
    report.print()?;
    report.warn_of_copy();
    if let Some(take_over) = take_over {
        take_over.run(app, &args, &location, &plan).await.map_err(unfinished)?;
    }
    report.print_verdict()?;
    Ok(if plan.missing.is_empty() { Exit::Done } else { Exit::Denied })
}

/// The timeline comes before the store. Otherwise a crash could leave a restored store whose abandoned events a later
/// restore would bring back.
async fn begin_timeline(app: &App, backup: &BackupFiles, plan: &Plan) -> Outcome<()> {
    let Some(files) = &backup.place else { return Ok(()) };
    for path in plan.evidence.copy_to(files).await? {
        app.out.warn(&format!(
            "`{}` is too large for the place of the backups. Keep a copy of it.",
            path.display()
        ));
    }
    let first_hash = match &plan.start {
        Start::New(record) => record.first_hash,
        Start::Earlier(run) => run.record.hash,
    };
    let recording = async {
        let timeline = record_timeline(&files.place, &plan.recovery, first_hash, now()).await?;
        files.place.record_take_over(&timeline).await
    };
    recording.await.map_err(|error| {
        Failure::error(format!("the new timeline can't be recorded: {}", error_chain(&error)))
    })
}

fn unfinished(failure: Failure) -> Failure {
    failure.hint(
        "the backup is restored: start no server, and run the command again with `--take-over` to continue",
    )
}
