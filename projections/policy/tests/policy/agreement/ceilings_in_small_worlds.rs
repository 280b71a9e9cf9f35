//! Enumerates all worlds within these bounds, and compares every answer in each with the model.
//!
//! - One user, in any of the groups `g` and `h`. A server lies in `inner`, which lies in `top` and may be sealed.
//! - At most one grant: an allow or deny of one permission, to the user or to `g`, on any scope; or a platform-wide
//!   wildcard; or the role of an administrator.
//! - At most one ceiling, and two with `CHARTER_TEST_FULL=1`: on the platform or either folder, of that permission,
//!   another permission or all, binding everyone or `g`, and excepting `h` or no group.

use super::{
    compare::matches_model,
    fixture::folded,
    list_filter::{allowed, as_model, query_of},
};
use charter_events::{CeilingId, CeilingSet, Pattern, PermissionKey, Reach, Scope, Timestamp};
use charter_policy::{FilterReader, Page, Policy};
use charter_testkit::{
    History,
    history::parsed,
    ids,
    model::{Coverage, ListQuestion, World},
    short_or_full, to_group, to_user,
};

const KEYS: [&str; 2] = ["srv.server.start", "srv.server.read"];

fn scopes() -> [Scope; 4] {
    [None, Some(ids::folder("top")), Some(ids::folder("inner")), Some(ids::object("server", "s"))]
        .map(|object| object.map_or(Scope::Global, Scope::Object))
}

fn trees() -> impl Iterator<Item = History> {
    (0..8).map(|choices: u8| {
        let members = |bit: u8| (choices & bit != 0).then_some("u");
        let history = History::new().object_type("srv", "server").keys(&KEYS, &["server"]).user("u");
        let history = history.role("wild", "global", ["srv.*"]).group("g", members(1)).group("h", members(2));
        let history = history.folder("top", None).folder("inner", Some("top"));
        history.object("server", "s", Some("inner"), None).inherits("folder", "inner", choices & 4 != 0)
    })
}

fn with_each_grant(tree: History) -> Vec<History> {
    let mut grants = vec![to_user("u").role("wild"), to_user("u").role("administrator")];
    for allow in [to_user("u"), to_group("g")].map(|subject| subject.keys([KEYS[0]])) {
        for grant in [allow.clone().deny(), allow] {
            let objects = [("folder", "top"), ("folder", "inner"), ("server", "s")];
            grants.extend(objects.map(|(kind, name)| grant.clone().on(kind, name)));
            grants.push(grant);
        }
    }
    grants.into_iter().map(|grant| tree.clone().grant("only", grant)).chain([tree.clone()]).collect()
}

fn sets_of_ceilings() -> Vec<Vec<CeilingSet>> {
    let mut all = Vec::new();
    for scope in &scopes()[..3] {
        for key in KEYS.map(Some).into_iter().chain((*scope != Scope::Global).then_some(None)) {
            for choices in 0..4 {
                all.push(CeilingSet {
                    ceiling: CeilingId::from_u128(all.len() as u128 + 1),
                    slug: parsed(&format!("ceiling-{}", all.len())),
                    scope: *scope,
                    permissions: key.map(|key| vec![parsed(key)]),
                    binds: (choices & 1 != 0).then(|| vec![ids::group("g")]),
                    excepts: Vec::from_iter((choices & 2 != 0).then(|| ids::group("h"))),
                    integration: None,
                });
            }
        }
    }
    let mut sets = vec![Vec::new()];
    for (index, first) in all.iter().enumerate() {
        sets.push(vec![first.clone()]);
        sets.extend(
            all.iter().take(short_or_full(0, index)).map(|second| vec![first.clone(), second.clone()]),
        );
    }
    sets
}

fn agrees_on(policy: &Policy, world: &World, key: &PermissionKey, now: Timestamp) -> bool {
    let user = ids::user("u");
    let content = [Pattern::from(key.clone()), parsed("srv.*")];
    let agrees_at = |scope: Scope| {
        let expected = world.check(user, key, scope, now);
        let effective = policy.effective(user, scope, now).into_iter().find(|entry| entry.key == *key);
        let missing = world.missing(user, &content, Coverage::whole(scope), now);
        matches_model(&policy.check(user, key, scope, now), &expected)
            && effective.is_some_and(|entry| matches_model(&entry.decision, &expected))
            && policy.who_can(key, scope, now, Page::ALL).users.len() == usize::from(expected.allowed)
            && policy.missing(user, &content, scope, Reach::ALL, now) == Vec::from_iter(missing)
    };
    let lists_agree = |object_type| {
        let question = ListQuestion { user, key: key.clone(), object_type, within: None };
        let filter =
            policy.container_filter(&query_of(&question), None, FilterReader::Unrestricted, now).unwrap();
        as_model(&filter) == world.list_filter(&question, now)
            && allowed(policy, &question, now) == world.allowed_objects(user, key, object_type, now)
    };
    scopes().into_iter().all(agrees_at) && ["folder", "server"].into_iter().all(lists_agree)
}

#[test]
fn all_small_worlds_equal_the_model() {
    let sets = sets_of_ceilings();
    let mut compared = 0;
    for history in trees().flat_map(with_each_grant) {
        for ceilings in &sets {
            let events = ceilings.iter().cloned().fold(history.clone(), History::event).into_events();
            let policy = folded(&events).unwrap();
            let world = World::of(events.iter().map(|(_, event)| event));
            for key in KEYS {
                assert!(
                    agrees_on(&policy, &world, &parsed(key), policy.recorded_at()),
                    "{key} in {world:#?}"
                );
            }
            compared += 1;
        }
    }
    assert_eq!(compared, short_or_full(5_016, 80_408));
}
