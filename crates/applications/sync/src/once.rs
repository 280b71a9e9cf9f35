//! Compares everything once.

use crate::{
    compare::{self, Next},
    context::{Context, Settings},
    counter,
    database::{Connection, Holder, Lock, Patience},
    error::Error,
    part::Job,
    report::{Fault, Report},
    schedule::{Schedule, Task},
    workers::{Finished, ORDINARY_WORKERS, Workers},
};
use std::{collections::HashSet, fmt::Display, sync::Arc, time::Duration};

/// The database ends the connection of a lock that stays unused.
const CONFIRM_LOCK_EVERY: Duration = Duration::from_secs(5);
/// How often a job is continued before it counts as never ending.
const CONTINUATIONS_MAX: u32 = 25;
const PATIENCE: Patience =
    Patience { for_statement: Duration::from_secs(600), for_lock: Duration::from_secs(60) };

/// Lists the differences, and changes nothing. `progress` gets the number of finished jobs and of all jobs.
pub async fn preview(settings: Settings, progress: impl FnMut(u64, u64)) -> Result<Report, Error> {
    let folder = settings.check_with_server().await?;
    let mut connection = Connection::open(&settings.database, PATIENCE).await?;
    connection.require_own_session(&settings.database).await?;
    let (application, state) = tokio::try_join!(settings.api.service_id(), settings.api.state())?;
    let context = Context::new(settings, folder, application, None, PATIENCE);
    let is_other_database =
        counter::is_other_database(&mut connection, &context.reading().counter_row, &state).await?;
    drop(connection);
    let mut report = Report { is_other_database, ..pass(context, progress).await? };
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
    let application = settings.api.service_id().await?;
    let lock = Arc::new(settings.connect_lock(application).await?);
    if lock.try_take().await? != Holder::ThisCopy {
        return Err(Error::Locked);
    }
    let api = Arc::clone(&settings.api);
    let context = Context::new(settings, folder, application, Some(Arc::clone(&lock)), PATIENCE);
    counter::begin(&context, &lock).await?;
    let report = tokio::select! {
        result = pass(context, progress) => result?,
        error = keep(&lock) => return Err(error),
    };
    api.wait_for_all_servers().await?;
    Ok(Report { unconfirmed: api.state().await?.unconfirmed, ..report })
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
    reader.check_queries().await?;
    let pass = compare::survey(&context, &mut reader).await?;
    let total = pass.phases.iter().map(|jobs| jobs.len() as u64).sum();
    let mut done = 0;
    let mut report = Report { faults: pass.faults, ..Report::default() };
    report.faults.extend(
        pass.failures.iter().map(|error| not_compared(&"the rows in unknown containers", error.to_string())),
    );
    let mut schedule = Schedule::new(ORDINARY_WORKERS);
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
                compared
                    .users_left_out
                    .into_iter()
                    .for_each(|user| schedule.push_back(Task::unmarked(Job::of([user]))));
                compared.next
            }
            Err(error) if error.concerns_everything() => return Err(error),
            Err(error) => {
                report.faults.push(not_compared(&task.job, error.to_string()));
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
                report.faults.push(not_compared(&task.job, detail.to_owned()));
            }
            Next::Nothing => done += 1,
        }
        progress(done.min(total), total);
    }
    report.faults.sort();
    report.faults.dedup();
    Ok(report)
}

fn not_compared(what: &dyn Display, detail: String) -> Fault {
    Fault { query: None, description: what.to_string(), code: "not_compared".to_owned(), detail }
}
