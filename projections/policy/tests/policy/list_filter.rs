//! Examples of the list filter: its size, its limit, and invalid queries. `agreement` compares it with the model.
#![expect(clippy::unwrap_used, reason = "a test fails by it")]

use crate::support::folded;
use charter_events::ObjectId;
use charter_policy::{Caller, FILTER_IDS_MAX, FilterError, FilterQuery, FilterReader, ListFilter, Policy};
use charter_testkit::{History, at, history::parsed, ids, to_group, to_user};

const NOW: &str = "2026-03-01T12:00:00Z";
const READ: &str = "docs.doc.read";

/// Ann's team may read the folder `work`, with `plan` and `notes` in it. `diary` lies in `home`.
fn documents() -> History {
    History::new()
        .keys(&[READ], &["doc"])
        .object_type("docs", "doc")
        .user("ann")
        .group("team", ["ann"])
        .folder("work", None)
        .folder("home", None)
        .object("doc", "plan", Some("work"), None)
        .object("doc", "notes", Some("work"), None)
        .object("doc", "diary", Some("home"), None)
        .grant("team", to_group("team").keys([READ]).on("folder", "work"))
}

fn filter_of_ann(
    policy: &Policy,
    within: Option<ObjectId>,
    reader: FilterReader<'_>,
) -> Result<ListFilter<String>, FilterError> {
    let query = FilterQuery { user: ids::user("ann"), permission: &parsed(READ), object_type: "doc", within };
    policy.list_filter(&query, reader, at(NOW)).map(|filter| policy.with_external_ids(filter))
}

fn whole_filter(history: &History, within: Option<&str>) -> ListFilter<String> {
    filter_of_ann(&folded(history), within.map(ids::folder), FilterReader::Unrestricted).unwrap()
}

#[test]
fn filter_has_only_folders_and_exceptions() {
    let history = documents()
        .inherits("doc", "notes", false)
        .grant("shared", to_user("ann").keys([READ]).on("doc", "diary"))
        .grant("repeated", to_user("ann").keys([READ]).on("doc", "plan"));

    let filter = whole_filter(&history, None);

    assert_eq!([filter.parents, filter.allow, filter.deny], [["work"], ["diary"], ["notes"]]);
    assert!(filter.complete && !filter.all && !filter.top);
}

#[test]
fn administrator_gets_all_only_without_a_folder() {
    let history = documents().administrator("ann");

    let within = whole_filter(&history, Some("home"));

    assert!(whole_filter(&history, None).all);
    assert!(!within.all && !within.top);
    assert_eq!(within.parents, ["home"]);
}

#[test]
fn validity_ignores_grants_outside_the_folder() {
    let end = "2026-04-01T00:00:00Z";
    let history = documents().grant("shared", to_user("ann").keys([READ]).on("doc", "diary").until(end));

    assert_eq!(whole_filter(&history, None).valid_until, Some(at(end)));
    assert_eq!(whole_filter(&history, Some("home")).valid_until, Some(at(end)));
    assert_eq!(whole_filter(&history, Some("work")).valid_until, None);
}

#[test]
fn token_without_the_permission_selects_nothing() {
    let policy = folded(&documents());
    let limited =
        Caller::User { id: ids::user("ann"), ceiling: Some([parsed("core.*")].into()), token: None };

    let with_token = filter_of_ann(&policy, None, FilterReader::Caller(&limited)).unwrap();
    let in_session =
        filter_of_ann(&policy, None, FilterReader::Caller(&Caller::of(ids::user("ann")))).unwrap();

    assert!(with_token.parents.is_empty() && with_token.allow.is_empty());
    assert_eq!(in_session.allow, ["plan", "notes"]);
}

#[test]
fn invalid_query_is_an_error_and_never_an_empty_filter() {
    let policy = folded(&documents());
    let read = parsed(READ);
    let unknown = parsed("docs.doc.raed");
    let query = FilterQuery { user: ids::user("ann"), permission: &read, object_type: "doc", within: None };
    for (query, code) in [
        (FilterQuery { permission: &unknown, ..query }, "unknown_permission"),
        (FilterQuery { object_type: "boat", ..query }, "unknown_object_type"),
        (FilterQuery { within: Some(ids::object("doc", "plan")), ..query }, "not_a_folder"),
        (FilterQuery { within: Some(ids::folder("gone")), ..query }, "not_a_folder"),
    ] {
        let error = policy.list_filter(&query, FilterReader::Unrestricted, at(NOW)).unwrap_err();
        assert_eq!(error.code(), code);
    }
}

#[test]
fn filter_above_the_limit_is_refused() {
    let add_folder = |history: History, number: usize| history.folder(&format!("f{number}"), Some("work"));
    let history = (0..FILTER_IDS_MAX).fold(documents(), add_folder);
    let mut policy = folded(&history);
    let refused = filter_of_ann(&policy, None, FilterReader::Unrestricted);

    let (meta, event) = history.deleted("folder", "f0", &[]).into_events().pop().unwrap();
    policy.apply(&meta, &event).unwrap();
    let at_the_limit = filter_of_ann(&policy, None, FilterReader::Unrestricted).unwrap();

    assert_eq!(refused, Err(FilterError::TooLarge));
    assert_eq!(at_the_limit.parents.len(), FILTER_IDS_MAX);
}
