//! Opens a period when a user becomes allowed, and closes the period when they no longer are.

use super::{
    answer::{EndReason, GRANTS_MAX, NamedObject, Period, PeriodCause, PeriodMembership},
    eligible::{Affected, EligibilityTracker, Reached},
    question::{Misdated, PagePosition, PeriodError, PeriodQuestion, PeriodRows, Span, Ways},
    step::{Step, StepKind},
    window::{ListedPeriod, OpenPeriod, PagedBy, PeriodList, Window},
};
use crate::{
    Policy,
    changes::{
        AccessChange, AccessReplay, AccessState, LoggedCommand, RowPosition,
        rows::{Comparison, scope_of_place},
    },
    containers::index::{GrantIx, KeyIx, UserIx, UserOrGroup},
    questions::evaluator::{Evaluation, Ruling},
    work,
};
use charter_events::{Scope, Timestamp};
use std::{collections::BTreeMap, sync::Arc};

/// Stands for the permission in the position of a period in which a user has both permissions of a question.
const BOTH: u32 = u32::MAX;

/// Collects periods from consecutive commands. After an error it can't be used.
#[derive(Debug)]
pub struct PeriodTracker {
    question: PeriodQuestion,
    span: Span,
    replay: AccessReplay,
    window: Window,
    eligibilities: Option<EligibilityTracker>,
    /// Before the span, the tracker only learns what began the periods.
    is_in_span: bool,
    step_number: u64,
    /// For a folder as a whole: on how many places a user can be allowed each permission.
    places: BTreeMap<u32, i64>,
    /// The thread's count of work when the window was last told about it.
    counted_work: u64,
}

/// The row by which a user lost access.
#[derive(Clone, Copy)]
struct Loss {
    row: RowPosition,
    because: EndReason,
}

/// The periods that a step changed, each with its first loss. They are closed only at the end of the step, because a
/// command may take away one object of a folder and give another.
type Changed = BTreeMap<RowPosition, Option<Loss>>;

impl PeriodTracker {
    /// Begins with the policy at the start of the span, or with an earlier policy to learn more causes. Periods before
    /// the position `first` are left out. The tracker takes at most `steps_max` steps of [work] between two pauses.
    ///
    /// # Errors
    /// [`PeriodError`].
    pub fn new(
        question: PeriodQuestion,
        span: Span,
        policy: Policy,
        first: PagePosition,
        steps_max: u64,
    ) -> Result<Self, PeriodError> {
        let paged_by = match question.rows {
            _ if question.filter.user.is_some() => PagedBy::Place,
            PeriodRows::WholeFolder => PagedBy::User,
            PeriodRows::EachPlace | PeriodRows::Topmost => PagedBy::UserAndPlace,
        };
        let state = AccessState { now: policy.recorded_at(), policy };
        let mut tracker = Self {
            counted_work: work::steps_taken(),
            replay: AccessReplay::new(question.filter.clone(), state),
            window: Window::new(paged_by, first, steps_max),
            eligibilities: (question.ways != Ways::Held)
                .then(|| EligibilityTracker::new(question.filter.clone())),
            question,
            span,
            is_in_span: false,
            step_number: 0,
            places: BTreeMap::new(),
        };
        tracker.update_eligibilities(Affected::everything(), None);
        tracker.read_state(StepKind::FirstState)?;
        Ok(tracker)
    }

    /// Takes the next command, up to the last command of the span.
    ///
    /// # Errors
    /// [`PeriodError`].
    pub fn apply(&mut self, command: &LoggedCommand) -> Result<(), PeriodError> {
        self.advance_to(command.began_at())?;
        let affected =
            self.eligibilities.as_ref().map(|it| it.affected_by(&self.replay.state().policy, command));
        if let Some(change) = self.replay.apply(&command.events)? {
            self.read(&change, StepKind::Command(command))?;
        }
        if let Some(affected) = affected {
            self.update_eligibilities(affected, Some(command));
        }
        self.count_work()
    }

    /// Whether the tracker should pause before the next command. Otherwise it gives up later users or objects.
    pub const fn needs_pause(&self) -> bool {
        self.window.needs_pause()
    }

    /// Gives the tracker all its steps again, after a pause.
    pub const fn resume(&mut self) {
        self.window.renew_steps();
    }

    /// Returns the periods, after the last command of the span.
    ///
    /// # Errors
    /// [`PeriodError`].
    pub fn finish(mut self) -> Result<PeriodList, PeriodError> {
        self.advance_to(self.span.last.at)?;
        let policy = self.replay.state().policy.clone();
        for (position, open) in std::mem::take(&mut self.window.open) {
            self.list(&policy, position, open, None, None);
        }
        for listed in self.eligibilities.take().into_iter().flat_map(EligibilityTracker::into_open_periods) {
            self.add(listed);
        }
        Ok(self.window.into_list())
    }

    fn update_eligibilities(&mut self, affected: Affected, command: Option<&LoggedCommand>) {
        let Some(eligibilities) = &mut self.eligibilities else { return };
        self.step_number += 1;
        let reached = Reached {
            state: self.replay.state(),
            command,
            corrections: &self.span.corrections,
            step_number: self.step_number,
        };
        let ended = eligibilities.update(affected, &reached);
        if self.is_in_span {
            ended.into_iter().for_each(|listed| self.add(listed));
        }
    }

    fn advance_to(&mut self, time: Timestamp) -> Result<(), PeriodError> {
        // The caller may have moved to another thread, which has its own count.
        self.counted_work = work::steps_taken();
        if !self.is_in_span && self.replay.state().policy.version() >= self.span.first.version {
            self.pass_time(self.span.first.at)?;
            self.is_in_span = true;
            self.read_state(StepKind::StartOfSpan)?;
        }
        self.pass_time(time)
    }

    fn pass_time(&mut self, until: Timestamp) -> Result<(), PeriodError> {
        while let Some(change) = self.replay.pass_time(until) {
            self.read(&change, StepKind::Time)?;
        }
        Ok(())
    }

    fn count_work(&mut self) -> Result<(), PeriodError> {
        let earlier = std::mem::replace(&mut self.counted_work, work::steps_taken());
        self.window.spend(self.counted_work.wrapping_sub(earlier))
    }

    /// Counts the allowed places of the current state from zero.
    fn read_state(&mut self, kind: StepKind<'_>) -> Result<(), PeriodError> {
        self.places.clear();
        for open in self.window.open.values_mut() {
            open.places = 0;
            open.deciding.clear();
        }
        self.read(&AccessChange::from_nothing(&self.question.filter, self.replay.state().clone()), kind)
    }

    fn read(&mut self, change: &AccessChange, kind: StepKind<'_>) -> Result<(), PeriodError> {
        if self.question.ways == Ways::Eligible {
            return self.count_work();
        }
        self.step_number += 1;
        let corrections = self.span.corrections.clone();
        let mut step = Step::new(change, kind, &corrections);
        let mut changed = Changed::new();
        let mut added_places: BTreeMap<u32, i64> = BTreeMap::new();
        for place in change.places(self.window.places()) {
            if !self.window.places().contains(&place) {
                break;
            }
            for comparison in change.comparisons(place) {
                let permission = comparison.position(UserIx(0)).permission;
                *added_places.entry(permission).or_default() += comparison.places_added();
                for user in comparison.users(self.window.users(place)) {
                    self.compare(&mut step, &comparison, user, &mut changed);
                }
            }
            self.count_work()?;
        }
        if self.question.rows == PeriodRows::WholeFolder {
            self.add_places(&added_places, &mut changed);
        }
        let mut of_both = Changed::new();
        for (position, loss) in changed {
            let closed_by = self.settle(&mut step, position, loss);
            if self.question.together.is_some() {
                let first_loss = of_both.entry(RowPosition { permission: BOTH, ..position }).or_default();
                *first_loss = first_loss.or(closed_by);
            }
        }
        of_both.into_iter().for_each(|(position, loss)| self.settle_both(&mut step, position, loss));
        self.count_work()
    }

    /// A new place may make a period partial, although no decision of its user has changed.
    fn add_places(&mut self, added: &BTreeMap<u32, i64>, changed: &mut Changed) {
        for (permission, count) in added {
            *self.places.entry(*permission).or_default() += count;
        }
        if added.values().any(|count| *count > 0) {
            work::count(self.window.open.len() as u64);
            for position in self.window.open.keys().filter(|position| position.permission != BOTH) {
                changed.entry(*position).or_default();
            }
        }
    }

    fn compare(
        &mut self,
        step: &mut Step<'_>,
        comparison: &Comparison<'_>,
        user: UserIx,
        changed: &mut Changed,
    ) {
        let row = comparison.position(user);
        let is_whole = self.question.rows == PeriodRows::WholeFolder;
        let position = if is_whole { RowPosition { place: 0, ..row } } else { row };
        let earlier = comparison.before(user);
        let was_allowed = earlier.allowed();
        let needs_both = self.question.together.is_some();
        let evaluation = comparison.after(user);
        let is_listed = || self.question.rows != PeriodRows::Topmost || comparison.differs_from_above(user);
        if !evaluation.allowed() {
            if was_allowed && let Some(open) = self.window.open.get_mut(&position) {
                open.places -= 1;
                if needs_both {
                    count_deciding(open, &earlier, -1);
                }
                open.is_listed = open.is_listed || (self.is_in_span && is_listed());
                let because = end_reason(&step.change.after().policy, user, &evaluation);
                changed.entry(position).or_default().get_or_insert(Loss { row, because });
            }
            return;
        }
        let first_step = self.step_number;
        let begin = || OpenPeriod { began: step.cause(row), first_step, ..OpenPeriod::default() };
        let open = self.window.open.entry(position).or_insert_with(begin);
        open.places += i64::from(!was_allowed);
        if is_whole || needs_both {
            changed.entry(position).or_default();
        }
        if needs_both {
            count_deciding(open, &evaluation, 1);
            count_deciding(open, &earlier, -1);
        }
        if self.is_in_span {
            open.is_listed = open.is_listed || is_listed();
            add_grants(open, step, &evaluation.grants);
            add_memberships(open, &step.change.after().policy, user, &evaluation.grants);
        }
    }

    /// Closes a period if the step has left its user without a place, and then returns the loss.
    fn settle(&mut self, step: &mut Step<'_>, position: RowPosition, loss: Option<Loss>) -> Option<Loss> {
        let all_places = self.places_of(position.permission);
        let open = self.window.open.get_mut(&position)?;
        if open.places > 0 {
            open.partial |= self.is_in_span && open.places < all_places;
            return None;
        }
        self.close(step, position, loss);
        loss
    }

    /// Opens, continues or closes the period in which a user has both permissions.
    fn settle_both(&mut self, step: &mut Step<'_>, position: RowPosition, loss: Option<Loss>) {
        let policy = &step.change.after().policy;
        let mut parts = Vec::new();
        for key in self.question.together.iter().flatten().filter_map(|key| policy.catalog.key(key.as_str()))
        {
            let open = self.window.open.get(&RowPosition { permission: key.0, ..position });
            parts.extend(open.map(|open| (open, self.places_of(key.0))));
        }
        let [(first, _), (second, _)] = *parts else { return self.close(step, position, loss) };
        let later = if first.first_step > second.first_step { first } else { second };
        let begun =
            OpenPeriod { began: later.began.clone(), first_step: later.first_step, ..OpenPeriod::default() };
        let is_partial = parts.iter().any(|(open, all_places)| open.places < *all_places);
        let grants: Vec<GrantIx> = first.deciding.keys().chain(second.deciding.keys()).copied().collect();
        let open = self.window.open.entry(position).or_insert(begun);
        if self.is_in_span {
            open.is_listed = true;
            open.partial |= is_partial;
            add_grants(open, step, &grants);
            add_memberships(open, policy, UserIx(position.user), &grants);
        }
    }

    fn places_of(&self, permission: u32) -> i64 {
        self.places.get(&permission).copied().unwrap_or_default()
    }

    fn close(&mut self, step: &mut Step<'_>, position: RowPosition, loss: Option<Loss>) {
        if let Some((open, loss)) = self.window.open.remove(&position).zip(loss)
            && open.is_listed
        {
            let ended = step.cause(loss.row);
            self.list(&step.change.before().policy, position, open, ended, Some(loss.because));
        }
    }

    /// Adds a period to the answer. `policy` is the last policy in which the user is known to be allowed.
    fn list(
        &mut self,
        policy: &Policy,
        position: RowPosition,
        open: OpenPeriod,
        ended: Option<Arc<PeriodCause>>,
        ended_because: Option<EndReason>,
    ) {
        let scope = match self.question.filter.object() {
            Some(folder) if self.question.rows == PeriodRows::WholeFolder => Scope::Object(folder),
            Some(_) | None => policy.scope_of(scope_of_place(position.place)),
        };
        let applies =
            |key: &&_| self.question.filter.permission.is_some() || policy.permission_applies(key, scope);
        let permissions = match &self.question.together {
            Some(both) => Some(both.to_vec()).filter(|_| position.permission == BOTH),
            None => policy
                .catalog
                .key_text(KeyIx(position.permission))
                .filter(applies)
                .map(|key| vec![key.clone()]),
        };
        let Some(permissions) = permissions.filter(|_| open.is_listed) else { return };
        let period = Period {
            user: policy.user_id(UserIx(position.user)),
            object: NamedObject::of(policy, scope),
            permissions,
            began: open.began,
            ended,
            ended_because,
            through: open.through,
            through_more: open.through_more,
            memberships: open.memberships,
            partial: open.partial,
            clock_corrected: false,
            eligibility: None,
        };
        self.add(ListedPeriod { position, first_step: open.first_step, period });
    }

    fn add(&mut self, mut listed: ListedPeriod) {
        let Period { began, ended, .. } = &listed.period;
        let was_open = |part: &Misdated| was_open_in(*part, began.as_deref(), ended.as_deref());
        listed.period.clock_corrected = self.span.misdated.iter().any(was_open);
        self.window.add(listed);
    }
}

fn count_deciding(open: &mut OpenPeriod, evaluation: &Evaluation, change: i64) {
    for grant in evaluation.grants.iter().filter(|_| evaluation.allowed()) {
        let places = open.deciding.entry(*grant).or_default();
        *places += change;
        if *places <= 0 {
            open.deciding.remove(grant);
        }
    }
}

fn add_grants(open: &mut OpenPeriod, step: &mut Step<'_>, grants: &[GrantIx]) {
    for grant in grants {
        let id = step.change.after().policy.grant_id(*grant);
        if open.through.iter().any(|known| known.id == id) {
            continue;
        }
        if open.through.len() < GRANTS_MAX {
            open.through.extend(step.grant(id));
        } else {
            open.through_more = true;
        }
    }
}

fn add_memberships(open: &mut OpenPeriod, policy: &Policy, user: UserIx, grants: &[GrantIx]) {
    for grant in grants.iter().filter_map(|grant| policy.grants.get(*grant)) {
        let UserOrGroup::Group(group) = grant.subject.unpack() else { continue };
        let Some(origin) = policy.origins.of_membership(group, user) else { continue };
        let membership = PeriodMembership { group: policy.group_id(group), origin };
        if open.memberships.len() < GRANTS_MAX && !open.memberships.contains(&membership) {
            open.memberships.push(membership);
        }
    }
}

fn end_reason(policy: &Policy, user: UserIx, refusal: &Evaluation) -> EndReason {
    match refusal.ruling {
        Some(Ruling::Ceiling) => EndReason::Ceiling,
        Some(Ruling::Grant { .. }) => EndReason::Deny,
        None if policy.active_principal_by_ix(user).is_none() => EndReason::InactiveSubject,
        None | Some(Ruling::Administrator) => EndReason::NotSet,
    }
}

fn was_open_in(part: Misdated, began: Option<&PeriodCause>, ended: Option<&PeriodCause>) -> bool {
    let is_later =
        |end: &PeriodCause| end.version > part.after || (end.version == part.after && end.command.is_none());
    began.is_none_or(|start| start.version < part.correction) && ended.is_none_or(is_later)
}
