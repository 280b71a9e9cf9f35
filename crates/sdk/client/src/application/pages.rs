//! A list of the API, read page by page.

use super::{charter::Charter, error::Error};
use crate::request::Request;
use charter_api_types::List;
use reqwest::Method;
use serde::de::DeserializeOwned;
use std::collections::VecDeque;

const PAGE_ROWS: usize = 500;

#[derive(Debug)]
pub(super) struct Pages<Row> {
    charter: Charter,
    /// The request for the first page.
    first: Request,
    rows: VecDeque<Row>,
    cursor: Option<String>,
    has_more_pages: bool,
}

impl<Row: DeserializeOwned> Pages<Row> {
    pub(super) fn new(charter: &Charter, path: &str, query: &[(&str, String)]) -> Self {
        let first = Request::new(Method::GET, path).query(query).query(&[("limit", PAGE_ROWS.to_string())]);
        Self { charter: charter.clone(), first, rows: VecDeque::new(), cursor: None, has_more_pages: true }
    }

    pub(super) async fn try_next(&mut self) -> Result<Option<Row>, Error> {
        while self.rows.is_empty() && self.has_more_pages {
            let page = self.read_page().await?;
            self.rows = page.items.into();
            self.has_more_pages = page.next.is_some();
            self.cursor = page.next;
        }
        Ok(self.rows.pop_front())
    }

    async fn read_page(&self) -> Result<List<Row>, Error> {
        let mut request = self.first.clone();
        if let Some(cursor) = &self.cursor {
            request = request.query(&[("cursor", cursor.clone())]);
        }
        // A page that leads to itself would never end the list.
        let fits = |page: &List<Row>| page.next.is_none() || page.next != self.cursor;
        self.charter.transport.send(request, self.charter.acts_for.as_deref(), fits).await
    }
}
