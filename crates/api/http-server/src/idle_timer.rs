//! The timer that ends an idle HTTP/1.1 connection. hyper starts one after every response and drops it at the next
//! request, and both take a lock that all threads share. Moving one timer to a later time takes none.

use std::{
    pin::Pin,
    sync::{Arc, Mutex, PoisonError},
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};
use tokio::time::Sleep;

/// The timer of one connection, which waits for one time at once.
#[derive(Clone)]
pub(crate) struct IdleTimer(Arc<Mutex<Pin<Box<Sleep>>>>);

struct Wait {
    timer: IdleTimer,
    until: tokio::time::Instant,
}

impl IdleTimer {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Mutex::new(Box::pin(tokio::time::sleep(Duration::ZERO)))))
    }
}

impl hyper::rt::Timer for IdleTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn hyper::rt::Sleep>> {
        self.sleep_until(self.now() + duration)
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn hyper::rt::Sleep>> {
        Box::pin(Wait { timer: self.clone(), until: deadline.into() })
    }

    fn now(&self) -> Instant {
        tokio::time::Instant::now().into()
    }
}

impl hyper::rt::Sleep for Wait {}

impl Future for Wait {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let mut sleep = self.timer.0.lock().unwrap_or_else(PoisonError::into_inner);
        // A timer that is set too early is moved only when it fires, so a busy connection seldom moves it.
        if sleep.deadline() < self.until {
            ready!(sleep.as_mut().poll(context));
        }
        if sleep.deadline() != self.until {
            sleep.as_mut().reset(self.until);
        }
        sleep.as_mut().poll(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::rt::Timer;
    use tokio::time::{sleep, timeout};

    const IDLE: Duration = Duration::from_secs(130);

    #[tokio::test(start_paused = true)]
    async fn wait_lasts_its_own_time_however_long_the_request_before_it_took() {
        let timer = IdleTimer::new();
        for request_time in [Duration::ZERO, IDLE * 2] {
            assert!(timeout(IDLE / 2, timer.sleep(IDLE)).await.is_err());
            sleep(request_time).await;
            let began = timer.now();

            timer.sleep(IDLE).await;

            assert_eq!((timer.now() - began).as_secs(), IDLE.as_secs());
        }
    }
}
