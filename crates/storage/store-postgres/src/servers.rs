//! Coordination of several servers on one database: leases by the database's clock, leadership of tasks, and
//! notifications.

use crate::{
    PostgresStore, connect, error,
    leadership::{self, AdvisoryLock},
    notify, pool, read,
    statement::{self, Statement, integer},
};
use async_trait::async_trait;
use charter_events::{Offset, Timestamp};
use charter_store::{
    HeadNotifications, Leadership, Lease, SERVERS_MAX, ServerStore, StoreError, StoreStatus, Task,
};
use sqlx::{Row, postgres::PgRow};
use std::time::Duration;
use uuid::Uuid;

/// The database's clock, in microseconds since 1970.
macro_rules! now {
    () => {
        "(extract(epoch FROM clock_timestamp()) * 1000000)::bigint"
    };
}

macro_rules! lease_columns {
    () => {
        "server, build, started_at, version, knows, expires_at"
    };
}

const POLL: &str = concat!(
    "SELECT log_id, head, head_hash, recorded_at, ",
    now!(),
    ", pg_is_in_recovery() FROM log.log_head WHERE one"
);

/// Deletes expired leases, and those that end later than any lease can: their servers died while the clock was ahead.
/// Those that another server is renewing or deleting are skipped, so that servers don't block each other.
const DELETE_EXPIRED: &str = concat!(
    "DELETE FROM log.leases WHERE server IN (SELECT server FROM log.leases WHERE expires_at <= ",
    now!(),
    " OR expires_at - $1 > ",
    now!(),
    " FOR UPDATE SKIP LOCKED)"
);

/// A statement sees the leases as they were before it, so the renewed one is added to the result.
const RENEW: &str = concat!(
    "WITH clock AS MATERIALIZED (SELECT ",
    now!(),
    " AS now), own AS (INSERT INTO log.leases (server, build, started_at, version, knows, expires_at) \
     VALUES ($1, $2, $3, $4, $5, (SELECT now FROM clock) + $6) ON CONFLICT (server) DO UPDATE SET \
     build = excluded.build, started_at = excluded.started_at, version = excluded.version, \
     knows = excluded.knows, expires_at = excluded.expires_at RETURNING ",
    lease_columns!(),
    ") SELECT ",
    lease_columns!(),
    " FROM own UNION ALL (SELECT ",
    lease_columns!(),
    " FROM log.leases WHERE server <> $1 AND expires_at > (SELECT now FROM clock) ORDER BY server LIMIT $7)"
);

const ACTIVE: &str = concat!(
    "SELECT ",
    lease_columns!(),
    " FROM log.leases WHERE expires_at > ",
    now!(),
    " ORDER BY server LIMIT $1"
);

/// The longest duration of a lease. It limits longer ones, so that the expiry is always a valid time.
const LEASE_SECONDS_MAX: u64 = 24 * 60 * 60;

#[async_trait]
impl ServerStore for PostgresStore {
    async fn poll(&self) -> Result<StoreStatus, StoreError> {
        let row =
            self.quick_reads.row(read::READING_HEAD, Statement::new(POLL), pool::QUICK_READ_MAX).await?;
        let standby = row.as_ref().is_some_and(|row| row.try_get(5).unwrap_or(false));
        if standby && self.writer.is_some() {
            // The data of a standby may be old.
            self.quick_reads.drop_idle();
            return Err(StoreError::unavailable(read::READING_HEAD, connect::STANDBY));
        }
        let now = row.as_ref().and_then(|row| Timestamp::from_micros(row.try_get(4).ok()?));
        Ok(StoreStatus { head: read::head(row.as_ref())?, now })
    }

    async fn renew_lease(
        &self,
        lease: &Lease,
        _now: Timestamp,
        duration: Duration,
    ) -> Result<Vec<Lease>, StoreError> {
        self.writer()?;
        lease.check()?;
        let delete = Statement::new(DELETE_EXPIRED).with(integer(LEASE_SECONDS_MAX * 1_000_000)?)?;
        self.quick_reads.rows("removing leases that ran out", delete, pool::QUICK_READ_MAX).await?;
        let duration = duration.min(Duration::from_secs(LEASE_SECONDS_MAX));
        let statement = Statement::new(RENEW)
            .with(lease.server)?
            .with(lease.build.as_str())?
            .with(lease.started_at.as_micros())?
            .with(integer(lease.version.get())?)?
            .with(lease.event_types.as_slice())?
            .with(i64::try_from(duration.as_micros()).unwrap_or(i64::MAX))?
            .with(statement::limit(SERVERS_MAX - 1))?;
        let rows = self.quick_reads.rows("renewing a lease", statement, pool::QUICK_READ_MAX).await?;
        leases(&rows)
    }

    async fn end_lease(&self, server: Uuid) -> Result<(), StoreError> {
        self.writer()?;
        let statement = Statement::new("DELETE FROM log.leases WHERE server = $1").with(server)?;
        self.quick_reads.rows("ending a lease", statement, pool::QUICK_READ_MAX).await.map(drop)
    }

    async fn active_servers(&self, _now: Timestamp) -> Result<Vec<Lease>, StoreError> {
        let statement = Statement::new(ACTIVE).with(statement::limit(SERVERS_MAX))?;
        leases(&self.quick_reads.rows("listing servers", statement, pool::QUICK_READ_MAX).await?)
    }

    async fn acquire_leadership(&self, task: Task) -> Result<Option<Box<dyn Leadership>>, StoreError> {
        self.writer()?;
        let lock = AdvisoryLock::try_acquire(&self.coordination, leadership::task_key(task)).await?;
        Ok(lock.map(|lock| Box::new(lock) as Box<dyn Leadership>))
    }

    async fn notify_head(&self, head: Offset) {
        if let Some(notifier) = &self.notifier {
            notifier.notify(head);
        }
    }

    async fn head_notifications(&self) -> Result<Box<dyn HeadNotifications>, StoreError> {
        Ok(Box::new(notify::Listener::listen(self.coordination.clone()).await?))
    }
}

fn leases(rows: &[PgRow]) -> Result<Vec<Lease>, StoreError> {
    rows.iter().map(lease).collect()
}

fn lease(row: &PgRow) -> Result<Lease, StoreError> {
    let read = || {
        Some(Lease {
            server: row.try_get(0).ok()?,
            build: row.try_get(1).ok()?,
            started_at: Timestamp::from_micros(row.try_get(2).ok()?)?,
            version: Offset::new(u64::try_from(row.try_get::<i64, _>(3).ok()?).ok()?)?,
            event_types: row.try_get(4).ok()?,
            expires_at: Timestamp::from_micros(row.try_get(5).ok()?)?,
        })
    };
    read().ok_or_else(|| error::damaged("a lease can't be read"))
}
