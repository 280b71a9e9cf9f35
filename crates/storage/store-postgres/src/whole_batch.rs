//! One statement that moves the head and inserts a whole batch. If the head is not the expected one, the statement
//! changes no row. If an idempotency key already has a record, the primary key of the records makes the statement fail.

use crate::{idempotency, insert, literals::Parameters, statement::integer};
use charter_events::{Head, Timestamp};
use charter_store::{Batch, StoreError};

/// A larger batch is sent in parts, and the further round trips hardly count.
const ROWS_MAX: usize = 1_000;
const PAYLOAD_BYTES_MAX: usize = 1024 * 1024;

macro_rules! move_head {
    () => {
        "WITH moved AS (UPDATE log.log_head SET head = $1, head_hash = $2, recorded_at = $3 \
         WHERE one AND head = $4 AND head_hash = $5 AND log_id = $6 \
         AND date_part('epoch', clock_timestamp()) * 1000000 <= $7::bigint RETURNING 1)"
    };
}

macro_rules! insert_events {
    () => {
        " INSERT INTO log.events (\"offset\", event_id, command_id, command_index, command_size, type, schema, \
         recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash) \
         SELECT unnest($8::bigint[]), unnest($9::uuid[]), unnest($10::uuid[]), unnest($11::integer[]), \
         unnest($12::integer[]), unnest($13::text[]), unnest($14::integer[]), unnest($15::bigint[]), \
         unnest($16::text[]), unnest($17::bytea[]), unnest($18::text[]), unnest($19::bytea[]), unnest($20::bytea[]), \
         unnest($21::bytea[]), unnest($22::bytea[]), unnest($23::bytea[]) FROM moved"
    };
}

const WITHOUT_RECORDS: &str = concat!(move_head!(), insert_events!());
const WITH_RECORDS: &str = concat!(
    move_head!(),
    ", records AS (INSERT INTO log.answers (caller, key, request_hash, command_id, first, last, created, secret, at) \
     SELECT unnest($24::bytea[]), unnest($25::bytea[]), unnest($26::bytea[]), unnest($27::uuid[]), \
     unnest($28::bigint[]), unnest($29::bigint[]), unnest($30::uuid[]), unnest($31::boolean[]), \
     unnest($32::bigint[]) FROM moved)",
    insert_events!()
);

/// Secrets change without moving the head, so they are only written under the lock, and never in a statement's text.
pub(crate) fn fits(batch: &Batch) -> bool {
    batch.secrets.is_empty()
        && (1..=ROWS_MAX).contains(&batch.events.len())
        && batch.idempotency_records.len() <= ROWS_MAX
        && batch.events.iter().map(|event| event.payload.len()).sum::<usize>() <= PAYLOAD_BYTES_MAX
}

/// Returns the statement for a batch that [`fits`], and that leads from one head to the other.
pub(crate) fn statement<P: Parameters>(
    from: Head,
    to: Head,
    batch: &Batch,
    deadline: Timestamp,
) -> Result<P, StoreError> {
    let records = &batch.idempotency_records;
    let statement = P::of(if records.is_empty() { WITHOUT_RECORDS } else { WITH_RECORDS })
        .bind(integer(to.offset.get())?)?
        .bind(to.hash.as_bytes().as_slice())?
        .bind(to.recorded_at.as_micros())?
        .bind(integer(from.offset.get())?)?
        .bind(from.hash.as_bytes().as_slice())?
        .bind(from.log_id.as_uuid())?
        .bind(deadline.as_micros())?;
    let statement = insert::bind_events(statement, &batch.events)?;
    if records.is_empty() { Ok(statement) } else { idempotency::bind_records(statement, records) }
}
