//! Statements that write and delete rows. SQLite gets one row at a time; PostgreSQL gets one array for each column, so
//! that the text is the same for any number of rows.

use super::{Dialect, column_list, generation_table, quoted};
use charter_tables::{Column, TableSpec};
use std::fmt::Write as _;

/// Inserts rows, or replaces those with the same key. The parameters are the values of a row (SQLite), or an
/// array for each column (PostgreSQL).
pub fn put_rows(dialect: Dialect, table: &TableSpec, number: u32) -> String {
    let schema = dialect.schema();
    let of = quoted(&generation_table(table, number));
    let mut text = format!("INSERT INTO {schema}{of} ({}) ", column_list(table.columns));
    match dialect {
        Dialect::Sqlite => {
            let _ = write!(text, "VALUES {}", placeholders(table.columns));
        }
        Dialect::Postgres => {
            let _ = write!(text, "SELECT * FROM unnest({})", arrays(table.columns));
        }
    }
    let _ = write!(text, " ON CONFLICT ({}) DO ", column_list(table.key_columns()));
    let rest = table.columns.get(table.key..).unwrap_or_default();
    if rest.is_empty() {
        text.push_str("NOTHING");
        return text;
    }
    let set = |column: &Column| format!("{0} = excluded.{0}", quoted(column.name));
    let _ = write!(text, "UPDATE SET {}", rest.iter().map(set).collect::<Vec<_>>().join(", "));
    text
}

/// Inserts new rows into PostgreSQL, which follow in the binary format of `COPY`.
pub fn copy_rows(table: &TableSpec, number: u32) -> String {
    let schema = Dialect::Postgres.schema();
    let of = quoted(&generation_table(table, number));
    format!("COPY {schema}{of} ({}) FROM STDIN (FORMAT binary)", column_list(table.columns))
}

/// Deletes rows by their keys, which are passed like the rows of [`put_rows`].
pub fn delete_rows(dialect: Dialect, table: &TableSpec, number: u32) -> String {
    let schema = dialect.schema();
    let of = quoted(&generation_table(table, number));
    let columns = table.key_columns();
    match dialect {
        Dialect::Sqlite => {
            format!("DELETE FROM {of} WHERE ({}) = {}", column_list(columns), placeholders(columns))
        }
        Dialect::Postgres => {
            let same = |column: &Column| format!("t.{0} = k.{0}", quoted(column.name));
            let same = columns.iter().map(same).collect::<Vec<_>>().join(" AND ");
            let names = column_list(columns);
            format!(
                "DELETE FROM {schema}{of} AS t USING unnest({}) AS k ({names}) WHERE {same}",
                arrays(columns)
            )
        }
    }
}

fn placeholders(columns: &[Column]) -> String {
    format!("({})", vec!["?"; columns.len()].join(","))
}

fn arrays(columns: &[Column]) -> String {
    let array = |(column, at): (&Column, usize)| {
        format!("${at}::{}[]", Dialect::Postgres.array_element_type(column.kind))
    };
    columns.iter().zip(1..).map(array).collect::<Vec<_>>().join(", ")
}
