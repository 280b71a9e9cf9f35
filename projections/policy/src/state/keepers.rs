//! The other users who have opened an account, and so may be able to act as its user.

use crate::containers::index::UserIx;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Who has opened an account. The issuer of a token is stored with the token, and counts only while it is valid.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Openers {
    /// All who have opened the account since its last handover. A new password removes none of them, because a keeper
    /// may have chosen that password, or may have left a token.
    pub(crate) keepers: Arc<[UserIx]>,
    /// The other user who set the present password.
    pub(crate) password: Option<UserIx>,
    /// The other user who linked the present identity.
    pub(crate) identity: Option<UserIx>,
    /// The other user who set the present e-mail address. The log does not show whether the account has an address.
    pub(crate) address: Option<UserIx>,
    /// The other user who may have been shown a one-time link. They become a keeper when the link is used.
    pub(crate) link: Option<UserIx>,
}

impl Openers {
    pub(crate) fn add_keeper(&mut self, keeper: Option<UserIx>) {
        if let Some(keeper) = keeper.filter(|keeper| !self.keepers.contains(keeper)) {
            self.keepers = self.keepers.iter().copied().chain([keeper]).collect();
        }
    }
}
