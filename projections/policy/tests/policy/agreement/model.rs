//! Compares the policy with the model on random histories with many conflicting grants: every query, with its reason.
//!
//! `CHARTER_WORLDS` sets the total number of histories. A failure prints the smallest history that still shows it.

use crate::agreement::{
    compare::matches_model,
    fixture::{Effort, difference, difference_when_rebuilt, folded, report},
};
use charter_testkit::{
    at,
    model::{Mutation, World},
    random::History,
    short_or_full,
    workload::{Conflict, RbacW, Size},
};

/// The number of tests that the histories are split over, so that they run in parallel.
const PARTS: u64 = 4;

/// The number of histories of a run, over all parts.
fn worlds() -> u64 {
    let usual = short_or_full(20_000, 100_000);
    std::env::var("CHARTER_WORLDS").ok().and_then(|text| text.parse().ok()).unwrap_or(usual)
}

fn part(number: u64) {
    let first = std::env::var("CHARTER_FIRST_SEED").ok().and_then(|text| text.parse().ok()).unwrap_or(0_u64);
    for seed in (first..first + worlds()).filter(|seed| seed % PARTS == number) {
        let history = History::of(seed);
        if difference(&history, None, Effort::USUAL).is_some() {
            report(&history, |history| difference(history, None, Effort::THOROUGH));
        }
        // Building the same state in other ways costs three folds and a snapshot, so only every eighth history does.
        if (seed / PARTS).is_multiple_of(8) && difference_when_rebuilt(&history).is_some() {
            report(&history, difference_when_rebuilt);
        }
    }
}

#[test]
fn policy_and_model_agree_on_random_worlds_0() {
    part(0);
}

#[test]
fn policy_and_model_agree_on_random_worlds_1() {
    part(1);
}

#[test]
fn policy_and_model_agree_on_random_worlds_2() {
    part(2);
}

#[test]
fn policy_and_model_agree_on_random_worlds_3() {
    part(3);
}

#[test]
fn policy_and_model_agree_on_all_queries_of_a_few_worlds() {
    for seed in 1_000_000..1_000_300 {
        let history = History::of(seed);
        let differs = |history: &History| difference(history, None, Effort::THOROUGH);
        if differs(&history).is_some() {
            report(&history, differs);
        }
    }
}

#[test]
fn policy_and_model_agree_on_grants_to_all_people() {
    for seed in 0..500 {
        let history = History::with_all_people(seed);
        let differs = |history: &History| {
            difference(history, None, Effort::USUAL).or_else(|| difference_when_rebuilt(history))
        };
        if differs(&history).is_some() {
            report(&history, differs);
        }
    }
}

/// Tests lists that outgrow their inline form, and whole subtrees of entries.
#[test]
fn policy_and_model_agree_on_crowded_worlds() {
    for seed in 0..160 {
        let history = History::crowded(seed);
        let differs = |history: &History| {
            difference(history, None, Effort { checks: 60, lists: 3, held: 8 })
                .or_else(|| difference_when_rebuilt(history))
        };
        if differs(&history).is_some() {
            report(&history, differs);
        }
    }
}

#[test]
fn policy_and_model_agree_on_the_workloads() {
    let conflict = Conflict::new(7);
    let policy = folded(&conflict.events().collect::<Vec<_>>()).unwrap();
    let world = World::of(conflict.events().map(|(_, event)| event).collect::<Vec<_>>().iter());
    for (user, key, scope) in conflict.questions(1).take(4_000) {
        let now = conflict.now();
        let got = policy.check(user, &key, scope, now);
        let expected = world.check(user, &key, scope, now);
        assert!(
            matches_model(&got, &expected),
            "X: {user} {key} {scope:?}\n  model  {expected:?}\n  policy {got:?}"
        );
    }
    let rbac = RbacW::new(Size::Xs, 7);
    let policy = folded(&rbac.events().collect::<Vec<_>>()).unwrap();
    let world = World::of(rbac.events().map(|(_, event)| event).collect::<Vec<_>>().iter());
    let now = at("2026-06-01T00:00:00Z");
    for q in rbac.questions(1).take(4_000) {
        let got = policy.check(q.user, &q.key, q.scope, now);
        let expected = world.check(q.user, &q.key, q.scope, now);
        assert!(matches_model(&got, &expected), "RBAC-W: {q:?}\n  model  {expected:?}\n  policy {got:?}");
    }
}

/// Checks that the comparison finds errors: each broken rule must show as a difference.
#[test]
fn every_broken_rule_is_found_within_3000_worlds() {
    const WITHIN: u64 = 3_000;
    let mut unnoticed = Vec::new();
    for mutation in Mutation::ALL {
        let found = (0..WITHIN)
            .find(|seed| difference(&History::of(*seed), Some(*mutation), Effort::USUAL).is_some());
        match found {
            Some(seed) => println!("{mutation:?}: after {} worlds", seed + 1),
            None => unnoticed.push(mutation),
        }
    }
    assert!(unnoticed.is_empty(), "not noticed within {WITHIN} worlds: {unnoticed:?}");
}

#[test]
fn worlds_have_grants_that_begin_or_end_at_query_time() {
    let now = History::of(0).now;
    assert_eq!(now, at("2026-01-02T00:00:00Z"));
    let mut at_query_time = 0;
    for seed in 0..200 {
        let events = History::of(seed).events();
        at_query_time += events
            .iter()
            .filter(|(_, event)| match event {
                charter_events::Event::GrantIssued(grant) => {
                    grant.expires_at == Some(now) || grant.not_before == Some(now)
                }
                _ => false,
            })
            .count();
    }
    assert!(at_query_time > 50, "{at_query_time}");
}
