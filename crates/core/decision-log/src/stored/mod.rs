//! The decision log in the store: one record for each period of a server, and one for each block of its rows.

pub(crate) mod block;
pub(crate) mod period;

use crate::error::{DecisionLogError, Result};
use charter_engine::{Engine, with_timeout};
use charter_events::Timestamp;
use charter_store::{Record, RecordKind, RecordQuery, RecordValue, SecretWrite, as_of::LostTime, restored};
use period::Period;
use std::time::Duration;
use uuid::Uuid;

/// Commands wait while records are written, so one transaction has few.
pub(crate) const BLOCKS_WRITTEN_MAX: usize = 16;
pub(crate) const BLOCKS_READ_MAX: usize = 128;
/// No decision waits for this, and a write that is given up at a stop is a gap.
pub(crate) const STORE_WAIT: Duration = Duration::from_secs(8);
/// The id of the record whose time says up to when periods were deleted.
const HORIZON: Uuid = Uuid::nil();

/// The periods of all servers.
#[derive(Debug, Default)]
pub(crate) struct Periods {
    /// The oldest first.
    pub(crate) all: Vec<Period>,
    /// Up to this time, decisions may have been deleted.
    pub(crate) horizon: Option<Timestamp>,
    /// The times whose decisions a restore has lost.
    pub(crate) lost: Vec<LostTime>,
}

pub(crate) async fn periods(engine: &Engine) -> Result<Periods> {
    let mut periods = Periods::default();
    let store = engine.store();
    for &restore in engine.policy().restores() {
        let reading = restored::lost_records(store.as_ref(), restore);
        periods.lost.push(with_timeout(STORE_WAIT, "reading decisions", reading).await?);
    }
    let mut query = RecordQuery::of_kind(RecordKind::DecisionPeriod);
    loop {
        let page = read(engine, query).await?;
        for record in &page {
            if record.id == HORIZON {
                periods.horizon = Some(record.created_at);
                continue;
            }
            let period = serde_json::from_slice(record.value.expose());
            periods.all.push(period.map_err(|_| DecisionLogError::Unreadable { id: record.id })?);
        }
        if page.len() < query.rows_max() {
            periods.all.reverse();
            return Ok(periods);
        }
        query.before = page.last().map(|record| record.id);
    }
}

pub(crate) async fn horizon(engine: &Engine) -> Result<Option<Timestamp>> {
    let store = engine.store();
    let reading = store.record(RecordKind::DecisionPeriod, HORIZON);
    let record = with_timeout(STORE_WAIT, "reading decisions", reading).await?;
    Ok(record.map(|record| record.created_at))
}

/// Returns the blocks with a lower id, the highest first.
pub(crate) async fn blocks_before(
    engine: &Engine,
    before: Option<Uuid>,
    limit: usize,
) -> Result<Vec<Record>> {
    read(engine, RecordQuery { before, limit, ..RecordQuery::of_kind(RecordKind::Decisions) }).await
}

async fn read(engine: &Engine, query: RecordQuery) -> Result<Vec<Record>> {
    let store = engine.store();
    Ok(with_timeout(STORE_WAIT, "reading decisions", store.records(query)).await?)
}

pub(crate) async fn write(engine: &Engine, writes: &[SecretWrite]) -> Result<()> {
    let store = engine.store();
    for part in writes.chunks(BLOCKS_WRITTEN_MAX) {
        with_timeout(STORE_WAIT, "writing decisions", store.write_secrets(part)).await?;
    }
    Ok(())
}

pub(crate) fn put_period(period: &Period) -> Result<SecretWrite> {
    let value = serde_json::to_vec(period).map_err(DecisionLogError::failed)?;
    Ok(put(RecordKind::DecisionPeriod, period.id.first_row(), period.from, value))
}

pub(crate) fn put_block(period: &Period, id: Uuid, value: Vec<u8>) -> SecretWrite {
    put(RecordKind::Decisions, id, period.from, value)
}

pub(crate) fn put_horizon(horizon: Timestamp) -> SecretWrite {
    put(RecordKind::DecisionPeriod, HORIZON, horizon, Vec::new())
}

/// No record expires by itself: the horizon has to move before a block is deleted.
fn put(kind: RecordKind, id: Uuid, created_at: Timestamp, value: Vec<u8>) -> SecretWrite {
    let value = RecordValue::new(value);
    SecretWrite::PutRecord(Record { kind, id, user: None, created_at, expires_at: None, value })
}
