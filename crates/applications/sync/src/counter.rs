//! Tells the application's database from a copy, a restore and any other database.
//!
//! The command raises a counter in the database, and then reports it to Charter. So the right database always has at
//! least the counter that Charter has.

use crate::{
    context::{Context, Settings},
    database::{Connection, CounterRow, Failure, Lock, counter_table, create_counter_table},
    error::Error,
};
use charter_client::types::{SyncCurrent, SyncHead, SyncReport, SyncState};

/// An accepted database gets this far ahead, so that a command which still follows the earlier database is refused.
const LEAD_OF_ACCEPTED: u64 = 1_000;

/// Requires that the database is the one that Charter knows, unless Charter knows none. From then on, each snapshot
/// checks that again.
pub(crate) async fn begin(context: &Context, lock: &Lock) -> Result<SyncState, Error> {
    let known = context.api().state().await?.counter;
    let row = &context.reading().counter_row;
    let found = read_or_create(&mut *lock.connection().await, &context.file().marks, row).await?;
    if known.is_none() && found.is_none() {
        row.write(&mut *lock.connection().await, 0)
            .await
            .map_err(|it| unusable(&context.file().marks, it))?;
    }
    advance(context, lock, known.unwrap_or_default(), None, None).await
}

/// Raises the counter and reports it. `known` is the counter that Charter is known to have.
pub(crate) async fn advance(
    context: &Context,
    lock: &Lock,
    known: u64,
    seen: Option<SyncHead>,
    current: Option<SyncCurrent>,
) -> Result<SyncState, Error> {
    let row = &context.reading().counter_row;
    let mut connection = lock.connection().await;
    let found = row.require(&mut connection, known).await?;
    // A counter whose report has failed is reported again, because a skipped number stands for a restore.
    let counter = found.max(known + 1);
    row.write(&mut connection, counter).await.map_err(|failure| unusable(&context.file().marks, failure))?;
    drop(connection);
    context.reading().expect_counter(counter);
    context.api().report(&SyncReport { counter, seen, current }).await
}

/// Whether a run would refuse the database. It writes nothing.
pub(crate) async fn is_other_database(
    connection: &mut Connection,
    row: &CounterRow,
    state: &SyncState,
) -> Result<bool, Error> {
    let Some(known) = state.counter else { return Ok(false) };
    match row.require(connection, known).await {
        Err(Error::OtherDatabase) => Ok(true),
        result => result.map(|_| false),
    }
}

/// Makes the database the one that Charter knows. Until a whole pass has ended, a followed application is stale.
pub async fn accept_database(settings: &Settings) -> Result<(), Error> {
    settings.check_with_server().await?;
    let application = settings.api.service_id().await?;
    let state = settings.api.state().await?;
    let marks = &settings.queries.marks;
    let row = CounterRow::new(marks, application);
    let lock = settings.connect_lock(application).await?;
    let mut connection = lock.connection().await;
    let found = read_or_create(&mut connection, marks, &row).await?;
    if found >= state.counter {
        return Ok(());
    }
    let counter = state.counter.unwrap_or_default() + LEAD_OF_ACCEPTED;
    row.write(&mut connection, counter).await.map_err(|failure| unusable(marks, failure))?;
    settings.api.report(&SyncReport { counter, seen: None, current: None }).await.map(drop)
}

/// The right to create tables is not needed if a migration has created the table.
async fn read_or_create(
    connection: &mut Connection,
    marks: &str,
    row: &CounterRow,
) -> Result<Option<u64>, Error> {
    if let Ok(found) = row.read(connection).await {
        return Ok(found);
    }
    connection.execute(&create_counter_table(marks)).await.map_err(|failure| unusable(marks, failure))?;
    row.read(connection).await.map_err(|failure| unusable(marks, failure))
}

fn unusable(marks: &str, failure: Failure) -> Error {
    match failure {
        Failure::Statement(cause) => Error::File(format!(
            "the table `{}` can't be used ({cause}): as the owner of the database, run the command once with `--install-triggers=ROLE`",
            counter_table(marks)
        )),
        other => other.into(),
    }
}
