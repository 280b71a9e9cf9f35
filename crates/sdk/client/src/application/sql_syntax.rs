//! The SQL of a condition that differs between the databases.

use super::sql_columns::{Column, Dialect};

pub(super) const WRONG_KEY: &str = "a key column of a Charter filter does not have its stated type";
pub(super) const WRONG_FLAG: &str = "the private column of a Charter filter is not a boolean";

/// With this mode, MySQL returns a column of the type `char(n)` with spaces at its end.
pub(super) const MYSQL_PADS: &str = "FIND_IN_SET('PAD_CHAR_TO_FULL_LENGTH', @@sql_mode) > 0";

/// Returns a column in the form in which it equals only the id that Charter has for it, whatever its collation.
pub(super) fn exact_form(column: Column, dialect: Dialect) -> String {
    match (dialect, column) {
        // The collation also makes PostgreSQL refuse a column of another type that is stated to be text.
        (Dialect::Postgres, Column::Text(name)) => format!(r#"CAST({name} COLLATE "C" AS text)"#),
        (Dialect::Postgres, Column::Integer(name)) => format!("CAST({name} AS text)"),
        (Dialect::Postgres, Column::Uuid(name)) => format!("CAST({name} AS uuid)"),
        // The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
        (Dialect::Sqlite, Column::Text(name)) => format!("+{name} COLLATE BINARY"),
        (Dialect::Sqlite, Column::Integer(name)) => format!("+{name}"),
        (Dialect::Sqlite, Column::Uuid(name)) => format!("+{name} COLLATE NOCASE"),
        (Dialect::MySql, Column::Text(name)) => format!("CAST({} AS BINARY)", mysql_text(name)),
        // Only a number takes on this rare character set, so MySQL refuses the collation for a column of text or bytes.
        (Dialect::MySql, Column::Integer(name)) => {
            format!("CAST(CONCAT({name}, _geostd8'') COLLATE geostd8_bin AS BINARY)")
        }
        (Dialect::MySql, Column::Uuid(name)) => {
            format!("CAST(LOWER(REPLACE({}, '-', '')) AS BINARY)", mysql_text(name))
        }
    }
}

/// A column of bytes would make the result bytes too, for which MySQL refuses the collation.
fn mysql_text(name: &str) -> String {
    format!("CONCAT({name}, CONVERT('' USING utf8mb4)) COLLATE utf8mb4_bin")
}

/// Returns what is true for a value that does not have the stated type, in a column that the database does not refuse.
pub(super) fn wrong_key(column: Column, dialect: Dialect) -> Option<String> {
    Some(match (dialect, column) {
        (Dialect::Postgres, Column::Text(_) | Column::Uuid(_)) => return None,
        (Dialect::Postgres, Column::Integer(name)) => format!("scale({name}) > 0"),
        (Dialect::Sqlite, Column::Text(name)) => format!("typeof({name}) NOT IN ('text', 'null')"),
        (Dialect::Sqlite, Column::Integer(name)) => format!("typeof({name}) NOT IN ('integer', 'null')"),
        (Dialect::Sqlite, Column::Uuid(name)) => {
            format!("typeof({name}) NOT IN ('text', 'null') OR length(replace({name}, '-', '')) <> 32")
        }
        (Dialect::MySql, Column::Text(name)) => {
            format!("CHARSET({name}) = 'binary' OR {MYSQL_PADS} AND ASCII(RIGHT({name}, 1)) = 32")
        }
        (Dialect::MySql, Column::Integer(name)) => {
            format!("CAST({name} AS BINARY) <> CAST(CAST({name} AS DECIMAL(65)) AS BINARY)")
        }
        (Dialect::MySql, Column::Uuid(name)) => format!("CHAR_LENGTH(REPLACE({name}, '-', '')) <> 32"),
    })
}

/// Returns the same for the column that marks private rows. PostgreSQL itself refuses any other type than `boolean`.
pub(super) fn wrong_flag(name: &str, dialect: Dialect) -> Option<String> {
    match dialect {
        Dialect::Postgres => None,
        Dialect::Sqlite => Some(format!("+{name} NOT IN (0, 1)")),
        Dialect::MySql => Some(format!("HEX({name}) NOT IN ('0', '1')")),
    }
}

/// SQLite sorts numbers before texts, and texts before bytes. So an index finds the values of the other types.
pub(super) fn sqlite_other_types(column: Column) -> String {
    match column {
        Column::Integer(name) => format!("likelihood({name} >= '', 0.000001)"),
        Column::Text(name) | Column::Uuid(name) => {
            format!("likelihood({name} < '', 0.000001) OR likelihood({name} >= x'', 0.000001)")
        }
    }
}

/// Returns SQL that fails the query if `fault` is true, and is false otherwise.
///
/// SQL has no expression for that, so this provokes an error that quotes the message: a text that is no number, a text
/// that is no path, or a sum that is too large.
pub(super) fn refusal(fault: &str, message: &str, dialect: Dialect) -> String {
    match dialect {
        Dialect::Postgres => format!("CAST(CASE WHEN {fault} THEN '{message}' END AS integer) IS NOT NULL"),
        Dialect::Sqlite => format!("json_extract('[]', CASE WHEN {fault} THEN '{message}' END) IS NOT NULL"),
        Dialect::MySql => format!("LENGTH('{message}') * CASE WHEN {fault} THEN 1 END + ~0 IS NOT NULL"),
    }
}

/// Returns the subquery with the ids of a list. On PostgreSQL, `ids` is an array.
pub(super) fn rows(ids: &str, dialect: Dialect) -> String {
    match dialect {
        // The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
        Dialect::Postgres => format!("(SELECT unnest((SELECT {ids})))"),
        Dialect::Sqlite => format!("(SELECT value FROM json_each({ids}))"),
        Dialect::MySql => {
            format!(
                "(SELECT k FROM JSON_TABLE({ids}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)"
            )
        }
    }
}

/// Every driver can bind a text. PostgreSQL splits it once, while it plans, but would parse an array in each row.
pub(super) fn postgres_array(lines: &str, element: &str) -> String {
    let texts = format!("string_to_array(CAST({lines} AS text), chr(10))");
    if element == "text" { texts } else { format!("CAST({texts} AS {element}[])") }
}
