//! Behind a connection pooler.

use crate::common::{Db, append};
use charter_store::{ServerStore, StoreError, Task};
use charter_store_postgres::{Access, PostgresStore, schema_version};
use charter_test_services::PgBouncer;
use sqlx::{ConnectOptions, Row, postgres::PgConnectOptions};
use std::time::Duration;

/// Refuses events from a session that lacks the time limits.
const REQUIRE_LIMITS: &str = "CREATE FUNCTION log.require_limits() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN \
     ASSERT current_setting('lock_timeout') = '5s' AND current_setting('statement_timeout') = '15s' \
     AND current_setting('idle_in_transaction_session_timeout') = '10s'; RETURN NULL; END $$; \
     CREATE TRIGGER require_limits BEFORE INSERT ON log.events EXECUTE FUNCTION log.require_limits()";

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn pooler_with_a_session_for_each_connection_keeps_limits_locks_and_notifications() {
    let db = Db::fresh().await;
    db.sql(REQUIRE_LIMITS);
    let pooler = PgBouncer::start(&db.database.server_url).unwrap();
    let url = pooler.url("session").parse().unwrap();
    let store = PostgresStore::open(&url, db.folder.path(), Access::Server).await.unwrap();

    assert_eq!(append(&*store).await.unwrap(), 1);
    let mut leadership = store.acquire_leadership(Task::Publish).await.unwrap().unwrap();
    assert!(store.acquire_leadership(Task::Publish).await.unwrap().is_none());
    assert!(leadership.is_held().await);
    let mut notifications = store.head_notifications().await.unwrap();
    db.sql("NOTIFY charter");
    tokio::time::timeout(Duration::from_secs(60), notifications.next()).await.unwrap().unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn pooler_that_shares_sessions_is_refused_by_name() {
    let db = Db::fresh().await;
    let pooler = PgBouncer::start(&db.database.server_url).unwrap();
    for mode in ["transaction", "statement"] {
        let url = pooler.url(mode);
        for error in [db.open_error(&url).await, schema_version(&url.parse().unwrap()).await.unwrap_err()] {
            assert!(matches!(error, StoreError::NotAStore { .. }), "{mode}: {error}");
            assert!(error.to_string().contains("pool_mode = session"), "{mode}: {error}");
        }
        // The pooler's other clients get the session as it was.
        let options = url.parse::<PgConnectOptions>().unwrap().extra_float_digits(None);
        let mut next = options.connect().await.unwrap();
        let row = sqlx::raw_sql("SHOW statement_timeout").fetch_one(&mut next).await.unwrap();
        assert_eq!(row.get::<&str, _>(0), "0");
    }
}
