//! One PostgreSQL for all servers, with a database for each. Its commits are durable.

use anyhow::Context;
use charter_test_services::{Postgres, PostgresSettings};
use sqlx::{Connection, PgConnection};

/// Each database fits into the cache, and the planner knows that reading at random is cheap.
const PARAMETERS: [&str; 4] =
    ["shared_buffers=2GB", "random_page_cost=1.1", "max_wal_size=4GB", "track_commit_timestamp=on"];

pub(super) fn start_postgres() -> anyhow::Result<Postgres> {
    let parameters = PARAMETERS.map(str::to_owned).into();
    Postgres::start_with(&PostgresSettings { durable: true, parameters, ..PostgresSettings::default() })
}

/// A database, as its superuser sees it.
pub(super) struct Database {
    pub(super) url: String,
}

impl Database {
    pub(super) fn create(postgres: &Postgres, name: &str) -> anyhow::Result<Self> {
        postgres.sql(&format!("CREATE DATABASE {name}"))?;
        Self::existing(postgres, name)
    }

    pub(super) fn existing(postgres: &Postgres, name: &str) -> anyhow::Result<Self> {
        let admin_url = postgres.admin_url();
        let (server, _) = admin_url.rsplit_once('/').context("a URL names its database")?;
        Ok(Self { url: format!("{server}/{name}?sslmode=disable") })
    }

    /// Updates the planner's statistics, and writes everything to the disk so that this disturbs no measurement.
    /// Returns the size of the database in bytes.
    pub(super) fn settle(&self) -> anyhow::Result<f64> {
        self.run(async |connection| {
            sqlx::raw_sql("VACUUM ANALYZE").execute(&mut *connection).await?;
            sqlx::raw_sql("CHECKPOINT").execute(&mut *connection).await?;
            let size = sqlx::query_scalar::<_, i64>("SELECT pg_database_size(current_database())");
            Ok(size.fetch_one(connection).await? as f64)
        })
    }

    pub(super) fn analyze(&self) -> anyhow::Result<()> {
        self.run(async |connection| sqlx::raw_sql("ANALYZE").execute(connection).await.map(drop))
    }

    fn run<T>(&self, work: impl AsyncFnOnce(&mut PgConnection) -> sqlx::Result<T>) -> anyhow::Result<T> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        Ok(runtime.block_on(async { work(&mut PgConnection::connect(&self.url).await?).await })?)
    }
}
