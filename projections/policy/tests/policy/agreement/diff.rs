//! Compares diffs with the model, for every single user, key and scope.

use crate::agreement::fixture::folded;
use charter_events::{Event, EventMeta, Offset, PermissionKey, Scope, Timestamp, UserId};
use charter_policy::{Diff, DiffBound, DiffBounds, DiffChange, DiffFilter, DiffRow, DiffScope, Policy};
use charter_testkit::{
    History as TestHistory, Rng, at,
    clock::plus_micros,
    ids,
    model::{Difference, World},
    random::History,
    short_or_full, to_group, to_user,
};
use std::collections::{BTreeMap, BTreeSet};

const UNBOUNDED: DiffBounds = DiffBounds { rows_max: usize::MAX, steps_max: u64::MAX };
const HOUR: i64 = 3_600_000_000;

/// A history that is cut in two, and the times at which the two states are evaluated.
pub(super) struct SplitHistory {
    pub(super) history: History,
    events: Vec<(EventMeta, Event)>,
    pub(super) cut: usize,
    pub(super) at: [Timestamp; 2],
}

impl SplitHistory {
    pub(super) fn of(seed: u64, crowded: bool) -> Self {
        Self::split(if crowded { History::crowded(seed) } else { History::of(seed) })
    }

    pub(super) fn split(history: History) -> Self {
        let mut rng = Rng::part(history.seed, 31, 0);
        let events = history.events();
        // In some cases the first state is empty, or both are the same.
        let cut = if rng.percent(50) { rng.below(events.len() + 1) } else { events.len() - rng.below(9) };
        // Never before the last record, because an end that was recorded has passed.
        let offsets = [0, 0, 1, HOUR, 2 * HOUR, 5 * HOUR];
        let at =
            [plus_micros(history.now, *rng.pick(&offsets)), plus_micros(history.now, *rng.pick(&offsets))];
        Self { history, events, cut, at }
    }

    /// Returns both states. The second is a clone of the first with the later events applied.
    pub(super) fn policies(&self) -> [Policy; 2] {
        let (events, later) = self.events.split_at(self.cut);
        let before = folded(events).unwrap();
        let mut after = before.clone();
        for (meta, event) in later {
            after.apply(meta, event).unwrap();
        }
        [before, after]
    }

    pub(super) fn worlds(&self) -> [World; 2] {
        let world = |events: &[(EventMeta, Event)]| World::of(events.iter().map(|(_, event)| event));
        [world(self.events.split_at(self.cut).0), world(&self.events)]
    }
}

fn row_set(diff: &Diff) -> BTreeSet<Difference> {
    let rows = diff.rows.iter().map(|row| Difference {
        user: row.user,
        scope: match row.scope {
            DiffScope::Everywhere => None,
            DiffScope::At(scope) => Some(scope),
        },
        key: row.key.clone(),
        gained: row.change == DiffChange::Gained,
    });
    let found: BTreeSet<Difference> = rows.collect();
    assert_eq!(found.len(), diff.rows.len(), "a row occurs twice");
    assert_eq!(diff.ended_by, None);
    found
}

pub(super) fn assert_matches_model(cut: &SplitHistory) {
    let [before, after] = cut.policies();
    let [world, later] = cut.worlds();
    let [at_before, at_after] = cut.at;
    for every_place in [false, true] {
        let filter = DiffFilter { every_place, ..DiffFilter::default() };
        let diff = before.diff(at_before, &after, at_after, &filter, UNBOUNDED);
        let expected = world.diff(at_before, &later, at_after, every_place);
        let rows = row_set(&diff);
        assert!(
            rows == expected,
            "seed {}, cut at {} of {}, every place: {every_place}\n missing {:?}\n unexpected {:?}\n{}",
            cut.history.seed,
            cut.cut,
            cut.events.len(),
            expected.difference(&rows).next(),
            rows.difference(&expected).next(),
            cut.history.to_text()
        );
        for row in &diff.rows {
            let scope = match row.scope {
                DiffScope::Everywhere => Scope::Global,
                DiffScope::At(scope) => scope,
            };
            assert_eq!(row.before, before.check(row.user, &row.key, scope, at_before), "{row:?}");
            assert_eq!(row.after, after.check(row.user, &row.key, scope, at_after), "{row:?}");
        }
        // In the opposite direction the rows are the same, with gained and lost swapped.
        let back = row_set(&after.diff(at_after, &before, at_before, &filter, UNBOUNDED));
        let reversed: BTreeSet<_> =
            expected.into_iter().map(|row| Difference { gained: !row.gained, ..row }).collect();
        assert_eq!(back, reversed, "seed {}", cut.history.seed);
    }
}

#[test]
fn diff_lists_exactly_the_changed_decisions() {
    let mut non_empty = 0;
    let worlds = short_or_full(1_500, 6_000);
    for seed in 0..worlds {
        let cut = SplitHistory::of(seed, false);
        assert_matches_model(&cut);
        let [before, after] = cut.policies();
        let diff = before.diff(cut.at[0], &after, cut.at[1], &DiffFilter::default(), UNBOUNDED);
        non_empty += u64::from(!diff.is_empty());
    }
    assert!(non_empty > worlds / 2, "only {non_empty} of {worlds} worlds have a difference");
}

#[test]
fn diff_follows_the_grants_and_members_of_all_people() {
    for seed in 0..300 {
        assert_matches_model(&SplitHistory::split(History::with_all_people(seed)));
    }
}

#[test]
fn diff_of_crowded_worlds_lists_all_changed_decisions() {
    for seed in 0..6 {
        assert_matches_model(&SplitHistory::of(seed, true));
    }
}

#[test]
fn diff_with_a_broken_rule_differs_from_the_model() {
    use charter_testkit::model::Mutation;
    let differs = |seed: u64, mutation| {
        let cut = SplitHistory::of(seed, false);
        let [before, after] = cut.policies();
        let world = |events: &[(EventMeta, Event)]| {
            World::broken(Some(mutation), events.iter().map(|(_, event)| event))
        };
        let one = world(cut.events.split_at(cut.cut).0);
        let two = world(&cut.events);
        let filter = DiffFilter { every_place: true, ..DiffFilter::default() };
        let diff = before.diff(cut.at[0], &after, cut.at[1], &filter, UNBOUNDED);
        row_set(&diff) != one.diff(cut.at[0], &two, cut.at[1], true)
    };
    for mutation in [Mutation::IgnoreExpiry, Mutation::IgnoreInherits, Mutation::IgnoreReach] {
        assert!((0..2_000).any(|seed| differs(seed, mutation)), "{mutation:?} is not detected");
    }
}

#[test]
fn diff_of_states_without_shared_pages_is_the_same() {
    for seed in 0..400 {
        let cut = SplitHistory::of(seed, false);
        let [before, after] = cut.policies();
        let reloaded = Policy::from_snapshot(&after.to_snapshot().unwrap()).unwrap();
        let filter = DiffFilter::default();
        let near = before.diff(cut.at[0], &after, cut.at[1], &filter, UNBOUNDED);
        let far = before.diff(cut.at[0], &reloaded, cut.at[1], &filter, UNBOUNDED);
        assert_eq!(near.rows, far.rows, "seed {seed}");
    }
}

#[test]
fn filtered_diff_contains_only_the_matching_rows() {
    for seed in 0..short_or_full(400, 1_500) {
        let cut = SplitHistory::of(seed, false);
        let [before, after] = cut.policies();
        let diff = |filter: &DiffFilter| before.diff(cut.at[0], &after, cut.at[1], filter, UNBOUNDED);
        let every_place = DiffFilter { every_place: true, ..DiffFilter::default() };
        let merged = diff(&DiffFilter::default()).rows;
        let all = diff(&every_place).rows;
        let Some(some) = all.get(seed as usize % all.len().max(1)) else { continue };
        let DiffScope::At(scope) = some.scope else { panic!("{some:?}") };
        let of_user = diff(&DiffFilter { user: Some(some.user), ..DiffFilter::default() }).rows;
        assert!(of_user.iter().eq(merged.iter().filter(|row| row.user == some.user)), "seed {seed}");
        let of_key = diff(&DiffFilter { key: Some(some.key.clone()), ..DiffFilter::default() }).rows;
        assert!(of_key.iter().eq(merged.iter().filter(|row| row.key == some.key)), "seed {seed}");
        // With a filter by scope, an administrator's rows are not merged.
        let at_scope = diff(&DiffFilter { scope: Some(scope), ..DiffFilter::default() }).rows;
        assert!(at_scope.iter().eq(all.iter().filter(|row| row.scope == some.scope)), "seed {seed}");
        let one = DiffFilter {
            user: Some(some.user),
            scope: Some(scope),
            key: Some(some.key.clone()),
            every_place: false,
        };
        assert_eq!(diff(&one).rows, std::slice::from_ref(some), "seed {seed}");
    }
}

#[test]
fn diffs_of_single_events_add_up_to_the_whole_diff() {
    for seed in 0..150 {
        let history = History::of(seed);
        let events = history.events();
        let filter = DiffFilter { every_place: true, ..DiffFilter::default() };
        // The clock advances by a quarter of an hour with each event, so that grants begin and end in between.
        let time = |number: usize| plus_micros(history.now, HOUR / 4 * number as i64);
        let mut at_last = Policy::new();
        let mut sum = BTreeMap::<(UserId, Scope, PermissionKey), i32>::new();
        for (number, (meta, event)) in events.iter().enumerate() {
            let mut next = at_last.clone();
            next.apply(meta, event).unwrap();
            let diff = at_last.diff(time(number), &next, time(number + 1), &filter, UNBOUNDED);
            for row in row_set(&diff) {
                let one = if row.gained { 1 } else { -1 };
                *sum.entry((row.user, row.scope.unwrap(), row.key)).or_default() += one;
            }
            at_last = next;
        }
        sum.retain(|_, sum| *sum != 0);
        let ends = Policy::new().diff(time(0), &at_last, time(events.len()), &filter, UNBOUNDED);
        let ends: BTreeMap<_, _> = row_set(&ends)
            .into_iter()
            .map(|row| ((row.user, row.scope.unwrap(), row.key), if row.gained { 1 } else { -1 }))
            .collect();
        assert_eq!(sum, ends, "seed {seed}\n{}", history.to_text());
    }
}

/// Each command of a long history, compared at its own time: the changes add up.
#[test]
fn diffs_of_5000_commands_add_up_to_the_whole_diff() {
    for seed in 0..3 {
        let history = History::long(seed, 5_000);
        let filter = DiffFilter { every_place: true, ..DiffFilter::default() };
        let mut events = history.events().into_iter();
        let mut policy = Policy::new();
        let mut now = Timestamp::MIN;
        let mut sum = BTreeMap::<(UserId, Scope, PermissionKey), i32>::new();
        let mut rows = 0;
        let mut unchanged = 0;
        for step in &history.steps {
            let mut next = policy.clone();
            for (meta, event) in events.by_ref().take(step.events.len()) {
                next.apply(&meta, &event).unwrap();
            }
            let diff = policy.diff(now, &next, step.at, &filter, UNBOUNDED);
            rows += diff.rows.len();
            unchanged += usize::from(diff.is_empty());
            for row in row_set(&diff) {
                let one = if row.gained { 1 } else { -1 };
                *sum.entry((row.user, row.scope.unwrap(), row.key)).or_default() += one;
            }
            policy = next;
            now = step.at;
        }
        sum.retain(|_, sum| *sum != 0);
        let ends = Policy::new().diff(Timestamp::MIN, &policy, now, &filter, UNBOUNDED);
        let ends: BTreeMap<_, _> = row_set(&ends)
            .into_iter()
            .map(|row| ((row.user, row.scope.unwrap(), row.key), if row.gained { 1 } else { -1 }))
            .collect();
        assert!(
            rows > 5_000 && unchanged > 500,
            "seed {seed}: {rows} rows, {unchanged} commands changed nothing"
        );
        assert_eq!(sum, ends, "seed {seed}");
    }
}

pub(super) fn small() -> TestHistory {
    TestHistory::new()
        .object_type("core", "folder")
        .object_type("m", "server")
        .keys(&["m.s.x", "m.s.y"], &["server"])
        .role("r", "both", ["m.s.*"])
        .user("admin")
        .user("ann")
        .user("bob")
        .group("team", ["ann"])
        .folder("f", None)
        .object("server", "s", Some("f"), None)
        .object("server", "t", None, None)
}

#[test]
fn administrator_is_one_row_a_key_and_limits_are_reported() {
    let events = small().role("star", "global", ["*"]).events().to_vec();
    let before = folded(&events).unwrap();
    let whole = small()
        .role("star", "global", ["*"])
        .grant("a", to_user("admin").role("star"))
        .grant("g", to_group("team").role("r").on("folder", "f"));
    let after = folded(whole.events()).unwrap();
    let now = at("2026-06-01T00:00:00Z");
    let diff = |bounds| before.diff(now, &after, now, &DiffFilter::default(), bounds);
    let all = diff(UNBOUNDED);
    let everywhere = all.rows.iter().filter(|row| row.scope == DiffScope::Everywhere);
    assert_eq!(everywhere.map(|row| row.user).collect::<BTreeSet<_>>(), [ids::user("admin")].into());
    let anns: Vec<_> = all.rows.iter().filter(|row| row.user == ids::user("ann")).collect();
    let scopes: BTreeSet<_> = anns.iter().map(|row| row.scope).collect();
    let folder = ids::folder("f");
    let server = ids::object("server", "s");
    assert_eq!(scopes, [folder, server].map(|id| DiffScope::At(Scope::Object(id))).into());
    assert_eq!(anns.len(), 4, "two keys on two scopes: {anns:?}");
    let limited = diff(DiffBounds { rows_max: 3, ..UNBOUNDED });
    assert_eq!((limited.ended_by, limited.rows.as_slice()), (Some(DiffBound::Rows), &all.rows[..3]));
    let stopped = diff(DiffBounds { steps_max: all.steps - 1, ..UNBOUNDED });
    assert_eq!(stopped.ended_by, Some(DiffBound::Steps));
    assert!(stopped.rows.len() < all.rows.len());
    assert_eq!(diff(DiffBounds { rows_max: all.rows.len(), steps_max: all.steps }), all);
}

#[test]
fn diff_of_a_clone_costs_only_what_changed() {
    let mut crowded = small();
    for number in 0..1_500 {
        let user = format!("user-{number}");
        let object = format!("object-{number}");
        crowded = crowded
            .user(&user)
            .object("server", &object, None, Some(&user))
            .grant(&format!("to-{number}"), to_user(&user).role("r").on("server", &object));
    }
    let steps = |history: TestHistory| {
        let before = folded(history.events()).unwrap();
        let head = before.version();
        let mut after = before.clone();
        for (meta, event) in history.grant("one-more", to_user("bob").role("r").on("server", "t")).events() {
            if meta.offset > head {
                after.apply(meta, event).unwrap();
            }
        }
        assert!(after.version() > Offset::ZERO && after.version() > head);
        let now = at("2026-06-01T00:00:00Z");
        let diff = before.diff(now, &after, now, &DiffFilter::default(), UNBOUNDED);
        assert_eq!(diff.rows.len(), 2, "{:?}", diff.rows);
        diff.steps
    };
    assert_eq!(steps(small()), steps(crowded));
}

/// One user can have as many rows as there are scopes and keys. So the row limit must also limit what is evaluated, not
/// only what is returned.
#[test]
fn diff_of_one_user_stops_at_the_row_limit() {
    let mut history = small();
    for number in 0..400 {
        history = history.object("server", &format!("server-{number}"), Some("f"), None);
    }
    let before = folded(history.events()).unwrap();
    let head = before.version();
    let mut after = before.clone();
    for (meta, event) in history.grant("g", to_user("bob").role("r").on("folder", "f")).events() {
        if meta.offset > head {
            after.apply(meta, event).unwrap();
        }
    }
    let now = at("2026-06-01T00:00:00Z");
    let diff = |bounds| before.diff(now, &after, now, &DiffFilter::default(), bounds);
    let all = diff(UNBOUNDED);
    assert_eq!(all.rows.len(), 2 * 402, "two keys on the folder and the objects in it");
    // Each decision is evaluated in two states, and each evaluation visits something.
    assert!(all.steps >= 3 * 2 * 402, "{} steps", all.steps);
    let limited = diff(DiffBounds { rows_max: 5, ..UNBOUNDED });
    assert_eq!((limited.ended_by, limited.rows.as_slice()), (Some(DiffBound::Rows), &all.rows[..5]));
    assert!(
        all.steps - limited.steps > 2 * 2 * 390,
        "{} of {} steps for five rows",
        limited.steps,
        all.steps
    );
    // A comparison that reaches the step limit returns the rows found so far.
    let stopped = diff(DiffBounds { steps_max: all.steps - 100, ..UNBOUNDED });
    assert_eq!(stopped.ended_by, Some(DiffBound::Steps));
    assert!((300..804).contains(&stopped.rows.len()), "{}", stopped.rows.len());
}

#[test]
fn rows_that_keep_rejects_do_not_count_towards_the_limit() {
    let before = folded(small().events()).unwrap();
    let whole = small()
        .grant("g", to_group("team").role("r").on("folder", "f"))
        .grant("b", to_user("bob").role("r").on("server", "t"));
    let after = folded(whole.events()).unwrap();
    let now = at("2026-06-01T00:00:00Z");
    let bobs = |row: &DiffRow| row.user == ids::user("bob");
    let rows = |rows_max, keep: &dyn Fn(&DiffRow) -> bool| {
        let bounds = DiffBounds { rows_max, ..UNBOUNDED };
        before.diff_where(now, &after, now, &DiffFilter::default(), bounds, keep)
    };
    let all = rows(usize::MAX, &|_| true);
    let of_bob = rows(2, &bobs);
    assert!(all.rows.len() > 2);
    assert!(of_bob.rows.iter().eq(all.rows.iter().filter(|row| bobs(row))));
    assert_eq!((of_bob.rows.len(), of_bob.ended_by), (2, None));
    assert_eq!(rows(1, &bobs).ended_by, Some(DiffBound::Rows));
    assert_eq!(rows(0, &|_| false).ended_by, None);
}
