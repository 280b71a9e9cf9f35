//! The candidates of a search by name, compared with a look at every object.

use crate::support::folded;
use charter_events::{ObjectId, ObjectRenamed, unicode::search_key};
use charter_policy::{ObjectView, Policy};
use charter_testkit::{History, history::parsed, ids};

/// Ten full blocks, and a few objects after them.
const OBJECTS: usize = 5_130;
const KEYS: [&str; 10] = ["item", "m-12", "1234", "5125", "7", "", "zurich", "東京", "other-id", "absent"];

fn history() -> History {
    let empty = History::new().object_type("core", "folder").object_type("game", "server");
    (0..OBJECTS).fold(empty, |history, number| {
        let object_type = if number % 10 == 0 { "folder" } else { "server" };
        history.object(object_type, &format!("item-{number}"), None, None)
    })
}

fn has(view: &ObjectView<'_>, key: &str) -> bool {
    search_key(view.name.as_str()).contains(key)
        || view.external_id.is_some_and(|id| search_key(id.as_str()).contains(key))
}

fn assert_complete<'p>(
    policy: &'p Policy,
    candidates: impl Iterator<Item = ObjectView<'p>>,
    fits: impl Fn(&ObjectView<'p>) -> bool,
) {
    let found: Vec<ObjectId> = candidates.filter(&fits).map(|view| view.id).collect();
    assert_eq!(found, policy.objects().filter(&fits).map(|view| view.id).collect::<Vec<_>>());
}

fn assert_no_match_is_missed(policy: &Policy) {
    for (key, other) in KEYS.into_iter().zip(KEYS.into_iter().cycle().skip(1)) {
        let both = vec![key.to_owned(), other.to_owned()];
        assert_complete(policy, policy.candidates_with_all(vec![key.to_owned()]), |it| has(it, key));
        assert_complete(policy, policy.candidates_with_all(both.clone()), |it| {
            has(it, key) && has(it, other)
        });
        assert_complete(policy, policy.candidates_with_any(both), |it| has(it, key) || has(it, other));
        assert_complete(policy, policy.candidate_folders_with(key.to_owned()), |it| {
            it.is_container() && has(it, key)
        });
    }
}

#[test]
fn each_version_finds_its_own_names_whichever_is_searched_first() {
    let renamed = ObjectRenamed {
        object: ids::object("server", "item-77"),
        name: ids::shown("Zürich 東京"),
        external_id: Some(parsed("Other-ID")),
    };
    let earlier = history();
    let later = history().event(renamed).deleted("server", "item-1234", &[]);
    for order in [[0, 1], [1, 0]] {
        let before = folded(&earlier);
        let mut after = before.clone();
        for (meta, event) in &later.events()[earlier.events().len()..] {
            after.apply(meta, event).unwrap();
        }
        let versions = [before, after];
        order.into_iter().for_each(|index| assert_no_match_is_missed(&versions[index]));
    }
}

#[test]
fn rare_name_has_few_candidates_also_after_a_snapshot() {
    let replayed = folded(&history());
    let loaded = Policy::read_snapshot(replayed.to_snapshot().unwrap().as_slice()).unwrap();
    assert_no_match_is_missed(&loaded);
    for policy in [replayed, loaded] {
        let candidates = policy.candidates_with_all(vec!["item-1234".to_owned()]).count();
        assert!((1..OBJECTS / 100).contains(&candidates), "{candidates}");
    }
}
