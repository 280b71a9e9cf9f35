//! Lists what a container holds although no item of a finished statement stood for it.

use super::{Comparison, Thing, ThingKey};
use charter_events::{CeilingSet, Effect, GroupId, ObjectId, ObjectType, Scope, Subject, UserId};
use charter_policy::{GrantView, UserStatus};

/// A kind of thing besides objects, of which a statement can have all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    User,
    Group,
    Member,
    Role,
    Grant,
    Ceiling,
    Customer,
}

/// Of which things a statement has all that a container should hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Completeness {
    pub container: ObjectId,
    /// The stored names of object types.
    pub types: Vec<ObjectType>,
    pub kinds: Vec<Kind>,
    /// The type of the containers that are compared separately. What they hold is no part of the application's folder.
    pub split_by: Option<ObjectType>,
    /// Whether the denies of users who await deletion count. A repair that spares open transactions may delete a user
    /// in its first round, and remove that user's deny only in its second round.
    pub has_denies_of_deleted_users: bool,
}

impl Completeness {
    fn has(&self, kind: Kind) -> bool {
        self.kinds.contains(&kind)
    }
}

/// The place of a thing in the order of removals.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SurplusPosition {
    pub rank: u32,
    pub key: ThingKey,
}

impl Comparison<'_> {
    /// Returns the surplus after a position, in the order in which it can be removed. `stated` is sorted. The
    /// caller leaves alone each thing that [holds anything new](Self::holds_anything_new).
    pub fn surplus(
        &self,
        complete: &Completeness,
        stated: &[ThingKey],
        after: Option<SurplusPosition>,
    ) -> impl Iterator<Item = (SurplusPosition, Thing)> {
        let policy = self.names.policy;
        let is_stated = |key: &ThingKey| stated.binary_search(key).is_ok();
        let place = |thing: Thing| {
            let key = thing.key(policy).filter(|key| !is_stated(key))?;
            Some((SurplusPosition { rank: self.rank(thing), key }, thing))
        };
        let mut unstated: Vec<_> = self.things_in(complete).into_iter().filter_map(place).collect();
        unstated.retain(|(position, _)| after.is_none_or(|last| *position > last));
        unstated.sort_unstable_by_key(|(position, _)| *position);
        // A customer goes with all that it holds, so a customer that holds a stated object must stay.
        let holds_stated = move |thing: Thing| {
            let Thing::Object(home) = thing else { return false };
            let inside = policy.members_of_customer(home).into_iter().flat_map(|_| policy.subtree(home));
            inside
                .filter_map(|object| Thing::Object(object).key(policy))
                .any(|key| stated.binary_search(&key).is_ok())
        };
        unstated.into_iter().filter(move |(_, thing)| !holds_stated(*thing))
    }

    /// Access ends first, then what restricts access, and then the things themselves. A folder follows its content, and
    /// a user follows their objects.
    fn rank(&self, thing: Thing) -> u32 {
        let policy = self.names.policy;
        match thing {
            Thing::Grant(id) if policy.grant(id).is_some_and(|grant| grant.effect == Effect::Allow) => 0,
            Thing::Membership { .. } => 1,
            Thing::Grant(_) => 2,
            Thing::Ceiling(_) => 3,
            Thing::Role(_) | Thing::Group(_) => 4,
            Thing::Object(id) => (u32::MAX - 1).saturating_sub(policy.depth(id) as u32),
            Thing::User(_) => u32::MAX,
        }
    }

    fn things_in(&self, complete: &Completeness) -> Vec<Thing> {
        let policy = self.names.policy;
        let mut things = Vec::new();
        let mut groups: Vec<GroupId> = Vec::new();
        let mut roles = Vec::new();
        let is_folder = complete.container == self.application.folder;
        let objects = match complete.split_by.as_ref().filter(|_| is_folder) {
            Some(split_by) => {
                let rest = self.rest(split_by);
                let parts = rest.parts.into_iter().filter(|part| self.is_compared_object(*part, complete));
                things.extend(parts.map(Thing::Object));
                rest.objects
            }
            None => std::iter::once(complete.container).chain(policy.subtree(complete.container)).collect(),
        };
        for object in objects {
            self.add_things_on(object, complete, &mut things);
            if policy.is_home(object) {
                groups.extend(policy.groups_of_home(object));
                roles.extend(policy.roles_of_home(object));
            }
        }
        if is_folder {
            let service = self.application.service;
            groups.extend(policy.groups_of_integration(service));
            roles.extend(policy.roles_of_integration(service));
            let users = complete.has(Kind::User).then(|| policy.users_of_integration(service));
            things
                .extend(users.into_iter().flatten().filter(|user| !self.is_deleted(*user)).map(Thing::User));
        }
        things.extend(roles.into_iter().filter(|_| complete.has(Kind::Role)).map(Thing::Role));
        for group in groups {
            if complete.has(Kind::Member) {
                let members = policy.members(group).filter(|user| !self.is_deleted(*user));
                things.extend(members.map(|user| Thing::Membership { group, user }));
            }
            if complete.has(Kind::Group) && !self.is_members_of_customer(group) {
                things.push(Thing::Group(group));
            }
        }
        things
    }

    fn is_compared_object(&self, object: ObjectId, complete: &Completeness) -> bool {
        let policy = self.names.policy;
        policy.type_of_object(object).is_some_and(|name| complete.types.contains(name))
            || (complete.has(Kind::Customer) && policy.members_of_customer(object).is_some())
    }

    fn add_things_on(&self, object: ObjectId, complete: &Completeness, things: &mut Vec<Thing>) {
        let policy = self.names.policy;
        let scope = Scope::Object(object);
        let members = policy.members_of_customer(object);
        if object != complete.container && self.is_compared_object(object, complete) {
            things.push(Thing::Object(object));
        }
        if complete.has(Kind::Grant) {
            things.extend(
                policy
                    .grants_at(scope)
                    .filter(|it| self.is_statable(it, complete))
                    .map(|it| Thing::Grant(it.id)),
            );
        }
        if complete.has(Kind::Ceiling) {
            // The ceiling that makes a home a customer goes only with the customer.
            let makes_customer = |ceiling: &CeilingSet| {
                let shuts_out = ceiling.permissions.is_none() && ceiling.binds.is_none();
                shuts_out && members.is_some_and(|group| ceiling.excepts.contains(&group))
            };
            let own = policy.ceilings_at(scope).filter(|it| it.integration == Some(self.application.service));
            things.extend(own.filter(|it| !makes_customer(it)).map(|it| Thing::Ceiling(it.ceiling)));
        }
    }

    fn is_members_of_customer(&self, group: GroupId) -> bool {
        let policy = self.names.policy;
        policy.home_of_group(group).and_then(|home| policy.members_of_customer(home)) == Some(group)
    }

    /// An owner's grant follows the object, an escalation ends by itself, and a grant that has ended gives nothing.
    fn is_statable(&self, grant: &GrantView<'_>, complete: &Completeness) -> bool {
        let is_of_deleted_user = matches!(grant.subject, Subject::User(user) if self.is_deleted(user));
        !grant.is_owner_grant
            && !grant.has_ended(self.names.now)
            && !self.names.policy.is_escalation_grant(grant.id)
            && (!is_of_deleted_user || (grant.effect == Effect::Deny && complete.has_denies_of_deleted_users))
    }

    /// A user who awaits deletion has no access, and keeps their grants and groups until they are erased.
    fn is_deleted(&self, user: UserId) -> bool {
        let status = self.names.policy.user(user).map(|account| account.status);
        matches!(status, None | Some(UserStatus::AwaitingDeletion | UserStatus::Erased))
    }
}
