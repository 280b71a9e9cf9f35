//! Measures `charter application sync --follow` on PostgreSQL: a whole pass, and how soon a committed revocation takes
//! effect during that pass and after it.

use super::{
    application::{READ, catalog},
    client::{Client, request},
    server::{Server, built_program},
};
use crate::{
    child::memory_bytes,
    measure::{Spread, time},
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use charter_test_services::Postgres;
use serde_json::json;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use std::{
    path::PathBuf,
    process::{Child, Command},
    time::{Duration, Instant},
};
use tempfile::TempDir;

const CUSTOMERS: usize = 10_000;
/// The large customer has ten documents for each small customer, and so a thousand times a small customer's items.
const DOCS_OF_LARGE_PER_CUSTOMER: usize = 10;
const TRANSACTION_EVERY: Duration = Duration::from_millis(20);
const SECONDS_WITHOUT_PASS: u64 = 20;
const GIVE_UP_AFTER: Duration = Duration::from_secs(60);
const PASS_ENDED: &str = "everything was compared";

const FILE: &str = "
container_type: folder
users: SELECT id AS external_id FROM people
customers: SELECT id AS external_id FROM customers
objects: {doc: 'SELECT id AS external_id, customer_id AS container FROM docs'}
members: SELECT id AS user, customer_id AS container FROM people
grants: >
  SELECT 'user:' || user_id AS subject, 'application.doc.read' AS permissions, 'doc:' || doc_id AS scope,
  customer_id AS container FROM shares
";

/// A small customer has 100 items: itself, 5 users with their memberships, 60 documents and 29 shares. Customer 0 is
/// the large customer.
fn tables(customers: usize) -> String {
    let large = customers * DOCS_OF_LARGE_PER_CUSTOMER;
    format!(
        "CREATE TABLE customers AS SELECT c::bigint AS id FROM generate_series(0, {customers}) c;
         CREATE TABLE people AS SELECT id * 10 + n AS id, id AS customer_id FROM customers, generate_series(0, 4) n;
         CREATE TABLE docs AS SELECT id * 100 + n AS id, id AS customer_id FROM customers, generate_series(0, 59) n
           WHERE id > 0 UNION ALL SELECT 100000000 + n, 0 FROM generate_series(1, {large}) n;
         CREATE TABLE shares AS SELECT id * 100 + n AS doc_id, id * 10 AS user_id, id AS customer_id
           FROM customers, generate_series(0, 28) n WHERE id > 0;
         CREATE TABLE charter_marks (id bigserial PRIMARY KEY, changed text);
         CREATE INDEX ON customers (id); CREATE INDEX ON people (id); CREATE INDEX ON people (customer_id);
         CREATE INDEX ON docs (id); CREATE INDEX ON docs (customer_id); CREATE INDEX ON shares (customer_id); ANALYZE"
    )
}

/// An application whose tables Charter already equals.
struct Application {
    server: Server,
    postgres: Postgres,
    folder: TempDir,
    customers: usize,
    seconds_to_load: f64,
}

/// A running command. It is killed on drop.
struct Following {
    child: Child,
    log: PathBuf,
    started: Instant,
}

struct Pass {
    seconds: f64,
    peak_bytes: f64,
}

impl Application {
    fn load(world: &World<'_>, customers: usize) -> anyhow::Result<Self> {
        let postgres = Postgres::start_durable()?;
        postgres.sql(&tables(customers))?;
        let folder = world.private_folder()?;
        std::fs::write(folder.path().join("sync.yaml"), FILE)?;
        let server = Server::with_integration(world, &catalog())?;
        let mut application = Self { server, postgres, folder, customers, seconds_to_load: 0.0 };
        let started = Instant::now();
        let loaded = application.command()?.output()?;
        ensure!(loaded.status.success(), "the first run failed: {}", String::from_utf8_lossy(&loaded.stderr));
        application.seconds_to_load = started.elapsed().as_secs_f64();
        application.server.wait_for_tables()?;
        application.server.wait_until_idle()?;
        Ok(application)
    }

    fn command(&self) -> anyhow::Result<Command> {
        let mut command = Command::new(built_program()?);
        command.env_clear().env("HOME", self.folder.path()).env("CHARTER_TOKEN", &self.server.service_token);
        command.env("CHARTER_SERVER", format!("http://127.0.0.1:{}", self.server.port()));
        command.env("CHARTER_SYNC_DATABASE", self.postgres.admin_url());
        command.args(["application", "sync"]).arg(self.folder.path().join("sync.yaml"));
        Ok(command)
    }

    /// Starts the command, which begins with a whole pass.
    fn follow(&self) -> anyhow::Result<Following> {
        let log = self.folder.path().join("log");
        let child = self.command()?.arg("--follow").stderr(std::fs::File::create(&log)?).spawn()?;
        Ok(Following { child, log, started: Instant::now() })
    }

    fn measure_pass(&self) -> anyhow::Result<Pass> {
        let mut following = self.follow()?;
        while !following.has_ended_pass()? {
            std::thread::sleep(TRANSACTION_EVERY);
        }
        let seconds = following.started.elapsed().as_secs_f64();
        Ok(Pass { seconds, peak_bytes: memory_bytes(following.child.id(), "VmHWM:")? as f64 })
    }
}

impl Following {
    fn has_ended_pass(&mut self) -> anyhow::Result<bool> {
        let log = std::fs::read_to_string(&self.log)?;
        ensure!(self.child.try_wait()?.is_none() && !log.contains("WARN"), "the command has failed: {log}");
        Ok(log.contains(PASS_ENDED))
    }
}

impl Drop for Following {
    fn drop(&mut self) {
        // This fails if the process has ended already.
        drop(self.child.kill().and_then(|()| self.child.wait()));
    }
}

/// Revokes one share after the other, and asks until each revocation has taken effect.
struct Revoker<'a> {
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
    fn new(application: &'a Application) -> anyhow::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let connection = runtime.block_on(PgConnection::connect(&application.postgres.admin_url()))?;
        Ok(Self {
            application,
            runtime,
            connection,
            client: Client::connect(application.server.port())?,
            count: 0,
        })
    }

    fn revoke(&mut self) -> anyhow::Result<Awaited> {
        let customer = 1 + self.count * 7_919 % self.application.customers;
        let doc = customer * 100 + self.count / self.application.customers;
        self.count += 1;
        let question =
            json!({"user": (customer * 10).to_string(), "permission": READ, "object": format!("doc:{doc}")});
        let check = request("/api/v1/check", &self.application.server.service_token, Some(&question));
        ensure!(self.client.ask(&check)?["allowed"] == true, "document {doc} is not shared");
        let statements = format!(
            "DELETE FROM shares WHERE customer_id = {customer} AND doc_id = {doc};
             INSERT INTO charter_marks (changed) VALUES ('folder:{customer}')"
        );
        self.runtime.block_on(sqlx::raw_sql(AssertSqlSafe(statements)).execute(&mut self.connection))?;
        Ok(Awaited { check, committed_at: Instant::now() })
    }

    /// Returns the sorted nanoseconds from each commit to the first check that says no.
    fn measure_until(
        &mut self,
        mut is_over: impl FnMut() -> anyhow::Result<bool>,
    ) -> anyhow::Result<Vec<f64>> {
        let mut delays = Vec::new();
        let mut awaited: Vec<Awaited> = Vec::new();
        let mut next = Some(Instant::now());
        while next.is_some() || !awaited.is_empty() {
            if let Some(due) = next.filter(|due| *due <= Instant::now()) {
                awaited.push(self.revoke()?);
                next = (!is_over()?).then_some(due + TRANSACTION_EVERY);
            }
            for revocation in std::mem::take(&mut awaited) {
                let waited = revocation.committed_at.elapsed();
                ensure!(waited < GIVE_UP_AFTER, "a revocation has not taken effect");
                if self.client.ask(&revocation.check)?["allowed"] == true {
                    awaited.push(revocation);
                } else {
                    delays.push(revocation.committed_at.elapsed().as_nanos() as f64);
                }
            }
            std::thread::sleep(Duration::from_millis(4));
        }
        delays.sort_by(f64::total_cmp);
        Ok(delays)
    }
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section("An application's own tables");
    let tenth = Application::load(world, CUSTOMERS / 10)?.measure_pass()?;
    let application = Application::load(world, CUSTOMERS)?;
    let whole = application.measure_pass()?;
    report.paragraph(&format!(
        "The first run loaded 1.1 million items in {:.0} s.",
        application.seconds_to_load
    ));
    report.head(&["a whole pass without differences", "time", "the command's largest memory"]);
    for (what, pass) in [("110,000 items", &tenth), ("1,100,000 items", &whole)] {
        report.row(&[
            what.to_owned(),
            format!("{:.1} s", pass.seconds),
            format!("{:.0} MB", pass.peak_bytes / 1e6),
        ]);
    }
    report.paragraph("");
    let megabytes = whole.peak_bytes / 1e6;
    report.goal(
        "the memory of a whole pass",
        "at most 200 MB",
        &format!("{megabytes:.0} MB"),
        megabytes <= 200.0,
    );
    report.at_most(
        "a whole pass",
        12.0,
        "with a tenth of the items",
        Spread::of(vec![whole.seconds / tenth.seconds]),
    );

    let mut following = application.follow()?;
    let mut revoker = Revoker::new(&application)?;
    let during = revoker.measure_until(|| following.has_ended_pass())?;
    let end = Instant::now() + Duration::from_secs(SECONDS_WITHOUT_PASS);
    let afterwards = revoker.measure_until(|| Ok(Instant::now() > end))?;
    report.head(&["from a commit to its revocation, at 50 a second", "count", "median", "p99", "longest"]);
    let mut goals = Vec::new();
    for (what, delays) in [("during a whole pass", during), ("without a pass", afterwards)] {
        let at =
            |percent: usize| delays.get((delays.len() - 1) * percent / 100).copied().context("no revocation");
        report.row(&[
            what.to_owned(),
            delays.len().to_string(),
            time(at(50)?),
            time(at(99)?),
            time(at(100)?),
        ]);
        goals.push((what, at(99)?));
    }
    report.paragraph("");
    for (what, p99) in goals {
        report.goal(&format!("a revocation's p99 {what}"), "at most 250 ms", &time(p99), p99 <= 250e6);
    }
    Ok(())
}
