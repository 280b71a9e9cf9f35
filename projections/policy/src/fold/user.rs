//! Applies user events.

use super::{Fold, FoldResult};
use crate::{
    UserStatus,
    containers::index::UserIx,
    state::{keepers::Openers, suspensions::Suspension, users::UserFacts},
};
use charter_events::{
    ProfileField, SealedProfile, UserDeletionScheduled, UserId, UserInvited, UserKind, UserProfileChanged,
    UserRegistered,
};

impl Fold<'_> {
    pub(super) fn user_invited(&mut self, e: &UserInvited) -> FoldResult {
        self.new_user(e.user, e.kind, &e.profile, UserStatus::Invited)
    }

    pub(super) fn user_registered(&mut self, e: &UserRegistered) -> FoldResult {
        if self.policy.users.ids.get(e.user.as_uuid()).is_none() {
            return self.new_user(e.user, e.kind, &e.profile, UserStatus::Active);
        }
        let ix = self.change_status(e.user, |status| status == UserStatus::Invited, UserStatus::Active)?;
        self.note_used_link(ix);
        self.set_profile(ix, e.user, e.kind, &e.profile)
    }

    pub(super) fn user_profile_changed(&mut self, e: &UserProfileChanged) -> FoldResult {
        let ix = self.unerased_user(e.user)?;
        self.note_profile(ix, e);

        if e.changed.contains(&ProfileField::ExternalId) && has_external_id_of_person(e.kind, &e.profile) {
            self.note_giver_of_external_id();
        }
        self.set_profile(ix, e.user, e.kind, &e.profile)
    }

    pub(super) fn user_suspended(&mut self, user: UserId) -> FoldResult {
        self.change_status(user, |status| status == UserStatus::Active, UserStatus::Suspended).map(|_| ())
    }

    pub(super) fn user_reactivated(&mut self, user: UserId) -> FoldResult {
        self.change_status(user, |status| status == UserStatus::Suspended, UserStatus::Active).map(|_| ())
    }

    pub(super) fn user_deletion_scheduled(&mut self, e: &UserDeletionScheduled) -> FoldResult {
        let can = |status| matches!(status, UserStatus::Active | UserStatus::Invited | UserStatus::Suspended);
        let before =
            self.user(e.user).ok().and_then(|ix| self.policy.users.get(ix)).map(|facts| facts.status);
        let ix = self.change_status(e.user, can, UserStatus::AwaitingDeletion)?;
        self.update_user(ix, |facts| {
            facts.erase_at = Some(e.erase_at);
            facts.before_deletion = before;
        });
        Ok(())
    }

    pub(super) fn user_deletion_cancelled(&mut self, user: UserId) -> FoldResult {
        // Restore the status from before the deletion, so that a suspended or invited user does not become active.
        let before = self.user(user).ok().and_then(|ix| self.policy.users.get(ix)?.before_deletion);
        let to = before.unwrap_or(UserStatus::Active);
        let ix = self.change_status(user, |status| status == UserStatus::AwaitingDeletion, to)?;
        self.update_user(ix, |facts| {
            facts.erase_at = None;
            facts.before_deletion = None;
        });
        Ok(())
    }

    pub(super) fn user_erased(&mut self, user: UserId) -> FoldResult {
        let ix = self.change_status(user, |status| status != UserStatus::Erased, UserStatus::Erased)?;
        let policy = &*self.policy;
        if policy.users.grants(ix).is_some_and(|grants| !grants.is_empty()) {
            return Err(self.contradiction(&user, "they have grants"));
        }
        if policy.users.node(ix).is_some_and(|node| !node.groups.is_empty()) {
            return Err(self.contradiction(&user, "they are in a group"));
        }
        if policy.users.owned.get(ix.as_usize()).is_some_and(|owned| !owned.is_empty()) {
            return Err(self.contradiction(&user, "they own objects"));
        }
        if policy.credentials.tokens_of(ix).next().is_some() {
            return Err(self.contradiction(&user, "they have tokens"));
        }
        self.policy.escalations.unlink_user(user);
        self.policy.users.free_tags(ix);
        self.update_user(ix, |facts| {
            facts.profile = None;
            facts.has_password = false;
            facts.openers = Openers::default();
            facts.erase_at = None;
            facts.before_deletion = None;
        });
        Ok(())
    }

    /// Returns a user who is not erased.
    pub(super) fn unerased_user(&self, user: UserId) -> Result<UserIx, crate::FoldError> {
        let ix = self.user(user)?;
        if self.policy.users.get(ix).is_some_and(|facts| facts.status == UserStatus::Erased) {
            return Err(self.contradiction(&user, "they were deleted"));
        }
        Ok(ix)
    }

    /// Changes a user's data and records the event that did it.
    pub(super) fn update_user(&mut self, ix: UserIx, change: impl FnOnce(&mut UserFacts)) {
        if let Some(Some(facts)) = self.policy.users.facts.get_mut(ix.as_usize()) {
            change(facts);
            facts.changed_at = self.meta.offset;
        }
    }

    fn new_user(
        &mut self,
        user: UserId,
        kind: UserKind,
        profile: &SealedProfile,
        status: UserStatus,
    ) -> FoldResult {
        let openers = self.openers_of_new_account(kind, profile.identity.is_some(), status);
        if has_external_id_of_person(kind, profile) {
            self.note_giver_of_external_id();
        }
        let users = &mut self.policy.users;
        let Some(ix) = users.ids.insert(user.as_uuid()) else {
            return Err(self.already_exists("user", &user));
        };
        users.push(UserFacts {
            kind,
            status,
            profile: None,
            has_password: false,
            erase_at: None,
            before_deletion: None,
            changed_at: self.meta.offset,
            created_at: self.meta.recorded_at,
            sessions_ended: None,
            openers,
            suspension: Suspension::default(),
            has_given_external_id: false,
        });
        self.set_profile(UserIx(ix), user, kind, profile)
    }

    fn set_profile(
        &mut self,
        ix: UserIx,
        user: UserId,
        kind: UserKind,
        profile: &SealedProfile,
    ) -> FoldResult {
        self.policy.users.free_tags(ix);
        if self.policy.users.claim_tags(ix, profile).is_err() {
            return Err(self.contradiction(&user, "another user has one of their names"));
        }
        self.update_user(ix, |facts| {
            facts.kind = kind;
            facts.profile = Some(profile.clone());
        });
        self.update_built_in_membership(ix);
        Ok(())
    }

    fn change_status(
        &mut self,
        user: UserId,
        can: impl Fn(UserStatus) -> bool,
        to: UserStatus,
    ) -> Result<UserIx, crate::FoldError> {
        let ix = self.user(user)?;
        if !self.policy.users.get(ix).is_some_and(|facts| can(facts.status)) {
            return Err(self.contradiction(&user, "the account is in another state"));
        }
        self.note_new_status(ix, to);
        self.update_user(ix, |facts| facts.status = to);
        if let Some(node) = self.policy.users.nodes.get_mut(ix.as_usize()) {
            node.active = to == UserStatus::Active;
        }
        self.update_built_in_membership(ix);
        Ok(ix)
    }
}

fn has_external_id_of_person(kind: UserKind, profile: &SealedProfile) -> bool {
    kind == UserKind::Person && profile.external_id.is_some()
}
