//! A filter passes over the customers that are closed to its user, and still selects what the checks allow.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by it")]

use crate::support::folded;
use charter_events::{CeilingId, CeilingRemoved, CeilingSet, Scope};
use charter_policy::{FilterQuery, FilterReader, ListFilter, Policy, work};
use charter_testkit::{History, Rng, at, history::parsed, ids, to_group};

const NOW: &str = "2026-03-01T12:00:00Z";
const READ: &str = "docs.doc.read";

/// Ann is in `all` and in `ours`. The administrator Root is only in `all`.
fn application() -> History {
    History::new()
        .keys(&[READ], &["doc"])
        .object_type("docs", "doc")
        .user("ann")
        .user("root")
        .administrator("root")
        .group("all", ["ann", "root"])
        .group("ours", ["ann"])
        .group("theirs", [])
        .folder("app", None)
}

fn only(number: usize, folder: &str, members: &str) -> CeilingSet {
    CeilingSet {
        ceiling: CeilingId::from_u128(number as u128 + 1),
        slug: parsed("only"),
        scope: Scope::Object(ids::folder(folder)),
        permissions: None,
        binds: None,
        excepts: vec![ids::group(members)],
        integration: None,
    }
}

fn with_shared_documents(mut history: History, folder: &str, count: usize) -> History {
    for name in (0..count).map(|number| format!("{folder}-{number}")) {
        history = history.object("doc", &name, Some(folder), None);
        history = history.grant(&name, to_group("all").keys([READ]).on("doc", &name));
    }
    history
}

fn filter_of(policy: &Policy, user: &str) -> ListFilter {
    let within = Some(ids::folder("app"));
    let query = FilterQuery { user: ids::user(user), permission: &parsed(READ), object_type: "doc", within };
    policy.list_filter(&query, FilterReader::Unrestricted, at(NOW)).unwrap()
}

#[test]
fn work_of_a_filter_is_the_same_beside_any_number_of_other_customers_and_shares() {
    let work_beside = |others: usize| {
        let mut history = application().folder("acme", Some("app")).event(only(0, "acme", "ours"));
        history = with_shared_documents(history, "acme", 3);
        for number in 1..=others {
            let folder = format!("other{number}");
            history = history.folder(&folder, Some("app")).event(only(number, &folder, "theirs"));
            history = with_shared_documents(history, &folder, 10);
        }
        let policy = folded(&history);
        let steps_of = |policy: &Policy| {
            let before = work::steps_taken();
            assert_eq!(filter_of(policy, "ann").allow.len(), 3);
            work::steps_taken() - before
        };
        let loaded = Policy::from_snapshot(&policy.to_snapshot().unwrap()).unwrap();
        [steps_of(&policy), steps_of(&loaded)]
    };
    let [few, few_after_loading] = work_beside(10);
    assert!(few > 0 && few == few_after_loading);
    assert_eq!(work_beside(500), [few; 2]);
}

/// Nests, closes, opens and moves eight folders at random, beside a closed folder with many shares.
fn random_customers(rng: &mut Rng) -> History {
    let mut history = application().folder("large", Some("app")).event(only(99, "large", "theirs"));
    history = with_shared_documents(history, "large", 100);
    let folders: Vec<String> = (0..8).map(|number| format!("f{number}")).collect();
    // A folder lies only in a folder with a lower number, so that no cycle arises.
    let parent_of = |number: usize, rng: &mut Rng| {
        folders[..number].get(rng.below(2 * number + 1)).map_or("app", |it| it)
    };
    for (number, folder) in folders.iter().enumerate() {
        history = with_shared_documents(history.folder(folder, Some(parent_of(number, rng))), folder, 1);
    }
    let mut has_ceiling = [false; 8];
    for _ in 0..rng.below(30) {
        let number = rng.below(folders.len());
        let members = if rng.percent(50) { "ours" } else { "theirs" };
        let ceiling = only(number, &folders[number], members);
        let step = rng.below(5);
        history = match step {
            0 | 1 => history.moved("folder", &folders[number], Some(parent_of(number, rng))),
            2 if has_ceiling[number] => history.event(CeilingRemoved { ceiling: ceiling.ceiling }),
            3 => history.event(CeilingSet { binds: Some(vec![ids::group("theirs")]), ..ceiling }),
            _ => history.event(ceiling),
        };
        has_ceiling[number] = if step == 2 { !has_ceiling[number] } else { has_ceiling[number] || step > 2 };
    }
    history
}

#[test]
fn filter_selects_what_checks_allow_while_customers_are_nested_moved_and_opened() {
    for seed in 0..200 {
        let policy = folded(&random_customers(&mut Rng::new(seed)));
        for user in ["ann", "root"] {
            let filter = filter_of(&policy, user);
            for document in policy.objects_of_type("doc", None) {
                let in_parent =
                    filter.parents.contains(&document.parent.unwrap()) && !filter.deny.contains(&document.id);
                let check = policy.check(ids::user(user), &parsed(READ), Scope::Object(document.id), at(NOW));
                assert_eq!(
                    in_parent || filter.allow.contains(&document.id),
                    check.allowed(),
                    "seed {seed}, {user}"
                );
            }
        }
    }
}
