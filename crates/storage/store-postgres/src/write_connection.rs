//! The connection that writes, one transaction at a time. Each begins by locking the head and ends by moving it. Owns
//! the decision when the connection is unusable; the next transaction opens a new one. Must not know what it writes.

use crate::{
    connect::{self, Route},
    error::{self, breaks_connection, map, within},
    read,
    server_warnings::ServerWarnings,
    statement::{Statement, integer},
};
use charter_events::Head;
use charter_store::StoreError;
use sqlx::{PgConnection, Row, postgres::PgRow, raw_sql};
use std::time::Duration;

/// Takes the head's lock, or fails after the time limit for locks. The head it returns is the committed one, however
/// long it waited. This takes one round trip. Unlike an update, it leaves no dead version of the row: during a dump
/// those can't be removed, and every read of the head has to skip them.
const BEGIN: &str = "BEGIN ISOLATION LEVEL READ COMMITTED; \
     SELECT log_id, head, head_hash, recorded_at FROM log.log_head WHERE one FOR NO KEY UPDATE";
const READ_HEAD: &str = "SELECT log_id, head, head_hash, recorded_at FROM log.log_head WHERE one";
const MOVE_HEAD: &str = "UPDATE log.log_head SET head = $1, head_hash = $2, recorded_at = $3 \
                         WHERE one AND head = $4 AND head_hash = $5";
/// A commit must be durable when it returns. A stricter setting is left unchanged.
const DURABLE: &str = "SELECT CASE WHEN current_setting('synchronous_commit') = 'off' \
                       THEN set_config('synchronous_commit', 'on', false) \
                       ELSE current_setting('synchronous_commit') END";

const BEGIN_MAX: Duration = Duration::from_secs(connect::LOCK_SECONDS_MAX + 2);
const STEP_MAX: Duration = Duration::from_secs(connect::WRITE_SECONDS_MAX + 2);
const ROLLBACK_MAX: Duration = Duration::from_secs(5);

/// The connection that writes.
pub(crate) struct WriteConnection {
    route: Route,
    /// `None` after an error that made it unusable.
    connection: Option<PgConnection>,
    state: State,
    warnings: ServerWarnings,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Idle,
    /// A transaction is open.
    Open,
    /// A transaction is open that can only be rolled back.
    Failed,
}

impl WriteConnection {
    /// The connection is opened by the first [`Self::begin`].
    pub(crate) fn new(route: Route) -> Self {
        Self { route, connection: None, state: State::Idle, warnings: ServerWarnings::new() }
    }

    /// Begins a transaction that holds the head's lock, and returns the head.
    pub(crate) async fn begin(&mut self) -> Result<Head, StoreError> {
        if self.state != State::Idle {
            self.rollback().await;
        }
        let was_connected = self.connection.is_some();
        let mut begun = self.try_begin().await;
        if was_connected && self.connection.is_none() && begun.is_err() {
            // The connection was idle when it broke, for instance because the server was restarted. Nothing was lost
            // with it.
            begun = self.try_begin().await;
        }
        if begun.is_err() {
            self.rollback().await;
        }
        begun
    }

    async fn try_begin(&mut self) -> Result<Head, StoreError> {
        if self.connection.is_none() {
            self.connection = Some(self.connect().await.map_err(|e| map("connecting", e))?);
        }
        self.state = State::Open;
        let connection = self.connection.as_mut().ok_or(StoreError::Closed)?;
        let rows = within(BEGIN_MAX, raw_sql(BEGIN).fetch_all(connection)).await;
        let rows = rows.map_err(|error| self.failed("locking the head of the log", error))?;
        read::head(rows.last())
    }

    async fn connect(&self) -> Result<PgConnection, sqlx::Error> {
        let mut connection = self.route.connect().await?;
        let query = raw_sql(DURABLE).fetch_one(&mut connection);
        let row = within(Duration::from_secs(connect::CONNECT_SECONDS_MAX), query).await?;
        match row.try_get::<&str, _>(0)? {
            "off" => Err(sqlx::Error::Configuration("`synchronous_commit` can't be turned on".into())),
            _ => Ok(connection),
        }
    }

    /// Executes statements in the transaction and returns how many rows the last one changed.
    pub(crate) async fn execute(&mut self, statements: Vec<Statement>) -> Result<u64, StoreError> {
        let mut rows = 0;
        for statement in statements {
            let done = within(STEP_MAX, statement.execute(self.usable_connection()?)).await;
            rows = done.map_err(|error| self.failed("writing", error))?;
        }
        Ok(rows)
    }

    /// Reads rows in the transaction.
    pub(crate) async fn rows(
        &mut self,
        what: &'static str,
        statement: Statement,
    ) -> Result<Vec<PgRow>, StoreError> {
        let rows = within(STEP_MAX, statement.rows(self.usable_connection()?)).await;
        rows.map_err(|error| self.failed(what, error))
    }

    /// Sends a keep-alive, so that the server does not end the idle transaction.
    pub(crate) async fn keep_alive(&mut self) {
        let Ok(connection) = self.usable_connection() else { return };
        if let Err(error) = within(STEP_MAX, raw_sql("SELECT 1").execute(connection)).await {
            let error = self.failed("keeping an append alive", error);
            tracing::warn!(%error, "the connection was lost during an append");
        }
    }

    /// Moves the head and commits. After an error it is unknown whether the commit succeeded, except after
    /// [`StoreError::HeadMoved`]. The next transaction waits for the end of this one, because it holds the lock.
    pub(crate) async fn commit(&mut self, from: Head, to: Option<Head>) -> Result<(), StoreError> {
        let result = self.try_commit(from, to).await;
        if result.is_err() {
            self.rollback().await;
        }
        result
    }

    async fn try_commit(&mut self, from: Head, to: Option<Head>) -> Result<(), StoreError> {
        if let Some(to) = to {
            let statement = Statement::new(MOVE_HEAD)
                .with(integer(to.offset.get())?)?
                .with(to.hash.as_bytes().as_slice())?
                .with(to.recorded_at.as_micros())?
                .with(integer(from.offset.get())?)?
                .with(from.hash.as_bytes().as_slice())?;
            if self.execute(vec![statement]).await? != 1 {
                let rows = self.rows(read::READING_HEAD, Statement::new(READ_HEAD)).await?;
                let head = read::head(rows.first())?.offset;
                return Err(StoreError::HeadMoved { head, continues: from.offset });
            }
        }
        let warnings = self.warnings.clone();
        let commit = raw_sql("COMMIT").execute(self.usable_connection()?);
        match within(STEP_MAX, warnings.without_warning(commit)).await {
            Ok(Some(_)) => {
                self.state = State::Idle;
                Ok(())
            }
            // If its wait for a standby is cancelled (`pg_cancel_backend`), a commit succeeds with a warning.
            Ok(None) => {
                self.state = State::Idle;
                Err(StoreError::unavailable(
                    "committing",
                    "the database warned: a standby may lack the commit",
                ))
            }
            Err(error) => {
                self.discard();
                Err(map("committing", error))
            }
        }
    }

    /// Rolls the transaction back, if there is one. If that fails, the connection is dropped, which rolls back too.
    pub(crate) async fn rollback(&mut self) {
        if std::mem::replace(&mut self.state, State::Idle) == State::Idle {
            return;
        }
        let Some(connection) = &mut self.connection else { return };
        if let Err(error) = within(ROLLBACK_MAX, raw_sql("ROLLBACK").execute(connection)).await {
            tracing::warn!(%error, "an append can't be rolled back: its connection is closed");
            self.discard();
        }
    }

    /// Drops the connection in any state. The server rolls back whatever was not committed.
    pub(crate) fn discard(&mut self) {
        self.connection = None;
        self.state = State::Idle;
    }

    /// Rolls back and closes the connection.
    pub(crate) async fn close(&mut self) {
        self.rollback().await;
        if let Some(connection) = self.connection.take() {
            connect::close(connection).await;
        }
    }

    /// Returns the connection if its transaction is usable. After a failed statement PostgreSQL answers a commit with a
    /// silent rollback, so it must not get that far.
    fn usable_connection(&mut self) -> Result<&mut PgConnection, StoreError> {
        let lost =
            || StoreError::Unavailable { what: "the append was lost with its connection", source: None };
        match self.state {
            State::Open => self.connection.as_mut().ok_or_else(lost),
            State::Failed => Err(StoreError::Refused("an earlier statement of this append failed".into())),
            State::Idle => Err(lost()),
        }
    }

    fn failed(&mut self, what: &'static str, error: sqlx::Error) -> StoreError {
        if breaks_connection(&error) {
            self.discard();
        } else {
            self.state = State::Failed;
        }
        error::map(what, error)
    }
}
