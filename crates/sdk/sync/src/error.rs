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
    /// A query has failed for the rows of one comparison.
    #[error("the query `{query}` has failed: {cause}")]
    Query { query: String, cause: String },
    #[error(
        "the query `{query}` returns no row, so nothing was removed: check that this is the right database"
    )]
    Empty { query: String },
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
            Self::Query { .. } | Self::Empty { .. } => false,
            Self::Charter(error) => error.status().is_none_or(|status| {
                let of_caller =
                    [StatusCode::UNAUTHORIZED, StatusCode::FORBIDDEN, StatusCode::TOO_MANY_REQUESTS];
                status.is_server_error() || of_caller.contains(&status)
            }),
            _ => true,
        }
    }

    /// Whether the server does not accept the token.
    pub(crate) fn is_of_token(&self) -> bool {
        matches!(self, Self::Charter(error) if error.status() == Some(StatusCode::UNAUTHORIZED))
    }

    /// Returns the side that has failed, as the metrics name it.
    pub(crate) const fn side(&self) -> &'static str {
        match self {
            Self::Charter(_) | Self::Unconfirmed(_) | Self::Response(_) => "charter",
            _ => "database",
        }
    }
}
