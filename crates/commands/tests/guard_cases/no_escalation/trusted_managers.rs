//! The two cases in which a manager gives what they don't hold: an addition to a group whose shares trust the manager,
//! and the objects that pass to an heir. The oracles excuse no more.

use super::{exemptions::is_in, gain_oracle::AcceptedCommand};
use crate::fixture::patterns;
use charter_events::{Effect, Event, GroupId, ObjectId, Scope, Subject, UserId};
use charter_testkit::model::{Coverage, Grant, Missing};
use uuid::Uuid;

/// The keys outside `core` that fit a server.
const SERVER_KEYS: [&str; 4] =
    ["srv.server.delete", "srv.server.manage", "srv.server.read", "srv.server.start"];

impl AcceptedCommand<'_> {
    /// Returns the allows that a user may gain by this command, whatever the caller holds.
    pub(super) fn allows_given_on_trust(&self, user: UserId) -> Vec<Grant> {
        let mut allows = Vec::new();
        for event in self.events {
            match event {
                Event::GroupMemberAdded(e) if e.user == user && self.caller.user() != Some(user) => {
                    let grants = self.before.grants.iter().filter(|it| it.subject == Subject::Group(e.group));
                    allows.extend(grants.filter(|it| {
                        it.effect == Effect::Allow && self.trusts_caller(it.id.as_uuid(), it.scope, e.group)
                    }));
                }
                Event::ObjectTransferred(e) if e.owner == user && self.may_name_heir(e.object) => {
                    let grants = self.after.grants.iter().filter(|it| it.scope == Scope::Object(e.object));
                    allows.extend(grants.filter(|it| self.before.grants.iter().all(|old| old.id != it.id)));
                }
                _ => {}
            }
        }
        allows.into_iter().map(|grant| Grant { subject: Subject::User(user), ..grant.clone() }).collect()
    }

    /// Whether a group's grant or eligibility on a scope trusts the caller to add other users.
    pub(super) fn trusts_caller(&self, id: Uuid, scope: Scope, group: GroupId) -> bool {
        let Some(caller) = self.caller.user().filter(|caller| !self.is_bound_through_group(*caller)) else {
            return false;
        };
        match self.before.group_homes.get(&group) {
            Some(home) => {
                scope != Scope::Object(*home)
                    && !self.origins.given_from_above.contains(&id)
                    && self.holds_on_home(&["core.grant.manage", "core.group.manage"], *home)
            }
            None => {
                scope != Scope::Global
                    && self.origins.directories.get(&group) == Some(&caller)
                    && self.caller_has_permanently("core.user.recover")
            }
        }
    }

    /// An application's ceiling on a group that is not its own does not count.
    pub(super) fn is_bound_through_group(&self, user: UserId) -> bool {
        self.before.ceilings.iter().any(|ceiling| {
            let mut groups = ceiling.binds.iter().flatten().filter(|group| is_in(self.before, **group, user));
            groups.any(|group| ceiling.integration.is_none() || self.before.group_homes.contains_key(group))
        })
    }

    /// Whether the caller manages a home that an object inherits from, and holds there what the object is good for.
    fn may_name_heir(&self, object: ObjectId) -> bool {
        let world = self.before;
        let mut contents =
            world.objects.iter().filter(|it| world.is_at_or_above(Scope::Object(object), Some(it.id)));
        let has_server = contents.any(|it| it.object_type.as_str() == "server");
        let mut needed = vec!["core.grant.manage", "core.object.transfer"];
        needed.extend(SERVER_KEYS.iter().filter(|_| has_server));
        let reached_from = world.scopes_above(Scope::Object(object).into());
        let mut homes = reached_from.iter().filter_map(|(scope, _)| scope.object());
        homes.any(|home| self.origins.homes.contains(&home) && self.holds_on_home(&needed, home))
    }

    fn holds_on_home(&self, keys: &[&str], home: ObjectId) -> bool {
        let needed = patterns(keys);
        let in_token =
            |key| self.caller.token_permissions().is_none_or(|all| all.iter().any(|it| it.covers(key)));
        let coverage = Coverage::whole(Scope::Object(home));
        needed.iter().all(in_token)
            && self.caller.user().is_some_and(|caller| {
                self.before_for_content().missing_until(caller, &needed, coverage, None, self.now)
                    == Missing::Nothing
            })
    }
}
