//! Ends sessions without their users. Passwords, tokens and links stay as they are.

use crate::{accounts::Accounts, authenticate::Authenticated, error::IdentityError};
use charter_commands::{EndListedSessions, EndSession};
use charter_engine::{CommandError, Receipt, Request, RequestMeta};
use charter_events::{Identity, SessionId, Timestamp, UserId, Via};
use charter_policy::Caller;
use charter_store::{
    CredentialKind, CredentialRef, CredentialRow, EXPORT_ROWS_MAX, SecretWrite, SignInMethod,
};

impl Accounts {
    /// Ends the running sessions of a user.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn sign_user_out(
        &self,
        caller: Caller,
        user: UserId,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let rows = self.store.sessions_of(user).await?;
        let sessions = rows.iter().filter_map(|row| self.end_of_running(row)).collect();
        Ok(self.end_and_remove(caller, user, sessions, meta).await?)
    }

    /// Ends all running sessions but the caller's present one. Their rows stay until they expire, because there may be
    /// more than one transaction can remove.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn sign_everyone_out(
        &self,
        auth: &Authenticated,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let mut command = EndListedSessions { user: None, sessions: Vec::new() };
        let request = Request::new(auth.caller.clone(), command.clone().into(), meta);
        // A caller who is refused anyway need not make the server read all credentials.
        self.engine.precheck(&request).await?;
        let mut after = None;
        loop {
            let page = self.store.credentials_after(after.as_ref(), EXPORT_ROWS_MAX).await?;
            let Some((last, _)) = page.last() else { break };
            after = Some(last.clone());
            let others = page.iter().map(|(_, row)| row).filter(|row| row.id != auth.row.id);
            command.sessions.extend(others.filter_map(|row| self.end_of_running(row)));
        }
        Ok(self.engine.submit(Request { command: command.into(), ..request }).await?)
    }

    /// Ends the sessions that the user of an identity began at the provider, up to a time. So a notice that comes late,
    /// or again, leaves later sessions alone. The caller must have verified the notice.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn sign_identity_out(
        &self,
        identity: &Identity,
        began_until: Timestamp,
    ) -> Result<(), IdentityError> {
        // Another server may just have linked the identity.
        if !self.engine.sync().await {
            return Err(CommandError::Unavailable { reason: "the database can't be reached" }.into());
        }
        let Some(user) = self.user_by_identity(&self.engine.policy(), identity) else { return Ok(()) };
        let is_meant = |row: &&CredentialRow| {
            row.created_at <= began_until
                && row.origin.as_ref().is_none_or(|origin| origin.method != SignInMethod::Password)
        };
        let rows = self.store.sessions_of(user).await?;
        let sessions = rows.iter().filter(is_meant).filter_map(|row| self.end_of_running(row)).collect();
        let reason = Some("signed out at the identity provider".to_owned());
        let meta = RequestMeta { reason, ..RequestMeta::new(Via::System) };
        self.end_and_remove(Caller::System, user, sessions, meta).await?;
        Ok(())
    }

    /// Ends the session from which a user began a step-up at the provider, so that a copy of its secret stops working.
    /// The session of another user stays.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn end_replaced_session(&self, user: UserId, session: SessionId) -> Result<(), IdentityError> {
        let rows = self.store.sessions_of(user).await?;
        let row = rows.iter().find(|row| row.id == session.as_uuid());
        let Some(end) = row.and_then(|row| self.end_of_running(row)) else { return Ok(()) };
        self.end_session_with(Caller::of(user), end, RequestMeta::new(Via::System)).await.map(drop)
    }

    /// An idle session counts as running: a server with another setting would accept it.
    fn end_of_running(&self, row: &CredentialRow) -> Option<EndSession> {
        let session = SessionId::new(row.id);
        let is_running = row.kind == CredentialKind::Session
            && !self.engine.policy().session_is_ended(session, row.user, row.created_at_version);
        let expires_at = row.expires_at.unwrap_or(Timestamp::MAX);
        is_running.then_some(EndSession { session, user: row.user, expires_at })
    }

    async fn end_and_remove(
        &self,
        caller: Caller,
        user: UserId,
        sessions: Vec<EndSession>,
        meta: RequestMeta,
    ) -> Result<Receipt, CommandError> {
        let remove =
            |end: &EndSession| SecretWrite::RemoveCredential(CredentialRef::Id(end.session.as_uuid()));
        let secrets = sessions.iter().map(remove).collect();
        let command = EndListedSessions { user: Some(user), sessions };
        self.engine.submit(Request { secrets, ..Request::new(caller, command.into(), meta) }).await
    }
}
