//! The reports on the decision log. Each says for which time it is complete.

use crate::{
    coverage::Coverage,
    error::{DecisionLogError, Result},
    findings::{self, Findings, Window},
    log::DecisionLog,
    reading::{QUEUE_WAIT, Scan, Scanned, days_before},
    refusals::{Refusals, RunningTrial, Trial},
    row::{ErasedUsers, Row},
    search::{RowFilter, RowPage, Search},
    stored::{self, block},
    usage::{Usage, UseReport},
};
use charter_engine::{BlockingError, ClientKey};
use charter_events::{Offset, Timestamp};
use charter_policy::Policy;
use charter_store::{AsOf, as_of::resolve_version};
use std::sync::{Arc, PoisonError};
use uuid::Uuid;

/// A change is tried on the checks of so many days.
const TRIED_DAYS: u16 = 7;
/// A report on the use of so many rows is kept for the next pages of a review.
const CACHED_ROWS_MIN: usize = 100_000;
const CACHED_SECONDS: u32 = 300;

#[derive(Debug)]
pub struct Report<T> {
    pub found: T,
    pub coverage: Coverage,
}

pub struct FindingsReport {
    pub findings: Findings,
    pub usage: Usage,
    /// Whether the days were recorded whole. Otherwise nothing was called unused.
    pub use_is_known: bool,
}

/// Each fails if the store can't be read, or too many reports are running.
impl DecisionLog {
    /// Returns the rows with an id below `before`. The first page has all that this server has recorded.
    pub async fn search(
        &self,
        client: ClientKey,
        filter: RowFilter,
        before: Option<Uuid>,
        limit: usize,
    ) -> Result<Report<RowPage>> {
        if self.is_recording() && before.is_none() {
            self.write_round().await;
        }
        let scan = Scan { since: filter.from.unwrap_or(Timestamp::MIN), before };
        let Scanned { reader, coverage } = self.scan(client, scan, Search::new(filter, limit)).await?;
        Ok(Report { found: reader.page, coverage })
    }

    pub async fn row(&self, id: Uuid) -> Result<Option<Row>> {
        let after_row = id.as_u128().checked_add(1).map(Uuid::from_u128);
        let Some(record) = stored::blocks_before(&self.engine, after_row, 1).await?.pop() else {
            return Ok(None);
        };
        let mut rows = block::decode(record.id, record.value.expose())?;
        rows.retain(|row| row.id == id && row.question.asked.is_decision());
        ErasedUsers::of(&self.engine.policy()).remove_from(&mut rows);
        Ok(rows.pop())
    }

    /// Tries a change on the checks of the last week.
    pub async fn try_change(&self, client: ClientKey, trial: Trial) -> Result<Report<Refusals>> {
        self.write_if_little().await;
        let scan = Scan { since: days_before(trial.now, TRIED_DAYS), before: None };
        let Scanned { reader, coverage } = self.scan(client, scan, RunningTrial::new(trial)).await?;
        Ok(Report { found: reader.finish(), coverage })
    }

    /// Returns the use of all time that is kept. With many rows it may be some minutes old, as its coverage says.
    pub async fn all_use(&self, client: ClientKey) -> Result<Arc<UseReport>> {
        let cache = || self.cached_use.lock().unwrap_or_else(PoisonError::into_inner);
        let now = self.engine.now();
        let cached = cache().clone();
        if let Some(report) = cached.filter(|report| now < report.usage.now.plus_seconds(CACHED_SECONDS)) {
            return Ok(report);
        }
        self.write_if_little().await;
        let report = Arc::new(self.use_since(client, self.engine.policy(), now, Timestamp::MIN).await?);
        *cache() = (report.usage.rows >= CACHED_ROWS_MIN).then(|| Arc::clone(&report));
        Ok(report)
    }

    /// Examines a policy, with the use of the last days.
    pub async fn findings(
        &self,
        client: ClientKey,
        policy: Arc<Policy>,
        now: Timestamp,
        days: u16,
    ) -> Result<Report<FindingsReport>> {
        if self.is_recording() {
            self.write_round().await;
        }
        let since = days_before(now, days);
        let UseReport { usage, coverage } = self.use_since(client, policy, now, since).await?;
        let use_is_known = coverage.is_complete_since(since);
        let window = if use_is_known {
            Some(Window { days, since, version: self.version_at(since).await? })
        } else {
            None
        };
        let examine =
            move || FindingsReport { findings: findings::find(&usage, window), usage, use_is_known };
        let found = self.reports.run(client, QUEUE_WAIT, examine).await.map_err(|error| match error {
            BlockingError::Busy => DecisionLogError::Busy,
            BlockingError::Failed(error) => DecisionLogError::failed(error),
        })?;
        Ok(Report { found, coverage })
    }

    /// For the reports that any user can cause. On a busy server they don't see its last seconds.
    async fn write_if_little(&self) {
        if self.has_little_unwritten() {
            self.write_round().await;
        }
    }

    async fn use_since(
        &self,
        client: ClientKey,
        policy: Arc<Policy>,
        now: Timestamp,
        since: Timestamp,
    ) -> Result<UseReport> {
        let usage = Usage::new(policy, now, self.config.follower_permissions.clone());
        let Scanned { reader, coverage } = self.scan(client, Scan { since, before: None }, usage).await?;
        Ok(UseReport { usage: reader, coverage })
    }

    async fn version_at(&self, time: Timestamp) -> Result<Offset> {
        let state = self.engine.state();
        let store = self.engine.store();
        let corrections: Vec<_> = state.policy.clock_corrections().iter().map(|it| it.offset).collect();
        let resolved =
            resolve_version(store.as_ref(), &state.head, &corrections, AsOf::Time(time), self.engine.now());
        Ok(resolved.await.map_err(DecisionLogError::failed)?.head.offset)
    }
}
