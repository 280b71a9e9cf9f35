//! Projection tables: ownership, privileges, and interference by other users of the database.

use crate::common::{Db, append, connection, end_connections, run_as, wait_for};
use charter_events::{Hash, Offset, Timestamp};
use charter_store::{Checkpoint, Filter, GenerationRef, LogStore, Query, StoreError, TableStore};
use charter_store_postgres::PostgresStore;
use charter_tables::{Changes, Column, Kind, Spec, TableSpec, Value};
use uuid::Uuid;

static THINGS: Spec = Spec {
    name: "things",
    about: "for trying",
    version: 1,
    tables: &[TableSpec {
        name: "kept_things",
        about: "one row a thing, as it's kept",
        columns: &[Column::new("id", Kind::Uuid, "its id"), Column::new("name", Kind::Text, "its name")],
        key: 1,
        indexes: &[&["name"]],
    }],
};
static NEXT: Spec = Spec {
    version: 2,
    tables: &[TableSpec {
        name: "kept_things",
        about: "one row a thing",
        columns: &[Column::new("id", Kind::Uuid, "its id"), Column::maybe("size", Kind::Int, "how large")],
        key: 1,
        indexes: &[],
    }],
    ..THINGS
};

fn query(spec: &'static Spec) -> Query {
    Query { spec, table: 0, filters: vec![], descending: false, after: None, limit: 10 }
}

async fn checkpoint_at(store: &PostgresStore, offset: u64) -> Checkpoint {
    let log_id = store.head().await.unwrap().log_id;
    Checkpoint { log_id, offset: Offset::new(offset).unwrap(), hash: Hash::ZERO }
}

async fn build_generation(store: &PostgresStore, spec: &'static Spec, value: Value) -> GenerationRef {
    let target = GenerationRef { spec, number: store.create_generation(spec, Timestamp::MIN).await.unwrap() };
    let mut changes = Changes::default();
    changes.put(0, 1, vec![Value::Uuid(Uuid::from_u128(7)), value]);
    store
        .change_rows(target, checkpoint_at(store, 0).await, checkpoint_at(store, 1).await, &changes)
        .await
        .unwrap();
    store.index_generation(target).await.unwrap();
    target
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn grant_on_a_view_survives_a_rebuild() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let first = build_generation(&store, &THINGS, Value::text("seven")).await;
    store.activate_generation(first, None).await.unwrap();
    let server = db.database.server_url.as_str();
    run_as(server, "CREATE VIEW tables.mine AS SELECT 1 AS n").await.unwrap();
    run_as(server, "GRANT SELECT ON tables.kept_things TO PUBLIC").await.unwrap();
    let comment = "SELECT obj_description('tables.kept_things'::regclass)";
    assert_eq!(db.sql(comment), "one row a thing, as it's kept");
    let second = build_generation(&store, &THINGS, Value::text("eight")).await;
    store.activate_generation(second, Some(first.number)).await.unwrap();
    assert_eq!(db.sql("SELECT name FROM tables.kept_things"), "eight");
    let granted = "SELECT has_table_privilege('public', 'tables.kept_things', 'SELECT')";
    assert_eq!(db.sql(granted), "t", "the view was replaced, not created again");
    store.drop_generation("things", first.number).await.unwrap();
    assert_eq!(db.sql("SELECT count(*) FROM pg_class WHERE relname LIKE 'kept_things_g1%'"), "0");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn view_switches_between_versions_with_other_columns() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let first = build_generation(&store, &THINGS, Value::text("seven")).await;
    store.activate_generation(first, None).await.unwrap();
    let second = build_generation(&store, &NEXT, Value::Int(8)).await;
    store.activate_generation(second, Some(first.number)).await.unwrap();
    assert_eq!(db.sql("SELECT size FROM tables.kept_things"), "8");
    assert_eq!(
        store.list_rows(&query(&THINGS)).await.unwrap(),
        None,
        "tables of the old version are not read"
    );
    store.activate_generation(first, Some(second.number)).await.unwrap();
    assert_eq!(db.sql("SELECT name FROM tables.kept_things"), "seven");
    assert_eq!(store.list_rows(&query(&THINGS)).await.unwrap().unwrap().rows.len(), 1);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn activation_blocked_by_a_dependent_view_names_it() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let first = build_generation(&store, &THINGS, Value::text("seven")).await;
    store.activate_generation(first, None).await.unwrap();
    run_as(&db.database.server_url, "CREATE VIEW tables.mine AS SELECT name FROM tables.kept_things")
        .await
        .unwrap();
    let second = build_generation(&store, &NEXT, Value::Int(8)).await;
    let error = store.activate_generation(second, Some(first.number)).await.unwrap_err();
    let names = |why: &String| why.contains("view tables.mine depends on view tables.kept_things");
    assert!(matches!(&error, StoreError::Refused(why) if names(why)), "{error}");
    assert_eq!(store.list_rows(&query(&THINGS)).await.unwrap().unwrap().generation, first.number);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn retired_tables_with_a_dependent_view_are_not_read() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let first = build_generation(&store, &THINGS, Value::text("lost")).await;
    store.activate_generation(first, None).await.unwrap();
    let mine = "CREATE VIEW tables.mine AS SELECT name FROM tables.kept_things";
    run_as(&db.database.server_url, mine).await.unwrap();
    store.retire_generation(THINGS.name, first.number).await.unwrap();
    assert_eq!(store.list_rows(&query(&THINGS)).await.unwrap(), None);
    let second = build_generation(&store, &THINGS, Value::text("kept")).await;
    store.activate_generation(second, None).await.unwrap();
    assert_eq!(db.sql("SELECT name FROM tables.mine"), "kept");
    store.drop_generation(THINGS.name, first.number).await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn read_only_store_without_tables_creates_none() {
    let db = Db::fresh().await;
    let tool = db.reader().await;
    assert_eq!(tool.generations().await.unwrap(), []);
    assert_eq!(tool.operations().await.unwrap(), []);
    assert_eq!(tool.list_rows(&query(&THINGS)).await.unwrap(), None);
    let error = tool.create_generation(&THINGS, Timestamp::MIN).await.unwrap_err();
    assert!(matches!(error, StoreError::ReadOnly), "{error}");
    assert_eq!(db.sql("SELECT count(*) FROM pg_class WHERE relnamespace = 'tables'::regnamespace"), "0");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn removed_bookkeeping_tables_are_created_again() {
    let db = Db::fresh().await;
    let store = db.server().await;
    build_generation(&store, &THINGS, Value::text("seven")).await;
    db.sql("DROP TABLE tables.layout, tables.projections, tables.generations, tables.operations, tables.kept_things_g1");
    store.create_generation(&THINGS, Timestamp::MIN).await.unwrap_err();
    assert_eq!(store.create_generation(&THINGS, Timestamp::MIN).await.unwrap(), 1);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn terminated_table_connections_are_replaced() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let target = build_generation(&store, &THINGS, Value::text("seven")).await;
    store.activate_generation(target, None).await.unwrap();
    store.list_rows(&query(&THINGS)).await.unwrap();
    end_connections(&db);
    assert_eq!(store.list_rows(&query(&THINGS)).await.unwrap().unwrap().rows.len(), 1);
    let mut changes = Changes::default();
    changes.put(0, 1, vec![Value::Uuid(Uuid::from_u128(8)), Value::text("eight")]);
    store
        .change_rows(target, checkpoint_at(&store, 1).await, checkpoint_at(&store, 2).await, &changes)
        .await
        .unwrap();
    assert_eq!(store.list_rows(&query(&THINGS)).await.unwrap().unwrap().rows.len(), 2);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn work_on_tables_does_not_delay_appends() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let target = build_generation(&store, &THINGS, Value::text("seven")).await;
    // Another session locks the generation's row, so changes of its rows wait.
    let mut other = connection(&db.database.server_url).await;
    sqlx::raw_sql("BEGIN; UPDATE tables.generations SET indexed = true").execute(&mut other).await.unwrap();
    let changes = Changes::default();
    let from = checkpoint_at(&store, 1).await;
    let to = checkpoint_at(&store, 2).await;
    let mut change = Box::pin(store.change_rows(target, from, to, &changes));
    tokio::select! {
        biased;
        done = &mut change => panic!("the change did not wait: {done:?}"),
        appended = append(&*store) => assert_eq!(appended.unwrap(), 1),
    }
    sqlx::raw_sql("ROLLBACK").execute(&mut other).await.unwrap();
    change.await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn search_among_a_million_ids_succeeds() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let target = build_generation(&store, &THINGS, Value::text("seven")).await;
    store.activate_generation(target, None).await.unwrap();
    let ids = (0..1_000_000_u128).map(Uuid::from_u128).collect();
    let some = Query { filters: vec![Filter::OneOf("id", ids)], ..query(&THINGS) };
    assert_eq!(store.list_rows(&some).await.unwrap().unwrap().rows.len(), 1);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn text_too_long_for_an_index_is_refused_as_a_row() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let target = build_generation(&store, &THINGS, Value::text("seven")).await;
    let mut changes = Changes::default();
    // The text must not be compressible.
    let long: String = (0..20_000_u32).map(|n| char::from_u32(0x4E00 + n * 7919 % 20_000).unwrap()).collect();
    changes.put(0, 1, vec![Value::Uuid(Uuid::from_u128(8)), Value::text(long)]);
    let done = store
        .change_rows(target, checkpoint_at(&store, 1).await, checkpoint_at(&store, 2).await, &changes)
        .await;
    assert!(matches!(&done, Err(StoreError::Row { table, .. }) if table == "kept_things"), "{done:?}");
    let stored = store.digest_rows(&[target]).await.unwrap();
    assert_eq!((stored[0].0, stored[0].1.rows()), (checkpoint_at(&store, 1).await, 1));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn slow_searches_do_not_block_generations_and_operations() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let target = build_generation(&store, &THINGS, Value::text("seven")).await;
    store.activate_generation(target, None).await.unwrap();
    let mut other = connection(&db.database.server_url).await;
    sqlx::raw_sql("BEGIN; LOCK TABLE tables.kept_things_g1").execute(&mut other).await.unwrap();
    let search = || {
        let store = store.clone();
        // A search that times out is repeated.
        tokio::spawn(async move { while store.list_rows(&query(&THINGS)).await.is_err() {} })
    };
    // Some searches take all connections for searches; the others wait for one.
    let searches: Vec<_> = std::iter::repeat_with(search).take(6).collect();
    let waiting = "SELECT count(*) FROM pg_stat_activity \
                   WHERE wait_event_type = 'Lock' AND datname = current_database()";
    wait_for(&db, waiting, "3").await;
    assert_eq!(store.generations().await.unwrap().len(), 1);
    assert_eq!(store.operations().await.unwrap(), []);
    sqlx::raw_sql("ROLLBACK").execute(&mut other).await.unwrap();
    for search in searches {
        search.await.unwrap();
    }
}
