//! Lists and ends sessions. The start of a session is no event; its early end is one.

use crate::{accounts::Accounts, authenticate::Authenticated, error::IdentityError};
use charter_commands::{EndSession, EndSessions};
use charter_engine::{Credential, Receipt, Request, RequestMeta, has_expired};
use charter_events::{SessionId, Timestamp, UserId};
use charter_policy::Caller;
use charter_store::{CredentialKind, CredentialRef, CredentialRow, SecretWrite, SignInOrigin, StoreError};

/// A session, as shown to its user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionInfo {
    pub id: SessionId,
    pub began_at: Timestamp,
    pub expires_at: Timestamp,
    /// When the session was last used, to about a minute.
    pub last_used: Option<Timestamp>,
    /// The sign-in method and the client. None for a session that an earlier build began.
    pub origin: Option<SignInOrigin>,
}

impl Accounts {
    /// A user's active sessions, newest first.
    ///
    /// # Errors
    /// When the store can't be read.
    pub async fn sessions(&self, user: UserId) -> Result<Vec<SessionInfo>, StoreError> {
        let rows = self.store.sessions_of(user).await?;
        let policy = self.engine.policy();
        let now = self.engine.now();
        let is_active = |row: &&CredentialRow| {
            !has_expired(&policy, row, now)
                && !self.is_idle(row, row.last_used, now)
                && !policy.session_is_ended(SessionId::new(row.id), user, row.created_at_version)
        };
        Ok(rows
            .into_iter()
            .filter(|row| is_active(&row))
            .map(|row| SessionInfo {
                id: SessionId::new(row.id),
                began_at: row.created_at,
                expires_at: row.expires_at.unwrap_or(Timestamp::MAX),
                last_used: row.last_used,
                origin: row.origin,
            })
            .collect())
    }

    /// Ends the session that the caller authenticated with. Does nothing for a token.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn sign_out(
        &self,
        auth: &Authenticated,
        meta: RequestMeta,
    ) -> Result<Option<Receipt>, IdentityError> {
        let Credential::Session(session) = auth.credential else { return Ok(None) };
        let expires_at = auth.expires_at.unwrap_or(Timestamp::MAX);
        self.end_session_with(auth.caller.clone(), EndSession { session, user: auth.user, expires_at }, meta)
            .await
            .map(Some)
    }

    /// Ends one session of a user.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn end_session(
        &self,
        caller: Caller,
        user: UserId,
        session: SessionId,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let rows = self.store.sessions_of(user).await?;
        let row = rows.iter().find(|row| row.id == session.as_uuid());
        // A session that is missing from the store is ended like any other, if the caller may end sessions of that
        // user: some server may still have it cached.
        let duration_micros = i64::try_from(self.config.session_duration.as_micros()).unwrap_or(i64::MAX);
        let latest = || self.engine.now().saturating_add_micros(duration_micros);
        let expires_at = row.and_then(|row| row.expires_at).unwrap_or_else(latest);
        self.end_session_with(caller, EndSession { session, user, expires_at }, meta).await
    }

    pub(crate) async fn end_session_with(
        &self,
        caller: Caller,
        command: EndSession,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let secrets = vec![SecretWrite::RemoveCredential(CredentialRef::Id(command.session.as_uuid()))];
        let request = Request { secrets, ..Request::new(caller, command.into(), meta) };
        Ok(self.engine.submit(request).await?)
    }

    /// Ends all sessions of a user, and their unused links. Without any of these, no event is appended.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn end_sessions(
        &self,
        caller: Caller,
        user: UserId,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let secrets = vec![SecretWrite::RemoveCredentialsOf { user, kind: Some(CredentialKind::Session) }];
        let request = Request { secrets, ..Request::new(caller, EndSessions { user }.into(), meta) };
        if request.meta.preview.is_none() && !self.has_sessions_or_links(user).await? {
            // Callers that may not end the sessions of this user are still refused.
            self.engine.precheck(&request).await?;
            return Ok(self.engine.acknowledge_unchanged(request.caller, request.meta).await?);
        }
        Ok(self.engine.submit(request).await?)
    }

    async fn has_sessions_or_links(&self, user: UserId) -> Result<bool, StoreError> {
        for kind in [CredentialKind::Session, CredentialKind::Invitation, CredentialKind::Reset] {
            if !self.store.credentials_of(user, kind).await?.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
