//! Who has suspended or deleted an account, and whether its user has left.

use crate::{Policy, state::suspensions::Suspension};
use charter_events::{Offset, UserId, UserKind};

impl Policy {
    /// Returns the user who suspended an account, unless another caller has suspended it too.
    pub fn suspended_only_by(&self, user: UserId) -> Option<UserId> {
        self.suspension(user)?.suspended_only_by.map(|by| self.user_id(by))
    }

    /// Returns the user who scheduled the deletion of an account, unless another caller has suspended it since.
    pub fn deleted_only_by(&self, user: UserId) -> Option<UserId> {
        self.suspension(user)?.deleted_only_by.map(|by| self.user_id(by))
    }

    /// Whether a user was offboarded, and has not been active since. Offboardings before release 0.5.0 don't count.
    pub fn has_left(&self, user: UserId) -> bool {
        self.suspension(user).is_some_and(|suspension| suspension.left_at.is_some())
    }

    /// Returns when the deletion of an account was scheduled, while the account awaits it.
    #[doc(hidden)]
    pub fn deleted_at(&self, user: UserId) -> Option<charter_events::Timestamp> {
        self.user(user)?.erase_at.and(self.suspension(user)?.deleted_at)
    }

    /// Whether a user was offboarded after an event, and has not been active since.
    #[doc(hidden)]
    pub fn has_left_after(&self, user: UserId, offset: Offset) -> bool {
        self.suspension(user).is_some_and(|suspension| suspension.left_at > Some(offset))
    }

    /// Whether an inactive account was suspended again or offboarded after an event.
    #[doc(hidden)]
    pub fn is_suspended_again_after(&self, user: UserId, offset: Offset) -> bool {
        self.suspension(user).is_some_and(|suspension| suspension.repeated_at > Some(offset))
    }

    /// Whether a user is a service that has given a person or a group an external id, and is no integration.
    pub fn is_directory(&self, user: UserId) -> bool {
        let Some(facts) = self.user_ix(user).and_then(|ix| self.users.get(ix)) else { return false };
        facts.kind == UserKind::Service
            && facts.has_given_external_id
            && self.integration_of_service(user).is_none()
    }

    fn suspension(&self, user: UserId) -> Option<&Suspension> {
        Some(&self.users.get(self.user_ix(user)?)?.suspension)
    }
}
