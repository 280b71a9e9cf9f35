//! Why a comparison could not be made.

use charter_client::{Error as ClientError, StatusCode};

/// A failure. Nothing is removed because of it.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file can't work, whatever the tables hold.
    #[error("{0}")]
    File(String),
    #[error("can't use the database: {0}")]
    Database(String),
    /// The database refuses a query before it has read a row.
    #[error("the query `{query}` is refused by the database: {cause}")]
    InvalidQuery { query: String, cause: String },
    /// A query lacks a column, or has a column that its rows can't have. A migration can cause this through `*`.
    #[error("the query `{query}` {fault}")]
    WrongColumns { query: String, fault: String },
    /// A query has failed for the rows of one comparison.
    #[error("the query `{query}` has failed: {cause}")]
    Query { query: String, cause: String },
    #[error("the query `{query}` waits for a table that another transaction has locked")]
    TableLocked { query: String },
    /// The snapshot may have missed the table's rows. The next snapshot has them.
    #[error("the table `{0}` was rewritten or replaced while it was read")]
    TableReplaced(String),
    #[error(
        "the query `{query}` has `{id}` in the column `{column}`, and the database does not find that id again: cast the column to an integer or to text"
    )]
    UnreachableId { query: String, column: String, id: String },
    #[error("the database is a standby or is read-only, so it may lack a revocation: connect to the primary")]
    Standby,
    #[error(
        "the query `{query}` returns no row, so nothing was removed: check that this is the right database"
    )]
    Empty { query: String },
    #[error(
        "this is not the database that Charter has last read, but another database, a copy or a restore: if it is the right one, run the command once with `--accept-database`"
    )]
    OtherDatabase,
    #[error("the server is older than this command: upgrade the server first")]
    OlderServer,
    #[error("another copy of `charter application sync` is working on this database")]
    Locked,
    #[error("the lock in the database is lost: {0}")]
    LockLost(String),
    #[error("{0}")]
    Charter(#[from] ClientError),
    /// A repair got no response, so the server may still carry it out.
    #[error("a repair got no response: {0}")]
    Unconfirmed(ClientError),
    #[error("the server's response lacks `{0}`")]
    Response(&'static str),
}

impl Error {
    /// Whether every other comparison would fail in the same way now.
    pub(crate) fn concerns_everything(&self) -> bool {
        match self {
            _ if self.is_of_query() => false,
            Self::Empty { .. } | Self::TableReplaced(_) | Self::UnreachableId { .. } => false,
            Self::Charter(error) => error.status().is_none_or(|status| {
                let of_caller =
                    [StatusCode::UNAUTHORIZED, StatusCode::FORBIDDEN, StatusCode::TOO_MANY_REQUESTS];
                status.is_server_error() || of_caller.contains(&status)
            }),
            _ => true,
        }
    }

    /// Whether one query has failed, so that a job can still take access away with the other queries.
    pub(crate) const fn is_of_query(&self) -> bool {
        matches!(
            self,
            Self::InvalidQuery { .. }
                | Self::WrongColumns { .. }
                | Self::Query { .. }
                | Self::TableLocked { .. }
        )
    }

    /// Whether the server does not accept the token.
    pub(crate) fn is_of_token(&self) -> bool {
        matches!(self, Self::Charter(error) if error.status() == Some(StatusCode::UNAUTHORIZED))
    }

    /// Whether the copy has to give up its lock, and begin again.
    pub(crate) fn ends_lead(&self) -> bool {
        matches!(self, Self::LockLost(_) | Self::OtherDatabase) || self.is_of_token()
    }

    /// Returns the side that has failed, as the metrics name it.
    pub(crate) const fn side(&self) -> &'static str {
        match self {
            Self::Charter(_) | Self::Unconfirmed(_) | Self::Response(_) | Self::OlderServer => "charter",
            _ => "database",
        }
    }
}
