//! Reads pages of the projections' tables that are at least as new as what the caller has seen. Must not know what a
//! row means, or who may see it: the caller chooses the rows.

use crate::{
    codes::{self, ErrorCode},
    history::head_at,
    projector::Projector,
};
use charter_backoff::Backoff;
use charter_events::Offset;
use charter_store::{Query, RowPage, StoreError, background::Urgency};
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout_at};

/// The pause before the tables are read again, at first and at most. Another server may be updating them.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(5);
const RETRY_PAUSE_MAX: Duration = Duration::from_millis(200);

/// Why a table could not be read.
#[derive(Debug, thiserror::Error)]
pub enum TablesError {
    /// The tables did not reach the version that the caller has seen in time.
    #[error("the tables are at offset {at}, and offset {wanted} is needed: try again")]
    Behind {
        /// The offset that they have reached.
        at: Offset,
        wanted: Offset,
    },
    /// The tables were not built yet, or not by this build.
    #[error("the tables are not built yet: see `charter system projections ls`")]
    NotBuilt,
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl TablesError {
    /// Returns the stable code of the error.
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::Behind { .. } => codes::TABLES_BEHIND,
            Self::NotBuilt => codes::TABLES_NOT_BUILT,
            Self::Store(_) => codes::UNAVAILABLE,
        }
    }
}

impl Projector {
    /// Returns a page of rows from this release's tables, once they have reached a version. Waits no longer than
    /// the engine's `version_wait`. All rows are from one generation at one checkpoint.
    ///
    /// # Errors
    /// [`TablesError`].
    pub async fn list_rows(&self, query: &Query, at_least: Offset) -> Result<RowPage, TablesError> {
        let name = query.spec.name;
        if !self.config.projections.iter().any(|projection| projection.spec().name == name) {
            return Err(TablesError::NotBuilt);
        }
        let until = Instant::now() + self.engine.config().version_wait;
        let mut moved = self.tables.moved.subscribe();
        let mut next_query = query.clone();
        let mut backoff = Backoff::new(RETRY_PAUSE_MIN, RETRY_PAUSE_MAX);
        let mut urgency = None;
        loop {
            moved.mark_unchanged();
            let listed = self.store.list_rows(&next_query).await?;
            let at = match self.ignore_other_history(query, listed).await? {
                Some(listed) if listed.checkpoint.offset >= at_least => {
                    if next_query.limit == query.limit {
                        return Ok(listed);
                    }
                    // The tables never go back, so the page itself is new enough too.
                    next_query = query.clone();
                    continue;
                }
                Some(listed) => {
                    urgency.get_or_insert_with(Urgency::begin);
                    self.tables.awaited.notify_one();
                    Some(listed.checkpoint.offset)
                }
                None => None,
            };
            let retry_at = Instant::now() + backoff.next_pause();
            if retry_at >= until {
                return Err(
                    at.map_or(TablesError::NotBuilt, |at| TablesError::Behind { at, wanted: at_least })
                );
            }
            // While the tables are behind, only their checkpoint is read.
            next_query = Query { filters: Vec::new(), after: None, limit: 0, ..query.clone() };
            if timeout_at(retry_at, moved.changed()).await.is_ok_and(|result| result.is_err()) {
                sleep_until(retry_at).await;
            }
        }
    }

    /// Returns the page, unless its tables were made from another history, such as that before a restore: those count
    /// as not built. This is checked once for each generation, by its last event.
    async fn ignore_other_history(
        &self,
        query: &Query,
        listed: Option<RowPage>,
    ) -> Result<Option<RowPage>, StoreError> {
        let Some(listed) = listed else { return Ok(None) };
        let tables = &self.tables;
        let name = query.spec.name;
        if tables.is_of_this_log(name, listed.generation) {
            return Ok(Some(listed));
        }
        if head_at(self, listed.checkpoint).await?.is_none() {
            return Ok(None);
        }
        tables.confirm_of_this_log(name, listed.generation);
        Ok(Some(listed))
    }
}
