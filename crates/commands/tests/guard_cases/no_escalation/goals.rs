//! Generates requests that state goals.

use crate::random_commands::CommandGenerator;
use charter_commands::{
    ApplyChanges, ApplyGuardedChanges, Command, RepairDifferences, ScheduleDeletion,
    goals::{
        AccessGoal, ContentName, Goal, GrantGoal, Membership, ObjectGoal, ObjectName, OtherTimes,
        OwnedObjects, RoleGoal, SubjectName, UserRemoval,
    },
};
use charter_events::{Content, ObjectId, Reach, Scope, Subject, UserId};
use charter_policy::ContentView;
use charter_testkit::history::parsed;
use std::collections::BTreeSet;

impl CommandGenerator {
    /// Generates one goal that may change access, sometimes after one that can't. The oracles compare the states
    /// before and after a command, and can't follow access that one item gives and the next passes on.
    pub(super) fn goals(&mut self) -> ApplyChanges {
        let mut items = Vec::new();
        if self.rng.percent(20) {
            items.push(Goal::Group { slug: parsed(&self.name()), name: None, members: None });
        }
        let membership = Membership { group: self.any_group().to_string(), user: self.person() };
        let object = self.object();
        items.push(match self.rng.below(15) {
            0..=2 => Goal::Object(self.new_object_goal()),
            3 | 4 => Goal::Object(self.changed_object_goal(object)),
            5 => Goal::Grant(self.grant_goal()),
            6 => Goal::NoGrant(self.grant_goal()),
            7 => Goal::Member(membership),
            8 => Goal::NoMember(membership),
            9 => Goal::NoObject(self.name_of(object)),
            10 | 11 => Goal::Access(self.access_goal(object)),
            12 => self.members_goal(&membership),
            13 => Goal::Role(self.role_goal()),
            _ => Goal::NoUser(self.removal_of(membership.user)),
        });
        ApplyChanges { items }
    }

    /// Generates the same goals for one of the three commands that take goals.
    pub(super) fn changes_command(&mut self, name: &str) -> Option<Command> {
        let items = self.goals().items;
        Some(match name {
            "changes.apply" => ApplyChanges { items }.into(),
            "changes.repair" => RepairDifferences { since: self.world.policy.version(), items }.into(),
            "changes.apply_guarded" => {
                let object = self.object();
                ApplyGuardedChanges {
                    permission: parsed("srv.server.read"),
                    object: self.name_of(object),
                    items,
                }
                .into()
            }
            _ => return None,
        })
    }

    /// States a new role, or other permissions for an existing role.
    fn role_goal(&mut self) -> RoleGoal {
        let existing: Vec<_> = self.world.policy.roles().map(|role| role.slug.to_string()).collect();
        let slug = if self.rng.percent(60) { self.rng.pick(&existing).clone() } else { self.name() };
        RoleGoal { slug: parsed(&slug), name: None, permissions: self.items(), revision: None }
    }

    fn access_goal(&mut self, object: ObjectId) -> AccessGoal {
        let grant = self.grant_goal();
        let role = match grant.content {
            ContentName::Role(role) => Some(role),
            ContentName::Keys(_) => None,
        };
        let object = grant.scope.unwrap_or_else(|| self.name_of(object));
        AccessGoal { subject: grant.subject, object, role, expires_at: grant.expires_at }
    }

    /// States a group's members, with the user joining or leaving. A caller who does both at once could use what the
    /// first step gives them.
    pub(super) fn members_goal(&self, membership: &Membership) -> Goal {
        let policy = &self.world.policy;
        let group = membership.group.parse().ok().and_then(|id| policy.group(id));
        let mut members: BTreeSet<UserId> = group.iter().flat_map(|group| policy.members(group.id)).collect();
        if !members.remove(&membership.user) {
            members.insert(membership.user);
        }
        let slug = group.map_or(parsed("new"), |group| group.slug.clone());
        Goal::Group { slug: parsed(slug.as_str()), name: None, members: Some(members.into_iter().collect()) }
    }

    pub(super) fn removal_of(&mut self, user: UserId) -> UserRemoval {
        let objects = [None, Some(OwnedObjects::Delete), Some(OwnedObjects::TransferTo(self.person()))];
        let deletion = ScheduleDeletion { user, erase_at: self.world.now.plus_seconds(30 * 86_400) };
        let objects = *self.rng.pick(&objects);
        let erase = self.rng.percent(50);
        UserRemoval { deletion, objects, erase, offboard: self.rng.percent(30) }
    }

    pub(super) fn name_of(&self, object: ObjectId) -> ObjectName {
        let object_type =
            self.world.policy.object(object).map_or(parsed("folder"), |it| it.object_type.clone());
        ObjectName { object_type, key: parsed(&object.to_string()) }
    }

    fn new_object_goal(&mut self) -> ObjectGoal {
        let new = self.new_object();
        ObjectGoal {
            object: ObjectName { object_type: new.object_type, key: parsed(&self.name()) },
            is_home: false,
            name: None,
            parent: Some(new.parent.map(|folder| self.name_of(folder))),
            owner: self.rng.percent(70).then(|| self.person()),
            inherits: Some(self.rng.percent(70)),
        }
    }

    fn changed_object_goal(&mut self, object: ObjectId) -> ObjectGoal {
        let mut goal = ObjectGoal {
            object: self.name_of(object),
            is_home: false,
            name: None,
            parent: None,
            owner: None,
            inherits: None,
        };
        match self.rng.below(3) {
            0 => goal.parent = Some(self.folder().map(|folder| self.name_of(folder))),
            1 => goal.owner = Some(self.person()),
            _ => goal.inherits = Some(self.rng.percent(50)),
        }
        goal
    }

    /// Returns a random grant, or an existing one with other times.
    fn grant_goal(&mut self) -> GrantGoal {
        let mut grant = self.grant();
        let existing = self.existing_grant().grant;
        if let Some(known) = self.world.policy.grant(existing).filter(|_| self.rng.percent(60)) {
            grant.subject = known.subject;
            grant.scope = known.scope;
            grant.effect = known.effect;
            grant.affects = known.reach.affects;
            grant.child_types = known.reach.child_types;
            grant.content = match known.content {
                ContentView::Role(role) => Content::Role(role),
                ContentView::Keys(keys) => Content::Keys(keys.iter().map(|key| (*key).clone()).collect()),
            };
        }
        GrantGoal {
            subject: match grant.subject {
                Subject::User(user) => SubjectName::User(user),
                Subject::Group(group) => SubjectName::Group(group.to_string()),
            },
            content: grant.content.into(),
            scope: match grant.scope {
                Scope::Global => None,
                Scope::Object(object) => Some(self.name_of(object)),
            },
            effect: grant.effect,
            reach: Reach { affects: grant.affects, child_types: grant.child_types },
            not_before: grant.not_before,
            expires_at: grant.expires_at,
            other_times: OtherTimes::default(),
            spares_other_shares: false,
        }
    }
}
