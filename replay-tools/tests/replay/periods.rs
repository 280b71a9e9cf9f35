//! The changes and periods of access in random histories, compared with the naive model.

use crate::as_of::log;
use charter_events::{Scope, Timestamp};
use charter_policy::{
    DiffChange, Policy,
    changes::{AccessChange, AccessFilter, AccessReplay, AccessRow, AccessState, Places, RowPosition},
    periods::{PageLimits, Period, PeriodCause, PeriodError, PeriodQuestion},
    work,
};
use charter_replay_tools::{
    as_of::fold_to,
    commands::Commands,
    periods::{KnownLog, PeriodReader, PeriodsError},
};
use charter_store::{AsOf, LogStore, as_of::head_at, chain};
use charter_testkit::{
    Rng,
    random::History,
    short_or_full,
    timeline::{self, Moment, Question, State, Timeline},
};
use std::collections::BTreeSet;

const ONE_PAGE: PageLimits = PageLimits { first: 0, rows: usize::MAX, steps_max: u64::MAX };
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
    reader: &PeriodReader<'_>,
    question: &PeriodQuestion,
    limits: PageLimits,
) -> Result<Vec<Vec<Period>>, PeriodsError> {
    let mut pages = Vec::new();
    let mut next = Some(0);
    while let Some(first) = next {
        let page = reader.page(question, PageLimits { first, ..limits }).await?.page;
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
            let mut reader = PeriodReader::from_first_event(known, &span);
            if rng.percent(25) {
                reader.start_head = head_at(&store, span.states.first.version).await.unwrap().unwrap();
                reader.start = fold_to(&store, &reader.start_head, |_| ()).await.unwrap();
                forget_causes_until(&mut expected, reader.start_head.offset.get());
            }
            let limits = PageLimits { rows: *rng.pick(&[2, 1_000]), ..ONE_PAGE };

            let found = pages(&reader, &real(&asked), limits).await.unwrap().concat();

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
    let reader = PeriodReader::from_first_event(known, &span);
    let key = policy.permissions().next().unwrap().key.clone();
    let user = policy.users().find(|user| policy.allows_anywhere(user.id, &key, history.now)).unwrap().id;
    for question in
        [PeriodQuestion::who(key, Scope::Global, true), PeriodQuestion::what(user, None, None, false)]
    {
        let before = work::steps_taken();
        let whole = pages(&reader, &question, ONE_PAGE).await.unwrap();
        let steps_max = (work::steps_taken() - before) * 9 / 10;

        let divided = pages(&reader, &question, PageLimits { steps_max, ..ONE_PAGE }).await.unwrap();
        let refused = pages(&reader, &question, PageLimits { steps_max: 100, ..ONE_PAGE }).await;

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
                applicable_only: false,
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
