//! Runs several jobs at once, each with a connection of its own.

use crate::{
    compare::{self, Compared, Next, Pass},
    context::Context,
    error::Error,
    marks::{Mark, Marked, Marks},
    schedule::{Schedule, Task},
    tables::Reader,
};
use std::sync::Arc;
use tokio::task::JoinSet;

/// How many jobs run at once.
pub(crate) const WORKERS: usize = 4;

pub(crate) enum Finished {
    Survey(Result<Pass, Error>),
    Task(Box<Task>, Result<Compared, Error>),
}

/// If this is dropped, the running jobs are stopped.
pub(crate) struct Workers {
    context: Arc<Context>,
    idle: Vec<Reader>,
    /// A job returns its reader unless the job has failed.
    running: JoinSet<(Finished, Option<Reader>)>,
}

impl Workers {
    pub(crate) fn new(context: Arc<Context>, first: Reader) -> Self {
        Self { context, idle: vec![first], running: JoinSet::new() }
    }

    pub(crate) fn start_survey(&mut self) {
        let context = Arc::clone(&self.context);
        let idle = self.idle.pop();
        self.running.spawn(async move {
            let survey = async {
                let mut reader = connected(&context, idle).await?;
                Ok((compare::survey(&context, &mut reader).await?, reader))
            };
            let (result, reader) = split(survey.await);
            (Finished::Survey(result), reader)
        });
    }

    /// Starts the tasks that may run, as far as workers are free.
    pub(crate) fn start_tasks(&mut self, schedule: &mut Schedule) {
        while self.running.len() < WORKERS {
            let Some(task) = schedule.start() else { return };
            let context = Arc::clone(&self.context);
            let idle = self.idle.pop();
            self.running.spawn(async move {
                let work = async {
                    let mut reader = connected(&context, idle).await?;
                    let compared = match &task.marked {
                        Some(marked) => run_for_mark(&context, &mut reader, &task, marked).await?,
                        None => compare::run(&context, &mut reader, &task.job).await?,
                    };
                    Ok((compared, reader))
                };
                let (result, reader) = split(work.await);
                (Finished::Task(Box::new(task), result), reader)
            });
        }
    }

    /// Waits for the next job to end. It never returns while no job runs.
    pub(crate) async fn next(&mut self) -> Finished {
        match self.running.join_next().await {
            Some(Ok((finished, reader))) => {
                self.idle.extend(reader);
                finished
            }
            Some(Err(error)) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            Some(Err(_)) | None => std::future::pending().await,
        }
    }
}

async fn connected(context: &Context, idle: Option<Reader>) -> Result<Reader, Error> {
    match idle {
        Some(reader) => Ok(reader),
        None => context.connect().await,
    }
}

fn split<T>(result: Result<(T, Reader), Error>) -> (Result<T, Error>, Option<Reader>) {
    match result {
        Ok((value, reader)) => (Ok(value), Some(reader)),
        Err(error) => (Err(error), None),
    }
}

async fn run_for_mark(
    context: &Context,
    reader: &mut Reader,
    task: &Task,
    marked: &Marked,
) -> Result<Compared, Error> {
    let marks = Marks(context.lock.as_ref().ok_or(Error::Locked)?);
    let ids = marks.ids_of(marked).await?;
    let compared = compare::run(context, reader, &task.job).await?;
    if matches!(compared.next, Next::Widen(_)) {
        return Ok(compared);
    }
    // A marked user may have been deleted and created again with the same id, which only their containers' rows show.
    if task.origin.iter().any(|part| part.user().is_some()) {
        let further: Vec<Mark> =
            compared.places_of_users.iter().map(|it| Mark::of(it, context.file())).collect();
        marks.insert(&further).await?;
    }
    marks.delete(&ids).await?;
    Ok(compared)
}
