//! What factors keep beside the log, and how it is read and written.

use super::{codes::CodeSecret, passkeys::RelyingParty, recovery_codes::RecoveryHashes};
use crate::{accounts::Accounts, error::IdentityError, profile_encryption, secret::hash_of};
use charter_engine::CommandError;
use charter_events::{DisplayName, FactorId, Timestamp, UserId};
use charter_store::{Record, RecordKind, RecordValue, SecretWrite, StoreError, UserKey};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use uuid::Uuid;
use webauthn_rs::prelude::{Passkey, PasskeyAuthentication, PasskeyRegistration};
use zeroize::Zeroizing;

/// For how long a user can answer a challenge, or finish an enrolment.
pub(super) const CHALLENGE_SECONDS: u32 = 600;

const UNREADABLE: IdentityError =
    IdentityError::Command(CommandError::Unavailable { reason: "a second factor can't be read or stored" });

/// The record of a factor.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct StoredFactor {
    pub(super) id: FactorId,
    pub(super) name: Option<DisplayName>,
    pub(super) secret: FactorSecret,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) counter_went_back_at: Option<Timestamp>,
}

impl StoredFactor {
    pub(super) const fn new(id: FactorId, name: Option<DisplayName>, secret: FactorSecret) -> Self {
        Self { id, name, secret, counter_went_back_at: None }
    }
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum FactorSecret {
    Code(CodeSecret),
    Passkey(Box<Passkey>),
    RecoveryCodes(RecoveryHashes),
}

/// The record of something that waits for the user's answer.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Challenge {
    NewCode(CodeSecret),
    NewPasskey(Box<PasskeyRegistration>),
    Signature(Box<PasskeyAuthentication>),
}

/// Something that works once.
#[derive(Debug, Clone, Copy)]
pub(super) enum SingleUse {
    Code {
        factor: FactorId,
        step: u64,
    },
    RecoveryCode {
        factor: FactorId,
        index: usize,
    },
    Challenge(Uuid),
    /// One of the guesses that a user has in a period.
    Guess {
        user: UserId,
        period: i64,
        number: u32,
    },
}

impl SingleUse {
    /// Returns the id of its record. It is the same on every server and in every release.
    pub(super) fn id(self) -> Uuid {
        let text = match self {
            Self::Code { factor, step } => format!("code {factor} {step}"),
            Self::RecoveryCode { factor, index } => format!("recovery code {factor} {index}"),
            Self::Challenge(id) => format!("challenge {id}"),
            Self::Guess { user, period, number } => format!("guess {user} {period} {number}"),
        };
        let [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, ..] = hash_of(&text);
        uuid::Builder::from_custom_bytes([a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]).into_uuid()
    }
}

/// The records of one user.
pub(super) struct UserRecords<'a> {
    accounts: &'a Accounts,
    pub(super) user: UserId,
    key: UserKey,
    pub(super) now: Timestamp,
}

impl Accounts {
    pub(super) async fn records_of(&self, user: UserId) -> Result<UserRecords<'_>, IdentityError> {
        let key = self.store.user_key(user).await?.ok_or(UNREADABLE)?;
        Ok(UserRecords { accounts: self, user, key, now: self.engine.now() })
    }

    /// Returns the name by which authenticators show this installation.
    pub(super) fn installation_name(&self) -> String {
        self.engine.policy().installation().map_or_else(|| "Charter".to_owned(), ToString::to_string)
    }

    pub(super) fn relying_party(&self) -> Option<RelyingParty> {
        RelyingParty::new(self.config.public_url.as_deref()?, &self.installation_name())
    }
}

impl UserRecords<'_> {
    /// Returns the user's factors. A factor whose record is missing or unreadable is left out: the user is still asked
    /// for a second factor, and can use any of their other factors.
    pub(super) async fn factors(&self) -> Result<Vec<StoredFactor>, IdentityError> {
        let policy = self.accounts.engine.policy();
        let mut stored = Vec::new();
        for factor in policy.factors_of(self.user) {
            stored.extend(self.read(RecordKind::Factor, factor.id.as_uuid()).await?);
        }
        Ok(stored)
    }

    pub(super) fn put_factor(&self, factor: &StoredFactor) -> Result<SecretWrite, IdentityError> {
        self.encrypted(RecordKind::Factor, factor.id.as_uuid(), factor).map(SecretWrite::PutRecord)
    }

    pub(super) async fn challenge(&self, id: Uuid) -> Result<Option<Challenge>, IdentityError> {
        self.read(RecordKind::Challenge, id).await
    }

    pub(super) async fn store_challenge(&self, id: Uuid, challenge: &Challenge) -> Result<(), IdentityError> {
        let tag = self.accounts.profile_cipher.purpose_tag("challenge", &self.user.to_string());
        let attempt = self
            .accounts
            .challenge_limiter
            .attempt_by_identified(tag.as_bytes(), self.accounts.engine.time());
        attempt.map_err(|retry_after_seconds| IdentityError::TooManyAttempts { retry_after_seconds })?;
        let expires_at = Some(self.now.plus_seconds(CHALLENGE_SECONDS));
        let record = Record { expires_at, ..self.encrypted(RecordKind::Challenge, id, challenge)? };
        Ok(self.accounts.store.write_secrets(&[SecretWrite::InsertRecord(record)]).await?)
    }

    /// Returns the record that says that something is spent. It outlasts by far the time in which that could be used.
    pub(super) fn spent(&self, what: SingleUse) -> Record {
        let lasts = matches!(what, SingleUse::RecoveryCode { .. });
        Record {
            kind: RecordKind::Spent,
            id: what.id(),
            user: Some(self.user),
            created_at: self.now,
            expires_at: (!lasts).then(|| self.now.plus_seconds(3_600)),
            value: RecordValue::new(Vec::new()),
        }
    }

    /// Spends something, together with further writes. Returns false, and writes nothing, if it was spent before.
    pub(super) async fn spend(
        &self,
        what: SingleUse,
        mut writes: Vec<SecretWrite>,
    ) -> Result<bool, StoreError> {
        writes.insert(0, SecretWrite::InsertRecord(self.spent(what)));
        match self.accounts.store.write_secrets(&writes).await {
            Ok(()) => Ok(true),
            Err(StoreError::Refused(_)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    pub(super) async fn unspent_codes(
        &self,
        factor: FactorId,
        hashes: &RecoveryHashes,
    ) -> Result<u32, StoreError> {
        let mut unspent = 0;
        for index in 0..hashes.count() {
            let id = SingleUse::RecoveryCode { factor, index }.id();
            unspent += u32::from(self.accounts.store.record(RecordKind::Spent, id).await?.is_none());
        }
        Ok(unspent)
    }

    fn encrypted(&self, kind: RecordKind, id: Uuid, value: &impl Serialize) -> Result<Record, IdentityError> {
        let plain = Zeroizing::new(serde_json::to_vec(value).map_err(|_| UNREADABLE)?);
        let bytes = profile_encryption::seal(&self.key, id.as_bytes(), &plain).map_err(|_| UNREADABLE)?;
        let value = RecordValue::new(bytes);
        Ok(Record { kind, id, user: Some(self.user), created_at: self.now, expires_at: None, value })
    }

    async fn read<T: DeserializeOwned>(
        &self,
        kind: RecordKind,
        id: Uuid,
    ) -> Result<Option<T>, IdentityError> {
        let counts = |record: &Record| {
            record.user == Some(self.user) && record.expires_at.is_none_or(|end| self.now < end)
        };
        let Some(record) = self.accounts.store.record(kind, id).await?.filter(counts) else {
            return Ok(None);
        };
        let plain = profile_encryption::open(&self.key, id.as_bytes(), record.value.expose());
        let value = plain.and_then(|plain| serde_json::from_slice(&plain).ok());
        if value.is_none() {
            tracing::error!(user = %self.user, record = %id, "the record of a second factor can't be read");
        }
        Ok(value)
    }
}

pub(super) fn passkeys(factors: &[StoredFactor]) -> Vec<Passkey> {
    let passkeys = factors.iter().filter_map(|factor| match &factor.secret {
        FactorSecret::Passkey(passkey) => Some(Passkey::clone(passkey)),
        FactorSecret::Code(_) | FactorSecret::RecoveryCodes(_) => None,
    });
    passkeys.collect()
}
