//! A query whose columns are known, and the statements that select some of its rows.

use crate::{
    database::{Column, Dialect},
    error::Error,
    file::{Queries, Query},
    item::Source,
};

pub(super) const CONTAINER: &str = "container";
pub(super) const EFFECT: &str = "effect";
pub(super) const EXTERNAL_ID: &str = "external_id";
pub(super) const GROUP: &str = "group";
pub(super) const SCOPE: &str = "scope";

pub(super) struct Prepared {
    pub(super) query: Query,
    /// The names are in lower case.
    pub(super) columns: Vec<Column>,
    dialect: Dialect,
}

/// The columns that a source's queries have.
struct Allowed {
    required: Vec<&'static str>,
    optional: &'static [&'static str],
}

fn allowed(source: &Source, has_containers: bool) -> Allowed {
    let (key, optional): (_, &[_]) = match source {
        Source::Users => (EXTERNAL_ID, &["username", "display_name", "active"]),
        Source::Customers => (EXTERNAL_ID, &["name", "keep_administrator"]),
        Source::Objects(_) => (EXTERNAL_ID, &["name", "parent", "owner", "inherits"]),
        Source::Groups => ("slug", &["name"]),
        Source::Members => ("user", &["group"]),
        Source::Grants => (
            "subject",
            &["role", "permissions", "scope", "effect", "affects", "child_types", "not_before", "expires_at"],
        ),
    };
    let lies_in_container = has_containers && !matches!(source, Source::Users | Source::Customers);
    Allowed { required: [key].into_iter().chain(lies_in_container.then_some(CONTAINER)).collect(), optional }
}

impl Prepared {
    /// Requires the columns of the query's source. A mistyped column must not be ignored, because the item would then
    /// lack a restriction.
    pub(super) fn new(
        query: &Query,
        file: &Queries,
        mut columns: Vec<Column>,
        dialect: Dialect,
    ) -> Result<Self, Error> {
        let invalid = |fault: String| Err(Error::WrongColumns { query: query.name.to_string(), fault });
        if dialect != Dialect::Postgres {
            columns.iter_mut().for_each(|column| column.name.make_ascii_lowercase());
        }
        let Allowed { required, optional } = allowed(&query.source, file.container_type.is_some());
        let count = |name: &str| columns.iter().filter(|column| column.name == name).count();
        for Column { name, .. } in &columns {
            if !required.contains(&name.as_str()) && !optional.contains(&name.as_str()) {
                let known = [required.as_slice(), optional].concat().join("`, `");
                return invalid(format!(
                    "has the unknown column `{name}`: name each column with AS, as one of `{known}`"
                ));
            }
            if count(name) > 1 {
                return invalid(format!("has the column `{name}` twice"));
            }
        }
        if let Some(name) = required.iter().find(|name| count(name) == 0) {
            return invalid(format!("lacks the column `{name}`"));
        }
        if query.source == Source::Grants && count("role") + count("permissions") == 0 {
            return invalid("lacks the column `role` or `permissions`".to_owned());
        }
        Ok(Self { query: query.clone(), columns, dialect })
    }

    /// Returns the column that says to which container a row belongs.
    pub(super) fn container_column(&self) -> Option<&'static str> {
        if self.query.source == Source::Customers {
            Some(EXTERNAL_ID)
        } else {
            self.column(CONTAINER).and(Some(CONTAINER))
        }
    }

    pub(super) fn select_all(&self) -> String {
        let columns: Vec<String> = self.columns.iter().map(|column| self.qualified(&column.name)).collect();
        // The line break ends a comment in the query's last line.
        format!("SELECT {} FROM (\n{}\n) q", columns.join(", "), self.query.sql)
    }

    pub(super) fn select_column(&self, column: &str) -> String {
        format!("SELECT {} FROM (\n{}\n) q", self.qualified(column), self.query.sql)
    }

    /// Returns the statement for the rows whose container is NULL, which are all rows of a file without containers.
    pub(super) fn select_without_container(&self) -> String {
        match self.column(CONTAINER) {
            Some(_) => format!("{} WHERE {} IS NULL", self.select_all(), self.qualified(CONTAINER)),
            None => self.select_all(),
        }
    }

    /// Returns the statement for the rows that may have one of some keys in a column, or `None` if no row can have one.
    /// A collation may let the statement select further rows.
    pub(super) fn select_by_keys(&self, column: &str, keys: &[&str]) -> Option<String> {
        let form = self.column(column)?.form;
        let values: Vec<String> = keys.iter().flat_map(|key| self.dialect.key(form, key)).collect();
        let condition = format!("{} IN ({})", self.qualified(column), values.join(", "));
        (!values.is_empty()).then(|| format!("{} WHERE {condition}", self.select_all()))
    }

    /// Whether a key is spelled as a value of the column's type. `00007` and `7.00` are no integers.
    pub(super) fn can_look_up(&self, column: &str, key: &str) -> bool {
        self.column(column).is_some_and(|column| !self.dialect.key(column.form, key).is_empty())
    }

    pub(super) fn is_padded(&self, column: &str) -> bool {
        self.column(column).is_some_and(|column| column.is_padded)
    }

    pub(super) fn has_column(&self, name: &str) -> bool {
        self.column(name).is_some()
    }

    fn column(&self, name: &str) -> Option<&Column> {
        self.columns.iter().find(|column| column.name == name)
    }

    fn qualified(&self, column: &str) -> String {
        format!("q.{}", self.dialect.quoted(column))
    }
}
