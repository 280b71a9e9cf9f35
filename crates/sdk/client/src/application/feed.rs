//! Follows the changes of access: waits for more, and goes on after an outage or a replaced history.

use super::{
    arguments::ObjectName,
    charter::Charter,
    error::{Error, ErrorKind},
};
use crate::request::Request;
use charter_api_types::{AccessFeedChange, AccessFeedPage};
use reqwest::Method;
use std::time::Duration;

const WAIT: Duration = Duration::from_secs(20);
const OUTAGE_PAUSE: Duration = Duration::from_secs(1);

/// What a feed is limited to, and where it begins.
#[derive(Debug, Clone, Default)]
pub struct FeedOptions {
    /// The type of the objects.
    pub object_type: Option<String>,
    /// A container, such as `folder:acme` or `project:7`.
    pub within: Option<String>,
    /// Whether a feed without a cursor begins with the next change, and not with the present state.
    pub start_now: bool,
    /// The cursor of the last page that you stored.
    pub cursor: Option<String>,
}

/// The next changes of a [`Feed`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct FeedPage {
    /// Whether the present state begins here, so that you must delete all your rows first.
    pub reset: bool,
    /// The changes, oldest first. In each change, apply `lost` before `gained`.
    pub changes: Vec<AccessFeedChange>,
    /// Store the cursor in one transaction with the changes.
    pub cursor: String,
    /// Whether the page reaches the present.
    pub caught_up: bool,
    /// Why Charter did not answer. Such a page has no changes, and the feed tries again.
    pub outage: Option<Error>,
}

/// Who gains and loses a permission, page by page and without an end.
#[derive(Debug)]
#[must_use]
pub struct Feed {
    charter: Charter,
    permission: String,
    /// Its cursor moves with each page, and is dropped when the state is loaded again.
    options: FeedOptions,
    cursor_of_last_page: Option<String>,
    has_caught_up: bool,
    pause: Duration,
}

impl Charter {
    /// Begins to follow who gains and loses the permission. It sends nothing until [`Feed::next_page`] is called.
    pub fn feed(&self, permission: impl AsRef<str>, options: FeedOptions) -> Feed {
        Feed {
            charter: self.clone(),
            permission: permission.as_ref().to_owned(),
            options,
            cursor_of_last_page: None,
            has_caught_up: false,
            pause: Duration::ZERO,
        }
    }
}

impl Feed {
    /// Waits for the next page. If the future is dropped, no change is lost.
    pub async fn next_page(&mut self) -> Result<FeedPage, Error> {
        tokio::time::sleep(self.pause).await;
        loop {
            match self.charter.transport.send(self.request()?, None, |_| true).await {
                Ok(page) => return Ok(self.advance(page)),
                Err(error) if self.loads_state_after(&error) => self.options.cursor = None,
                Err(error) => return self.report_outage(error),
            }
        }
    }

    fn request(&self) -> Result<Request, Error> {
        // The server waits only after the consumer was told that it has caught up, so that this news is not delayed.
        let wait = if self.has_caught_up { WAIT } else { Duration::ZERO };
        let start = if self.options.start_now { "now" } else { "state" };
        let mut query = vec![
            ("permission", self.permission.clone()),
            ("start", start.to_owned()),
            ("wait", wait.as_secs().to_string()),
        ];
        if let Some(object_type) = &self.options.object_type {
            query.push(("type", object_type.clone()));
        }
        if let Some(within) = &self.options.within {
            query.push(("folder", ObjectName::parse(within)?.as_container()));
        }
        if let Some(cursor) = self.options.cursor.as_ref().filter(|cursor| !cursor.is_empty()) {
            query.push(("cursor", cursor.clone()));
        }
        let request = Request::new(Method::GET, "/access-changes").query(&query);
        Ok(Request { feed_wait: Some(wait), ..request })
    }

    fn advance(&mut self, page: AccessFeedPage) -> FeedPage {
        let AccessFeedPage { reset, changes, cursor, caught_up, .. } = page;
        self.options.cursor = Some(cursor.clone());
        self.cursor_of_last_page = Some(cursor.clone());
        self.has_caught_up = caught_up;
        self.pause = Duration::ZERO;
        FeedPage { reset, changes, cursor, caught_up, outage: None }
    }

    fn loads_state_after(&self, error: &Error) -> bool {
        error.code() == "history_replaced" && self.options.cursor.is_some() && !self.options.start_now
    }

    fn report_outage(&mut self, error: Error) -> Result<FeedPage, Error> {
        // Before the first page, the address may simply be wrong.
        let Some(cursor) = self.cursor_of_last_page.clone() else { return Err(error) };
        if error.kind() != ErrorKind::Unavailable {
            return Err(error);
        }
        self.has_caught_up = false;
        self.pause = error.retry_after().unwrap_or_default().max(OUTAGE_PAUSE);
        Ok(FeedPage { reset: false, changes: Vec::new(), cursor, caught_up: false, outage: Some(error) })
    }
}
