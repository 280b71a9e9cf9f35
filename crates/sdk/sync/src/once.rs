//! Compares everything once.

use crate::{
    compare::{self, Next},
    context::{Context, Settings},
    database::Lock,
    error::Error,
    report::{Fault, Report},
    schedule::{Schedule, Task},
    workers::{Finished, WORKERS, Workers},
};
use std::{collections::HashSet, sync::Arc, time::Duration};

/// The database ends the connection of a lock that stays unused.
const CONFIRM_LOCK_EVERY: Duration = Duration::from_secs(5);
/// How often a job is continued before it counts as never ending.
const CONTINUATIONS_MAX: u32 = 25;

/// Lists the differences, and changes nothing. `progress` gets the number of finished jobs and of all jobs.
pub async fn preview(settings: Settings, progress: impl FnMut(u64, u64)) -> Result<Report, Error> {
    let folder = settings.check_with_server().await?;
    let mut report = pass(Context { settings, folder, lock: None }, progress).await?;
    // Both containers of a moved object report the same differences.
    let mut seen = HashSet::new();
    report.differences.retain(|difference| seen.insert(difference.change.get().to_owned()));
    for outcome in report.differences.iter().map(|it| it.outcome).collect::<Vec<_>>() {
        report.count(outcome);
    }
    Ok(report)
}

/// Repairs the differences. `progress` gets the number of finished jobs and of all jobs.
pub async fn repair(settings: Settings, progress: impl FnMut(u64, u64)) -> Result<Report, Error> {
    let folder = settings.check_with_server().await?;
    let lock = Arc::new(Lock::connect(&settings.database).await?);
    if !lock.try_take().await? {
        return Err(Error::Locked);
    }
    let context = Context { settings, folder, lock: Some(Arc::clone(&lock)) };
    tokio::select! {
        result = pass(context, progress) => result,
        error = keep(&lock) => Err(error),
    }
}

async fn keep(lock: &Lock) -> Error {
    loop {
        tokio::time::sleep(CONFIRM_LOCK_EVERY).await;
        if let Err(error) = lock.confirm().await {
            return error;
        }
    }
}

async fn pass(context: Context, mut progress: impl FnMut(u64, u64)) -> Result<Report, Error> {
    let mut reader = context.connect().await?;
    let pass = compare::survey(&context, &mut reader).await?;
    let total = pass.phases.iter().map(|jobs| jobs.len() as u64).sum();
    let mut done = 0;
    let mut report = Report { faults: pass.faults, ..Report::default() };
    let mut schedule = Schedule::new(WORKERS);
    schedule.begin_pass(pass.phases);
    let mut workers = Workers::new(Arc::new(context), reader);
    loop {
        workers.start_tasks(&mut schedule);
        if !schedule.has_unmarked() {
            break;
        }
        let Finished::Task(task, result) = workers.next().await else { continue };
        schedule.finish(&task);
        let next = match result {
            Ok(mut compared) => {
                if matches!(compared.next, Next::Continue) {
                    compared.report.faults.clear();
                }
                report.add(compared.report);
                compared.next
            }
            Err(error) if error.concerns_everything() => return Err(error),
            Err(error) => {
                report.faults.push(not_compared(&task, error.to_string()));
                Next::Nothing
            }
        };
        match next {
            Next::Widen(job) => schedule.push_front(Task { job, ..*task }),
            Next::Continue if task.setbacks < CONTINUATIONS_MAX => {
                schedule.push_back(Task { setbacks: task.setbacks + 1, ..*task });
            }
            Next::Continue => {
                let detail = "Charter differs again after each repair: rows contradict each other, or another program writes";
                report.faults.push(not_compared(&task, detail.to_owned()));
            }
            Next::Nothing => done += 1,
        }
        progress(done, total);
    }
    report.faults.sort();
    report.faults.dedup();
    Ok(report)
}

fn not_compared(task: &Task, detail: String) -> Fault {
    Fault { query: None, description: task.job.to_string(), code: "not_compared".to_owned(), detail }
}
