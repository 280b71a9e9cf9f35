//! Real servers that share a world's log in a temporary PostgreSQL, whose commits are durable.

use super::{
    process::Process,
    server::{
        ADMINISTRATOR_TOKEN, DECIDING_SERVICE, RAISED_RATE_LIMITS, SERVICE_TOKEN, install_on, serve,
        wait_for_tables,
    },
};
use crate::{logs, report::Report, world::World};
use charter_store_postgres::{Access, PostgresStore, migrate};
use charter_test_services::Postgres;
use std::path::Path;
use tempfile::TempDir;

/// Where writers append once the servers have ended.
pub(super) enum Log<'a> {
    /// To a copy of this installation.
    Sqlite(&'a Path),
    /// One writer for each data folder.
    Postgres { url: &'a str, folders: Vec<&'a Path> },
}

/// The servers end before their folders and their database.
pub(super) struct Fleet {
    servers: Vec<Process>,
    folders: Vec<TempDir>,
    pub(super) url: String,
    pub(super) service_token: String,
    pub(super) administrator_token: String,
    pub(super) postgres: Postgres,
}

impl Fleet {
    /// Prepares the installation, without a running server. If there is no PostgreSQL, it reports that instead.
    pub(super) fn install(report: &mut Report, world: &World<'_>) -> anyhow::Result<Option<Self>> {
        let postgres = match Postgres::start_durable() {
            Ok(postgres) => postgres,
            Err(error) => {
                report.paragraph(&format!("PostgreSQL was not measured: {error:#}."));
                return Ok(None);
            }
        };
        let database = postgres.database("bench")?;
        let url = database.server_url.clone();
        let folder = world.private_folder()?;
        tokio::runtime::Runtime::new()?.block_on(async {
            migrate(&database.owner_url.parse()?, Some(&database.server_role)).await?;
            let store = PostgresStore::open(&url.parse()?, folder.path(), Access::Server).await?;
            logs::write(store.as_ref(), world.workload().events()).await
        })?;
        install_on(folder.path(), &["--database-url", &url], &DECIDING_SERVICE)?;
        let administrator_token = std::fs::read_to_string(folder.path().join(ADMINISTRATOR_TOKEN))?;
        let service_token = std::fs::read_to_string(folder.path().join(SERVICE_TOKEN))?;
        // Otherwise the database writes all this to disk during the first measurement.
        postgres.sql("CHECKPOINT")?;
        Ok(Some(Self {
            servers: Vec::new(),
            folders: Vec::new(),
            url,
            service_token,
            administrator_token,
            postgres,
        }))
    }

    /// Starts servers with further options, until so many run.
    pub(super) fn grow_to(
        &mut self,
        world: &World<'_>,
        servers: usize,
        options: &[&str],
    ) -> anyhow::Result<()> {
        let options = [&["--database-url", &self.url], RAISED_RATE_LIMITS.as_slice(), options].concat();
        while self.servers.len() < servers {
            let folder = world.private_folder()?;
            self.servers.push(serve(folder.path(), &options)?);
            self.folders.push(folder);
        }
        wait_for_tables(self.servers[0].port, &self.administrator_token)?;
        self.servers.iter().try_for_each(Process::wait_until_idle)
    }

    /// Keeps the first server, and starts the second server again with another address of the database.
    pub(super) fn move_second_server(&mut self, url: &str) -> anyhow::Result<()> {
        self.servers.truncate(2);
        // The server leaves a snapshot, so its next start does not read the whole log.
        self.servers.remove(1).stop()?;
        let options = [&["--database-url", url], RAISED_RATE_LIMITS.as_slice()].concat();
        self.servers.push(serve(self.folders[1].path(), &options)?);
        Ok(())
    }

    /// Ends all servers, and returns their log with the data folders of so many.
    pub(super) fn stop(&mut self, folders: usize) -> Log<'_> {
        self.servers.clear();
        Log::Postgres {
            url: &self.url,
            folders: self.folders.iter().take(folders).map(TempDir::path).collect(),
        }
    }

    pub(super) fn ports(&self) -> Vec<u16> {
        self.servers.iter().map(|server| server.port).collect()
    }
}
