//! The port that exports everything beside the log to another store: keys, passwords, sessions, tokens and idempotency
//! records. It is read page by page. The other store writes it through [`Append::write`](crate::Append::write), all or
//! nothing, after the installation's keys
//! ([`SecretWrite::PutInstallationKeys`](crate::SecretWrite::PutInstallationKeys)). The other records are read
//! through [`SecretStore::records`](crate::SecretStore::records).

use crate::{
    error::StoreError,
    log::{IdempotencyKey, IdempotencyRecord},
    secrets::{CredentialRow, PasswordHash, SecretHash, UserKey},
};
use async_trait::async_trait;
use charter_events::UserId;

/// The most rows in one page, whatever limit the caller requests.
pub const EXPORT_ROWS_MAX: usize = 10_000;

/// Exports secrets and idempotency records. Pages are in the order of the store's keys. An empty page, and nothing
/// else, means that there are no more rows.
///
/// Each call may return [`StoreError::Unavailable`] or [`StoreError::Damaged`], and [`StoreError::Refused`] from a
/// store that does not support the export.
#[async_trait]
pub trait SecretExport: Send + Sync {
    /// Returns a page of users' keys.
    async fn user_keys_after(
        &self,
        _after: Option<UserId>,
        _limit: usize,
    ) -> Result<Vec<(UserId, UserKey)>, StoreError> {
        Err(unsupported())
    }

    /// Returns a page of users' password hashes.
    async fn passwords_after(
        &self,
        _after: Option<UserId>,
        _limit: usize,
    ) -> Result<Vec<(UserId, PasswordHash)>, StoreError> {
        Err(unsupported())
    }

    /// Returns a page of sessions, tokens and one-time links.
    async fn credentials_after(
        &self,
        _after: Option<&SecretHash>,
        _limit: usize,
    ) -> Result<Vec<(SecretHash, CredentialRow)>, StoreError> {
        Err(unsupported())
    }

    /// Returns a page of idempotency records.
    async fn idempotency_records_after(
        &self,
        _after: Option<&IdempotencyKey>,
        _limit: usize,
    ) -> Result<Vec<IdempotencyRecord>, StoreError> {
        Err(unsupported())
    }
}

fn unsupported() -> StoreError {
    StoreError::Refused("this database can't export its keys and credentials".into())
}
