//! What one run of a handler has to know of the runs that were stopped before it.

use charter_policy::work::OutOfSteps;
use std::cell::Cell;

tokio::task_local! {
    static CURRENT: Attempt;
}

#[derive(Clone, Default)]
pub(crate) struct Attempt {
    has_turn: bool,
    page_rows_max: Option<usize>,
    has_read_page: Cell<bool>,
    /// How many questions the earlier runs put into the decision log. Every run asks the same, in the same order.
    questions_recorded: usize,
    questions_asked: Cell<usize>,
}

impl Attempt {
    /// Runs work as this attempt. Returns the attempt if the work was stopped.
    pub(crate) async fn run<T>(self, work: impl Future<Output = Result<T, OutOfSteps>>) -> Result<T, Self> {
        CURRENT.scope(self, async { work.await.map_err(|OutOfSteps| CURRENT.get()) }).await
    }

    pub(crate) fn next_in_turn(self, page_rows_max: Option<usize>) -> Self {
        let questions_recorded = self.questions_recorded.max(self.questions_asked.get());
        Self { has_turn: true, page_rows_max, questions_recorded, ..Self::default() }
    }

    pub(crate) const fn has_read_page(&self) -> bool {
        self.has_read_page.get()
    }
}

/// Whether the current work runs on a blocking thread, in its user's turn.
pub(crate) fn has_turn() -> bool {
    CURRENT.try_with(|attempt| attempt.has_turn).unwrap_or(false)
}

/// Notes that the handler reads a page. Returns the most rows of that page, if a longer page was too costly.
pub(crate) fn begin_page() -> Option<usize> {
    let begin = |attempt: &Attempt| {
        attempt.has_read_page.set(true);
        attempt.page_rows_max
    };
    CURRENT.try_with(begin).ok().flatten()
}

/// Puts a question into the decision log, unless an earlier run of the handler has done so.
pub(crate) fn record_once(record: impl FnOnce()) {
    let is_recorded = |attempt: &Attempt| attempt.questions_asked.get() < attempt.questions_recorded;
    if !CURRENT.try_with(is_recorded).unwrap_or(false) {
        record();
    }
    // Outside of an attempt there is nothing to count.
    let _ = CURRENT.try_with(|attempt| attempt.questions_asked.update(|asked| asked + 1));
}
