//! Expands summaries to single decisions, and compares them with the model.

use super::{
    diff::{SplitHistory, small},
    fixture::folded,
};
use charter_events::{ObjectId, PermissionKey, Scope, Timestamp};
use charter_policy::{
    CauseKind, Completeness, DiffChange, DiffFilter, LineKind, LineView, Policy, Summary, SummaryOptions,
    Totals,
};
use charter_testkit::{
    History, at, ids,
    model::{Difference, Reason, World},
    short_or_full, to_group, to_user,
};
use std::collections::{BTreeMap, BTreeSet};

const NOW: &str = "2026-06-01T00:00:00Z";

fn everything() -> SummaryOptions {
    let filter = DiffFilter { every_place: true, ..DiffFilter::default() };
    SummaryOptions { filter, looks_ahead: false, applicable_only: false, steps_max: u64::MAX }
}

/// The objects of both worlds, each in the folder that the later one gives it.
struct Places(BTreeMap<ObjectId, Placed>);

struct Placed {
    parent: Option<ObjectId>,
    is_container: bool,
}

impl Places {
    fn of(before: &World, after: &World) -> Self {
        let objects = before.objects.iter().chain(&after.objects);
        let is_container = |name: &str| before.is_container_type(name) || after.is_container_type(name);
        Self(
            objects
                .map(|it| {
                    (it.id, Placed { parent: it.parent, is_container: is_container(it.object_type.as_str()) })
                })
                .collect(),
        )
    }

    fn path(&self, scope: Scope) -> Vec<Scope> {
        let above = |scope: &Scope| match scope {
            Scope::Global => None,
            Scope::Object(id) => Some(self.0.get(id)?.parent.map_or(Scope::Global, Scope::Object)),
        };
        std::iter::successors(Some(scope), above).collect()
    }

    fn expand_line(&self, line: &LineView<'_>) -> Vec<Difference> {
        let mut all = Vec::new();
        let gained = line.change() == DiffChange::Gained;
        let scopes = self.0.iter().map(|(id, it)| (Scope::Object(*id), it.is_container));
        for (scope, is_container) in scopes.chain([(Scope::Global, true)]) {
            let path = self.path(scope);
            for place in line.places() {
                let levels = path.iter().position(|above| *above == place.scope());
                if !levels.is_some_and(|levels| line.extent().covers(levels, is_container)) {
                    continue;
                }
                let mut excepted = BTreeSet::new();
                for exception in place.exceptions().filter(|it| path.contains(&Scope::Object(it.object()))) {
                    let keys = exception.permissions();
                    excepted
                        .extend(exception.users().flat_map(|user| keys.iter().map(move |key| (user, *key))));
                }
                for user in line.users() {
                    let keys = line.permissions().into_iter().filter(|key| !excepted.contains(&(user, *key)));
                    all.extend(keys.map(|key| Difference {
                        user,
                        scope: Some(scope),
                        key: key.clone(),
                        gained,
                    }));
                }
            }
        }
        all
    }

    /// Returns the decisions that differ at a time; `None` is that of the comparison.
    fn expand(&self, summary: &Summary<'_>, time: Option<Timestamp>) -> BTreeSet<Difference> {
        assert_eq!(summary.completeness, Completeness::Whole);
        let holds =
            |line: &LineView<'_>| line.from() <= time && line.until().is_none_or(|end| time < Some(end));
        let lines = summary.lines().filter(|line| line.kind() == LineKind::Access).filter(holds);
        let all: Vec<Difference> = lines.flat_map(|line| self.expand_line(&line)).collect();
        let distinct: BTreeSet<Difference> = all.iter().cloned().collect();
        assert_eq!(distinct.len(), all.len(), "two lines cover one decision");
        distinct
    }
}

fn totals_of(differences: &BTreeSet<Difference>) -> Totals {
    let count = |gained| {
        differences.iter().filter(|it| it.gained == gained).map(|it| it.user).collect::<BTreeSet<_>>().len()
    };
    Totals { gaining: count(true), losing: count(false) }
}

fn assert_same(found: &BTreeSet<Difference>, expected: &BTreeSet<Difference>, cut: &SplitHistory) {
    assert!(
        found == expected,
        "seed {}, cut at {}\n missing {:?}\n unexpected {:?}\n{}",
        cut.history.seed,
        cut.cut,
        expected.difference(found).next(),
        found.difference(expected).next(),
        cut.history.to_text()
    );
}

/// Returns whether anything differs.
pub(super) fn assert_matches_model(cut: &SplitHistory) -> bool {
    let [before, after] = cut.policies();
    let [world, later] = cut.worlds();
    let [at_before, at_after] = cut.at;
    let expected = world.diff(at_before, &later, at_after, true);
    let summary = before.summarize(at_before, &after, at_after, &everything());
    assert_same(&Places::of(&world, &later).expand(&summary, None), &expected, cut);
    assert_eq!(summary.totals, totals_of(&expected), "seed {}", cut.history.seed);
    assert!(summary.lines().all(|line| line.kind() != LineKind::Access || line.causes().len() > 0));

    let back = after.summarize(at_after, &before, at_before, &everything());
    let reversed = expected.iter().map(|it| Difference { gained: !it.gained, ..it.clone() }).collect();
    assert_same(&Places::of(&later, &world).expand(&back, None), &reversed, cut);
    !expected.is_empty()
}

#[test]
fn expanded_summary_equals_the_difference_of_the_model() {
    let differing = (0..10_000).filter(|seed| assert_matches_model(&SplitHistory::of(*seed, false))).count();
    assert!(differing > 5_000, "only {differing} of 10,000 worlds have a difference");
}

#[test]
fn summary_follows_the_grants_and_members_of_all_people() {
    let histories = (0..300).map(charter_testkit::random::History::with_all_people).map(SplitHistory::split);
    let differing = histories.filter(assert_matches_model).count();
    assert!(differing > 150, "only {differing} of 300 worlds have a difference");
}

#[test]
fn summary_of_crowded_worlds_equals_the_model() {
    assert!((0..4).filter(|seed| assert_matches_model(&SplitHistory::of(*seed, true))).count() > 0);
}

#[test]
fn summary_that_looks_ahead_equals_the_model_at_every_later_time() {
    let mut with_later_lines = 0;
    for seed in 0..short_or_full(300, 1_000) {
        let cut = SplitHistory::of(seed, false);
        let [before, after] = cut.policies();
        let [world, later] = cut.worlds();
        let now = cut.at[0];
        let summary =
            before.summarize(now, &after, now, &SummaryOptions { looks_ahead: true, ..everything() });
        let boundaries =
            world.grants.iter().chain(&later.grants).flat_map(|it| [it.not_before, it.expires_at]);
        let times: BTreeSet<_> = boundaries.filter(|time| *time > Some(now)).chain([None]).collect();
        let places = Places::of(&world, &later);
        let mut ever = BTreeSet::new();
        for time in times {
            let expected = world.diff(time.unwrap_or(now), &later, time.unwrap_or(now), true);
            assert_same(&places.expand(&summary, time), &expected, &cut);
            ever.extend(expected);
        }
        assert_eq!(summary.totals, totals_of(&ever), "seed {seed}");
        with_later_lines += usize::from(summary.lines().any(|line| line.from().is_some()));
    }
    assert!(with_later_lines > short_or_full(25, 100), "{with_later_lines}");
}

#[test]
fn summary_leaves_out_only_what_its_options_say() {
    for seed in 0..short_or_full(400, 1_500) {
        let cut = SplitHistory::of(seed, false);
        let [before, after] = cut.policies();
        let [world, later] = cut.worlds();
        let [at_before, at_after] = cut.at;
        let all = world.diff(at_before, &later, at_after, true);
        let places = Places::of(&world, &later);
        let assert_keeps = |options: SummaryOptions, keep: &dyn Fn(&Difference) -> bool| {
            let summary = before.summarize(at_before, &after, at_after, &options);
            let expected = all.iter().filter(|it| keep(it)).cloned().collect();
            let mut found = places.expand(&summary, None);
            // A line on a folder has the permissions of all types in it.
            found.retain(|it| !options.applicable_only || applies(&before, &after, it));
            assert_same(&found, &expected, &cut);
            assert_eq!(summary.totals, totals_of(&expected), "seed {seed}, {options:?}");
        };
        assert_keeps(SummaryOptions { applicable_only: true, ..everything() }, &|it| {
            applies(&before, &after, it)
        });
        assert_keeps(SummaryOptions { filter: DiffFilter::default(), ..everything() }, &|it| {
            let reason = |world: &World, now| world.check(it.user, &it.key, Scope::Global, now).reason;
            [reason(&world, at_before), reason(&later, at_after)] != [Reason::Administrator; 2]
        });
        let Some(some) = all.iter().nth(seed as usize % all.len().max(1)) else { continue };
        let with = |filter| SummaryOptions { filter, ..everything() };
        let unfiltered = everything().filter;
        assert_keeps(with(DiffFilter { user: Some(some.user), ..unfiltered.clone() }), &|it| {
            it.user == some.user
        });
        assert_keeps(with(DiffFilter { scope: some.scope, ..unfiltered.clone() }), &|it| {
            it.scope == some.scope
        });
        assert_keeps(with(DiffFilter { key: Some(some.key.clone()), ..unfiltered }), &|it| {
            it.key == some.key
        });
    }
}

fn applies(before: &Policy, after: &Policy, difference: &Difference) -> bool {
    let Some(Scope::Object(id)) = difference.scope else { return true };
    let object_type = after.type_of_object(id).or_else(|| before.type_of_object(id)).unwrap();
    let permissions =
        [before, after].into_iter().filter_map(|policy| policy.permission(difference.key.as_str()));
    permissions.into_iter().any(|permission| permission.applies_to_type(object_type))
}

#[test]
fn summary_that_reaches_its_limit_says_how_much_of_it_is_exact() {
    let mut seen = Vec::new();
    for seed in 0..1_500 {
        let cut = SplitHistory::of(seed, false);
        let [before, after] = cut.policies();
        let within = |steps_max| {
            before.summarize(cut.at[0], &after, cut.at[1], &SummaryOptions { steps_max, ..everything() })
        };
        let whole = within(u64::MAX);
        for steps_max in [whole.steps / 3, whole.steps * 9 / 10].into_iter().filter(|max| *max < whole.steps)
        {
            let limited = within(steps_max);
            assert_ne!(limited.completeness, Completeness::Whole, "seed {seed}");
            let Totals { gaining, losing } = limited.totals;
            assert!(gaining <= whole.totals.gaining && losing <= whole.totals.losing, "seed {seed}");
            assert!(
                limited.completeness == Completeness::Partial || limited.totals == whole.totals,
                "seed {seed}"
            );
            seen.push(limited.completeness);
        }
    }
    assert!(seen.iter().filter(|it| **it == Completeness::NumbersOnly).count() > 50);
}

/// The states before and after some more events.
fn states(history: History, change: impl FnOnce(History) -> History) -> [Policy; 2] {
    let before = folded(history.events()).unwrap();
    let mut after = before.clone();
    for (meta, event) in change(history).events().iter().filter(|(meta, _)| meta.offset > before.version()) {
        after.apply(meta, event).unwrap();
    }
    [before, after]
}

fn preview<'p>([before, after]: &'p [Policy; 2]) -> Summary<'p> {
    let options = SummaryOptions { looks_ahead: true, applicable_only: true, ..everything() };
    before.summarize(at(NOW), after, at(NOW), &options)
}

/// A group of many users, and a folder with many servers.
fn crowd(users: usize, servers: usize) -> History {
    let names: Vec<String> = (0..users).map(|number| format!("user-{number}")).collect();
    let history = names.iter().fold(small(), |history, name| history.user(name));
    let history = history.group("all", names.iter().map(String::as_str));
    (0..servers)
        .fold(history, |history, number| history.object("server", &format!("s{number}"), Some("f"), None))
}

#[test]
fn grant_to_a_group_is_one_line_with_its_exceptions() {
    let history = crowd(40, 30)
        .grant("own", to_user("user-1").role("r").on("server", "s7"))
        .grant("has", to_user("user-2").role("r").on("folder", "f"));
    let states = states(history, |it| it.grant("new", to_group("all").role("r").on("folder", "f")));
    let summary = preview(&states);
    assert_eq!(summary.totals, Totals { gaining: 39, losing: 0 });
    let [line] = summary.lines().collect::<Vec<_>>()[..] else { panic!("{summary:?}") };
    let group = line.group().unwrap();
    assert_eq!((group.group, group.except), (ids::group("all"), vec![ids::user("user-2")]));
    assert_eq!(line.role(), Some(ids::role("r")));
    assert_eq!(
        line.permissions().into_iter().map(PermissionKey::as_str).collect::<Vec<_>>(),
        ["m.s.x", "m.s.y"]
    );
    let causes: Vec<_> = line.causes().map(|cause| (cause.kind, cause.grant)).collect();
    assert_eq!(causes, [(CauseKind::Grant, ids::grant("new"))]);
    let exceptions = line.places().flat_map(|place| place.exceptions());
    let exceptions: Vec<_> = exceptions.map(|it| (it.object(), it.users().collect::<Vec<_>>())).collect();
    assert_eq!(exceptions, [(ids::object("server", "s7"), vec![ids::user("user-1")])]);
}

#[test]
fn cost_is_the_sum_of_users_and_objects_and_not_their_product() {
    let steps = |users, servers| {
        let states =
            states(crowd(users, servers), |it| it.grant("g", to_group("all").role("r").on("folder", "f")));
        preview(&states).steps
    };
    assert!(steps(400, 400) < 400 * 3, "{}", steps(400, 400));
    let elsewhere = |servers| {
        let states =
            states(crowd(10, servers), |it| it.grant("g", to_user("bob").role("r").on("server", "t")));
        preview(&states).steps
    };
    assert_eq!(elsewhere(1), elsewhere(500));
}
