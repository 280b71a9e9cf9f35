//! The port of secrets, which never enter the log: keys, password hashes, and hashes of sessions and tokens.
//!
//! Secrets are never printed: their `Debug` output is only the type's name, and their memory is wiped when they are
//! dropped. Must not know how a hash or a key is made, nor what a session may do.

use crate::{
    error::StoreError,
    limits::{PASSWORD_HASH_BYTES_MAX, RECORD_VALUE_BYTES_MAX, SECRET_WRITES_MAX, USER_AGENT_BYTES_MAX},
    records::{Record, RecordKind, RecordQuery},
};
use async_trait::async_trait;
use charter_events::{NameTag, Offset, Timestamp, UserId};
use std::{fmt, net::IpAddr};
use uuid::Uuid;
use zeroize::Zeroizing;

macro_rules! secret_bytes {
    ($($(#[$doc:meta])* $name:ident),+ $(,)?) => {$(
        $(#[$doc])*
        #[derive(Clone)]
        pub struct $name(Zeroizing<[u8; 32]>);

        impl $name {
            /// Wraps 32 bytes. The caller has to wipe their own copy.
            pub fn new(bytes: [u8; 32]) -> Self {
                Self(Zeroizing::new(bytes))
            }

            /// Returns the secret bytes.
            pub fn expose(&self) -> &[u8; 32] {
                &self.0
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(concat!(stringify!($name), "(…)"))
            }
        }
    )+};
}

secret_bytes! {
    /// A key of the installation.
    Key32,
    /// The key that encrypts the personal data of one user.
    UserKey,
    /// SHA-256 of the secret of a session, token, link or setup code. Secrets are looked up by this hash, so the store
    /// never holds them.
    SecretHash,
}

impl PartialEq for SecretHash {
    /// Compares in constant time.
    fn eq(&self, other: &Self) -> bool {
        self.0.iter().zip(other.0.iter()).fold(0, |different, (a, b)| different | (a ^ b)) == 0
    }
}

impl Eq for SecretHash {}

/// The hash of a password, as a PHC string.
#[derive(Clone)]
pub struct PasswordHash(Zeroizing<String>);

impl PasswordHash {
    /// Wraps a PHC string.
    pub fn new(phc: String) -> Self {
        Self(Zeroizing::new(phc))
    }

    /// Returns the PHC string.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash(…)")
    }
}

/// The installation's keys. They are made when the store is first opened, and change only when a log is imported.
#[derive(Debug, Clone)]
pub struct InstallationSecrets {
    /// The HMAC key that tags names.
    pub tag_key: Key32,
    /// The key that signs the cursors of pages.
    pub cursor_key: Key32,
    /// The Ed25519 seed that signs checkpoints of the log. `None` only if an older build made the store and it was not
    /// opened for writing since.
    pub signing_key: Option<Key32>,
    /// Hash of the setup code by which the first administrator is created, while there is one.
    pub setup_code_hash: Option<SecretHash>,
}

/// The purpose of a bearer secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum CredentialKind {
    /// A session of a signed-in user. It exists only in the store.
    Session,
    /// An API token. Its owner, expiry, token permissions and revocation are recorded in the log.
    Token,
    /// A one-time link that accepts an invitation.
    Invitation,
    /// A one-time link that resets a password.
    Reset,
}

impl CredentialKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Session, Self::Token, Self::Invitation, Self::Reset];

    /// The text that stores save.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Session => "session",
            Self::Token => "token",
            Self::Invitation => "invitation",
            Self::Reset => "reset",
        }
    }

    /// Parses the text that a store saved.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == text)
    }
}

/// The method by which a user signed in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum SignInMethod {
    /// With a name and a password.
    Password,
    /// With an identity provider, in the browser that has the session.
    IdentityProvider,
    /// With an identity provider, by entering the code that another program displayed.
    DeviceCode,
    /// By accepting an invitation with an identity provider.
    Link,
}

impl SignInMethod {
    /// All methods.
    pub const ALL: [Self; 4] = [Self::Password, Self::IdentityProvider, Self::DeviceCode, Self::Link];

    /// The text that stores save.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Password => "password",
            Self::IdentityProvider => "identity_provider",
            Self::DeviceCode => "device_code",
            Self::Link => "link",
        }
    }

    /// Parses the text that a store saved.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|method| method.as_str() == text)
    }
}

/// How and from where a session was started. Users recognise their sessions by this.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignInOrigin {
    pub method: SignInMethod,
    /// The client's IP address, if it is known.
    pub address: Option<IpAddr>,
    /// The client's `User-Agent`, at most [`USER_AGENT_BYTES_MAX`] bytes.
    pub user_agent: Option<String>,
    /// When the user last proved who they are; `None` if that is not known.
    pub proved_at: Option<Timestamp>,
}

/// A stored session, token or one-time link. The store holds only a hash of its secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CredentialRow {
    /// The kind of credential.
    pub kind: CredentialKind,
    pub id: Uuid,
    /// The user that the credential authenticates.
    pub user: UserId,
    /// When the credential was created.
    pub created_at: Timestamp,
    /// The credential is valid until just before this time; without limit if `None`.
    pub expires_at: Option<Timestamp>,
    /// The policy version at which the credential was created. Only later events can end it.
    pub created_at_version: Offset,
    /// When the credential was last used. It is written in batches, so it may lag. For a link: [`LinkDelivery`].
    pub last_used: Option<Timestamp>,
    /// How the session was started; only for sessions. `None` if an earlier build started it.
    pub origin: Option<SignInOrigin>,
    /// A tag of the names and addresses by which the link reached its user; only for links. `None` if an earlier build
    /// made it.
    pub recipient_tag: Option<NameTag>,
}

/// Identifies a credential.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CredentialRef {
    /// By the hash of its secret.
    Hash(SecretHash),
    Id(Uuid),
}

/// A change of secrets.
#[derive(Debug, Clone)]
pub enum SecretWrite {
    /// Stores a new user's key. A key is never replaced, because the data it encrypts would be lost.
    PutUserKey { user: UserId, key: UserKey },
    /// Destroys a user's key, which erases the user's personal data, and removes all their records. No-op if there is
    /// neither.
    DestroyUserKey { user: UserId },
    /// Sets or replaces a user's password.
    PutPassword {
        user: UserId,
        /// The hash of the password, at most [`PASSWORD_HASH_BYTES_MAX`] bytes.
        hash: PasswordHash,
    },
    /// Replaces a user's password hash by another. No-op if the current hash is not `old`.
    ReplacePassword {
        user: UserId,
        /// The expected current hash.
        old: PasswordHash,
        /// The new hash, with the same limit as in [`SecretWrite::PutPassword`].
        new: PasswordHash,
    },
    /// Removes a user's password. No-op if there is none.
    RemovePassword { user: UserId },
    /// Stores a new session, token or link. Its id and its hash must be new.
    PutCredential {
        /// The hash of its secret.
        hash: SecretHash,
        /// The credential's data.
        row: CredentialRow,
    },
    /// Removes one session, token or link. No-op if there is none.
    RemoveCredential(CredentialRef),
    /// Removes a user's sessions, tokens and links.
    RemoveCredentialsOf {
        user: UserId,
        /// The kind to remove; all kinds if `None`.
        kind: Option<CredentialKind>,
    },
    /// Records a use of a credential. Only a later time than the stored one has an effect. No-op if there is no such
    /// credential.
    TouchCredential {
        /// The id of the session or token.
        id: Uuid,
        /// The time of the use.
        at: Timestamp,
    },
    /// Sets or replaces the setup code.
    PutSetupCode {
        /// The hash of the code.
        hash: SecretHash,
    },
    /// Removes the setup code. No-op if there is none.
    ClearSetupCode,
    /// Replaces the installation's keys by those of the installation whose log is imported. Refused while any user has
    /// a key, because names are tagged with the old keys then.
    PutInstallationKeys {
        /// The new [`InstallationSecrets::tag_key`].
        tag_key: Key32,
        /// The new [`InstallationSecrets::cursor_key`].
        cursor_key: Key32,
    },
    /// Replaces the key that signs checkpoints by that of the installation whose log is imported. Refused while any
    /// user has a key, because checkpoints may have been handed out by then.
    PutSigningKey {
        /// The new [`InstallationSecrets::signing_key`].
        key: Key32,
    },
    /// Stores a new record. Refused if one of its kind has its id, so only one of several servers succeeds.
    InsertRecord(Record),
    /// Stores or replaces a record.
    PutRecord(Record),
    /// Removes one record. No-op if there is none.
    RemoveRecord { kind: RecordKind, id: Uuid },
    /// Removes a user's records of one kind.
    RemoveRecordsOf { kind: RecordKind, user: UserId },
}

/// Stores secrets beside the log. They are never in the log.
#[async_trait]
pub trait SecretStore: Send + Sync {
    /// Returns the installation's keys, which are made when the store is first opened.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn installation_secrets(&self) -> Result<InstallationSecrets, StoreError>;

    /// Returns a user's key; `None` if there never was one or it was destroyed.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn user_key(&self, user: UserId) -> Result<Option<UserKey>, StoreError>;

    /// Returns the keys of several users, at most [`SECRET_WRITES_MAX`]; unknown users are left out. Callers use it to
    /// decrypt a page of names.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn user_keys(&self, users: &[UserId]) -> Result<Vec<(UserId, UserKey)>, StoreError> {
        let mut found = Vec::new();
        for user in users.iter().take(SECRET_WRITES_MAX) {
            if let Some(key) = self.user_key(*user).await? {
                found.push((*user, key));
            }
        }
        Ok(found)
    }

    /// Returns a user's password hash.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn password(&self, user: UserId) -> Result<Option<PasswordHash>, StoreError>;

    /// Returns the session, token or link whose secret has this hash. Whether it is still valid is not checked here.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn credential(&self, hash: &SecretHash) -> Result<Option<CredentialRow>, StoreError>;

    /// Returns a user's credentials of one kind, newest first, at most
    /// [`SESSIONS_LISTED_MAX`](crate::SESSIONS_LISTED_MAX).
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn credentials_of(
        &self,
        user: UserId,
        kind: CredentialKind,
    ) -> Result<Vec<CredentialRow>, StoreError>;

    /// Returns a user's sessions, newest first.
    ///
    /// # Errors
    /// As [`SecretStore::credentials_of`].
    async fn sessions_of(&self, user: UserId) -> Result<Vec<CredentialRow>, StoreError> {
        self.credentials_of(user, CredentialKind::Session).await
    }

    /// Changes secrets outside an append, all or none. The changes are durable when it returns. At most
    /// [`SECRET_WRITES_MAX`].
    ///
    /// # Errors
    /// [`StoreError::Refused`] for changes that are never accepted; [`StoreError::ReadOnly`], [`StoreError::Full`],
    /// [`StoreError::Unavailable`].
    async fn write_secrets(&self, writes: &[SecretWrite]) -> Result<(), StoreError>;

    /// Deletes sessions, tokens and links that expired before a time, at most
    /// [`DELETE_ROWS_MAX`](crate::DELETE_ROWS_MAX) a call, and returns how many.
    ///
    /// # Errors
    /// As [`SecretStore::write_secrets`].
    async fn delete_credentials_expired_before(&self, time: Timestamp) -> Result<usize, StoreError>;

    /// Returns a record, also one that has expired.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn record(&self, kind: RecordKind, id: Uuid) -> Result<Option<Record>, StoreError>;

    /// Returns a page of records by descending id, also those that have expired. Only the last page is shorter than
    /// [`RecordQuery::rows_max`].
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn records(&self, query: RecordQuery) -> Result<Vec<Record>, StoreError>;

    /// Deletes records that expired before a time, at most [`DELETE_ROWS_MAX`](crate::DELETE_ROWS_MAX) a call, and
    /// returns how many.
    ///
    /// # Errors
    /// As [`SecretStore::write_secrets`].
    async fn delete_records_expired_before(&self, time: Timestamp) -> Result<usize, StoreError>;
}

/// Refuses changes that no store accepts, whatever it contains: too many, or one over a limit.
///
/// # Errors
/// [`StoreError::Refused`].
pub fn check_writes(writes: &[SecretWrite]) -> Result<(), StoreError> {
    if writes.len() > SECRET_WRITES_MAX {
        return Err(StoreError::Refused(format!("more than {SECRET_WRITES_MAX} changes of secrets")));
    }
    let has_long_hash = |write: &SecretWrite| match write {
        SecretWrite::PutPassword { hash, .. } | SecretWrite::ReplacePassword { new: hash, .. } => {
            hash.expose().len() > PASSWORD_HASH_BYTES_MAX
        }
        _ => false,
    };
    if writes.iter().any(has_long_hash) {
        return Err(StoreError::Refused(format!("a password hash over {PASSWORD_HASH_BYTES_MAX} bytes")));
    }
    let has_long_user_agent = |write: &SecretWrite| match write {
        SecretWrite::PutCredential { row, .. } => {
            let user_agent = row.origin.as_ref().and_then(|origin| origin.user_agent.as_ref());
            user_agent.is_some_and(|text| text.len() > USER_AGENT_BYTES_MAX)
        }
        _ => false,
    };
    if writes.iter().any(has_long_user_agent) {
        return Err(StoreError::Refused(format!("a user agent over {USER_AGENT_BYTES_MAX} bytes")));
    }
    let has_long_value = |write: &SecretWrite| match write {
        SecretWrite::InsertRecord(record) | SecretWrite::PutRecord(record) => {
            record.value.expose().len() > RECORD_VALUE_BYTES_MAX
        }
        _ => false,
    };
    if writes.iter().any(has_long_value) {
        return Err(StoreError::Refused(format!("a record over {RECORD_VALUE_BYTES_MAX} bytes")));
    }
    Ok(())
}

/// How a one-time link reached its user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkDelivery {
    /// The link goes by e-mail, which is not sent yet.
    Unsent,
    /// The mail server accepted its e-mail at this time.
    Sent(Timestamp),
    /// The link was returned to the caller who created it.
    Shown,
}

/// Stores and backups have the delivery in the column `last_used`, which a link does not
/// need otherwise. Only these two functions know how.
impl LinkDelivery {
    /// Reads the delivery of a stored link.
    pub fn of(link: &CredentialRow) -> Self {
        match link.last_used {
            None => Self::Unsent,
            Some(at) if at == link.created_at => Self::Shown,
            Some(at) => Self::Sent(at),
        }
    }

    /// Returns what to store for a link that was created at this time.
    pub fn to_last_used(self, created_at: Timestamp) -> Option<Timestamp> {
        match self {
            Self::Unsent => None,
            Self::Sent(at) => Some(at.max(created_at.saturating_add_micros(1))),
            Self::Shown => Some(created_at),
        }
    }
}
