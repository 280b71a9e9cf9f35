//! Worlds with customers, and the commands in which a user borrows some of the application's power.
#![expect(clippy::unwrap_used, reason = "a mistake in the search's own data should stop it at once")]

use super::turns::service;
use crate::{
    commands::{issue, new_role, until},
    fixture::{SOON, key, on_folder, user},
    goals::{changes, named},
    homes::MANAGER,
    random_commands::{CommandGenerator, MODULE},
};
use charter_commands::{
    goals::{
        AccessGoal, CeilingGoal, CustomerGoal, CustomerMember, FirstAdministrator, Goal, Leaver, Membership,
        ObjectGoal, ObjectName, RoleGoal, RoleName, SubjectName,
    },
    *,
};
use charter_events::{IntegrationCounts, ObjectId, RoleScope, Scope, UserId};
use charter_policy::Caller;
use charter_testkit::{at, history::parsed, ids};

pub(super) const CHECKED: &str = "srv.server.start";

impl CommandGenerator {
    /// Creates two customers with members, some of whom pass the check there, permanently or for a time. In some
    /// worlds, the quota of grants is then full.
    pub(super) fn add_customers(&mut self) {
        let boss = [&MANAGER[..], &["srv.*", "core.grant.manage", "core.folder.create"]].concat();
        self.world.ok(MODULE, new_role("boss", RoleScope::Object, &boss));
        self.world.ok(MODULE, issue("u0", &["core.folder.create"], on_folder("f1")));
        for (name, administrator) in [("acme", "u0"), ("zenith", "u1")] {
            let first =
                FirstAdministrator { user: user(administrator), role: RoleName::Slug("boss".to_owned()) };
            let customer = self.customer_goal(name, ids::folder("f1"), first);
            let home = ObjectId::new(self.world.ok(MODULE, changes([customer])).created.unwrap());
            for who in ["u0", "u1"].into_iter().filter(|who| *who != administrator) {
                let member = CustomerMember { home: self.name_of(home), user: user(who) };
                let grant = issue(who, &[CHECKED], Scope::Object(home));
                self.world.ok(MODULE, changes([Goal::CustomerMember(member)]));
                self.world.ok(MODULE, if self.rng.percent(50) { until(grant, SOON) } else { grant });
            }
        }
        if self.rng.percent(30) {
            let integration = self.world.policy.integration_of_service(service()).unwrap();
            let quota = IntegrationCounts { grants: integration.usage.grants, ..integration.quota };
            self.world.ok(
                "root",
                ChangeIntegration {
                    name: parsed(MODULE),
                    max_age_seconds: None,
                    acts_for: None,
                    quota: Some(quota),
                },
            );
        }
    }

    fn customer_goal(&mut self, name: &str, parent: ObjectId, first: FirstAdministrator) -> Goal {
        Goal::Customer(CustomerGoal {
            home: named(&format!("folder:{name}")),
            name: None,
            parent: Some(self.name_of(parent)),
            first_administrator: Some(first),
            keeps_administrator: self.rng.percent(50).then_some(true),
        })
    }

    pub(super) fn customer_turn(&mut self) -> (Caller, Command) {
        let itself = Caller::of(service());
        let acting = itself.acting_for(self.user_beside_integration()).unwrap();
        let item = self.customer_item();
        match self.rng.below(12) {
            0 | 10 | 11 => (itself, changes([item]).into()),
            1 | 2 => {
                (itself, RepairDifferences { since: self.world.policy.version(), items: vec![item] }.into())
            }
            3..=5 => (acting, changes([item]).into()),
            _ => {
                let object = if self.rng.percent(70) { self.any_customer() } else { self.object_inside() };
                let guarded = ApplyGuardedChanges {
                    permission: key(CHECKED),
                    object: self.name_of(object),
                    items: vec![item],
                };
                (acting, guarded.into())
            }
        }
    }

    fn any_customer(&mut self) -> ObjectId {
        let policy = &self.world.policy;
        let customers: Vec<_> =
            policy.homes().filter(|home| policy.members_of_customer(*home).is_some()).collect();
        self.rng.any(&customers).unwrap_or(ObjectId::UNKNOWN)
    }

    fn access_item(&mut self, user: UserId, object: ObjectId) -> Goal {
        let roles: Vec<_> = self.world.policy.roles_of_integration(service()).collect();
        let role = self.rng.any(&roles).map(RoleName::Id);
        let expires_at = self.rng.percent(30).then(|| at(SOON));
        Goal::Access(AccessGoal {
            subject: SubjectName::User(user),
            object: self.name_of(object),
            role,
            expires_at,
        })
    }

    fn customer_item(&mut self) -> Goal {
        let home = self.any_customer();
        let user = self.user_beside_integration();
        let member = CustomerMember { home: self.name_of(home), user };
        let team = format!("{home}/team");
        let inside: Vec<ObjectId> = self.world.policy.subtree(home).chain([home]).collect();
        let object = *self.rng.pick(&inside);
        let members = format!("{home}/members");
        match self.rng.below(56) {
            40..=42 => Goal::NoMember(Membership { group: members, user }),
            43 | 44 => Goal::Group { slug: parsed(&members), name: None, members: Some(vec![user]) },
            45 | 46 => Goal::Leaver(Leaver { home: member.home, user, heir: self.user_beside_integration() }),
            47..=49 => {
                let other = self.any_customer();
                let parent = Some(Some(self.name_of(other)));
                Goal::Object(ObjectGoal {
                    object: self.name_of(object),
                    parent,
                    ..crate::goals::object("server:any")
                })
            }
            50..=53 => self.access_item(user, object),
            54 | 55 => Goal::Ceiling(CeilingGoal {
                scope: Some(self.name_of(object)),
                slug: parsed("archived"),
                permissions: Some(vec![key(CHECKED)]),
                binds: Some(vec![ids::group("g0").to_string()]),
                excepts: Vec::new(),
            }),
            0..=2 => {
                let name = if self.rng.percent(70) { self.name() } else { "inner".to_owned() };
                let parent = self.object_inside();
                self.customer_goal(
                    &name,
                    parent,
                    FirstAdministrator { user, role: RoleName::Slug("boss".to_owned()) },
                )
            }
            3 => Goal::NoCustomer(member.home),
            4..=9 => Goal::CustomerMember(member),
            10..=13 => Goal::NoCustomerMember {
                member,
                heir: self.rng.percent(70).then(|| self.user_beside_integration()),
            },
            14 | 15 => Goal::Group { slug: parsed(&team), name: None, members: None },
            16..=18 => Goal::Member(Membership { group: team, user }),
            19 | 20 => Goal::Role(RoleGoal {
                slug: parsed(&team),
                name: None,
                permissions: self.items(),
                revision: None,
            }),
            21..=24 => Goal::Object(ObjectGoal {
                object: ObjectName { object_type: parsed("server"), key: parsed(&self.name()) },
                name: None,
                parent: Some(Some(self.name_of(home))),
                owner: self.rng.percent(60).then_some(user),
                inherits: Some(self.rng.percent(70)),
                is_home: false,
            }),
            _ => {
                let goal = self.goals().items.pop().unwrap();
                self.bend_goal(goal, user, object)
            }
        }
    }
}
