//! Authentication of bearer secrets: those of sessions and of API tokens.
//!
//! A secret is looked up in the store once and then cached. Whether its credential is still valid is evaluated against
//! the policy at every request, so a revoked token or a suspended user is refused from the next policy version on.

use crate::{
    accounts::Accounts,
    credential_cache::{CachedCredential, USE_RECORDED_MICROS},
    secret::{SECRET_CHARS, SESSION_PREFIX, TOKEN_PREFIX, hash_of},
};
use charter_engine::{
    Credential, CredentialCheck, RequestMeta, TRACES, ValidCredential, validate_credential,
};
use charter_events::{Timestamp, UserId};
use charter_policy::{Caller, Policy};
use charter_store::{CredentialKind, CredentialRow, SecretHash, SecretWrite, causes};
use std::sync::{Arc, atomic::Ordering};
use tracing::Instrument;

/// How long a hash that matched no credential is remembered as unknown.
const UNKNOWN_CACHED_MICROS: i64 = 60 * 1_000_000;
/// An idle session may end this much later than configured, because its last use is recorded and written with a delay.
const IDLE_MARGIN_MICROS: i64 = 2 * USE_RECORDED_MICROS;
/// How many uses one write to the store contains.
const USES_PER_WRITE_MAX: usize = 1_000;

/// Why a bearer secret was not accepted. Clients get the same 401 for the first three variants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    /// The text does not have the form of a secret.
    #[error("this is not a session or token")]
    Malformed,
    /// No session and no token has this secret.
    #[error("the session or token is unknown")]
    Unknown,
    /// The credential has expired, was revoked or ended, or its user is not active.
    #[error("the session or token is no longer valid")]
    Ended,
    /// The session is valid, but its user has to add a second factor first (403).
    #[error(
        "this installation requires you to have a second factor: add one in the dashboard, or with `charter \
         factor add`"
    )]
    FactorRequired,
    /// The store is unreachable, or this server did not reach the version at which the credential began in time (503).
    #[error("sessions and tokens can't be checked now")]
    Unavailable,
}

#[derive(Debug, Clone)]
pub struct Authenticated {
    /// The caller as which commands and checks are evaluated.
    pub caller: Caller,
    pub user: UserId,
    /// Whether the user is the service of an application.
    pub is_application: bool,
    pub credential: Credential,
    /// The credential is valid until just before this time.
    pub expires_at: Option<Timestamp>,
    pub(crate) hash: SecretHash,
    pub(crate) row: Arc<CredentialRow>,
}

impl From<&Authenticated> for CredentialCheck {
    fn from(auth: &Authenticated) -> Self {
        Self(Arc::clone(&auth.row))
    }
}

impl Accounts {
    /// Binds a command to the credential that it rests on, which is checked now and again by the writer. That is the
    /// caller's own, or the one behind a delegation: the user's for a module, and the service's for an integration.
    ///
    /// # Errors
    /// [`AuthError::Ended`] if the credential is no longer valid.
    pub async fn bind_to_credential(
        &self,
        meta: RequestMeta,
        credential: &Authenticated,
    ) -> Result<RequestMeta, AuthError> {
        if self.is_still_valid(credential).await {
            Ok(meta.with_credential_check(credential))
        } else {
            Err(AuthError::Ended)
        }
    }

    /// Writes the last uses recorded so far. A failed write loses them; nothing depends on them.
    pub async fn flush_last_uses(&self) {
        let uses: Vec<SecretWrite> = self
            .last_uses
            .take()
            .into_iter()
            .map(|(id, at)| SecretWrite::TouchCredential { id, at })
            .collect();
        for batch in uses.chunks(USES_PER_WRITE_MAX) {
            if let Err(error) = self.store.write_secrets(batch).await {
                return tracing::warn!(error = %causes(&error), "the last use of credentials can't be stored");
            }
        }
    }

    /// Authenticates a bearer secret, as of the newest policy.
    ///
    /// # Errors
    /// [`AuthError`].
    pub async fn authenticate(&self, secret: &str) -> Result<Authenticated, AuthError> {
        let kind = kind_from_prefix(secret).ok_or(AuthError::Malformed)?;
        self.authenticate_hash(hash_of(secret), kind).await
    }

    /// Like [`Self::authenticate`], but also accepts a session that can do nothing but add a factor. Only the routes
    /// that lead there may call it.
    ///
    /// # Errors
    /// [`AuthError`].
    pub async fn authenticate_without_factor(&self, secret: &str) -> Result<Authenticated, AuthError> {
        let kind = kind_from_prefix(secret).ok_or(AuthError::Malformed)?;
        self.valid_credential(hash_of(secret), kind).await
    }

    /// Authenticates the credential whose secret has this hash. The caller must have proof that the client may use it.
    pub(crate) async fn authenticate_hash(
        &self,
        hash: [u8; 32],
        kind: CredentialKind,
    ) -> Result<Authenticated, AuthError> {
        let authenticated = self.valid_credential(hash, kind).await?;
        if self.must_add_factor(&authenticated) { Err(AuthError::FactorRequired) } else { Ok(authenticated) }
    }

    async fn valid_credential(
        &self,
        hash: [u8; 32],
        kind: CredentialKind,
    ) -> Result<Authenticated, AuthError> {
        let cached = self.find_credential(&hash, kind).await?;
        // The time is read after the lookup, which may have taken a while.
        let now = self.engine.now();
        let authenticated = validate(&self.engine.policy(), &cached.row, SecretHash::new(hash), now)?;
        let cached = self.require_not_idle(cached, &hash, now).await?;
        self.last_uses.record(&cached, now);
        Ok(authenticated)
    }

    /// Whether a credential that was valid still is. This is for connections that stay open.
    pub async fn is_still_valid(&self, authenticated: &Authenticated) -> bool {
        self.require_still_valid(authenticated).await.is_ok()
    }

    /// Like [`Self::is_still_valid`], but tells a credential that has ended from a credential that can't be checked.
    ///
    /// # Errors
    /// [`AuthError`].
    pub async fn require_still_valid(&self, authenticated: &Authenticated) -> Result<(), AuthError> {
        let kind = match authenticated.credential {
            Credential::Session(_) => CredentialKind::Session,
            Credential::Token(_) => CredentialKind::Token,
        };
        // An open connection counts as a use.
        self.valid_credential(*authenticated.hash.expose(), kind).await.map(drop)
    }

    /// Refuses a session that was idle for too long. Another server may have seen it in use, so the store is read
    /// before it is refused.
    async fn require_not_idle(
        &self,
        cached: CachedCredential,
        hash: &[u8; 32],
        now: Timestamp,
    ) -> Result<CachedCredential, AuthError> {
        if !self.is_idle(
            &cached.row,
            Timestamp::from_micros(cached.last_recorded.load(Ordering::Relaxed)),
            now,
        ) {
            return Ok(cached);
        }
        match self.store.credential(&SecretHash::new(*hash)).await {
            Ok(Some(row)) if !self.is_idle(&row, row.last_used, now) => {
                let cached = CachedCredential::new(row, cached.read_at);
                self.credentials.insert(*hash, cached.clone());
                Ok(cached)
            }
            Ok(_) => Err(AuthError::Ended),
            Err(error) => {
                tracing::error!(error = %causes(&error), "the last use of a session can't be read");
                Err(AuthError::Unavailable)
            }
        }
    }

    /// Whether a credential is a session whose last use is too long ago.
    pub(crate) fn is_idle(&self, row: &CredentialRow, last_used: Option<Timestamp>, now: Timestamp) -> bool {
        let idle = i64::try_from(self.config.session_idle.as_micros()).unwrap_or(i64::MAX);
        let last = last_used.map_or(row.created_at, |used| used.max(row.created_at));
        row.kind == CredentialKind::Session
            && now > last.saturating_add_micros(idle.saturating_add(IDLE_MARGIN_MICROS))
    }

    pub(crate) async fn find_credential(
        &self,
        hash: &[u8; 32],
        kind: CredentialKind,
    ) -> Result<CachedCredential, AuthError> {
        let policy = self.engine.policy();
        if let Some(cached) = self.credentials.get(hash)
            && !cached.is_outdated(&policy)
        {
            return self.await_start(&policy, cached).await;
        }
        // A client gets a secret only after its row is durable. So no later row makes this entry wrong, here or on
        // another server.
        let now = self.engine.now();
        if self.unknown_hashes.get(hash).is_some_and(|until| now < until) {
            return Err(AuthError::Unknown);
        }
        // Requests do not wait for a store that is unreachable, least of all those that guess at secrets.
        if self.engine.config().follow_every.is_some() && self.engine.is_store_failing() {
            return Err(AuthError::Unavailable);
        }
        let span = tracing::info_span!(target: TRACES, "store.credential");
        match self.store.credential(&SecretHash::new(*hash)).instrument(span).await {
            Ok(Some(row)) if row.kind == kind => {
                let cached = CachedCredential::new(row, policy.version());
                self.credentials.insert(*hash, cached.clone());
                self.await_start(&policy, cached).await
            }
            Ok(_) => {
                self.credentials.remove(hash);
                self.unknown_hashes.insert(*hash, now.saturating_add_micros(UNKNOWN_CACHED_MICROS));
                Err(AuthError::Unknown)
            }
            Err(error) => {
                tracing::error!(error = %causes(&error), "a credential can't be read");
                Err(AuthError::Unavailable)
            }
        }
    }

    /// Waits until this server has reached the version at which a credential began on another server. Before that, its
    /// user or the token itself may be missing from the policy.
    async fn await_start(
        &self,
        known: &Policy,
        cached: CachedCredential,
    ) -> Result<CachedCredential, AuthError> {
        let start = cached.row.created_at_version;
        if known.version() < start
            && let Err(error) = Box::pin(self.engine.wait_for_version(start)).await
        {
            tracing::warn!(error = %causes(&error), "this server did not reach the version of a credential");
            return Err(AuthError::Unavailable);
        }
        Ok(cached)
    }

    /// Caches a credential that this server has just created or changed.
    pub(crate) fn cache_credential(&self, hash: &SecretHash, row: CredentialRow) {
        self.unknown_hashes.remove(hash.expose());
        let read_at = row.created_at_version;
        self.credentials.insert(*hash.expose(), CachedCredential::new(row, read_at));
    }
}

/// The kind of credential that the prefix of a secret names. None when the text does not have the form of a secret.
fn kind_from_prefix(secret: &str) -> Option<CredentialKind> {
    let (kind, rest) = match (secret.strip_prefix(SESSION_PREFIX), secret.strip_prefix(TOKEN_PREFIX)) {
        (Some(rest), _) => (CredentialKind::Session, rest),
        (_, Some(rest)) => (CredentialKind::Token, rest),
        (None, None) => return None,
    };
    let has_form = rest.len() == SECRET_CHARS
        && rest.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_'));
    has_form.then_some(kind)
}

/// Checks a credential against the policy.
fn validate(
    policy: &Policy,
    row: &Arc<CredentialRow>,
    hash: SecretHash,
    now: Timestamp,
) -> Result<Authenticated, AuthError> {
    let ValidCredential { credential, permissions, expires_at } =
        validate_credential(policy, row, now).ok_or(AuthError::Ended)?;
    let token = match credential {
        Credential::Session(_) => None,
        Credential::Token(token) => Some(token),
    };
    let caller = Caller::User { id: row.user, ceiling: permissions, token };
    let is_application = policy.integration_of_service(row.user).is_some();
    let row = Arc::clone(row);
    Ok(Authenticated { caller, user: row.user, is_application, credential, expires_at, hash, row })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_has_prefix_and_43_base64url_characters() {
        let body = "A".repeat(43);
        assert_eq!(kind_from_prefix(&format!("chs_{body}")), Some(CredentialKind::Session));
        assert_eq!(kind_from_prefix(&format!("cht_{body}")), Some(CredentialKind::Token));
        for text in
            ["", "chs_", &body, &format!("chx_{body}"), &format!("chs_{body}A"), &format!("CHS_{body}")]
        {
            assert_eq!(kind_from_prefix(text), None, "{text}");
        }
        for invalid in ['=', '+', '/', ' ', '\0', 'é'] {
            assert_eq!(
                kind_from_prefix(&format!("chs_{}{invalid}", "A".repeat(43 - invalid.len_utf8()))),
                None
            );
        }
    }
}
