//! A list of the API, read page by page.

use super::{arguments::parsed, charter::Charter, error::Error, questions::question};
use crate::request::Request;
use charter_api_types::WhoCanRequest;
use reqwest::Method;
use serde::{Deserialize, de::DeserializeOwned};
use std::collections::VecDeque;

const PAGE_ROWS: u16 = 500;

#[derive(Deserialize)]
struct Page<Row> {
    /// The response of `who-can` calls its rows `users`.
    #[serde(alias = "users")]
    items: Vec<Row>,
    next: Option<String>,
}

#[derive(Debug)]
enum Source {
    /// A route that takes the cursor in its query. This is the request for its first page.
    Query(Request),
    /// The route `who-can`, which takes the cursor in its body.
    WhoCan { permission: String, object: String },
}

impl Source {
    fn request(&self, cursor: Option<&str>) -> Result<Request, Error> {
        match (self, cursor) {
            (Self::Query(first), None) => Ok(first.clone()),
            (Self::Query(first), Some(cursor)) => Ok(first.clone().query(&[("cursor", cursor.to_owned())])),
            (Self::WhoCan { permission, object }, cursor) => {
                let body = WhoCanRequest {
                    permission: parsed("permission", permission)?,
                    object: Some(object.clone()),
                    limit: Some(PAGE_ROWS),
                    cursor: cursor.map(str::to_owned),
                };
                question("/who-can", &body)
            }
        }
    }
}

#[derive(Debug)]
pub(super) struct Pages<Row> {
    charter: Charter,
    source: Source,
    rows: VecDeque<Row>,
    cursor: Option<String>,
    has_more_pages: bool,
}

impl<Row: DeserializeOwned> Pages<Row> {
    pub(super) fn new(charter: &Charter, path: &str, query: &[(&str, String)]) -> Self {
        let first = Request::new(Method::GET, path).query(query).query(&[("limit", PAGE_ROWS.to_string())]);
        Self::of(charter, Source::Query(first))
    }

    pub(super) fn of_who_can(charter: &Charter, permission: &str, object: &str) -> Self {
        Self::of(charter, Source::WhoCan { permission: permission.to_owned(), object: object.to_owned() })
    }

    fn of(charter: &Charter, source: Source) -> Self {
        Self { charter: charter.clone(), source, rows: VecDeque::new(), cursor: None, has_more_pages: true }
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

    async fn read_page(&self) -> Result<Page<Row>, Error> {
        let request = self.source.request(self.cursor.as_deref())?;
        // A page that leads to itself would never end the list.
        let fits = |page: &Page<Row>| page.next.is_none() || page.next != self.cursor;
        self.charter.transport.send(request, self.charter.acts_for.as_deref(), fits).await
    }
}
