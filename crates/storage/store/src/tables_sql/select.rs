//! Statements that read rows: a page of the readable generation, a page of any generation, and all rows.

use super::{Dialect, Param, Sql, column_list, generation_table, quoted};
use crate::{
    StoreError,
    tables::{Filter, Query, TABLE_ROWS_MAX},
};
use charter_tables::{Column, Row, TableSpec, Value};
use std::fmt::Write as _;

/// Reads the number of the [readable](crate::Generation::readable) generation. The parameters are the projection's name
/// and the version of its tables.
pub fn readable_generation(dialect: Dialect) -> String {
    let schema = dialect.schema();
    let mark = parameter_mark(dialect);
    format!(
        "SELECT g.number FROM {schema}generations AS g WHERE g.projection = {mark}1 AND g.version = {mark}2 AND {} \
         ORDER BY g.at_offset DESC, g.number DESC LIMIT 1",
        may_be_read(dialect)
    )
}

/// The condition that the generation `g` is active, or is indexed and has a later version than the active generation.
fn may_be_read(dialect: Dialect) -> String {
    let schema = dialect.schema();
    format!(
        "EXISTS (SELECT 1 FROM {schema}projections AS p JOIN {schema}generations AS a \
         ON a.projection = p.projection AND a.number = p.active WHERE p.projection = g.projection \
         AND (a.number = g.number OR (g.\"indexed\" AND g.version > a.version)))"
    )
}

const fn parameter_mark(dialect: Dialect) -> char {
    match dialect {
        Dialect::Sqlite => '?',
        Dialect::Postgres => '$',
    }
}

/// Reads a page of a generation's rows and the generation itself in one statement, so that both are from one state. It
/// returns the generation's `log_id`, `at_offset` and `hash`, then the table's columns. No row means that the
/// generation is not readable. One row with a null key means that no table row matches.
///
/// # Errors
/// [`StoreError::Refused`] for a table or column that does not exist, or a value of another kind.
pub fn list_rows(dialect: Dialect, query: &Query, number: u32) -> Result<Sql, StoreError> {
    let table = query.check()?;
    let mut select = Select::new(dialect, table);
    let schema = dialect.schema();
    select.text =
        format!("SELECT g.log_id, g.at_offset, g.hash, t.* FROM {schema}generations AS g LEFT JOIN (");
    let _ = write!(
        select.text,
        "SELECT {} FROM {schema}{} WHERE ",
        column_list(table.columns),
        quoted(&generation_table(table, number))
    );
    for filter in &query.filters {
        select.filter(filter)?;
        select.text.push_str(" AND ");
    }
    match &query.after {
        None => select.text.push_str("TRUE"),
        Some(after) => select.after(query.descending, after),
    }
    let order = order(table, query.descending);
    let limit = query.page_rows();
    let _ = write!(select.text, " ORDER BY {order} LIMIT {limit}) AS t ON TRUE WHERE g.projection = ");
    select.value(Value::text(query.spec.name));
    let _ = write!(select.text, " AND g.number = {number} AND {} ORDER BY {order}", may_be_read(dialect));
    Ok(select.finish())
}

/// Reads a page of all rows of a generation's table, ordered by key, after a key.
///
/// # Errors
/// [`StoreError::Refused`] if `after` is not a key of the table.
pub fn scan_rows(
    dialect: Dialect,
    table: &'static TableSpec,
    number: u32,
    after: Option<&Row>,
    limit: usize,
) -> Result<Sql, StoreError> {
    let mut select = Select::new(dialect, table);
    select.text = all_rows(dialect, table, number);
    if let Some(after) = after {
        if let Some(why) = table.key_misfit(after) {
            return Err(StoreError::Refused(format!("a key that is none of `{}`: {why}", table.name)));
        }
        select.text.push_str(" WHERE ");
        select.after(false, after);
    }
    let key = column_list(table.key_columns());
    let limit = limit.min(TABLE_ROWS_MAX);
    let _ = write!(select.text, " ORDER BY {key} LIMIT {limit}");
    Ok(select.finish())
}

/// Reads all rows of a generation's table, in any order.
pub fn all_rows(dialect: Dialect, table: &TableSpec, number: u32) -> String {
    format!(
        "SELECT {} FROM {}{}",
        column_list(table.columns),
        dialect.schema(),
        quoted(&generation_table(table, number))
    )
}

/// Sorts by the key.
fn order(table: &TableSpec, descending: bool) -> String {
    let direction = if descending { "DESC NULLS LAST" } else { "ASC NULLS FIRST" };
    let of = |column: &Column| format!("{} {direction}", quoted(column.name));
    table.key_columns().iter().map(of).collect::<Vec<_>>().join(", ")
}

/// A statement under construction.
struct Select {
    dialect: Dialect,
    table: &'static TableSpec,
    text: String,
    values: Vec<Param>,
}

impl Select {
    fn new(dialect: Dialect, table: &'static TableSpec) -> Self {
        Self { dialect, table, text: String::new(), values: Vec::new() }
    }

    fn finish(self) -> Sql {
        Sql { text: self.text, values: self.values }
    }

    fn column(&self, name: &str) -> Result<&'static Column, StoreError> {
        let found = self.table.columns.iter().find(|column| column.name == name);
        found.ok_or_else(|| StoreError::Refused(format!("`{}` has no column `{name}`", self.table.name)))
    }

    fn push_param(&mut self, param: Param) {
        self.values.push(param);
        let mark = parameter_mark(self.dialect);
        let _ = write!(self.text, "{mark}{}", self.values.len());
    }

    fn value(&mut self, value: Value) {
        self.push_param(Param::Value(value));
    }

    fn filter(&mut self, filter: &Filter) -> Result<(), StoreError> {
        match filter {
            Filter::Is(name, Value::Null) => {
                let column = self.column(name)?;
                let _ = write!(self.text, "{} IS NULL", quoted(column.name));
                Ok(())
            }
            Filter::Is(name, value) => self.compare(name, "=", value),
            Filter::AtLeast(name, value) => self.compare(name, ">=", value),
            Filter::Below(name, value) => self.compare(name, "<", value),
            Filter::Contains(names, text) => self.contains(names, text),
            Filter::OneOf(name, ids) => {
                let column = self.column(name)?;
                self.values.push(Param::Ids(ids.clone()));
                let name = quoted(column.name);
                let at = self.values.len();
                // Not `= ANY`: older versions of PostgreSQL search such an array linearly for each row.
                let _ = match self.dialect {
                    Dialect::Postgres => write!(self.text, "{name} IN (SELECT unnest(${at}::uuid[]))"),
                    Dialect::Sqlite => write!(
                        self.text,
                        "{name} IN (WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 16 FROM n \
                         WHERE i + 16 < length(?{at})) SELECT substr(?{at}, i, 16) FROM n)"
                    ),
                };
                Ok(())
            }
        }
    }

    fn compare(&mut self, name: &str, operator: &str, value: &Value) -> Result<(), StoreError> {
        let column = self.column(name)?;
        let _ = write!(self.text, "{} {operator} ", quoted(column.name));
        self.value(plain(value));
        Ok(())
    }

    fn contains(&mut self, names: &[&str], text: &str) -> Result<(), StoreError> {
        let find = match self.dialect {
            Dialect::Sqlite => "instr",
            Dialect::Postgres => "strpos",
        };
        let mut before = "(";
        for name in names {
            let column = self.column(name)?;
            let _ = write!(self.text, "{before}{find}({}, ", quoted(column.name));
            self.value(Value::text(text));
            self.text.push_str(") > 0");
            before = " OR ";
        }
        self.text.push(')');
        Ok(())
    }

    /// Adds the condition that a row comes after a key.
    fn after(&mut self, descending: bool, key: &[Value]) {
        let than = if descending { "<" } else { ">" };
        let _ = write!(self.text, "({}) {than} (", column_list(self.table.key_columns()));
        for (at, value) in key.iter().enumerate() {
            if at > 0 {
                self.text.push_str(", ");
            }
            self.value(plain(value));
        }
        self.text.push(')');
    }
}

/// Converts a value to the form that databases accept.
fn plain(value: &Value) -> Value {
    match value {
        Value::Text(text) => Value::text(text),
        other => other.clone(),
    }
}
