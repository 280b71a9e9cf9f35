//! Tests that dead grants and objects cost next to nothing, and that freeing them changes no answer.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use charter_events::{Actor, Event, EventMeta, ObjectCreated, ObjectDeleted, Scope};
use charter_policy::{
    DiffBounds, DiffFilter, DiffScope, FoldError, Page, Policy, Position, SummaryOptions, work,
};
use charter_testkit::{
    Rng,
    random::History,
    short_or_full,
    workload::{Aging, RbacW, Size, Turnover},
};
use std::collections::BTreeMap;

const UNBOUNDED: DiffBounds = DiffBounds { rows_max: usize::MAX, steps_max: u64::MAX };

fn aging() -> Aging {
    Aging::new(&RbacW::new(Size::Xs, 1))
}

fn continued(policy: &Policy, events: impl IntoIterator<Item = (EventMeta, Event)>) -> Policy {
    let mut policy = policy.clone();
    events.into_iter().for_each(|(meta, event)| policy.apply(&meta, &event).unwrap());
    policy
}

fn aged(events: u64) -> Policy {
    continued(&Policy::new(), aging().events(events))
}

fn reloaded(policy: &Policy) -> Policy {
    Policy::from_snapshot(&policy.to_snapshot().unwrap()).unwrap()
}

fn snapshot_growth(young: &Policy, old: &Policy) -> usize {
    old.to_snapshot().unwrap().len() - young.to_snapshot().unwrap().len()
}

fn apply_next(policy: &mut Policy, event: impl Into<Event>) -> Result<(), FoldError> {
    let offset = policy.version().plus(1).unwrap();
    let meta = EventMeta { offset, recorded_at: policy.recorded_at(), actor: Actor::System };
    policy.apply(&meta, &event.into())
}

fn creations(events: u64) -> impl Iterator<Item = ObjectCreated> {
    aging().events(events).filter_map(|(_, event)| match event {
        Event::ObjectCreated(created) => Some(created),
        _ => None,
    })
}

#[test]
fn snapshot_grows_by_less_than_fifteen_bytes_for_each_event() {
    let young = aged(20_000);
    let old = aged(120_000);
    assert_eq!(old.existing_object_count(), young.existing_object_count());
    assert_eq!(old.existing_grant_count(), young.existing_grant_count());
    let growth = snapshot_growth(&young, &old);
    assert!(growth < 15 * 100_000, "{growth}");
}

#[test]
fn snapshot_grows_by_less_than_eight_bytes_for_each_event_if_documents_have_no_external_id() {
    let young = aged(0);
    let mut old = young.clone();
    for created in creations(60_000).skip(young.object_count()) {
        let object = created.object;
        apply_next(&mut old, ObjectCreated { external_id: None, owner: None, ..created }).unwrap();
        apply_next(&mut old, ObjectDeleted { object }).unwrap();
    }
    let events = old.version().get() - young.version().get();
    assert!((snapshot_growth(&young, &old) as u64) < 8 * events);
}

/// The figures are those of `docs/reference/sizing.md`.
#[test]
fn dead_items_take_no_more_of_a_snapshot_than_the_manual_says() {
    const ROUNDS: usize = 5_000;
    for (kind, bytes_max) in [
        (Turnover::Document, 78),
        (Turnover::Grant, 0),
        (Turnover::Token, 0),
        (Turnover::AccessRequest, 280),
        (Turnover::Escalation, 320),
        (Turnover::User, 105),
    ] {
        let mut aging = aging();
        let young = continued(&Policy::new(), (0..ROUNDS).flat_map(|_| aging.round(kind)));
        let old = continued(&young, (0..ROUNDS).flat_map(|_| aging.round(kind)));
        let bytes = snapshot_growth(&young, &old) / ROUNDS;
        assert!(bytes <= bytes_max, "{kind:?} takes {bytes} bytes");
    }
}

/// Release 0.4.0 printed this digest for the same log, with `charter system replay verify`.
#[test]
fn aged_log_has_the_digest_of_the_release_that_freed_nothing() {
    let policy = aged(100_000);
    for digest in [policy.digest(), reloaded(&policy).digest()] {
        let text = digest.map(|byte| format!("{byte:02x}")).concat();
        assert_eq!(text, "233f05075c180f2d2b9a364a1436d5b300cb5a4b830828e49ef620d0ed3ef116");
    }
}

#[test]
fn survivors_keep_their_positions_and_a_dead_items_position_continues_a_list() {
    let mut objects = BTreeMap::new();
    let mut grants = BTreeMap::new();
    let mut policy = Policy::new();
    for (meta, event) in aging().events(60_000) {
        match &event {
            Event::ObjectCreated(e) => assert_eq!(objects.insert(objects.len() as u64, e.object), None),
            Event::GrantIssued(e) => assert_eq!(grants.insert(grants.len() as u64, e.grant), None),
            _ => {}
        }
        policy.apply(&meta, &event).unwrap();
        if meta.offset.get().is_multiple_of(7_001) {
            policy = reloaded(&policy);
        }
    }
    assert_eq!(policy.object_count(), objects.len());
    assert_eq!(policy.grant_count(), grants.len());
    objects.retain(|_, id| policy.object(*id).is_some());
    grants.retain(|_, id| policy.grant(*id).is_some());
    for after in (0..policy.grant_count() as u64).step_by(499) {
        let listed = policy.objects_after(Some(Position::new(after))).map(|it| (it.position, it.id));
        assert!(listed.eq(objects.range(after + 1..).map(|(at, id)| (Position::new(*at), *id))));
        let listed = policy.grants_after(Some(Position::new(after))).map(|it| (it.position, it.id));
        assert!(listed.eq(grants.range(after + 1..).map(|(at, id)| (Position::new(*at), *id))));
    }
}

#[test]
fn id_of_a_deleted_object_stays_known_and_is_never_used_again() {
    let policy = reloaded(&aged(30_000));
    for (number, created) in creations(40_000).enumerate() {
        let is_known = number < policy.object_count();
        assert_eq!(policy.ever_had_object(created.object), is_known);
        let again = apply_next(&mut policy.clone(), ObjectCreated { external_id: None, ..created });
        assert_eq!(matches!(again, Err(FoldError::AlreadyExists { .. })), is_known);
    }
}

#[test]
fn lists_and_searches_take_no_steps_for_dead_items() {
    let steps = |policy: Policy| {
        // The first search builds the index.
        policy.candidates_with_all(Vec::new()).for_each(drop);
        let before = work::steps_taken();
        policy.objects().for_each(drop);
        policy.grants().for_each(drop);
        policy.candidates_with_all(vec!["do".to_owned()]).for_each(drop);
        work::steps_taken() - before
    };
    assert_eq!(steps(aged(100_000)), steps(aged(10_000)));
}

#[test]
fn search_finds_each_scattered_survivor_among_few_candidates() {
    let policy = aged(60_000);
    for name in (100..Aging::DOCUMENTS).map(Aging::document_name) {
        let candidates: Vec<_> = policy.candidates_with_all(vec![name.clone()]).collect();
        assert!(candidates.iter().any(|object| object.name.as_str() == name), "{name}");
        assert!(candidates.len() < Aging::DOCUMENTS / 2, "{name}");
    }
}

#[test]
fn comparisons_name_objects_and_grants_that_only_one_state_has() {
    let young = aged(20_000);
    let old = aged(40_000);
    let now = old.recorded_at();
    let exists =
        |scope: Scope| scope.object().is_some_and(|id| young.object(id).or(old.object(id)).is_some());
    let filter = DiffFilter { user: Some(RbacW::user_id(50)), ..DiffFilter::default() };
    let options = SummaryOptions { filter, looks_ahead: false, applicable_only: false, steps_max: u64::MAX };
    for (before, after) in [(&young, &old), (&old, &young)] {
        let rows = before.diff(now, after, now, &options.filter, UNBOUNDED).rows;
        assert!(!rows.is_empty());
        assert!(rows.iter().all(|row| matches!(row.scope, DiffScope::At(scope) if exists(scope))));
        let summary = before.summarize(now, after, now, &options);
        assert_eq!(summary.totals.losing, 1);
        for line in summary.lines() {
            assert!(line.places().all(|place| exists(place.scope())));
            assert!(line.causes().all(|cause| young.grant(cause.grant).or(old.grant(cause.grant)).is_some()));
        }
    }
}

/// Returns all lists, and the answers to random questions.
fn answers(policy: &Policy, earlier: &Policy, mut rng: Rng) -> Vec<String> {
    let now = policy.recorded_at();
    let users: Vec<_> = policy.users().map(|user| user.id).collect();
    let keys: Vec<_> = policy.permissions().map(|permission| permission.key).collect();
    let objects: Vec<_> = policy.objects().chain(earlier.objects()).collect();
    let mut answers = vec![format!("{:?}", policy.digest())];
    answers.extend(policy.objects().map(|object| format!("{object:?}")));
    answers.extend(policy.grants().map(|grant| format!("{grant:?}")));
    answers.extend(policy.escalations().map(|escalation| format!("{escalation:?}")));
    answers.extend(policy.access_requests().map(|request| format!("{request:?}")));
    let objects: Vec<_> = objects.iter().collect();
    for _ in 0..10 {
        let (Some(user), Some(key), Some(object)) = (rng.any(&users), rng.any(&keys), rng.any(&objects))
        else {
            break;
        };
        let scope = Scope::Object(object.id);
        let page = Page::first(20);
        let filter = DiffFilter { user: Some(user), key: Some(key.clone()), scope: None, every_place: true };
        answers.extend([
            format!("{:?}", policy.check(user, key, scope, now)),
            format!("{:?}", policy.who_can(key, scope, now, page)),
            format!("{:?}", policy.allowed_objects(user, key, object.object_type.as_str(), now, page)),
            format!("{:?}", earlier.diff(now, policy, now, &filter, UNBOUNDED).rows),
        ]);
    }
    answers
}

fn assert_loading_changes_no_answer(events: &[(EventMeta, Event)], seed: u64) {
    let mut rng = Rng::new(seed);
    let mut running = Policy::new();
    let mut restarted = Policy::new();
    let mut rest = events;
    while !rest.is_empty() {
        let (part, later) = rest.split_at(rng.between(1, events.len() / 4).min(rest.len()));
        rest = later;
        let next_running = continued(&running, part.iter().cloned());
        let next_restarted = reloaded(&continued(&restarted, part.iter().cloned()));
        let questions = rng.bits();
        let expected = answers(&next_running, &running, Rng::new(questions));
        let found = answers(&next_restarted, &restarted, Rng::new(questions));
        assert_eq!(found.len(), expected.len(), "seed {seed}");
        assert_eq!(found.iter().zip(&expected).find(|(one, two)| one != two), None, "seed {seed}");
        running = next_running;
        restarted = next_restarted;
    }
}

#[test]
fn policy_that_was_loaded_at_random_points_gives_the_same_answers() {
    for seed in 0..short_or_full(5, 100) {
        assert_loading_changes_no_answer(&History::long(seed, 3_000).events(), seed);
    }
    for seed in 0..short_or_full(1, 10) {
        let events: Vec<_> = Aging::new(&RbacW::new(Size::Xs, seed)).events(40_000).collect();
        assert_loading_changes_no_answer(&events, seed);
    }
}
