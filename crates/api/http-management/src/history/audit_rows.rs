//! Reads rows of the audit history, newest first. A query of the tables joins its conditions with "and", so
//! alternatives are read one by one, and merged here.

use charter_events::Offset;
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_store::{Filter, Query};
use charter_tables::{AUDIT_HISTORY, Row, Value};
use std::collections::BTreeMap;

/// The index of the table of entries in its projection.
const ENTRIES: usize = 0;

/// The rows that meet all filters of at least one alternative.
#[derive(Clone)]
pub(crate) struct Selection(Vec<Vec<Filter>>);

impl Selection {
    /// Selects the rows that meet all these filters.
    pub(crate) fn of(filters: Vec<Filter>) -> Self {
        Self(vec![filters])
    }

    /// Returns the rows that also meet this filter.
    pub(crate) fn and(&self, filter: Filter) -> Self {
        self.clone().and_any_of(&[vec![filter]])
    }

    /// Returns the rows from this offset on.
    pub(crate) fn since(&self, offset: u64) -> Self {
        self.and(Filter::AtLeast("event_offset", int(offset)))
    }

    /// Keeps the rows that also meet all filters of one of these alternatives.
    pub(crate) fn and_any_of(self, alternatives: &[Vec<Filter>]) -> Self {
        let with_each =
            |own: Vec<Filter>| alternatives.iter().map(move |more| [own.as_slice(), more].concat());
        Self(self.0.into_iter().flat_map(with_each).collect())
    }

    /// Returns the newest rows before an offset, each with its own offset.
    pub(crate) async fn read(
        &self,
        request: &AuthenticatedRequest,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<(u64, Row)>, Problem> {
        // The tables may grow between two queries. Rows that only the later one has would leave gaps.
        let end = (self.0.len() > 1).then(|| request.policy.version().get().saturating_add(1));
        let before = before.or(end);
        let mut found = BTreeMap::new();
        for filters in &self.0 {
            let query = Query {
                spec: &AUDIT_HISTORY,
                table: ENTRIES,
                filters: filters.clone(),
                descending: true,
                after: before.map(|offset| vec![int(offset)]),
                limit,
            };
            for row in request.app.control.projector().list_rows(&query, request.policy.version()).await?.rows
            {
                found.insert(offset_of(&row).ok_or_else(Problem::internal)?, row);
            }
        }
        Ok(found.into_iter().rev().take(limit).collect())
    }
}

/// The rows of one page.
pub(super) struct Found {
    pub(super) rows: Vec<Row>,
    /// The offset before which the next page begins, if there may be one.
    pub(super) continues_before: Option<u64>,
}

impl Found {
    pub(super) fn first_of(mut rows: Vec<(u64, Row)>, limit: usize) -> Self {
        let has_more = rows.len() > limit;
        rows.truncate(limit);
        let continues_before = rows.last().filter(|_| has_more).map(|(offset, _)| *offset);
        Self { rows: rows.into_iter().map(|(_, row)| row).collect(), continues_before }
    }
}

/// Returns the offset before which a page begins, for a reader that also needs the page's events from the log. The
/// tables and the cursor of another server can be ahead of the events that this server has.
pub(super) async fn end_in_log(request: &AuthenticatedRequest, before: Option<u64>) -> Result<u64, Problem> {
    let Some(before) = before else { return Ok(request.policy.version().get().saturating_add(1)) };
    request.after_version(as_offset(before.saturating_sub(1))).await?;
    Ok(before)
}

pub(super) fn as_offset(number: u64) -> Offset {
    Offset::new(number).unwrap_or(Offset::MAX)
}

fn offset_of(row: &Row) -> Option<u64> {
    match row.first()? {
        Value::Int(offset) => u64::try_from(*offset).ok(),
        _ => None,
    }
}

pub(crate) fn int(number: u64) -> Value {
    Value::Int(i64::try_from(number).unwrap_or(i64::MAX))
}

/// Returns the filters for all event types of an area, such as `grant`.
pub(crate) fn area_filters(area: &str) -> Vec<Filter> {
    // All types of the area are between these two, because `/` is the character after `.`.
    vec![
        Filter::AtLeast("event_type", Value::text(format!("{area}."))),
        Filter::Below("event_type", Value::text(format!("{area}/"))),
    ]
}
