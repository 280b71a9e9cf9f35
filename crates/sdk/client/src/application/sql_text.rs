//! The text of a filter's condition. All SDKs write the same text, which `sdks/cases/conditions.json` holds.
//!
//! A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a
//! filter with few ids also gets a narrowing part, which compares the bare columns with the same ids and so finds the
//! user's rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.
//!
//! A column may not have its stated type. The exact part fails the query at such a row, so the narrowing part must find
//! that row too.

use super::{
    sql_columns::{Column, Dialect},
    sql_lists::List,
    sql_syntax,
};
use std::iter::once;

/// With more ids, a page is found sooner by reading the table in its order, and planning the query takes too long.
const NARROWING_IDS_MAX: usize = 1000;

/// A filter whose lists are matched with the columns of a table.
pub(super) struct Lists<'a> {
    pub(super) all: bool,
    pub(super) top: bool,
    pub(super) allow: List<'a>,
    pub(super) parents: Vec<List<'a>>,
    pub(super) deny: List<'a>,
    pub(super) private: Option<&'static str>,
}

impl<'a> Lists<'a> {
    /// Returns `allow` and the parents.
    fn selecting(&self) -> impl Iterator<Item = &List<'a>> {
        once(&self.allow).chain(&self.parents)
    }
}

/// The text of a condition, and the values of its placeholders in the order of the text.
pub(super) struct Written {
    pub(super) sql: String,
    pub(super) values: Vec<String>,
}

/// Writes the condition. `placeholder` returns the SQL for the value with an index.
pub(super) fn write(lists: &Lists<'_>, dialect: Dialect, placeholder: &dyn Fn(usize) -> String) -> Written {
    let mut writer = Writer { lists, dialect, placeholder, values: Vec::new() };
    let sql = writer.condition();
    Written { sql, values: writer.values }
}

struct Writer<'a> {
    lists: &'a Lists<'a>,
    dialect: Dialect,
    placeholder: &'a dyn Fn(usize) -> String,
    values: Vec<String>,
}

impl Writer<'_> {
    fn bind(&mut self, value: String) -> String {
        let placeholder = (self.placeholder)(self.values.len());
        self.values.push(value);
        placeholder
    }

    fn condition(&mut self) -> String {
        let lists = self.lists;
        let selects_any_row = lists.all || (lists.top && lists.parents.is_empty());
        let id_count: usize = lists.selecting().map(|list| list.ids.len()).sum();
        if selects_any_row || id_count > NARROWING_IDS_MAX {
            return self.exact();
        }
        let narrowing = self.narrowing();
        format!("({narrowing} AND {})", self.exact())
    }

    fn narrowing(&mut self) -> String {
        let lists = self.lists;
        let mut alternatives = Vec::new();
        if !lists.allow.ids.is_empty() {
            alternatives.push(self.is_found(&lists.allow));
            alternatives.extend(self.other_types(&lists.allow));
        }
        let mut nearer_are_null = Vec::new();
        for list in &lists.parents {
            if !list.ids.is_empty() {
                let mut parts = nearer_are_null.clone();
                parts.push(self.is_found(list));
                alternatives.push(parts.join(" AND "));
                alternatives.extend(self.other_types(list));
            }
            nearer_are_null.push(format!("{} IS NULL", list.column.name()));
        }
        if lists.top {
            alternatives.push(nearer_are_null.join(" AND "));
        }
        let has_texts = |list: &List<'_>| !list.ids.is_empty() && !matches!(list.column, Column::Integer(_));
        if self.dialect == Dialect::MySql && lists.selecting().any(has_texts) {
            alternatives.push(sql_syntax::MYSQL_PADS.to_owned());
        }
        if alternatives.is_empty() {
            alternatives.push(truth(false).to_owned());
        }
        format!("({})", alternatives.join(" OR "))
    }

    fn is_found(&mut self, list: &List<'_>) -> String {
        let name = list.column.name();
        let forms = list.sought_forms(self.dialect);
        match self.dialect {
            Dialect::Postgres => {
                // PostgreSQL drops a cast to the type that the column has.
                let (indexed, element) = match list.column {
                    Column::Text(_) => (format!("CAST({name} AS text)"), "text"),
                    Column::Integer(_) if list.needs_numeric() => (name.to_owned(), "numeric"),
                    Column::Integer(_) => (name.to_owned(), "bigint"),
                    Column::Uuid(_) => (format!("CAST({name} AS uuid)"), "uuid"),
                };
                let lines = self.bind(list.parameter(&forms, self.dialect));
                format!("{indexed} = ANY({})", sql_syntax::postgres_array(&lines, element))
            }
            Dialect::Sqlite => {
                let ids = self.bind(list.parameter(&forms, self.dialect));
                format!("{name} IN {}", sql_syntax::rows(&ids, self.dialect))
            }
            Dialect::MySql => format!("{name} IN ({})", self.bind_each(list.column, forms)),
        }
    }

    /// MySQL uses an index only for ids that stand in the query one by one.
    fn bind_each(&mut self, column: Column, forms: Vec<String>) -> String {
        let mut values = Vec::new();
        for form in forms {
            let placeholder = self.bind(form);
            values.push(match column {
                // MariaDB would compare a column of decimals with a text as floating numbers, and so miss a long id.
                Column::Integer(_) => format!("CAST({placeholder} AS DECIMAL(65, 10))"),
                Column::Text(_) | Column::Uuid(_) => placeholder,
            });
        }
        // Without NULL, MySQL would put a single id in the place of the column in the exact part.
        values.push("NULL".to_owned());
        values.join(", ")
    }

    fn other_types(&self, list: &List<'_>) -> Option<String> {
        (self.dialect == Dialect::Sqlite).then(|| sql_syntax::sqlite_other_types(list.column))
    }

    /// This part is never NULL, because NULL would hide a row from the negation too.
    fn exact(&mut self) -> String {
        let lists = self.lists;
        let mut alternatives = Vec::new();
        if lists.all {
            alternatives.push(truth(true).to_owned());
        }
        alternatives.extend(self.refusals());
        alternatives.push(self.comparison(&lists.allow, "IN"));
        alternatives.push(self.inherits());
        format!("({})", alternatives.join(" OR "))
    }

    /// Returns alternatives that are false, or fail the query at a row with a value of the wrong type.
    fn refusals(&self) -> Vec<String> {
        let dialect = self.dialect;
        let faults: Vec<String> =
            self.lists.selecting().filter_map(|list| sql_syntax::wrong_key(list.column, dialect)).collect();
        let mut refusals = Vec::new();
        if !faults.is_empty() {
            refusals.push(sql_syntax::refusal(&faults.join(" OR "), sql_syntax::WRONG_KEY, dialect));
        }
        if let Some(fault) = self.lists.private.and_then(|name| sql_syntax::wrong_flag(name, dialect)) {
            refusals.push(sql_syntax::refusal(&fault, sql_syntax::WRONG_FLAG, dialect));
        }
        refusals
    }

    fn inherits(&mut self) -> String {
        let lists = self.lists;
        let mut parts = Vec::new();
        parts.extend(lists.private.map(|name| format!("{name} IS NOT TRUE")));
        parts.push(self.parent_allows());
        parts.push(self.comparison(&lists.deny, "NOT IN"));
        format!("({})", parts.join(" AND "))
    }

    fn parent_allows(&mut self) -> String {
        let lists = self.lists;
        let top = truth(lists.top);
        if lists.parents.is_empty() {
            return top.to_owned();
        }
        let mut cases = Vec::new();
        for list in &lists.parents {
            cases.push(format!(
                "WHEN {} IS NOT NULL THEN {}",
                list.column.name(),
                self.comparison(list, "IN")
            ));
        }
        format!("CASE {} ELSE {top} END", cases.join(" "))
    }

    fn comparison(&mut self, list: &List<'_>, operator: &str) -> String {
        let dialect = self.dialect;
        let placeholder = self.bind(list.parameter(&list.exact_forms(dialect), dialect));
        let ids = match (dialect, list.column) {
            (Dialect::Postgres, Column::Uuid(_)) => sql_syntax::postgres_array(&placeholder, "uuid"),
            (Dialect::Postgres, _) => sql_syntax::postgres_array(&placeholder, "text"),
            (Dialect::Sqlite | Dialect::MySql, _) => placeholder,
        };
        let value = sql_syntax::exact_form(list.column, dialect);
        format!("{value} {operator} {}", sql_syntax::rows(&ids, dialect))
    }
}

const fn truth(value: bool) -> &'static str {
    if value { "1 = 1" } else { "1 = 0" }
}
