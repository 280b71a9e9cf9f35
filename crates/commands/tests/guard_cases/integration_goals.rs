//! Changes that state the goal, sent by an integration as itself and for a user.

use crate::{
    commands::*,
    fixture::*,
    goals::{changes, inside, named, object, outcomes, reader},
    integration_fixture::*,
};
use charter_commands::{
    goals::{ItemOutcome::*, *},
    *,
};
use charter_events::{Content, Event, Scope};
use charter_testkit::{history::parsed, ids};

fn reads(subject: SubjectName, scope: &str) -> GrantGoal {
    GrantGoal { content: Content::Keys(vec![key(READ)]).into(), ..reader(subject, scope) }
}

/// The installation has a folder `other` and a group `staff` too.
fn mirror() -> ApplyChanges {
    changes([
        Goal::Object(ObjectGoal { inherits: Some(false), ..inside("folder:docs", "folder:other") }),
        Goal::Object(ObjectGoal { owner: Some(user("bob")), ..inside("folder:other", "doc:1") }),
        Goal::Group { slug: parsed("staff"), name: None, members: None },
        Goal::Member(Membership { group: "staff".to_owned(), user: user("alice") }),
        Goal::Grant(reads(SubjectName::Group("staff".to_owned()), "folder:other")),
    ])
}

#[test]
fn integration_states_goals_in_its_own_names_also_at_its_quota() {
    let (mut w, _) = Docs::new();
    assert_eq!(outcomes(&w.ok("docs", mirror())), [Created; 5]);
    let doc = Scope::Object(w.policy.object_by_external_id("doc", "1").unwrap());
    assert!(w.can("alice", READ, doc) && w.can("bob", EDIT, doc) && !w.can("a", READ, doc));

    let quota = Some(w.policy.integration("docs").unwrap().usage);
    w.ok("root", ChangeIntegration { name: parsed("docs"), max_age_seconds: None, acts_for: None, quota });
    let again = w.ok("docs", mirror());
    assert_eq!(outcomes(&again), [Unchanged; 5]);
    assert_eq!(again.events, []);

    let removals = changes([
        Goal::NoGroup(parsed("staff")),
        Goal::NoObject(named("doc:1")),
        Goal::NoObject(named("folder:other")),
    ]);
    assert_eq!(outcomes(&w.ok("docs", removals.clone())), [Removed; 3]);
    assert_eq!(outcomes(&w.ok("docs", removals)), [Unchanged; 3]);
    assert!(w.policy.group(ids::group("staff")).is_some() && w.policy.object(ids::folder("other")).is_some());
}

#[test]
fn goal_of_an_integration_neither_reaches_nor_confirms_what_lies_outside() {
    let (mut w, _) = Docs::new();
    let other = format!("folder:{}", ids::folder("other"));
    w.ok("root", issue("a", &[READ], Scope::Global));
    let everywhere = |who| GrantGoal { scope: None, ..reads(SubjectName::User(user(who)), "doc:plan") };
    for (goal, code) in [
        (Goal::Object(object("doc:1")), Code::IntegrationBoundary),
        (Goal::Object(inside(&other, "doc:1")), Code::NotFound),
        (Goal::Object(inside(&other, "doc:plan")), Code::NotFound),
        (Goal::Object(ObjectGoal { parent: Some(None), ..object("doc:plan") }), Code::IntegrationBoundary),
        (Goal::Object(ObjectGoal { owner: Some(user("c")), ..object("doc:plan") }), Code::NotFound),
        (Goal::Grant(reads(SubjectName::User(user("a")), &other)), Code::NotFound),
        (Goal::Grant(everywhere("a")), Code::IntegrationBoundary),
        (Goal::NoGrant(everywhere("a")), Code::Forbidden),
        (Goal::NoGrant(everywhere("b")), Code::Forbidden),
        (Goal::NoObject(named("server:s")), Code::NotFound),
        (Goal::Member(Membership { group: "staff".to_owned(), user: user("a") }), Code::NotFound),
    ] {
        assert_eq!(w.refused("docs", changes([goal]), code).item, Some(0));
    }
    assert_eq!(w.ok("docs", changes([Goal::NoObject(named(&other))])).events, []);
}

#[test]
fn goals_for_a_user_pass_their_guards_and_name_the_integration_once() {
    let (mut w, docs) = Docs::new();
    let to_bob = reads(SubjectName::User(user("bob")), "doc:1");
    let request = changes([Goal::Object(inside("folder:docs", "doc:1")), Goal::Grant(to_bob)]);
    w.refused_as(&through_docs("bob"), request.clone(), Code::NotFound);
    let events = w.ok_as(&through_docs("alice"), request.clone()).events;
    let types: Vec<_> = events.iter().map(Event::type_name).collect();
    assert_eq!(types, ["integration.acted", "object.created", "grant.issued", "grant.issued"]);
    assert_eq!(w.ok_as(&through_docs("alice"), request).events, []);

    let expires_at = Some(w.now.plus_seconds(2));
    w.ok("docs", IssueGrant { expires_at, ..docs.make_editor("bob") });
    let stays = GrantGoal {
        content: Content::Role(docs.editor).into(),
        ..reads(SubjectName::User(user("bob")), "doc:plan")
    };
    w.refused_as(&through_docs("bob"), changes([Goal::Grant(stays)]), Code::OutlivesHolder);
}

#[test]
fn integration_takes_back_a_grant_of_a_group_that_it_no_longer_has() {
    let (mut w, _) = Docs::new();
    let to_staff = reads(SubjectName::Group("staff".to_owned()), "doc:plan");
    w.ok("docs", changes([Goal::Grant(to_staff.clone())]));
    w.ok(
        "root",
        ChangeIntegration {
            name: parsed("docs"),
            max_age_seconds: None,
            acts_for: Some(Vec::new()),
            quota: None,
        },
    );
    assert_eq!(outcomes(&w.ok("docs", changes([Goal::NoGrant(to_staff)]))), [Removed]);
}
