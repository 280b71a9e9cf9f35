//! Export of secrets and idempotency records, page by page.

use crate::{SqliteStore, connection::select_all, error, idempotency::RecordRow, secrets::credential};
use async_trait::async_trait;
use charter_events::UserId;
use charter_store::{
    CredentialRow, EXPORT_ROWS_MAX, IdempotencyKey, IdempotencyRecord, PasswordHash, SecretExport,
    SecretHash, StoreError, UserKey,
};
use rusqlite::{Connection, Row};
use uuid::Uuid;
use zeroize::Zeroizing;

fn rows_max(limit: usize) -> i64 {
    i64::try_from(limit.min(EXPORT_ROWS_MAX)).unwrap_or(i64::MAX)
}

/// The key after which a page begins. Without one, it is a key that sorts before all others.
fn after_user(after: Option<UserId>) -> Vec<u8> {
    after.map(|user| user.as_uuid().as_bytes().to_vec()).unwrap_or_default()
}

fn user(bytes: &[u8]) -> Result<UserId, StoreError> {
    Uuid::from_slice(bytes).map(UserId::new).map_err(|_| error::damaged("a user's id can't be read"))
}

fn key(bytes: &[u8]) -> Result<[u8; 32], StoreError> {
    bytes.try_into().map_err(|_| error::damaged("a key can't be read"))
}

#[async_trait]
impl SecretExport for SqliteStore {
    async fn user_keys_after(
        &self,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<Vec<(UserId, UserKey)>, StoreError> {
        const SQL: &str = "SELECT user_id, key FROM user_keys WHERE user_id > ? ORDER BY user_id LIMIT ?";
        let values = (after_user(after), rows_max(limit));
        let convert = |row: &Row<'_>| Ok((row.get("user_id")?, Zeroizing::new(row.get("key")?)));
        let rows: Vec<(Vec<u8>, Zeroizing<Vec<u8>>)> = self
            .readers
            .query(move |log| select_all(log, "reading users' keys", SQL, values, convert))
            .await?;
        rows.into_iter().map(|(id, bytes)| Ok((user(&id)?, UserKey::new(key(&bytes)?)))).collect()
    }

    async fn passwords_after(
        &self,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<Vec<(UserId, PasswordHash)>, StoreError> {
        const SQL: &str = "SELECT user_id, hash FROM passwords WHERE user_id > ? ORDER BY user_id LIMIT ?";
        let values = (after_user(after), rows_max(limit));
        let select = move |log: &Connection| {
            select_all(log, "reading passwords' hashes", SQL, values, |row| row.try_into())
        };
        let rows: Vec<(Vec<u8>, String)> = self.readers.query(select).await?;
        rows.into_iter().map(|(id, hash)| Ok((user(&id)?, PasswordHash::new(hash)))).collect()
    }

    async fn credentials_after(
        &self,
        after: Option<&SecretHash>,
        limit: usize,
    ) -> Result<Vec<(SecretHash, CredentialRow)>, StoreError> {
        // All columns, because a file that is opened read-only may have an older schema.
        const SQL: &str = "SELECT * FROM credentials WHERE hash > ? ORDER BY hash LIMIT ?";
        let values = (after.map(|hash| hash.expose().to_vec()).unwrap_or_default(), rows_max(limit));
        let convert = |row: &Row<'_>| Ok((row.get::<_, Vec<u8>>("hash")?, credential(row)));
        let rows = self
            .readers
            .query(move |log| select_all(log, "reading sessions and tokens", SQL, values, convert));
        rows.await?.into_iter().map(|(hash, row)| Ok((SecretHash::new(key(&hash)?), row?))).collect()
    }

    async fn idempotency_records_after(
        &self,
        after: Option<&IdempotencyKey>,
        limit: usize,
    ) -> Result<Vec<IdempotencyRecord>, StoreError> {
        const SQL: &str =
            "SELECT * FROM answers WHERE (caller, key) > (?, ?) OR ? ORDER BY caller, key LIMIT ?";
        let caller = after.map(|key| key.caller.clone()).unwrap_or_default();
        let key = after.map(|key| key.key.clone()).unwrap_or_default();
        let values = (caller, key, after.is_none(), rows_max(limit));
        let rows = self
            .readers
            .query(move |log| select_all(log, "reading idempotency records", SQL, values, RecordRow::read));
        rows.await?.into_iter().map(RecordRow::decode).collect()
    }
}
