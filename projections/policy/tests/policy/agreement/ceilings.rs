//! Compares every question of the policy with the model, on random histories with ceilings.

use super::{
    compare::matches_model,
    diff::{self, SplitHistory},
    fixture::{Effort, difference, folded, model_of, report},
    list_filter, summary,
};
use charter_events::Subject;
use charter_policy::Policy;
use charter_testkit::{model::Reason, random::History, short_or_full};
use std::collections::BTreeSet;

/// Each fiftieth history is long, for deeper folders and more moves.
fn histories() -> impl Iterator<Item = History> {
    let plain = |seed| if seed % 50 == 0 { History::long(seed, 150) } else { History::of(seed) };
    (0..short_or_full(1_500, 10_000)).map(plain).map(|history| history.with_ceilings())
}

#[test]
fn checks_lists_filters_and_holding_equal_the_model() {
    let differs = |history: &History| {
        difference(history, None, Effort::USUAL).or_else(|| list_filter::difference(history, None))
    };
    if let Some(history) = histories().find(|history| differs(history).is_some()) {
        report(&history, differs);
    }
}

#[test]
fn summaries_and_diffs_equal_the_model() {
    for cut in histories().map(SplitHistory::split) {
        summary::assert_matches_model(&cut);
        diff::assert_matches_model(&cut);
    }
}

#[test]
fn restored_snapshot_names_the_capping_ceilings_and_has_them_in_its_map() {
    let mut capped = 0;
    for history in histories() {
        let original = folded(&history.events()).unwrap();
        let policy = Policy::from_snapshot(&original.to_snapshot().unwrap()).unwrap();
        assert_eq!(policy.digest(), original.digest());
        let world = model_of(&history, None);
        for q in history.questions(&world, 8) {
            let expected = world.check(q.user, &q.key, q.scope, history.now);
            let mut capping = world.ceilings_capping(q.user, &q.key, q.scope.into());
            capping.retain(|_| expected.reason == Reason::Ceiling);
            capped += usize::from(!capping.is_empty());
            let named = policy.ceilings_capping(q.user, &q.key, q.scope, history.now);
            assert_eq!(BTreeSet::from_iter(named), capping, "seed {}", history.seed);

            let Some(row) = policy.access_map(None, history.now).row(q.scope) else { continue };
            match row.cell(Subject::User(q.user)).iter().find(|part| part.keys.contains(&&q.key)) {
                Some(part) => assert!(matches_model(&part.decision, &expected), "seed {}", history.seed),
                None if policy.permission_applies(&q.key, q.scope) => {
                    assert!(!expected.allowed && capping.is_empty())
                }
                None => {}
            }
        }
    }
    assert!(capped > 500, "only {capped} decisions were capped");
}
