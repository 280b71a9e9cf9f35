//! Compares the list filter with the model's, and what it selects with the allowed objects.

use crate::agreement::fixture::{folded, model_of, report};
use charter_events::{ObjectId, Timestamp};
use charter_policy::{ContainerFilter, FilterQuery, FilterReader, ListFilter, Page, Policy};
use charter_testkit::{
    model::{Filter, ListQuestion, Mutation, World},
    random::History,
    workload::{Conflict, OBJECT_TYPE},
};
use std::collections::BTreeSet;

const QUESTIONS: usize = 24;

/// Returns 1,000 random histories, and 10,000 with `CHARTER_TEST_FULL=1`. Each twentieth is long, for deeper folders.
pub(crate) fn histories() -> impl Iterator<Item = History> {
    let count = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 10_000 } else { 1_000 };
    (0..count).map(|seed| if seed % 20 == 0 { History::long(seed, 200) } else { History::of(seed) })
}

pub(crate) fn query_of(question: &ListQuestion) -> FilterQuery<'_> {
    let ListQuestion { user, key, object_type, within } = question;
    FilterQuery { user: *user, permission: key, object_type, within: *within }
}

pub(crate) fn as_model(filter: &ContainerFilter) -> Filter {
    let set = |ids: &[ObjectId]| ids.iter().copied().collect();
    let ListFilter { all, top, parents, allow, deny, .. } = &filter.base;
    let parents = parents.iter().chain(filter.container_parents.values().flatten()).copied().collect();
    Filter { all: *all, top: *top, parents, allow: set(allow), deny: set(deny) }
}

/// Returns what a filter selects of all objects of the type, also outside the question's folder.
pub(crate) fn selected(world: &World, question: &ListQuestion, filter: &Filter) -> BTreeSet<ObjectId> {
    let of_type = world.objects.iter().filter(|object| object.object_type.as_str() == question.object_type);
    of_type.filter(|object| filter.selects(object)).map(|object| object.id).collect()
}

pub(crate) fn allowed(policy: &Policy, question: &ListQuestion, now: Timestamp) -> BTreeSet<ObjectId> {
    let found = policy.allowed_objects(question.user, &question.key, question.object_type, now, Page::ALL);
    let lies_within =
        |object: &ObjectId| question.within.is_none_or(|folder| policy.is_below(*object, folder));
    found.objects.into_iter().filter(lies_within).collect()
}

fn filter_of(policy: &Policy, question: &ListQuestion, now: Timestamp) -> ContainerFilter {
    policy.container_filter(&query_of(question), None, FilterReader::Unrestricted, now).unwrap()
}

/// Whether each parent is listed under its own type, and the filter of folders alone is refused if it would be short.
fn separates_types(policy: &Policy, question: &ListQuestion, filter: &ContainerFilter) -> bool {
    let are_of = |name: &str, ids: &[ObjectId]| {
        ids.iter().all(|id| policy.type_of_object(*id).unwrap().as_str() == name)
    };
    let of_folders = policy.list_filter(&query_of(question), FilterReader::Unrestricted, filter.base.at);
    are_of("folder", &filter.base.parents)
        && filter.container_parents.iter().all(|(name, ids)| are_of(name.as_str(), ids))
        && of_folders.ok() == filter.container_parents.is_empty().then(|| filter.base.clone())
}

pub(super) fn difference(history: &History, mutation: Option<Mutation>) -> Option<String> {
    let policy = folded(&history.events()).ok()?;
    let world = model_of(history, mutation);
    history.list_questions(&world, QUESTIONS).iter().find_map(|question| {
        let filter = filter_of(&policy, question, history.now);
        let actual = as_model(&filter);
        let expected = world.list_filter(question, history.now);
        let is_right = actual == expected
            && separates_types(&policy, question, &filter)
            && filter.base.complete
            && filter.base.version == policy.version()
            && selected(&world, question, &actual) == allowed(&policy, question, history.now);
        (!is_right).then(|| format!("{question:?}\n  model  {expected:?}\n  policy {filter:?}"))
    })
}

#[test]
fn filter_selects_the_allowed_objects_of_random_worlds() {
    for history in histories() {
        folded(&history.events()).unwrap();
        if difference(&history, None).is_some() {
            report(&history, |history| difference(history, None));
        }
    }
}

#[test]
fn filter_selects_the_allowed_objects_of_a_large_world_full_of_conflicts() {
    let conflict = Conflict::new(7);
    let events: Vec<_> = conflict.events().collect();
    let policy = folded(&events).unwrap();
    let world = World::of(events.iter().map(|(_, event)| event));
    let mut denied = 0;
    for (user, key, _) in conflict.questions(1).take(150) {
        for object_type in ["folder", OBJECT_TYPE] {
            let question = ListQuestion { user, key: key.clone(), object_type, within: None };
            let filter = as_model(&filter_of(&policy, &question, conflict.now()));
            let expected = allowed(&policy, &question, conflict.now());
            assert_eq!(selected(&world, &question, &filter), expected, "{question:?}");
            denied += filter.deny.len();
        }
    }
    assert!(denied > 100, "too few exceptions: {denied}");
}

#[test]
fn filter_stays_the_same_while_it_is_valid() {
    let mut changed_at_the_end = 0;
    for history in histories() {
        let policy = folded(&history.events()).unwrap();
        for question in history.list_questions(&model_of(&history, None), QUESTIONS / 4) {
            let at = |time: Timestamp| as_model(&filter_of(&policy, &question, time));
            let filter = filter_of(&policy, &question, history.now);
            let end = filter.base.valid_until.unwrap_or(Timestamp::MAX);
            let last_valid = Timestamp::from_micros(end.as_micros() - 1).unwrap();
            assert!(end > history.now, "seed {}: {question:?}", history.seed);
            assert_eq!(at(last_valid), as_model(&filter), "seed {}: {question:?}", history.seed);
            changed_at_the_end += usize::from(at(end) != as_model(&filter));
        }
    }
    assert!(changed_at_the_end > 50, "{changed_at_the_end}");
}

/// The random worlds must be rich enough to show a wrong rule in a filter.
#[test]
fn broken_rules_are_found_in_filters() {
    for mutation in [
        Mutation::IgnoreInherits,
        Mutation::InheritanceOffKeepsGlobal,
        Mutation::InheritanceOffStopsAdministrators,
        Mutation::IgnoreChildType,
        Mutation::DirectChildrenReachDeeper,
        Mutation::GroupBeforeUser,
        Mutation::AllowBeatsDeny,
        Mutation::FarthestScopeFirst,
        Mutation::IgnoreNotBefore,
    ] {
        assert!(histories().any(|history| difference(&history, Some(mutation)).is_some()), "{mutation:?}");
    }
}
