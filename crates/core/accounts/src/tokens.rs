//! API tokens. The log records their user, name, expiry, permissions and revocation. The store holds the hash of the
//! secret and the time of the last use.

use crate::{
    accounts::Accounts,
    authenticate::Authenticated,
    error::{IdentityError, no_randomness},
    secret::{SecretText, TOKEN_PREFIX, new_secret},
};
use charter_commands::{IssueToken, RenewToken, RevokeToken};
use charter_engine::{NewCredential, Precondition, Receipt, Request, RequestMeta};
use charter_events::{DisplayName, Pattern, Timestamp, TokenId, UserId};
use charter_policy::{Caller, TokenView};
use charter_store::{CredentialKind, CredentialRef, CredentialRow, SecretWrite, StoreError};
use std::collections::HashMap;
use uuid::Uuid;

#[derive(Debug, Clone)]
pub struct NewToken {
    /// The user that requests with the token act as.
    pub user: UserId,
    pub name: DisplayName,
    /// The token is valid until just before this time. When absent, it lasts as long as the limits allow.
    pub expires_at: Option<Timestamp>,
    /// The token permissions: the patterns that the token is limited to. When absent, it has all permissions of its
    /// user.
    pub permissions: Option<Vec<Pattern>>,
}

/// A token that was just issued.
#[derive(Debug, Clone)]
pub struct IssuedToken {
    /// The secret that clients send. Returned once.
    pub secret: SecretText,
    pub token: TokenId,
    pub receipt: Receipt,
}

/// A token, as shown to its user.
#[derive(Debug, Clone)]
pub struct TokenInfo {
    pub id: TokenId,
    pub name: DisplayName,
    pub issued_at: Timestamp,
    /// The token is valid until just before this time. It never expires when absent.
    pub expires_at: Option<Timestamp>,
    /// The token permissions. When absent, the token has all permissions of its user.
    pub permissions: Option<Vec<Pattern>>,
    /// When the token was last used, to about a minute.
    pub last_used: Option<Timestamp>,
    /// The other user who created the token, if any. The token ends when its user gets permissions that this one does
    /// not have.
    pub made_by: Option<UserId>,
    /// Whether the store lacks the token's secret, as after a restore. Such a token does not work.
    pub secret_lost: bool,
}

impl TokenInfo {
    /// Combines a token of the policy with the time of its last use.
    pub fn new(token: &TokenView<'_>, last_used: Option<Timestamp>) -> Self {
        Self {
            id: token.id,
            name: token.name.clone(),
            issued_at: token.issued_at,
            expires_at: token.expires_at,
            permissions: token.mask.map(|mask| mask.to_vec()),
            last_used,
            made_by: token.made_by,
            secret_lost: false,
        }
    }
}

impl Accounts {
    /// Issues an API token. A repeated request fails with `secret_shown_once`.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn issue_token(
        &self,
        caller: Caller,
        new: NewToken,
        meta: RequestMeta,
    ) -> Result<IssuedToken, IdentityError> {
        let (secret, hash) = new_secret(TOKEN_PREFIX).ok_or_else(no_randomness)?;
        let token = TokenId::new(Uuid::now_v7());
        let NewToken { user, name, expires_at, permissions } = new;
        let row = CredentialRow {
            kind: CredentialKind::Token,
            id: token.as_uuid(),
            user,
            created_at: self.engine.now(),
            expires_at,
            created_at_version: self.engine.policy().version(),
            last_used: None,
            origin: None,
            recipient_tag: None,
        };
        let command = IssueToken { token, user, name, expires_at, permissions };
        let credential = Some(NewCredential { hash, row });
        let request =
            Request { credential, returns_secret: true, ..Request::new(caller, command.into(), meta) };
        let receipt = self.engine.submit(request).await?;
        Ok(IssuedToken { secret, token, receipt })
    }

    /// Gives the token that the caller uses a new secret. Its permissions and expiry stay, and the old secret becomes
    /// invalid. A repeated request fails with `secret_shown_once`.
    ///
    /// # Errors
    /// [`IdentityError`]; `invalid_state` for a session.
    pub async fn renew_token(
        &self,
        auth: &Authenticated,
        meta: RequestMeta,
    ) -> Result<IssuedToken, IdentityError> {
        let (secret, hash) = new_secret(TOKEN_PREFIX).ok_or_else(no_randomness)?;
        let row = CredentialRow { last_used: None, ..(*auth.row).clone() };
        let token = TokenId::new(row.id);
        // For a session the command is refused, so nothing of this is written.
        let secrets = vec![SecretWrite::RemoveCredential(CredentialRef::Hash(auth.hash.clone()))];
        let renewed_at = self.engine.policy().token(token).and_then(|token| token.renewed_at);
        let request = Request {
            secrets,
            credential: Some(NewCredential { hash, row }),
            returns_secret: true,
            // Of two simultaneous renewals with the same secret, one succeeds.
            precondition: Some(Precondition::Token { token, renewed_at }),
            ..Request::new(auth.caller.clone(), RenewToken.into(), meta.with_credential_check(auth))
        };
        let receipt = self.engine.submit(request).await?;
        Ok(IssuedToken { secret, token, receipt })
    }

    /// Revokes an API token.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn revoke_token(
        &self,
        caller: Caller,
        token: TokenId,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        Ok(self.engine.submit(Request::new(caller, RevokeToken { token }.into(), meta)).await?)
    }

    /// A user's tokens, oldest first.
    ///
    /// # Errors
    /// When the store can't be read.
    pub async fn tokens(&self, user: UserId) -> Result<Vec<TokenInfo>, StoreError> {
        // Read before the store, so that a token that is issued meanwhile does not look lost.
        let policy = self.engine.policy();
        let rows = self.store.credentials_of(user, CredentialKind::Token).await?;
        let last_used: HashMap<Uuid, Option<Timestamp>> =
            rows.into_iter().map(|row| (row.id, row.last_used)).collect();
        let tokens = policy.tokens_of(user).map(|token| TokenInfo {
            secret_lost: !last_used.contains_key(&token.id.as_uuid()),
            ..TokenInfo::new(&token, last_used.get(&token.id.as_uuid()).copied().flatten())
        });
        Ok(tokens.collect())
    }
}
