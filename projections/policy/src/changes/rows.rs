//! One step of a log, and its rows: the decisions that the evaluator makes differently before and after the step.

use super::{
    causes::{ChangedDecision, ChangedFacts, Side},
    filter::{AccessFilter, Places, Resolved, entries_above, includes_key, scopes_above},
    regions::{self, AccessState, Region, Regions, Users},
};
use crate::{
    DiffChange, Policy,
    containers::index::{ContentIx, KeyIx, ObjectIx, UserIx, UserOrGroup},
    questions::evaluator::{Evaluation, Evaluator, RequestedPermission, Target, subjects_of},
    state::ancestry::Ancestry,
    summary::{PolicyAt, PolicyPair},
    work,
};
use charter_events::{Event, EventMeta, GrantId, Offset, PermissionKey, Scope, Timestamp, UserId};
use std::{collections::BTreeSet, ops::Range, sync::Arc};

/// Where a row stands among the rows of a change. The numbers follow the order of creation in the log, so every server
/// and every release gives a row the same position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct RowPosition {
    /// The number of the scope. The global scope has 0.
    pub place: u32,
    /// The number of the permission.
    pub permission: u32,
    /// The number of the user.
    pub user: u32,
}

pub(crate) const fn place_number(scope: ObjectIx) -> u32 {
    scope.0.wrapping_add(1)
}

pub(crate) const fn scope_of_place(place: u32) -> ObjectIx {
    ObjectIx(place.wrapping_sub(1))
}

/// A permission that a user gained or lost on a scope.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessRow {
    /// The user.
    pub user: UserId,
    /// The permission.
    pub permission: PermissionKey,
    /// The scope.
    pub scope: Scope,
    /// Whether the permission was gained or lost.
    pub change: DiffChange,
    /// The row's position.
    pub position: RowPosition,
}

/// A page of the rows of one change.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AccessRows {
    /// The rows, in the order of their positions.
    pub rows: Vec<AccessRow>,
    /// Where the next page begins, unless this page is the last.
    pub next: Option<RowPosition>,
}

/// What decided one row of a step.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct RowCauses {
    /// The deciding event of the command.
    pub event: Option<Offset>,
    /// The grants whose time came.
    pub grants: Vec<GrantId>,
}

/// What a command, or the start or end of grants, does to the decisions of a filter. Its rows are computed on demand.
#[derive(Debug, Clone)]
pub struct AccessChange {
    filter: AccessFilter,
    before: AccessState,
    after: AccessState,
    regions: Regions,
    facts: ChangedFacts,
}

impl AccessChange {
    /// Compares two states of one log. `events` are all events between the states.
    pub fn between(
        filter: &AccessFilter,
        before: AccessState,
        after: AccessState,
        events: &[(EventMeta, Event)],
    ) -> Self {
        let regions = regions::of_step(filter, &before, &after, events);
        Self { filter: filter.clone(), before, after, regions, facts: ChangedFacts::of(events) }
    }

    /// Returns the change in which all access of a state is gained.
    pub fn from_nothing(filter: &AccessFilter, state: AccessState) -> Self {
        let regions = regions::of_state(filter, &state.policy);
        let before = AccessState { policy: Policy::new(), now: state.now };
        Self { filter: filter.clone(), before, after: state, regions, facts: ChangedFacts::default() }
    }

    /// Returns the state before the change.
    pub const fn before(&self) -> &AccessState {
        &self.before
    }

    /// Returns the state after the change.
    pub const fn after(&self) -> &AccessState {
        &self.after
    }

    /// Returns the rows from a position on. The page ends early once it has taken `steps_max` steps of [work], so it
    /// may be empty although more rows follow. Each page gets further than the page before it.
    pub fn rows(&self, from: RowPosition, rows_max: usize, steps_max: u64) -> AccessRows {
        let policy = &self.after.policy;
        let places = self.places(from.place..u32::MAX);
        let steps_end = work::steps_taken().saturating_add(steps_max);
        let is_spent = |position: RowPosition| position > from && work::steps_taken() > steps_end;
        let mut rows = Vec::new();
        for place in places {
            let first_of_place = RowPosition { place, permission: 0, user: 0 };
            if is_spent(first_of_place) {
                return AccessRows { rows, next: Some(first_of_place) };
            }
            for comparison in self.comparisons(place) {
                let Some(permission) = policy.catalog.key_text(comparison.key) else { continue };
                if comparison.position(UserIx(u32::MAX)) < from {
                    continue;
                }
                let first = comparison.position(UserIx(0)).max(from);
                for user in comparison.users(first.user..u32::MAX) {
                    let position = comparison.position(user);
                    let change = comparison.change(user);
                    if is_spent(position) || (change.is_some() && rows.len() >= rows_max.max(1)) {
                        return AccessRows { rows, next: Some(position) };
                    }
                    rows.extend(change.map(|change| AccessRow {
                        user: policy.user_id(user),
                        permission: permission.clone(),
                        scope: self.pair().scope_of(comparison.scope),
                        change,
                        position,
                    }));
                }
            }
        }
        AccessRows { rows, next: None }
    }

    /// Returns whether the filter covers a position in both states, and both states allow it.
    pub fn is_kept(&self, position: RowPosition) -> bool {
        let scope = scope_of_place(position.place);
        let user = UserIx(position.user);
        let comparison = self.comparison(scope, KeyIx(position.permission), self.covering(scope));
        comparison.before(user).allowed() && comparison.after(user).allowed()
    }

    /// Returns what decided a row. Nothing did if the decision is the same in both states.
    pub fn causes(&self, position: RowPosition) -> RowCauses {
        let scope = scope_of_place(position.place);
        let key = KeyIx(position.permission);
        let user = UserIx(position.user);
        let comparison = self.comparison(scope, key, self.covering(scope));
        let before = Side { state: &self.before, evaluation: &comparison.before(user) };
        let after = Side { state: &self.after, evaluation: &comparison.after(user) };
        let is_gain = after.evaluation.allowed();
        if before.evaluation.allowed() == is_gain {
            return RowCauses::default();
        }
        let (allowing, refusing) = if is_gain { (after, before) } else { (before, after) };
        let decision = ChangedDecision { facts: &self.facts, user, key, scope, is_gain, allowing, refusing };
        let timed = decision.timed_grants().into_iter().map(|grant| self.pair().grant_id(grant));
        RowCauses { event: decision.event(), grants: sorted(timed.collect()) }
    }

    fn pair(&self) -> PolicyPair<'_> {
        PolicyPair {
            before: PolicyAt { policy: &self.before.policy, now: self.before.now },
            after: PolicyAt { policy: &self.after.policy, now: self.after.now },
            is_reversed: self.before.policy.version() > self.after.policy.version(),
        }
    }

    /// Returns the numbers of the places in the regions, in order.
    pub(crate) fn places(&self, range: Range<u32>) -> Vec<u32> {
        let policy = &self.after.policy;
        let mut places = Vec::new();
        for scope in self.regions.keys().copied() {
            if scopes_above(policy, scope).skip(1).any(|above| self.regions.contains_key(&above))
                && policy.objects.node(scope).is_some()
            {
                continue;
            }
            places.push(place_number(scope));
            if !matches!(self.filter.places, Places::One(_)) {
                places.extend(policy.objects.below(scope).map(|(object, _)| place_number(object)));
            }
        }
        places.retain(|place| range.contains(place));
        sorted(places)
    }

    /// Returns a comparison for each permission that may differ on a place, in order.
    pub(crate) fn comparisons(&self, place: u32) -> impl Iterator<Item = Comparison<'_>> {
        work::count(work::STEPS_OF_EVALUATION);
        let scope = scope_of_place(place);
        let covering = self.covering(scope);
        let keys =
            sorted(covering.into_iter().flatten().flat_map(|side| possible_keys(side, scope)).collect());
        keys.into_iter().map(move |key| self.comparison(scope, key, covering))
    }

    /// Returns the filter in each of the two states in which it covers a scope.
    fn covering(&self, scope: ObjectIx) -> [Option<Resolved<'_>>; 2] {
        [&self.before, &self.after]
            .map(|state| self.filter.resolve(&state.policy).filter(|side| side.covers(scope)))
    }

    fn comparison<'a>(
        &'a self,
        scope: ObjectIx,
        key: KeyIx,
        covering: [Option<Resolved<'a>>; 2],
    ) -> Comparison<'a> {
        let [before, after] = covering;
        Comparison {
            change: self,
            scope,
            key,
            before: before.and_then(|side| Question::new(side, scope, key, self.before.now)),
            after: after.and_then(|side| Question::new(side, scope, key, self.after.now)),
        }
    }

    fn has_user(&self, region: &Region, user: UserIx) -> bool {
        match &region.users {
            Users::Everyone => true,
            Users::Listed(users) => users.contains(&user),
            Users::Of(subject) => match subject.unpack() {
                UserOrGroup::User(own) => own == user,
                UserOrGroup::Group(group) => {
                    self.after.policy.groups.members(group).is_some_and(|it| it.contains(&user))
                }
            },
        }
    }
}

/// Returns the keys that may be allowed on a scope. For one user, these are the keys of their grants above the scope.
fn possible_keys(side: Resolved<'_>, scope: ObjectIx) -> Vec<KeyIx> {
    if let Some(key) = side.key {
        return vec![key];
    }
    let catalog = &side.policy.catalog;
    let is_followed = |key: &KeyIx| catalog.key_text(*key).is_some_and(|text| side.follows_key(text));
    let registered = catalog.registered.values().copied().filter(is_followed);
    let Some(principal) = side.principal else { return registered.collect() };
    let entries = entries_above(side.policy, scope)
        .flat_map(|entries| subjects_of(principal).flat_map(move |subject| entries.addressed_to(subject)));
    let contents: Vec<ContentIx> = sorted(entries.map(|entry| entry.content).collect());
    if contents.is_empty() {
        return Vec::new();
    }
    registered
        .filter(|key| contents.iter().any(|content| includes_key(side.policy, *content, *key)))
        .collect()
}

fn sorted<T: Ord>(mut items: Vec<T>) -> Vec<T> {
    work::count(items.len() as u64);
    items.sort_unstable();
    items.dedup();
    items
}

/// One permission on one scope in one state, ready to be evaluated for many users.
#[derive(Clone, Copy)]
struct Question<'a> {
    side: Resolved<'a>,
    requested: RequestedPermission<'a>,
    target: Target,
    now: Timestamp,
}

impl<'a> Question<'a> {
    fn new(side: Resolved<'a>, scope: ObjectIx, key: KeyIx, now: Timestamp) -> Option<Self> {
        let requested = side.policy.registered_permission_by_ix(key)?;
        let target =
            if scope == ObjectIx::NONE { Target::GLOBAL } else { side.policy.target_of_object(scope)? };
        side.applies(key, scope).then_some(Self { side, requested, target, now })
    }

    fn evaluate(self, user: UserIx) -> Evaluation {
        let policy = self.side.policy;
        let Some(principal) = policy.active_principal_by_ix(user) else { return Evaluation::default() };
        Evaluator::new(policy, self.now).evaluate(principal, self.requested, self.target)
    }
}

/// One permission on one scope, in both states. A state in which the filter does not cover them allows nothing.
pub(crate) struct Comparison<'a> {
    change: &'a AccessChange,
    scope: ObjectIx,
    key: KeyIx,
    before: Option<Question<'a>>,
    after: Option<Question<'a>>,
}

impl<'a> Comparison<'a> {
    pub(crate) const fn position(&self, user: UserIx) -> RowPosition {
        RowPosition { place: place_number(self.scope), permission: self.key.0, user: user.0 }
    }

    pub(crate) fn before(&self, user: UserIx) -> Evaluation {
        self.before.map(|question| question.evaluate(user)).unwrap_or_default()
    }

    pub(crate) fn after(&self, user: UserIx) -> Evaluation {
        self.after.map(|question| question.evaluate(user)).unwrap_or_default()
    }

    fn change(&self, user: UserIx) -> Option<DiffChange> {
        match (self.before(user).allowed(), self.after(user).allowed()) {
            (false, true) => Some(DiffChange::Gained),
            (true, false) => Some(DiffChange::Lost),
            (false, false) | (true, true) => None,
        }
    }

    fn regions(&self) -> impl Iterator<Item = &'a Region> {
        let change = self.change;
        let key = self.key;
        let has_key = move |content: ContentIx| {
            [&change.after, &change.before].iter().any(|state| includes_key(&state.policy, content, key))
        };
        let lists = scopes_above(&change.after.policy, self.scope)
            .filter_map(move |scope| change.regions.get(&scope));
        lists.flatten().filter(move |region| region.content.is_none_or(has_key))
    }

    /// Returns the users in a range whose decisions may differ, in order.
    pub(crate) fn users(&self, range: Range<u32>) -> Vec<UserIx> {
        let Some(question) = self.after.or(self.before) else { return Vec::new() };
        let first = UserIx(range.start);
        let mut users = Vec::new();
        if let Some(principal) = question.side.principal {
            let is_concerned = self.regions().any(|region| self.change.has_user(region, principal.user));
            users.extend(is_concerned.then_some(principal.user));
        } else if self.regions().any(|region| region.users == Users::Everyone) {
            for Question { side, requested, target, now } in self.before.into_iter().chain(self.after) {
                let candidates = side.policy.candidates(requested, target, now, first);
                users.extend(candidates.take_while(|user| user.0 < range.end));
            }
        } else {
            users = self.named_users(&range);
        }
        users.retain(|user| range.contains(&user.0));
        sorted(users)
    }

    /// Many regions may name the same users, so each subject and each list is read once.
    fn named_users(&self, range: &Range<u32>) -> Vec<UserIx> {
        let mut users = Vec::new();
        let mut subjects = Vec::new();
        let mut read_lists = BTreeSet::new();
        for region in self.regions() {
            match &region.users {
                Users::Of(subject) => subjects.push(*subject),
                Users::Listed(list) if read_lists.insert(Arc::as_ptr(list)) => users.extend(list.iter()),
                Users::Listed(_) | Users::Everyone => {}
            }
        }
        for subject in sorted(subjects) {
            match subject.unpack() {
                UserOrGroup::User(user) => users.push(user),
                UserOrGroup::Group(group) => {
                    let Some(members) = self.change.after.policy.groups.members(group) else { continue };
                    users.extend(
                        members.range_from(&UserIx(range.start)).take_while(|user| user.0 < range.end),
                    );
                }
            }
        }
        users
    }

    /// Returns 1 if the step brings the scope into the filter, -1 if it takes the scope out, and otherwise 0.
    pub(crate) fn places_added(&self) -> i64 {
        i64::from(self.after.is_some()) - i64::from(self.before.is_some())
    }

    /// Whether the user's access differs from their access on the scope directly above, before or after the step.
    pub(crate) fn differs_from_above(&self, user: UserIx) -> bool {
        self.before.into_iter().chain(self.after).any(|question| {
            let Question { side, now, .. } = question;
            let parent = side.policy.objects.node(self.scope).map(|node| node.parent);
            let parent = parent.filter(|parent| side.covers(*parent));
            let above = parent.and_then(|parent| Question::new(side, parent, self.key, now));
            let allowing_grants = |question: Question<'_>| {
                Some(question.evaluate(user)).filter(Evaluation::allowed).map(|evaluation| evaluation.grants)
            };
            allowing_grants(question) != above.and_then(allowing_grants)
        })
    }
}
