//! The cookies by which a session counts at an application behind a gateway.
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
    secret::{hash_of, random_bytes},
    session_codes::{decode, encode},
    signed_in::SignedIn,
};
use charter_events::{SessionId, Timestamp};
use charter_store::{CredentialKind, CredentialRow, SecretHash};

/// A cookie has a random part and the hash of its session.
const COOKIE_PREFIX: &str = "chg_";

impl Accounts {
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
        let Some(code) = self.open_session_code(code, recipient).await? else { return Ok(None) };
        let session = &code.session;
        let session_hash = *session.hash.expose();
        let secret = encode(COOKIE_PREFIX, &[random_bytes().ok_or(AuthError::Unavailable)?, session_hash]);
        let hash = SecretHash::new(cookie_hash(secret.expose(), origin));
        let row = CredentialRow { expires_at: session.expires_at, ..code.row.clone() };
        self.exchange_session_code(&code, hash, row).await?;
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
