//! Answers who may know each credential of an account: the other user who made it, and all who may know a credential
//! that it was made with. What the account gains is theirs too. `charter-commands` applies the rules that follow.

use crate::{
    Policy,
    containers::index::{GroupIx, UserIx},
    state::makers::{AccountMakers, MakerLimit, Makers},
};
use charter_events::{Subject, Timestamp, TokenId, UserId};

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
    /// Returns every other user who may know a credential of a user, once for each credential.
    pub fn credential_makers(&self, user: UserId) -> impl Iterator<Item = CredentialMaker> {
        let credentials = self.user_ix(user).into_iter().flat_map(|ix| self.makers_by_credential(ix));
        credentials.flat_map(move |(credential, makers)| {
            makers.iter().map(move |known| CredentialMaker {
                credential,
                maker: self.user_id(known.user),
                limit: known.limit,
            })
        })
    }

    /// Returns the other users who may know a credential of a user that works now.
    pub fn makers_in_force(&self, user: UserId, now: Timestamp) -> impl Iterator<Item = UserId> {
        let is_in_force = move |known: &CredentialMaker| match known.credential {
            // Its maker counts once the link is used.
            AccountCredential::Link => false,
            AccountCredential::Token(id) => {
                self.token(id).is_some_and(|token| token.expires_at.is_none_or(|end| now < end))
            }
            AccountCredential::Password | AccountCredential::Identity | AccountCredential::Address => true,
        };
        self.credential_makers(user).filter(is_in_force).map(|known| known.maker)
    }

    fn makers_by_credential(&self, user: UserIx) -> impl Iterator<Item = (AccountCredential, &Makers)> {
        let of_account = self.users.get(user).into_iter().flat_map(|facts| {
            let AccountMakers { password, identity, address, link } = &facts.makers;
            [
                (AccountCredential::Password, password),
                (AccountCredential::Identity, identity),
                (AccountCredential::Address, address),
                (AccountCredential::Link, link),
            ]
        });
        let of_tokens = self.credentials.tokens_of(user).filter_map(move |id| {
            Some((AccountCredential::Token(id), &self.credentials.tokens.get(&id)?.makers))
        });
        of_account.chain(of_tokens)
    }

    /// Returns the password and the tokens of a user that other users have seen, once for each of those users.
    pub fn credentials_made_by_others(
        &self,
        user: UserId,
    ) -> impl Iterator<Item = (CredentialMadeByOther, UserId)> {
        let seen = self.credential_makers(user).filter(|known| known.limit == MakerLimit::EveryGain);
        seen.filter_map(|known| Some((known.secret()?, known.maker)))
    }

    /// Returns which users of a subject have a token or a password that another user made: the user, or the members of
    /// the group.
    pub fn users_with_credentials_made_by_others(&self, subject: Subject) -> Vec<UserId> {
        let others = &self.credentials.made_by_others;
        let users: Vec<UserIx> = match subject {
            Subject::User(user) => self.user_ix(user).filter(|ix| others.contains(ix)).into_iter().collect(),
            Subject::Group(group) => self.members_with_credentials_made_by_others(self.group_ix(group)),
        };
        users.into_iter().map(|ix| self.user_id(ix)).collect()
    }

    /// Iterates over the smaller of the two sets.
    fn members_with_credentials_made_by_others(&self, group: Option<GroupIx>) -> Vec<UserIx> {
        let others = &self.credentials.made_by_others;
        let Some(members) = group.and_then(|ix| self.groups.members(ix)) else { return Vec::new() };
        if others.len() < members.len() {
            others.iter().filter(|ix| members.contains(ix)).copied().collect()
        } else {
            members.iter().filter(|ix| others.contains(ix)).collect()
        }
    }

    /// Returns the other user who linked a user to their current identity at a provider.
    pub fn identity_set_by(&self, user: UserId) -> Option<UserId> {
        self.direct_maker(user, |account| &account.identity)
    }

    /// Returns the other user who set the address that one-time links are sent to, if there is one.
    pub fn address_set_by(&self, user: UserId) -> Option<UserId> {
        self.direct_maker(user, |account| &account.address)
    }

    /// Returns the other user who had a user's pending one-time links made, if there is one.
    pub fn links_made_by(&self, user: UserId) -> Option<UserId> {
        self.direct_maker(user, |account| &account.link)
    }

    /// Returns the other user who set a user's password, if the user has not replaced it.
    pub fn password_set_by(&self, user: UserId) -> Option<UserId> {
        self.direct_maker(user, |account| &account.password)
    }

    fn direct_maker(&self, user: UserId, of: impl FnOnce(&AccountMakers) -> &Makers) -> Option<UserId> {
        let facts = self.users.get(self.user_ix(user)?)?;
        of(&facts.makers).direct().map(|maker| self.user_id(maker))
    }

    /// Updates the index after a change of a user's credentials.
    pub(crate) fn refresh_made_by_others(&mut self, user: UserIx) {
        let has_any = self.credentials_made_by_others(self.user_id(user)).next().is_some();
        if has_any {
            self.credentials.made_by_others.insert(user);
        } else {
            self.credentials.made_by_others.remove(&user);
        }
    }
}
