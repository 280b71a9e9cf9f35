//! Writes changes of secrets.

use crate::{connection::execute, insert::integer, records, writer::AfterCommit};
use charter_events::{Timestamp, UserId};
use charter_store::{CredentialRef, CredentialRow, RecordKind, SecretHash, SecretWrite, StoreError};
use rusqlite::{Connection, ToSql};

const PUT_USER_KEY: &str = "INSERT INTO user_keys (user_id, key) VALUES (?, ?)";
const DESTROY_USER_KEY: &str = "DELETE FROM user_keys WHERE user_id = ?";
const PUT_PASSWORD: &str = "INSERT INTO passwords (user_id, hash) VALUES (?, ?) \
                            ON CONFLICT (user_id) DO UPDATE SET hash = excluded.hash";
const REPLACE_PASSWORD: &str = "UPDATE passwords SET hash = ?3 WHERE user_id = ?1 AND hash = ?2";
const REMOVE_PASSWORD: &str = "DELETE FROM passwords WHERE user_id = ?";
const PUT_CREDENTIAL: &str = "INSERT INTO credentials \
    (hash, kind, id, user_id, created_at, expires_at, began, last_used, method, address, user_agent, made_for, \
    proved_at) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
const REMOVE_BY_HASH: &str = "DELETE FROM credentials WHERE hash = ?";
const REMOVE_BY_ID: &str = "DELETE FROM credentials WHERE id = ?";
const REMOVE_OF_USER: &str = "DELETE FROM credentials WHERE user_id = ?";
const REMOVE_OF_KIND: &str = "DELETE FROM credentials WHERE user_id = ? AND kind = ?";
const TOUCH: &str = "UPDATE credentials SET last_used = max(coalesce(last_used, ?1), ?1) WHERE id = ?2";
const PUT_SETUP_CODE: &str = "INSERT INTO installation_secrets (name, value) VALUES ('setup_code_hash', ?) \
                              ON CONFLICT (name) DO UPDATE SET value = excluded.value";
/// The value is null while there are users, so that the table's constraint refuses the change.
const PUT_INSTALLATION_KEYS: &str = "UPDATE installation_secrets SET value = \
    CASE WHEN EXISTS (SELECT 1 FROM user_keys) THEN NULL WHEN name = 'tag_key' THEN ?1 ELSE ?2 END \
    WHERE name IN ('tag_key', 'cursor_key')";
const PUT_SIGNING_KEY: &str =
    "UPDATE signing_key SET key = CASE WHEN EXISTS (SELECT 1 FROM user_keys) THEN NULL ELSE ?1 END";
const CLEAR_SETUP_CODE: &str = "DELETE FROM installation_secrets WHERE name = 'setup_code_hash'";

/// Returns what must follow the commit of these changes.
pub(crate) fn after_commit(writes: &[SecretWrite]) -> AfterCommit {
    if writes.iter().any(destroys_key) { AfterCommit::ClearWal } else { AfterCommit::Nothing }
}

fn destroys_key(write: &SecretWrite) -> bool {
    match write {
        SecretWrite::DestroyUserKey { .. } => true,
        SecretWrite::PutRecord(record) => record.kind == RecordKind::Key,
        SecretWrite::RemoveRecord { kind, .. } => *kind == RecordKind::Key,
        _ => false,
    }
}

/// Writes changes in order.
pub(crate) fn write_all(connection: &Connection, writes: &[SecretWrite]) -> Result<(), StoreError> {
    writes.iter().try_for_each(|change| write(connection, change).map(drop))
}

fn write(connection: &Connection, change: &SecretWrite) -> Result<usize, StoreError> {
    let run = |sql, values: &[&dyn ToSql]| execute(connection, "writing", sql, values);
    let id = |user: &UserId| user.as_uuid().into_bytes();
    match change {
        SecretWrite::PutUserKey { user, key } => run(PUT_USER_KEY, &[&id(user), &key.expose()]),
        SecretWrite::DestroyUserKey { user } => {
            run(records::REMOVE_OF_USER, &[&id(user)])?;
            run(DESTROY_USER_KEY, &[&id(user)])
        }
        SecretWrite::PutPassword { user, hash } => run(PUT_PASSWORD, &[&id(user), &hash.expose()]),
        SecretWrite::ReplacePassword { user, old, new } => {
            run(REPLACE_PASSWORD, &[&id(user), &old.expose(), &new.expose()])
        }
        SecretWrite::RemovePassword { user } => run(REMOVE_PASSWORD, &[&id(user)]),
        SecretWrite::PutCredential { hash, row } => put(connection, hash, row),
        SecretWrite::RemoveCredential(CredentialRef::Hash(hash)) => run(REMOVE_BY_HASH, &[&hash.expose()]),
        SecretWrite::RemoveCredential(CredentialRef::Id(id)) => run(REMOVE_BY_ID, &[id.as_bytes()]),
        SecretWrite::RemoveCredentialsOf { user, kind: None } => run(REMOVE_OF_USER, &[&id(user)]),
        SecretWrite::RemoveCredentialsOf { user, kind: Some(kind) } => {
            run(REMOVE_OF_KIND, &[&id(user), &kind.as_str()])
        }
        SecretWrite::TouchCredential { id, at } => run(TOUCH, &[&at.as_micros(), id.as_bytes()]),
        SecretWrite::PutSetupCode { hash } => run(PUT_SETUP_CODE, &[&hash.expose()]),
        SecretWrite::PutInstallationKeys { tag_key, cursor_key } => {
            run(PUT_INSTALLATION_KEYS, &[&tag_key.expose(), &cursor_key.expose()])
        }
        SecretWrite::PutSigningKey { key } => run(PUT_SIGNING_KEY, &[&key.expose()]),
        SecretWrite::ClearSetupCode => run(CLEAR_SETUP_CODE, &[]),
        SecretWrite::InsertRecord(record) => records::write(connection, records::INSERT, record),
        SecretWrite::PutRecord(record) => records::write(connection, records::PUT, record),
        SecretWrite::RemoveRecord { kind, id } => run(records::REMOVE, &[&kind.as_str(), id.as_bytes()]),
        SecretWrite::RemoveRecordsOf { kind, user } => {
            run(records::REMOVE_OF_KIND, &[&id(user), &kind.as_str()])
        }
    }
}

fn put(connection: &Connection, hash: &SecretHash, row: &CredentialRow) -> Result<usize, StoreError> {
    let origin = row.origin.as_ref();
    let values = (
        hash.expose(),
        row.kind.as_str(),
        row.id.as_bytes(),
        row.user.as_uuid().into_bytes(),
        row.created_at.as_micros(),
        row.expires_at.map(Timestamp::as_micros),
        integer(row.created_at_version.get())?,
        row.last_used.map(Timestamp::as_micros),
        origin.map(|origin| origin.method.as_str()),
        origin.and_then(|origin| origin.address).map(|address| address.to_string()),
        origin.and_then(|origin| origin.user_agent.as_deref()),
        row.recipient_tag.as_ref().map(|tag| tag.as_bytes().as_slice()),
        origin.and_then(|origin| origin.proved_at).map(Timestamp::as_micros),
    );
    execute(connection, "writing", PUT_CREDENTIAL, values)
}
