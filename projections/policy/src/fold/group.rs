//! Applies group events.

use super::{Fold, FoldResult};
use crate::{
    containers::index::{GroupIx, SubjectIx, UserIx},
    state::{
        subject_filter::SubjectFilter,
        users::{Creator, GroupFacts},
    },
};
use charter_events::{
    Actor, GroupCreated, GroupDeleted, GroupExternalIdChanged, GroupMemberAdded, GroupMemberRemoved,
    GroupRenamed, GroupSlugChanged,
};

impl Fold<'_> {
    pub(super) fn group_created(&mut self, e: &GroupCreated) -> FoldResult {
        let groups = &mut self.policy.groups;
        if groups.slugs.contains_key(&e.slug) {
            return Err(self.already_exists("group", &e.slug));
        }
        let Some(ix) = groups.ids.insert(e.group.as_uuid()) else {
            return Err(self.already_exists("group", &e.group));
        };
        groups.slugs.insert(e.slug.clone(), GroupIx(ix));
        groups.push(Some(GroupFacts {
            slug: e.slug.clone(),
            name: e.name.clone(),
            external_id: None,
            built_in: None,
            created_by: match self.meta.actor {
                Actor::User(person) => Some(Creator::Person(person)),
                Actor::Service(service) => Some(Creator::Service(service)),
                Actor::Module(_) | Actor::System => None,
            },
            changed_at: self.meta.offset,
        }));
        Ok(())
    }

    pub(super) fn group_renamed(&mut self, e: &GroupRenamed) -> FoldResult {
        let ix = self.group(e.group)?;
        self.touch_group(ix);
        if let Some(Some(facts)) = self.policy.groups.facts.get_mut(ix.as_usize()) {
            facts.name = e.name.clone();
        }
        Ok(())
    }

    pub(super) fn group_slug_changed(&mut self, e: &GroupSlugChanged) -> FoldResult {
        let ix = self.group(e.group)?;
        if self.policy.groups.slugs.contains_key(&e.slug) {
            return Err(self.already_exists("group", &e.slug));
        }
        self.touch_group(ix);
        let groups = &mut self.policy.groups;
        if let Some(Some(facts)) = groups.facts.get_mut(ix.as_usize()) {
            groups.slugs.remove(&std::mem::replace(&mut facts.slug, e.slug.clone()));
            groups.slugs.insert(e.slug.clone(), ix);
        }
        Ok(())
    }

    pub(super) fn group_external_id_changed(&mut self, e: &GroupExternalIdChanged) -> FoldResult {
        let ix = self.group(e.group)?;
        self.touch_group(ix);
        if let Some(Some(facts)) = self.policy.groups.facts.get_mut(ix.as_usize()) {
            facts.external_id = e.external_id.clone();
        }
        if e.external_id.is_some() {
            self.note_giver_of_external_id();
        }
        Ok(())
    }

    pub(super) fn group_member_added(&mut self, e: &GroupMemberAdded) -> FoldResult {
        let group = self.group(e.group)?;
        let user = self.user(e.user)?;
        if !self.policy.set_membership(group, user, true) {
            return Err(self.contradiction(&e.group, "the user is already a member"));
        }
        self.policy.origins.add_membership(group, user, self.meta.offset);
        self.touch_group(group);
        Ok(())
    }

    pub(super) fn group_member_removed(&mut self, e: &GroupMemberRemoved) -> FoldResult {
        let group = self.group(e.group)?;
        let user = self.user(e.user)?;
        if !self.policy.set_membership(group, user, false) {
            return Err(self.contradiction(&e.group, "the user is not a member"));
        }
        self.policy.origins.remove_membership(group, user);
        self.touch_group(group);
        Ok(())
    }

    pub(super) fn group_deleted(&mut self, e: &GroupDeleted) -> FoldResult {
        let ix = self.group(e.group)?;
        let groups = &mut self.policy.groups;
        if groups.members(ix).is_some_and(|members| !members.is_empty()) {
            return Err(self.contradiction(&e.group, "it has members"));
        }
        if groups.grants(ix).is_some_and(|grants| !grants.is_empty()) {
            return Err(self.contradiction(&e.group, "it has grants"));
        }
        if self.policy.ceilings.naming(ix).next().is_some() {
            return Err(self.contradiction(&e.group, "a ceiling names it"));
        }
        if let Some(facts) = groups.facts.get_mut(ix.as_usize()).and_then(Option::take) {
            groups.slugs.remove(&facts.slug);
        }
        Ok(())
    }

    pub(super) fn touch_group(&mut self, ix: GroupIx) {
        if let Some(Some(facts)) = self.policy.groups.facts.get_mut(ix.as_usize()) {
            facts.changed_at = self.meta.offset;
        }
    }
}

impl crate::Policy {
    /// Adds a user to a group or removes them. Returns `false` if that was already so.
    pub(crate) fn set_membership(&mut self, group: GroupIx, user: UserIx, is_in: bool) -> bool {
        let Some(members) = self.groups.members.get_mut(group.as_usize()) else { return false };
        let changed = if is_in { members.insert(user) } else { members.remove(&user) };
        if changed && let Some(node) = self.users.nodes.get_mut(user.as_usize()) {
            match node.groups.binary_search(&group) {
                Ok(position) if !is_in => {
                    node.groups.remove(position);
                }
                Err(position) if is_in => node.groups.insert(position, group),
                Ok(_) | Err(_) => {}
            }
            if is_in {
                node.subjects.insert(SubjectIx::group(group));
            } else {
                node.subjects = SubjectFilter::of(user, &node.groups);
            }
        }
        changed
    }
}
