//! The things that a container holds, and whether each has changed since a statement began.

use super::Comparison;
use crate::{
    ScheduleDeletion,
    goals::{
        CeilingGoal, ContentName, CustomerMember, Goal, GrantGoal, Membership, ObjectName, OtherTimes,
        SubjectName, UserRemoval,
    },
};
use charter_events::{
    CeilingId, CeilingSet, GrantId, GroupId, ObjectId, QualifiedSlug, RoleId, Scope, Subject, Timestamp,
    UserId,
};
use charter_policy::{ContentView, GrantView, Policy, Position, RecentChange};

/// Something that exists, and that an item can stand for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Thing {
    Grant(GrantId),
    Membership {
        group: GroupId,
        user: UserId,
    },
    Ceiling(CeilingId),
    Role(RoleId),
    Group(GroupId),
    /// An object. A customer's home stands for the whole customer.
    Object(ObjectId),
    User(UserId),
}

/// A number that stands for a thing on every server of an installation, and is never used for another thing. Things
/// that were created one after the other have close numbers, so a sorted list of them is short to write down.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ThingKey(pub u128);

impl Thing {
    /// Returns the goal that removes the thing, with ids for names. A user is erased at `erase_at`. Returns `None` if
    /// the thing does not exist.
    pub fn removal(self, policy: &Policy, erase_at: Timestamp) -> Option<Goal> {
        let by_id = |object: ObjectId| {
            Some(ObjectName {
                object_type: policy.type_of_object(object)?.clone(),
                key: object.to_string().parse().ok()?,
            })
        };
        Some(match self {
            Self::Grant(id) => {
                let grant = policy.grant(id)?;
                Goal::NoGrant(goal_of(&grant, by_id(grant.scope.object()?)?))
            }
            Self::Membership { group, user } => match self.customer_of_member(policy) {
                Some(home) => {
                    Goal::NoCustomerMember { member: CustomerMember { home: by_id(home)?, user }, heir: None }
                }
                None => Goal::NoMember(Membership { group: group.to_string(), user }),
            },
            Self::Ceiling(id) => {
                let CeilingSet { scope, slug, .. } = policy.ceiling(id)?;
                let scope = Some(by_id(scope.object()?)?);
                Goal::NoCeiling(CeilingGoal {
                    scope,
                    slug,
                    permissions: None,
                    binds: None,
                    excepts: Vec::new(),
                })
            }
            Self::Role(id) => Goal::NoRole(id.into()),
            Self::Group(id) => {
                Goal::NoGroup(QualifiedSlug { home: None, local: policy.group(id)?.slug.clone() })
            }
            Self::Object(id) if policy.members_of_customer(id).is_some() => Goal::NoCustomer(by_id(id)?),
            Self::Object(id) => Goal::NoObject(by_id(id)?),
            Self::User(user) => Goal::NoUser(UserRemoval {
                deletion: ScheduleDeletion { user, erase_at },
                objects: None,
                erase: false,
                offboard: false,
            }),
        })
    }

    /// Returns the customer's home if the thing is a membership in a customer's group `members`.
    pub fn customer_of_member(self, policy: &Policy) -> Option<ObjectId> {
        let Self::Membership { group, .. } = self else { return None };
        policy.home_of_group(group).filter(|home| policy.members_of_customer(*home) == Some(group))
    }

    /// Returns `None` if the thing does not exist.
    pub fn key(self, policy: &Policy) -> Option<ThingKey> {
        let (kind, number): (u8, u64) = match self {
            Self::Object(id) => (0, policy.object(id)?.position.get()),
            Self::Grant(id) => (1, policy.grant(id)?.position.get()),
            Self::User(id) => (2, policy.user(id)?.position.get()),
            Self::Group(id) => (3, policy.group(id)?.position.get()),
            Self::Role(id) => (4, policy.role(id)?.position.get()),
            Self::Membership { group, user } => {
                (5, pair(policy.group(group)?.position, policy.user(user)?.position))
            }
            // A ceiling has no position, so the random half of its id stands for it.
            Self::Ceiling(id) => (6, id.as_uuid().as_u64_pair().1),
        };
        Some(ThingKey(u128::from(kind) << 64 | u128::from(number)))
    }
}

fn goal_of(grant: &GrantView<'_>, scope: ObjectName) -> GrantGoal {
    GrantGoal {
        subject: match grant.subject {
            Subject::User(user) => SubjectName::User(user),
            Subject::Group(group) => SubjectName::Group(group.to_string()),
        },
        content: match &grant.content {
            ContentView::Role(role) => ContentName::Role((*role).into()),
            ContentView::Keys(keys) => ContentName::Keys(keys.iter().copied().cloned().collect()),
        },
        scope: Some(scope),
        effect: grant.effect,
        reach: grant.reach,
        not_before: None,
        expires_at: None,
        other_times: OtherTimes::default(),
        spares_other_shares: false,
    }
}

/// Positions are indexes of 32 bits.
fn pair(first: Position, second: Position) -> u64 {
    first.get() << 32 | second.get()
}

impl Comparison<'_> {
    /// Whether removing a thing would take away something that came after the statement began.
    pub fn holds_anything_new(&self, thing: Thing) -> bool {
        let policy = self.names.policy;
        match thing {
            Thing::Grant(id) => self.is_any_new(policy.grant(id).into_iter()),
            Thing::Membership { group, user } => {
                self.recent.contains(RecentChange::Membership { group, user })
                    || thing.customer_of_member(policy).is_some_and(|home| self.has_gained_in(user, home))
            }
            Thing::Ceiling(id) => {
                policy.ceiling(id).is_some_and(|it| self.has_ceiling_changed(it.scope, it.slug.as_str()))
            }
            Thing::Role(id) => {
                policy.role(id).is_some_and(|role| role.changed_at > self.since)
                    || self.is_any_new(policy.grants_of_role(id))
            }
            Thing::Group(id) => {
                self.recent.contains(RecentChange::GroupGrew(id))
                    || self.is_any_new(policy.grants_of(Subject::Group(id)))
            }
            Thing::Object(id) => {
                std::iter::once(id).chain(policy.subtree(id)).any(|object| self.has_news_on(object))
            }
            Thing::User(user) => {
                let has_joined = |group| self.recent.contains(RecentChange::Membership { group, user });
                policy.user(user).is_some_and(|account| account.changed_at > self.since)
                    || self.is_any_new(policy.grants_of(Subject::User(user)))
                    || policy.joined_groups_of(user).any(has_joined)
            }
        }
    }

    /// Whether a user has got a grant, an object or a group in a home. Their removal from a customer would end those.
    pub(super) fn has_gained_in(&self, user: UserId, home: ObjectId) -> bool {
        let policy = self.names.policy;
        let is_inside = |scope| policy.is_within(scope, Scope::Object(home));
        let has_joined = |group| {
            is_inside(policy.scope_of_group(group))
                && self.recent.contains(RecentChange::Membership { group, user })
        };
        self.is_any_new(policy.grants_of(Subject::User(user)).filter(|grant| is_inside(grant.scope)))
            || policy.joined_groups_of(user).any(has_joined)
    }

    fn has_news_on(&self, object: ObjectId) -> bool {
        let policy = self.names.policy;
        let scope = Scope::Object(object);
        let has_news_in_home = || {
            let groups = policy.groups_of_home(object).map(Thing::Group);
            groups
                .chain(policy.roles_of_home(object).map(Thing::Role))
                .any(|thing| self.holds_anything_new(thing))
        };
        policy.object(object).is_some_and(|view| view.changed_at > self.since)
            || self.is_any_new(policy.grants_at(scope))
            || policy.ceilings_at(scope).any(|ceiling| self.has_ceiling_changed(scope, ceiling.slug.as_str()))
            || (policy.is_home(object) && has_news_in_home())
    }

    pub(super) fn is_any_new<'g>(&self, mut grants: impl Iterator<Item = GrantView<'g>>) -> bool {
        grants.any(|grant| grant.changed_at > self.since)
    }

    pub(super) fn has_ceiling_changed(&self, scope: Scope, slug: &str) -> bool {
        self.recent.contains(RecentChange::Ceiling { scope, slug })
    }

    /// Whether an object with this name was deleted. An item that names the object may mean the deleted object.
    pub(super) fn was_object_deleted(&self, name: &ObjectName) -> bool {
        let object_type = name.object_type.as_str();
        let was_deleted =
            |external_id: &str| self.recent.contains(RecentChange::ObjectGone { object_type, external_id });
        was_deleted(name.key.as_str())
            || (name.object_type.is_folder()
                && was_deleted(&self.application.stored_folder_key(name.key.as_str())))
    }

    /// Whether an existing user or group has the name of an earlier subject that was deleted.
    pub(super) fn has_replaced_another(&self, subject: Subject) -> bool {
        let policy = self.names.policy;
        let change = match subject {
            Subject::User(user) => {
                policy.user(user).and_then(|it| it.profile?.external_id).map(RecentChange::UserGone)
            }
            Subject::Group(group) => policy.group(group).map(|it| RecentChange::GroupGone(it.slug.as_str())),
        };
        change.is_some_and(|change| self.recent.contains(change))
    }
}
