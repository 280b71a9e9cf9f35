//! Reads the log page by page and prefetches the next page while the caller works on the current one, because a
//! database is another process or thread. Owns the order of the reads; must not know what the pages are used for.

use crate::{error::StoreError, limits::READ_EVENTS_MAX, log::LogStore};
use charter_events::{Offset, StoredEvent};
use std::{
    future::{Future, poll_fn},
    pin::Pin,
    task::Poll,
};

type Page = Result<Vec<StoredEvent>, StoreError>;
type PageFuture<'a> = Pin<Box<dyn Future<Output = Page> + Send + 'a>>;

/// The next page.
enum Prefetched<'a> {
    /// The read has started.
    Pending(PageFuture<'a>),
    /// The read completed at once.
    Ready(Page),
}

/// The pages of a log between two offsets.
pub struct Pages<'a, L: LogStore + ?Sized> {
    log: &'a L,
    at: Offset,
    end: Offset,
    events_max: usize,
    prefetched: Option<Prefetched<'a>>,
}

impl<'a, L: LogStore + ?Sized> Pages<'a, L> {
    /// Creates a reader of the pages after an offset, up to `end`, which may be beyond the log's head.
    pub const fn new(log: &'a L, after: Offset, end: Offset) -> Self {
        Self { log, at: after, end, events_max: READ_EVENTS_MAX, prefetched: None }
    }

    /// Limits the number of events in a page.
    #[must_use]
    pub const fn with_events_max(mut self, events_max: usize) -> Self {
        self.events_max = events_max;
        self
    }

    /// Returns the next page, which is never empty; `None` if the log has no more events at the time of this call, or
    /// `end` is reached. It requests the page after it before it returns.
    ///
    /// # Errors
    /// As [`LogStore::read`]. The call after an error reads the same page again.
    pub async fn next(&mut self) -> Result<Option<Vec<StoredEvent>>, StoreError> {
        let prefetched = match self.prefetched.take() {
            Some(Prefetched::Ready(page)) => page?,
            Some(Prefetched::Pending(reading)) => reading.await?,
            None => Vec::new(),
        };
        // An empty prefetched page is outdated by now. A caller that has seen a later head since would take the log for
        // truncated, so the page is read again.
        let page = match (prefetched.is_empty(), self.read()) {
            (false, _) => prefetched,
            (true, Some(reading)) => reading.await?,
            (true, None) => return Ok(None),
        };
        let Some(last) = page.last() else { return Ok(None) };
        self.at = last.offset;
        if let Some(mut reading) = self.read() {
            // A future does nothing before its first poll.
            let first = poll_fn(|cx| Poll::Ready(reading.as_mut().poll(cx))).await;
            self.prefetched = Some(match first {
                Poll::Ready(page) => Prefetched::Ready(page),
                Poll::Pending => Prefetched::Pending(reading),
            });
        }
        Ok(Some(page))
    }

    fn read(&self) -> Option<PageFuture<'a>> {
        let remaining = self.end.get().checked_sub(self.at.get()).filter(|remaining| *remaining > 0)?;
        let limit = usize::try_from(remaining).unwrap_or(usize::MAX).min(self.events_max);
        Some(self.log.read(self.at, limit))
    }
}
