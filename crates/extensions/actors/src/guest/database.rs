//! An actor's SQLite database. It is in memory, and can reach no file.

use crate::{
    bindings::storage::{Rows, Value},
    image::{DATABASE_BYTES_MAX, Image, PAGE_BYTES},
};
use anyhow::{Result, ensure};
use rusqlite::{
    Connection, MAIN_DB,
    config::DbConfig,
    hooks::{AuthAction, AuthContext, Authorization},
    limits::Limit,
    params_from_iter,
    types::{Value as SqlValue, ValueRef},
};
use std::time::Instant;

const VALUE_BYTES_MAX: i32 = 8 << 20;
const COLUMNS_MAX: i32 = 100;
const STATEMENT_BYTES_MAX: i32 = 100_000;
const PATTERN_BYTES_MAX: i32 = 500;
const RESULT_BYTES_MAX: usize = 32 << 20;
const STEPS_BETWEEN_DEADLINE_CHECKS: i32 = 1_000;
const ALLOWED_PRAGMAS: [&str; 3] = ["user_version", "table_info", "foreign_keys"];
/// SQLite is C code outside the sandbox, so an actor reaches no more of its extensions than the manual promises.
const ALLOWED_MODULES: [&str; 2] = ["fts5", "fts5vocab"];
/// The tables of the other extensions that exist without `CREATE VIRTUAL TABLE`, and their functions.
const REFUSED_TABLES: [&str; 3] = ["dbstat", "fts3tokenize", "fts4aux"];
const REFUSED_FUNCTIONS: [&str; 4] = ["fts3_tokenizer", "rtreecheck", "rtreedepth", "rtreenode"];

pub(super) struct Database {
    connection: Connection,
    may_have_changed: bool,
}

impl Database {
    pub(super) fn open(image: &Image) -> Result<Self> {
        let mut connection = Connection::open_in_memory()?;
        let mut bytes = image.to_bytes();
        if bytes.is_empty() {
            // This writes the first page.
            connection.execute_batch(&format!("PRAGMA page_size = {PAGE_BYTES}; PRAGMA user_version = 0"))?;
            bytes = connection.serialize(MAIN_DB)?.to_vec();
        }
        connection.deserialize_read_exact(MAIN_DB, bytes.as_slice(), bytes.len(), false)?;
        connection.pragma_update(None, "max_page_count", u32::try_from(DATABASE_BYTES_MAX / PAGE_BYTES)?)?;
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
        connection.set_limit(Limit::SQLITE_LIMIT_ATTACHED, 0)?;
        connection.set_limit(Limit::SQLITE_LIMIT_LENGTH, VALUE_BYTES_MAX)?;
        connection.set_limit(Limit::SQLITE_LIMIT_COLUMN, COLUMNS_MAX)?;
        connection.set_limit(Limit::SQLITE_LIMIT_SQL_LENGTH, STATEMENT_BYTES_MAX)?;
        connection.set_limit(Limit::SQLITE_LIMIT_LIKE_PATTERN_LENGTH, PATTERN_BYTES_MAX)?;
        connection.authorizer(Some(authorize))?;
        Ok(Self { connection, may_have_changed: false })
    }

    pub(super) fn set_deadline(&mut self, deadline: Instant) -> Result<()> {
        let is_late = move || Instant::now() > deadline;
        Ok(self.connection.progress_handler(STEPS_BETWEEN_DEADLINE_CHECKS, Some(is_late))?)
    }

    /// Runs a statement to its end. Returns its rows, and how many it changed.
    pub(super) fn run(&mut self, sql: &str, parameters: Vec<Value>) -> Result<(Rows, u64)> {
        let mut statement = self.connection.prepare_cached(sql)?;
        self.may_have_changed |= !statement.readonly();
        let changes_before = self.connection.total_changes();
        let mut rows = Vec::new();
        let mut bytes = 0;
        let mut found = statement.query(params_from_iter(parameters.into_iter().map(to_sql)))?;
        while let Some(row) = found.next()? {
            let mut values = Vec::new();
            for column in 0..row.as_ref().column_count() {
                let value = row.get_ref(column)?;
                bytes += size_of::<Value>() + value.as_bytes().map_or(0, <[u8]>::len);
                ensure!(bytes <= RESULT_BYTES_MAX, "the result has more than 32 MiB");
                values.push(from_sql(value));
            }
            rows.push(values);
        }
        drop(found);
        let columns = statement.column_names().map(str::to_owned).collect();
        // `changes` keeps the count of an earlier statement if this one is no INSERT, UPDATE or DELETE.
        let changes =
            if self.connection.total_changes() == changes_before { 0 } else { self.connection.changes() };
        Ok((Rows { columns, rows }, changes))
    }

    /// Returns the new image, if the database differs from this one.
    pub(super) fn changes_since(&mut self, before: &Image) -> Result<Option<Image>> {
        ensure!(self.connection.is_autocommit(), "a savepoint was not released");
        if !std::mem::take(&mut self.may_have_changed) {
            return Ok(None);
        }
        Ok(before.updated_to(&self.connection.serialize(MAIN_DB)?))
    }
}

/// Temporary objects would vanish when the actor sleeps, and an event is a transaction already.
fn authorize(context: AuthContext<'_>) -> Authorization {
    let is_allowed = match context.action {
        AuthAction::Pragma { pragma_name, .. } => {
            // Full-text search reads `data_version` by itself.
            is_among(pragma_name, &ALLOWED_PRAGMAS) || is_among(pragma_name, &["data_version"])
        }
        AuthAction::CreateVtable { module_name, .. } => is_among(module_name, &ALLOWED_MODULES),
        AuthAction::Read { table_name, .. } => !is_among(table_name, &REFUSED_TABLES),
        AuthAction::Function { function_name } => !is_among(function_name, &REFUSED_FUNCTIONS),
        AuthAction::Attach { .. } | AuthAction::Transaction { .. } | AuthAction::Unknown { .. } => false,
        AuthAction::Insert { .. } => context.database_name != Some("temp"),
        _ => true,
    };
    if is_allowed { Authorization::Allow } else { Authorization::Deny }
}

fn is_among(name: &str, names: &[&str]) -> bool {
    names.iter().any(|other| other.eq_ignore_ascii_case(name))
}

fn to_sql(value: Value) -> SqlValue {
    match value {
        Value::Null => SqlValue::Null,
        Value::Integer(number) => SqlValue::Integer(number),
        Value::Real(number) => SqlValue::Real(number),
        Value::Text(text) => SqlValue::Text(text),
        Value::Blob(bytes) => SqlValue::Blob(bytes),
    }
}

fn from_sql(value: ValueRef<'_>) -> Value {
    match value {
        ValueRef::Null => Value::Null,
        ValueRef::Integer(number) => Value::Integer(number),
        ValueRef::Real(number) => Value::Real(number),
        ValueRef::Text(bytes) => Value::Text(String::from_utf8_lossy(bytes).into_owned()),
        ValueRef::Blob(bytes) => Value::Blob(bytes.to_vec()),
    }
}
