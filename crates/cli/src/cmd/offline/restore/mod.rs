//! `charter system restore`: checks everything, restores a backup into an empty store, and says what came after it.
//! With `--take-over` it also does all that the restored installation needs to replace the lost installation.
//!
//! No step records that it was done. Each step looks at the store, the stream or the key file, so the same command can
//! go on after an interruption.

mod args;
mod backup_files;
mod later_events;
mod report;
mod take_over;
mod target;

pub(crate) use args::Args;

use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Outcome},
};
use backup_files::BackupFiles;
use charter_policy::Policy;
use charter_replay_tools::{backup::Restored, later_events::Plan};
use charter_server::store::{Access, StoreLocation};
use later_events::LaterEvents;
use report::Report;
use take_over::TakeOver;

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let location = args.target()?;
    let mut backup = BackupFiles::open(app, &args).await?;
    let earlier_run = target::examine(&location, &backup.verified, &args).await?;
    if earlier_run.is_none() {
        backup.require_keys(&args)?;
    }
    let later = LaterEvents::find(&args, &location, &backup.verified, earlier_run.as_ref()).await?;
    if app.is_preview() {
        let current = earlier_run.as_ref().map_or(&backup.verified.policy, |run| &run.policy);
        let plan = plan(&backup, current, &later)?;
        Report { args: &args, location: &location, backup: &backup, later: &later, plan: &plan }
            .print(app, None)?;
        return Ok(Exit::Done);
    }
    let take_over = TakeOver::prepare(app, &args, &later)?;

    later.keep()?;
    let restored = match earlier_run {
        None => {
            Some(target::restore_into(app, &location, &args, &mut backup, later.changed_passwords()).await?)
        }
        Some(_) => None,
    };
    target::accept_loss(app, &location, backup.verified.contents.head.log_id).await;
    let plan = match &take_over {
        Some(_) => repeat_removals(&location, &backup, &later).await?,
        None => plan(&backup, &backup.verified.policy, &later)?,
    };
    let report = Report { args: &args, location: &location, backup: &backup, later: &later, plan: &plan };
    finish(app, &report, restored.as_ref(), take_over).await
}

async fn finish(
    app: &App,
    report: &Report<'_>,
    restored: Option<&Restored>,
    take_over: Option<TakeOver>,
) -> Outcome {
    report.print(app, restored)?;
    let Some(take_over) = take_over else {
        report.print_next_steps(app);
        return Ok(Exit::Done);
    };
    let taken_over = take_over.run(app, report.args, report.location, report.later).await;
    taken_over
        .map_err(|failure| failure.hint("the backup is restored: run the same command again to continue"))?;
    report.print_next_steps(app);
    Ok(if report.needs_operator() { Exit::Denied } else { Exit::Done })
}

fn plan(backup: &BackupFiles, current: &Policy, later: &LaterEvents) -> Outcome<Plan> {
    Ok(Plan::new(
        &backup.verified.policy,
        current,
        &later.events,
        &|user, profile| backup.username(user, profile),
        now(),
    )?)
}

async fn repeat_removals(
    location: &StoreLocation,
    backup: &BackupFiles,
    later: &LaterEvents,
) -> Outcome<Plan> {
    let opened = location.open(Access::Server).await?;
    let repeated = async {
        opened.require_no_servers(now()).await?;
        let current = charter_control::fold_log(opened.store.as_ref(), None).await?.policy;
        let plan = plan(backup, &current, later)?;
        if plan.has_commands() {
            plan.append(opened.store.as_ref()).await?;
        }
        Ok(plan)
    };
    let repeated = repeated.await;
    opened.close().await;
    repeated
}
