//! The privileges of the servers' role. The owner grants them, and each server checks them when it starts.

use crate::{SecretUrl, error};
use charter_store::StoreError;
use sqlx::{AssertSqlSafe, PgConnection, raw_sql};

/// The privileges that a server needs on each table. It can only append to the log.
const SERVER_PRIVILEGES: [(&str, &[&str]); 12] = [
    ("log.schema_version", &["SELECT"]),
    ("log.log_head", &["SELECT", "UPDATE"]),
    ("log.events", &["SELECT", "INSERT"]),
    ("log.answers", &["SELECT", "INSERT", "DELETE"]),
    ("log.installation_secrets", &["SELECT", "UPDATE"]),
    ("log.signing_key", &["SELECT", "UPDATE"]),
    ("log.setup_code", &["SELECT", "INSERT", "UPDATE", "DELETE"]),
    ("log.user_keys", &["SELECT", "INSERT", "DELETE"]),
    ("log.passwords", &["SELECT", "INSERT", "UPDATE", "DELETE"]),
    ("log.credentials", &["SELECT", "INSERT", "UPDATE", "DELETE"]),
    ("log.records", &["SELECT", "INSERT", "UPDATE", "DELETE"]),
    ("log.leases", &["SELECT", "INSERT", "UPDATE", "DELETE"]),
];

/// The privileges that a tool needs to read the log.
const READER_PRIVILEGES: [(&str, &[&str]); 2] = [("log.log_head", &["SELECT"]), ("log.events", &["SELECT"])];

/// The privileges that a server needs on the schema of the projection tables.
const TABLES_SCHEMA_PRIVILEGES: [&str; 2] = ["USAGE", "CREATE"];

/// Privileges that would allow a server to change recorded events.
const FORBIDDEN_PRIVILEGES: [(&str, &[&str]); 2] = [
    ("log.events", &["UPDATE", "DELETE", "TRUNCATE", "TRIGGER"]),
    ("log.log_head", &["DELETE", "TRUNCATE", "TRIGGER"]),
];

/// Grants a role the privileges that a server needs, and revokes all others in the log's schema.
pub(crate) async fn grant(
    connection: &mut PgConnection,
    owner: &SecretUrl,
    role: &str,
) -> Result<(), StoreError> {
    let map = |e| error::map("granting the servers' privileges", e);
    let query = sqlx::query_as(
        "SELECT quote_ident(rolname), pg_has_role(rolname, n.nspowner, 'MEMBER') \
                                FROM pg_roles, pg_namespace AS n WHERE rolname = $1 AND n.nspname = 'log'",
    );
    let found: Option<(String, bool)> =
        query.bind(role).fetch_optional(&mut *connection).await.map_err(map)?;
    let Some((name, owns)) = found else {
        let why =
            format!("there is no role `{role}`: create it with `CREATE ROLE … LOGIN`, or correct the name");
        return Err(error::not_a_store(owner, why));
    };
    if owns {
        tracing::warn!(
            role,
            "the servers' role owns the log, so the database can't prevent a server from changing it"
        );
        return Ok(());
    }
    for statement in grants(&name) {
        raw_sql(AssertSqlSafe(statement)).execute(&mut *connection).await.map_err(map)?;
    }
    Ok(())
}

fn grants(role: &str) -> Vec<String> {
    let mut all = vec![
        format!("REVOKE ALL ON ALL TABLES IN SCHEMA log FROM {role}"),
        format!("GRANT USAGE ON SCHEMA log TO {role}"),
        format!("GRANT {} ON SCHEMA tables TO {role}", TABLES_SCHEMA_PRIVILEGES.join(", ")),
        format!("ALTER DEFAULT PRIVILEGES IN SCHEMA tables GRANT ALL ON TABLES TO {role}"),
    ];
    all.extend(
        SERVER_PRIVILEGES
            .iter()
            .map(|(table, privileges)| format!("GRANT {} ON {table} TO {role}", privileges.join(", "))),
    );
    all
}

/// Checks that a role has all privileges that a server needs, and none that changes the log unless it owns it.
pub(crate) async fn check_server(connection: &mut PgConnection, url: &SecretUrl) -> Result<(), StoreError> {
    let map = |e| error::map("checking the role's privileges", e);
    if let Some((privilege, table)) =
        first_privilege(connection, &SERVER_PRIVILEGES, false).await.map_err(map)?
    {
        return Err(missing_privilege(url, &privilege, &table));
    }
    for privilege in TABLES_SCHEMA_PRIVILEGES {
        let query = sqlx::query_scalar("SELECT has_schema_privilege('tables', $1)").bind(privilege);
        if !query.fetch_one(&mut *connection).await.map_err(map)? {
            return Err(missing_privilege(url, privilege, "SCHEMA tables"));
        }
    }
    const OWNS: &str =
        "SELECT pg_has_role(relowner, 'MEMBER') FROM pg_class WHERE oid = 'log.events'::regclass";
    if sqlx::query_scalar(OWNS).fetch_one(&mut *connection).await.map_err(map)? {
        let role = url.role();
        tracing::warn!(
            role,
            "this role owns the log, so the database can't prevent a server from changing it"
        );
        return Ok(());
    }
    match first_privilege(connection, &FORBIDDEN_PRIVILEGES, true).await.map_err(map)? {
        None => Ok(()),
        Some((privilege, table)) => {
            let role = url.role();
            let why = format!(
                "the role `{role}` has {privilege} on `{table}`, which no server may have: \
                 run `charter system migrate`, or as the owner `REVOKE {privilege} ON {table} FROM {role}`"
            );
            Err(error::not_a_store(url, why))
        }
    }
}

/// Checks that a role has the privileges that a tool needs to read the log.
pub(crate) async fn check_reader(connection: &mut PgConnection, url: &SecretUrl) -> Result<(), StoreError> {
    let lacking = first_privilege(connection, &READER_PRIVILEGES, false).await;
    match lacking.map_err(|e| error::map("checking the role's privileges", e))? {
        None => Ok(()),
        Some((privilege, table)) => Err(missing_privilege(url, &privilege, &table)),
    }
}

/// Returns the first of these privileges that the role has (`has`) or lacks.
async fn first_privilege(
    connection: &mut PgConnection,
    of: &[(&'static str, &'static [&'static str])],
    has: bool,
) -> Result<Option<(String, String)>, sqlx::Error> {
    // A privilege on a single column counts too, where one exists.
    const SQL: &str = "SELECT asked.name, asked.table FROM \
         unnest($1::text[], $2::text[]) WITH ORDINALITY AS asked (\"table\", name, number) \
         WHERE CASE WHEN $3 AND name = 'UPDATE' THEN has_any_column_privilege(\"table\", name) \
         ELSE has_table_privilege(\"table\", name) END = $3 ORDER BY number LIMIT 1";
    let (tables, privileges): (Vec<_>, Vec<_>) = of
        .iter()
        .flat_map(|(table, privileges)| privileges.iter().map(|privilege| (*table, *privilege)))
        .unzip();
    sqlx::query_as(SQL).bind(tables).bind(privileges).bind(has).fetch_optional(connection).await
}

/// Makes the error for a missing privilege. It says how to grant it.
pub(crate) fn missing_privilege(url: &SecretUrl, privilege: &str, on: &str) -> StoreError {
    let role = url.role();
    let why = format!(
        "the role `{role}` has no {privilege} on `{on}`: run `charter system migrate`, or as the owner \
         `GRANT {privilege} ON {on} TO {role}`"
    );
    error::not_a_store(url, why)
}
