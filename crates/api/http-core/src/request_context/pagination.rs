//! Pages of lists: where a page begins, how many rows it has, and the cursor of the next page.

use super::AuthenticatedRequest;
use crate::{
    attempt, codes,
    cursor::{Cursor, CursorBinding},
    parameter::{CURSOR, LIMIT, PAGE_ROWS_MAX},
    problem::Problem,
    query_params::parse_whole_number,
};
use charter_policy::{Page, Position};

/// The number of rows of a page when the request has no `limit`.
const PAGE_ROWS_DEFAULT: usize = 100;
const SCANNED_ROWS_MAX: usize = 10_000;

impl AuthenticatedRequest {
    /// Reads `limit` and `cursor` from the query.
    pub fn page_from_query(&self) -> Result<PageRequest, Problem> {
        let limit = match self.params.text(LIMIT) {
            None => PAGE_ROWS_DEFAULT,
            Some(text) => checked_limit(parse_whole_number(text)).ok_or_else(|| {
                Problem::invalid_parameter(LIMIT.name, format!("must be 1 to {PAGE_ROWS_MAX}"))
            })?,
        };
        self.page_request(&[&self.params.filter()], limit, self.params.text(CURSOR))
    }

    /// Takes `limit` and `cursor` from a body. `filter` is what else the body selects rows by, which the cursor is
    /// bound to.
    pub fn page_from_body(
        &self,
        filter: &[&str],
        limit: Option<u16>,
        cursor: Option<&str>,
    ) -> Result<PageRequest, Problem> {
        let limit = match limit {
            None => PAGE_ROWS_DEFAULT,
            Some(rows) => checked_limit(Some(rows.into())).ok_or_else(|| {
                Problem::invalid_member(
                    codes::INVALID_VALUE,
                    "limit",
                    format!("must be 1 to {PAGE_ROWS_MAX}"),
                )
            })?,
        };
        let in_query = self.params.filter();
        let parts: Vec<&str> = filter.iter().copied().chain([in_query.as_str()]).collect();
        self.page_request(&parts, limit, cursor)
    }

    fn page_request(
        &self,
        filter: &[&str],
        limit: usize,
        cursor: Option<&str>,
    ) -> Result<PageRequest, Problem> {
        let segments: Vec<&str> = self.path_params.iter().map(|(_, value)| value.as_str()).collect();
        let binding = CursorBinding::new(self.route.path, &segments, filter, self.user);
        let keys = self.app.control.keys();
        let start = match cursor {
            None => Cursor::at(self.policy.version(), 0, None),
            Some(text) => {
                let accepted = keys.accepted_client_keys();
                let verified =
                    accepted.iter().find_map(|key| Cursor::verify(text, binding, key.expose()).ok());
                verified.ok_or_else(Problem::invalid_cursor)?
            }
        };
        let shortened = attempt::begin_page();
        let limit = shortened.map_or(limit, |rows| rows.min(limit));
        let scanned_max = shortened.map_or(SCANNED_ROWS_MAX, |rows| rows * SCANNED_ROWS_MAX / PAGE_ROWS_MAX);
        Ok(PageRequest { start, limit, scanned_max, binding, key: keys.client_key() })
    }
}

fn checked_limit(rows: Option<usize>) -> Option<usize> {
    rows.filter(|rows| (1..=PAGE_ROWS_MAX).contains(rows))
}

/// A requested page of a list.
pub struct PageRequest {
    /// Where the page begins.
    pub start: Cursor,
    /// The most rows of the page.
    pub limit: usize,
    /// The most rows that are checked for the page. The next page continues after them.
    pub(crate) scanned_max: usize,
    binding: CursorBinding,
    key: [u8; 32],
}

impl PageRequest {
    /// Returns the position of the previous page's last row.
    pub fn after(&self) -> Option<Position> {
        self.start.position()
    }

    /// Returns the same page for lists that the policy splits into pages itself.
    pub fn page(&self) -> Page {
        Page { after: self.after(), limit: self.limit }
    }

    /// Returns the cursor of this page.
    pub fn current_cursor(&self) -> String {
        self.start.sign(self.binding, &self.key)
    }

    /// Returns the cursor of the page after this position.
    pub fn next_cursor(&self, last: Position) -> String {
        self.next_cursor_in_part(0, Some(last))
    }

    /// Returns the cursor of the page after this text, in a list ordered by text.
    pub fn next_cursor_by_key(&self, last: &str) -> String {
        Cursor::after_key(self.start.first_version, last).sign(self.binding, &self.key)
    }

    /// Returns the cursor of the page after this position, in a list that consists of several.
    pub fn next_cursor_in_part(&self, part: u32, last: Option<Position>) -> String {
        Cursor::at(self.start.first_version, part, last).sign(self.binding, &self.key)
    }

    /// Takes a page from rows that are ordered by position, and returns the next cursor if there are more.
    pub fn take_page<T>(
        &self,
        rows: impl Iterator<Item = T>,
        position: impl Fn(&T) -> Position,
    ) -> (Vec<T>, Option<String>) {
        let mut rows: Vec<T> = rows.take(self.limit.saturating_add(1)).collect();
        let more = rows.len() > self.limit;
        rows.truncate(self.limit);
        let next = rows.last().filter(|_| more).map(|last| self.next_cursor(position(last)));
        (rows, next)
    }

    /// Like [`PageRequest::take_page`], for rows whose cursor is a key.
    pub fn take_page_by_key<T>(
        &self,
        mut rows: impl Iterator<Item = T>,
        key: impl Fn(&T) -> String,
    ) -> (Vec<T>, Option<String>) {
        let page: Vec<T> = rows.by_ref().take(self.limit).collect();
        let next = rows.next().and(page.last()).map(|last| self.next_cursor_by_key(&key(last)));
        (page, next)
    }
}
