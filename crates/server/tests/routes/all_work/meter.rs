//! Adds up the steps that a request takes on all threads, whether or not a budget applies to them.

use crate::support::{Call, Reply};
use charter_policy::work::steps_taken;
use std::{
    future::poll_fn,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::SeqCst},
    },
    time::Duration,
};

pub(super) struct Work {
    pub(super) reply: Reply,
    pub(super) on_request_thread: u64,
    pub(super) in_all: u64,
}

/// Blocking threads end as soon as they are idle, and report their steps then.
#[derive(Default)]
pub(super) struct Meter {
    running_threads: AtomicU64,
    steps_of_ended_threads: AtomicU64,
}

impl Meter {
    pub(super) fn run<T>(test: impl AsyncFnOnce(&Self) -> T) -> T {
        let meter = Arc::new(Self::default());
        let at_start = Arc::clone(&meter);
        let at_stop = Arc::clone(&meter);
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.enable_all().thread_keep_alive(Duration::from_millis(1));
        runtime.on_thread_start(move || {
            at_start.running_threads.fetch_add(1, SeqCst);
        });
        runtime.on_thread_stop(move || {
            at_stop.steps_of_ended_threads.fetch_add(steps_taken(), SeqCst);
            at_stop.running_threads.fetch_sub(1, SeqCst);
        });
        runtime.build().unwrap().block_on(test(&meter))
    }

    pub(super) async fn measure(&self, call: Call<'_>) -> Work {
        let before = self.steps_once_idle().await;
        let mut on_request_thread = 0;
        let mut sending = pin!(call.send());
        let counting = poll_fn(|context| {
            let before_poll = steps_taken();
            let polled = sending.as_mut().poll(context);
            on_request_thread += steps_taken() - before_poll;
            polled
        });
        let reply = counting.await;
        Work { reply, on_request_thread, in_all: self.steps_once_idle().await - before }
    }

    async fn steps_once_idle(&self) -> u64 {
        while self.running_threads.load(SeqCst) > 0 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        self.steps_of_ended_threads.load(SeqCst) + steps_taken()
    }
}
