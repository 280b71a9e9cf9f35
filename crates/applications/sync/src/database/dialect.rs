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
    /// SQLite's columns have no fixed type, so a key may be stored as a number, as text or as bytes.
    Any,
}

impl Dialect {
    pub(crate) fn create_marks(self, table: &str) -> String {
        let columns = match self {
            Self::Postgres => "id bigserial PRIMARY KEY, changed text",
            Self::MySql => "id bigint AUTO_INCREMENT PRIMARY KEY, changed varbinary(1200)",
            Self::Sqlite => "id integer PRIMARY KEY AUTOINCREMENT, changed text",
        };
        format!("CREATE TABLE IF NOT EXISTS {table} ({columns})")
    }

    /// Quotes the name of a column, a table or a role.
    pub(crate) fn quoted(self, name: &str) -> String {
        let quote = if self == Self::MySql { "`" } else { "\"" };
        format!("{quote}{}{quote}", name.replace(quote, &quote.repeat(2)))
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
            KeyForm::Any => {
                integer.into_iter().chain([self.text(key), format!("X'{}'", hex::encode(key))]).collect()
            }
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
        assert_eq!(Dialect::Sqlite.key(KeyForm::Any, "7"), ["7", "'7'", "X'37'"]);
    }

    #[test]
    fn text_stays_text() {
        assert_eq!(Dialect::Postgres.text(r"a\'; --"), r"E'a\\''; --'");
        assert_eq!(Dialect::Sqlite.text(r"a\'; --"), r"'a\''; --'");
        assert_eq!(Dialect::MySql.text("a'"), "_utf8mb4 X'6127'");
    }
}
