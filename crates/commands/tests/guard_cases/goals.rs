//! Changes that state the goal.

use crate::{commands::*, fixture::*, undo::execute};
use charter_commands::{
    goals::{ItemOutcome::*, *},
    *,
};
use charter_events::{Content, Effect, Event, ObjectId, Reach, Scope};
use charter_testkit::{History, at, history::parsed, ids};

const READ: &str = "srv.server.read";

pub(crate) fn named(reference: &str) -> ObjectName {
    let (object_type, key) = reference.split_once(':').unwrap_or_default();
    ObjectName { object_type: parsed(object_type), key: parsed(key) }
}

pub(crate) fn object(reference: &str) -> ObjectGoal {
    ObjectGoal {
        object: named(reference),
        name: None,
        parent: None,
        owner: None,
        inherits: None,
        is_home: false,
    }
}

pub(crate) fn inside(folder: &str, reference: &str) -> ObjectGoal {
    ObjectGoal { parent: Some(Some(named(folder))), ..object(reference) }
}

pub(crate) fn reader(subject: SubjectName, scope: &str) -> GrantGoal {
    GrantGoal {
        subject,
        content: ContentName::Keys(vec![key(READ)]),
        scope: Some(named(scope)),
        effect: Effect::Allow,
        reach: Reach::ALL,
        not_before: None,
        expires_at: None,
        other_times: OtherTimes::default(),
        spares_other_shares: false,
    }
}

pub(crate) fn changes(items: impl IntoIterator<Item = Goal>) -> ApplyChanges {
    ApplyChanges { items: items.into_iter().collect() }
}

pub(crate) fn outcomes(decided: &CommandEvents) -> Vec<ItemOutcome> {
    decided.items.iter().map(|item| item.outcome).collect()
}

fn scope_of(w: &World, key: &str) -> Scope {
    Scope::Object(w.policy.object_by_external_id("server", key).unwrap_or(ObjectId::UNKNOWN))
}

/// Each item but the first names what an earlier one creates.
fn mirror() -> ApplyChanges {
    changes([
        Goal::Object(object("folder:acme")),
        Goal::Object(ObjectGoal { owner: Some(user("b")), ..inside("folder:acme", "server:s1") }),
        Goal::Group { slug: parsed("team"), name: None, members: None },
        Goal::Member(Membership { group: "team".to_owned(), user: user("c") }),
        Goal::Grant(reader(SubjectName::Group("team".to_owned()), "folder:acme")),
    ])
}

/// Lets `a` create servers everywhere, and see none.
fn creator(h: History) -> History {
    allow(server_of_b(h), "a", &["srv.server.create"])
}

#[test]
fn same_changes_again_write_no_event() {
    let mut w = World::new();
    let first = w.ok("root", mirror());
    assert_eq!(outcomes(&first), [Created; 5]);
    assert!(w.can("c", READ, scope_of(&w, "s1")) && w.can("b", "srv.server.delete", scope_of(&w, "s1")));
    let again = w.ok("root", mirror());
    assert_eq!(outcomes(&again), [Unchanged; 5]);
    assert_eq!(again.events, []);
    let ids = |decided: &CommandEvents| decided.items.iter().map(|item| item.id).collect::<Vec<_>>();
    assert_eq!(ids(&first), ids(&again));
}

#[test]
fn same_removals_again_write_no_event() {
    let mut w = World::new();
    w.ok("root", mirror());
    let removals = changes([
        Goal::NoGrant(reader(SubjectName::Group("team".to_owned()), "folder:acme")),
        Goal::NoMember(Membership { group: "team".to_owned(), user: user("c") }),
        Goal::NoGroup(parsed("team")),
        Goal::NoObject(named("server:s1")),
        Goal::NoObject(named("folder:acme")),
        Goal::NoUser(goals::UserRemoval {
            deletion: schedule("c", "2026-04-01T00:00:00Z"),
            objects: None,
            erase: false,
            offboard: false,
        }),
    ]);
    assert_eq!(outcomes(&w.ok("root", removals.clone())), [Removed; 6]);
    let again = w.ok("root", removals);
    assert_eq!(outcomes(&again), [Unchanged; 6]);
    assert_eq!(again.events, []);
}

#[test]
fn new_object_with_an_owner_takes_two_events_and_can_be_undone() {
    let mut w = World::new();
    let goal = ObjectGoal { owner: Some(user("b")), inherits: Some(false), ..object("server:s1") };
    let logged = execute(&mut w, "root", changes([Goal::Object(goal)]));
    let [Event::ObjectCreated(created), Event::GrantIssued(issued)] = logged.events.as_slice() else {
        panic!("{:?}", logged.events)
    };
    let made = w.policy.object(created.object).unwrap();
    assert_eq!(made.owner, Some(user("b")));
    assert_eq!(made.owner_grant, Some(issued.grant));
    assert!(!made.inherits && made.name.as_str() == "s1");
    w.ok("root", logged.undo());
    assert!(w.policy.object(created.object).is_none());
}

#[test]
fn only_the_stated_members_of_an_object_change() {
    let mut w = World::with(|h| server_of_b(h).folder("g", None).inherits("server", "o", false));
    let moved = w.ok("root", changes([Goal::Object(inside("folder:g", "server:o"))]));
    assert_eq!(moved.items[0].changed, ["parent"]);
    let after = w.policy.object(server("o")).unwrap();
    assert!(!after.inherits && after.owner == Some(user("b")) && after.parent == Some(ids::folder("g")));
    let all = ObjectGoal {
        name: Some(ids::shown("Other")),
        parent: Some(None),
        owner: Some(user("c")),
        inherits: Some(true),
        ..object(&format!("server:{}", server("o")))
    };
    assert_eq!(
        w.ok("root", changes([Goal::Object(all)])).items[0].changed,
        ["name", "parent", "inherits", "owner"]
    );
}

#[test]
fn other_end_replaces_a_grant() {
    let mut w = World::with(server_of_b);
    let lasting = reader(SubjectName::User(user("c")), "server:o");
    w.ok("b", changes([Goal::Grant(lasting.clone())]));
    let shortened = w.ok("b", changes([Goal::Grant(GrantGoal { expires_at: Some(at(SOON)), ..lasting })]));
    assert_eq!(shortened.items[0].changed, ["expires_at"]);
    w.at(TOMORROW);
    assert!(!w.can("c", READ, on_server("o")));
}

#[test]
fn refusal_names_the_item_and_its_member() {
    let mut w = World::new();
    let mut request = mirror();
    request.items.push(Goal::Object(inside("folder:typo", "server:s2")));
    let refusal = w.refused("root", request, Code::NotFound);
    assert_eq!(refusal.item, Some(5));
    assert_eq!(refusal.field.as_deref(), Some("parent"));
    w.refused("root", changes([]), Code::Empty);
    w.refused("root", changes(vec![Goal::Object(object("folder:f")); CHANGES_MAX + 1]), Code::LimitExceeded);
}

#[test]
fn naming_an_owner_takes_what_a_transfer_takes() {
    let mut w = World::with(creator);
    let for_c = changes([Goal::Object(ObjectGoal { owner: Some(user("c")), ..object("server:s1") })]);
    w.accepts("a", for_c.clone());
    let limited = limited_token("a", &["srv.server.create", "core.object.transfer"]);
    assert_eq!(w.refused_as(&limited, for_c, Code::NotHeld).field.as_deref(), Some("owner"));
}

#[test]
fn hidden_object_is_neither_confirmed_nor_reported_as_removed() {
    let mut w = World::with(creator);
    let guess = |key: &str| changes([Goal::Object(ObjectGoal { owner: Some(user("b")), ..object(key) })]);
    let removal = |key: &str| changes([Goal::NoObject(named(key))]);
    assert_eq!(
        w.refused("c", guess("server:o"), Code::Forbidden),
        w.refused("c", guess("server:no"), Code::Forbidden)
    );
    assert_eq!(
        w.refused("c", removal("server:o"), Code::NotFound),
        w.refused("c", removal("server:no"), Code::NotFound)
    );
    w.refused("a", guess("server:o"), Code::NameTaken);
    w.refused("a", removal("server:o"), Code::NotFound);
    assert_eq!(outcomes(&w.ok("a", removal("server:no"))), [Unchanged]);
    // The owner does not see the folder of their server.
    w.refused("b", changes([Goal::Object(inside("folder:f", "server:o"))]), Code::NotFound);
}

#[test]
fn item_that_changes_nothing_still_takes_its_permission() {
    let mut w = World::new();
    w.ok("root", mirror());
    w.given(|h| allow(h, "a", &["core.folder.read"]));
    let grant = reader(SubjectName::User(user("d")), "folder:acme");
    for goal in
        mirror().items.into_iter().skip(2).chain([Goal::NoGrant(grant), Goal::NoGroup(parsed("none"))])
    {
        w.refused("a", changes([goal]), Code::Forbidden);
    }
}

#[test]
fn mistyped_content_does_not_read_as_a_removed_grant() {
    let mut w = World::with(server_of_b);
    let removal = |content: Content| {
        changes([Goal::NoGrant(GrantGoal {
            content: content.into(),
            ..reader(SubjectName::User(user("c")), "server:o")
        })])
    };
    w.refused("b", removal(Content::Role(ids::role("typo"))), Code::NotFound);
    w.refused("b", removal(Content::Keys(vec![key("srv.server.typo")])), Code::UnknownPermission);
}
