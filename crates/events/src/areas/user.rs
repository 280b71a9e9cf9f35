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

payload! {
    /// The actor suspended an account that was already inactive, so a directory can no longer reactivate it.
    UserSuspendedAgain {
        /// The user.
        user: UserId,
    }
}

payload! {
    /// A user was offboarded, and counts as having left until they are active again. Other events of the same command
    /// end their account and their access.
    UserOffboarded {
        /// The user.
        user: UserId,
    }
}

payload! {
    /// An account was taken from all its keepers. Later events of the same command end its credentials, and set its
    /// address and identity again.
    UserHandedOver {
        /// The user.
        user: UserId,
    }
}

impl UserProfileChanged {
    /// Whether this one event sets both the address and the identity.
    pub fn sets_address_and_identity(&self) -> bool {
        self.changed.contains(&ProfileField::Email) && self.changed.contains(&ProfileField::Identity)
    }
}

impl super::UserEvent<'_> {
    /// Returns the user that the event is about.
    pub const fn user(self) -> UserId {
        match self {
            Self::Invited(e) => e.user,
            Self::Registered(e) => e.user,
            Self::ProfileChanged(e) => e.user,
            Self::Suspended(e) => e.user,
            Self::Reactivated(e) => e.user,
            Self::DeletionScheduled(e) => e.user,
            Self::DeletionCancelled(e) => e.user,
            Self::Erased(e) => e.user,
            Self::SuspendedAgain(e) => e.user,
            Self::Offboarded(e) => e.user,
            Self::HandedOver(e) => e.user,
        }
    }
}
