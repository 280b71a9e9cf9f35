//! The requests to the server: its comparison, and the reports on the database.

use crate::{
    error::Error,
    health::{self, Sign},
    item::Item,
    report::Outcome,
};
use charter_client::{
    Client, Method, Request,
    header::HeaderName,
    types::{SyncHead, SyncReport, SyncState},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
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

/// The access that the tables don't state. An absent user or customer loses it until their return is confirmed.
#[derive(Serialize)]
pub(crate) struct Withhold {
    pub(crate) grants: bool,
    pub(crate) members: bool,
    pub(crate) stated_owners: Vec<String>,
}

/// The request that begins a statement.
#[derive(Default, Serialize)]
pub(crate) struct Beginning<'a> {
    pub(crate) container: Option<String>,
    pub(crate) types: Vec<&'a str>,
    pub(crate) kinds: Vec<&'static str>,
    pub(crate) split_by: Option<&'a str>,
    pub(crate) withhold: Option<Withhold>,
    pub(crate) dry_run: bool,
    pub(crate) allow_empty: bool,
}

#[derive(Serialize)]
struct Continuation<'a> {
    cursor: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<&'a [Item]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    receipts: Option<&'a [String]>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Reply {
    cursor: Option<String>,
    receipt: Option<String>,
    container: Option<String>,
    pub(crate) differences: Vec<Reported>,
    pub(crate) found_in: Vec<String>,
    pub(crate) surplus_left: bool,
    policy_version: u64,
}

#[derive(Deserialize)]
pub(crate) struct Reported {
    pub(crate) outcome: Outcome,
    pub(crate) item: Option<usize>,
    pub(crate) change: Option<Value>,
    #[serde(default)]
    pub(crate) changed: Vec<String>,
    pub(crate) not_repaired: Option<NotRepaired>,
    #[serde(default)]
    pub(crate) unfinished: bool,
}

#[derive(Deserialize)]
pub(crate) struct NotRepaired {
    pub(crate) code: String,
    pub(crate) detail: String,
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

    pub(crate) async fn begin(&self, beginning: &Beginning<'_>) -> Result<Statement<'_>, Error> {
        let reply = self.send(beginning).await?;
        let container = reply.container.ok_or(Error::Response("container"))?;
        let cursor = Some(reply.cursor.ok_or(Error::Response("cursor"))?);
        Ok(Statement { api: self, cursor, receipts: Vec::new(), container })
    }

    /// Returns the id of the application's service account, which no other application or installation has.
    pub(crate) async fn service_id(&self) -> Result<Uuid, Error> {
        let me = self.client.send::<Value>(Request::new(Method::GET, "/user/me")).await?.body;
        me.pointer("/user/id")
            .and_then(Value::as_str)
            .and_then(|id| id.parse().ok())
            .ok_or(Error::Response("user"))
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

    async fn send(&self, body: &(impl Serialize + Sync)) -> Result<Reply, charter_client::Error> {
        let request = self.at_seen_version(Request::question("/comparisons")).json(body)?;
        let reply = self.client.send::<Reply>(request).await?.body;
        health::note(Sign::ServerAnswers);
        self.seen_version.fetch_max(reply.policy_version, Ordering::SeqCst);
        Ok(reply)
    }
}

impl Statement<'_> {
    /// States a page of items. After an error, the statement is as it was before.
    pub(crate) async fn page(&mut self, items: &[Item]) -> Result<Reply, Error> {
        let cursor = self.cursor.as_deref().ok_or(Error::Response("cursor"))?;
        let mut reply = self.api.send(&Continuation { cursor, changes: Some(items), receipts: None }).await?;
        self.receipts.push(reply.receipt.take().ok_or(Error::Response("receipt"))?);
        self.cursor = reply.cursor.take();
        Ok(reply)
    }

    /// Returns the next page of what only Charter has, or `None` after the last page.
    pub(crate) async fn surplus(&mut self) -> Result<Option<Reply>, Error> {
        let Some(cursor) = &self.cursor else { return Ok(None) };
        let mut reply =
            self.api.send(&Continuation { cursor, changes: None, receipts: Some(&self.receipts) }).await?;
        self.cursor = reply.cursor.take();
        Ok(Some(reply))
    }
}
