//! Reads the whole commands between two heads of a log, and verifies each event against its predecessor.

use crate::ToolError;
use charter_events::{Head, Offset, StoredEvent};
use charter_policy::changes::LoggedCommand;
use charter_store::{Fault, FaultKind, LogStore, Pages, chain::Verifier};

const PAGE_EVENTS_MAX: usize = 2_000;

pub struct Commands<'a> {
    pages: Pages<'a, dyn LogStore + 'a>,
    page: std::vec::IntoIter<StoredEvent>,
    verifier: Verifier,
    until: Head,
}

impl<'a> Commands<'a> {
    pub fn new(log: &'a dyn LogStore, after: Head, until: Head) -> Self {
        let pages = Pages::new(log, after.offset, until.offset).with_events_max(PAGE_EVENTS_MAX);
        Self { pages, page: Vec::new().into_iter(), verifier: Verifier::between_commands(after), until }
    }

    /// Returns the next command, or `None` after the last command.
    ///
    /// # Errors
    /// [`ToolError::Store`] with the first invalid offset; [`ToolError::Fold`] for an event that this build can't read.
    pub async fn next(&mut self) -> Result<Option<LoggedCommand>, ToolError> {
        let mut events = Vec::new();
        while self.verifier.head().offset < self.until.offset {
            let Some(stored) = self.page.next() else {
                let missing = self.verifier.head().offset.plus(1).unwrap_or(Offset::MAX);
                let page = self.pages.next().await?;
                self.page = page.ok_or_else(|| damaged(Fault::new(missing, FaultKind::Missing)))?.into_iter();
                continue;
            };
            self.verifier.next(&stored).map_err(damaged)?;
            let event = stored
                .decode()
                .map_err(|error| ToolError::Fold { offset: stored.offset, why: error.to_string() })?;
            events.push((stored.meta(), event));
            if stored.ends_command() {
                return Ok(Some(LoggedCommand { meta: stored.command, events, head: self.verifier.head() }));
            }
        }
        if !events.is_empty() || self.verifier.head().hash != self.until.hash {
            return Err(damaged(Fault::new(self.until.offset, FaultKind::HeadMismatch)));
        }
        Ok(None)
    }
}

fn damaged(fault: Fault) -> ToolError {
    ToolError::Store(fault.into())
}
