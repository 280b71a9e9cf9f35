//! The tables can be read with SQL as `docs/reference/tables.md` describes: runs its examples on both databases, and
//! its statements that give an auditor access.
#![expect(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, reason = "tests")]

use charter_tests::{Caller, DatabaseKind, Installation, Server, eventually, on_both_databases};
use serde_json::{Value, json};

const DOCUMENT: &str = include_str!("../../../docs/reference/tables.md");

/// The SQL examples of the document.
fn examples() -> Vec<&'static str> {
    DOCUMENT.split("```sql\n").skip(1).map(|rest| rest.split("```").next().unwrap().trim()).collect()
}

/// The statements that the document gives for a role, with the names of this database.
fn statements_for(role: &str, database: &charter_test_services::Database, auditor: &str) -> String {
    let opening = format!("```sql {role}\n");
    let blocks = DOCUMENT.split(&opening).skip(1);
    let text: String = blocks.map(|rest| rest.split("```").next().unwrap()).collect();
    assert!(text.contains(" TO auditor;"), "the document has no statements for the {role}");
    let text = text.replace("DATABASE charter ", &format!("DATABASE {} ", database.name));
    text.replace("TO auditor;", &format!("TO {auditor};"))
}

/// Creates an auditor's role and gives it access as the document describes. Returns the URL to connect with.
async fn create_auditor(database: &charter_test_services::Database) -> String {
    use sqlx::Connection as _;
    let auditor = format!("{}_auditor", database.name);
    database.sql(&format!("CREATE ROLE {auditor} LOGIN PASSWORD 'reads'")).unwrap();
    for (role, url) in [("owner", &database.owner_url), ("server", &database.server_url)] {
        let mut connection = sqlx::PgConnection::connect(url).await.unwrap();
        let statements = statements_for(role, database, &auditor);
        let done = sqlx::raw_sql(sqlx::AssertSqlSafe(statements.clone())).execute(&mut connection).await;
        done.unwrap_or_else(|error| panic!("the {role} can't: {error}\n{statements}"));
    }
    let server = database.server_url.rsplit_once('@').unwrap().1;
    format!("postgres://{auditor}:reads@{server}")
}

#[tokio::test]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn auditor_can_read_only_the_views_after_a_rebuild() {
    use sqlx::Connection as _;
    let installation = Installation::new(DatabaseKind::Postgres).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    admin.get("/api/v1/audit").await.unwrap().expect(200).unwrap();
    let built = async || {
        let projections = admin.get("/api/v1/projections").await.unwrap().expect(200).unwrap();
        projections.body["items"].as_array().unwrap().iter().all(has_active_generation)
    };
    eventually("every projection has an active generation", 60, built).await.unwrap();
    let database = installation.database().unwrap();
    let url = create_auditor(database).await;
    let rebuilt =
        admin.post("/api/v1/projections/directory/rebuild", &json!({})).await.unwrap().expect(202).unwrap();
    let at = format!("/api/v1/operations/{}", rebuilt.body["id"].as_str().unwrap());
    let done = async || admin.get(&at).await.unwrap().body["state"] == "done";
    eventually("the rebuild is done", 60, done).await.unwrap();
    let mut connection = sqlx::PgConnection::connect(&url).await.unwrap();
    for table in ["users", "groups", "objects", "grants", "access_entries", "audit_entries"] {
        let count = sqlx::AssertSqlSafe(format!("SELECT count(*) FROM tables.{table}"));
        let counted: Result<i64, _> = sqlx::query_scalar(count).fetch_one(&mut connection).await;
        counted.unwrap_or_else(|error| panic!("{table}: {error}"));
    }
    for refused in ["DELETE FROM tables.groups", "SELECT count(*) FROM log.events"] {
        let error = sqlx::query(refused).execute(&mut connection).await.unwrap_err();
        assert!(error.to_string().contains("permission denied"), "{refused}: {error}");
    }
    drop(connection);
    server.stop().unwrap();
}

/// Creates data for every example.
async fn create_data(admin: &Caller) {
    let key = |action: &str| {
        let key = format!("minecraft.server.{action}");
        json!({"key": key, "description": action, "object_types": ["server"]})
    };
    let keys = ["read", "create", "manage", "restart"].map(key);
    let catalog = json!({
        "permissions": keys,
        "object_types": [{"name": "server", "read": "minecraft.server.read", "create": "minecraft.server.create",
                          "manage": "minecraft.server.manage", "aliases": {}}],
    });
    admin.put("/api/v1/catalog/minecraft", &catalog).await.unwrap().expect(200).unwrap();
    let post = async |path: &str, body: Value| {
        admin.post(&format!("/api/v1{path}"), &body).await.unwrap().expect(201).unwrap();
    };
    post("/users", json!({"kind": "person", "username": "bob"})).await;
    post("/groups", json!({"slug": "crew", "name": "Crew"})).await;
    let joined = admin.request(reqwest::Method::PUT, "/api/v1/groups/crew/members/bob");
    admin.send(joined).await.unwrap().expect(204).unwrap();
    post("/objects", json!({"type": "server", "name": "One", "external_id": "s1"})).await;
    let grant = |subject: &str| {
        json!({"subject": subject, "permissions": ["minecraft.server.restart"], "scope": "server:s1",
               "expires_at": "2999-01-01T00:00:00Z"})
    };
    post("/grants", grant("group:crew")).await;
    post("/grants", grant("user:bob")).await;
}

async fn every_documented_example_returns_rows(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    create_data(&admin).await;
    // A response from the tables includes the latest command, or is an error.
    let audit = admin.get("/api/v1/audit?subject=group:crew&type=grant").await.unwrap().expect(200).unwrap();
    assert_eq!(audit.body["items"][0]["type"], "grant.issued");
    let are_current = async || {
        let projections = admin.get("/api/v1/projections").await.unwrap().expect(200).unwrap();
        let items = projections.body["items"].as_array().unwrap().clone();
        items.iter().all(|projection| projection["behind"] == 0 && has_active_generation(projection))
    };
    eventually("every projection is at the head of the log", 60, are_current).await.unwrap();
    assert_eq!(examples().len(), 6);
    for example in examples() {
        let rows = match installation.kind() {
            DatabaseKind::Sqlite => rows_in_file(&installation, example),
            DatabaseKind::Postgres => rows_in_database(&installation, example).await,
        };
        assert!(rows > 0, "no rows are returned by\n{example}");
    }
    server.stop().unwrap();
}

fn has_active_generation(projection: &Value) -> bool {
    projection["generations"].as_array().unwrap().iter().any(|generation| generation["active"] == true)
}

fn rows_in_file(installation: &Installation, example: &str) -> usize {
    let file = installation.data_folder(0).join("tables.db");
    let connection =
        rusqlite::Connection::open_with_flags(file, rusqlite::OpenFlags::SQLITE_OPEN_READ_ONLY).unwrap();
    let rows: rusqlite::Result<Vec<()>> =
        connection.prepare(example).and_then(|mut query| query.query_map((), |_| Ok(()))?.collect());
    rows.unwrap_or_else(|error| panic!("{error}\n{example}")).len()
}

async fn rows_in_database(installation: &Installation, example: &'static str) -> usize {
    use sqlx::Connection as _;
    let url = installation.database().unwrap().superuser_url();
    let mut connection = sqlx::PgConnection::connect(&url).await.unwrap();
    sqlx::query("SET search_path TO tables").execute(&mut connection).await.unwrap();
    let rows = sqlx::query(example).fetch_all(&mut connection).await;
    rows.unwrap_or_else(|error| panic!("{error}\n{example}")).len()
}

on_both_databases!(every_documented_example_returns_rows);
