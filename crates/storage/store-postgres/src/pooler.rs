//! Recognises a pooler that shares the database's sessions between its clients. Locks, notifications, settings and
//! prepared statements all belong to a session, so Charter needs one for each connection.

use crate::{
    connect::{self, CONNECT_SECONDS_MAX, Route},
    error::{self, within},
};
use sqlx::{PgConnection, Row, raw_sql};
use std::time::Duration;

const SHARES_SESSIONS: &str = "a connection pooler such as PgBouncer shares its sessions between transactions: \
     connect to the database itself, or set `pool_mode = session`";

/// Fails if two connections have the same session, or one has two in turn. It leaves nothing behind in a session that
/// other clients may get next.
pub(crate) async fn require_own_session(route: &Route, first: &mut PgConnection) -> Result<(), sqlx::Error> {
    let mut second = match route.connect_without_settings().await {
        Ok(second) => second,
        // Only the database itself says this. A role that migrates or reads may be limited to one connection.
        Err(error) if error::code(&error) == Some(error::TOO_MANY_CONNECTIONS) => return Ok(()),
        Err(error) => return Err(error),
    };
    let of_first = [session_id(first).await?, session_id(first).await?];
    let of_second = [session_id(&mut second).await?, session_id(&mut second).await?];
    connect::close(second).await;
    let own = session_id(first).await?;
    if of_first == [own, own] && of_second[0] == of_second[1] && of_second[0] != own {
        Ok(())
    } else {
        Err(sqlx::Error::Configuration(SHARES_SESSIONS.into()))
    }
}

async fn session_id(connection: &mut PgConnection) -> Result<i32, sqlx::Error> {
    let query = raw_sql("SELECT pg_catalog.pg_backend_pid()").fetch_one(connection);
    within(Duration::from_secs(CONNECT_SECONDS_MAX), query).await?.try_get(0)
}
