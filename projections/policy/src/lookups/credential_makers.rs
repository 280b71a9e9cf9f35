//! Queries that earlier releases offered to programs, answered from the keepers of an account. Charter itself asks
//! [`Policy::keepers`].

use crate::Policy;
use charter_events::{EscalationRequest, Subject, Timestamp, TokenId, UserId};

/// Where it matters that a user may know a credential. Each includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub enum MakerLimit {
    /// The two users count as one in approvals.
    Approvals,
    /// The account must not come to administer Charter. The credential may as well be its user's alone.
    Administration,
    /// The maker has seen the secret, and shares all that the account gains.
    EveryGain,
}

/// A way to act as a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum AccountCredential {
    /// The password.
    Password,
    /// An API token, which may have expired.
    Token(TokenId),
    /// The identity at a provider.
    Identity,
    /// The address that one-time links are sent to, if there is one.
    Address,
    /// The pending one-time link, if there is one.
    Link,
}

/// Another user who may know a credential of an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct CredentialMaker {
    /// The credential.
    pub credential: AccountCredential,
    /// The other user.
    pub maker: UserId,
    /// Where it matters.
    pub limit: MakerLimit,
}

/// A credential of an account whose secret another user has seen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum CredentialMadeByOther {
    /// The password, which its owner has not replaced yet.
    Password,
    /// A token that another user issued, or that was issued while the account had a password set by another user.
    Token(TokenId),
}

impl CredentialMaker {
    /// Returns the credential if it is a password or a token, which a command can end.
    pub const fn secret(&self) -> Option<CredentialMadeByOther> {
        match self.credential {
            AccountCredential::Password => Some(CredentialMadeByOther::Password),
            AccountCredential::Token(token) => Some(CredentialMadeByOther::Token(token)),
            AccountCredential::Identity | AccountCredential::Address | AccountCredential::Link => None,
        }
    }
}

impl Policy {
    /// Returns every other user who may know a credential of a user, once for each credential. A keeper may know all of
    /// them.
    pub fn credential_makers(&self, user: UserId) -> impl Iterator<Item = CredentialMaker> {
        let mut makers = Vec::new();
        let mut add = |credential, direct: Option<UserId>| {
            let others = self.lasting_keepers(user).filter(|keeper| Some(*keeper) != direct);
            makers.extend(direct.map(|maker| CredentialMaker {
                credential,
                maker,
                limit: MakerLimit::EveryGain,
            }));
            makers.extend(others.map(|maker| CredentialMaker {
                credential,
                maker,
                limit: MakerLimit::Administration,
            }));
        };
        if self.user(user).is_some_and(|account| account.has_password) {
            add(AccountCredential::Password, self.password_set_by(user));
        }
        add(AccountCredential::Identity, self.identity_set_by(user));
        add(AccountCredential::Address, self.address_set_by(user));
        add(AccountCredential::Link, self.links_made_by(user));
        for token in self.tokens_of(user) {
            add(AccountCredential::Token(token.id), token.made_by);
        }
        makers.into_iter()
    }

    /// Returns the [keepers](Self::keepers) of an account.
    #[deprecated(note = "use `Policy::keepers`")]
    pub fn makers_in_force(&self, user: UserId, now: Timestamp) -> impl Iterator<Item = UserId> {
        self.keepers(user, now).into_iter()
    }

    /// Returns the password and the tokens of a user that another user made, each with that user.
    pub fn credentials_made_by_others(
        &self,
        user: UserId,
    ) -> impl Iterator<Item = (CredentialMadeByOther, UserId)> {
        let seen = self.credential_makers(user).filter(|known| known.limit == MakerLimit::EveryGain);
        seen.filter_map(|known| Some((known.secret()?, known.maker)))
    }

    /// Returns which users of a subject have a token or a password that another user made.
    #[deprecated(note = "use `Policy::keepers` for each user of the subject")]
    pub fn users_with_credentials_made_by_others(&self, subject: Subject) -> Vec<UserId> {
        let mut users = self.users_of(subject);
        users.retain(|user| self.credentials_made_by_others(*user).next().is_some());
        users
    }

    /// The same as [`Self::is_other_person`], for any request.
    #[deprecated(note = "use `Policy::is_other_person`")]
    pub fn is_independent(
        &self,
        _request: &EscalationRequest,
        user: UserId,
        other: UserId,
        now: Timestamp,
    ) -> bool {
        self.is_other_person(user, other, now)
    }
}
