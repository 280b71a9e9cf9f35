//! The naive model of periods. It keeps the world after every command and at every start and end of any grant, and asks
//! about every user in each of those states.

use crate::{
    Rng,
    clock::plus_micros,
    model::{Answer, World},
    random::History,
};
use charter_events::{Event, GrantExpired, GrantId, PermissionKey, Scope, Timestamp, UserId};
use std::{collections::BTreeSet, ops::Range, rc::Rc};

pub struct State {
    pub world: Rc<World>,
    pub version: u64,
    /// The time that the clock showed.
    pub now: Timestamp,
    pub is_command: bool,
    is_correction: bool,
}

impl State {
    /// Returns the scope and the scopes above it; none if the scope does not exist.
    pub fn path(&self, scope: Scope) -> Vec<Scope> {
        let Scope::Object(id) = scope else { return vec![Scope::Global] };
        let Some(object) = self.world.objects.iter().find(|object| object.id == id) else {
            return Vec::new();
        };
        [vec![scope], self.path(object.parent.map_or(Scope::Global, Scope::Object))].concat()
    }

    /// Returns the answers for each key on each place. It returns none unless each key is allowed on some place.
    fn answers<'a>(
        &self,
        user: UserId,
        keys: impl Iterator<Item = &'a PermissionKey>,
        places: &[Scope],
    ) -> Vec<Answer> {
        let of_key = |key| places.iter().map(|place| self.world.check(user, key, *place, self.now)).collect();
        let of_keys: Vec<Vec<Answer>> = keys.map(of_key).collect();
        if of_keys.iter().all(|answers| answers.iter().any(|it| it.allowed)) {
            of_keys.concat()
        } else {
            Vec::new()
        }
    }

    /// Returns a scope if it exists, and with `contents` all objects in it.
    pub fn places(&self, scope: Scope, contents: bool) -> Vec<Scope> {
        let all = self.world.objects.iter().map(|object| Scope::Object(object.id)).chain([Scope::Global]);
        all.filter(|place| *place == scope || (contents && self.path(*place).contains(&scope))).collect()
    }
}

/// A question in the terms of the API.
#[derive(Debug, Clone)]
pub struct Question {
    pub user: Option<UserId>,
    pub permission: Option<PermissionKey>,
    /// A second permission that the user must have at the same time.
    pub with: Option<PermissionKey>,
    pub scope: Scope,
    pub contents: bool,
    pub every_place: bool,
    pub span: Range<Timestamp>,
}

/// The start or end of a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    pub version: u64,
    pub at: Timestamp,
    pub is_command: bool,
}

/// A period of one permission.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Period {
    pub user: UserId,
    pub scope: Scope,
    pub permission: PermissionKey,
    pub began: Moment,
    pub ended: Option<Moment>,
    pub partial: bool,
    pub clock_corrected: bool,
    pub through: BTreeSet<GrantId>,
}

/// The states of a span, by their indexes.
struct Selection {
    states: Range<usize>,
    misdated: Vec<Range<usize>>,
}

/// All states of a history, in the order of the log. The first state is that of the empty log.
pub struct Timeline {
    pub states: Vec<State>,
    end: Timestamp,
}

impl Timeline {
    pub fn of(history: &History) -> Self {
        let empty = State {
            world: Rc::default(),
            version: 0,
            now: Timestamp::MIN,
            is_command: true,
            is_correction: false,
        };
        let mut timeline = Self { states: vec![empty], end: history.now };
        for step in &history.steps {
            let corrected_from = match step.events.last() {
                Some(Event::ClockCorrected(correction)) => Some(correction.from),
                _ => None,
            };
            timeline.pass_time(corrected_from.unwrap_or(step.at));
            let mut world = World::clone(&timeline.last().world);
            step.events.iter().for_each(|event| world.apply(event));
            // The world ignores the record of an expiry. Such a grant must not return when the clock is set back.
            world.grants.retain(|grant| !step.events.contains(&GrantExpired { grant: grant.id }.into()));
            let version = timeline.last().version + step.events.len() as u64;
            let is_correction = corrected_from.is_some();
            timeline.states.push(State {
                world: Rc::new(world),
                version,
                now: step.at,
                is_command: true,
                is_correction,
            });
        }
        timeline.pass_time(history.now);
        timeline
    }

    fn last(&self) -> &State {
        &self.states[self.states.len() - 1]
    }

    fn pass_time(&mut self, until: Timestamp) {
        let last = self.last();
        let world = Rc::clone(&last.world);
        let version = last.version;
        let times = world.grants.iter().flat_map(|grant| [grant.not_before, grant.expires_at]).flatten();
        let times: BTreeSet<Timestamp> = times.filter(|time| last.now < *time && *time <= until).collect();
        for now in times {
            self.states.push(State {
                world: Rc::clone(&world),
                version,
                now,
                is_command: false,
                is_correction: false,
            });
        }
    }

    /// Returns a question of each kind. Their spans begin and end at the times of states, or a microsecond beside them.
    pub fn questions(&self, rng: &mut Rng) -> Vec<Question> {
        let keys = self.all(|state| state.world.keys.clone());
        let scopes = self.all(|state| state.places(Scope::Global, true));
        let parents =
            self.all(|state| state.world.objects.iter().filter_map(|object| object.parent).collect());
        let question = |kind: usize| {
            let mut time =
                || plus_micros(rng.pick(&self.states[1..]).now, *rng.pick(&[-1, 0, 0, 1])).min(self.end);
            let times = [time(), time()];
            let end = times[0].max(times[1]);
            let contents = kind % 2 == 1;
            let folder = rng.any(&parents).filter(|_| rng.percent(70)).map_or(Scope::Global, Scope::Object);
            Question {
                user: (kind >= 2).then(|| rng.pick(&self.last().world.users).id),
                permission: (kind < 2 || rng.percent(50)).then(|| rng.pick(&keys).clone()),
                with: None,
                scope: if contents { folder } else { *rng.pick(&scopes) },
                contents,
                every_place: rng.percent(30),
                span: times[0].min(times[1]).min(plus_micros(end, -1))..end,
            }
        };
        (0..4).map(question).collect()
    }

    fn all<T: Ord>(&self, of_state: impl Fn(&State) -> Vec<T>) -> Vec<T> {
        self.states.iter().flat_map(of_state).collect::<BTreeSet<T>>().into_iter().collect()
    }

    /// Returns the sorted answer to a question.
    pub fn periods(&self, question: &Question) -> Vec<Period> {
        let selection = self.select(&question.span);
        let states = &self.states[..selection.states.end];
        let places: Vec<_> =
            states.iter().map(|state| state.places(question.scope, question.contents)).collect();
        let is_whole = question.user.is_none() && !question.every_place;
        let scopes: BTreeSet<Scope> =
            if is_whole { [question.scope].into() } else { places.iter().flatten().copied().collect() };
        let users = self.last().world.users.iter().map(|user| user.id);
        let mut keys = self.all(|state| state.world.keys.clone());
        keys.retain(|key| question.permission.as_ref().is_none_or(|asked| asked == key));
        let mut periods = Vec::new();
        for user in users.filter(|user| question.user.is_none_or(|asked| asked == *user)) {
            for (key, scope) in keys.iter().flat_map(|key| scopes.iter().map(move |scope| (key, *scope))) {
                let check = |index: usize, place: Scope| {
                    states[index].world.check(user, key, place, states[index].now)
                };
                let answers_at = |index: usize| {
                    let asked = places[index].iter().copied().filter(|it| is_whole || *it == scope);
                    states[index].answers(
                        user,
                        [key].into_iter().chain(&question.with),
                        &Vec::from_iter(asked),
                    )
                };
                let answers: Vec<_> = (0..states.len()).map(answers_at).collect();
                let is_listed_at = |index: usize| {
                    let grants =
                        |place: Scope| Some(check(index, place)).filter(|it| it.allowed).map(|it| it.grants);
                    question.every_place
                        || scope == question.scope
                        || (places[index].contains(&scope)
                            && grants(scope) != grants(states[index].path(scope)[1]))
                };
                for run in allowed_runs(&answers) {
                    let in_span = run.start.max(selection.states.start)..run.end;
                    let mut around =
                        (run.start - 1..=run.end).filter(|index| selection.states.contains(index));
                    if in_span.is_empty() || !around.any(is_listed_at) {
                        continue;
                    }
                    let answers = || answers[in_span.clone()].iter().flatten();
                    periods.push(Period {
                        user,
                        scope,
                        permission: key.clone(),
                        began: self.moment(run.start),
                        ended: (run.end < states.len()).then(|| self.moment(run.end)),
                        partial: answers().any(|answer| !answer.allowed),
                        clock_corrected: selection
                            .misdated
                            .iter()
                            .any(|it| run.start < it.end && it.start < run.end),
                        through: answers().filter(|it| it.allowed).flat_map(|it| it.grants.clone()).collect(),
                    });
                }
            }
        }
        periods.sort();
        periods
    }

    fn select(&self, span: &Range<Timestamp>) -> Selection {
        let last_command = |before: usize, time: Timestamp| {
            self.states[..before].iter().rposition(|state| state.is_command && state.now <= time).unwrap_or(0)
        };
        let state_at = |time: Timestamp| {
            let version = self.states[last_command(self.states.len(), time)].version;
            self.states.iter().rposition(|state| state.version == version && state.now <= time).unwrap_or(0)
        };
        let mut states = state_at(span.start)..state_at(plus_micros(span.end, -1)) + 1;
        let mut misdated = Vec::new();
        for (index, state) in self.states.iter().enumerate().skip(states.start + 1) {
            let rightly_dated = last_command(index, state.now);
            if state.is_correction && self.states[rightly_dated].now < span.end {
                misdated.push(rightly_dated..index);
                states.end = states.end.max(index);
            }
        }
        Selection { states, misdated }
    }

    /// A state can't have begun after any state that follows it.
    fn moment(&self, index: usize) -> Moment {
        let State { version, now, is_command, .. } = self.states[index];
        Moment {
            version,
            at: self.states[index..].iter().fold(now, |at, later| at.min(later.now)),
            is_command,
        }
    }
}

/// Returns the longest ranges of states in which some answer allows.
fn allowed_runs(answers: &[Vec<Answer>]) -> Vec<Range<usize>> {
    let mut runs: Vec<Range<usize>> = Vec::new();
    for index in (0..answers.len()).filter(|index| answers[*index].iter().any(|answer| answer.allowed)) {
        match runs.last_mut() {
            Some(run) if run.end == index => run.end += 1,
            _ => runs.push(index..index + 1),
        }
    }
    runs
}
