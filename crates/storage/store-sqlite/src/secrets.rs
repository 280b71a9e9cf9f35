//! Reads secrets and changes them outside an append. It also has the snapshots beside the database.

use crate::{
    SqliteStore,
    connection::{execute, select_all, select_one},
    credentials, error, records,
    writer::{AfterCommit, Writer},
};
use async_trait::async_trait;
use charter_events::{NameTag, Offset, Timestamp, UserId};
use charter_store::{
    CredentialKind, CredentialRow, DELETE_ROWS_MAX, InstallationSecrets, Key32, PasswordHash, Record,
    RecordKind, RecordQuery, SECRET_WRITES_MAX, SESSIONS_LISTED_MAX, SecretHash, SecretStore, SecretWrite,
    ServerStore, SignInMethod, SignInOrigin, Snapshot, SnapshotFilter, SnapshotSearch, SnapshotStore,
    StoreError, UserKey, check_writes,
};
use rusqlite::{Connection, Row, types::FromSql};
use uuid::Uuid;
use zeroize::Zeroizing;

impl SqliteStore {
    pub(crate) fn writer(&self) -> Result<&Writer, StoreError> {
        self.writer.as_ref().ok_or(StoreError::ReadOnly)
    }
}

#[async_trait]
impl SecretStore for SqliteStore {
    async fn installation_secrets(&self) -> Result<InstallationSecrets, StoreError> {
        self.readers.query(select_installation_secrets).await
    }

    async fn user_key(&self, user: UserId) -> Result<Option<UserKey>, StoreError> {
        self.readers.look_up(move |connection| select_user_key(connection, user)).await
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
        if is_one { self.readers.look_up(select).await } else { self.readers.scan(select).await }
    }

    async fn password(&self, user: UserId) -> Result<Option<PasswordHash>, StoreError> {
        const SQL: &str = "SELECT hash FROM passwords WHERE user_id = ?";
        let values = [user.as_uuid().into_bytes()];
        let convert = |row: &Row<'_>| row.get::<_, String>(0).map(PasswordHash::new);
        self.readers
            .query(move |log| select_one(log, "reading a password's hash", SQL, values, convert))
            .await
    }

    async fn credential(&self, hash: &SecretHash) -> Result<Option<CredentialRow>, StoreError> {
        const SQL: &str = "SELECT * FROM credentials WHERE hash = ?";
        let values = [*hash.expose()];
        let convert = |row: &Row<'_>| Ok(credential(row));
        let row =
            self.readers.query(move |log| select_one(log, "reading a credential", SQL, values, convert));
        row.await?.transpose()
    }

    async fn credentials_of(
        &self,
        user: UserId,
        kind: CredentialKind,
    ) -> Result<Vec<CredentialRow>, StoreError> {
        const SQL: &str = "SELECT * FROM credentials \
                           WHERE user_id = ? AND kind = ? ORDER BY created_at DESC, id DESC LIMIT ?";
        let limit = i64::try_from(SESSIONS_LISTED_MAX).unwrap_or(i64::MAX);
        let values = (user.as_uuid().into_bytes(), kind.as_str(), limit);
        let convert = |row: &Row<'_>| Ok(credential(row));
        let rows =
            self.readers.query(move |log| select_all(log, "listing credentials", SQL, values, convert));
        rows.await?.into_iter().collect()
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

    async fn record(&self, kind: RecordKind, id: Uuid) -> Result<Option<Record>, StoreError> {
        self.readers.query(move |log| records::select(log, kind, id)).await
    }

    async fn records(&self, query: RecordQuery) -> Result<Vec<Record>, StoreError> {
        self.readers.query(move |log| records::select_page(log, query)).await
    }

    async fn delete_records_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        self.writer()?
            .once(AfterCommit::RetryClearWal, move |log| records::delete_expired_before(log, time))
            .await
    }
}

fn select_installation_secrets(connection: &Connection) -> Result<InstallationSecrets, StoreError> {
    const SQL: &str = "SELECT name, value FROM installation_secrets";
    let convert = |row: &Row<'_>| Ok((row.get("name")?, Zeroizing::new(row.get("value")?)));
    let rows: Vec<(String, Zeroizing<Vec<u8>>)> =
        select_all(connection, "reading the installation's keys", SQL, (), convert)?;
    let find = |name: &str| {
        let value = rows.iter().find(|(found, _)| found == name).map(|(_, value)| value)?;
        <[u8; 32]>::try_from(value.as_slice()).ok()
    };
    let missing = || error::damaged("the installation's keys are missing");
    Ok(InstallationSecrets {
        tag_key: Key32::new(find("tag_key").ok_or_else(missing)?),
        cursor_key: Key32::new(find("cursor_key").ok_or_else(missing)?),
        signing_key: select_signing_key(connection)?,
        setup_code_hash: find("setup_code_hash").map(SecretHash::new),
    })
}

/// `None` for a file with schema version 1, which can only be open read-only.
fn select_signing_key(connection: &Connection) -> Result<Option<Key32>, StoreError> {
    const WHAT: &str = "reading the signing key for checkpoints";
    const TABLE: &str = "SELECT 1 FROM sqlite_schema WHERE name = 'signing_key'";
    if select_one(connection, WHAT, TABLE, (), |_| Ok(()))?.is_none() {
        return Ok(None);
    }
    let key: Option<Vec<u8>> =
        select_one(connection, WHAT, "SELECT key FROM signing_key", (), |row| row.get(0))?;
    let Some(key) = key.map(Zeroizing::new) else { return Ok(None) };
    let bytes = key.as_slice().try_into().map_err(|_| error::damaged("the signing key can't be read"))?;
    Ok(Some(Key32::new(bytes)))
}

fn select_user_key(connection: &Connection, user: UserId) -> Result<Option<UserKey>, StoreError> {
    const SQL: &str = "SELECT key FROM user_keys WHERE user_id = ?";
    let values = [user.as_uuid().into_bytes()];
    let key: Option<Vec<u8>> = select_one(connection, "reading a user's key", SQL, values, |row| row.get(0))?;
    let Some(key) = key.map(Zeroizing::new) else { return Ok(None) };
    let bytes = key.as_slice().try_into().map_err(|_| error::damaged("a user's key can't be read"))?;
    Ok(Some(UserKey::new(bytes)))
}

/// Decodes a row with the columns of a session, token or link.
pub(crate) fn credential(row: &Row<'_>) -> Result<CredentialRow, StoreError> {
    let bytes = |name: &str| row.get::<_, [u8; 16]>(name).ok().map(Uuid::from_bytes);
    // `None` if it is unreadable, `Some(None)` if it is null.
    let time = |name: &str| match row.get::<_, Option<i64>>(name).ok()? {
        Some(micros) => Timestamp::from_micros(micros).map(Some),
        None => Some(None),
    };
    let origin = || match optional_column::<String>(row, "method")? {
        None => Some(None),
        Some(method) => Some(Some(SignInOrigin {
            method: SignInMethod::parse(&method)?,
            address: optional_column::<String>(row, "address")?
                .as_deref()
                .map(str::parse)
                .transpose()
                .ok()?,
            user_agent: optional_column(row, "user_agent")?,
            proved_at: match optional_column::<i64>(row, "proved_at")? {
                Some(micros) => Some(Timestamp::from_micros(micros)?),
                None => None,
            },
        })),
    };
    let recipient_tag = || match optional_column::<Vec<u8>>(row, "made_for")? {
        None => Some(None),
        Some(bytes) => Some(Some(NameTag::new(bytes.as_slice().try_into().ok()?))),
    };
    let read = || {
        Some(CredentialRow {
            kind: CredentialKind::parse(row.get_ref("kind").ok()?.as_str().ok()?)?,
            id: bytes("id")?,
            user: UserId::new(bytes("user_id")?),
            created_at: time("created_at")??,
            expires_at: time("expires_at")?,
            created_at_version: Offset::new(u64::try_from(row.get::<_, i64>("began").ok()?).ok()?)?,
            last_used: time("last_used")?,
            origin: origin()?,
            recipient_tag: recipient_tag()?,
        })
    };
    read().ok_or_else(|| error::damaged("a session or token can't be read"))
}

/// Reads a column of a later schema, which a file that is opened read-only may lack. `None` if it is unreadable.
fn optional_column<T: FromSql>(row: &Row<'_>, name: &str) -> Option<Option<T>> {
    match row.get(name) {
        Ok(value) => Some(value),
        Err(rusqlite::Error::InvalidColumnName(_)) => Some(None),
        Err(_) => None,
    }
}

#[async_trait]
impl SnapshotStore for SqliteStore {
    async fn save(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        self.writer()?;
        self.snapshots.save(snapshot).await
    }

    async fn save_earlier(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        self.writer()?;
        self.snapshots.save_earlier(snapshot).await
    }

    async fn latest(&self, filter: &SnapshotFilter) -> Result<SnapshotSearch, StoreError> {
        self.snapshots.latest(self, filter).await
    }
}

/// Only one server at a time can open the folder, so the defaults apply.
#[async_trait]
impl ServerStore for SqliteStore {}
