//! The lines of a file of secrets, for writing and reading. They don't implement `Debug`, so that no secret is logged.

use super::record::RecordRow;
use charter_events::{CommandId, Hash, Head, LogId, NameTag, Offset, Timestamp, UserId};
use charter_store::{
    CredentialKind, CredentialRow, IdempotencyKey, IdempotencyRecord, InstallationSecrets, Key32,
    PasswordHash, RECORD_VALUE_BYTES_MAX, SecretHash, SecretWrite, SignInMethod, SignInOrigin, UserKey,
};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use std::net::IpAddr;
use uuid::Uuid;
use zeroize::Zeroizing;

/// The longest line, in bytes. A byte of a record takes two digits.
pub(super) const LINE_BYTES_MAX: usize = 2 * RECORD_VALUE_BYTES_MAX + 1024;
const FORMAT: &str = "charter-secrets.v1";
const WARNING: &str = "keys and password hashes of an installation: keep secret, destroy after the move";

/// 32 secret bytes, which are written as hexadecimal digits.
#[derive(Clone)]
pub(crate) struct Hex(Zeroizing<[u8; 32]>);

impl Hex {
    pub(crate) fn new(bytes: &[u8; 32]) -> Self {
        Self(Zeroizing::new(*bytes))
    }

    pub(crate) fn bytes(&self) -> [u8; 32] {
        *self.0
    }
}

impl Serialize for Hex {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&Zeroizing::new(hex::encode(*self.0)))
    }
}

impl<'de> Deserialize<'de> for Hex {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Zeroizing::new(String::deserialize(deserializer)?);
        let mut bytes = Zeroizing::new([0; 32]);
        hex::decode_to_slice(text.as_bytes(), &mut *bytes)
            .map_err(|_| D::Error::custom("not 64 hex digits"))?;
        Ok(Self(bytes))
    }
}

/// The format, the log that the secrets belong to, and the installation's keys.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Header {
    format: String,
    warning: String,
    pub(super) log_id: LogId,
    pub(super) head: Offset,
    pub(super) head_hash: Hash,
    tag_key: Hex,
    cursor_key: Hex,
    /// Missing in files of builds that did not sign checkpoints.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    signing_key: Option<Hex>,
    setup_code_hash: Option<Hex>,
}

impl Header {
    pub(super) fn new(head: &Head, keys: &InstallationSecrets) -> Self {
        Self {
            format: FORMAT.to_owned(),
            warning: WARNING.to_owned(),
            log_id: head.log_id,
            head: head.offset,
            head_hash: head.hash,
            tag_key: Hex::new(keys.tag_key.expose()),
            cursor_key: Hex::new(keys.cursor_key.expose()),
            signing_key: keys.signing_key.as_ref().map(|key| Hex::new(key.expose())),
            setup_code_hash: keys.setup_code_hash.as_ref().map(|hash| Hex::new(hash.expose())),
        }
    }

    pub(super) fn is_known(&self) -> bool {
        self.format == FORMAT
    }

    /// Returns whether a store has these keys.
    pub(super) fn has_keys(&self, stored: &InstallationSecrets) -> bool {
        let signing =
            |key: &Hex| stored.signing_key.as_ref().is_some_and(|stored| key.bytes() == *stored.expose());
        self.tag_key.bytes() == *stored.tag_key.expose()
            && self.cursor_key.bytes() == *stored.cursor_key.expose()
            && self.signing_key.as_ref().is_none_or(signing)
    }

    /// Returns the writes that put the keys into a store.
    pub(super) fn writes(&self) -> Vec<SecretWrite> {
        let code = self.setup_code_hash.as_ref().map(|hash| SecretHash::new(hash.bytes()));
        let mut writes = vec![
            SecretWrite::PutInstallationKeys {
                tag_key: Key32::new(self.tag_key.bytes()),
                cursor_key: Key32::new(self.cursor_key.bytes()),
            },
            code.map_or(SecretWrite::ClearSetupCode, |hash| SecretWrite::PutSetupCode { hash }),
        ];
        // Without a signing key the store keeps its own, because no checkpoint was signed with another one.
        let key = self.signing_key.as_ref().map(|key| Key32::new(key.bytes()));
        writes.extend(key.map(|key| SecretWrite::PutSigningKey { key }));
        writes
    }
}

/// Any line after the header.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum Row {
    UserKey {
        user: UserId,
        key: Hex,
    },
    Password {
        user: UserId,
        hash: String,
    },
    Session(Credential),
    Token(Credential),
    Invitation(Credential),
    Reset(Credential),
    Answer(IdempotencyRow),
    Record(RecordRow),
    /// The last line.
    End {
        rows: u64,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Credential {
    hash: Hex,
    id: Uuid,
    user: UserId,
    created_at: Timestamp,
    expires_at: Option<Timestamp>,
    began: Offset,
    last_used: Option<Timestamp>,
    /// Missing in files of earlier builds, like the next member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    origin: Option<Origin>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    made_for: Option<NameTag>,
}

/// How a session was started.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Origin {
    method: String,
    address: Option<IpAddr>,
    user_agent: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    proved_at: Option<Timestamp>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct IdempotencyRow {
    caller: String,
    key: String,
    request_hash: Hash,
    command_id: CommandId,
    first: Offset,
    last: Offset,
    created: Option<Uuid>,
    secret: bool,
    at: Timestamp,
}

/// A row in the form that is written to a store.
pub(super) enum Written {
    Secret(SecretWrite),
    Record(IdempotencyRecord),
    End { rows: u64 },
}

impl Row {
    pub(super) fn user_key(user: UserId, key: &UserKey) -> Self {
        Self::UserKey { user, key: Hex::new(key.expose()) }
    }

    pub(super) fn password(user: UserId, hash: &PasswordHash) -> Self {
        Self::Password { user, hash: hash.expose().to_owned() }
    }

    pub(super) fn credential(hash: &SecretHash, row: CredentialRow) -> Self {
        let CredentialRow {
            kind,
            id,
            user,
            created_at,
            expires_at,
            created_at_version: began,
            last_used,
            origin,
            recipient_tag: made_for,
        } = row;
        let hash = Hex::new(hash.expose());
        let origin = origin.map(|SignInOrigin { method, address, user_agent, proved_at }| Origin {
            method: method.as_str().to_owned(),
            address,
            user_agent,
            proved_at,
        });
        let row = Credential { hash, id, user, created_at, expires_at, began, last_used, origin, made_for };
        match kind {
            CredentialKind::Session => Self::Session(row),
            CredentialKind::Token => Self::Token(row),
            CredentialKind::Invitation => Self::Invitation(row),
            CredentialKind::Reset => Self::Reset(row),
        }
    }

    pub(super) fn idempotency_record(record: IdempotencyRecord) -> Self {
        let IdempotencyRecord {
            key,
            request_hash,
            command_id,
            first,
            last,
            created_id: created,
            has_secret: secret,
            at,
        } = record;
        let IdempotencyKey { caller, key } = key;
        Self::Answer(IdempotencyRow {
            caller,
            key,
            request_hash,
            command_id,
            first,
            last,
            created,
            secret,
            at,
        })
    }

    pub(super) fn written(self) -> Written {
        Written::Secret(match self {
            Self::UserKey { user, key } => SecretWrite::PutUserKey { user, key: UserKey::new(key.bytes()) },
            Self::Password { user, hash } => SecretWrite::PutPassword { user, hash: PasswordHash::new(hash) },
            Self::Session(row) => row.written(CredentialKind::Session),
            Self::Token(row) => row.written(CredentialKind::Token),
            Self::Invitation(row) => row.written(CredentialKind::Invitation),
            Self::Reset(row) => row.written(CredentialKind::Reset),
            Self::Record(row) => SecretWrite::PutRecord(row.into()),
            Self::Answer(record) => return Written::Record(record.into_record()),
            Self::End { rows } => return Written::End { rows },
        })
    }
}

impl Credential {
    fn written(self, kind: CredentialKind) -> SecretWrite {
        let Self { hash, id, user, created_at, expires_at, began, last_used, origin, made_for } = self;
        // A sign-in method of a later build is unknown here.
        let origin = origin.and_then(|Origin { method, address, user_agent, proved_at }| {
            Some(SignInOrigin { method: SignInMethod::parse(&method)?, address, user_agent, proved_at })
        });
        let row = CredentialRow {
            kind,
            id,
            user,
            created_at,
            expires_at,
            created_at_version: began,
            last_used,
            origin,
            recipient_tag: made_for,
        };
        SecretWrite::PutCredential { hash: SecretHash::new(hash.bytes()), row }
    }
}

impl IdempotencyRow {
    fn into_record(self) -> IdempotencyRecord {
        let Self { caller, key, request_hash, command_id, first, last, created, secret, at } = self;
        let key = IdempotencyKey { caller, key };
        IdempotencyRecord {
            key,
            request_hash,
            command_id,
            first,
            last,
            created_id: created,
            has_secret: secret,
            at,
        }
    }
}
