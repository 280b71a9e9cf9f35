//! Lets lists and other long requests take turns on the threads that serve requests.
//!
//! Those threads take their tasks in the order of arrival. Without turns, a check would wait for every list that had
//! arrived before it, and a caller with many connections would get most of the time. With turns, the long requests
//! wait in a queue that callers share fairly, and a check waits for at most one of them.

use crate::rule::RouteRule;
use charter_control::{BlockingPool, ClientKey};
use futures_util::poll;
use std::{num::NonZero, pin::pin, task::Poll, thread::available_parallelism};

/// A check or a change with a body up to this size is quick. About 200 checks fit into such a batch.
const SHORT_BODY_BYTES_MAX: usize = 16 * 1024;

/// One turn for each thread that serves requests.
pub struct QuestionTurns(BlockingPool);

impl QuestionTurns {
    pub(crate) fn new() -> Self {
        Self::for_threads(available_parallelism().map_or(1, NonZero::get))
    }

    fn for_threads(threads: usize) -> Self {
        // The queue needs no limit of its own, because each request in it holds a place of the concurrency limits.
        Self(BlockingPool::new(threads, usize::MAX))
    }

    /// Whether a request may take so long that it has to wait for a turn.
    pub const fn is_needed(route: &RouteRule, body_bytes: usize) -> bool {
        !(route.is_decision || route.writes) || body_bytes > SHORT_BODY_BYTES_MAX
    }

    /// Runs work in the client's turn. The turn ends when the work first waits, such as for the database.
    pub async fn run<T>(&self, client: ClientKey, work: impl Future<Output = T>) -> T {
        let turn = match self.0.enqueue(client) {
            Ok(waiting) => waiting.await,
            Err(_) => None,
        };
        // Let the thread read its connections first. Checks are answered meanwhile, and further long requests join the
        // queue. Only a task of its own really waits for that, because this future is also polled without being woken.
        // The task fails only while the server stops, and the work can run all the same.
        drop(tokio::spawn(tokio::task::yield_now()).await);
        let mut work = pin!(work);
        let polled = poll!(&mut work);
        drop(turn);
        match polled {
            Poll::Ready(output) => output,
            Poll::Pending => work.await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::{Arc, Mutex};
    use tokio::{sync::oneshot, task::JoinSet};

    fn client(number: u8) -> ClientKey {
        ClientKey::address(Some([192, 0, 2, number].into()))
    }

    #[tokio::test]
    async fn check_and_list_of_another_caller_pass_the_lists_that_wait() {
        let turns = Arc::new(QuestionTurns::for_threads(1));
        let order = Arc::new(Mutex::new(Vec::new()));
        let mut requests = JoinSet::new();
        for (number, name) in [(1, "busy"); 20].into_iter().chain([(2, "other")]) {
            let turns = Arc::clone(&turns);
            let order = Arc::clone(&order);
            requests.spawn(async move {
                turns.run(client(number), async { order.lock().unwrap().push(name) }).await
            });
        }
        let order_of_check = Arc::clone(&order);
        requests.spawn(async move { order_of_check.lock().unwrap().push("check") });

        requests.join_all().await;

        let order = order.lock().unwrap();
        assert_eq!(order[..4], ["check", "busy", "other", "busy"]);
        assert_eq!(order.len(), 22);
    }

    #[tokio::test]
    async fn polling_again_at_once_does_not_skip_the_wait() {
        let turns = QuestionTurns::for_threads(1);
        let mut running = pin!(turns.run(client(1), async { 7 }));

        for _ in 0..3 {
            assert!(poll!(&mut running).is_pending());
        }

        assert_eq!(running.await, 7);
    }

    #[tokio::test]
    async fn request_that_waits_gives_up_its_turn() {
        let turns = QuestionTurns::for_threads(1);
        let (sender, receiver) = oneshot::channel();

        let (received, sent) =
            tokio::join!(turns.run(client(1), receiver), turns.run(client(1), async { sender.send(7) }));

        assert_eq!((received, sent), (Ok(7), Ok(())));
    }
}
