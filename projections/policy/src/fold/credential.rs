//! Applies credential events.

use super::{Fold, FoldResult};
use crate::state::credentials::TokenFacts;
use charter_events::{
    CredentialPasswordChanged, CredentialSessionEnded, CredentialSessionsEnded, CredentialTokenIssued,
    CredentialTokenKept, CredentialTokenRenewed, CredentialTokenRevoked,
};

impl Fold<'_> {
    pub(super) fn password_changed(&mut self, e: &CredentialPasswordChanged) -> FoldResult {
        let ix = self.unerased_user(e.user)?;
        self.note_password(ix, e.has_password);
        self.update_user(ix, |facts| facts.has_password = e.has_password);
        Ok(())
    }

    pub(super) fn token_issued(&mut self, e: &CredentialTokenIssued) -> FoldResult {
        let user = self.unerased_user(e.user)?;
        let made_by = self.issuer_of_token(user);
        let credentials = &mut self.policy.credentials;
        if credentials.tokens.contains_key(&e.token) {
            return Err(self.already_exists("token", &e.token));
        }
        let facts = TokenFacts {
            user,
            name: e.name.clone(),
            expires_at: e.expires_at,
            mask: e.mask.as_deref().map(Into::into),
            issued_at: self.meta.recorded_at,
            made_by,
            renewed_at: None,
            is_kept: false,
        };
        credentials.insert_token(e.token, facts);
        Ok(())
    }

    pub(super) fn token_renewed(&mut self, e: &CredentialTokenRenewed) -> FoldResult {
        let renewed_at = self.meta.offset;
        if !self.policy.credentials.renew_token(e.token, renewed_at) {
            return Err(self.missing("token", &e.token));
        }
        Ok(())
    }

    pub(super) fn token_kept(&mut self, e: &CredentialTokenKept) -> FoldResult {
        if !self.policy.credentials.keep_token(e.token) {
            return Err(self.missing("token", &e.token));
        }
        Ok(())
    }

    pub(super) fn token_revoked(&mut self, e: &CredentialTokenRevoked) -> FoldResult {
        if self.policy.credentials.remove_token(e.token).is_none() {
            return Err(self.missing("token", &e.token));
        }
        Ok(())
    }

    pub(super) fn session_ended(&mut self, e: &CredentialSessionEnded) -> FoldResult {
        let user = self.user(e.user)?;
        let credentials = &mut self.policy.credentials;
        credentials.prune_ended_sessions(self.meta.recorded_at);
        if e.expires_at > self.meta.recorded_at {
            credentials.end_session(e.session, user, e.expires_at);
        }
        Ok(())
    }

    pub(super) fn sessions_ended(&mut self, e: &CredentialSessionsEnded) -> FoldResult {
        let user = self.user(e.user)?;
        let offset = self.meta.offset;
        self.note_end_of_links(user);
        if let Some(Some(facts)) = self.policy.users.facts.get_mut(user.as_usize()) {
            facts.sessions_ended = Some(offset);
        }
        Ok(())
    }
}
