//! An oracle for homes, by the naive model. It also tells the other oracles where a manager has to hold what they give.

use super::{
    exemptions::{allows_on, items_of},
    gain_oracle::AcceptedCommand,
};
use crate::fixture::{key, patterns};
use charter_events::{Content, Event, GroupId, ObjectId, Scope, Subject};
use charter_testkit::model::{Coverage, KeySet, Missing, Target};

/// A change of a home's group or role.
struct Management {
    home: ObjectId,
    permission: &'static str,
}

impl AcceptedCommand<'_> {
    pub(super) fn home_violation(&self) -> Option<String> {
        self.use_outside_home()
            .or_else(|| self.change_without_permission())
            .or_else(|| self.deny_by_weaker_user())
            .or_else(|| self.events.iter().find_map(|event| self.removal_by_weaker_user(event)))
    }

    pub(super) fn use_outside_home(&self) -> Option<String> {
        let world = self.after;
        let is_outside = |home: Option<&ObjectId>, scope: Scope| {
            home.is_some_and(|home| !world.is_at_or_above(Scope::Object(*home), scope.object()))
        };
        let is_group_outside = |group: &GroupId, scope| is_outside(world.group_homes.get(group), scope);
        let is_grant_outside = |subject, content: &Content, scope| {
            matches!(subject, Subject::Group(group) if is_group_outside(&group, scope))
                || matches!(content, Content::Role(role) if is_outside(world.role_homes.get(role), scope))
        };
        let is_in_force = |end: Option<_>| end.is_none_or(|end| self.now < end);
        let grants = world.grants.iter().filter(|it| is_in_force(it.expires_at));
        let mut grants = grants.filter(|it| is_grant_outside(it.subject, &it.content, it.scope));
        let ceiling = world.ceilings.iter().find(|it| {
            it.binds.iter().flatten().chain(&it.excepts).any(|group| is_group_outside(group, it.scope))
        });
        let eligibility = self.events.iter().find(|event| {
            let Event::EligibilityGiven(e) = event else { return false };
            let given = &e.eligibility;
            is_grant_outside(given.subject, &Content::Role(given.role), given.scope)
                || given.rules.approvers.is_some_and(|group| is_group_outside(&group, given.scope))
        });
        let grant = grants.next();
        (grant.is_some() || ceiling.is_some() || eligibility.is_some())
            .then(|| format!("outside a home: {grant:?} {ceiling:?} {eligibility:?}"))
    }

    fn change_without_permission(&self) -> Option<String> {
        let caller = self.caller.user()?;
        let is_consequence = |event: &&Event| match event {
            Event::GroupMemberRemoved(e) => {
                e.user == caller
                    || !self.customers_admitting(e.user).is_empty()
                    || self.after.groups.iter().all(|it| it.id != e.group)
                    || self.is_clean_up_in_inner_home(e.group, e.user, caller)
            }
            _ => self.before.keys != self.after.keys,
        };
        let mut changes =
            self.events.iter().filter(|it| !is_consequence(it)).filter_map(|it| self.management(it));
        let lacks = |it: &Management| {
            !self.before.check(caller, &key(it.permission), Scope::Object(it.home), self.now).allowed
        };
        changes.find(lacks).map(|it| format!("{caller} lacks {} on the home {}", it.permission, it.home))
    }

    /// Removing another user from a customer's members ends all of their access there, so the caller must hold it.
    fn removal_by_weaker_user(&self, event: &Event) -> Option<String> {
        let Event::GroupMemberRemoved(e) = event else { return None };
        if self.is_clean_up_in_inner_home(e.group, e.user, self.caller.user()?) {
            return None;
        }
        let caller = self
            .caller
            .user()
            .filter(|caller| *caller != e.user && self.customers_admitting(e.user).is_empty())?;
        let home = Scope::Object(*self.before.group_homes.get(&e.group)?);
        let mut on_home = self.before.ceilings.iter().filter(|it| it.scope == home);
        on_home.find(|it| it.permissions.is_none() && it.binds.is_none() && it.excepts.contains(&e.group))?;
        let manage = patterns(&["core.grant.manage"]);
        let admits = self.before.missing_until(caller, &manage, Coverage::whole(home), None, self.now)
            == Missing::Nothing;
        let world = self.before_for_content();
        let mut allows =
            allows_on(self.after, e.user, home).filter(|it| it.expires_at.is_none_or(|end| self.now < end));
        let holds_allows = allows.all(|it| {
            let coverage = Coverage { scope: home, affects: it.affects, child_types: it.child_types };
            world.missing(caller, &items_of(&world, &it.content), coverage, self.now).is_empty()
        });
        (!admits || !holds_allows)
            .then(|| format!("{caller} removes the stronger {} from a customer", e.user))
    }

    fn management(&self, event: &Event) -> Option<Management> {
        let of_group =
            |id, permission| Some(Management { home: *self.after.group_homes.get(&id)?, permission });
        let of_role =
            |id, permission| Some(Management { home: *self.after.role_homes.get(&id)?, permission });
        match event {
            Event::GroupCreated(e) => of_group(e.group, "core.group.create"),
            Event::GroupRenamed(e) => of_group(e.group, "core.group.edit"),
            Event::GroupMemberAdded(e) => of_group(e.group, "core.group.manage"),
            Event::GroupMemberRemoved(e) => of_group(e.group, "core.group.manage"),
            Event::GroupDeleted(e) => of_group(e.group, "core.group.delete"),
            Event::RoleCreated(e) => of_role(e.role, "core.role.create"),
            Event::RoleRenamed(e) => of_role(e.role, "core.role.edit"),
            Event::RolePermissionsChanged(e) => of_role(e.role, "core.role.edit"),
            Event::RoleDeleted(e) => of_role(e.role, "core.role.delete"),
            _ => None,
        }
    }

    /// Returns the homes whose groups or roles the command changes.
    pub(super) fn managed_homes(&self) -> impl Iterator<Item = ObjectId> {
        self.events.iter().filter_map(|event| Some(self.management(event)?.home))
    }

    /// Returns the keys that the actor holds over the whole of a managed home in which a target lies.
    pub(super) fn held_as_manager(&self, held: impl Fn(Target) -> KeySet, target: Target) -> KeySet {
        let (Target::At(object) | Target::Below { folder: object, .. }) = target else { return 0 };
        let held_on_whole = |folder| {
            let below = [1, 2].map(|levels| {
                [true, false].map(|is_container| Target::Below { folder, levels, is_container })
            });
            below.into_iter().flatten().fold(held(Target::At(folder)), |keys, target| keys & held(target))
        };
        let around =
            self.managed_homes().filter(|home| self.after.is_at_or_above(Scope::Object(*home), Some(object)));
        around.map(held_on_whole).fold(0, |all, keys| all | keys)
    }
}
