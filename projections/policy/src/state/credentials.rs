//! Tokens, and sessions that were ended early. No secret is stored here.

use crate::containers::index::UserIx;
use charter_events::{DisplayName, Offset, Pattern, SessionId, Timestamp, TokenId};
use imbl::{OrdMap, OrdSet};
use std::sync::Arc;

/// A token that was not revoked.
#[derive(Debug, Clone)]
pub(crate) struct TokenFacts {
    pub(crate) user: UserIx,
    pub(crate) name: DisplayName,
    pub(crate) expires_at: Option<Timestamp>,
    pub(crate) mask: Option<Arc<[Pattern]>>,
    pub(crate) issued_at: Timestamp,
    /// The other user who issued the token.
    pub(crate) made_by: Option<UserIx>,
    /// The event by which the token got its current secret, if that is not its first.
    pub(crate) renewed_at: Option<Offset>,
    pub(crate) is_kept: bool,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Credentials {
    pub(crate) tokens: OrdMap<TokenId, Arc<TokenFacts>>,
    pub(crate) tokens_of: OrdSet<(UserIx, TokenId)>,
    /// Sessions that were ended one by one, with the time at which they would have expired.
    pub(crate) ended: OrdMap<SessionId, (UserIx, Timestamp)>,
    expiries: OrdSet<(Timestamp, SessionId)>,
}

impl Credentials {
    pub(crate) fn insert_token(&mut self, id: TokenId, facts: TokenFacts) {
        self.tokens_of.insert((facts.user, id));
        self.tokens.insert(id, Arc::new(facts));
    }

    /// Records a token's new secret. Returns `false` if there is no such token.
    pub(crate) fn renew_token(&mut self, id: TokenId, renewed_at: Offset) -> bool {
        let Some(facts) = self.tokens.get_mut(&id) else { return false };
        Arc::make_mut(facts).renewed_at = Some(renewed_at);
        true
    }

    /// Records that a token outlasts its issuer's account. Returns `false` if there is no such token.
    pub(crate) fn keep_token(&mut self, id: TokenId) -> bool {
        let Some(facts) = self.tokens.get_mut(&id) else { return false };
        Arc::make_mut(facts).is_kept = true;
        true
    }

    /// Removes a token and returns its user, if it existed.
    pub(crate) fn remove_token(&mut self, id: TokenId) -> Option<UserIx> {
        let facts = self.tokens.remove(&id)?;
        self.tokens_of.remove(&(facts.user, id));
        Some(facts.user)
    }

    pub(crate) fn tokens_of(&self, user: UserIx) -> impl Iterator<Item = TokenId> {
        let first = (user, TokenId::from_u128(0));
        self.tokens_of.range(first..).take_while(move |(owner, _)| *owner == user).map(|(_, id)| *id)
    }

    pub(crate) fn end_session(&mut self, session: SessionId, user: UserIx, expires_at: Timestamp) {
        self.ended.insert(session, (user, expires_at));
        self.expiries.insert((expires_at, session));
    }

    /// Removes the sessions that would have expired by now, so that the number of stored sessions stays bounded.
    pub(crate) fn prune_ended_sessions(&mut self, now: Timestamp) {
        while let Some((expires_at, session)) = self.expiries.get_min().copied()
            && expires_at <= now
        {
            self.expiries.remove(&(expires_at, session));
            self.ended.remove(&session);
        }
    }
}
