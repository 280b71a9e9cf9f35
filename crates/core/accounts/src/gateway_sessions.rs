//! The cookies by which a session counts at an application behind a gateway, and the codes that they are got with.
//!
//! Such a cookie is no credential of its own. It names its session by the hash of the session's secret, which opens
//! nothing, and it is valid exactly as long as that session.
//!
//! The store has a row for each code and cookie, under the hash of its whole text, which proves that Charter issued it.
//! So every server knows them, and a reader of the database can't make one. The rows are sessions of an id that no
//! user has: no list shows them, they authenticate no user, and they are deleted like all that have expired.

use crate::{
    accounts::Accounts,
    authenticate::{AuthError, Authenticated},
    secret::{SecretText, hash_of, random_bytes},
    sign_in::SignInError,
    signed_in::SignedIn,
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_engine::Credential;
use charter_events::{SessionId, Timestamp, UserId};
use charter_store::{
    CredentialKind, CredentialRef, CredentialRow, SecretHash, SecretWrite, StoreError, causes,
};
use uuid::Uuid;

/// A code has a random part, the hash of its session, and its recipient.
const CODE_PREFIX: &str = "chc_";
/// A cookie has a random part and the hash of its session.
const COOKIE_PREFIX: &str = "chg_";
/// How long a code is valid. A browser presents it at once.
const CODE_MICROS: i64 = 60 * 1_000_000;

impl Accounts {
    /// Issues a code with which `recipient` gets a cookie for the caller's session, once and within a minute.
    ///
    /// # Errors
    /// [`SignInError::Refused`] for a token; other [`SignInError`]s.
    pub async fn issue_gateway_code(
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

    /// Exchanges a code for the cookie of the application at `origin`. Returns `None` if the code was issued for
    /// another recipient. It is spent then too, because it has been where it does not belong.
    ///
    /// # Errors
    /// [`AuthError`], if the code is unknown, spent or expired, or its session has ended.
    pub async fn redeem_gateway_code(
        &self,
        code: &str,
        recipient: Option<[u8; 32]>,
        origin: &str,
    ) -> Result<Option<SignedIn>, AuthError> {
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
        let secret = encode(COOKIE_PREFIX, &[random_bytes().ok_or(AuthError::Unavailable)?, session_hash]);
        let hash = SecretHash::new(cookie_hash(secret.expose(), origin));
        // The cookie takes over the id of the code. The store refuses an id twice, so of two requests with one code,
        // on whichever servers, only one gets a cookie.
        let row = CredentialRow { expires_at: session.expires_at, ..row };
        match self.store.write_secrets(&[spend, SecretWrite::PutCredential { hash, row }]).await {
            Err(StoreError::Refused(_)) => return Err(AuthError::Ended),
            written => written.map_err(unavailable)?,
        }
        Ok(Some(SignedIn {
            secret,
            session: SessionId::new(session.row.id),
            user: session.user,
            expires_at: session.expires_at.unwrap_or(Timestamp::MAX),
            must_change_password: false,
        }))
    }

    /// Authenticates the cookie of the application at `origin` as its session. That counts as a use of the session.
    ///
    /// # Errors
    /// [`AuthError`], also for the cookie of another application.
    pub async fn authenticate_at_gateway(
        &self,
        cookie: &str,
        origin: &str,
    ) -> Result<Authenticated, AuthError> {
        let [_, session_hash] = decode(COOKIE_PREFIX, cookie).ok_or(AuthError::Malformed)?;
        self.find_credential(&cookie_hash(cookie, origin), CredentialKind::Session).await?;
        self.authenticate_hash(session_hash, CredentialKind::Session).await
    }
}

fn cookie_hash(cookie: &str, origin: &str) -> [u8; 32] {
    hash_of(&format!("{cookie} {origin}"))
}

fn encode(prefix: &str, parts: &[[u8; 32]]) -> SecretText {
    SecretText::new(format!("{prefix}{}", URL_SAFE_NO_PAD.encode(parts.as_flattened())))
}

fn decode<const PARTS: usize>(prefix: &str, text: &str) -> Option<[[u8; 32]; PARTS]> {
    let bytes = URL_SAFE_NO_PAD.decode(text.strip_prefix(prefix)?).ok()?;
    let (parts, []) = bytes.as_chunks::<32>() else { return None };
    parts.try_into().ok()
}

fn unavailable(error: StoreError) -> AuthError {
    tracing::error!(error = %causes(&error), "the code of a gateway can't be exchanged");
    AuthError::Unavailable
}
