//! The SQL that differs between the databases.

use uuid::Uuid;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    Postgres,
    MySql,
    Sqlite,
}

/// Which keys a column can have. A key is compared in the column's own type, so that the database uses its index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeyForm {
    Integer,
    Uuid,
    Text,
    /// SQLite's columns have no fixed type.
    TextOrInteger,
}

impl Dialect {
    /// Returns the statements that prepare each connection.
    pub(super) const fn settings(self) -> &'static [&'static str] {
        match self {
            // Without row security, a query fails where a policy would hide rows. Hidden rows would count as deleted.
            Self::Postgres => &["SET row_security = off; SET TIME ZONE 'UTC'; SET DateStyle = ISO"],
            Self::MySql => &["SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"],
            Self::Sqlite => &[],
        }
    }

    /// Returns the statement that begins a transaction in which all queries see the same commits.
    pub(crate) const fn begin_snapshot(self) -> &'static str {
        match self {
            Self::Postgres => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY",
            Self::MySql => "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY",
            Self::Sqlite => "BEGIN",
        }
    }

    pub(crate) const fn create_marks(self) -> &'static str {
        match self {
            Self::Postgres => {
                "CREATE TABLE IF NOT EXISTS charter_marks (id bigserial PRIMARY KEY, changed text)"
            }
            Self::MySql => {
                "CREATE TABLE IF NOT EXISTS charter_marks (id bigint AUTO_INCREMENT PRIMARY KEY, changed varbinary(1200))"
            }
            Self::Sqlite => {
                "CREATE TABLE IF NOT EXISTS charter_marks (id integer PRIMARY KEY AUTOINCREMENT, changed text)"
            }
        }
    }

    /// Quotes the name of a column, which consists of letters and `_`.
    pub(crate) fn column(self, name: &str) -> String {
        if self == Self::MySql { format!("`{name}`") } else { format!("\"{name}\"") }
    }

    /// Writes a text so that no setting of the database changes its meaning.
    pub(crate) fn text(self, text: &str) -> String {
        match self {
            Self::Postgres => {
                format!("E'{}'", text.replace('\\', "\\\\").replace('\'', "''").replace('\0', ""))
            }
            Self::MySql => format!("_utf8mb4 X'{}'", hex::encode(text)),
            Self::Sqlite => format!("'{}'", text.replace('\'', "''").replace('\0', "")),
        }
    }

    /// Returns the values that stand for a key in a column. The list is empty if the column can't have the key.
    pub(crate) fn key(self, form: KeyForm, key: &str) -> Vec<String> {
        let integer = key.parse::<i128>().ok().map(|number| number.to_string()).filter(|text| text == key);
        match form {
            KeyForm::Integer => integer.into_iter().collect(),
            KeyForm::Uuid if !Uuid::try_parse(key).is_ok_and(|uuid| uuid.to_string() == key) => Vec::new(),
            KeyForm::Uuid | KeyForm::Text => vec![self.text(key)],
            KeyForm::TextOrInteger => integer.into_iter().chain([self.text(key)]).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_that_a_column_cannot_have_is_left_out() {
        assert_eq!(Dialect::Postgres.key(KeyForm::Integer, "-7"), ["-7"]);
        for key in ["acme", "07", "+7", "7 OR true", ""] {
            assert!(Dialect::Postgres.key(KeyForm::Integer, key).is_empty(), "{key}");
            assert!(Dialect::Postgres.key(KeyForm::Uuid, key).is_empty(), "{key}");
        }
        assert_eq!(Dialect::Sqlite.key(KeyForm::TextOrInteger, "7"), ["7", "'7'"]);
    }

    #[test]
    fn text_stays_text() {
        assert_eq!(Dialect::Postgres.text(r"a\'; --"), r"E'a\\''; --'");
        assert_eq!(Dialect::Sqlite.text(r"a\'; --"), r"'a\''; --'");
        assert_eq!(Dialect::MySql.text("a'"), "_utf8mb4 X'6127'");
    }
}
