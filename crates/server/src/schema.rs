//! Brings a store's schema up to date, and announces that first. A server may do it for its SQLite file; for a
//! PostgreSQL database, only the owner may.

use crate::{
    error::{Result, ServerError, error_chain},
    input::SecretArg,
    store::{StoreLocation, database_url, store_failure},
};
use charter_store::StoreError;
use charter_store_postgres::{self as postgres, SecretUrl};
use charter_store_sqlite as sqlite;

#[derive(Debug, Clone, clap::Args)]
pub struct OwnerArgs {
    /// Database URL with the role that owns the schema, to update it. Without it, the server's role must be the owner
    #[arg(long, env = "CHARTER_MIGRATION_URL", hide_env_values = true, value_name = "URL")]
    migration_url: Option<SecretArg>,
}

impl OwnerArgs {
    /// The database URL of the owner, if it is set.
    pub fn owner(&self) -> Result<Option<SecretUrl>> {
        let given = self.migration_url.as_ref().and_then(SecretArg::given);
        given.map(|text| database_url(text, "CHARTER_MIGRATION_URL")).transpose()
    }
}

/// The version of a store's schema, and the one this build works with.
#[derive(Debug, Clone, Copy)]
pub struct SchemaVersions {
    /// 0 for an empty store.
    pub found: i64,
    pub known: i64,
}

/// Returns the versions. A store with a newer schema is refused.
pub async fn schema_versions(location: &StoreLocation) -> Result<SchemaVersions> {
    let SchemaVersions { found, known } = any_schema_versions(location).await?;
    if found > known {
        return Err(store_failure(&StoreError::TooNew { found, known }));
    }
    Ok(SchemaVersions { found, known })
}

/// Returns the same versions, also if the store's is newer.
pub async fn any_schema_versions(location: &StoreLocation) -> Result<SchemaVersions> {
    let (found, known) = match location {
        StoreLocation::Folder(path) => (sqlite::schema_version(path).await, sqlite::SCHEMA_VERSION),
        StoreLocation::Database { url, .. } => {
            (postgres::schema_version(url).await, postgres::SCHEMA_VERSION)
        }
    };
    match found {
        Ok(found) => Ok(SchemaVersions { found, known }),
        Err(StoreError::TooNew { found, known }) => Ok(SchemaVersions { found, known }),
        Err(error) => Err(store_failure(&error)),
    }
}

/// Brings an older schema up to date before a server starts, if its role may do that. Announces it first.
pub async fn bring_up_to_date(
    location: &StoreLocation,
    owner: &OwnerArgs,
    announce: impl Fn(&str),
) -> Result<()> {
    let owner = owner.owner()?;
    let SchemaVersions { found, known } = schema_versions(location).await?;
    if found == known {
        return Ok(());
    }
    match location {
        // A new file is created silently. Opening an older one brings it up to date.
        StoreLocation::Folder(_) if found == 0 => {}
        StoreLocation::Folder(_) => announce(&announcement(location, found, known)),
        StoreLocation::Database { url, .. } => {
            // What is not allowed is not announced.
            if owner.is_none() && !postgres::may_migrate(url).await.map_err(|error| store_failure(&error))? {
                return Err(needs_owner(found, known));
            }
            announce(&announcement(location, found, known));
            let done = match &owner {
                Some(owner) => postgres::migrate(owner, Some(url.role())).await,
                None => postgres::migrate(url, None).await,
            };
            done.map_err(|error| not_migrated(&error, owner.is_some(), found, known))?;
        }
    }
    Ok(())
}

fn announcement(location: &StoreLocation, found: i64, known: i64) -> String {
    match found {
        0 => format!("The database {location} is empty. Creating schema {known}."),
        _ => format!("Updating {location} from schema {found} to {known}."),
    }
}

fn not_migrated(error: &StoreError, as_owner: bool, found: i64, known: i64) -> ServerError {
    if as_owner || !matches!(error, StoreError::NotAStore { .. } | StoreError::NeedsMigration { .. }) {
        return store_failure(error);
    }
    needs_owner(found, known)
}

fn needs_owner(found: i64, known: i64) -> ServerError {
    let needed = StoreError::NeedsMigration { found, known };
    ServerError::new(error_chain(&needed)).hint(
        "set `CHARTER_MIGRATION_URL` with the role that owns the schema: the server's role can't update it",
    )
}
