//! The secrets file: all that a restore from segments needs besides the events and the users' keys. The file is
//! replaced, so a secret that has ended leaves the place. It has no sessions, links, setup codes or challenges.

use super::{
    BackupError, Encoding, Encryption,
    format::{LineReader, LineWriter},
    write::LASTING_RECORDS,
};
use crate::secrets::{Hex, RecordRow};
use charter_events::{Hash, LogId, Offset, Timestamp, UserId};
use charter_store::{
    CredentialKind, CredentialRow, EXPORT_ROWS_MAX, Key32, PasswordHash, Record, RecordQuery, SecretHash,
    Store, StoreError, WrappingKeys,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, io::BufRead};
use uuid::Uuid;
use zeroize::Zeroizing;

/// Version 2 is encrypted.
const FORMATS: [&str; 2] = ["charter-backup-secrets.v1", "charter-backup-secrets.v2"];
const WARNING: &str = "keys of the installation, and hashes of passwords and tokens: keep secret";
const ROWS_MAX: usize = 20_000_000;
const DAY_MICROS: i64 = 86_400_000_000;

/// The content of a secrets file.
#[derive(Debug, Clone)]
pub struct Secrets {
    pub log_id: LogId,
    /// The log's head before the secrets were read. They reflect all events up to this offset.
    pub head: Offset,
    pub head_hash: Hash,
    /// The log's head after the secrets were read. They reflect no later event.
    pub head_after: Offset,
    pub timeline: u32,
    pub made_at: Timestamp,
    pub tag_key: Key32,
    pub cursor_key: Key32,
    pub signing_key: Option<Key32>,
    pub passwords: BTreeMap<UserId, PasswordHash>,
    pub tokens: Vec<(SecretHash, CredentialRow)>,
    /// The records that every backup has, such as second factors and rotated keys, and the kept names of erased users.
    pub records: Vec<Record>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Header {
    format: String,
    warning: String,
    log_id: LogId,
    head: Offset,
    head_hash: Hash,
    head_after: Offset,
    timeline: u32,
    made_at: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    key_check: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Row {
    Installation { tag_key: Hex, cursor_key: Hex, signing_key: Option<Hex> },
    Password { user: UserId, hash: String },
    Token(TokenRow),
    Record(RecordRow),
    End { rows: u64, sha256: Hash },
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct TokenRow {
    hash: Hex,
    id: Uuid,
    user: UserId,
    created_at: Timestamp,
    created_at_version: Offset,
    expires_at: Option<Timestamp>,
    /// Rounded down to the day, so that using a token does not replace the file in every round.
    last_used: Option<Timestamp>,
}

impl TokenRow {
    fn new(hash: &SecretHash, row: &CredentialRow) -> Self {
        let CredentialRow { id, user, created_at, created_at_version, expires_at, .. } = *row;
        let start_of_day =
            |time: Timestamp| time.saturating_add_micros(-time.as_micros().rem_euclid(DAY_MICROS));
        let last_used = row.last_used.map(|time| start_of_day(time).max(created_at));
        Self {
            hash: Hex::new(hash.expose()),
            id,
            user,
            created_at,
            created_at_version,
            expires_at,
            last_used,
        }
    }

    fn into_credential(self) -> (SecretHash, CredentialRow) {
        let Self { hash, id, user, created_at, created_at_version, expires_at, last_used } = self;
        let row = CredentialRow {
            kind: CredentialKind::Token,
            id,
            user,
            created_at,
            expires_at,
            created_at_version,
            last_used,
            origin: None,
            recipient_tag: None,
        };
        (SecretHash::new(hash.bytes()), row)
    }
}

impl Secrets {
    /// Reads the secrets of a store, on which servers may be running.
    ///
    /// # Errors
    /// [`BackupError::Store`].
    pub async fn of_store(store: &dyn Store, timeline: u32, now: Timestamp) -> Result<Self, BackupError> {
        let head = store.head().await?;
        let keys = store.installation_secrets().await?;
        let passwords = passwords_of(store).await?;
        let tokens = tokens_of(store).await?;
        let records = records_of(store).await?;
        Ok(Self {
            log_id: head.log_id,
            head: head.offset,
            head_hash: head.hash,
            head_after: store.head().await?.offset,
            timeline,
            made_at: now,
            tag_key: keys.tag_key,
            cursor_key: keys.cursor_key,
            signing_key: keys.signing_key,
            passwords,
            tokens,
            records,
        })
    }

    pub(super) fn write(&self, encoding: &Encoding) -> Result<Zeroizing<Vec<u8>>, BackupError> {
        let Self { log_id, head, head_hash, head_after, timeline, made_at, .. } = *self;
        let mut file = Zeroizing::new(Vec::new());
        let mut lines = LineWriter::new(&mut *file);
        let key_check = encoding.key_check()?;
        let [plain_format, encrypted_format] = FORMATS;
        lines.line(&Header {
            format: if key_check.is_some() { encrypted_format } else { plain_format }.to_owned(),
            warning: WARNING.to_owned(),
            log_id,
            head,
            head_hash,
            head_after,
            timeline,
            made_at,
            key_check,
        })?;
        let keys = Row::Installation {
            tag_key: Hex::new(self.tag_key.expose()),
            cursor_key: Hex::new(self.cursor_key.expose()),
            signing_key: self.signing_key.as_ref().map(|key| Hex::new(key.expose())),
        };
        lines.secret_row(&keys, encoding)?;
        for (user, hash) in &self.passwords {
            lines.secret_row(&Row::Password { user: *user, hash: hash.expose().to_owned() }, encoding)?;
        }
        for (hash, row) in &self.tokens {
            lines.secret_row(&Row::Token(TokenRow::new(hash, row)), encoding)?;
        }
        for record in &self.records {
            lines.secret_row(&Row::Record(record.clone().into()), encoding)?;
        }
        lines.end()?;
        Ok(file)
    }
}

/// Reads a whole secrets file.
///
/// # Errors
/// [`BackupError::Line`] with the first invalid line; [`BackupError::File`]; [`BackupError::OtherWrappingKey`].
pub fn read_secrets(
    input: &mut (dyn BufRead + Send),
    wrapping: &WrappingKeys,
) -> Result<Secrets, BackupError> {
    let mut lines = LineReader::new(input);
    let Header { log_id, head, head_hash, head_after, timeline, made_at, key_check, .. } =
        lines.header(&FORMATS, |header: &Header| &header.format)?;
    Encryption::of(key_check.as_deref(), wrapping).require_key("the secrets file")?;
    let Some(Row::Installation { tag_key, cursor_key, signing_key }) = lines.secret_row(wrapping)? else {
        return Err(lines.wrong("the keys of the installation belong there"));
    };
    let mut secrets = Secrets {
        log_id,
        head,
        head_hash,
        head_after,
        timeline,
        made_at,
        tag_key: Key32::new(tag_key.bytes()),
        cursor_key: Key32::new(cursor_key.bytes()),
        signing_key: signing_key.map(|key| Key32::new(key.bytes())),
        passwords: BTreeMap::new(),
        tokens: Vec::new(),
        records: Vec::new(),
    };
    for _ in 0..=ROWS_MAX {
        match lines.secret_row(wrapping)?.ok_or_else(|| lines.wrong("it can't be decrypted"))? {
            Row::Password { user, hash } => {
                secrets.passwords.insert(user, PasswordHash::new(hash));
            }
            Row::Token(row) => secrets.tokens.push(row.into_credential()),
            Row::Record(row) => secrets.records.push(row.into()),
            Row::End { rows, sha256 } => return lines.end(rows, sha256).map(|_| secrets),
            Row::Installation { .. } => return Err(lines.wrong("it does not belong there")),
        }
    }
    Err(lines.wrong(format!("more than {ROWS_MAX} secrets")))
}

async fn passwords_of(store: &dyn Store) -> Result<BTreeMap<UserId, PasswordHash>, StoreError> {
    let mut passwords = BTreeMap::new();
    let mut after = None;
    loop {
        let page = store.passwords_after(after, EXPORT_ROWS_MAX).await?;
        let Some((last, _)) = page.last() else { return Ok(passwords) };
        after = Some(*last);
        passwords.extend(page);
    }
}

async fn tokens_of(store: &dyn Store) -> Result<Vec<(SecretHash, CredentialRow)>, StoreError> {
    let mut tokens = Vec::new();
    let mut after = None;
    loop {
        let page = store.credentials_after(after.as_ref(), EXPORT_ROWS_MAX).await?;
        let Some((last, _)) = page.last() else { return Ok(tokens) };
        after = Some(last.clone());
        tokens.extend(page.into_iter().filter(|(_, row)| row.kind == CredentialKind::Token));
    }
}

async fn records_of(store: &dyn Store) -> Result<Vec<Record>, StoreError> {
    let mut records = Vec::new();
    // No whole backup has the kept names, because an old backup must not bring back the name of an erased user.
    for kind in LASTING_RECORDS.into_iter().chain([charter_store::RecordKind::KeptNames]) {
        let mut query = RecordQuery::of_kind(kind);
        loop {
            let page = store.records(query).await?;
            let Some(last) = page.last() else { break };
            query.before = Some(last.id);
            records.extend(page);
        }
    }
    Ok(records)
}
