//! An oracle for the members of customers, by the naive model: a user who joins has no access from before, and no user
//! is denied by a caller who could not remove them.

use super::{
    exemptions::{allows_on, is_in, items_of},
    gain_oracle::AcceptedCommand,
};
use charter_events::{CeilingSet, Effect, Event, GroupId, ObjectId, Scope, Subject, UserId};
use charter_testkit::model::{Coverage, World};

/// Returns the ceilings that make a home a customer, each with that home.
fn customers(world: &World) -> impl Iterator<Item = (ObjectId, &CeilingSet)> {
    world.ceilings.iter().filter_map(|ceiling| {
        let home =
            ceiling.scope.object().filter(|_| ceiling.permissions.is_none() && ceiling.binds.is_none())?;
        ceiling
            .excepts
            .iter()
            .any(|group| world.group_homes.get(group) == Some(&home))
            .then_some((home, ceiling))
    })
}

impl AcceptedCommand<'_> {
    /// Returns the customers that were closed to a user, and to whose members the command adds the user.
    pub(super) fn customers_admitting(&self, user: UserId) -> Vec<ObjectId> {
        let admits = |ceiling: &CeilingSet| {
            let is_excepted = |world| ceiling.excepts.iter().any(|group| is_in(world, *group, user));
            !is_excepted(self.before) && is_excepted(self.after)
        };
        customers(self.before).filter(|(_, ceiling)| admits(ceiling)).map(|(home, _)| home).collect()
    }

    /// Whether a group's home lies inside another customer that the user is shut out of afterwards, and whose members
    /// the caller manages. The clean-up after the user's removal from that customer also ends their groups in the inner
    /// home.
    pub(super) fn is_clean_up_in_inner_home(&self, group: GroupId, user: UserId, caller: UserId) -> bool {
        let Some(&inner) = self.after.group_homes.get(&group) else { return false };
        customers(self.after).any(|(outer, ceiling)| {
            outer != inner
                && self.after.is_at_or_above(Scope::Object(outer), Some(inner))
                && !ceiling.excepts.iter().any(|group| is_in(self.after, *group, user))
                && self
                    .before
                    .check(caller, &crate::fixture::key("core.group.manage"), Scope::Object(outer), self.now)
                    .allowed
        })
    }

    /// No ceiling has shut out an administrator, so they lose nothing by joining.
    pub(super) fn access_from_before(&self) -> Option<String> {
        let users = self.before.users.iter().map(|user| user.id);
        let mut ordinary_users = users.filter(|user| !self.before.is_above_ceilings(*user, self.now));
        ordinary_users.find_map(|user| {
            let home =
                self.customers_admitting(user).into_iter().find(|home| self.keeps_access_in(*home, user))?;
            Some(format!("{user} joins the customer {home} with access from before"))
        })
    }

    fn keeps_access_in(&self, home: ObjectId, user: UserId) -> bool {
        let is_inside = |object: Option<ObjectId>| self.before.is_at_or_above(Scope::Object(home), object);
        let allows = self
            .before
            .grants
            .iter()
            .filter(|it| it.subject == Subject::User(user) && it.effect == Effect::Allow);
        let mut allows = allows
            .filter(|it| is_inside(it.scope.object()) && it.expires_at.is_none_or(|end| self.now < end));
        let is_bound = |group| {
            self.before.ceilings.iter().any(|it| it.binds.iter().flatten().any(|bound| *bound == group))
        };
        let was_left = |group| {
            self.events
                .iter()
                .any(|it| matches!(it, Event::GroupMemberRemoved(e) if (e.group, e.user) == (group, user)))
        };
        let mut groups = self
            .before
            .group_homes
            .iter()
            .filter(|(_, home)| is_inside(Some(**home)))
            .map(|(group, _)| *group);
        allows.any(|allow| self.after.grants.iter().any(|it| it.id == allow.id))
            || groups.any(|group| is_in(self.before, group, user) && !is_bound(group) && !was_left(group))
    }

    pub(super) fn deny_by_weaker_user(&self) -> Option<String> {
        let caller = self.caller.user()?;
        let world = self.before_for_content();
        self.events.iter().find_map(|event| {
            let Event::GrantIssued(deny) = event else { return None };
            let Subject::User(user) = deny.subject else { return None };
            let is_on_customer = customers(self.before).any(|(home, _)| deny.scope == Scope::Object(home));
            let allows = allows_on(self.after, user, deny.scope);
            let mut allows = allows.filter(|it| it.expires_at.is_none_or(|end| self.now < end));
            let is_stronger = allows.any(|it| {
                let coverage = Coverage { scope: it.scope, affects: it.affects, child_types: it.child_types };
                !world.missing(caller, &items_of(&world, &it.content), coverage, self.now).is_empty()
            });
            (deny.effect == Effect::Deny && user != caller && is_on_customer && is_stronger)
                .then(|| format!("{caller} denies the stronger {user} on a customer's home"))
        })
    }
}
