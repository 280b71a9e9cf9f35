//! Customers as items, and changes that an application guards by a check of its own.
#![expect(clippy::unwrap_used, reason = "a mistake in a case's own data should stop it at once")]

use crate::{
    commands::*,
    fixture::*,
    goals::{changes, inside, named},
    homes::MANAGER,
    integration_fixture::*,
};
use charter_commands::{goals::*, *};
use charter_events::{Event, ObjectId, RoleScope, Scope, Timestamp};
use charter_testkit::{at, history::parsed, ids};

fn role(slug: &str) -> RoleName {
    RoleName::Slug(slug.to_owned())
}

fn customer(name: &str, administrator: &str) -> CustomerGoal {
    CustomerGoal {
        home: named(&format!("folder:{name}")),
        name: None,
        parent: Some(named("folder:docs")),
        first_administrator: Some(FirstAdministrator { user: user(administrator), role: role("boss") }),
        keeps_administrator: Some(true),
    }
}

fn member(who: &str) -> CustomerMember {
    CustomerMember { home: named("folder:acme"), user: user(who) }
}

fn access(who: &str, object: &str, slug: Option<&str>, expires_at: Option<Timestamp>) -> Goal {
    Goal::Access(AccessGoal {
        subject: SubjectName::User(user(who)),
        object: named(object),
        role: slug.map(role),
        expires_at,
    })
}

fn guarded(object: &str, item: Goal) -> ApplyGuardedChanges {
    ApplyGuardedChanges { permission: key(EDIT), object: named(object), items: vec![item] }
}

/// Alice administers `acme`, where Bob edits `doc:spec`, and Eve administers `zenith`. Returns the home of `acme`.
pub(crate) fn two_customers() -> (World, Scope) {
    let (mut w, _) = Docs::new();
    let boss = [&MANAGER[..], &["docs.*", "core.grant.manage"]].concat();
    w.ok("docs", new_role("boss", RoleScope::Object, &boss));
    w.ok("docs", register("eve"));
    let acme = w.ok("docs", changes([Goal::Customer(customer("acme", "alice"))])).created.unwrap();
    w.ok(
        "docs",
        changes([
            Goal::Customer(customer("zenith", "eve")),
            Goal::CustomerMember(member("bob")),
            Goal::Object(inside("folder:acme", "doc:spec")),
            Goal::Object(inside("folder:acme", "doc:sibling")),
            Goal::Object(inside("folder:zenith", "doc:secret")),
            access("bob", "doc:spec", Some("editor"), None),
        ]),
    );
    (w, Scope::Object(ObjectId::new(acme)))
}

cases! {
    fn check_lets_an_editor_admit_an_outsider_and_is_recorded() {
        let (mut w, _) = two_customers();
        let admit = || Goal::CustomerMember(member("eve"));
        w.refused_as(&through_docs("bob"), changes([admit()]), Code::NotFound);
        w.refused_as(&through_docs("bob"), guarded("doc:sibling", admit()), Code::NotFound);
        w.refused_as(&through_docs("eve"), guarded("doc:spec", admit()), Code::NotFound);
        w.refused("docs", guarded("doc:spec", admit()), Code::IntegrationBoundary);

        let events = w.ok_as(&through_docs("bob"), guarded("doc:spec", admit())).events;
        let types: Vec<_> = events.iter().map(Event::type_name).collect();
        assert_eq!(types, ["integration.acted", "integration.checked", "group.member_added"]);
    }

    fn administrator_of_the_installation_passes_no_check_by_their_wildcard() {
        let (mut w, _) = two_customers();
        w.ok("root", AddMember { group: ids::group("staff"), user: user("root") });
        w.refused_as(&through_docs("root"), guarded("doc:spec", Goal::CustomerMember(member("eve"))), Code::NotFound);
    }

    fn temporary_check_gives_only_temporary_access() {
        let (mut w, _) = two_customers();
        w.ok("docs", changes([access("bob", "doc:spec", Some("editor"), Some(at(SOON)))]));
        let bob = through_docs("bob");
        w.refused_as(&bob, guarded("doc:spec", Goal::CustomerMember(member("eve"))), Code::OutlivesHolder);
        for end in [None, Some(at(TOMORROW))] {
            w.refused_as(&bob, guarded("doc:spec", access("bob", "doc:sibling", Some("editor"), end)), Code::OutlivesHolder);
        }
        w.ok_as(&bob, guarded("doc:spec", access("bob", "doc:sibling", Some("editor"), Some(at(SOON)))));
        w.ok_as(&bob, guarded("doc:spec", access("bob", "doc:sibling", None, None)));
    }

    fn guarded_change_stays_in_the_home_and_touches_no_ceiling_home_or_account() {
        let (mut w, _) = two_customers();
        let only = CeilingGoal {
            scope: Some(named("folder:acme")),
            slug: parsed("only"),
            permissions: None,
            binds: None,
            excepts: Vec::new(),
        };
        let outside = [
            access("eve", "doc:secret", Some("editor"), None),
            Goal::NoObject(named("doc:secret")),
            Goal::Object(inside("folder:zenith", "doc:spec")),
            Goal::CustomerMember(CustomerMember { home: named("folder:zenith"), user: user("bob") }),
            Goal::Member(Membership { group: "team".to_owned(), user: user("bob") }),
            Goal::NoRole(role("boss")),
        ];
        for item in outside {
            w.refused_as(&through_docs("bob"), guarded("doc:spec", item), Code::NotFound);
        }
        let home = ObjectGoal { is_home: true, ..inside("folder:acme", "folder:new") };
        for item in [Goal::NoCeiling(only), Goal::Object(home), Goal::NoCustomer(named("folder:acme"))] {
            w.refused_as(&through_docs("bob"), guarded("doc:spec", item), Code::IntegrationBoundary);
        }
    }

    fn customer_keeps_its_last_permanent_administrator() {
        let (mut w, acme) = two_customers();
        let alice = through_docs("alice");
        let steps_down = || access("alice", "folder:acme", None, None);
        w.ok_as(&alice, changes([access("bob", "folder:acme", Some("boss"), Some(at(SOON)))]));
        let ways = [
            steps_down(),
            access("alice", "folder:acme", Some("boss"), Some(at(SOON))),
            Goal::NoCustomerMember { member: member("alice"), heir: None },
        ];
        for item in ways {
            w.refused_as(&alice, changes([item.clone()]), Code::LastAdministrator);
            w.refused_as(&through_docs("bob"), guarded("doc:spec", item.clone()), Code::LastAdministrator);
            w.accepts("docs", changes([item]));
        }
        w.refused_as(&alice, deny("alice", &["core.grant.manage"], acme), Code::LastAdministrator);

        w.ok_as(&alice, changes([access("bob", "folder:acme", Some("boss"), None), steps_down()]));
    }
}

#[test]
fn clean_up_that_is_too_large_for_a_user_blocks_no_removal() {
    let (mut w, acme) = two_customers();
    for batch in 0..3 {
        let owned = |number| ObjectGoal {
            owner: Some(user("bob")),
            ..inside("folder:acme", &format!("doc:{batch}-{number}"))
        };
        w.ok("docs", changes((0..500).map(|number| Goal::Object(owned(number)))));
    }
    let removal = || changes([Goal::NoCustomerMember { member: member("bob"), heir: Some(user("alice")) }]);

    assert!(w.ok_as(&through_docs("alice"), removal()).items[0].is_unfinished);
    assert!(w.policy.is_shut_out(user("bob"), acme));

    assert!(!w.ok("docs", removal()).items[0].is_unfinished);
    assert_eq!(w.policy.owned_objects(user("bob")).count(), 0);
}
