//! Brings groups and memberships to their goals. The command is sent even where nothing has to change, so that only a
//! caller who could make the change learns that.

use super::{goal::Membership, staged::StagedChanges};
use crate::{
    AddMember, CreateGroup, DeleteGroup, RemoveMember, RenameGroup,
    authorize::object_with_permission,
    core_catalog::parse_constant,
    homes::management::require_for_group,
    item_result::{ItemOutcome, ItemResult},
    refusal::{Code, Refusal},
};
use charter_events::{
    CorePermission, DisplayName, GroupId, ObjectId, QualifiedSlug, Slug, SlugInHome, UserId,
};
use std::collections::BTreeSet;

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_group(
        &mut self,
        slug: &QualifiedSlug,
        name: Option<&DisplayName>,
        members: Option<&[UserId]>,
    ) -> Result<ItemResult, Refusal> {
        let slug = &self.slug_to_store(slug)?;
        let mut result = self.ensure_named_group(slug, name)?;
        let Some(members) = members else { return Ok(result) };
        let members_differed = self.set_members(self.names().own_group_id(slug), members)?;
        if members_differed && result.outcome != ItemOutcome::Created {
            result.changed.push("members");
            result.outcome = ItemOutcome::Changed;
        }
        Ok(result)
    }

    /// Makes these users the only members. Returns whether anything differed.
    fn set_members(&mut self, group: GroupId, members: &[UserId]) -> Result<bool, Refusal> {
        // Require the permission even if nothing changes, because the result "unchanged" reveals the group's members.
        require_for_group(self.policy(), self.ctx, group, CorePermission::GroupManage)?;
        let wanted: BTreeSet<UserId> = members.iter().copied().collect();
        let leaving: Vec<UserId> =
            self.policy().members(group).filter(|user| !wanted.contains(user)).collect();
        let joining_count = wanted.iter().filter(|user| !self.policy().is_member(group, **user)).count();
        let differences = leaving.len() + joining_count;
        self.count_following_changes("members", differences)?;
        for user in leaving {
            self.send_for("members", RemoveMember { group, user })?;
        }
        for (index, &user) in members.iter().enumerate() {
            if !self.policy().is_member(group, user) {
                self.send_for(&format!("members[{index}]"), AddMember { group, user })?;
            }
        }
        Ok(differences > 0)
    }

    fn ensure_named_group(&mut self, slug: &Slug, name: Option<&DisplayName>) -> Result<ItemResult, Refusal> {
        let group = self.names().own_group_id(slug);
        let exists = self.policy().group(group).is_some();
        let local = SlugInHome::parse(slug.as_str()).map_or(slug.as_str(), |slug| slug.local);
        let new_name = name.cloned().map_or_else(|| parse_constant(local), Ok)?;
        match self.send(CreateGroup { slug: slug.clone(), name: new_name }) {
            Err(refusal) if refusal.code == Code::NameTaken && exists => {}
            created => return created.map(ItemResult::created),
        }
        let mut changed = Vec::new();
        if let Some(name) =
            name.filter(|name| self.policy().group(group).is_some_and(|old| old.name != *name))
        {
            self.send_for("name", RenameGroup { group, name: name.clone() })?;
            changed.push("name");
        }
        Ok(ItemResult::updated(Some(group.as_uuid()), changed))
    }

    pub(super) fn remove_group(&mut self, slug: &QualifiedSlug) -> Result<ItemResult, Refusal> {
        if self.is_missing_in_home(&slug.to_string(), CorePermission::GroupDelete)? {
            return Ok(ItemResult::gone(false));
        }
        let group = self.names().own_group_id(&self.slug_to_store(slug)?);
        let exists = self.policy().group(group).is_some();
        match self.send(DeleteGroup { group }) {
            Err(refusal) if refusal.code == Code::NotFound && !exists => Ok(ItemResult::gone(false)),
            deleted => deleted.map(|_| ItemResult::gone(true)),
        }
    }

    pub(super) fn ensure_member(&mut self, membership: &Membership) -> Result<ItemResult, Refusal> {
        if self.is_missing_in_home(&membership.group, CorePermission::GroupManage)? {
            return Err(Refusal::not_found("group"));
        }
        let group = self.names().group_id(&membership.group);
        let user = membership.user;
        let was_member = self.policy().is_member(group, user);
        self.send(AddMember { group, user })?;
        Ok(if was_member { ItemResult::updated(None, Vec::new()) } else { ItemResult::created(None) })
    }

    pub(super) fn remove_member(&mut self, membership: &Membership) -> Result<ItemResult, Refusal> {
        let named = self.policy().group_by_name(self.ctx.caller, &membership.group);
        let removal = named.map(|group| RemoveMember { group, user: membership.user });
        if let Some(own) = removal.filter(|it| it.is_own_membership(self.policy(), self.ctx.caller)) {
            return self.send(own).map(|_| ItemResult::gone(true));
        }
        if self.is_missing_in_home(&membership.group, CorePermission::GroupManage)? {
            return Ok(ItemResult::gone(false));
        }
        let group = self.names().group_id(&membership.group);
        let user = membership.user;
        let was_member = self.policy().is_member(group, user);
        let is_group_missing = self.policy().group(group).is_none();
        // Treat `NotFound` as "already removed" only if the group or the user is missing. If the group exists but is
        // out of the caller's reach, keep the refusal for every user, so that it does not reveal which users exist.
        let is_missing = |refusal: &Refusal| is_group_missing || refusal.field.as_deref() == Some("user");
        match self.send(RemoveMember { group, user }) {
            Err(refusal) if refusal.code == Code::NotFound && is_missing(&refusal) => {
                Ok(ItemResult::gone(false))
            }
            removed => removed.map(|_| ItemResult::gone(was_member)),
        }
    }

    pub(super) fn slug_to_store(&self, name: &QualifiedSlug) -> Result<Slug, Refusal> {
        let stored = self.policy().slug_to_store(self.ctx.caller, name);
        stored.map_err(|fault| Refusal::for_field(Code::LimitExceeded, "slug", fault.to_string()))
    }

    /// Whether a name such as `acme/design` finds no group. A caller who can't tell, or lacks `key` on that home, is
    /// refused: a member who is still in a hidden group must not be reported as removed.
    fn is_missing_in_home(&self, name: &str, permission: CorePermission) -> Result<bool, Refusal> {
        let policy = self.policy();
        let home = SlugInHome::parse(&policy.slug_to_look_up(self.ctx.caller, name)).map(|slug| slug.home);
        let names_home = home.is_some() || name.contains('/');
        if !names_home || self.names().group_id(name) != GroupId::UNKNOWN {
            return Ok(false);
        }
        if home.and_then(|home| policy.object(home)).is_none()
            && policy.integration_served_by(self.ctx.caller).is_some()
        {
            return Ok(true);
        }
        for permission in [permission, CorePermission::GroupRead] {
            object_with_permission(policy, self.ctx, "group", home.unwrap_or(ObjectId::UNKNOWN), permission)?;
        }
        Ok(true)
    }
}
