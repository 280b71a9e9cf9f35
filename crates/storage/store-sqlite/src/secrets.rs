//! Reads secrets and changes them outside an append. It also has the snapshots beside the database.

use crate::{
    SqliteStore, credentials, error,
    writer::{AfterCommit, Writer, execute},
};
use async_trait::async_trait;
use charter_events::{NameTag, Offset, Timestamp, UserId};
use charter_store::{
    CredentialKind, CredentialRow, DELETE_ROWS_MAX, InstallationSecrets, Key32, PasswordHash,
    SECRET_WRITES_MAX, SESSIONS_LISTED_MAX, SecretHash, SecretStore, SecretWrite, ServerStore, SignInMethod,
    SignInOrigin, Snapshot, SnapshotFilter, SnapshotSearch, SnapshotStore, StoreError, UserKey, check_writes,
};
use rusqlite::{Connection, OptionalExtension};
use sqlx::{Row, sqlite::SqliteRow};
use uuid::Uuid;
use zeroize::Zeroizing;

impl SqliteStore {
    pub(crate) fn writer(&self) -> Result<&Writer, StoreError> {
        self.writer.as_ref().ok_or(StoreError::ReadOnly)
    }

    /// `None` for a file with schema version 1, which can only be open read-only.
    async fn signing_key(&self) -> Result<Option<Key32>, StoreError> {
        const THERE: &str = "SELECT count(*) FROM sqlite_schema WHERE name = 'signing_key'";
        let map = |e| error::map("reading the signing key for checkpoints", e);
        let there: i64 = sqlx::query_scalar(THERE).fetch_one(&self.readers).await.map_err(map)?;
        if there == 0 {
            return Ok(None);
        }
        let key: Option<Vec<u8>> = sqlx::query_scalar("SELECT key FROM signing_key")
            .fetch_optional(&self.readers)
            .await
            .map_err(map)?;
        let Some(key) = key.map(Zeroizing::new) else { return Ok(None) };
        let bytes = key.as_slice().try_into();
        bytes
            .map(|bytes| Some(Key32::new(bytes)))
            .map_err(|_| error::damaged("the signing key can't be read"))
    }
}

#[async_trait]
impl SecretStore for SqliteStore {
    async fn installation_secrets(&self) -> Result<InstallationSecrets, StoreError> {
        let rows: Vec<(String, Vec<u8>)> = sqlx::query_as("SELECT name, value FROM installation_secrets")
            .fetch_all(&self.readers)
            .await
            .map_err(|e| error::map("reading the installation's keys", e))?;
        let rows: Vec<_> = rows.into_iter().map(|(name, value)| (name, Zeroizing::new(value))).collect();
        let find = |name: &str| {
            let value = rows.iter().find(|(found, _)| found == name).map(|(_, value)| value)?;
            <[u8; 32]>::try_from(value.as_slice()).ok()
        };
        let missing = || error::damaged("the installation's keys are missing");
        Ok(InstallationSecrets {
            tag_key: Key32::new(find("tag_key").ok_or_else(missing)?),
            cursor_key: Key32::new(find("cursor_key").ok_or_else(missing)?),
            signing_key: self.signing_key().await?,
            setup_code_hash: find("setup_code_hash").map(SecretHash::new),
        })
    }

    async fn user_key(&self, user: UserId) -> Result<Option<UserKey>, StoreError> {
        self.log_readers.look_up(move |connection| select_user_key(connection, user)).await
    }

    async fn user_keys(&self, users: &[UserId]) -> Result<Vec<(UserId, UserKey)>, StoreError> {
        let users: Vec<UserId> = users.iter().copied().take(SECRET_WRITES_MAX).collect();
        let is_one = users.len() == 1;
        let select = move |connection: &Connection| -> Result<Vec<(UserId, UserKey)>, StoreError> {
            let mut found = Vec::new();
            for user in users {
                found.extend(select_user_key(connection, user)?.map(|key| (user, key)));
            }
            Ok(found)
        };
        if is_one { self.log_readers.look_up(select).await } else { self.log_readers.run(select).await }
    }

    async fn password(&self, user: UserId) -> Result<Option<PasswordHash>, StoreError> {
        let hash: Option<String> = sqlx::query_scalar("SELECT hash FROM passwords WHERE user_id = ?")
            .bind(user.as_uuid().as_bytes().as_slice())
            .fetch_optional(&self.readers)
            .await
            .map_err(|e| error::map("reading a password's hash", e))?;
        Ok(hash.map(PasswordHash::new))
    }

    async fn credential(&self, hash: &SecretHash) -> Result<Option<CredentialRow>, StoreError> {
        const SQL: &str = "SELECT kind, id, user_id, created_at, expires_at, began, last_used, method, address, \
                           user_agent, made_for FROM credentials WHERE hash = ?";
        let row = sqlx::query(SQL)
            .bind(hash.expose().as_slice())
            .fetch_optional(&self.readers)
            .await
            .map_err(|e| error::map("reading a credential", e))?;
        row.as_ref().map(credential).transpose()
    }

    async fn credentials_of(
        &self,
        user: UserId,
        kind: CredentialKind,
    ) -> Result<Vec<CredentialRow>, StoreError> {
        const SQL: &str = "SELECT kind, id, user_id, created_at, expires_at, began, last_used, method, address, \
                           user_agent, made_for FROM credentials \
                           WHERE user_id = ? AND kind = ? ORDER BY created_at DESC, id DESC LIMIT ?";
        let rows = sqlx::query(SQL)
            .bind(user.as_uuid().as_bytes().as_slice())
            .bind(kind.as_str())
            .bind(i64::try_from(SESSIONS_LISTED_MAX).unwrap_or(i64::MAX))
            .fetch_all(&self.readers)
            .await
            .map_err(|e| error::map("listing credentials", e))?;
        rows.iter().map(credential).collect()
    }

    async fn write_secrets(&self, writes: &[SecretWrite]) -> Result<(), StoreError> {
        check_writes(writes)?;
        let writer = self.writer()?;
        if writes.is_empty() {
            return Ok(());
        }
        let after = credentials::after_commit(writes);
        let writes = writes.to_vec();
        writer.once(after, move |log| credentials::write_all(log, &writes)).await
    }

    async fn delete_credentials_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        const SQL: &str = "DELETE FROM credentials WHERE hash IN \
                           (SELECT hash FROM credentials WHERE expires_at < ? ORDER BY expires_at LIMIT ?)";
        let limit = i64::try_from(DELETE_ROWS_MAX).unwrap_or(i64::MAX);
        let values = (time.as_micros(), limit);
        self.writer()?.once(AfterCommit::RetryClearWal, move |log| execute(log, "writing", SQL, values)).await
    }
}

fn select_user_key(connection: &Connection, user: UserId) -> Result<Option<UserKey>, StoreError> {
    let key: Option<Vec<u8>> = connection
        .prepare_cached("SELECT key FROM user_keys WHERE user_id = ?")
        .and_then(|mut select| select.query_row([user.as_uuid().into_bytes()], |row| row.get(0)).optional())
        .map_err(|e| error::map_direct("reading a user's key", e))?;
    let Some(key) = key.map(Zeroizing::new) else { return Ok(None) };
    let bytes = key.as_slice().try_into().map_err(|_| error::damaged("a user's key can't be read"))?;
    Ok(Some(UserKey::new(bytes)))
}

/// Decodes a row with the columns of a session, token or link.
pub(crate) fn credential(row: &SqliteRow) -> Result<CredentialRow, StoreError> {
    let bytes = |name| row.try_get::<&[u8], _>(name).ok().and_then(|bytes| Uuid::from_slice(bytes).ok());
    // `None` if it is unreadable, `Some(None)` if it is null.
    let time = |name| match row.try_get::<Option<i64>, _>(name).ok()? {
        Some(micros) => Timestamp::from_micros(micros).map(Some),
        None => Some(None),
    };
    let origin = || match optional_column::<&str>(row, "method")? {
        None => Some(None),
        Some(method) => Some(Some(SignInOrigin {
            method: SignInMethod::parse(method)?,
            address: optional_column::<&str>(row, "address")?.map(str::parse).transpose().ok()?,
            user_agent: optional_column(row, "user_agent")?,
        })),
    };
    let recipient_tag = || match optional_column::<&[u8]>(row, "made_for")? {
        None => Some(None),
        Some(bytes) => Some(Some(NameTag::new(bytes.try_into().ok()?))),
    };
    let read = || {
        Some(CredentialRow {
            kind: CredentialKind::parse(row.try_get("kind").ok()?)?,
            id: bytes("id")?,
            user: UserId::new(bytes("user_id")?),
            created_at: time("created_at")??,
            expires_at: time("expires_at")?,
            created_at_version: Offset::new(u64::try_from(row.try_get::<i64, _>("began").ok()?).ok()?)?,
            last_used: time("last_used")?,
            origin: origin()?,
            recipient_tag: recipient_tag()?,
        })
    };
    read().ok_or_else(|| error::damaged("a session or token can't be read"))
}

/// Reads a column of schema version 4, which a file that is opened read-only may lack. `None` if it is unreadable.
fn optional_column<'r, T>(row: &'r SqliteRow, name: &str) -> Option<Option<T>>
where
    T: sqlx::Decode<'r, sqlx::Sqlite> + sqlx::Type<sqlx::Sqlite>,
{
    match row.try_get(name) {
        Ok(value) => Some(value),
        Err(sqlx::Error::ColumnNotFound(_)) => Some(None),
        Err(_) => None,
    }
}

#[async_trait]
impl SnapshotStore for SqliteStore {
    async fn save(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        self.writer()?;
        self.snapshots.save(snapshot).await
    }

    async fn latest(&self, filter: &SnapshotFilter) -> Result<SnapshotSearch, StoreError> {
        self.snapshots.latest(self, filter).await
    }
}

/// Only one server at a time can open the folder, so the defaults apply.
#[async_trait]
impl ServerStore for SqliteStore {}
