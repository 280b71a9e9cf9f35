//! Keepers: the other users who may be able to use an account. Most of them follow from the actors of other events.

use crate::{UserId, registry::payload};

payload! {
    /// The actor accepted an account that a former administrator had created, and replaced them as its keeper.
    KeeperReplaced {
        /// The account.
        user: UserId,
        /// The former administrator.
        keeper: UserId,
    }
}

payload! {
    /// A keeper opened an account with a limited token, or without a fresh proof. They are not trusted for it.
    KeeperDistrusted {
        /// The account.
        user: UserId,
        /// The keeper.
        keeper: UserId,
    }
}
