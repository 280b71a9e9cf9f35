//! Generates the SQL text for projection tables from their specs, for both databases, so that a new table needs no
//! change in a store. Identifiers come only from specs and numbers; every value is a parameter.
//!
//! Owns how tables, indexes and views are named and created, and how rows are written, deleted and read. Must not know
//! connections, nor what a row means.

mod select;
mod write;

pub use select::{all_rows, list_rows, readable_generation, scan_rows};
pub use write::{copy_rows, delete_rows, put_rows};

use charter_tables::{Column, Kind, Spec, TableSpec, Value};
use std::fmt::Write as _;
use uuid::Uuid;

/// The SQL dialect of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// SQLite: STRICT tables and parameters in order.
    Sqlite,
    /// PostgreSQL: the schema `tables` and numbered parameters.
    Postgres,
}

/// A statement with its values, in the order of its parameters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sql {
    pub text: String,
    /// The values of the parameters.
    pub values: Vec<Param>,
}

/// The value of one parameter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Param {
    /// A single value; never null.
    Value(Value),
    /// A list of ids: an array in PostgreSQL, their concatenated bytes in SQLite.
    Ids(Vec<Uuid>),
}

/// Names that no projection's table may have, because the bookkeeping tables have them.
pub const RESERVED_NAMES: [&str; 4] = ["layout", "projections", "generations", "operations"];

impl Dialect {
    /// The prefix of the names of tables and views.
    pub(crate) const fn schema(self) -> &'static str {
        match self {
            Self::Sqlite => "",
            Self::Postgres => "tables.",
        }
    }

    /// The SQL type of a column of this kind.
    pub const fn column_type(self, kind: Kind) -> &'static str {
        match (self, kind) {
            (Self::Sqlite, Kind::Uuid | Kind::Bytes) => "BLOB",
            (Self::Sqlite, Kind::Text) => "TEXT",
            (Self::Sqlite, Kind::Int | Kind::Bool) => "INTEGER",
            (Self::Postgres, Kind::Uuid) => "uuid",
            // Texts are compared byte by byte, whatever the locale of the database.
            (Self::Postgres, Kind::Text) => "text COLLATE \"C\"",
            (Self::Postgres, Kind::Int) => "bigint",
            (Self::Postgres, Kind::Bool) => "boolean",
            (Self::Postgres, Kind::Bytes) => "bytea",
        }
    }

    /// The element type of an array with a column's values.
    const fn array_element_type(self, kind: Kind) -> &'static str {
        match kind {
            Kind::Text => "text",
            _ => self.column_type(kind),
        }
    }
}

/// The name of a generation's table, without its schema.
pub fn generation_table(table: &TableSpec, number: u32) -> String {
    format!("{}_g{number}", table.name)
}

/// The names of a generation's tables as one text. It is stored so that the tables can be dropped without their spec.
pub fn table_names(spec: &Spec) -> String {
    spec.tables.iter().map(|table| table.name).collect::<Vec<_>>().join(",")
}

/// Parses the text of [`table_names`]. Names that Charter would not use are left out, because a name becomes part of a
/// statement's text.
pub fn parse_table_names(names: &str) -> impl Iterator<Item = &str> {
    let is_valid = |name: &&str| !name.is_empty() && name.chars().all(|c| c == '_' || c.is_ascii_lowercase());
    names.split(',').filter(is_valid)
}

/// Creates a generation's table without secondary indexes.
pub fn create_table(dialect: Dialect, table: &TableSpec, number: u32) -> String {
    let mut text = format!("CREATE TABLE {}{} (", dialect.schema(), quoted(&generation_table(table, number)));
    for column in table.columns {
        let empty = if column.optional { "" } else { " NOT NULL" };
        let _ = write!(text, "{} {}{empty}, ", quoted(column.name), dialect.column_type(column.kind));
    }
    let _ = write!(text, "PRIMARY KEY ({}))", column_list(table.key_columns()));
    if dialect == Dialect::Sqlite {
        // An integer key is SQLite's row number. With any other key, the table is ordered by the key itself.
        let by_number = matches!(table.key_columns(), [only] if only.kind == Kind::Int);
        text.push_str(if by_number { " STRICT" } else { " STRICT, WITHOUT ROWID" });
    }
    text
}

/// Creates the secondary indexes of a generation's table. PostgreSQL stores a repeated value only once, unless the
/// index ends with a unique column. So an index has the key only if its spec lists the key.
pub fn create_indexes(dialect: Dialect, table: &TableSpec, number: u32) -> Vec<String> {
    let of = generation_table(table, number);
    let index = |(at, columns): (usize, &&[&str])| {
        let all: Vec<_> = match dialect {
            // SQLite appends the key by itself, and would store a row number twice.
            Dialect::Sqlite => {
                let columns = match (columns.split_last(), table.key_columns()) {
                    (Some((last, first @ [_, ..])), [key]) if *last == key.name => first,
                    _ => *columns,
                };
                columns.iter().map(|name| quoted(name)).collect()
            }
            Dialect::Postgres => columns.iter().map(|name| format!("{} NULLS FIRST", quoted(name))).collect(),
        };
        let name = quoted(&format!("{of}_x{}", at + 1));
        let first = table.columns.iter().find(|column| columns.first() == Some(&column.name));
        let condition = match first.filter(|column| column.sparse) {
            Some(column) => format!(" WHERE {} IS NOT NULL", quoted(column.name)),
            None => String::new(),
        };
        let table = quoted(&of);
        let schema = dialect.schema();
        format!("CREATE INDEX IF NOT EXISTS {name} ON {schema}{table} ({}){condition}", all.join(", "))
    };
    table.indexes.iter().enumerate().map(index).collect()
}

/// Updates the statistics of a generation's table, from which PostgreSQL chooses its query plans.
pub fn analyze(table: &TableSpec, number: u32) -> String {
    format!("ANALYZE {}{}", Dialect::Postgres.schema(), quoted(&generation_table(table, number)))
}

/// Creates the view for reading a table with SQL. In PostgreSQL, a view with the same columns is replaced and keeps the
/// privileges granted on it. In SQLite, the old view has to be dropped first.
pub fn create_view(dialect: Dialect, table: &TableSpec, number: u32) -> String {
    let schema = dialect.schema();
    let name = quoted(table.name);
    let columns = column_list(table.columns);
    let of = quoted(&generation_table(table, number));
    match dialect {
        Dialect::Postgres => {
            format!("CREATE OR REPLACE VIEW {schema}{name} AS SELECT {columns} FROM {schema}{of}")
        }
        Dialect::Sqlite => {
            // SQLite stores the text unchanged, so `.schema` shows these comments.
            let mut text = format!("CREATE VIEW {name} AS\n-- {}\nSELECT\n", table.about);
            let last = table.columns.len().saturating_sub(1);
            for (at, column) in table.columns.iter().enumerate() {
                let comma = if at == last { "" } else { "," };
                let _ = writeln!(text, "  {}{comma} -- {}", quoted(column.name), column.about);
            }
            let _ = write!(text, "FROM {of}");
            text
        }
    }
}

/// Comments on the view and its columns, for PostgreSQL, which stores them separately.
pub fn comments(table: &TableSpec) -> Vec<String> {
    let literal = |text: &str| format!("'{}'", text.replace('\'', "''"));
    let schema = Dialect::Postgres.schema();
    let name = quoted(table.name);
    let view = format!("COMMENT ON VIEW {schema}{name} IS {}", literal(table.about));
    let column = |column: &Column| {
        let about = literal(column.about);
        format!("COMMENT ON COLUMN {schema}{name}.{} IS {about}", quoted(column.name))
    };
    std::iter::once(view).chain(table.columns.iter().map(column)).collect()
}

/// Drops a view by the name of its table.
pub fn drop_view(dialect: Dialect, name: &str) -> String {
    format!("DROP VIEW IF EXISTS {}{}", dialect.schema(), quoted(name))
}

/// Drops a generation's table by its name.
pub fn drop_table(dialect: Dialect, name: &str, number: u32) -> String {
    format!("DROP TABLE IF EXISTS {}{}", dialect.schema(), quoted(&format!("{name}_g{number}")))
}

fn quoted(name: &str) -> String {
    format!("\"{name}\"")
}

fn column_list(columns: &[Column]) -> String {
    columns.iter().map(|column| quoted(column.name)).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
