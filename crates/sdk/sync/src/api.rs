//! The requests of the server's comparison.

use crate::{
    error::Error,
    health::{self, Sign},
    item::Item,
    report::Outcome,
};
use charter_client::{Client, Method, Request, header::HeaderName};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

const POLICY_VERSION_MIN: HeaderName = HeaderName::from_static("policy-version-min");
/// After this time, servers that lack a version which was seen earlier are taken for a restored installation.
const RESTORED_AFTER: Duration = Duration::from_secs(30);

pub(crate) struct Api {
    client: Client,
    seen: Mutex<Seen>,
    was_restored: AtomicBool,
}

/// No request is answered from before the newest version that was seen. A server that lacks an earlier repair would not
/// report that repair as surplus.
#[derive(Default)]
struct Seen {
    version: u64,
    unreached_since: Option<Instant>,
}

/// The request that begins a statement.
#[derive(Default, Serialize)]
pub(crate) struct Beginning<'a> {
    pub(crate) container: Option<String>,
    pub(crate) types: Vec<&'a str>,
    pub(crate) kinds: Vec<&'static str>,
    pub(crate) split_by: Option<&'a str>,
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
        Self { client, seen: Mutex::default(), was_restored: AtomicBool::new(false) }
    }

    pub(crate) async fn begin(&self, beginning: &Beginning<'_>) -> Result<Statement<'_>, Error> {
        let reply = self.send(beginning).await?;
        let container = reply.container.ok_or(Error::Response("container"))?;
        let cursor = Some(reply.cursor.ok_or(Error::Response("cursor"))?);
        Ok(Statement { api: self, cursor, receipts: Vec::new(), container })
    }

    /// Returns the id of the application's service account, which no other application or installation has.
    pub(crate) async fn service_id(&self) -> Result<String, Error> {
        let me = self.client.send::<Value>(Request::new(Method::GET, "/user/me")).await?.body;
        me.pointer("/user/id").and_then(Value::as_str).map(str::to_owned).ok_or(Error::Response("user"))
    }

    pub(crate) fn note_restore(&self) {
        self.was_restored.store(true, Ordering::Relaxed);
    }

    /// Returns once that Charter has lost changes, after which everything must be compared.
    pub(crate) fn take_restore(&self) -> bool {
        self.was_restored.swap(false, Ordering::Relaxed)
    }

    async fn send(&self, body: &(impl Serialize + Sync)) -> Result<Reply, charter_client::Error> {
        let version = self.seen.lock().unwrap_or_else(PoisonError::into_inner).version;
        let request =
            Request::question("/comparisons").header(POLICY_VERSION_MIN, version.to_string()).json(body)?;
        let result = self.client.send::<Reply>(request).await.map(|response| response.body);
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        match &result {
            Ok(reply) => {
                health::note(Sign::ServerAnswers);
                *seen = Seen { version: seen.version.max(reply.policy_version), unreached_since: None };
            }
            Err(error) if error.code() == Some("version_not_reached") => {
                if seen.unreached_since.get_or_insert_with(Instant::now).elapsed() > RESTORED_AFTER {
                    *seen = Seen::default();
                    self.note_restore();
                }
            }
            Err(_) => {}
        }
        result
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
