//! Users and their lifecycle.

use crate::{
    ids::UserId,
    registry::payload,
    time::Timestamp,
    users::{ProfileField, SealedProfile, UserKind},
};

payload! {
    /// A user was invited. They can already get grants, but the account is inactive until they accept.
    UserInvited {
        /// The user.
        user: UserId,
        /// Whether the user is a person or a service.
        kind: UserKind,
        /// The names that are known so far, encrypted.
        profile: SealedProfile,
    }
}

payload! {
    /// A user's account became active: it was created, or an invitation was accepted.
    UserRegistered {
        /// The user.
        user: UserId,
        /// Whether the user is a person or a service.
        kind: UserKind,
        /// The user's names, encrypted.
        profile: SealedProfile,
    }
}

payload! {
    /// A user's names, address or kind changed.
    ///
    /// If `changed` is empty and the kind stays, the actor has just opened the account with a limited token or without
    /// a fresh proof. If another user sets `email` and `identity` together while the account has no password, token or
    /// factor, the account was handed over.
    UserProfileChanged {
        /// The user.
        user: UserId,
        /// Whether the user is a person or a service now.
        kind: UserKind,
        /// All names of the user after the change, encrypted.
        profile: SealedProfile,
        /// The fields that changed, sorted.
        changed: Vec<ProfileField>,
    }
}

payload! {
    /// A user's account was suspended. Nothing was deleted.
    UserSuspended {
        /// The user.
        user: UserId,
    }
}

payload! {
    /// A suspended account was reactivated.
    UserReactivated {
        /// The user.
        user: UserId,
    }
}

payload! {
    /// A user's account was suspended and will be erased.
    UserDeletionScheduled {
        /// The user.
        user: UserId,
        /// When the account may be erased.
        erase_at: Timestamp,
    }
}

payload! {
    /// A scheduled deletion was cancelled. The account has the status again that it had before.
    UserDeletionCancelled {
        /// The user.
        user: UserId,
    }
}

payload! {
    /// A user was erased, with the key to their personal data. Separate events of the same command end their grants,
    /// memberships and tokens.
    UserErased {
        /// The user.
        user: UserId,
    }
}

impl UserProfileChanged {
    /// Whether this one event sets both the address and the identity, as every handover does. An ordinary edit of both
    /// writes two events, but wrote only one up to release 0.4.0.
    pub fn sets_address_and_identity(&self) -> bool {
        self.changed.contains(&ProfileField::Email) && self.changed.contains(&ProfileField::Identity)
    }
}
