//! The schema: the version that a database has, and its migrations, which the owner runs.

use crate::{
    Access, Migrated, SCHEMA_VERSION, SecretUrl,
    connect::{self, ConnectionPurpose},
    error, first_connection, leadership, privileges, read,
};
use charter_store::StoreError;
use sqlx::{Connection, PgConnection, Row, raw_sql};
use uuid::Uuid;

/// All migrations in order. The position (from 1) is the migration's number and the schema version after it.
pub(crate) const MIGRATIONS: &[&str] = &[
    include_str!("../../../../migrations/postgres/0001_log.sql"),
    include_str!("../../../../migrations/postgres/0002_signing_key.sql"),
    include_str!("../../../../migrations/postgres/0003_links.sql"),
    include_str!("../../../../migrations/postgres/0004_origins.sql"),
    include_str!("../../../../migrations/postgres/0005_records.sql"),
];

/// The schemas that the owner creates: one for the log and the secrets beside it, one for the projection tables.
const SCHEMAS: [(&str, &str); 2] = [("log", "CREATE SCHEMA log"), ("tables", "CREATE SCHEMA tables")];

const SET_VERSION: &str = "INSERT INTO log.schema_version (version) VALUES ($1) \
                           ON CONFLICT (one) DO UPDATE SET version = excluded.version";

/// Creates the schema or migrates it, as its owner, and then grants the servers' role exactly the privileges it needs.
/// Without `server_role`, the servers use the owner's role. It waits while another migration is running. Everything is
/// in one transaction, so a schema is never visible without its head, its keys or its privileges.
///
/// # Errors
/// [`StoreError::NotAStore`] says in one line what is wrong with the address, the database or the owner's privileges;
/// [`StoreError::TooNew`], [`StoreError::Unavailable`].
pub async fn migrate(owner: &SecretUrl, server_role: Option<&str>) -> Result<Migrated, StoreError> {
    let mut connection = first_connection::with_timeout(async {
        let mut connection =
            first_connection::open(owner, ConnectionPurpose::Migration, Access::Server).await?;
        first_connection::check_server(&mut connection, owner).await?;
        Ok(connection)
    })
    .await?;
    let done = migrate_all(&mut connection, owner, server_role).await;
    connect::close(connection).await;
    if let Ok(Migrated { from, to }) = done
        && from < to
    {
        tracing::info!(from, to, "the database's schema was upgraded");
    }
    done
}

async fn migrate_all(
    connection: &mut PgConnection,
    owner: &SecretUrl,
    server_role: Option<&str>,
) -> Result<Migrated, StoreError> {
    let map = |e| error::map("waiting for another migration", e);
    let mut transaction = connection.begin().await.map_err(map)?;
    let lock = sqlx::query("SELECT pg_advisory_xact_lock($1, $2)")
        .bind(leadership::LOCK_CLASS)
        .bind(leadership::MIGRATION_KEY);
    lock.execute(&mut *transaction).await.map_err(map)?;
    let from = supported_version(&mut transaction, owner).await?;
    make_schemas(&mut transaction, owner).await?;
    let done = usize::try_from(from).unwrap_or(0);
    for (migration, number) in MIGRATIONS.iter().zip(1_i64..).skip(done) {
        let applied = apply(&mut transaction, migration, number).await;
        applied.map_err(|e| not_allowed(owner, "changing the schema", e))?;
    }
    make_installation(&mut transaction).await?;
    make_signing_key(&mut transaction).await?;
    if let Some(role) = server_role {
        privileges::grant(&mut transaction, owner, role).await?;
    }
    transaction.commit().await.map_err(|e| error::map("changing the schema", e))?;
    Ok(Migrated { from, to: SCHEMA_VERSION })
}

async fn apply(
    connection: &mut PgConnection,
    migration: &'static str,
    number: i64,
) -> Result<(), sqlx::Error> {
    raw_sql(migration).execute(&mut *connection).await?;
    sqlx::query(SET_VERSION).bind(number).execute(connection).await.map(drop)
}

async fn make_schemas(connection: &mut PgConnection, owner: &SecretUrl) -> Result<(), StoreError> {
    for (name, create) in SCHEMAS {
        let query = sqlx::query_scalar("SELECT count(*) FROM pg_namespace WHERE nspname = $1").bind(name);
        let there: i64 =
            query.fetch_one(&mut *connection).await.map_err(|e| error::map("looking for the schema", e))?;
        if there == 0 {
            let made = raw_sql(create).execute(&mut *connection).await;
            made.map_err(|e| not_allowed(owner, "creating the schemas", e))?;
        }
    }
    Ok(())
}

/// Makes the error of a failed change of the schema. A missing privilege is reported in one line.
fn not_allowed(owner: &SecretUrl, what: &'static str, error: sqlx::Error) -> StoreError {
    if error::code(&error) != Some(error::INSUFFICIENT_PRIVILEGE) {
        return error::map(what, error);
    }
    let role = owner.role();
    error::not_a_store(
        owner,
        format!(
            "the role `{role}` may not change it ({}): put the address with the owner into `CHARTER_MIGRATION_URL`",
            error::first_line(&error)
        ),
    )
}

/// Returns the schema version; 0 if there is no schema of Charter.
///
/// # Errors
/// As [`migrate`].
pub async fn schema_version(url: &SecretUrl) -> Result<i64, StoreError> {
    first_connection::with_timeout(async {
        let mut connection = first_connection::open(url, ConnectionPurpose::Read, Access::ReadOnly).await?;
        let found = raw_version(&mut connection, url).await;
        connect::close(connection).await;
        found
    })
    .await
}

/// Returns whether the role of this address may change the schema: it owns the existing one, or may create one.
///
/// # Errors
/// As [`migrate`].
pub async fn may_migrate(url: &SecretUrl) -> Result<bool, StoreError> {
    const SQL: &str = "SELECT coalesce( \
         (SELECT pg_has_role(nspowner, 'USAGE') FROM pg_namespace WHERE nspname = 'log'), \
         has_database_privilege(current_database(), 'CREATE'))";
    first_connection::with_timeout(async {
        let mut connection = first_connection::open(url, ConnectionPurpose::Read, Access::ReadOnly).await?;
        let may = sqlx::query_scalar(SQL).fetch_one(&mut connection).await;
        connect::close(connection).await;
        may.map_err(|e| error::map("checking who owns the schema", e))
    })
    .await
}

/// Returns the schema version; fails if it is newer than this build.
pub(crate) async fn supported_version(
    connection: &mut PgConnection,
    url: &SecretUrl,
) -> Result<i64, StoreError> {
    let found = raw_version(connection, url).await?;
    if found > SCHEMA_VERSION {
        return Err(StoreError::TooNew { found, known: SCHEMA_VERSION });
    }
    Ok(found)
}

async fn raw_version(connection: &mut PgConnection, url: &SecretUrl) -> Result<i64, StoreError> {
    // It reads only system tables, so that it needs no privilege.
    const SQL: &str = "SELECT has_schema_privilege(n.oid, 'USAGE'), \
         (SELECT count(*) FROM pg_class AS c WHERE c.relnamespace = n.oid AND c.relkind IN ('r', 'p', 'v', 'm', 'f')), \
         EXISTS (SELECT FROM pg_class AS c WHERE c.relnamespace = n.oid AND c.relname = 'schema_version') \
         FROM pg_namespace AS n WHERE n.nspname = 'log'";
    let map = |e| error::map("reading the schema's version", e);
    let Some(row) = sqlx::query(SQL).fetch_optional(&mut *connection).await.map_err(map)? else {
        return Ok(0);
    };
    let usable: bool = row.try_get(0).map_err(map)?;
    let tables: i64 = row.try_get(1).map_err(map)?;
    let ours: bool = row.try_get(2).map_err(map)?;
    match (ours, tables) {
        (false, 0) => return Ok(0),
        (false, _) => {
            let why = "its schema `log` belongs to another program: use a separate database for Charter";
            return Err(error::not_a_store(url, why));
        }
        (true, _) if !usable => return Err(privileges::missing_privilege(url, "USAGE", "SCHEMA log")),
        (true, _) => {}
    }
    let version =
        sqlx::query_scalar("SELECT version FROM log.schema_version").fetch_optional(connection).await;
    match version {
        Ok(version) => Ok(version.unwrap_or(0)),
        Err(error) if error::code(&error) == Some(error::INSUFFICIENT_PRIVILEGE) => {
            Err(privileges::missing_privilege(url, "SELECT", "log.schema_version"))
        }
        Err(error) => Err(map(error)),
    }
}

/// Creates the log's id and the installation's keys, if they don't exist yet.
async fn make_installation(connection: &mut PgConnection) -> Result<(), StoreError> {
    let map = |e| error::map("creating the installation's keys", e);
    let there: (bool, bool) =
        sqlx::query_as("SELECT EXISTS (SELECT FROM log.log_head), EXISTS (SELECT FROM log.events)")
            .fetch_one(&mut *connection)
            .await
            .map_err(map)?;
    match there {
        (true, _) => return Ok(()),
        (false, true) => return Err(error::damaged(read::HEAD_UNREADABLE)),
        (false, false) => {}
    }
    let empty = charter_store::chain::empty(Uuid::now_v7().into());
    sqlx::query("INSERT INTO log.log_head (log_id, head, head_hash, recorded_at) VALUES ($1, 0, $2, $3)")
        .bind(empty.log_id.as_uuid())
        .bind(empty.hash.as_bytes().as_slice())
        .bind(empty.recorded_at.as_micros())
        .execute(&mut *connection)
        .await
        .map_err(map)?;
    for name in ["tag_key", "cursor_key"] {
        let mut key = zeroize::Zeroizing::new([0; 32]);
        getrandom::fill(&mut *key).map_err(|e| StoreError::unavailable("generating a key", e))?;
        sqlx::query("INSERT INTO log.installation_secrets (name, value) VALUES ($1, $2)")
            .bind(name)
            .bind(key.as_slice())
            .execute(&mut *connection)
            .await
            .map_err(map)?;
    }
    Ok(())
}

/// Creates the key that signs checkpoints, if it doesn't exist yet.
async fn make_signing_key(connection: &mut PgConnection) -> Result<(), StoreError> {
    let map = |e| error::map("creating the signing key for checkpoints", e);
    // Checked first, because a role that may not write the key can call this when it already exists.
    let made: bool = sqlx::query_scalar("SELECT EXISTS (SELECT FROM log.signing_key)")
        .fetch_one(&mut *connection)
        .await
        .map_err(map)?;
    if made {
        return Ok(());
    }
    let mut key = zeroize::Zeroizing::new([0; 32]);
    getrandom::fill(&mut *key).map_err(|e| StoreError::unavailable("generating a key", e))?;
    sqlx::query("INSERT INTO log.signing_key (key) VALUES ($1) ON CONFLICT (one) DO NOTHING")
        .bind(key.as_slice())
        .execute(connection)
        .await
        .map(drop)
        .map_err(map)
}
