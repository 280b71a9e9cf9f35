//! Tests of the generated logs. They are here because the naive model answers their questions.

use crate::{
    at,
    model::{Reason, World},
    workload::{Conflict, RbacW, Size},
};
use charter_events::{Effect, Event};

#[test]
fn conflict_workload_has_contradicting_scopes() {
    let world = Conflict::new(2);
    let events: Vec<Event> = world.events().map(|(_, event)| event).collect();
    let model = World::of(&events);
    let answers: Vec<_> = world
        .questions(1)
        .take(400)
        .map(|(user, key, scope)| model.check(user, &key, scope, world.now()))
        .collect();
    let count =
        |test: fn(&crate::model::Answer) -> bool| answers.iter().filter(|answer| test(answer)).count();
    let allowed = count(|a| a.allowed);
    let denied = count(|a| !a.allowed && a.reason == Reason::Grant);
    assert!(allowed > 80 && denied > 40, "{allowed} allowed, {denied} denied by a grant, of 400");
}

#[test]
fn rbac_workload_has_the_documented_shape() {
    let workload = RbacW::new(Size::S, 1);
    let mut depths = [0; 5];
    for object in 0..workload.object_count() {
        let mut depth = 1;
        let mut folder = workload.parent(object);
        while let Some(at) = folder {
            assert!(at < workload.folder_count() && at < object);
            depth += 1;
            folder = workload.parent(at);
        }
        depths[depth] += 1;
    }
    assert_eq!(depths, [0, 10, 100, 1_000, 8_890]);
    let events: Vec<_> = workload.events().collect();
    let issued = events.iter().filter(|(_, event)| matches!(event, Event::GrantIssued(_))).count();
    assert_eq!(issued, 3 * 10_000 + 10);
    let denies =
        events.iter().filter(|(_, e)| matches!(e, Event::GrantIssued(g) if g.effect == Effect::Deny));
    assert!((1_300..1_700).contains(&denies.count()), "about 5% deny");
}

#[test]
fn same_seed_gives_the_same_log() {
    let log = |seed| RbacW::new(Size::Xs, seed).events().collect::<Vec<_>>();
    assert_eq!(log(3), log(3));
    assert_ne!(log(3), log(4));
}

#[test]
fn half_of_the_questions_are_allowed() {
    let workload = RbacW::new(Size::Xs, 5);
    let events: Vec<Event> = workload.events().map(|(_, event)| event).collect();
    let world = World::of(&events);
    let now = at("2026-06-01T00:00:00Z");
    let allowed =
        workload.questions(9).take(200).filter(|q| world.check(q.user, &q.key, q.scope, now).allowed).count();
    assert!((70..=150).contains(&allowed), "{allowed} of 200");
}
