//! Connections: the settings for each purpose, and the time limits. The server ends sessions whose client has
//! disappeared, so that these hold no lock for long.

use crate::{Access, SecretUrl, error::within};
use sqlx::{AssertSqlSafe, ConnectOptions, PgConnection, Row, postgres::PgConnectOptions, raw_sql};
use std::{io, sync::Arc, time::Duration};

/// The time limit for connecting.
pub(crate) const CONNECT_SECONDS_MAX: u64 = 2;
/// The time limit for an append that waits for the head's lock.
pub(crate) const LOCK_SECONDS_MAX: u64 = 5;
/// The server's time limit for a statement that writes.
pub(crate) const WRITE_SECONDS_MAX: u64 = 15;
/// The server's time limit for a statement that reads.
pub(crate) const READ_SECONDS_MAX: u64 = 10;
/// The server's time limit for a quick read. The caller has stopped waiting by then.
const QUICK_READ_SECONDS_MAX: u64 = 2;
/// The server's time limit for an idle append. The holder of an open append sends a keep-alive before that
/// (`writer.rs`), so that a process that was stopped holds the head's lock no longer than this.
const IDLE_IN_APPEND_SECONDS_MAX: u64 = 10;
/// How long the server waits for a client that does not acknowledge data.
const VANISHED_MILLISECONDS_MAX: u64 = 10_000;
/// The server's time limit for a statement that changes projection tables.
pub(crate) const TABLES_SECONDS_MAX: u64 = 60;
/// The memory that a search in the tables may use before it uses the disk.
const SEARCH_MEMORY: &str = "64MB";
/// How long a step of a migration waits for others that use its tables.
const MIGRATION_LOCK_SECONDS_MAX: u64 = 30;

/// Makes each commit wait for the disk and for the synchronous standbys. Only `remote_apply` is stricter, and so is
/// kept. Either value is set in the session, so that a reload of the database's configuration can't lower it.
const DURABLE_COMMITS: &str = "set_config('synchronous_commit', \
    CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, false)";

/// The error for a server that accepts no writes.
pub(crate) const STANDBY: &str = "this server is a read-only standby: use the address of the primary";

/// The purpose of a connection, which determines its settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConnectionPurpose {
    /// Appends to the log.
    Append,
    /// Reads pages of events, secrets and idempotency records.
    Read,
    /// Reads a few rows for a waiting caller, and renews leases.
    QuickRead,
    /// Holds leadership, and sends and receives notifications.
    Coordination,
    /// Lists and searches in projection tables.
    Search,
    /// Changes and compares projection tables.
    Tables,
    /// Changes the schema.
    Migration,
}

/// Opens connections to a database for one purpose.
#[derive(Clone)]
pub(crate) struct Route {
    options: PgConnectOptions,
    /// The statement that applies the settings. They are no startup parameters, because poolers refuse or drop those.
    configure: Arc<str>,
    /// Host and port, for error messages.
    server: String,
    /// Whether the server has to be the primary. After a failover, a name may lead to a standby, which returns data of
    /// unlimited age.
    primary: bool,
}

impl Route {
    /// The settings for the purpose override those in the address.
    pub(crate) fn new(url: &SecretUrl, purpose: ConnectionPurpose, access: Access) -> Self {
        // Poolers refuse `extra_float_digits` too. It only affects numbers that are sent as text.
        let options = url.options().application_name("charter").extra_float_digits(None);
        Self {
            options: options.disable_statement_logging(),
            configure: configuring_statement(purpose, access).into(),
            server: url.server(),
            primary: access == Access::Server,
        }
    }

    /// Returns the options for one connection. A caller that connects by itself calls [`Self::configure`] next.
    pub(crate) fn options(&self) -> PgConnectOptions {
        // All clones of the options share the certificates that SQLx has read for the first connection. Setting the
        // mode again gives this clone an empty cache, so renewed files count from the next connection.
        self.options.clone().ssl_mode(self.options.get_ssl_mode())
    }

    /// Opens a connection. If the server can't be reached, the error names it.
    pub(crate) async fn connect(&self) -> Result<PgConnection, sqlx::Error> {
        self.try_connect().await.map_err(|error| match error {
            sqlx::Error::Io(io) => {
                sqlx::Error::Io(io::Error::new(io.kind(), format!("{}: {io}", self.server)))
            }
            other => other,
        })
    }

    async fn try_connect(&self) -> Result<PgConnection, sqlx::Error> {
        let connecting = async {
            let mut connection = self.connect_without_settings().await?;
            self.configure(&mut connection).await?;
            Ok(connection)
        };
        within(Duration::from_secs(CONNECT_SECONDS_MAX), connecting).await
    }

    /// Opens a connection that has no time limits yet; the error does not name the server.
    pub(crate) async fn connect_without_settings(&self) -> Result<PgConnection, sqlx::Error> {
        within(Duration::from_secs(CONNECT_SECONDS_MAX), self.options().connect()).await
    }

    /// Applies the settings to a new connection, and refuses a standby where the primary is needed.
    pub(crate) async fn configure(&self, connection: &mut PgConnection) -> Result<(), sqlx::Error> {
        // The statement consists of constants.
        let query = raw_sql(AssertSqlSafe(Arc::clone(&self.configure))).fetch_one(connection);
        let is_standby: bool = within(Duration::from_secs(CONNECT_SECONDS_MAX), query).await?.try_get(0)?;
        if self.primary && is_standby {
            return Err(sqlx::Error::Configuration(STANDBY.into()));
        }
        Ok(())
    }
}

/// Returns the statements that set up a session. The first column of their result says whether the server is a standby.
fn configuring_statement(purpose: ConnectionPurpose, access: Access) -> String {
    let assignments: Vec<String> = settings(purpose, access)
        .into_iter()
        .map(|(name, value)| format!("SET {name} = '{value}'; "))
        .collect();
    let mut columns = vec!["pg_is_in_recovery()".to_owned(), without_limit("transaction_timeout")];
    if access == Access::Server && matches!(purpose, ConnectionPurpose::Append | ConnectionPurpose::Migration)
    {
        columns.push(DURABLE_COMMITS.to_owned());
        // If the database ended the idle writer's session, the outcome of the next change would be unknown.
        columns.push(without_limit("idle_session_timeout"));
    }
    format!("{}SELECT {}", assignments.concat(), columns.join(", "))
}

/// Returns an expression that turns off a time limit which only newer versions of PostgreSQL have.
fn without_limit(name: &str) -> String {
    format!("CASE WHEN current_setting('{name}', true) IS NOT NULL THEN set_config('{name}', '0', false) END")
}

fn settings(purpose: ConnectionPurpose, access: Access) -> Vec<(&'static str, String)> {
    let seconds = |seconds: u64| format!("{seconds}s");
    let statement = match purpose {
        ConnectionPurpose::Append => seconds(WRITE_SECONDS_MAX),
        ConnectionPurpose::Read | ConnectionPurpose::Coordination | ConnectionPurpose::Search => {
            seconds(READ_SECONDS_MAX)
        }
        ConnectionPurpose::Tables => seconds(TABLES_SECONDS_MAX),
        ConnectionPurpose::QuickRead => seconds(QUICK_READ_SECONDS_MAX),
        // Some migrations rewrite a table.
        ConnectionPurpose::Migration => "0".to_owned(),
    };
    let lock = match purpose {
        ConnectionPurpose::Migration => seconds(MIGRATION_LOCK_SECONDS_MAX),
        _ => seconds(LOCK_SECONDS_MAX),
    };
    let mut settings = vec![
        ("statement_timeout", statement),
        ("lock_timeout", lock),
        ("idle_in_transaction_session_timeout", seconds(IDLE_IN_APPEND_SECONDS_MAX)),
        ("tcp_keepalives_idle", "5".to_owned()),
        ("tcp_keepalives_interval", "2".to_owned()),
        ("tcp_keepalives_count", "3".to_owned()),
        ("tcp_user_timeout", VANISHED_MILLISECONDS_MAX.to_string()),
        ("search_path", "pg_catalog".to_owned()),
        // The statements, and the decoding of their rows, rely on these defaults, which an operator can change.
        ("bytea_output", "hex".to_owned()),
        ("standard_conforming_strings", "on".to_owned()),
        ("quote_all_identifiers", "off".to_owned()),
        ("default_transaction_isolation", "read committed".to_owned()),
        // No statement takes long enough to benefit from compilation.
        ("jit", "off".to_owned()),
    ];
    match purpose {
        // A search may have to read every row.
        ConnectionPurpose::Search => settings.push(("work_mem", SEARCH_MEMORY.to_owned())),
        // Every statement uses an index: a plan that was made while a table was small must not remain when it has
        // grown.
        _ => settings.push(("enable_seqscan", "off".to_owned())),
    }
    match (access, purpose) {
        (Access::ReadOnly, _) => settings.push(("default_transaction_read_only", "on".to_owned())),
        // Only a warning tells that a commit has stopped waiting for a standby.
        (Access::Server, ConnectionPurpose::Append) => {
            settings.push(("client_min_messages", "warning".to_owned()));
            // Otherwise each read of a few new events is planned again, while the head is locked.
            settings.push(("plan_cache_mode", "force_generic_plan".to_owned()));
        }
        (Access::Server, ConnectionPurpose::Migration) => {}
        // Leases, notifications and derived data need not survive a crash, so these statements don't wait for the disk.
        (Access::Server, _) => settings.push(("synchronous_commit", "off".to_owned())),
    }
    settings
}

/// Closes a connection properly. Errors don't matter: the server notices a lost connection by itself.
pub(crate) async fn close(connection: PgConnection) {
    let _ = within(Duration::from_secs(1), sqlx::Connection::close(connection)).await;
}
