//! The requests to the server: its comparison, and the reports on the database.

use crate::{
    error::Error,
    health::{self, Sign},
    item::Item,
};
use charter_client::{
    Client, Method, Request,
    header::HeaderName,
    types::{
        ComparisonRequest, ComparisonResponse, CurrentUser, MirrorDifference, SyncHead, SyncReport, SyncState,
    },
};
use serde::Serialize;
use serde_json::value::RawValue;
use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};
use uuid::Uuid;

const POLICY_VERSION_MIN: HeaderName = HeaderName::from_static("policy-version-min");
/// A report that hangs would keep the next report from being sent.
const REPORT_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) struct Api {
    client: Client,
    /// No comparison is answered from before the newest version that was seen. A server that lacks an earlier repair
    /// would not report that repair as surplus.
    seen_version: AtomicU64,
}

/// A page of a statement. Its items are sent as the rows give them, so that the server judges each value.
#[derive(Serialize)]
struct Page<'a> {
    cursor: &'a str,
    changes: Vec<&'a RawValue>,
}

/// A comparison that has begun.
pub(crate) struct Statement<'a> {
    api: &'a Api,
    /// `None` once the statement has ended.
    cursor: Option<String>,
    receipts: Vec<String>,
    /// The container that the statement is about, as `<type>:<id>`.
    pub(crate) container: String,
}

impl Api {
    pub(crate) fn new(client: Client) -> Self {
        Self { client, seen_version: AtomicU64::new(0) }
    }

    pub(crate) async fn begin(&self, beginning: &ComparisonRequest) -> Result<Statement<'_>, Error> {
        let reply = self.send(beginning).await?;
        let container = reply.container.ok_or(Error::Response("container"))?;
        let cursor = Some(reply.cursor.ok_or(Error::Response("cursor"))?);
        Ok(Statement { api: self, cursor, receipts: Vec::new(), container })
    }

    /// Returns the id of the application's service account, which no other application or installation has.
    pub(crate) async fn service_id(&self) -> Result<Uuid, Error> {
        Ok(self.client.get::<CurrentUser>("/user/me", &[]).await?.user.id.as_uuid())
    }

    pub(crate) async fn state(&self) -> Result<SyncState, Error> {
        Ok(self.client.get("/sync", &[]).await?)
    }

    pub(crate) async fn report(&self, report: &SyncReport) -> Result<SyncState, Error> {
        let request = Request::question("/sync/reports").timeout(REPORT_TIMEOUT).json(report)?;
        match self.client.send::<SyncState>(request).await {
            Ok(response) => {
                health::note(Sign::ServerAnswers);
                Ok(response.body)
            }
            // Another database has a higher counter.
            Err(error) if error.code() == Some("stale") => Err(Error::OtherDatabase),
            Err(error) => Err(error.into()),
        }
    }

    /// Waits until every ready server has all that the comparisons so far have seen and done.
    pub(crate) async fn wait_for_all_servers(&self) -> Result<SyncHead, Error> {
        let request = self.at_seen_version(Request::new(Method::GET, "/sync/head")).timeout(REPORT_TIMEOUT);
        Ok(self.client.send(request).await?.body)
    }

    pub(crate) fn seen_version(&self) -> u64 {
        self.seen_version.load(Ordering::SeqCst)
    }

    /// A restored installation may never reach the version that was seen before.
    pub(crate) fn forget_versions(&self) {
        self.seen_version.store(0, Ordering::SeqCst);
    }

    fn at_seen_version(&self, request: Request) -> Request {
        request.header(POLICY_VERSION_MIN, self.seen_version().to_string())
    }

    async fn send(
        &self,
        body: &(impl Serialize + Sync),
    ) -> Result<ComparisonResponse, charter_client::Error> {
        let request = self.at_seen_version(Request::question("/comparisons")).json(body)?;
        let reply = self.client.send::<ComparisonResponse>(request).await?.body;
        health::note(Sign::ServerAnswers);
        self.seen_version.fetch_max(reply.policy_version.get(), Ordering::SeqCst);
        Ok(reply)
    }
}

impl Statement<'_> {
    /// States a page of items. After an error, the statement is as it was before.
    pub(crate) async fn page(&mut self, items: &[Item]) -> Result<ComparisonResponse, Error> {
        let cursor = self.cursor.as_deref().ok_or(Error::Response("cursor"))?;
        let further = items.iter().flat_map(|item| &item.later_times).map(AsRef::as_ref);
        let changes = items.iter().map(|item| &*item.json).chain(further).collect();
        let mut reply = self.api.send(&Page { cursor, changes }).await?;
        attribute_later_times(&mut reply.differences, items);
        self.receipts.push(reply.receipt.take().ok_or(Error::Response("receipt"))?);
        self.cursor = reply.cursor.take();
        Ok(reply)
    }

    /// Returns the next page of what only Charter has, or `None` after the last page.
    pub(crate) async fn surplus(&mut self) -> Result<Option<ComparisonResponse>, Error> {
        let Some(cursor) = &self.cursor else { return Ok(None) };
        let receipts = Some(self.receipts.clone());
        let end =
            ComparisonRequest { cursor: Some(cursor.clone()), receipts, ..ComparisonRequest::default() };
        let mut reply = self.api.send(&end).await?;
        self.cursor = reply.cursor.take();
        Ok(Some(reply))
    }
}

/// The later times of grants are sent after all items of a page. This gives their differences to their own items.
fn attribute_later_times(differences: &mut Vec<MirrorDifference>, items: &[Item]) {
    let owners: Vec<usize> = items
        .iter()
        .enumerate()
        .flat_map(|(index, item)| item.later_times.iter().map(move |_| index))
        .collect();
    if owners.is_empty() {
        return;
    }
    for difference in differences.iter_mut() {
        let owner = difference.item.and_then(|index| owners.get(index.checked_sub(items.len())?));
        difference.item = owner.copied().or(difference.item);
    }
    // Of an item's differences, a refused one counts.
    differences.sort_by_key(|difference| (difference.item, difference.not_repaired.is_none()));
    differences.dedup_by_key(|difference| difference.item);
}
