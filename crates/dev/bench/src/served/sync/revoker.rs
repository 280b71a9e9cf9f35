//! Takes access away in the application's tables, and measures when that takes effect.

use super::application::Application;
use crate::served::{
    application::READ,
    client::{Client, request},
};
use anyhow::ensure;
use serde_json::json;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use std::time::{Duration, Instant};

const GIVE_UP_AFTER: Duration = Duration::from_secs(60);
/// The pause of the SDKs' middleware between two looks at the marks.
const WAIT_PAUSE: Duration = Duration::from_millis(10);

/// The ways in which a user loses a shared document.
#[derive(Clone, Copy)]
pub(super) enum Revocation {
    OfShare,
    OfMembership,
    Suspension,
}

/// Revokes access in one small customer after the other.
pub(super) struct Revoker<'a> {
    application: &'a Application,
    runtime: tokio::runtime::Runtime,
    connection: PgConnection,
    client: Client,
    count: usize,
}

/// A committed revocation that has not taken effect yet.
struct Awaited {
    check: Vec<u8>,
    committed_at: Instant,
}

impl<'a> Revoker<'a> {
    pub(super) fn new(application: &'a Application) -> anyhow::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let connection = runtime.block_on(PgConnection::connect(&application.postgres.admin_url()))?;
        let client = Client::connect(application.server.port())?;
        Ok(Self { application, runtime, connection, client, count: 0 })
    }

    pub(super) fn commit(&mut self, statement: String) -> anyhow::Result<()> {
        self.runtime.block_on(sqlx::raw_sql(AssertSqlSafe(statement)).execute(&mut self.connection))?;
        Ok(())
    }

    fn number(&mut self, query: String) -> anyhow::Result<i64> {
        Ok(self.runtime.block_on(sqlx::query_scalar(AssertSqlSafe(query)).fetch_one(&mut self.connection))?)
    }

    pub(super) fn waiting_marks(&mut self) -> anyhow::Result<i64> {
        self.number("SELECT count(*) FROM charter_marks".to_owned())
    }

    fn newest_mark(&mut self) -> anyhow::Result<i64> {
        self.number("SELECT COALESCE(MAX(id), 0) FROM charter_marks".to_owned())
    }

    fn revoke(&mut self, revocation: Revocation) -> anyhow::Result<Awaited> {
        let customer = 1 + self.count * 7_919 % self.application.customers;
        let user = customer * 10;
        let doc = customer * 100 + self.count / self.application.customers;
        self.count += 1;
        let question = json!({"user": user.to_string(), "permission": READ, "object": format!("doc:{doc}")});
        let check = request("/api/v1/check", &self.application.server.service_token, Some(&question));
        ensure!(self.client.ask(&check)?["allowed"] == true, "document {doc} is not shared");
        self.commit(match revocation {
            Revocation::OfShare => {
                format!("DELETE FROM shares WHERE customer_id = {customer} AND doc_id = {doc}")
            }
            Revocation::OfMembership => {
                format!("DELETE FROM memberships WHERE customer_id = {customer} AND user_id = {user}")
            }
            Revocation::Suspension => format!("UPDATE people SET active = false WHERE id = {user}"),
        })?;
        Ok(Awaited { check, committed_at: Instant::now() })
    }

    /// Commits a revocation after each pause. Returns the nanoseconds from each commit to the first check that says no.
    pub(super) fn measure_until(
        &mut self,
        revocation: Revocation,
        pause: Duration,
        mut is_over: impl FnMut() -> anyhow::Result<bool>,
    ) -> anyhow::Result<Vec<f64>> {
        let mut delays = Vec::new();
        let mut awaited: Vec<Awaited> = Vec::new();
        let mut next = Some(Instant::now());
        while next.is_some() || !awaited.is_empty() {
            if let Some(due) = next.filter(|due| *due <= Instant::now()) {
                awaited.push(self.revoke(revocation)?);
                next = (!is_over()?).then_some(due + pause);
            }
            for revoked in std::mem::take(&mut awaited) {
                ensure!(revoked.committed_at.elapsed() < GIVE_UP_AFTER, "a revocation has not taken effect");
                if self.client.ask(&revoked.check)?["allowed"] == true {
                    awaited.push(revoked);
                } else {
                    delays.push(revoked.committed_at.elapsed().as_nanos() as f64);
                }
            }
            std::thread::sleep(Duration::from_millis(4));
        }
        Ok(delays)
    }

    /// Revokes a share, and waits for the commit as the SDKs' middleware does. Returns the nanoseconds of the wait.
    pub(super) fn measure_wait(&mut self) -> anyhow::Result<f64> {
        let before = self.newest_mark()?;
        let revoked = self.revoke(Revocation::OfShare)?;
        let after = self.newest_mark()?;
        let own_marks = format!("SELECT count(*) FROM charter_marks WHERE id > {before} AND id <= {after}");
        while self.number(own_marks.clone())? > 0 {
            ensure!(revoked.committed_at.elapsed() < GIVE_UP_AFTER, "a wait has not ended");
            std::thread::sleep(WAIT_PAUSE);
        }
        let waited = revoked.committed_at.elapsed();
        ensure!(self.client.ask(&revoked.check)?["allowed"] == false, "a check says yes after the wait");
        Ok(waited.as_nanos() as f64)
    }
}
