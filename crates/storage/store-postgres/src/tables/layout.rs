//! The bookkeeping tables of the projections. The servers' own role creates them when it first writes, so that it owns
//! the objects that it has to replace and drop.

use super::{BEGIN, STEP, commit, failed};
use crate::{error::within, leadership, pool::ConnectionPool};
use charter_store::StoreError;
use sqlx::{Row, raw_sql};

/// The version of the bookkeeping tables.
const LAYOUT_VERSION: i64 = 1;

/// One row of `projections` records which generation is active. `names` has the names of a generation's tables, for
/// builds that drop a generation of an unknown version.
const LAYOUT: &str = "
CREATE TABLE IF NOT EXISTS tables.layout (one boolean PRIMARY KEY DEFAULT true CHECK (one), version bigint NOT NULL);
CREATE TABLE IF NOT EXISTS tables.projections (
    projection text COLLATE \"C\" PRIMARY KEY, last_number bigint NOT NULL, active bigint
);
CREATE TABLE IF NOT EXISTS tables.generations (
    projection text COLLATE \"C\", number bigint, version bigint NOT NULL, names text NOT NULL, log_id uuid NOT NULL,
    at_offset bigint NOT NULL, hash bytea NOT NULL, indexed boolean NOT NULL, fault_offset bigint, fault_why text,
    created_at bigint NOT NULL, PRIMARY KEY (projection, number)
);
CREATE TABLE IF NOT EXISTS tables.operations (
    id uuid PRIMARY KEY, kind text NOT NULL, target text NOT NULL, state text NOT NULL, detail text NOT NULL,
    done bigint NOT NULL, total bigint NOT NULL, asked_by uuid, started_at bigint NOT NULL, updated_at bigint NOT NULL
);
INSERT INTO tables.layout (version) VALUES (1) ON CONFLICT DO NOTHING;
SELECT version FROM tables.layout";

/// Creates the bookkeeping tables if they are missing; waits while another server does the same.
pub(super) async fn create_schema(work: &ConnectionPool) -> Result<(), StoreError> {
    const WHAT: &str = "creating the bookkeeping of the tables";
    let mut transaction = work.begin(WHAT, BEGIN).await?;
    let lock = sqlx::query("SELECT pg_advisory_xact_lock($1, $2)")
        .bind(leadership::LOCK_CLASS)
        .bind(leadership::TABLES_SCHEMA_KEY);
    within(STEP, lock.execute(&mut transaction.connection)).await.map_err(|e| failed(WHAT, e))?;
    let rows = within(STEP, raw_sql(LAYOUT).fetch_all(&mut transaction.connection)).await;
    let rows = rows.map_err(|e| failed(WHAT, e))?;
    // The value is in text or binary format, depending on the protocol; both are decoded.
    let found = rows.last().and_then(|row| row.try_get::<i64, _>(0).ok()).unwrap_or(i64::MAX);
    if found > LAYOUT_VERSION {
        return Err(StoreError::TooNew { found, known: LAYOUT_VERSION });
    }
    commit(transaction, WHAT).await
}
