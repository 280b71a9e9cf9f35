//! The task that writes. It owns the only connection that does, so a cancelled caller can't leave a transaction open:
//! the caller holds a channel, and when that closes, the task rolls back. Appends of this server are processed one at a
//! time. Between servers, the lock on the head's row decides. Must not know what it writes.

use crate::{
    connect::Route,
    distant::Prefetched,
    statement::Statement,
    write_connection::{LastWrite, Locked, WriteConnection},
};
use charter_events::Head;
use charter_store::{ConditionalAppend, ReadAhead, StoreError};
use sqlx::postgres::PgRow;
use std::time::Duration;
use tokio::{
    sync::{mpsc, oneshot, watch},
    task::JoinHandle,
};

const JOBS_QUEUED_MAX: usize = 256;
/// How often a keep-alive is sent while an append is idle, well within the server's time limit. A process that was
/// stopped sends none, and loses the head's lock to other servers.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(2);

type Reply<T> = oneshot::Sender<Result<T, StoreError>>;

/// The handle of the writer task.
pub(crate) struct Writer {
    jobs: mpsc::Sender<Job>,
    closing: watch::Sender<bool>,
    task: tokio::sync::Mutex<Option<JoinHandle<()>>>,
}

enum Job {
    Append(Option<ReadAhead>, Reply<Session>),
    Conditional(Statement, Reply<ConditionalAppend>),
    /// Runs statements in their own transaction and replies with the number of rows the last one changed.
    Once(Vec<Statement>, Reply<u64>),
}

/// An append in progress. Dropping it rolls back.
pub(crate) struct Session {
    pub(crate) head: Head,
    /// Present if the database is far away.
    pub(crate) prefetched: Option<Prefetched>,
    steps: mpsc::Sender<Step>,
}

enum Step {
    Run(Vec<Statement>, Reply<u64>),
    Read(&'static str, Statement, Reply<Vec<PgRow>>),
    Commit(LastWrite, Reply<()>),
    Rollback(Reply<()>),
}

impl Session {
    pub(crate) async fn run(&self, statements: Vec<Statement>) -> Result<u64, StoreError> {
        self.step(|reply| Step::Run(statements, reply)).await
    }

    pub(crate) async fn read(
        &self,
        what: &'static str,
        statement: Statement,
    ) -> Result<Vec<PgRow>, StoreError> {
        self.step(|reply| Step::Read(what, statement, reply)).await
    }

    pub(crate) async fn commit(self, last: LastWrite) -> Result<(), StoreError> {
        self.step(|reply| Step::Commit(last, reply)).await
    }

    pub(crate) async fn rollback(self) -> Result<(), StoreError> {
        self.step(Step::Rollback).await
    }

    async fn step<T>(&self, make: impl FnOnce(Reply<T>) -> Step) -> Result<T, StoreError> {
        let (reply, response) = oneshot::channel();
        self.steps.send(make(reply)).await.map_err(|_| StoreError::Closed)?;
        response.await.map_err(|_| StoreError::Closed)?
    }
}

impl Writer {
    pub(crate) fn start(route: Route) -> Self {
        let (jobs, queue) = mpsc::channel(JOBS_QUEUED_MAX);
        let (closing, closed) = watch::channel(false);
        let task = tokio::spawn(Task { connection: WriteConnection::new(route), closed }.run(queue));
        Self { jobs, closing, task: tokio::sync::Mutex::new(Some(task)) }
    }

    pub(crate) async fn append(&self, reads: Option<ReadAhead>) -> Result<Session, StoreError> {
        self.job(|reply| Job::Append(reads, reply)).await
    }

    pub(crate) async fn commit_conditionally(
        &self,
        statement: Statement,
    ) -> Result<ConditionalAppend, StoreError> {
        self.job(|reply| Job::Conditional(statement, reply)).await
    }

    /// Runs statements in their own transaction, which also takes the head's lock: secrets and records that an append
    /// has read must not change until it ends.
    pub(crate) async fn once(&self, statements: Vec<Statement>) -> Result<u64, StoreError> {
        self.job(|reply| Job::Once(statements, reply)).await
    }

    async fn job<T>(&self, make: impl FnOnce(Reply<T>) -> Job) -> Result<T, StoreError> {
        let (reply, response) = oneshot::channel();
        self.jobs.send(make(reply)).await.map_err(|_| StoreError::Closed)?;
        response.await.map_err(|_| StoreError::Closed)?
    }

    /// Rolls back the append in progress, refuses waiting ones, and closes the connection.
    pub(crate) async fn close(&self) {
        let _ = self.closing.send(true);
        if let Some(task) = self.task.lock().await.take() {
            // An error means that the task has already ended.
            let _ = task.await;
        }
    }
}

struct Task {
    connection: WriteConnection,
    closed: watch::Receiver<bool>,
}

impl Task {
    async fn run(mut self, mut queue: mpsc::Receiver<Job>) {
        while let Some(job) = self.unless_closed(queue.recv()).await.flatten() {
            match job {
                // The caller was cancelled while it was waiting.
                Job::Append(_, reply) if reply.is_closed() => {}
                Job::Conditional(_, reply) if reply.is_closed() => {}
                Job::Append(reads, reply) => self.append(reads, reply).await,
                Job::Conditional(statement, reply) => {
                    let _ = reply.send(self.commit_conditionally(statement).await);
                }
                Job::Once(statements, reply) => {
                    let result = self.once(statements).await;
                    let _ = reply.send(result);
                }
            }
        }
        queue.close();
        self.connection.close().await;
    }

    /// Returns the output of a future, or `None` if the store is closed first.
    async fn unless_closed<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut closed = self.closed.clone();
        tokio::select! {
            biased;
            // An error means that the store was dropped; queued jobs end by themselves.
            Ok(_) = closed.wait_for(|closed| *closed) => None,
            done = work => Some(done),
        }
    }

    async fn commit_conditionally(&mut self, statement: Statement) -> Result<ConditionalAppend, StoreError> {
        tokio::select! {
            biased;
            Ok(_) = self.closed.wait_for(|closed| *closed) => {}
            done = self.connection.commit_conditionally(statement) => return done,
        }
        self.connection.discard();
        Err(StoreError::Closed)
    }

    async fn begin(&mut self, reads: Option<&ReadAhead>) -> Result<Locked, StoreError> {
        let mut closed = self.closed.clone();
        tokio::select! {
            biased;
            Ok(_) = closed.wait_for(|closed| *closed) => {}
            begun = self.connection.begin(reads) => return begun,
        }
        // The connection may still be waiting for the lock.
        self.connection.discard();
        Err(StoreError::Closed)
    }

    async fn append(&mut self, reads: Option<ReadAhead>, reply: Reply<Session>) {
        let Locked { head, prefetched } = match self.begin(reads.as_ref()).await {
            Ok(locked) => locked,
            Err(error) => {
                let _ = reply.send(Err(error));
                return;
            }
        };
        let (steps, mut queue) = mpsc::channel(1);
        // If the caller is gone, the session is dropped here and its queue ends at once.
        let _ = reply.send(Ok(Session { head, prefetched, steps }));
        loop {
            match self.next_step(&mut queue).await {
                None => return self.connection.rollback().await,
                Some(Step::Run(statements, reply)) => {
                    let _ = reply.send(self.connection.execute(statements).await);
                }
                Some(Step::Read(what, statement, reply)) => {
                    let _ = reply.send(self.connection.rows(what, statement).await);
                }
                Some(Step::Rollback(reply)) => {
                    self.connection.rollback().await;
                    let _ = reply.send(Ok(()));
                    return;
                }
                Some(Step::Commit(last, reply)) => {
                    let result = self.connection.commit(head, last).await;
                    let _ = reply.send(result);
                    return;
                }
            }
        }
    }

    /// Returns the next step of an append; `None` if the append was dropped or the store closed.
    async fn next_step(&mut self, queue: &mut mpsc::Receiver<Step>) -> Option<Step> {
        loop {
            let waiting = tokio::time::timeout(KEEP_ALIVE_INTERVAL, queue.recv());
            match self.unless_closed(waiting).await? {
                Ok(step) => return step,
                Err(_) => self.connection.keep_alive().await,
            }
        }
    }

    async fn once(&mut self, statements: Vec<Statement>) -> Result<u64, StoreError> {
        let head = self.begin(None).await?.head;
        match self.connection.execute(statements).await {
            Ok(rows) => self.connection.commit(head, LastWrite::Nothing).await.map(|()| rows),
            Err(error) => {
                self.connection.rollback().await;
                Err(error)
            }
        }
    }
}
