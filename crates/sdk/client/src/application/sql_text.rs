//! The text of a filter's condition. All SDKs write the same text, which `sdks/cases/conditions.json` holds.
//!
//! A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a
//! filter with few ids also gets a narrowing part, which compares the bare columns with the same ids and so finds the
//! user's rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.

use super::sql_columns::{Column, Dialect};
use serde_json::Value;

/// With more ids, a page is found sooner by reading the table in its order, and planning the query takes too long.
const NARROWING_IDS_MAX: usize = 1000;
const MISFIT_CAUSE: &str = "a Charter filter denies an id that does not fit its column of the type ";
const MISFIT_REMEDY: &str = "The list could show a private row. Tell Charter each id as the database prints it, and \
                             delete an object that is no row of this table, or give it another type";

/// A list of a filter, with only the ids that its column can hold.
pub(super) struct List<'a> {
    pub(super) column: Column,
    pub(super) ids: Vec<&'a str>,
}

/// A filter whose lists are matched with the columns of a table.
pub(super) struct Lists<'a> {
    pub(super) all: bool,
    pub(super) top: bool,
    pub(super) allow: List<'a>,
    pub(super) parents: Vec<List<'a>>,
    pub(super) deny: List<'a>,
    pub(super) private: Option<&'static str>,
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
        let Lists { all, top, allow, parents, deny, .. } = self.lists;
        let selects_any_row = *all || (*top && parents.is_empty());
        let id_count = allow.ids.len() + parents.iter().map(|list| list.ids.len()).sum::<usize>();
        // Such a filter selects no row, but the exact part must still get to refuse an exception that doesn't fit.
        let has_only_exceptions = id_count == 0 && !top && !deny.ids.is_empty();
        if selects_any_row || has_only_exceptions || id_count > NARROWING_IDS_MAX {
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
        }
        let mut nearer_are_null = Vec::new();
        for list in &lists.parents {
            if !list.ids.is_empty() {
                let mut parts = nearer_are_null.clone();
                parts.push(self.is_found(list));
                alternatives.push(parts.join(" AND "));
            }
            nearer_are_null.push(format!("{} IS NULL", list.column.name()));
        }
        if lists.top {
            alternatives.push(nearer_are_null.join(" AND "));
        }
        if alternatives.is_empty() {
            alternatives.push(truth(false).to_owned());
        }
        format!("({})", alternatives.join(" OR "))
    }

    fn is_found(&mut self, list: &List<'_>) -> String {
        let name = list.column.name();
        match self.dialect {
            Dialect::Postgres => {
                // PostgreSQL drops a cast to the type that the column has.
                let indexed = match list.column {
                    Column::Text(_) => format!("CAST({name} AS text)"),
                    Column::Integer(_) => name.to_owned(),
                    Column::Uuid(_) => format!("CAST({name} AS uuid)"),
                };
                format!("{indexed} = ANY({})", self.postgres_array(list))
            }
            Dialect::Sqlite => {
                let forms = self.bind(sqlite_json(list.column, &stored_forms(list)));
                format!("{name} IN (SELECT value FROM json_each({forms}))")
            }
            // MySQL uses an index only for ids that stand in the query one by one.
            Dialect::MySql => {
                let placeholders: Vec<String> =
                    stored_forms(list).into_iter().map(|form| self.bind(form)).collect();
                format!("{name} IN ({})", placeholders.join(", "))
            }
        }
    }

    /// This part is never NULL, because NULL would hide a row from the negation too.
    fn exact(&mut self) -> String {
        let lists = self.lists;
        let mut alternatives = Vec::new();
        if lists.all {
            alternatives.push(truth(true).to_owned());
        }
        alternatives.extend(self.refusal_of_integers());
        alternatives.push(self.is_listed(&lists.allow));
        alternatives.push(self.inherits());
        format!("({})", alternatives.join(" OR "))
    }

    /// Returns an alternative that fails if SQLite has an integer in a column that is taken for text, and a denied id
    /// could miss that row. SQLite has no expression that fails, so it misuses a JSON path.
    fn refusal_of_integers(&self) -> Option<String> {
        let Column::Text(id) = self.lists.deny.column else { return None };
        let has_misfit = self.lists.deny.ids.iter().any(|id| id.parse::<i64>().is_err());
        let failure = format!("json_extract('[]', '{MISFIT_CAUSE}' || typeof({id}) || '. {MISFIT_REMEDY}')");
        let refusal = format!("CASE WHEN typeof({id}) IN ('integer') THEN {failure} END IS NOT NULL");
        (has_misfit && self.dialect == Dialect::Sqlite).then_some(refusal)
    }

    fn inherits(&mut self) -> String {
        let mut parts = Vec::new();
        parts.extend(self.lists.private.map(|private| is_not_private(private, self.dialect)));
        parts.extend(has_its_type(self.lists.deny.column, self.dialect));
        parts.push(self.parent_allows());
        parts.push(self.is_no_exception());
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
            cases.push(format!("WHEN {} IS NOT NULL THEN {}", list.column.name(), self.is_listed(list)));
        }
        format!("CASE {} ELSE {top} END", cases.join(" "))
    }

    fn is_listed(&mut self, list: &List<'_>) -> String {
        let value = exact_form(list.column, self.dialect);
        format!("{value} IN {}", self.rows(list))
    }

    fn is_no_exception(&mut self) -> String {
        let deny = &self.lists.deny;
        let id = match deny.column {
            // Without the cast, `007` still hides the row 7 of a column that has integers.
            Column::Text(name) if self.dialect == Dialect::Sqlite => format!("{name} COLLATE BINARY"),
            column => exact_form(column, self.dialect),
        };
        format!("{id} NOT IN {}", self.rows(deny))
    }

    fn rows(&mut self, list: &List<'_>) -> String {
        match self.dialect {
            // The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
            Dialect::Postgres => format!("(SELECT unnest((SELECT {})))", self.postgres_array(list)),
            Dialect::Sqlite => {
                let forms = self.bind(sqlite_json(list.column, &lower_case_forms(list)));
                format!("(SELECT value FROM json_each({forms}))")
            }
            Dialect::MySql => {
                let is_uuid = matches!(list.column, Column::Uuid(_));
                let ids =
                    if is_uuid { Value::from(as_digits(&list.ids)) } else { Value::from(list.ids.clone()) };
                let ids = self.bind(ids.to_string());
                format!(
                    "(SELECT k FROM JSON_TABLE({ids}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)"
                )
            }
        }
    }

    /// Every driver can bind a text. PostgreSQL splits it once, while it plans, but would parse an array in each row.
    fn postgres_array(&mut self, list: &List<'_>) -> String {
        let lines = self.bind(list.ids.join("\n"));
        let texts = format!("string_to_array(CAST({lines} AS text), chr(10))");
        match list.column {
            Column::Text(_) => texts,
            Column::Integer(_) => format!("CAST({texts} AS bigint[])"),
            Column::Uuid(_) => format!("CAST({texts} AS uuid[])"),
        }
    }
}

/// Returns the SQL around a column, with which it equals only the id that Charter has for it, whatever its collation.
fn exact_form(column: Column, dialect: Dialect) -> String {
    match (dialect, column) {
        // The collation also makes PostgreSQL refuse a column of integers that is taken for text.
        (Dialect::Postgres, Column::Text(name)) => format!(r#"CAST({name} COLLATE "C" AS text)"#),
        (Dialect::Postgres, Column::Integer(name)) => name.to_owned(),
        (Dialect::Postgres, Column::Uuid(name)) => format!("CAST({name} AS uuid)"),
        (Dialect::Sqlite, Column::Text(name)) => format!("CAST({name} AS text) COLLATE BINARY"),
        // The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
        (Dialect::Sqlite, Column::Integer(name)) => format!("+{name}"),
        (Dialect::Sqlite, Column::Uuid(name)) => format!("+{name} COLLATE NOCASE"),
        (Dialect::MySql, Column::Text(name)) => format!("CAST(CONVERT({name} USING utf8mb4) AS BINARY)"),
        // As a number, the text `7th` would equal the id 7.
        (Dialect::MySql, Column::Integer(name)) => format!("CAST({name} AS BINARY)"),
        (Dialect::MySql, Column::Uuid(name)) => {
            format!("CAST(LOWER(REPLACE(CONVERT({name} USING utf8mb4), '-', '')) AS BINARY)")
        }
    }
}

/// Hides a row whose id no denied id could equal, such as a UUID in bytes. PostgreSQL refuses such a column.
fn has_its_type(column: Column, dialect: Dialect) -> Option<String> {
    Some(match (dialect, column) {
        (Dialect::Postgres, _) => return None,
        (Dialect::Sqlite, Column::Text(id)) => format!("typeof({id}) IN ('text', 'integer')"),
        (Dialect::Sqlite, Column::Integer(id)) => format!("typeof({id}) = 'integer'"),
        (Dialect::Sqlite, Column::Uuid(id)) => format!("typeof({id}) = 'text' AND length({id}) IN (32, 36)"),
        (Dialect::MySql, Column::Text(id)) => format!("CHARSET({id}) <> 'binary'"),
        (Dialect::MySql, Column::Integer(id)) => {
            format!("CAST({id} AS BINARY) = CAST(CAST({id} AS SIGNED) AS BINARY)")
        }
        (Dialect::MySql, Column::Uuid(id)) => format!("CHAR_LENGTH(REPLACE({id}, '-', '')) = 32"),
    })
}

fn is_not_private(private: &str, dialect: Dialect) -> String {
    match dialect {
        // A column of SQLite may hold a text such as `true`, which `IS TRUE` takes for false.
        Dialect::Sqlite => format!("COALESCE({private}, 0) = 0"),
        Dialect::Postgres | Dialect::MySql => format!("{private} IS NOT TRUE"),
    }
}

const fn truth(value: bool) -> &'static str {
    if value { "1 = 1" } else { "1 = 0" }
}

fn as_digits(uuids: &[&str]) -> Vec<String> {
    uuids.iter().map(|uuid| uuid.replace('-', "")).collect()
}

/// Some libraries store a UUID without hyphens.
fn lower_case_forms(list: &List<'_>) -> Vec<String> {
    let mut forms: Vec<String> = list.ids.iter().map(ToString::to_string).collect();
    if matches!(list.column, Column::Uuid(_)) {
        forms.extend(as_digits(&list.ids));
    }
    forms
}

/// Returns what a column of text may have for the ids.
fn stored_forms(list: &List<'_>) -> Vec<String> {
    let mut forms = lower_case_forms(list);
    if matches!(list.column, Column::Uuid(_)) {
        forms.extend(lower_case_forms(list).iter().map(|form| form.to_uppercase()));
    }
    forms
}

fn sqlite_json(column: Column, forms: &[String]) -> String {
    let mut values = Vec::new();
    if !matches!(column, Column::Integer(_)) {
        values.extend(forms.iter().map(|form| Value::from(form.as_str())));
    }
    // A column without a type may hold a text id as an integer, and then doesn't convert a text.
    if !matches!(column, Column::Uuid(_)) {
        values.extend(forms.iter().filter_map(|form| as_integer(form)).map(Value::from));
    }
    Value::Array(values).to_string()
}

/// Returns the integer that a database prints as this id.
pub(super) fn as_integer(id: &str) -> Option<i64> {
    id.parse::<i64>().ok().filter(|number| number.to_string() == id)
}
