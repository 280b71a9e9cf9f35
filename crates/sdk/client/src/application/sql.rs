//! Turns a filter into a condition in SQL, for any database driver.

use super::{
    error::Error,
    questions::Filter,
    sql_columns::{Column, Dialect},
    sql_lists::List,
    sql_text::{self, Lists},
};
use charter_events::names::FOLDER;
use uuid::Uuid;

impl Column {
    fn list<'a>(
        self,
        ids: impl IntoIterator<Item = &'a String>,
        dialect: Dialect,
    ) -> Result<List<'a>, Error> {
        let ids: Vec<&str> = ids.into_iter().map(String::as_str).collect();
        // These characters separate the ids and the lists in a parameter.
        if ids.iter().any(|id| id.contains(['\n', '\t'])) {
            return Err(Error::invalid_argument("the filter has an id with a line break or a tab"));
        }
        let may_be_padded = matches!(self, Self::Text(_)) && dialect != Dialect::Sqlite;
        if let Some(id) = ids.iter().find(|id| may_be_padded && id.ends_with(' ')) {
            return Err(Error::invalid_argument(format!(
                "the filter has the id `{id}`, which ends with a space and so would miss its row in a column of the \
                 type `char(n)`: register each object without spaces at the end of its id"
            )));
        }
        // A column of text may print a UUID in any spelling, so the row of such an id would be missing from the list.
        let has_uuids = matches!(self, Self::Uuid(_));
        if let Some(id) = ids.iter().find(|id| has_uuids && Uuid::try_parse(id).is_ok() && !self.can_hold(id))
        {
            return Err(Error::invalid_argument(format!(
                "the filter has the id `{id}`: register each UUID in lower case with hyphens"
            )));
        }
        Ok(List { column: self, ids })
    }
}

/// The columns of a table that say which object a row is, and where it lies.
#[derive(Debug, Clone)]
#[must_use]
pub struct Table {
    id: Column,
    parents: Vec<ParentColumn>,
    private: Option<&'static str>,
}

#[derive(Debug, Clone)]
struct ParentColumn {
    parent_type: &'static str,
    column: Column,
}

impl Table {
    /// Describes a table without a column for a parent.
    pub const fn new(id: Column) -> Self {
        Self { id, parents: Vec::new(), private: None }
    }

    /// Adds the column for one type of parent. Add the nearest parent first: a row lies in the first parent that is not
    /// `NULL`. So a task with a project and an organisation gets only what its project allows.
    pub fn parent(mut self, parent_type: &'static str, column: Column) -> TableWithParents {
        self.parents.push(ParentColumn { parent_type, column });
        TableWithParents(self)
    }

    /// Names a boolean column. A row in which it is true gets nothing from its parent.
    pub const fn private(mut self, column: &'static str) -> Self {
        self.private = Some(column);
        self
    }

    /// Returns the types for [`Charter::filter_by_parents`](super::Charter::filter_by_parents).
    pub fn parent_types(&self) -> Vec<&'static str> {
        self.parents.iter().map(|parent| parent.parent_type).collect()
    }
}

/// A table with a parent's column. It becomes a [`Table`] when you say which of its rows are private.
#[derive(Debug, Clone)]
#[must_use]
pub struct TableWithParents(Table);

impl TableWithParents {
    /// Adds the column for a further type of parent, as [`Table::parent`] does.
    pub fn parent(self, parent_type: &'static str, column: Column) -> Self {
        self.0.parent(parent_type, column)
    }

    /// Names a boolean column. A row in which it is true gets nothing from its parent.
    pub fn private(self, column: &'static str) -> Table {
        self.0.private(column)
    }

    /// Says that the table has no private rows. A column that [`Table::private`] has already named stays in effect.
    pub fn without_private_rows(self) -> Table {
        self.0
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

/// A condition for a `WHERE` clause, with a `?` for each parameter. Its SQL contains no id.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PositionalCondition {
    /// The condition, in parentheses.
    pub sql: String,
    /// The texts to bind, in their order. Their number depends on the filter.
    pub parameters: Vec<String>,
}

impl Filter {
    /// Returns the condition that selects the rows of a table. `parameter` is the number of its parameter, from 1.
    ///
    /// # Errors
    /// `invalid_argument` if the filter names a type of container that the table has no column for, or denies an id
    /// that the column can't hold. The same error is returned if the filter was requested without one of the table's
    /// types of parent. Any other id that its column can't hold is left out, because it selects no row.
    /// A UUID in another spelling than lower case with hyphens is refused for a column of UUIDs.
    /// Except on SQLite, an id that ends with a space is refused for a column of text.
    /// [`Dialect::MySql`] is refused, because MySQL has no numbered parameters.
    pub fn to_sql(&self, table: &Table, dialect: Dialect, parameter: usize) -> Result<Condition, Error> {
        let lists = self.lists_for(table, dialect)?;
        match dialect {
            Dialect::Postgres => {
                let field = |index: usize| format!("split_part(${parameter}::text, chr(9), {})", index + 1);
                let written = sql_text::write(&lists, dialect, &field);
                Ok(Condition { sql: written.sql, parameter: written.values.join("\t") })
            }
            Dialect::Sqlite => {
                // These are the two arguments of `json_each`.
                let element = |index: usize| format!("?{parameter}, '$[{index}]'");
                let written = sql_text::write(&lists, dialect, &element);
                Ok(Condition { sql: written.sql, parameter: format!("[{}]", written.values.join(",")) })
            }
            Dialect::MySql => {
                Err(Error::invalid_argument("MySQL has no numbered parameters: call `to_positional_sql`"))
            }
        }
    }

    /// Returns the same condition as [`Self::to_sql`], with a `?` for each of several parameters.
    ///
    /// # Errors
    /// `invalid_argument` if the filter does not fit the table, as for [`Self::to_sql`].
    pub fn to_positional_sql(&self, table: &Table, dialect: Dialect) -> Result<PositionalCondition, Error> {
        let lists = self.lists_for(table, dialect)?;
        let written = sql_text::write(&lists, dialect, &|_| "?".to_owned());
        Ok(PositionalCondition { sql: written.sql, parameters: written.values })
    }

    fn lists_for(&self, table: &Table, dialect: Dialect) -> Result<Lists<'_>, Error> {
        self.require_columns(table)?;
        self.require_parent_types(table)?;
        self.require_denied_ids_to_fit(table.id)?;
        let mut parents = Vec::new();
        for ParentColumn { parent_type, column } in &table.parents {
            parents.push(column.list(self.parents_of_type(parent_type).into_iter().flatten(), dialect)?);
        }
        let allow = table.id.list(&self.allow, dialect)?;
        let deny = table.id.list(&self.deny, dialect)?;
        Ok(Lists { all: self.all, top: self.top, allow, parents, deny, private: table.private })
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
