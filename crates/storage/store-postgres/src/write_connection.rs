//! The connection that writes, one transaction at a time. Each locks the head first, or is one statement. Owns
//! the decision when the connection is unusable; the next transaction opens a new one. Must not know what it writes.

use crate::{
    connect::{self, Route},
    distant::{self, Prefetched},
    error::{self, breaks_connection, map, within},
    literals::Inlined,
    read,
    server_warnings::ServerWarnings,
    statement::{Statement, integer},
};
use charter_events::Head;
use charter_store::{ConditionalAppend, ReadAhead, StoreError};
use sqlx::{AssertSqlSafe, PgConnection, postgres::PgRow, raw_sql};
use std::time::{Duration, Instant};

/// Takes the head's lock, or fails after the time limit for locks. The head it returns is the committed one, however
/// long it waited. This takes one round trip. Unlike an update, it leaves no dead version of the row: during a dump
/// those can't be removed, and every read of the head has to skip them.
const BEGIN: &str = "BEGIN ISOLATION LEVEL READ COMMITTED; \
     SELECT log_id, head, head_hash, recorded_at FROM log.log_head WHERE one FOR NO KEY UPDATE";
const READ_HEAD: &str = "SELECT log_id, head, head_hash, recorded_at FROM log.log_head WHERE one";
const MOVE_HEAD: &str = "UPDATE log.log_head SET head = $1, head_hash = $2, recorded_at = $3 \
                         WHERE one AND head = $4 AND head_hash = $5";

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
    /// The shortest time in which the database has answered on this connection.
    round_trip: Duration,
}

/// A transaction that has just locked the head.
pub(crate) struct Locked {
    pub(crate) head: Head,
    /// Present if the database is far away.
    pub(crate) prefetched: Option<Prefetched>,
}

/// What a transaction writes last.
pub(crate) enum LastWrite {
    Nothing,
    MoveHead(Head),
    /// A statement of [`crate::whole_batch`].
    Batch(Statement),
    /// The same, in one round trip with the commit.
    InlinedBatch(Inlined),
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
        Self {
            route,
            connection: None,
            state: State::Idle,
            warnings: ServerWarnings::new(),
            round_trip: Duration::ZERO,
        }
    }

    /// Begins a transaction that holds the head's lock, and returns the head.
    pub(crate) async fn begin(&mut self, reads: Option<&ReadAhead>) -> Result<Locked, StoreError> {
        if self.state != State::Idle {
            self.rollback().await;
        }
        let was_connected = self.connection.is_some();
        let mut begun = self.try_begin(reads).await;
        if was_connected && self.connection.is_none() && begun.is_err() {
            // The connection was idle when it broke, for instance because the server was restarted. Nothing was lost
            // with it.
            begun = self.try_begin(reads).await;
        }
        if begun.is_err() {
            self.rollback().await;
        }
        begun
    }

    async fn try_begin(&mut self, reads: Option<&ReadAhead>) -> Result<Locked, StoreError> {
        if self.connection.is_none() {
            self.connection = Some(self.connect().await.map_err(|e| map("connecting", e))?);
        }
        let reads = reads.filter(|_| self.round_trip >= distant::ROUND_TRIP_MIN);
        let statements = match reads {
            Some(reads) => {
                raw_sql(AssertSqlSafe(format!("{BEGIN}; {}", distant::reading_statements(reads)?)))
            }
            None => raw_sql(BEGIN),
        };
        self.state = State::Open;
        let sent_at = Instant::now();
        let connection = self.connection.as_mut().ok_or(StoreError::Closed)?;
        let rows = within(BEGIN_MAX, statements.fetch_all(connection)).await;
        let rows = rows.map_err(|error| self.failed("locking the head of the log", error))?;
        self.round_trip = self.round_trip.min(sent_at.elapsed());
        let head = read::head(rows.first())?;
        let found = rows.get(1..).unwrap_or_default();
        Ok(Locked { head, prefetched: reads.map(|reads| Prefetched::decode(reads, found)).transpose()? })
    }

    async fn connect(&mut self) -> Result<PgConnection, sqlx::Error> {
        let mut connection = self.route.connect().await?;
        let sent_at = Instant::now();
        let query = raw_sql("SELECT 1").execute(&mut connection);
        within(Duration::from_secs(connect::CONNECT_SECONDS_MAX), query).await?;
        self.round_trip = sent_at.elapsed();
        Ok(connection)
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
    pub(crate) async fn commit(&mut self, from: Head, last: LastWrite) -> Result<(), StoreError> {
        let result = self.try_commit(from, last).await;
        if result.is_err() {
            self.rollback().await;
        }
        result
    }

    async fn try_commit(&mut self, from: Head, last: LastWrite) -> Result<(), StoreError> {
        match last {
            LastWrite::Nothing => {}
            LastWrite::MoveHead(to) => self.move_head(from, head_statement(from, to)?).await?,
            LastWrite::Batch(statement) => self.move_head(from, statement).await?,
            LastWrite::InlinedBatch(batch) => {
                return match self.send_commit(format!("{}; COMMIT", batch.text())).await? {
                    0 => Err(StoreError::Refused("the head has moved although it was locked".into())),
                    _ => Ok(()),
                };
            }
        }
        self.send_commit("COMMIT".to_owned()).await.map(drop)
    }

    async fn move_head(&mut self, from: Head, statement: Statement) -> Result<(), StoreError> {
        if self.execute(vec![statement]).await? > 0 {
            return Ok(());
        }
        let rows = self.rows(read::READING_HEAD, Statement::new(READ_HEAD)).await?;
        Err(StoreError::HeadMoved { head: read::head(rows.first())?.offset, continues: from.offset })
    }

    /// Sends statements that end with the commit, and returns how many rows they changed.
    async fn send_commit(&mut self, statements: String) -> Result<u64, StoreError> {
        let warnings = self.warnings.clone();
        let commit = raw_sql(AssertSqlSafe(statements)).execute(self.usable_connection()?);
        match within(STEP_MAX, warnings.without_warning(commit)).await {
            Ok(done) => {
                self.state = State::Idle;
                done.map(|done| done.rows_affected()).ok_or_else(standby_may_lack_commit)
            }
            Err(error) => {
                self.discard();
                Err(map("committing", error))
            }
        }
    }

    /// Runs a statement of [`crate::whole_batch`] as a transaction of its own. It opens no connection, because the
    /// caller would take a failure of that for an unknown outcome.
    pub(crate) async fn commit_conditionally(
        &mut self,
        statement: Statement,
    ) -> Result<ConditionalAppend, StoreError> {
        let (State::Idle, Some(connection)) = (self.state, &mut self.connection) else {
            return Ok(ConditionalAppend::Declined);
        };
        let error = match within(STEP_MAX, self.warnings.without_warning(statement.execute(connection))).await
        {
            Ok(Some(0)) => return Ok(ConditionalAppend::Declined),
            Ok(Some(_)) => return Ok(ConditionalAppend::Committed),
            Ok(None) => return Err(standby_may_lack_commit()),
            Err(error) => error,
        };
        if breaks_connection(&error) {
            self.discard();
        }
        if !error::is_rollback(&error) {
            return Err(map("committing", error));
        }
        tracing::debug!(error = error::first_line(&error), "a batch is decided again under the lock");
        Ok(ConditionalAppend::Declined)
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

fn head_statement(from: Head, to: Head) -> Result<Statement, StoreError> {
    Statement::new(MOVE_HEAD)
        .with(integer(to.offset.get())?)?
        .with(to.hash.as_bytes().as_slice())?
        .with(to.recorded_at.as_micros())?
        .with(integer(from.offset.get())?)?
        .with(from.hash.as_bytes().as_slice())
}

/// If its wait for a standby is cancelled (`pg_cancel_backend`), a commit succeeds with a warning.
fn standby_may_lack_commit() -> StoreError {
    StoreError::unavailable("committing", "the database warned: a standby may lack the commit")
}
