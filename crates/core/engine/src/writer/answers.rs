//! What callers are told. Nothing reaches a caller before the batch is durable, because the command may be decided
//! again.

use crate::{
    command_queue::Job,
    error::CommandError,
    request::{Receipt, RequestMeta},
};
use charter_commands::goals::ItemResult;
use std::sync::atomic::Ordering;

pub(super) struct Accepted {
    pub(super) receipt: Receipt,
    pub(super) ended_credentials: Option<usize>,
    pub(super) items: Option<Vec<ItemResult>>,
}

impl Accepted {
    /// The result of a request that was not decided, such as a repeated request.
    pub(super) const fn without_details(receipt: Receipt) -> Self {
        Self { receipt, ended_credentials: None, items: None }
    }

    /// Puts the details where the request wants them.
    pub(super) fn deliver(self, meta: &RequestMeta) -> Receipt {
        if let (Some(counter), Some(ended)) = (&meta.ended_credentials, self.ended_credentials) {
            counter.store(ended, Ordering::Relaxed);
        }
        if let (Some(slot), Some(items)) = (&meta.item_results, self.items) {
            slot.get_or_init(|| items);
        }
        self.receipt
    }
}

pub(super) fn answer(job: Job, result: Result<Accepted, CommandError>) {
    let Job { work, reply, span: _until_answered, permit, costly_turn } = job;
    drop((permit, costly_turn));
    let result = result.map(|accepted| accepted.deliver(work.meta()));
    // Drop the request before replying, to release its `Arc`s of the result slots. The caller may unwrap such an `Arc`
    // as soon as it has the reply, and must then be the only owner.
    drop(work);
    match &result {
        Ok(receipt) if receipt.repeated => {
            metrics::counter!("charter_commands_total", "outcome" => "repeated")
        }
        Ok(_) => metrics::counter!("charter_commands_total", "outcome" => "accepted"),
        Err(CommandError::Unavailable { .. }) => {
            metrics::counter!("charter_commands_total", "outcome" => "unavailable")
        }
        Err(_) => metrics::counter!("charter_commands_total", "outcome" => "refused"),
    }
    .increment(1);
    // Ignore a failed send. It only means that the caller has stopped waiting, which does not affect the command.
    let _ = reply.send(result);
}
