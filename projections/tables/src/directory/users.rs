//! Rows for users, groups and memberships.

use super::{
    ApplyResult, Rows,
    tables::{GROUP_MEMBERS, GROUPS, USERS},
};
use crate::{
    column_values::{self, missing, search_text},
    projection::ApplyError,
    rows::{Row, Value},
};
use charter_events::{
    GroupCreated, GroupId, GroupMemberAdded, GroupMemberRemoved, GroupRenamed, Offset, SealedProfile,
    Timestamp, UserDeletionScheduled, UserId, UserInvited, UserKind, UserRegistered, unicode::search_key,
};
use charter_policy::UserStatus;

/// A row of `users`.
pub(super) struct User {
    id: UserId,
    kind: UserKind,
    status: UserStatus,
    pub(super) has_password: bool,
    has_identity: bool,
    created_at: Timestamp,
    erase_at: Option<Timestamp>,
    changed_at: Offset,
    position: u64,
}

impl User {
    /// Sets the members of a profile that are not secret.
    pub(super) const fn set_profile(&mut self, kind: UserKind, profile: &SealedProfile) {
        self.kind = kind;
        self.has_identity = profile.identity.is_some();
    }

    fn row(&self) -> Row {
        vec![
            Value::Uuid(self.id.as_uuid()),
            Value::text(self.kind.as_str()),
            Value::text(self.status.as_str()),
            Value::Bool(self.has_password),
            Value::Bool(self.has_identity),
            column_values::timestamp(self.created_at),
            Value::maybe(self.erase_at, column_values::timestamp),
            column_values::offset(self.changed_at),
            column_values::count(self.position),
        ]
    }
}

/// A row of `groups`.
pub(super) struct Group<'a> {
    pub(super) id: GroupId,
    pub(super) slug: &'a str,
    pub(super) name: &'a str,
    pub(super) member_count: usize,
    pub(super) changed_at: Offset,
    pub(super) position: u64,
}

impl Group<'_> {
    pub(super) fn row(&self) -> Row {
        vec![
            Value::Uuid(self.id.as_uuid()),
            Value::text(self.slug),
            Value::text(self.name),
            Value::text(search_key(self.name)),
            search_text([self.slug, self.name]),
            column_values::count(self.member_count),
            column_values::offset(self.changed_at),
            column_values::count(self.position),
        ]
    }
}

impl Rows<'_> {
    fn user(&self, id: UserId) -> Result<User, ApplyError> {
        let view = self.before.user(id).ok_or_else(|| missing("user", id))?;
        Ok(User {
            id,
            kind: view.kind,
            status: view.status,
            has_password: view.has_password,
            has_identity: view.profile.is_some_and(|profile| profile.identity.is_some()),
            created_at: view.created_at,
            erase_at: view.erase_at,
            changed_at: self.recorded.stored.offset,
            position: view.position.get(),
        })
    }

    pub(super) fn user_changed(&mut self, id: UserId, change: impl FnOnce(&mut User)) -> ApplyResult {
        let mut user = self.user(id)?;
        change(&mut user);
        self.put(USERS, user.row());
        Ok(())
    }

    pub(super) fn user_invited(&mut self, e: &UserInvited) -> ApplyResult {
        self.new_user(e.user, e.kind, &e.profile, UserStatus::Invited)
    }

    pub(super) fn user_registered(&mut self, e: &UserRegistered) -> ApplyResult {
        if self.before.user(e.user).is_none() {
            return self.new_user(e.user, e.kind, &e.profile, UserStatus::Active);
        }
        self.user_changed(e.user, |user| {
            user.set_profile(e.kind, &e.profile);
            user.status = UserStatus::Active;
        })
    }

    fn new_user(
        &mut self,
        id: UserId,
        kind: UserKind,
        profile: &SealedProfile,
        status: UserStatus,
    ) -> ApplyResult {
        let stored = self.recorded.stored;
        let user = User {
            id,
            kind,
            status,
            has_password: false,
            has_identity: profile.identity.is_some(),
            created_at: stored.recorded_at,
            erase_at: None,
            changed_at: stored.offset,
            position: self.before.user_count() as u64,
        };
        self.put(USERS, user.row());
        Ok(())
    }

    pub(super) fn user_suspended(&mut self, id: UserId) -> ApplyResult {
        self.user_changed(id, |user| user.status = UserStatus::Suspended)
    }

    pub(super) fn user_reactivated(&mut self, id: UserId) -> ApplyResult {
        self.user_changed(id, |user| user.status = UserStatus::Active)
    }

    pub(super) fn user_deletion_scheduled(&mut self, e: &UserDeletionScheduled) -> ApplyResult {
        self.user_changed(e.user, |user| {
            user.status = UserStatus::AwaitingDeletion;
            user.erase_at = Some(e.erase_at);
        })
    }

    pub(super) fn user_deletion_cancelled(&mut self, id: UserId) -> ApplyResult {
        let back_to = self.before.status_before_deletion(id).unwrap_or(UserStatus::Active);
        self.user_changed(id, |user| (user.status, user.erase_at) = (back_to, None))
    }

    pub(super) fn user_erased(&mut self, id: UserId) -> ApplyResult {
        self.user_changed(id, |user| {
            user.status = UserStatus::Erased;
            user.erase_at = None;
            user.has_password = false;
            user.has_identity = false;
        })
    }

    pub(super) fn group_created(&mut self, e: &GroupCreated) -> ApplyResult {
        let group = Group {
            id: e.group,
            slug: e.slug.as_str(),
            name: e.name.as_str(),
            member_count: 0,
            changed_at: self.recorded.stored.offset,
            position: self.before.group_count() as u64,
        };
        self.put(GROUPS, group.row());
        Ok(())
    }

    /// Updates the row of a group, with a new name and member count if they changed.
    pub(super) fn update_group(
        &mut self,
        id: GroupId,
        slug: Option<&str>,
        name: Option<&str>,
        count: impl FnOnce(usize) -> usize,
    ) -> ApplyResult {
        let view = self.before.group(id).ok_or_else(|| missing("group", id))?;
        let group = Group {
            id,
            slug: slug.unwrap_or(view.reference),
            name: name.unwrap_or(view.name.as_str()),
            member_count: count(view.member_count),
            changed_at: self.recorded.stored.offset,
            position: view.position.get(),
        };
        let row = group.row();
        self.put(GROUPS, row);
        Ok(())
    }

    pub(super) fn group_renamed(&mut self, e: &GroupRenamed) -> ApplyResult {
        self.update_group(e.group, None, Some(e.name.as_str()), |count| count)
    }

    pub(super) fn member_added(&mut self, e: &GroupMemberAdded) -> ApplyResult {
        self.insert_member(e.group, e.user);
        self.update_group(e.group, None, None, |count| count.saturating_add(1))
    }

    pub(super) fn insert_member(&mut self, group: GroupId, user: UserId) {
        let stored = self.recorded.stored;
        let row = vec![
            Value::Uuid(group.as_uuid()),
            Value::Uuid(user.as_uuid()),
            column_values::timestamp(stored.recorded_at),
            column_values::offset(stored.offset),
        ];
        self.insert(GROUP_MEMBERS, row);
    }

    pub(super) fn member_removed(&mut self, e: &GroupMemberRemoved) -> ApplyResult {
        self.delete(GROUP_MEMBERS, [Value::Uuid(e.group.as_uuid()), Value::Uuid(e.user.as_uuid())]);
        self.update_group(e.group, None, None, |count| count.saturating_sub(1))
    }

    pub(super) fn group_deleted(&mut self, id: GroupId) -> ApplyResult {
        self.delete(GROUPS, [Value::Uuid(id.as_uuid())]);
        Ok(())
    }
}
