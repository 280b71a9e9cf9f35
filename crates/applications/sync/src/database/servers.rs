//! PostgreSQL and MySQL. Statements have no parameters, so both servers send every value as text.

use super::{Cell, Column, Failure, KeyForm};
use futures_util::TryStreamExt;
use sqlx::{
    AssertSqlSafe, Column as _, ConnectOptions, Connection as _, Executor, MySqlConnection, PgConnection,
    Row, SqlSafeStr, Statement, TypeInfo,
    mysql::{MySqlColumn, MySqlConnectOptions, MySqlDatabaseError, MySqlSslMode},
    postgres::{PgColumn, PgConnectOptions},
};

/// MySQL's errors for a shutdown, an interrupted statement and a killed connection.
const MYSQL_INTERRUPTIONS: [u16; 3] = [1053, 1317, 1927];
const MYSQL_LOCK_TIMEOUT: u16 = 1205;
const POSTGRES_LOCK_TIMEOUT: &str = "55P03";

impl From<sqlx::Error> for Failure {
    fn from(error: sqlx::Error) -> Self {
        let Some(refusal) = error.as_database_error() else { return Self::Connection(error.to_string()) };
        let of_mysql = refusal.try_downcast_ref::<MySqlDatabaseError>().map(MySqlDatabaseError::number);
        // These states stand for a lost connection and for a server that is stopping or starting.
        let is_outage =
            refusal.code().is_some_and(|state| state.starts_with("08") || state.starts_with("57P"))
                || of_mysql.is_some_and(|number| MYSQL_INTERRUPTIONS.contains(&number));
        let message = refusal.message().to_owned();
        if of_mysql == Some(MYSQL_LOCK_TIMEOUT)
            || refusal.code().is_some_and(|state| state == POSTGRES_LOCK_TIMEOUT)
        {
            return Self::Locked(message);
        }
        if is_outage { Self::Connection(message) } else { Self::Statement(message) }
    }
}

pub(super) async fn postgres(options: &PgConnectOptions) -> Result<PgConnection, Failure> {
    // A pool would refuse `extra_float_digits` with a message that does not name the pool.
    Ok(options
        .clone()
        .application_name("charter sync")
        .extra_float_digits(None)
        .disable_statement_logging()
        .connect()
        .await?)
}

pub(super) async fn mysql(options: &MySqlConnectOptions) -> Result<MySqlConnection, Failure> {
    options.clone().disable_statement_logging().connect().await.map_err(|error| match error {
        // Without TLS, the driver would have to encrypt the password with RSA, which it is built without.
        sqlx::Error::Configuration(_) if matches!(options.get_ssl_mode(), MySqlSslMode::Disabled) => {
            Failure::Connection("this account signs in only over TLS: remove `ssl-mode=disabled`".to_owned())
        }
        other => other.into(),
    })
}

pub(super) async fn postgres_rows(
    connection: &mut PgConnection,
    sql: &str,
    each: &mut (dyn FnMut(Vec<Cell>) + Send),
) -> Result<(), Failure> {
    let mut rows = connection.fetch(sqlx::raw_sql(AssertSqlSafe(sql.to_owned())));
    while let Some(row) = rows.try_next().await? {
        let cell =
            |index| row.try_get_unchecked::<Option<String>, _>(index).map(|it| it.map(String::into_bytes));
        each((0..row.len()).map(cell).collect::<Result<_, _>>()?);
    }
    Ok(())
}

pub(super) async fn mysql_rows(
    connection: &mut MySqlConnection,
    sql: &str,
    each: &mut (dyn FnMut(Vec<Cell>) + Send),
) -> Result<(), Failure> {
    let mut rows = connection.fetch(sqlx::raw_sql(AssertSqlSafe(sql.to_owned())));
    while let Some(row) = rows.try_next().await? {
        each((0..row.len()).map(|index| row.try_get_unchecked::<Cell, _>(index)).collect::<Result<_, _>>()?);
    }
    Ok(())
}

pub(super) async fn postgres_columns(
    connection: &mut PgConnection,
    sql: &str,
) -> Result<Vec<Column>, Failure> {
    let statement = connection.prepare(AssertSqlSafe(sql.to_owned()).into_sql_str()).await?;
    // The driver would otherwise remember these columns through a migration.
    connection.clear_cached_statements().await?;
    let form = |type_name: &str| match type_name {
        "INT2" | "INT4" | "INT8" | "NUMERIC" => KeyForm::Integer,
        "UUID" => KeyForm::Uuid,
        _ => KeyForm::Text,
    };
    let column = |it: &PgColumn| {
        let type_name = it.type_info().name();
        Column { name: it.name().to_owned(), form: form(type_name), is_padded: type_name == "CHAR" }
    };
    Ok(statement.columns().iter().map(column).collect())
}

pub(super) async fn mysql_columns(
    connection: &mut MySqlConnection,
    sql: &str,
) -> Result<Vec<Column>, Failure> {
    let statement = connection.prepare(AssertSqlSafe(sql.to_owned()).into_sql_str()).await?;
    // The driver would otherwise remember these columns through a migration.
    connection.clear_cached_statements().await?;
    let form = |type_name: &str| {
        if type_name.contains("INT") || type_name == "DECIMAL" { KeyForm::Integer } else { KeyForm::Text }
    };
    let column = |it: &MySqlColumn| Column {
        name: it.name().to_owned(),
        form: form(it.type_info().name()),
        is_padded: false,
    };
    Ok(statement.columns().iter().map(column).collect())
}
