//! A server in another region than the database. All other servers wait while it holds the head's lock, so it holds the
//! lock for one round trip: its reads travel with the request for the lock, and its write travels with the commit.
//! Such statements are planned each time, which a server near the database avoids.

use crate::{idempotency, literals::Inlined, read, rows};
use charter_events::StoredEvent;
use charter_store::{IdempotencyKey, IdempotencyRecord, ReadAhead, StoreError};
use sqlx::{Row, postgres::PgRow};
use std::{collections::BTreeMap, time::Duration};

/// The zones of one region are closer to each other than this.
pub(crate) const ROUND_TRIP_MIN: Duration = Duration::from_millis(5);
/// More than other servers append during a few round trips.
const EVENTS_MAX: usize = 4_000;
/// The rows of all statements arrive as one list, and differ in their number of columns.
const EVENT_COLUMNS: usize = 16;

/// Returns the statements that follow the request for the lock. Only a cursor gives such a statement binary rows.
pub(crate) fn reading_statements(reads: &ReadAhead) -> Result<String, StoreError> {
    let events = read::page_of_small_events::<Inlined>(reads.events_after, EVENTS_MAX)?.text();
    let keys: Vec<_> = reads.keys.iter().collect();
    let records = idempotency::find_all::<Inlined>(&keys)?.text();
    Ok(format!("DECLARE missed BINARY NO SCROLL CURSOR FOR {events}; FETCH ALL FROM missed; {records}"))
}

/// What was read together with the lock.
#[derive(Default)]
pub(crate) struct Prefetched {
    /// They end before the first event that is large or unreadable, which the usual read then meets.
    pub(crate) events: Vec<StoredEvent>,
    pub(crate) records: BTreeMap<IdempotencyKey, Option<IdempotencyRecord>>,
}

impl Prefetched {
    pub(crate) fn decode(reads: &ReadAhead, found: &[PgRow]) -> Result<Self, StoreError> {
        let (events, stored_records) =
            found.split_at(found.partition_point(|row| row.len() == EVENT_COLUMNS));
        let mut records: BTreeMap<_, _> = reads.keys.iter().map(|key| (key.clone(), None)).collect();
        for row in stored_records {
            let record = idempotency::decode(row)?;
            records.insert(record.key.clone(), Some(record));
        }
        Ok(Self { events: events.iter().map_while(|row| rows::event(row).ok()).collect(), records })
    }
}
