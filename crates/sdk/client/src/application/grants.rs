//! The grants on an object, page by page.

use super::{arguments::ObjectName, charter::Charter, error::Error};
use crate::request::Request;
use charter_api_types::{Grant, List};
use reqwest::Method;
use std::collections::VecDeque;

const PAGE_ROWS: usize = 500;

/// The grants on an object. It reads a page when it needs one.
#[derive(Debug)]
#[must_use]
pub struct Grants {
    charter: Charter,
    object: String,
    rows: VecDeque<Grant>,
    cursor: Option<String>,
    has_more_pages: bool,
}

impl Charter {
    /// Begins to read the grants on an object itself, without those of its folders.
    pub fn grants(&self, object: &str) -> Grants {
        let object = object.to_owned();
        Grants { charter: self.clone(), object, rows: VecDeque::new(), cursor: None, has_more_pages: true }
    }
}

impl Grants {
    /// Returns the next grant, or `None` after the last. After an error it can be called again.
    pub async fn try_next(&mut self) -> Result<Option<Grant>, Error> {
        while self.rows.is_empty() && self.has_more_pages {
            let page = self.read_page().await?;
            self.rows = page.items.into();
            self.has_more_pages = page.next.is_some();
            self.cursor = page.next;
        }
        Ok(self.rows.pop_front())
    }

    async fn read_page(&self) -> Result<List<Grant>, Error> {
        ObjectName::parse(&self.object)?;
        let mut query = vec![("scope", self.object.clone()), ("limit", PAGE_ROWS.to_string())];
        query.extend(self.cursor.clone().map(|cursor| ("cursor", cursor)));
        let request = Request::new(Method::GET, "/grants").query(&query);
        // A page that leads to itself would never end the list.
        let fits = |page: &List<Grant>| page.next.is_none() || page.next != self.cursor;
        self.charter.transport.send(request, self.charter.acts_for.as_deref(), fits).await
    }
}
