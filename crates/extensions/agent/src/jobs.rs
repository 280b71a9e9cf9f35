//! Runs each job at most once. The server accepts one claim for a job. Besides, the agent keeps a record of each job
//! that says what to report if the agent died right now, and it writes that record before each step.

use crate::{
    rpc::{answered, explained},
    runtimes::{self, Runtime, Runtimes},
    state::StateFolder,
};
use anyhow::Result;
use charter_agent_protocol::{Assignment, Client, JobReport, Outcome};
use charter_module_protocol::TaskResult;
use prost::Message;
use std::{collections::HashSet, io, sync::Arc, time::Duration};
use tokio::{
    sync::{Mutex, mpsc},
    time::timeout,
};
use tokio_util::task::TaskTracker;
use tonic::Code;
use uuid::Uuid;

const RECORDS_KEPT: usize = 2_000;
const DETAIL_CHARS_MAX: usize = 500;
/// A server records no more steps of one job.
const STEPS_MAX: usize = 20;
const FINISH_TIMEOUT: Duration = Duration::from_secs(25);

pub(crate) struct Jobs {
    records: StateFolder,
    runtimes: Arc<Runtimes>,
    taken: Mutex<HashSet<String>>,
    tasks: TaskTracker,
}

impl Jobs {
    pub(crate) fn open(state: &StateFolder, runtimes: Arc<Runtimes>) -> Result<Self> {
        Ok(Self {
            records: StateFolder::open(&state.path().join("jobs"))?,
            runtimes,
            taken: Mutex::default(),
            tasks: TaskTracker::new(),
        })
    }

    /// Works on a job, also if the connection ends. The server repeats the job until it has the outcome.
    pub(crate) async fn take(self: &Arc<Self>, client: &Client, job: Assignment) {
        if !self.taken.lock().await.insert(job.id.clone()) {
            return;
        }
        let jobs = Arc::clone(self);
        let client = client.clone();
        self.tasks.spawn(async move {
            if let Err(error) = jobs.work_on(client, &job).await {
                tracing::warn!(job = job.id, "a job stays open: {error:#}");
            }
            jobs.taken.lock().await.remove(&job.id);
        });
    }

    /// Gives the running jobs some time to end.
    pub(crate) async fn finish(&self) {
        self.tasks.close();
        if timeout(FINISH_TIMEOUT, self.tasks.wait()).await.is_err() {
            tracing::warn!("the agent stops while jobs are running");
        }
    }

    async fn work_on(&self, mut client: Client, job: &Assignment) -> Result<()> {
        // The id becomes a file name.
        Uuid::try_parse(&job.id)?;
        let lost = || report(job, Outcome::Unknown, "the node has lost its record of the job");
        let outcome = match self
            .records
            .read(&job.id)?
            .map(|bytes| JobReport::decode(bytes.as_slice()).unwrap_or_else(|_| lost()))
        {
            Some(record) if job.claimed || record.outcome() != Outcome::Cancelled => record,
            None if job.claimed => lost(),
            // While the runtime is down, the job stays queued.
            _ => match self.runtimes.client(&job.runtime) {
                Some(runtime) => self.run(client.clone(), runtime, job).await?,
                None => return Ok(()),
            },
        };
        match answered(client.report(outcome)).await {
            // A job that is not found has its outcome already.
            Err(status) if status.code() != Code::NotFound => Err(explained(status)),
            _ => Ok(self.delete_old_records()?),
        }
    }

    async fn run(&self, mut client: Client, runtime: Runtime, job: &Assignment) -> Result<JobReport> {
        let claim = self.record(job, Outcome::Cancelled, "the node was interrupted before it began")?;
        answered(client.claim(claim)).await.map_err(explained)?;
        self.record(job, Outcome::Unknown, "the agent stopped while the job was running")?;
        let task = job.task.clone().unwrap_or_default();
        let (steps, mut unsent) = mpsc::channel(STEPS_MAX);
        tracing::info!(job = job.id, action = task.action, object = task.object, "a job runs");
        // Steps are sent as far as possible, and never hold up the record of the outcome.
        let progress = async {
            while let Some(step) = unsent.recv().await
                && answered(client.report(step)).await.is_ok()
            {}
        };
        let work = async {
            let on_step = move |step: String| drop(steps.try_send(report(job, Outcome::Running, &step)));
            let (outcome, detail) = match runtimes::run(runtime, task, on_step).await {
                Some(TaskResult { problem: None, output }) => {
                    (Outcome::Succeeded, String::from_utf8_lossy(&output).into())
                }
                Some(TaskResult { problem: Some(problem), .. }) => (Outcome::Failed, problem.detail),
                None => {
                    (Outcome::Unknown, "the runtime stopped answering while the job was running".to_owned())
                }
            };
            self.record(job, outcome, &detail).unwrap_or_else(|error| {
                tracing::warn!("the outcome of a job is reported without a record: {error:#}");
                report(job, outcome, &detail)
            })
        };
        Ok(tokio::join!(work, progress).0)
    }

    fn record(&self, job: &Assignment, outcome: Outcome, detail: &str) -> Result<JobReport> {
        let report = report(job, outcome, detail);
        self.records.write(&job.id, &report.encode_to_vec())?;
        Ok(report)
    }

    /// Ids begin with their time.
    fn delete_old_records(&self) -> io::Result<()> {
        let names = std::fs::read_dir(self.records.path())?
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
        let mut names = names.collect::<io::Result<Vec<_>>>()?;
        names.retain(|name| Uuid::try_parse(name).is_ok());
        names.sort();
        names.iter().rev().skip(RECORDS_KEPT).try_for_each(|name| self.records.remove(name))
    }
}

fn report(job: &Assignment, outcome: Outcome, detail: &str) -> JobReport {
    JobReport {
        job: job.id.clone(),
        outcome: outcome.into(),
        detail: detail.chars().take(DETAIL_CHARS_MAX).collect(),
    }
}
