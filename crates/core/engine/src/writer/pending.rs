//! The work that the writer has not answered yet.

use super::{answers::answer, batch::idempotency_key};
use crate::{
    command_queue::{Job, Jobs, WriterMessage},
    engine_state::EngineState,
    error::CommandError,
};
use charter_store::IdempotencyKey;
use std::collections::VecDeque;
use tokio::sync::oneshot;

/// The queue, and the messages that were taken from it.
pub(super) struct Pending {
    pub(super) jobs: Jobs,
    pub(super) waiting: VecDeque<Job>,
    pub(super) catch_up_requests: Vec<oneshot::Sender<()>>,
    /// Whether another server appended while the last batch waited for the lock. The next batch would probably lose
    /// the race too.
    pub(super) is_contended: bool,
}

impl Pending {
    pub(super) const fn new(jobs: Jobs) -> Self {
        Self { jobs, waiting: VecDeque::new(), catch_up_requests: Vec::new(), is_contended: false }
    }

    pub(super) fn push(&mut self, message: WriterMessage) {
        match message {
            WriterMessage::Command(job) => self.waiting.push_back(*job),
            WriterMessage::CatchUp(reply) => self.catch_up_requests.push(reply),
        }
    }

    /// Takes messages from the queue until a batch is full.
    pub(super) fn fill_batch(&mut self, inner: &EngineState) {
        while self.waiting.len() < inner.config.batch_commands_max {
            let Ok(message) = self.jobs.try_recv() else { break };
            self.push(message);
        }
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float; a queue is short")]
        metrics::gauge!("charter_writer_queue_depth").set(self.jobs.len() as f64);
    }

    pub(super) fn idempotency_keys(&self) -> Vec<IdempotencyKey> {
        self.waiting.iter().filter_map(|job| idempotency_key(job.work.caller(), job.work.meta())).collect()
    }

    /// This includes refused commands, because a refusal may depend on another command that is lost.
    pub(super) fn reject_all(&mut self, reason: &'static str) {
        for job in self.waiting.drain(..) {
            answer(job, Err(CommandError::Unavailable { reason }));
        }
    }
}
