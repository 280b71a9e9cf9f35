//! Tables and rows, in a form that every database supports.

use uuid::Uuid;

/// The type of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Kind {
    /// An id: `uuid` in PostgreSQL, 16 bytes in SQLite.
    Uuid,
    /// Text without NUL, compared byte by byte.
    Text,
    /// A whole number. A time is stored as the microseconds since 1970 UTC.
    Int,
    /// True or false.
    Bool,
    /// Bytes.
    Bytes,
}

/// A column of a table.
#[derive(Debug, Clone, Copy)]
pub struct Column {
    /// The column's name: lower-case letters and underscores, and not a reserved word in any database.
    pub name: &'static str,
    /// The type of its values.
    pub kind: Kind,
    /// Whether it may be `NULL`.
    pub optional: bool,
    /// Whether an index that begins with it leaves out the rows in which it is `NULL`.
    pub sparse: bool,
    /// A description for users who read the table with SQL.
    pub about: &'static str,
}

impl Column {
    /// Returns a column that is never `NULL`.
    pub const fn new(name: &'static str, kind: Kind, about: &'static str) -> Self {
        Self { name, kind, optional: false, sparse: false, about }
    }

    /// Returns a column that may be `NULL`.
    pub const fn maybe(name: &'static str, kind: Kind, about: &'static str) -> Self {
        Self { name, kind, optional: true, sparse: false, about }
    }

    /// Returns a column that is `NULL` in many rows, which are not looked up or sorted by it.
    pub const fn sparse(name: &'static str, kind: Kind, about: &'static str) -> Self {
        Self { name, kind, optional: true, sparse: true, about }
    }
}

/// A table of a projection.
#[derive(Debug, Clone, Copy)]
pub struct TableSpec {
    /// The table's name, unique among the tables of all projections.
    pub name: &'static str,
    /// A description of a row, for users who read the table with SQL.
    pub about: &'static str,
    /// The table's columns.
    pub columns: &'static [Column],
    /// The number of leading columns that form the key. None of them may be `NULL`.
    pub key: usize,
    /// Further indexes, each as a list of column names.
    pub indexes: &'static [&'static [&'static str]],
}

impl TableSpec {
    /// Returns the index of a column.
    pub fn column(&self, name: &str) -> Option<usize> {
        self.columns.iter().position(|column| column.name == name)
    }

    /// Returns the columns of the key.
    pub fn key_columns(&self) -> &'static [Column] {
        self.columns.get(..self.key).unwrap_or(self.columns)
    }

    /// Returns why a row does not fit the table; `None` if it fits.
    pub fn misfit<'a>(&self, row: impl IntoIterator<Item: Into<ValueRef<'a>>>) -> Option<String> {
        misfit(self.columns, row)
    }

    /// Returns why a key does not fit the table; `None` if it fits.
    pub fn key_misfit<'a>(&self, key: impl IntoIterator<Item: Into<ValueRef<'a>>>) -> Option<String> {
        misfit(self.key_columns(), key)
    }
}

fn misfit<'a>(columns: &[Column], values: impl IntoIterator<Item: Into<ValueRef<'a>>>) -> Option<String> {
    let mut count = 0_usize;
    for value in values {
        if let Some(column) = columns.get(count) {
            let name = column.name;
            let value: ValueRef<'_> = value.into();
            match value {
                ValueRef::Null if !column.optional => return Some(format!("`{name}` is empty")),
                ValueRef::Text(text) if has_nul(text) => return Some(format!("`{name}` contains a NUL")),
                _ if !value.fits(column.kind) => return Some(format!("`{name}` has another type of value")),
                _ => {}
            }
        }
        count += 1;
    }
    (count != columns.len()).then(|| format!("{count} values for {} columns", columns.len()))
}

/// Has no early exit, so that the compiler compares many bytes at once.
#[inline]
fn has_nul(text: &str) -> bool {
    text.bytes().fold(false, |found, byte| found | (byte == 0))
}

/// The specification of a projection.
#[derive(Debug, Clone, Copy)]
pub struct Spec {
    /// The projection's name.
    pub name: &'static str,
    /// A description of what it is for.
    pub about: &'static str,
    /// The version of the tables. It is raised whenever a column, or what is written to a table, changes. The new
    /// version is then built beside the old one. Changed indexes take effect at the next rebuild.
    pub version: u32,
    /// The projection's tables.
    pub tables: &'static [TableSpec],
}

impl Spec {
    /// Returns a table and its index.
    pub fn table(&self, name: &str) -> Option<(usize, &'static TableSpec)> {
        self.tables.iter().enumerate().find(|(_, table)| table.name == name)
    }
}

/// The value of a column in a row. Values of one type order as in both databases, with `NULL` first.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// `NULL`.
    Null,
    /// An id.
    Uuid(Uuid),
    /// Text.
    Text(String),
    /// A whole number.
    Int(i64),
    /// True or false.
    Bool(bool),
    /// Bytes.
    Bytes(Vec<u8>),
}

impl Value {
    /// Returns text as a database accepts it: a NUL character becomes U+FFFD.
    pub fn text(text: impl AsRef<str>) -> Self {
        Self::owned_text(text.as_ref().to_owned())
    }

    /// As [`Value::text`], without a copy.
    pub(crate) fn owned_text(text: String) -> Self {
        Self::Text(if has_nul(&text) { text.replace('\0', "\u{FFFD}") } else { text })
    }

    /// Converts an optional value; `None` becomes `NULL`.
    pub fn maybe<T>(value: Option<T>, of: impl FnOnce(T) -> Self) -> Self {
        value.map_or(Self::Null, of)
    }

    /// Whether a column of this type can hold the value, except that `NULL` always fits.
    pub fn fits(&self, kind: Kind) -> bool {
        ValueRef::from(self).fits(kind)
    }
}

/// A borrowed [`Value`], with the same order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ValueRef<'a> {
    /// `NULL`.
    Null,
    /// An id.
    Uuid(Uuid),
    /// Text.
    Text(&'a str),
    /// A whole number.
    Int(i64),
    /// True or false.
    Bool(bool),
    /// Bytes.
    Bytes(&'a [u8]),
}

impl<'a> From<&'a Value> for ValueRef<'a> {
    #[inline]
    fn from(value: &'a Value) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::Uuid(id) => Self::Uuid(*id),
            Value::Text(text) => Self::Text(text),
            Value::Int(number) => Self::Int(*number),
            Value::Bool(truth) => Self::Bool(*truth),
            Value::Bytes(bytes) => Self::Bytes(bytes),
        }
    }
}

impl From<ValueRef<'_>> for Value {
    fn from(value: ValueRef<'_>) -> Self {
        match value {
            ValueRef::Null => Self::Null,
            ValueRef::Uuid(id) => Self::Uuid(id),
            ValueRef::Text(text) => Self::Text(text.to_owned()),
            ValueRef::Int(number) => Self::Int(number),
            ValueRef::Bool(truth) => Self::Bool(truth),
            ValueRef::Bytes(bytes) => Self::Bytes(bytes.to_vec()),
        }
    }
}

impl ValueRef<'_> {
    #[inline]
    const fn fits(self, kind: Kind) -> bool {
        matches!(
            (self, kind),
            (Self::Null, _)
                | (Self::Uuid(_), Kind::Uuid)
                | (Self::Text(_), Kind::Text)
                | (Self::Int(_), Kind::Int)
                | (Self::Bool(_), Kind::Bool)
                | (Self::Bytes(_), Kind::Bytes)
        )
    }
}

/// One value for each column of a table or a key.
pub type Row = Vec<Value>;
