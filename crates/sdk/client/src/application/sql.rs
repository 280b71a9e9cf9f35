//! Turns a filter into a condition in SQL, for any database driver.

use super::{error::Error, questions::Filter};
use charter_events::names::FOLDER;
use serde_json::Value;
use uuid::Uuid;

/// The database that runs a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dialect {
    /// PostgreSQL, whose parameters are written like `$1`.
    Postgres,
    /// SQLite, whose parameters are written like `?1`.
    Sqlite,
}

/// A column with ids. Its name, such as `tasks.id`, is put into the SQL as it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Column {
    /// A column of text.
    Text(&'static str),
    /// A column of integers with up to 64 bits.
    Integer(&'static str),
    /// A column of UUIDs. In SQLite, it must hold them as text in lower case.
    Uuid(&'static str),
}

impl Column {
    const fn name(self) -> &'static str {
        let (Self::Text(name) | Self::Integer(name) | Self::Uuid(name)) = self;
        name
    }

    /// Only the usual spelling counts. To Charter, `07` is another object than `7`, but a database would find row 7.
    fn can_hold(self, id: &str) -> bool {
        match self {
            Self::Text(_) => true,
            Self::Integer(_) => id.parse::<i64>().is_ok_and(|number| number.to_string() == id),
            Self::Uuid(_) => Uuid::try_parse(id).is_ok_and(|uuid| uuid.to_string() == id),
        }
    }
}

/// The columns of a table that say which object a row is, and where it lies.
#[derive(Debug, Clone)]
#[must_use]
pub struct Table {
    id: Column,
    parents: Vec<ParentColumn>,
}

#[derive(Debug, Clone)]
struct ParentColumn {
    parent_type: &'static str,
    column: Column,
}

impl Table {
    /// Describes a table without a column for a parent.
    pub const fn new(id: Column) -> Self {
        Self { id, parents: Vec::new() }
    }

    /// Adds the column for one type of parent. Add the nearest parent first: a row lies in the first parent that is not
    /// `NULL`. So a task with a project and an organisation gets only what its project allows.
    pub fn parent(mut self, parent_type: &'static str, column: Column) -> Self {
        self.parents.push(ParentColumn { parent_type, column });
        self
    }

    /// Returns the types for [`Charter::filter_by_parents`](super::Charter::filter_by_parents).
    pub fn parent_types(&self) -> Vec<&'static str> {
        self.parents.iter().map(|parent| parent.parent_type).collect()
    }
}

/// A condition for a `WHERE` clause. Its SQL contains no id.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Condition {
    /// The condition, in parentheses.
    pub sql: String,
    /// The text to bind to the condition's only parameter.
    pub parameter: String,
}

impl Filter {
    /// Returns the condition that selects the rows of a table. `parameter` is the number of its parameter, from 1.
    ///
    /// # Errors
    /// `invalid_argument` if the filter names a type of container that the table has no column for, or denies an id
    /// that the column can't hold. The same error is returned if the filter was requested without one of the table's
    /// types of parent. Any other id that its column can't hold is left out, because it selects no row.
    pub fn to_sql(&self, table: &Table, dialect: Dialect, parameter: usize) -> Result<Condition, Error> {
        self.require_columns(table)?;
        self.require_parent_types(table)?;
        self.require_denied_ids_to_fit(table.id)?;
        let mut lists = IdLists { dialect, parameter, lists: Vec::new() };
        let allowed = lists.contains(table.id, self.allow.iter());
        let denied = lists.contains(table.id, self.deny.iter());
        let mut in_parents = Vec::new();
        let mut without_nearer = String::new();
        for ParentColumn { parent_type, column } in &table.parents {
            let in_parent = lists.contains(*column, self.parents_of_type(parent_type).into_iter().flatten());
            // The condition is never NULL, because NULL would hide a row from the negation too.
            in_parents.push(format!("({without_nearer}{} IS NOT NULL AND {in_parent})", column.name()));
            without_nearer = format!("{without_nearer}{} IS NULL AND ", column.name());
        }
        in_parents.push(format!("({without_nearer}{})", self.top));
        let sql =
            format!("({} OR {allowed} OR (({}) AND NOT ({denied})))", self.all, in_parents.join(" OR "));
        Ok(Condition { sql, parameter: Value::Array(lists.lists).to_string() })
    }

    /// A denied id that matches no row may be another name for a private row, which the list would then show.
    fn require_denied_ids_to_fit(&self, column: Column) -> Result<(), Error> {
        let Some(id) = self.deny.iter().find(|id| !column.can_hold(id)) else { return Ok(()) };
        Err(Error::invalid_argument(format!(
            "the filter denies the id `{id}`, which `{}` can't hold, so the list could show a private row: register \
             the row under the id that the database prints, or delete the object if it is no row of this table",
            column.name()
        )))
    }

    /// The unregistered rows in a type of parent that was not requested would be missing from the list.
    fn require_parent_types(&self, table: &Table) -> Result<(), Error> {
        let Some(requested) = &self.parent_types else { return Ok(()) };
        match table.parent_types().into_iter().find(|name| !requested.iter().any(|known| known == name)) {
            Some(name) => Err(Error::invalid_argument(format!(
                "the filter leaves out parents of the type `{name}`: add the type to `parent_types`"
            ))),
            None => Ok(()),
        }
    }

    fn require_columns(&self, table: &Table) -> Result<(), Error> {
        let with_column = table.parent_types();
        let folders = (!self.parents.is_empty()).then_some(FOLDER);
        let mut named = self.container_parents.keys().map(String::as_str).chain(folders);
        match named.find(|name| !with_column.contains(name)) {
            Some(name) => Err(Error::invalid_argument(format!(
                "the filter names parents of the type `{name}`, and the table has no column for them"
            ))),
            None => Ok(()),
        }
    }
}

/// The lists of ids in a condition. They are sent as one JSON array, so no limit on parameters applies.
struct IdLists {
    dialect: Dialect,
    parameter: usize,
    lists: Vec<Value>,
}

impl IdLists {
    /// Adds a list of the ids that the column can hold, and returns the SQL that tests whether the list contains the
    /// column's value.
    fn contains<'a>(&mut self, column: Column, ids: impl Iterator<Item = &'a String>) -> String {
        let name = column.name();
        let ids: Vec<&str> = ids.map(String::as_str).filter(|id| column.can_hold(id)).collect();
        let index = self.lists.len();
        let parameter = self.parameter;
        self.lists.push(ids.into());
        let value = match column {
            Column::Integer(_) => "CAST(value AS bigint)",
            Column::Uuid(_) if self.dialect == Dialect::Postgres => "CAST(value AS uuid)",
            Column::Text(_) | Column::Uuid(_) => "value",
        };
        let list = match self.dialect {
            Dialect::Postgres => format!("jsonb_array_elements_text(${parameter}::text::jsonb -> {index})"),
            Dialect::Sqlite => format!("json_each(?{parameter}, '$[{index}]')"),
        };
        // The column's own collation may ignore case, and so does the type `citext`.
        let compared = match (column, self.dialect) {
            (Column::Text(_), Dialect::Postgres) => format!(r#"CAST({name} COLLATE "C" AS text)"#),
            (Column::Text(_), Dialect::Sqlite) => format!("{name} COLLATE BINARY"),
            (Column::Integer(_) | Column::Uuid(_), _) => name.to_owned(),
        };
        format!("{compared} IN (SELECT {value} FROM {list})")
    }
}
