//! The other users who have opened an account, and so may be able to act as its user.

use crate::containers::index::UserIx;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// How a keeper opened an account. Each variant leaves more doubt about the account than the variants before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Opening {
    /// They only created or invited the account as a permanent administrator, or accepted it.
    Creation,
    /// They opened the account in any other way.
    Ordinary,
    /// They used a token or session that could not have opened a privileged account.
    Unvouched,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Keeper {
    pub(crate) user: UserIx,
    pub(crate) opening: Opening,
}

/// Who has opened an account. The issuer of a token is stored with the token, and counts only while it is valid.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Openers {
    /// All who have opened the account since its last handover. A new password removes none of them, because a keeper
    /// may have chosen that password, or may have left a token.
    pub(crate) keepers: Arc<[Keeper]>,
    /// The creator stays known after a handover, although they are then no keeper.
    pub(crate) creator: Option<UserIx>,
    /// The other user who gave the existing account its present external id. They stay known after a handover too.
    pub(crate) external_id: Option<UserIx>,
    /// Whether the account has never had a password or an identity. Until then, a password or a reset link from its
    /// creator is part of the creation, like an invitation.
    pub(crate) is_unused: bool,
    /// The other user who set the present password.
    pub(crate) password: Option<UserIx>,
    /// The other user who linked the present identity.
    pub(crate) identity: Option<UserIx>,
    /// The other user who set the present e-mail address. The log does not show whether the account has an address.
    pub(crate) address: Option<UserIx>,
    /// The other user who may have been shown a one-time link. They become a keeper when the link is used.
    pub(crate) link: Option<Keeper>,
}

impl Openers {
    pub(crate) fn opening_by(&self, user: UserIx) -> Option<Opening> {
        self.keepers.iter().find(|keeper| keeper.user == user).map(|keeper| keeper.opening)
    }

    /// Of several openings by one keeper, the most doubtful opening counts.
    pub(crate) fn add_keeper(&mut self, user: Option<UserIx>, opening: Opening) {
        if let Some(user) = user.filter(|user| self.opening_by(*user) < Some(opening)) {
            self.keepers = self.keepers_besides(user).chain([Keeper { user, opening }]).collect();
        }
    }

    pub(crate) fn remove_keeper(&mut self, user: UserIx) {
        self.keepers = self.keepers_besides(user).collect();
    }

    fn keepers_besides(&self, user: UserIx) -> impl Iterator<Item = Keeper> {
        self.keepers.iter().copied().filter(move |keeper| keeper.user != user)
    }
}
