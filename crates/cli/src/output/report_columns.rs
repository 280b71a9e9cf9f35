//! The columns that every file of a report has. The dashboard reads the same definition, `report-columns.json`.
//!
//! A column's `from` says where a row of the API has the value. Alternatives are separated by spaces, and the first
//! alternative with a value counts:
//!
//! - `/user/username|id` is the first of these members that exists.
//! - `/through/*/id` joins the values of all items of a list.
//! - `/scope/type+/scope/id` puts a colon between two values.
//! - `/state=granted?/answer/at` counts only if the first member has that text.
//!
//! A column without `from` is a sentence, which each program words itself. Here, the layout's view of a row has that
//! sentence under the column's name.

use super::columns::{TableLayout, text_of};
use crate::exit::{Failure, Outcome, ResultExt};
use serde::Deserialize;
use serde_json::Value;
use std::{borrow::Cow, collections::BTreeMap};

const DEFINITION: &str = include_str!("../../../api/api-types/report-columns.json");

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ReportColumn {
    pub(super) name: String,
    from: Option<String>,
    /// The cell if the row has no value.
    #[serde(default)]
    otherwise: String,
}

/// Returns the cells of a row. The view is made only if a column needs it, because a file can have millions of rows.
pub(super) fn cells(columns: &[ReportColumn], row: &Value, shape: &TableLayout) -> Outcome<Vec<String>> {
    let needs_words = columns.iter().any(|column| column.from.is_none());
    let worded = if needs_words { shape.worded(row)? } else { Cow::Borrowed(row) };
    let cell = |column: &ReportColumn| {
        let found = match &column.from {
            Some(from) => value_of(row, from),
            None => value_of(&worded, &format!("/{}", column.name)),
        };
        found.unwrap_or_else(|| column.otherwise.clone())
    };
    Ok(columns.iter().map(cell).collect())
}

pub(super) fn of_report(name: &str) -> Outcome<Vec<ReportColumn>> {
    let mut reports: BTreeMap<String, Vec<ReportColumn>> =
        serde_json::from_str(DEFINITION).context("read the columns of reports")?;
    reports.remove(name).ok_or_else(|| Failure::error(format!("the report `{name}` has no columns")))
}

fn value_of(row: &Value, from: &str) -> Option<String> {
    from.split(' ').find_map(|alternative| {
        let (condition, paths) = alternative.split_once('?').unwrap_or(("", alternative));
        if let Some((path, wanted)) = condition.split_once('=')
            && row.pointer(path)?.as_str()? != wanted
        {
            return None;
        }
        let parts: Option<Vec<String>> =
            paths.split('+').map(|path| Some(texts(row, path)?.join(", "))).collect();
        Some(parts?.join(":"))
    })
}

/// Returns `None` if the value lacks the path.
fn texts(value: &Value, path: &str) -> Option<Vec<String>> {
    let Some(path) = path.strip_prefix('/') else {
        return match value {
            Value::Null => None,
            Value::Array(items) => Some(items.iter().map(text_of).collect()),
            _ => Some(vec![text_of(value)]),
        };
    };
    let (members, rest) = path.split_at(path.find('/').unwrap_or(path.len()));
    if members == "*" {
        return Some(value.as_array()?.iter().filter_map(|item| texts(item, rest)).flatten().collect());
    }
    members.split('|').find_map(|member| texts(value.get(member)?, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_read_as_the_dashboard_reads_them() {
        let examples = include_str!("../../../api/api-types/report-column-examples.json");
        let examples: Value = serde_json::from_str(examples).unwrap();
        for example in examples["cells"].as_array().unwrap() {
            let found = value_of(&examples["row"], example["from"].as_str().unwrap());
            assert_eq!(found.as_deref(), example["cell"].as_str(), "{example}");
        }
    }

    #[test]
    fn reference_names_each_column() {
        let page = include_str!("../../../../docs/reference/reports.md");
        let reports: BTreeMap<String, Vec<ReportColumn>> = serde_json::from_str(DEFINITION).unwrap();
        for ReportColumn { name, .. } in reports.values().flatten() {
            assert!(page.contains(&format!("`{name}`")), "docs/reference/reports.md lacks `{name}`");
        }
    }
}
