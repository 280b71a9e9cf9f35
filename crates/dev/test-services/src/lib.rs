//! Temporary PostgreSQL, NATS, S3, Samba and Kubernetes servers on loopback, for development and tests, and a
//! proxy that makes the way to them fail. It also gives tests the previous release's files and the upgrade steps.
//!
//! Owns finding the programs, starting them on free ports in separate folders, and removing everything afterwards, even
//! if the parent process is killed. Must not know the product: it only handles URLs and folders.

mod command;
mod database;
mod find;
mod folder;
mod kerberos;
mod kubernetes;
mod long_link;
mod mysql;
mod nats;
mod pgbouncer;
mod postgres;
mod previous_release;
mod process;
mod proxy;
mod s3;
mod samba;
mod shared;
mod tool;
mod upgrade_steps;

pub use command::{Arguments, run};
pub use database::Database;
pub use find::postgres_bin;
pub use kerberos::Kdc;
pub use kubernetes::Kubernetes;
pub use long_link::LongLink;
pub use mysql::MySql;
pub use nats::{Nats, NatsSettings};
pub use pgbouncer::PgBouncer;
pub use postgres::{Postgres, PostgresSettings, StopMode};
pub use previous_release::files_of_previous_release;
pub use process::{free_port, signal};
pub use proxy::{CommitFault, Proxy, ProxyMode};
pub use s3::S3;
pub use samba::Samba;
pub use shared::shared_postgres;
pub use tool::{Tool, installed, path_with_tools, require_program};
pub use upgrade_steps::UpgradeStep;
