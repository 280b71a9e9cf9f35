//! The guards of one command share a budget of work.

use crate::{commands::*, fixture::*};
use charter_commands::*;
use charter_events::Subject;
use charter_policy::work;

const KEYS: [&str; 2] = ["core.grant.manage", "srv.server.start"];

/// `a` manages six nested folders, and has 90 grants with different starts and ends on each.
fn world() -> World {
    let mut w = World::with(|h| {
        let mut h = allow_in(h.folder("f0", None), "a", "f0", &KEYS);
        for depth in 1..6 {
            h = h.folder(&format!("f{depth}"), Some(&format!("f{}", depth - 1)));
        }
        h
    });
    for number in 0..540 {
        let grant = IssueGrant {
            not_before: Some(w.now.plus_seconds(1_000 + 2 * number)),
            expires_at: Some(w.now.plus_seconds(1_001 + 2 * number)),
            ..issue("a", &KEYS, on_folder(&format!("f{}", number % 6)))
        };
        w.ok("root", grant);
    }
    w
}

fn shares(w: &World, count: u32) -> CommandBatch {
    let ends = (0..count).map(|number| Some(w.now.plus_seconds(10_000 + number)));
    CommandBatch::of(
        ends.map(|expires_at| IssueGrant { expires_at, ..issue("b", &KEYS, on_folder("f5")) }.into()),
    )
}

fn is_cheap(w: &World, who: &str, command: impl Into<Command>) -> bool {
    let caller = caller(who);
    let mut ids = uuid::Uuid::max;
    let mut context = Context::new(&caller, w.now, &mut ids, &w.limits);
    work::within(CHEAP_COMMAND_STEPS, || decide(&w.policy, &command.into(), &mut context)).is_ok()
}

#[test]
fn steps_share_one_budget_whose_end_does_not_read_as_a_missing_permission() {
    let mut w = world();
    w.accepts("a", shares(&w, 1));
    let refusal = w.refused("a", shares(&w, 5), Code::LimitExceeded);
    assert!(refusal.missing.is_empty());

    w.accepts("root", shares(&w, 5));
    w.given(|h| allow(h, "a", &["core.group.manage"]));
    w.accepts("a", shares(&w, 5));
}

#[test]
fn trial_gives_up_only_on_a_costly_command() {
    let w = world();
    assert!(!is_cheap(&w, "a", shares(&w, 1)));
    assert!(is_cheap(&w, "root", shares(&w, 1)));
    assert!(is_cheap(&w, "root", suspend("a")));
}

#[test]
fn revocations_are_accepted_where_the_same_grants_are_too_costly_to_give() {
    let mut w = world();
    w.refused("a", shares(&w, 90), Code::LimitExceeded);
    w.ok("root", shares(&w, 90));
    let grants = w.policy.grants_of(Subject::User(user("b"))).filter(|grant| grant.scope == on_folder("f5"));
    let revocations = CommandBatch::of(grants.map(|grant| RevokeGrant { grant: grant.id }.into()));
    assert!(!is_cheap(&w, "a", revocations.clone()));
    assert_eq!(w.ok("a", revocations).events.len(), 90);
}

#[test]
fn owner_with_more_grants_than_a_review_holds_does_not_block_the_review_of_the_platform() {
    let mut w = World::with(|mut h| {
        for number in 0..202 {
            h = h.folder(&format!("many{number}"), None);
        }
        h
    });
    for number in 0..20_160 {
        let expires_at = Some(w.now.plus_seconds(1_000_000 + number));
        let grant =
            IssueGrant { expires_at, ..issue("b", &KEYS, on_folder(&format!("many{}", number % 202))) };
        let decided = w.decide(&caller("root"), grant).unwrap();
        decided.events.iter().for_each(|event| w.apply_by(event, &charter_events::Actor::System));
    }
    let start = StartAccessReview {
        name: "Autumn".to_owned(),
        scope: charter_events::Scope::Global,
        due_at: None,
        only_scope: false,
        only_changed: false,
        revoke_unanswered: false,
        terms: access_reviews::ReviewTerms::default(),
    };

    w.ok("root", start);

    let names: Vec<_> = w.policy.access_reviews().map(|it| it.started.name.as_str()).collect();
    assert_eq!(names, ["Autumn (part 1 of 2)", "Autumn (part 2 of 2)"]);
    assert!(w.policy.access_reviews().map(|it| it.items().len()).sum::<usize>() > 20_160);
}
