//! A table that the file lists, with the user or the container that a changed row concerns.

use crate::{database::Dialect, error::Error};
use serde::Deserialize;
use std::collections::BTreeSet;

/// What a query in the file calls the changed row.
const ROW: &str = "row.";

/// The entry as it is written.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct TableEntry {
    user: Option<String>,
    container: Option<String>,
    columns: Option<Vec<String>>,
    marked_by_application: bool,
}

#[derive(Debug)]
pub(crate) struct ListedTable {
    pub(crate) name: String,
    /// Without any, a change concerns everything.
    pub(crate) concerned: Vec<Concerned>,
    /// The columns whose change needs a mark. `None` stands for all columns.
    pub(crate) columns: Option<BTreeSet<String>>,
    pub(crate) has_triggers: bool,
}

/// The users or the containers that a row concerns.
#[derive(Debug)]
pub(crate) struct Concerned {
    /// `user`, or the type of the containers.
    pub(crate) kind: String,
    pub(crate) ids: Ids,
}

#[derive(Debug)]
pub(crate) enum Ids {
    Column(String),
    Query(String),
}

impl ListedTable {
    pub(crate) fn new(
        name: String,
        entry: TableEntry,
        container_type: Option<&str>,
        dialect: Dialect,
    ) -> Result<Self, Error> {
        let invalid = |fault: &str| {
            Err(Error::File(format!("the table `{}` in `tables` {fault}", name.escape_debug())))
        };
        let parts_max = if dialect == Dialect::Postgres { 2 } else { 1 };
        if !name.splitn(parts_max, '.').all(is_identifier) {
            return invalid("needs a name of letters, digits and `_`");
        }
        let mut concerned = Vec::new();
        for (kind, text) in [(Some("user"), entry.user), (container_type, entry.container)] {
            let Some(text) = text else { continue };
            let Some(kind) = kind else {
                return invalid("has `container`, and the file has no `container_type`");
            };
            let text = text.trim().trim_end_matches(';').to_owned();
            if !is_identifier(&text) && columns_of_row(&text).next().is_none() {
                return invalid(
                    "needs a column in `user` or `container`, or a query that names a column as `row.NAME`",
                );
            }
            let ids = if is_identifier(&text) { Ids::Column(text) } else { Ids::Query(text) };
            concerned.push(Concerned { kind: kind.to_owned(), ids });
        }
        if entry.columns.iter().flatten().any(|column| !is_identifier(column)) {
            return invalid("needs names of letters, digits and `_` in `columns`");
        }
        let of_ids = concerned.iter().flat_map(|it| it.ids.columns()).map(str::to_owned);
        let columns = entry.columns.map(|columns| columns.into_iter().chain(of_ids).collect());
        Ok(Self { name, concerned, columns, has_triggers: !entry.marked_by_application })
    }

    pub(crate) fn queries(&self) -> impl Iterator<Item = &str> {
        self.concerned.iter().filter_map(|it| match &it.ids {
            Ids::Column(_) => None,
            Ids::Query(sql) => Some(sql.as_str()),
        })
    }
}

impl Ids {
    pub(crate) fn columns(&self) -> Vec<&str> {
        match self {
            Self::Column(name) => vec![name],
            Self::Query(sql) => columns_of_row(sql).collect(),
        }
    }
}

/// Returns the query with another name for the changed row, such as `OLD`.
pub(crate) fn with_row_named(sql: &str, row: &str) -> String {
    let mut named = sql.to_owned();
    for position in positions_of_row(sql).collect::<Vec<_>>().into_iter().rev() {
        named.replace_range(position..position + ROW.len(), &format!("{row}."));
    }
    named
}

fn positions_of_row(sql: &str) -> impl Iterator<Item = usize> {
    let begins_word = |position: &usize| !sql.split_at(*position).0.ends_with(is_in_identifier);
    sql.match_indices(ROW).map(|(position, _)| position).filter(begins_word)
}

fn columns_of_row(sql: &str) -> impl Iterator<Item = &str> {
    positions_of_row(sql).filter_map(|position| {
        let after = sql.get(position + ROW.len()..)?.trim_start_matches(['"', '`']);
        after.split(|char| !is_in_identifier(char)).next().filter(|name| !name.is_empty())
    })
}

pub(crate) fn is_identifier(text: &str) -> bool {
    text.chars().all(is_in_identifier) && text.starts_with(|char: char| !char.is_ascii_digit())
}

const fn is_in_identifier(char: char) -> bool {
    char.is_ascii_alphanumeric() || char == '_'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_word_row_stands_for_the_changed_row() {
        let sql = r#"SELECT arrow.team FROM arrow WHERE arrow.id IN (row.first, row."secondId")"#;
        assert_eq!(columns_of_row(sql).collect::<Vec<_>>(), ["first", "secondId"]);
        assert_eq!(with_row_named(sql, "OLD"), sql.replace(" (row.", " (OLD.").replace(" row.", " OLD."));
    }
}
