//! Compares two generations of the same tables, row by row in the order of their keys.

use crate::ToolError;
use charter_store::{GenerationRef, TABLE_ROWS_MAX, TableStore};
use charter_tables::{Row, TableSpec, Value};
use std::{cmp::Ordering, collections::VecDeque};

/// The most differences that are listed.
pub const DIFFERENCES_LISTED_MAX: usize = 20;
/// How many rows are read at once.
const PAGE_ROWS_MAX: usize = if TABLE_ROWS_MAX < 5_000 { TABLE_ROWS_MAX } else { 5_000 };

/// The result of comparing rebuilt tables with the tables in use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TableComparison {
    /// All rows are equal.
    Equal,
    /// Some rows differ.
    Differs {
        /// The first differences, at most [`DIFFERENCES_LISTED_MAX`].
        rows: Vec<Difference>,
        /// The number of further differences.
        more: u64,
    },
    /// The tables in use changed during every comparison, and the digests differ.
    DigestDiffers,
    /// The tables in use have another schema version, so they are not compared.
    OtherVersion {
        /// The schema version of the tables in use.
        live: u32,
    },
    /// No tables are in use yet.
    NothingRead,
}

/// A row that differs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    pub table: &'static str,
    /// The row's key, as text.
    pub key: String,
    /// The columns that differ; empty if only one side has the row.
    pub columns: Vec<&'static str>,
    /// Whether the tables in use have the row.
    pub in_live: bool,
    /// Whether the rebuilt tables have the row.
    pub in_rebuilt: bool,
}

/// A generation, and the store that has it.
#[derive(Clone, Copy)]
pub(super) struct StoredGeneration<'a> {
    pub(super) store: &'a dyn TableStore,
    pub(super) target: GenerationRef,
}

/// Reads the rows of one table in order of their keys, a page at a time.
struct Rows<'a> {
    store: &'a dyn TableStore,
    target: GenerationRef,
    table: usize,
    key: usize,
    page: VecDeque<Row>,
    last: Option<Row>,
    ended: bool,
}

impl<'a> Rows<'a> {
    fn new(generation: StoredGeneration<'a>, table: usize, key: usize) -> Self {
        let StoredGeneration { store, target } = generation;
        Self { store, target, table, key, page: VecDeque::new(), last: None, ended: false }
    }

    /// Reads the next page if the current one is used up.
    async fn fill(&mut self) -> Result<(), ToolError> {
        if self.page.is_empty() && !self.ended {
            let after = self.last.as_ref();
            let page = self.store.scan_rows(self.target, self.table, after, PAGE_ROWS_MAX).await?;
            self.ended = page.is_empty();
            self.last = page.last().map(|row| self.key_of(row)).or_else(|| self.last.take());
            self.page = page.into();
        }
        Ok(())
    }

    fn key_of(&self, row: &Row) -> Row {
        row.iter().take(self.key).cloned().collect()
    }
}

/// Compares all tables of two generations.
pub(super) async fn rows(
    live: StoredGeneration<'_>,
    rebuilt: StoredGeneration<'_>,
) -> Result<TableComparison, ToolError> {
    let mut differences = Vec::new();
    let mut more = 0_u64;
    for (index, table) in live.target.spec.tables.iter().enumerate() {
        let mut live = Rows::new(live, index, table.key);
        let mut rebuilt = Rows::new(rebuilt, index, table.key);
        while let Some(difference) = next(table, &mut live, &mut rebuilt).await? {
            if differences.len() < DIFFERENCES_LISTED_MAX {
                differences.push(difference);
            } else {
                more = more.saturating_add(1);
            }
        }
    }
    Ok(if differences.is_empty() {
        TableComparison::Equal
    } else {
        TableComparison::Differs { rows: differences, more }
    })
}

/// Returns the next row that differs.
async fn next(
    table: &'static TableSpec,
    live: &mut Rows<'_>,
    rebuilt: &mut Rows<'_>,
) -> Result<Option<Difference>, ToolError> {
    loop {
        live.fill().await?;
        rebuilt.fill().await?;
        let order = match (live.page.front(), rebuilt.page.front()) {
            (None, None) => return Ok(None),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some(one), Some(other)) => live.key_of(one).cmp(&rebuilt.key_of(other)),
        };
        let one = if order.is_le() { live.page.pop_front() } else { None };
        let other = if order.is_ge() { rebuilt.page.pop_front() } else { None };
        if one != other {
            return Ok(Some(difference(table, one.as_ref(), other.as_ref())));
        }
    }
}

fn difference(table: &'static TableSpec, live: Option<&Row>, rebuilt: Option<&Row>) -> Difference {
    let key = live.or(rebuilt).into_iter().flatten().take(table.key).map(text).collect::<Vec<_>>().join(" ");
    let columns = match (live, rebuilt) {
        (Some(one), Some(other)) => {
            let differs = table.columns.iter().zip(one.iter().zip(other)).filter(|(_, (a, b))| a != b);
            differs.map(|(column, _)| column.name).collect()
        }
        _ => Vec::new(),
    };
    Difference { table: table.name, key, columns, in_live: live.is_some(), in_rebuilt: rebuilt.is_some() }
}

fn text(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::Uuid(id) => id.to_string(),
        Value::Text(text) => format!("{text:?}"),
        Value::Int(number) => number.to_string(),
        Value::Bool(truth) => truth.to_string(),
        Value::Bytes(bytes) => hex::encode(bytes),
    }
}
