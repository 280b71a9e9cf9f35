//! The databases and the kinds of column for which a filter has a condition.

/// The database that runs a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dialect {
    /// PostgreSQL, whose parameters are written like `$1`.
    Postgres,
    /// SQLite, whose parameters are written like `?1`.
    Sqlite,
    /// MySQL or MariaDB, which need [`Filter::to_positional_sql`].
    MySql,
}

/// A column with ids. Its name, such as `tasks.id`, is put into the SQL as it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Column {
    /// A column of text.
    Text(&'static str),
    /// A column of integers, which may be unsigned, or of decimals without a fraction.
    Integer(&'static str),
    /// A column of UUIDs. In SQLite and MySQL, it holds them as text, with or without hyphens.
    Uuid(&'static str),
}

impl Column {
    pub(super) const fn name(self) -> &'static str {
        let (Self::Text(name) | Self::Integer(name) | Self::Uuid(name)) = self;
        name
    }
}
