//! The changes and periods of access in random histories, compared with the naive model.

use crate::as_of::log;
use charter_events::{Pattern, Scope, Timestamp};
use charter_policy::{
    DiffChange, Policy,
    changes::{AccessChange, AccessFilter, AccessReplay, AccessRow, AccessState, Places, RowPosition},
    periods::{
        PagePosition, Period, PeriodCause, PeriodError, PeriodQuestion, PermissionSelection, QuestionParts,
    },
    work,
};
use charter_replay_tools::{
    as_of::fold_to,
    commands::Commands,
    periods::{KnownLog, PeriodReader, PeriodsError, Reading, Start},
};
use charter_store::{AsOf, LogStore, as_of::head_at, chain};
use charter_testkit::{
    Rng,
    random::History,
    short_or_full,
    timeline::{self, Moment, Question, State, Timeline},
};
use std::collections::BTreeSet;

#[derive(Clone, Copy)]
struct Limits {
    rows: usize,
    steps_max: u64,
    /// Whether the reading pauses after every command.
    pauses: bool,
}

const ONE_PAGE: Limits = Limits { rows: usize::MAX, steps_max: u64::MAX, pauses: false };
/// Stands for the start of a period that was open before the reader's first state.
const EARLIER: Moment = Moment { version: 0, at: Timestamp::MIN, is_command: false };

fn real(asked: &Question) -> PeriodQuestion {
    let question = match asked.user {
        Some(user) => PeriodQuestion::what(user, asked.permission.clone(), Some(asked.scope), asked.contents),
        None => PeriodQuestion::who(asked.permission.clone().unwrap(), asked.scope, asked.contents),
    };
    question.with_every_place(asked.every_place)
}

async fn pages(
    reader: PeriodReader<'_>,
    start: &Start,
    question: &PeriodQuestion,
    limits: Limits,
) -> Result<Vec<Vec<Period>>, PeriodsError> {
    let mut pages = Vec::new();
    let mut next = Some(PagePosition::default());
    while let Some(first) = next {
        let start = Start { policy: start.policy.clone(), head: start.head };
        let mut reading = reader.begin(question, start, first, limits.steps_max)?;
        let page = loop {
            reading = reader.read_on(reading, |_, _| limits.pauses).await?;
            if let Reading::Finished(list) = &reading {
                break list.page(first, limits.rows);
            }
        };
        assert!(page.next.is_none_or(|next| next > first));
        next = page.next;
        pages.push(page.periods);
    }
    Ok(pages)
}

fn moment(cause: &PeriodCause) -> Moment {
    assert_eq!(
        cause.command.is_some(),
        cause.grants.is_empty(),
        "there is exactly one kind of cause: {cause:?}"
    );
    Moment { version: cause.version.get(), at: cause.at, is_command: cause.command.is_some() }
}

fn as_in_model(periods: &[Period]) -> Vec<timeline::Period> {
    let mut single = Vec::new();
    for period in periods {
        single.extend(period.permissions.iter().map(|permission| timeline::Period {
            user: period.user,
            scope: period.object.as_ref().map_or(Scope::Global, |object| Scope::Object(object.id)),
            permission: permission.clone(),
            began: period.began.as_deref().map_or(EARLIER, moment),
            ended: period.ended.as_deref().map(moment),
            partial: period.partial,
            clock_corrected: period.clock_corrected,
            through: period.through.iter().map(|grant| grant.id).collect(),
        }));
    }
    single.sort();
    single
}

#[tokio::test]
async fn periods_equal_those_of_the_naive_model() {
    let mut seen = BTreeSet::new();
    for seed in 0..short_or_full(100, 2_000) {
        let history = History::over_time(seed);
        let timeline = Timeline::of(&history);
        let store = log(&history).await;
        let head = store.head().await.unwrap();
        let policy = fold_to(&store, &head, |_| ()).await.unwrap();
        let known = KnownLog { store: &store, head, policy: &policy, now: history.now, ends_at: None };
        let mut rng = Rng::new(seed);
        for asked in timeline.questions(&mut rng) {
            let span = known.span(AsOf::Time(asked.span.start), Some(AsOf::Time(asked.span.end)));
            let span = span.await.unwrap().unwrap();
            let mut expected = timeline.periods(&asked);
            let reader = PeriodReader { log: known, span: &span };
            let mut start = reader.before_first_event();
            if rng.percent(25) {
                start.head = head_at(&store, span.states.first.version).await.unwrap().unwrap();
                start.policy = fold_to(&store, &start.head, |_| ()).await.unwrap();
                forget_causes_until(&mut expected, start.head.offset.get());
            }
            let limits = Limits { rows: *rng.pick(&[2, 1_000]), pauses: seed % 4 == 0, ..ONE_PAGE };

            let found = pages(reader, &start, &real(&asked), limits).await.unwrap().concat();

            assert_eq!(as_in_model(&found), expected, "seed {seed}: {asked:?}");
            let causes = found.iter().flat_map(|period| period.began.iter().chain(&period.ended));
            seen.extend(
                causes.map(|cause| cause.command.as_ref().map_or("time", |command| command.type_name)),
            );
            seen.extend(found.iter().filter(|period| period.clock_corrected).map(|_| "corrected"));
        }
    }
    for cause in
        ["time", "corrected", "object.moved", "role.permissions_changed", "ceiling.set", "user.suspended"]
    {
        assert!(seen.contains(cause), "no period had `{cause}`: {seen:?}");
    }
}

#[tokio::test]
async fn periods_of_a_wildcard_a_role_and_two_permissions_equal_those_of_the_naive_model() {
    let mut compared = [0; 3];
    for seed in 0..short_or_full(40, 1_000) {
        let history = History::over_time(seed);
        let timeline = Timeline::of(&history);
        let store = log(&history).await;
        let head = store.head().await.unwrap();
        let policy = fold_to(&store, &head, |_| ()).await.unwrap();
        let known = KnownLog { store: &store, head, policy: &policy, now: history.now, ends_at: None };
        let mut rng = Rng::new(seed);
        for asked in timeline.questions(&mut rng).into_iter().filter(|asked| asked.user.is_none()) {
            let span = known.span(AsOf::Time(asked.span.start), Some(AsOf::Time(asked.span.end)));
            let span = span.await.unwrap().unwrap();
            let reader = PeriodReader { log: known, span: &span };
            let at_end = fold_to(&store, &span.last_head, |_| ()).await.unwrap();
            let parts = QuestionParts {
                scope: Some(asked.scope),
                contents: asked.contents,
                every_place: asked.every_place,
                ..QuestionParts::default()
            };
            let state = timeline.states.iter().rfind(|it| it.version == span.last_head.offset.get()).unwrap();
            for (kind, case) in cases(&timeline, state, &asked, &mut rng).into_iter().enumerate() {
                let Some(Case { permissions, with, expected }) = case else { continue };
                let parts = QuestionParts { permissions: Some(permissions), with, ..parts.clone() };
                let question = parts.question(&policy, &at_end).unwrap();
                let limits = Limits { rows: *rng.pick(&[5, 1_000]), ..ONE_PAGE };

                let found =
                    pages(reader, &reader.before_first_event(), &question, limits).await.unwrap().concat();

                assert_eq!(as_in_model(&found), expected, "seed {seed}: {parts:?} {asked:?}");
                compared[kind] += expected.len();
            }
        }
    }
    assert!(compared.iter().all(|periods| *periods > 50), "{compared:?}");
}

struct Case {
    permissions: PermissionSelection,
    with: Option<charter_events::PermissionKey>,
    expected: Vec<timeline::Period>,
}

/// Returns a question about a wildcard, one about a role and one about two permissions, as far as the world has those.
fn cases(timeline: &Timeline, at_end: &State, asked: &Question, rng: &mut Rng) -> [Option<Case>; 3] {
    let of_all = timeline.periods(&Question { permission: None, ..asked.clone() });
    let case_of = |permissions, patterns: &[Pattern]| {
        let expected =
            of_all.iter().filter(|it| patterns.iter().any(|pattern| pattern.matches(&it.permission)));
        Case { permissions, with: None, expected: expected.cloned().collect() }
    };
    let key = asked.permission.clone().unwrap();
    let namespace = key.as_str().split('.').next().unwrap();
    let wildcard: Pattern =
        if rng.percent(50) { Pattern::all() } else { format!("{namespace}.*").parse().unwrap() };
    let of_role = rng.any(&at_end.world.roles.iter().collect::<Vec<_>>());
    let of_role =
        of_role.map(|role| case_of(PermissionSelection::Role(role.id.to_string()), &role.permissions));
    let others: Vec<_> = at_end.world.keys.iter().filter(|other| **other != key).collect();
    let of_both = rng.any(&others).map(|second| {
        let mut expected = timeline.periods(&Question { with: Some(second.clone()), ..asked.clone() });
        expected.extend(
            expected.clone().into_iter().map(|it| timeline::Period { permission: second.clone(), ..it }),
        );
        expected.sort();
        Case { permissions: PermissionSelection::Key(key.clone()), with: Some(second.clone()), expected }
    });
    [Some(case_of(PermissionSelection::Wildcard(wildcard.clone()), &[wildcard])), of_role, of_both]
}

fn forget_causes_until(periods: &mut [timeline::Period], version: u64) {
    for timeline::Period { began, .. } in periods.iter_mut() {
        if began.version < version || (began.version == version && began.is_command) {
            *began = EARLIER;
        }
    }
    periods.sort();
}

#[tokio::test]
async fn small_budget_gives_the_same_periods_on_more_pages_or_a_refusal() {
    let history = History::crowded(1);
    let store = log(&history).await;
    let head = store.head().await.unwrap();
    let policy = fold_to(&store, &head, |_| ()).await.unwrap();
    let known = KnownLog { store: &store, head, policy: &policy, now: history.now, ends_at: None };
    let span = known.span(AsOf::Time(Timestamp::MIN), None).await.unwrap().unwrap();
    let reader = PeriodReader { log: known, span: &span };
    let start = reader.before_first_event();
    let key = policy.permissions().next().unwrap().key.clone();
    let user = policy.users().find(|user| policy.allows_anywhere(user.id, &key, history.now)).unwrap().id;
    for question in [
        PeriodQuestion::who(key.clone(), Scope::Global, true),
        PeriodQuestion::who(key, Scope::Global, true).with_every_place(true),
        PeriodQuestion::what(user, None, None, false),
    ] {
        let before = work::steps_taken();
        let whole = pages(reader, &start, &question, ONE_PAGE).await.unwrap();
        let steps_max = (work::steps_taken() - before) * 9 / 10;

        let divided = pages(reader, &start, &question, Limits { steps_max, ..ONE_PAGE }).await.unwrap();
        let refused = pages(reader, &start, &question, Limits { steps_max: 100, ..ONE_PAGE }).await;

        assert!(whole.len() == 1 && divided.len() > 1);
        assert_eq!(divided.concat(), whole.concat());
        assert!(matches!(refused, Err(PeriodsError::Periods(PeriodError::TooLarge))));
    }
}

/// Reads a change in tiny pages, and applies its rows to an index. No row may repeat what the index has.
fn apply_rows(index: &mut BTreeSet<String>, change: &AccessChange) {
    let mut next = Some(RowPosition::default());
    while let Some(from) = next {
        let page = change.rows(from, 2, 300);
        for AccessRow { user, permission, scope, change, .. } in page.rows {
            let entry = format!("{user} {permission} {scope:?}");
            assert!(if change == DiffChange::Gained { index.insert(entry) } else { index.remove(&entry) });
        }
        assert!(page.next.is_none_or(|next| next > from));
        next = page.next;
    }
}

fn naive_index(state: &State, filter: &AccessFilter, asked: &Question) -> BTreeSet<String> {
    let world = &state.world;
    let mut places = state.places(asked.scope, asked.contents);
    if let Some(wanted) = &filter.object_type {
        places.retain(|place| {
            world.objects.iter().any(|it| place.object() == Some(it.id) && it.object_type == *wanted)
        });
    }
    let mut index = BTreeSet::new();
    for user in world.users.iter().map(|user| user.id).filter(|id| asked.user.is_none_or(|user| user == *id))
    {
        for key in world.keys.iter().filter(|key| asked.permission.as_ref().is_none_or(|asked| asked == *key))
        {
            let allowed = places.iter().filter(|scope| world.check(user, key, **scope, state.now).allowed);
            index.extend(allowed.map(|scope| format!("{user} {key} {scope:?}")));
        }
    }
    index
}

#[tokio::test]
async fn rows_of_the_changes_keep_an_index_equal_to_the_naive_model() {
    for seed in 0..short_or_full(30, 500) {
        let history = History::over_time(seed);
        let timeline = Timeline::of(&history);
        let store = log(&history).await;
        let head = store.head().await.unwrap();
        for asked in timeline.questions(&mut Rng::new(seed)) {
            let contents = asked.scope.object().map_or(Places::All, Places::Within);
            let filter = AccessFilter {
                permission: asked.permission.clone(),
                user: asked.user,
                places: if asked.contents { contents } else { Places::One(asked.scope) },
                object_type: asked.every_place.then(|| "server".parse().unwrap()),
                ..AccessFilter::default()
            };
            let mut replay =
                AccessReplay::new(filter.clone(), AccessState { policy: Policy::new(), now: Timestamp::MIN });
            let mut commands = Commands::new(&store, chain::empty(head.log_id), head);
            let mut index = BTreeSet::new();
            for state in timeline.states.iter().skip(1) {
                let change = if state.is_command {
                    replay.apply(&commands.next().await.unwrap().unwrap().events).unwrap()
                } else {
                    replay.pass_time(state.now)
                };
                change.iter().for_each(|change| apply_rows(&mut index, change));
                while let Some(change) = replay.pass_time(state.now) {
                    apply_rows(&mut index, &change);
                }
                assert_eq!(
                    index,
                    naive_index(state, &filter, &asked),
                    "seed {seed} at {}: {filter:?}",
                    state.version
                );
            }
        }
    }
}
