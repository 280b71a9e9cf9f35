//! Transactions in which all queries see the same commits, and the ways in which such a transaction can miss rows.

use super::{Connection, Dialect, Failure};
use crate::error::Error;
use std::time::Duration;

/// PostgreSQL shows a table as empty, or as it was earlier, if the table was rewritten, truncated, created or renamed
/// after the snapshot began. `pg_class` is read in the snapshot here, and the two functions read the newest catalog.
const REPLACED_IN_POSTGRES: &str = "SELECT l.relation::regclass::text FROM pg_catalog.pg_locks l \
    LEFT JOIN pg_catalog.pg_class c ON c.oid = l.relation \
    LEFT JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace \
    CROSS JOIN LATERAL pg_catalog.pg_identify_object(1259, l.relation, 0) newest \
    WHERE l.pid = pg_catalog.pg_backend_pid() AND l.locktype = 'relation' AND l.relation >= 16384 AND (c.oid IS NULL \
    OR c.relkind IN ('r', 'm') AND (c.relfilenode <> pg_catalog.pg_relation_filenode(l.relation) \
    OR newest.name <> quote_ident(c.relname) OR newest.schema <> quote_ident(n.nspname)))";

/// Without row security, a query fails where a policy would hide rows. A paused command must not keep the locks that a
/// migration waits for.
const SETTINGS_IN_POSTGRES: &str = "SET LOCAL row_security = off; SET LOCAL TIME ZONE 'UTC'; \
    SET LOCAL DateStyle = ISO; SET LOCAL idle_in_transaction_session_timeout = '60s'";

/// MySQL has no settings for one transaction. Its defaults could hide new marks, cut results or values short, pad ids,
/// or let a commit begin the next transaction.
const SETTINGS_IN_MYSQL: &str = "SET SESSION autocommit = 1, completion_type = 0, time_zone = '+00:00', \
    sql_select_limit = 18446744073709551615, sql_big_selects = 1, sql_auto_is_null = 0, \
    group_concat_max_len = 1048576, sql_mode = REPLACE(@@sql_mode, 'PAD_CHAR_TO_FULL_LENGTH', ''); \
    SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ";

impl Connection {
    pub(super) async fn set_up_mysql(&mut self) -> Result<(), Failure> {
        let seconds = self.patience.for_lock.max(Duration::from_secs(1)).as_secs();
        self.execute(&format!("{SETTINGS_IN_MYSQL}; SET SESSION lock_wait_timeout = {seconds}")).await
    }

    pub(crate) async fn begin_snapshot(&mut self) -> Result<(), Error> {
        let begin = match self.dialect() {
            Dialect::Postgres => format!(
                "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; {SETTINGS_IN_POSTGRES}; SET LOCAL lock_timeout = {};",
                self.patience.for_lock.as_millis()
            ),
            Dialect::MySql => "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY;".to_owned(),
            Dialect::Sqlite => "BEGIN".to_owned(),
        };
        self.is_in_snapshot = true;
        self.require_primary_after(&begin).await
    }

    /// Ends the snapshot, and fails if a query may have missed rows in it.
    pub(crate) async fn end_snapshot(&mut self) -> Result<(), Error> {
        let check = if self.dialect() == Dialect::Postgres { REPLACED_IN_POSTGRES } else { "" };
        let replaced = self.texts(format!("{check}; COMMIT").trim_start_matches(';')).await?;
        self.is_in_snapshot = false;
        replaced
            .into_iter()
            .flatten()
            .flatten()
            .next()
            .map_or(Ok(()), |table| Err(Error::TableReplaced(table)))
    }

    /// Makes the connection usable again after a query has failed.
    pub(crate) async fn abandon_snapshot(&mut self) -> Result<(), Error> {
        if std::mem::take(&mut self.is_in_snapshot) {
            self.execute("ROLLBACK").await?;
        }
        Ok(())
    }

    /// Runs statements without a result, and then refuses a standby, which may lack a revocation. A failover can turn
    /// an address into a standby at any time.
    pub(super) async fn require_primary_after(&mut self, statements: &str) -> Result<(), Error> {
        let question = match self.dialect() {
            Dialect::Postgres => "SELECT pg_catalog.pg_is_in_recovery()::int",
            Dialect::MySql => "SELECT @@global.read_only",
            Dialect::Sqlite if statements.is_empty() => return Ok(()),
            Dialect::Sqlite => "",
        };
        let answers = self.texts(&format!("{statements}{question}")).await?;
        let is_primary =
            answers.iter().flatten().flatten().all(|answer| ["0", "OFF"].contains(&answer.as_str()));
        if is_primary { Ok(()) } else { Err(Error::Standby) }
    }
}
