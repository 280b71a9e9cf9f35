//! How the ids of a filter become the parameters of its condition.

use super::sql_columns::{Column, Dialect};
use serde_json::Value;
use uuid::Uuid;

/// A list of a filter, with the column that it is compared with.
pub(super) struct List<'a> {
    pub(super) column: Column,
    pub(super) ids: Vec<&'a str>,
}

impl List<'_> {
    /// Returns what the narrowing part looks for. That includes ids which only a column of another type could hold.
    pub(super) fn sought_forms(&self, dialect: Dialect) -> Vec<String> {
        match self.column {
            Column::Text(_) => self.ids_that(|_| true),
            Column::Integer(_) => self.ids_that(is_number),
            Column::Uuid(_) if dialect == Dialect::Postgres => self.fitting(),
            // A column of text may have a UUID without hyphens, or in upper case.
            Column::Uuid(_) => {
                let uuids = self.fitting();
                let digits = as_digits(&uuids);
                let mut forms = self.ids_that(|_| true);
                forms.extend_from_slice(&digits);
                forms.extend(uuids.iter().chain(&digits).map(|form| form.to_uppercase()));
                forms
            }
        }
    }

    pub(super) fn exact_forms(&self, dialect: Dialect) -> Vec<String> {
        match (dialect, self.column) {
            (Dialect::Postgres, _) => self.sought_forms(dialect),
            (Dialect::Sqlite, Column::Uuid(_)) => [self.fitting(), as_digits(&self.fitting())].concat(),
            (Dialect::MySql, Column::Uuid(_)) => as_digits(&self.fitting()),
            (_, Column::Text(_) | Column::Integer(_)) => self.fitting(),
        }
    }

    /// Returns the forms as the text for one placeholder: a line for each form on PostgreSQL, and otherwise JSON.
    pub(super) fn parameter(&self, forms: &[String], dialect: Dialect) -> String {
        if dialect == Dialect::Postgres {
            return forms.join("\n");
        }
        let has_integers = dialect == Dialect::Sqlite && matches!(self.column, Column::Integer(_));
        let value = |form: &String| match as_i64(form) {
            Some(integer) if has_integers => Value::from(integer),
            _ => Value::from(form.as_str()),
        };
        Value::Array(forms.iter().map(value).collect()).to_string()
    }

    /// Says whether the list has a number for which PostgreSQL needs the type `numeric`.
    pub(super) fn needs_numeric(&self) -> bool {
        self.ids.iter().any(|id| is_number(id) && as_i64(id).is_none())
    }

    /// Leaves out the ids that no row can have, such as the folder `acme` beside a column of integers.
    fn fitting(&self) -> Vec<String> {
        self.ids_that(|id| self.column.can_hold(id))
    }

    fn ids_that(&self, matches: impl Fn(&str) -> bool) -> Vec<String> {
        self.ids.iter().copied().filter(|id| matches(id)).map(str::to_owned).collect()
    }
}

impl Column {
    /// Only the usual spelling counts. To Charter, `07` is another object than `7`, but a database would find row 7.
    pub(super) fn can_hold(self, id: &str) -> bool {
        match self {
            Self::Text(_) => true,
            Self::Integer(_) => {
                let digits = id.strip_prefix('-').unwrap_or(id);
                id == "0" || (are_digits(digits) && !digits.starts_with('0'))
            }
            Self::Uuid(_) => Uuid::try_parse(id).is_ok_and(|uuid| uuid.to_string() == id),
        }
    }
}

/// Says whether a numeric column may print a value like this, such as `7`, `00007` or `7.50`.
fn is_number(id: &str) -> bool {
    id.strip_prefix('-').unwrap_or(id).splitn(2, '.').all(are_digits)
}

fn are_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns the integer that a database prints as this id.
fn as_i64(id: &str) -> Option<i64> {
    id.parse::<i64>().ok().filter(|number| number.to_string() == id)
}

fn as_digits(uuids: &[String]) -> Vec<String> {
    uuids.iter().map(|uuid| uuid.replace('-', "")).collect()
}
