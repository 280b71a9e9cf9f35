//! Reads secrets and changes them outside an append. It also has the snapshots beside the database.

use crate::{
    PostgresStore, credentials, error, pool, records,
    statement::{self, Statement},
    writer::Writer,
};
use async_trait::async_trait;
use charter_events::{NameTag, Offset, Timestamp, UserId};
use charter_store::{
    CredentialKind, CredentialRow, DELETE_ROWS_MAX, InstallationSecrets, Key32, PasswordHash, Record,
    RecordKind, RecordQuery, SECRET_WRITES_MAX, SESSIONS_LISTED_MAX, SecretHash, SecretStore, SecretWrite,
    SignInMethod, SignInOrigin, Snapshot, SnapshotFilter, SnapshotSearch, SnapshotStore, StoreError, UserKey,
    check_writes,
};
use sqlx::{Row, postgres::PgRow};
use std::collections::BTreeMap;
use uuid::Uuid;
use zeroize::Zeroizing;

impl PostgresStore {
    pub(crate) fn writer(&self) -> Result<&Writer, StoreError> {
        self.writer.as_ref().ok_or(StoreError::ReadOnly)
    }

    async fn secret_rows(&self, what: &'static str, statement: Statement) -> Result<Vec<PgRow>, StoreError> {
        self.readers.rows(what, statement, pool::READ_MAX).await
    }
}

#[async_trait]
impl SecretStore for PostgresStore {
    async fn installation_secrets(&self) -> Result<InstallationSecrets, StoreError> {
        const SQL: &str = "SELECT name, value FROM log.installation_secrets \
                           UNION ALL SELECT 'signing_key', key FROM log.signing_key \
                           UNION ALL SELECT 'setup_code_hash', hash FROM log.setup_code";
        let rows = self.secret_rows("reading the installation's keys", Statement::new(SQL)).await?;
        let find = |name: &str| {
            let row = rows.iter().find(|row| row.try_get::<&str, _>(0).is_ok_and(|found| found == name))?;
            key(row, 1)
        };
        let missing = || error::damaged("the installation's keys are missing");
        Ok(InstallationSecrets {
            tag_key: Key32::new(find("tag_key").ok_or_else(missing)?),
            cursor_key: Key32::new(find("cursor_key").ok_or_else(missing)?),
            signing_key: find("signing_key").map(Key32::new),
            setup_code_hash: find("setup_code_hash").map(SecretHash::new),
        })
    }

    async fn user_key(&self, user: UserId) -> Result<Option<UserKey>, StoreError> {
        Ok(self.user_keys(&[user]).await?.pop().map(|(_, key)| key))
    }

    async fn user_keys(&self, users: &[UserId]) -> Result<Vec<(UserId, UserKey)>, StoreError> {
        const SQL: &str = "SELECT user_id, key FROM log.user_keys WHERE user_id = ANY($1)";
        let users = users.get(..SECRET_WRITES_MAX).unwrap_or(users);
        let ids: Vec<Uuid> = users.iter().map(|user| user.as_uuid()).collect();
        let rows = self.secret_rows("reading users' keys", Statement::new(SQL).with(ids)?).await?;
        let found: BTreeMap<_, _> = rows.iter().map(user_key).collect::<Result<_, _>>()?;
        Ok(users.iter().filter_map(|user| Some((*user, found.get(user)?.clone()))).collect())
    }

    async fn password(&self, user: UserId) -> Result<Option<PasswordHash>, StoreError> {
        const SQL: &str = "SELECT user_id, hash FROM log.passwords WHERE user_id = $1";
        let statement = Statement::new(SQL).with(user.as_uuid())?;
        let rows = self.secret_rows("reading a password's hash", statement).await?;
        Ok(rows.first().map(password).transpose()?.map(|(_, hash)| hash))
    }

    async fn credential(&self, hash: &SecretHash) -> Result<Option<CredentialRow>, StoreError> {
        const SQL: &str = "SELECT kind, id, user_id, created_at, expires_at, began, last_used, method, address, \
                           user_agent, made_for, proved_at FROM log.credentials WHERE hash = $1";
        let statement = Statement::new(SQL).with(hash.expose().as_slice())?;
        // Anonymous clients can cause this lookup, so it has its own connections.
        let rows = self.credentials.rows("reading a credential", statement, pool::QUICK_READ_MAX).await?;
        rows.first().map(credential).transpose()
    }

    async fn credentials_of(
        &self,
        user: UserId,
        kind: CredentialKind,
    ) -> Result<Vec<CredentialRow>, StoreError> {
        const SQL: &str = "SELECT kind, id, user_id, created_at, expires_at, began, last_used, method, address, \
                           user_agent, made_for, proved_at FROM log.credentials WHERE user_id = $1 AND kind = $2 \
                           ORDER BY created_at DESC, id DESC LIMIT $3";
        let statement = Statement::new(SQL)
            .with(user.as_uuid())?
            .with(kind.as_str())?
            .with(statement::limit(SESSIONS_LISTED_MAX))?;
        self.secret_rows("listing credentials", statement).await?.iter().map(credential).collect()
    }

    async fn write_secrets(&self, writes: &[SecretWrite]) -> Result<(), StoreError> {
        check_writes(writes)?;
        let writer = self.writer()?;
        if writes.is_empty() {
            return Ok(());
        }
        let statements = credentials::statements(writes).collect::<Result<Vec<_>, _>>()?;
        writer.once(statements).await.map(drop)
    }

    async fn delete_credentials_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        const SQL: &str = "DELETE FROM log.credentials WHERE hash IN \
                           (SELECT hash FROM log.credentials WHERE expires_at < $1 ORDER BY expires_at LIMIT $2)";
        let statement =
            Statement::new(SQL).with(time.as_micros())?.with(statement::limit(DELETE_ROWS_MAX))?;
        let deleted = self.writer()?.once(vec![statement]).await?;
        Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
    }

    async fn record(&self, kind: RecordKind, id: Uuid) -> Result<Option<Record>, StoreError> {
        let rows = self.secret_rows("reading a record", records::select(kind, id)?).await?;
        rows.first().map(|row| records::decode(kind, row)).transpose()
    }

    async fn records(&self, query: RecordQuery) -> Result<Vec<Record>, StoreError> {
        let Some(highest) = query.highest_id() else { return Ok(Vec::new()) };
        let rows = self.secret_rows("reading records", records::select_page(query, highest)?).await?;
        rows.iter().map(|row| records::decode(query.kind, row)).collect()
    }

    async fn delete_records_expired_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        let deleted = self.writer()?.once(vec![records::delete_expired_before(time)?]).await?;
        Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
    }
}

fn key(row: &PgRow, index: usize) -> Option<[u8; 32]> {
    let bytes = Zeroizing::new(row.try_get::<Vec<u8>, _>(index).ok()?);
    bytes.as_slice().try_into().ok()
}

/// Decodes a user's id and key from a row.
pub(crate) fn user_key(row: &PgRow) -> Result<(UserId, UserKey), StoreError> {
    let read = || Some((UserId::new(row.try_get(0).ok()?), UserKey::new(key(row, 1)?)));
    read().ok_or_else(|| error::damaged("a user's key can't be read"))
}

/// Decodes a user's id and password hash from a row.
pub(crate) fn password(row: &PgRow) -> Result<(UserId, PasswordHash), StoreError> {
    let read = || Some((UserId::new(row.try_get(0).ok()?), PasswordHash::new(row.try_get(1).ok()?)));
    read().ok_or_else(|| error::damaged("a password's hash can't be read"))
}

/// Decodes a session, token or link from a row.
pub(crate) fn credential(row: &PgRow) -> Result<CredentialRow, StoreError> {
    // `None` if it is unreadable, `Some(None)` if it is null.
    let time = |name| match row.try_get::<Option<i64>, _>(name).ok()? {
        Some(micros) => Timestamp::from_micros(micros).map(Some),
        None => Some(None),
    };
    let origin = || match row.try_get::<Option<&str>, _>("method").ok()? {
        None => Some(None),
        Some(method) => Some(Some(SignInOrigin {
            method: SignInMethod::parse(method)?,
            address: row.try_get::<Option<&str>, _>("address").ok()?.map(str::parse).transpose().ok()?,
            user_agent: row.try_get("user_agent").ok()?,
            proved_at: time("proved_at")?,
        })),
    };
    let recipient_tag = || match row.try_get::<Option<&[u8]>, _>("made_for").ok()? {
        None => Some(None),
        Some(bytes) => Some(Some(NameTag::new(bytes.try_into().ok()?))),
    };
    let read = || {
        Some(CredentialRow {
            kind: CredentialKind::parse(row.try_get("kind").ok()?)?,
            id: row.try_get("id").ok()?,
            user: UserId::new(row.try_get("user_id").ok()?),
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

#[async_trait]
impl SnapshotStore for PostgresStore {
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
