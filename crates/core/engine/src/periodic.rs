//! Work that a server repeats for as long as it runs.

use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// A feature's regular work. Every server runs it. Work for one server at a time begins its round with
/// [`Engine::ensure_leadership`](crate::Engine::ensure_leadership).
pub trait PeriodicWork: Sized + Send + 'static {
    /// The time between the end of a round and the beginning of the next.
    const PAUSE: Duration;

    /// Does one round. It is dropped wherever it waits when the server stops, so the log has to say what is left to do.
    fn round(&mut self) -> impl Future<Output = ()> + Send;

    /// Runs a round at once, and one after each pause, until `stop` is cancelled.
    fn repeat_until(mut self, stop: CancellationToken) -> impl Future<Output = ()> + Send {
        let rounds = async move {
            loop {
                self.round().await;
                tokio::time::sleep(Self::PAUSE).await;
            }
        };
        async move {
            stop.run_until_cancelled(rounds).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::mpsc;

    /// Reports each round, and never ends its third.
    struct Counting {
        rounds: u32,
        reports: mpsc::UnboundedSender<u32>,
    }

    impl PeriodicWork for Counting {
        const PAUSE: Duration = Duration::from_millis(1);

        async fn round(&mut self) {
            self.rounds += 1;
            self.reports.send(self.rounds).unwrap();
            if self.rounds == 3 {
                std::future::pending::<()>().await;
            }
        }
    }

    #[tokio::test]
    async fn rounds_repeat_and_a_stop_ends_the_one_that_waits() {
        let (reports, mut reported) = mpsc::unbounded_channel();
        let stop = CancellationToken::new();
        let work = tokio::spawn(Counting { rounds: 0, reports }.repeat_until(stop.clone()));

        for round in 1..=3 {
            assert_eq!(reported.recv().await, Some(round));
        }
        stop.cancel();

        work.await.unwrap();
        assert_eq!(reported.recv().await, None);
    }
}
