//! The measured application: its tables on PostgreSQL, a server, and the command between them.

use crate::{
    child::memory_bytes,
    served::{
        application::catalog,
        server::{Server, built_program},
    },
    world::World,
};
use anyhow::ensure;
use charter_test_services::Postgres;
use std::{
    path::PathBuf,
    process::{Child, Command},
    time::{Duration, Instant},
};
use tempfile::TempDir;

/// The large customer has ten documents for each small customer, and so a thousand times a small customer's items.
const DOCS_OF_LARGE_PER_CUSTOMER: usize = 10;
const PASS_ENDED: &str = "everything was compared";

const FILE: &str = "
container_type: folder
users: SELECT id AS external_id, active, name AS display_name FROM people
customers: SELECT id AS external_id FROM customers
objects: {doc: 'SELECT id AS external_id, customer_id AS container FROM docs'}
members: SELECT user_id AS user, customer_id AS container FROM memberships
grants: >
  SELECT 'user:' || user_id AS subject, 'application.doc.read' AS permissions, 'doc:' || doc_id AS scope,
  customer_id AS container FROM shares
tables:
  people: {user: id, columns: [active, name]}
  customers: {container: id}
  memberships: {container: customer_id}
  docs: {container: customer_id}
  shares: {container: customer_id}
";

/// A small customer has 100 items: itself, 10 users with their memberships, 50 documents and 29 shares. Customer 0
/// is the large customer.
fn tables(customers: usize) -> String {
    let large = customers * DOCS_OF_LARGE_PER_CUSTOMER;
    format!(
        "CREATE TABLE customers AS SELECT c::bigint AS id FROM generate_series(0, {customers}) c;
         CREATE TABLE memberships AS SELECT id * 10 + n AS user_id, id AS customer_id
           FROM customers, generate_series(0, 9) n;
         CREATE TABLE people AS SELECT user_id AS id, true AS active, 'User ' || user_id AS name FROM memberships;
         CREATE TABLE docs AS SELECT id * 100 + n AS id, id AS customer_id FROM customers, generate_series(0, 49) n
           WHERE id > 0 UNION ALL SELECT 100000000 + n, 0 FROM generate_series(1, {large}) n;
         CREATE TABLE shares AS SELECT id * 100 + n AS doc_id, id * 10 AS user_id, id AS customer_id
           FROM customers, generate_series(0, 28) n WHERE id > 0;
         CREATE INDEX ON customers (id); CREATE INDEX ON people (id); CREATE INDEX ON memberships (customer_id);
         CREATE INDEX ON docs (id); CREATE INDEX ON docs (customer_id); CREATE INDEX ON shares (customer_id); ANALYZE"
    )
}

/// An application whose tables Charter already equals.
pub(super) struct Application {
    pub(super) server: Server,
    pub(super) postgres: Postgres,
    folder: TempDir,
    pub(super) customers: usize,
    pub(super) seconds_to_load: f64,
}

/// A running command. It is killed on drop.
pub(super) struct Following {
    child: Child,
    log: PathBuf,
    started: Instant,
}

pub(super) struct Pass {
    pub(super) seconds: f64,
    pub(super) peak_bytes: f64,
}

impl Application {
    pub(super) fn load(world: &World<'_>, customers: usize) -> anyhow::Result<Self> {
        let postgres = Postgres::start_durable()?;
        postgres.sql(&tables(customers))?;
        let folder = world.private_folder()?;
        std::fs::write(folder.path().join("sync.yaml"), FILE)?;
        let server = Server::with_integration(world, &catalog())?;
        let mut application = Self { server, postgres, folder, customers, seconds_to_load: 0.0 };
        let installed = application.command()?.arg("--install-triggers").output()?;
        ensure!(installed.status.success(), "no triggers: {}", String::from_utf8_lossy(&installed.stderr));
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
    pub(super) fn follow(&self) -> anyhow::Result<Following> {
        let log = self.folder.path().join("log");
        let child = self.command()?.arg("--follow").stderr(std::fs::File::create(&log)?).spawn()?;
        Ok(Following { child, log, started: Instant::now() })
    }

    pub(super) fn measure_pass(&self) -> anyhow::Result<Pass> {
        let mut following = self.follow()?;
        while !following.has_ended_pass()? {
            std::thread::sleep(Duration::from_millis(20));
        }
        let seconds = following.started.elapsed().as_secs_f64();
        Ok(Pass { seconds, peak_bytes: memory_bytes(following.child.id(), "VmHWM:")? as f64 })
    }
}

impl Following {
    pub(super) fn has_ended_pass(&mut self) -> anyhow::Result<bool> {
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
