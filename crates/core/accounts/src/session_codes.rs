//! One-time codes with which a browser passes its sign-in on: to an application behind a gateway, or to the command
//! line. A code is bound to its recipient, so it is worthless to anyone else who reads it in an address.

use crate::{
    accounts::Accounts,
    authenticate::{AuthError, Authenticated},
    secret::{SecretText, hash_of, random_bytes},
    sign_in::SignInError,
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_engine::Credential;
use charter_events::UserId;
use charter_store::{
    CredentialKind, CredentialRef, CredentialRow, SecretHash, SecretWrite, StoreError, causes,
};
use uuid::Uuid;

/// A code has a random part, the hash of its session, and its recipient.
const CODE_PREFIX: &str = "chc_";
/// How long a code is valid. A browser presents it at once.
const CODE_MICROS: i64 = 60 * 1_000_000;

/// A valid code in the hands of its recipient.
pub(crate) struct OpenedCode {
    /// The session for which it was issued.
    pub(crate) session: Authenticated,
    pub(crate) row: CredentialRow,
    spend: SecretWrite,
}

impl Accounts {
    /// Issues a code for the caller's session, which `recipient` can exchange once and within a minute.
    ///
    /// # Errors
    /// [`SignInError::Refused`] for a token; other [`SignInError`]s.
    pub async fn issue_session_code(
        &self,
        auth: &Authenticated,
        recipient: [u8; 32],
    ) -> Result<SecretText, SignInError> {
        let Credential::Session(_) = auth.credential else { return Err(SignInError::Refused) };
        let tag = self.profile_cipher.purpose_tag("gateway", &auth.user.to_string());
        let attempt = self.gateway_code_limiter.attempt_by_identified(tag.as_bytes(), self.engine.time());
        attempt.map_err(|retry_after_seconds| SignInError::TooManyAttempts { retry_after_seconds })?;
        let random = random_bytes().ok_or(SignInError::Unavailable)?;
        let code = encode(CODE_PREFIX, &[random, *auth.hash.expose(), recipient]);
        let now = self.engine.now();
        let row = CredentialRow {
            kind: CredentialKind::Session,
            id: Uuid::now_v7(),
            user: UserId::new(Uuid::max()),
            created_at: now,
            expires_at: Some(now.saturating_add_micros(CODE_MICROS)),
            created_at_version: auth.row.created_at_version,
            last_used: None,
            origin: None,
            recipient_tag: None,
        };
        let hash = SecretHash::new(hash_of(code.expose()));
        self.store.write_secrets(&[SecretWrite::PutCredential { hash, row }]).await?;
        Ok(code)
    }

    /// Returns `None` if the code was issued for another recipient, and spends the code then.
    pub(crate) async fn open_session_code(
        &self,
        code: &str,
        recipient: Option<[u8; 32]>,
    ) -> Result<Option<OpenedCode>, AuthError> {
        let [_, session_hash, issued_for] = decode(CODE_PREFIX, code).ok_or(AuthError::Malformed)?;
        let code_hash = SecretHash::new(hash_of(code));
        let row = self.store.credential(&code_hash).await.map_err(unavailable)?.ok_or(AuthError::Unknown)?;
        if row.expires_at.is_none_or(|end| end <= self.engine.now()) {
            return Err(AuthError::Ended);
        }
        let spend = SecretWrite::RemoveCredential(CredentialRef::Hash(code_hash));
        if recipient != Some(issued_for) {
            self.store.write_secrets(&[spend]).await.map_err(unavailable)?;
            return Ok(None);
        }
        let session = self.authenticate_hash(session_hash, CredentialKind::Session).await?;
        Ok(Some(OpenedCode { session, row, spend }))
    }

    /// Stores a credential in place of a code, with the code's id. The store refuses an id twice, so of two requests
    /// with one code, on whichever servers, only one request succeeds.
    pub(crate) async fn exchange_session_code(
        &self,
        code: &OpenedCode,
        hash: SecretHash,
        row: CredentialRow,
    ) -> Result<(), AuthError> {
        let row = CredentialRow { id: code.row.id, ..row };
        match self.store.write_secrets(&[code.spend.clone(), SecretWrite::PutCredential { hash, row }]).await
        {
            Err(StoreError::Refused(_)) => Err(AuthError::Ended),
            written => written.map_err(unavailable),
        }
    }
}

pub(crate) fn encode(prefix: &str, parts: &[[u8; 32]]) -> SecretText {
    SecretText::new(format!("{prefix}{}", URL_SAFE_NO_PAD.encode(parts.as_flattened())))
}

pub(crate) fn decode<const PARTS: usize>(prefix: &str, text: &str) -> Option<[[u8; 32]; PARTS]> {
    let bytes = URL_SAFE_NO_PAD.decode(text.strip_prefix(prefix)?).ok()?;
    let (parts, []) = bytes.as_chunks::<32>() else { return None };
    parts.try_into().ok()
}

fn unavailable(error: StoreError) -> AuthError {
    tracing::error!(error = %causes(&error), "the code of a session can't be exchanged");
    AuthError::Unavailable
}
