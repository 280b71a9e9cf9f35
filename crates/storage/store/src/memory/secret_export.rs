//! Export of the secrets and idempotency records of a store in memory.

use super::MemoryStore;
use crate::{
    error::StoreError,
    log::{IdempotencyKey, IdempotencyRecord},
    secret_export::{EXPORT_ROWS_MAX, SecretExport},
    secrets::{CredentialRow, PasswordHash, SecretHash, UserKey},
};
use async_trait::async_trait;
use charter_events::UserId;
use std::ops::Bound;

fn beyond<T>(after: Option<T>) -> (Bound<T>, Bound<T>) {
    (after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded)
}

#[async_trait]
impl SecretExport for MemoryStore {
    async fn user_keys_after(
        &self,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<Vec<(UserId, UserKey)>, StoreError> {
        let contents = self.read_contents();
        let rows = contents.secrets.user_keys.range(beyond(after)).take(limit.min(EXPORT_ROWS_MAX));
        Ok(rows.map(|(user, key)| (*user, key.clone())).collect())
    }

    async fn passwords_after(
        &self,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<Vec<(UserId, PasswordHash)>, StoreError> {
        let contents = self.read_contents();
        let rows = contents.secrets.passwords.range(beyond(after)).take(limit.min(EXPORT_ROWS_MAX));
        Ok(rows.map(|(user, hash)| (*user, hash.clone())).collect())
    }

    async fn credentials_after(
        &self,
        after: Option<&SecretHash>,
        limit: usize,
    ) -> Result<Vec<(SecretHash, CredentialRow)>, StoreError> {
        let mut rows = self.read_contents().secrets.credentials.clone();
        rows.retain(|(hash, _)| after.is_none_or(|after| hash.expose() > after.expose()));
        rows.sort_by_key(|(hash, _)| *hash.expose());
        rows.truncate(limit.min(EXPORT_ROWS_MAX));
        Ok(rows)
    }

    async fn idempotency_records_after(
        &self,
        after: Option<&IdempotencyKey>,
        limit: usize,
    ) -> Result<Vec<IdempotencyRecord>, StoreError> {
        let contents = self.read_contents();
        let rows = contents
            .idempotency_records
            .range::<IdempotencyKey, _>(beyond(after))
            .take(limit.min(EXPORT_ROWS_MAX));
        Ok(rows.map(|(_, record)| record.clone()).collect())
    }
}
