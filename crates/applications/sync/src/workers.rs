//! Runs several jobs at once, each with a connection of its own.

use crate::{
    compare::{self, Compared, Pass},
    context::Context,
    error::Error,
    schedule::{Lane, Schedule, Task},
    tables::Reader,
};
use std::sync::Arc;
use tokio::task::JoinSet;

/// How many jobs run at once in the ordinary lane. Each other lane has one job.
pub(crate) const ORDINARY_WORKERS: usize = 4;

pub(crate) enum Finished {
    Survey(Result<Pass, Error>),
    Task(Box<Task>, Result<Compared, Error>),
}

struct Returned {
    finished: Finished,
    lane: Lane,
    /// `None` if the connection can't be used again.
    reader: Option<Reader>,
}

/// If this is dropped, the running jobs are stopped.
pub(crate) struct Workers {
    context: Arc<Context>,
    idle: Vec<Reader>,
    free_lanes: Vec<Lane>,
    running: JoinSet<Returned>,
}

impl Workers {
    pub(crate) fn new(context: Arc<Context>, first: Reader) -> Self {
        let free_lanes = [&[Lane::Ordinary; ORDINARY_WORKERS][..], &[Lane::Users, Lane::Newest]].concat();
        Self { context, idle: vec![first], free_lanes, running: JoinSet::new() }
    }

    /// Returns whether a worker was free for the survey.
    pub(crate) fn try_start_survey(&mut self) -> bool {
        if !self.take_lane(Lane::Ordinary) {
            return false;
        }
        let context = Arc::clone(&self.context);
        let mut reader = self.idle.pop();
        self.running.spawn(async move {
            let result =
                async { compare::survey(&context, connected(&context, &mut reader).await?).await }.await;
            let reader = reader.filter(|_| result.is_ok());
            Returned { finished: Finished::Survey(result), lane: Lane::Ordinary, reader }
        });
        true
    }

    /// Starts the tasks that may run, as far as workers are free. The reserved lanes get what the others leave.
    pub(crate) fn start_tasks(&mut self, schedule: &mut Schedule) {
        for lane in [Lane::Ordinary, Lane::Users, Lane::Newest] {
            while self.free_lanes.contains(&lane) {
                let Some(task) = schedule.start(lane) else { break };
                self.take_lane(lane);
                self.start_task(task, lane);
            }
        }
    }

    fn start_task(&mut self, task: Task, lane: Lane) {
        let context = Arc::clone(&self.context);
        let mut reader = self.idle.pop();
        self.running.spawn(async move {
            let result =
                async { compare::run(&context, connected(&context, &mut reader).await?, &task.job).await }
                    .await;
            let reader = reader.filter(|_| result.as_ref().err().is_none_or(Error::is_of_query));
            Returned { finished: Finished::Task(Box::new(task), result), lane, reader }
        });
    }

    fn take_lane(&mut self, lane: Lane) -> bool {
        let position = self.free_lanes.iter().position(|free| *free == lane);
        position.map(|index| self.free_lanes.swap_remove(index)).is_some()
    }

    /// Waits for the next job to end. It never returns while no job runs.
    pub(crate) async fn next(&mut self) -> Finished {
        match self.running.join_next().await {
            Some(Ok(Returned { finished, lane, reader })) => {
                self.idle.extend(reader);
                self.free_lanes.push(lane);
                finished
            }
            Some(Err(error)) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            Some(Err(_)) | None => std::future::pending().await,
        }
    }
}

async fn connected<'a>(context: &Context, reader: &'a mut Option<Reader>) -> Result<&'a mut Reader, Error> {
    let connected = match reader.take() {
        Some(idle) => idle,
        None => context.connect().await?,
    };
    Ok(reader.insert(connected))
}
