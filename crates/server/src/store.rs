//! Where the data is stored, as configured on the command line, and how it is opened: a PostgreSQL database, or the
//! SQLite file in a data folder. Owns the messages about a store that can't be opened; must not know what it is used
//! for.

use crate::{
    error::{ErrorKind, Result, ResultExt, ServerError, error_chain},
    input::{SecretArg, path_or_empty},
};
use charter_events::Timestamp;
use charter_store::{Store, StoreError};
use charter_store_postgres::{self as postgres, PostgresStore, SecretUrl};
use charter_store_sqlite::{self as sqlite, SqliteStore};
use std::{
    ffi::OsStr,
    fmt, io,
    path::{Path, PathBuf},
    sync::Arc,
};

const SQLITE_FILES: [&str; 4] = ["charter.db", "charter.db-wal", "tables.db", "tables.db-wal"];

#[derive(Debug, Clone, clap::Args)]
pub struct StoreArgs {
    /// Data folder; by default `charter` in your data folder (XDG_DATA_HOME)
    #[arg(long, env = "CHARTER_DATA", value_name = "FOLDER", value_parser = path_or_empty())]
    data: Option<PathBuf>,
    /// PostgreSQL database: postgres://USER:PASSWORD@HOST/NAME. `none` uses the SQLite file in the data folder. Set a
    /// URL with a password as a variable: other users of this machine can see arguments
    #[arg(long, env = "CHARTER_DATABASE_URL", hide_env_values = true, value_name = "URL")]
    database_url: Option<SecretArg>,
}

/// Where a store is.
#[derive(Debug, Clone)]
pub enum StoreLocation {
    /// The SQLite file in a data folder.
    Folder(PathBuf),
    /// A PostgreSQL database.
    Database {
        /// The URL, with the role and its password.
        url: Box<SecretUrl>,
        /// The data folder on this machine, which holds the snapshots.
        data: PathBuf,
    },
}

/// What a store is opened for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// For reading and writing, as a server does.
    Server,
    /// For reading, also while servers run.
    ReadOnly,
}

pub struct OpenStore {
    /// The store, whichever database it uses.
    pub store: Arc<dyn Store>,
    kind: Kind,
}

enum Kind {
    Sqlite(Arc<SqliteStore>),
    Postgres(Arc<PostgresStore>),
}

impl StoreArgs {
    /// Refuses a store that is named together with a file to read. A store that the environment names is no mistake.
    pub fn refuse_beside_file(&self, file: &Path) -> Result<()> {
        let is_from_variable =
            |name: &str, value: &OsStr| std::env::var_os(name).is_some_and(|set| set == value);
        let data = self.data.as_ref().is_some_and(|path| !is_from_variable("CHARTER_DATA", path.as_os_str()));
        let url = self.database_url.as_ref().is_some_and(|SecretArg(text)| {
            let set = std::env::var("CHARTER_DATABASE_URL");
            !set.is_ok_and(|set| set.trim() == text)
        });
        let flag = match (data, url) {
            (true, _) => "--data",
            (_, true) => "--database-url",
            (false, false) => return Ok(()),
        };
        Err(ServerError::usage(format!("`--file {}` and `{flag}` can't be used together", file.display())))
    }

    pub(crate) const fn in_folder(folder: PathBuf) -> Self {
        Self { data: Some(folder), database_url: None }
    }

    pub(crate) const fn is_given(&self) -> bool {
        self.data.is_some() || self.database_url.is_some()
    }

    /// Returns where the store is.
    pub fn location(&self) -> Result<StoreLocation> {
        let data = self.data.clone().filter(|path| !path.as_os_str().is_empty());
        let data = data.map_or_else(default_data_folder, Ok);
        let Some(text) = self.database_url.as_ref().and_then(SecretArg::given) else {
            return data.map(StoreLocation::Folder);
        };
        let url = database_url(text, "CHARTER_DATABASE_URL")?;
        Ok(StoreLocation::Database { url: Box::new(url), data: data? })
    }

    /// Returns the URL of the database, if the store is one. Needs no data folder.
    pub fn database(&self) -> Result<Option<SecretUrl>> {
        let given = self.database_url.as_ref().and_then(SecretArg::given);
        given.map(|text| database_url(text, "CHARTER_DATABASE_URL")).transpose()
    }
}

/// Returns `charter` in the user's data folder.
fn default_data_folder() -> Result<PathBuf> {
    let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let base =
        variable("XDG_DATA_HOME").or_else(|| variable("HOME").map(|home| home.join(".local").join("share")));
    base.map(|base| base.join("charter")).ok_or_else(|| {
        ServerError::new("no data folder is set").hint("use `--data FOLDER`, or set `CHARTER_DATA`")
    })
}

/// Parses the URL of a database. The error names the variable and not its value.
pub fn database_url(text: &str, variable: &str) -> Result<SecretUrl> {
    text.parse().map_err(|error: postgres::UrlError| {
        let failure = ServerError::new(error_chain(&error))
            .hint(format!("correct `{variable}`, or the flag given instead"));
        match error {
            postgres::UrlError::Malformed(_) => {
                failure.hint("encode special characters in the role and password: `/` as `%2F`, `@` as `%40`")
            }
            _ => failure,
        }
    })
}

impl fmt::Display for StoreLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(path) => write!(f, "{}", path.display()),
            Self::Database { url, .. } => write!(f, "{}/{}", url.server(), url.database()),
        }
    }
}

impl StoreLocation {
    /// Whether several servers may use it at once.
    pub const fn is_shared(&self) -> bool {
        matches!(self, Self::Database { .. })
    }

    /// Returns the data folder on this machine.
    pub fn data_folder(&self) -> &Path {
        match self {
            Self::Folder(data) | Self::Database { data, .. } => data,
        }
    }

    /// Returns the SQLite file in the data folder of a server that uses a database. It is ignored, and may hold another
    /// history.
    pub(crate) fn unused_sqlite_file(&self) -> Option<PathBuf> {
        match self {
            Self::Folder(_) => None,
            Self::Database { data, .. } => Some(data.join("charter.db")).filter(|file| file.is_file()),
        }
    }

    /// Returns the size of the database with its tables. A failure is logged.
    pub(crate) async fn bytes(&self, store: &dyn Store) -> Option<u64> {
        let measured = match self {
            Self::Folder(folder) => sqlite_bytes(folder).await.map(Some).map_err(|error| error_chain(&error)),
            Self::Database { .. } => store.database_bytes().await.map_err(|error| error_chain(&error)),
        };
        measured.inspect_err(|error| tracing::warn!(error, "the size of the store can't be measured")).ok()?
    }

    /// Opens the store. For reading, it must exist.
    pub async fn open(&self, access: Access) -> Result<OpenStore> {
        match self {
            Self::Folder(path) => open_folder(path, access).await,
            Self::Database { url, data } => {
                let access = match access {
                    Access::Server => postgres::Access::Server,
                    Access::ReadOnly => postgres::Access::ReadOnly,
                };
                // The folder is created with the first snapshot.
                let opened = PostgresStore::open(url, &data.join("snapshots"), access).await;
                let store = opened.map_err(|error| {
                    let failure = store_failure(&error);
                    match error {
                        StoreError::NeedsMigration { .. } => {
                            failure.hint("set `CHARTER_MIGRATION_URL` with the role that owns the schema")
                        }
                        _ => failure,
                    }
                })?;
                Ok(OpenStore { store: store.clone(), kind: Kind::Postgres(store) })
            }
        }
    }
}

async fn sqlite_bytes(folder: &Path) -> io::Result<u64> {
    let mut bytes = 0;
    for name in SQLITE_FILES {
        match tokio::fs::metadata(folder.join(name)).await {
            Ok(file) => bytes += file.len(),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(bytes)
}

async fn open_folder(path: &Path, access: Access) -> Result<OpenStore> {
    let access = match access {
        Access::Server => {
            private_folder(path)?;
            sqlite::Access::Server
        }
        Access::ReadOnly if !path.is_dir() => {
            return Err(ServerError::new(format!("there is no data folder `{}`", path.display()))
                .hint("use `--data FOLDER`, or set `CHARTER_DATA`"));
        }
        Access::ReadOnly => sqlite::Access::ReadOnly,
    };
    let store = SqliteStore::open(path, access).await.map_err(|error| store_failure(&error))?;
    Ok(OpenStore { store: store.clone(), kind: Kind::Sqlite(store) })
}

impl OpenStore {
    /// Closes the store, so that its locks are released when this returns.
    pub async fn close(self) {
        drop(self.store);
        match self.kind {
            Kind::Sqlite(store) => store.close().await,
            Kind::Postgres(store) => store.close().await,
        }
    }

    /// Fails while a server runs on the store. Some commands need exclusive access.
    pub async fn require_no_servers(&self, now: Timestamp) -> Result<()> {
        let servers = self.store.active_servers(now).await.map_err(|error| store_failure(&error))?;
        if servers.is_empty() {
            return Ok(());
        }
        let ids: Vec<String> = servers.iter().map(|lease| lease.server.to_string()).collect();
        Err(ServerError::conflict(format!("servers run on this database: {}", ids.join(", ")))
            .hint("stop them first; a server that was killed is only removed after some seconds"))
    }
}

/// Explains why a store can't be opened or read.
pub fn store_failure(error: &StoreError) -> ServerError {
    let failure = ServerError::new(error_chain(error));
    match error {
        StoreError::Damaged(_) => failure
            .hint("the log is damaged: keep it as it is, and restore a backup into another store")
            .hint("`charter system verify` shows the first damaged event"),
        StoreError::InUse(_) => ServerError { kind: ErrorKind::StoreInUse, ..failure },
        _ => failure,
    }
}

#[cfg(unix)]
fn private_folder(path: &Path) -> Result<()> {
    use std::os::unix::fs::DirBuilderExt;
    std::fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
        .context(format_args!("create the data folder `{}`", path.display()))
}

#[cfg(not(unix))]
fn private_folder(path: &Path) -> Result<()> {
    std::fs::create_dir_all(path).context(format_args!("create the data folder `{}`", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(url: Option<&str>) -> StoreArgs {
        StoreArgs { data: Some("d".into()), database_url: url.map(|url| url.parse().unwrap()) }
    }

    #[test]
    fn database_is_preferred_and_shown_without_password() {
        for none in [None, Some(""), Some("none"), Some("None")] {
            assert!(matches!(args(none).location().unwrap(), StoreLocation::Folder(_)), "{none:?}");
        }
        let given = args(Some("postgres://ann:hunter2@db.example:6000/charter"));
        assert_eq!(given.location().unwrap().to_string(), "db.example:6000/charter");
        assert!(!format!("{given:?} {:?}", given.location().unwrap()).contains("hunter2"));
        let wrong = args(Some("mysql://ann:hunter2@db/x")).location().unwrap_err();
        assert!(!format!("{wrong:?}").contains("hunter2"), "{wrong:?}");
    }
}
