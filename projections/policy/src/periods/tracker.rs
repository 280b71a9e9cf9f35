//! Opens a period when a user becomes allowed, and closes the period when they no longer are.

use super::{
    answer::{EndReason, GRANTS_MAX, NamedObject, Period, PeriodCause, PeriodMembership, PeriodPage},
    question::{Misdated, PageLimits, PeriodError, PeriodQuestion, PeriodRows, Span},
    step::{Step, StepKind},
    window::{ListedPeriod, OpenPeriod, PagedBy, Window},
};
use crate::{
    Policy,
    changes::{
        AccessChange, AccessReplay, AccessState, LoggedCommand, RowPosition,
        rows::{Comparison, scope_of_place},
    },
    containers::index::{KeyIx, UserIx, UserOrGroup},
    questions::evaluator::{Evaluation, Ruling},
    work,
};
use charter_events::{Scope, Timestamp};
use std::{collections::BTreeMap, sync::Arc};

/// Collects one page of periods from consecutive commands. After an error it can't be used.
#[derive(Debug)]
pub struct PeriodTracker {
    question: PeriodQuestion,
    span: Span,
    replay: AccessReplay,
    window: Window,
    /// Before the span, the tracker only learns what began the periods.
    is_in_span: bool,
    step_number: u64,
    /// For a folder as a whole: on how many places a user can be allowed.
    places: i64,
    /// The thread's count of work when the window was last told about it.
    counted_work: u64,
}

/// The row by which a user lost access.
struct Loss {
    row: RowPosition,
    because: EndReason,
}

/// The periods that a step changed, each with its first loss. They are closed only at the end of the step, because a
/// command may take away one object of a folder and give another.
type Changed = BTreeMap<RowPosition, Option<Loss>>;

impl PeriodTracker {
    /// Begins with the policy at the start of the span, or with an earlier policy to learn more causes.
    ///
    /// # Errors
    /// [`PeriodError`].
    pub fn new(
        question: PeriodQuestion,
        span: Span,
        policy: Policy,
        limits: PageLimits,
    ) -> Result<Self, PeriodError> {
        let paged_by = if question.filter.user.is_some() { PagedBy::Place } else { PagedBy::User };
        let state = AccessState { now: policy.recorded_at(), policy };
        let mut tracker = Self {
            counted_work: work::steps_taken(),
            replay: AccessReplay::new(question.filter.clone(), state),
            window: Window::new(paged_by, limits),
            question,
            span,
            is_in_span: false,
            step_number: 0,
            places: 0,
        };
        tracker.read_state(StepKind::FirstState)?;
        Ok(tracker)
    }

    /// Takes the next command, up to the last command of the span.
    ///
    /// # Errors
    /// [`PeriodError`].
    pub fn apply(&mut self, command: &LoggedCommand) -> Result<(), PeriodError> {
        self.advance_to(command.began_at())?;
        match self.replay.apply(&command.events)? {
            Some(change) => self.read(&change, StepKind::Command(command)),
            None => self.count_work(),
        }
    }

    /// Returns the page, after the last command of the span.
    ///
    /// # Errors
    /// [`PeriodError`].
    pub fn finish(mut self) -> Result<PeriodPage, PeriodError> {
        self.advance_to(self.span.last.at)?;
        let policy = self.replay.state().policy.clone();
        for (position, open) in std::mem::take(&mut self.window.open) {
            self.list(&policy, position, open, None, None);
        }
        self.window.into_page()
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
        self.places = 0;
        self.window.open.values_mut().for_each(|open| open.places = 0);
        self.read(&AccessChange::from_nothing(&self.question.filter, self.replay.state().clone()), kind)
    }

    fn read(&mut self, change: &AccessChange, kind: StepKind<'_>) -> Result<(), PeriodError> {
        self.step_number += 1;
        let mut step = Step::new(change, kind, &self.span.corrections);
        let mut changed = Changed::new();
        let places_before = self.places;
        for place in change.places(self.window.range(PagedBy::Place)) {
            if !self.window.range(PagedBy::Place).contains(&place) {
                break;
            }
            for comparison in change.comparisons(place) {
                self.places += comparison.places_added();
                for user in comparison.users(self.window.range(PagedBy::User)) {
                    self.compare(&mut step, &comparison, user, &mut changed);
                }
            }
            self.count_work()?;
        }
        if self.question.rows == PeriodRows::WholeFolder && self.places > places_before {
            work::count(self.window.open.len() as u64);
            for position in self.window.open.keys() {
                changed.entry(*position).or_default();
            }
        }
        changed.into_iter().for_each(|(position, loss)| self.settle(&mut step, position, loss));
        self.count_work()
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
        let was_allowed = comparison.before(user).allowed();
        let evaluation = comparison.after(user);
        let is_listed = || self.question.rows != PeriodRows::Topmost || comparison.differs_from_above(user);
        if !evaluation.allowed() {
            if was_allowed && let Some(open) = self.window.open.get_mut(&position) {
                open.places -= 1;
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
        if is_whole {
            changed.entry(position).or_default();
        }
        if self.is_in_span {
            open.is_listed = open.is_listed || is_listed();
            add_grants(open, step, &evaluation);
            add_memberships(open, &step.change.after().policy, user, &evaluation);
        }
    }

    /// Closes a period if the step has left its user without a place.
    fn settle(&mut self, step: &mut Step<'_>, position: RowPosition, loss: Option<Loss>) {
        let Some(open) = self.window.open.get_mut(&position) else { return };
        if open.places > 0 {
            open.partial |= self.is_in_span && open.places < self.places;
        } else if let Some((open, loss)) = self.window.open.remove(&position).zip(loss)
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
        let Some(permission) = policy.catalog.key_text(KeyIx(position.permission)) else { return };
        let scope = match self.question.filter.object() {
            Some(folder) if self.question.rows == PeriodRows::WholeFolder => Scope::Object(folder),
            Some(_) | None => policy.scope_of(scope_of_place(position.place)),
        };
        let was_asked_for = self.question.filter.permission.is_some();
        if !(open.is_listed && (was_asked_for || policy.permission_applies(permission, scope))) {
            return;
        }
        let was_open = |part: &Misdated| was_open_in(*part, open.began.as_deref(), ended.as_deref());
        let period = Period {
            clock_corrected: self.span.misdated.iter().any(was_open),
            user: policy.user_id(UserIx(position.user)),
            object: NamedObject::of(policy, scope),
            permissions: vec![permission.clone()],
            began: open.began,
            ended,
            ended_because,
            through: open.through,
            through_more: open.through_more,
            memberships: open.memberships,
            partial: open.partial,
        };
        self.window.listed.push(ListedPeriod { position, first_step: open.first_step, period });
    }
}

fn add_grants(open: &mut OpenPeriod, step: &mut Step<'_>, evaluation: &Evaluation) {
    for grant in &evaluation.grants {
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

fn add_memberships(open: &mut OpenPeriod, policy: &Policy, user: UserIx, evaluation: &Evaluation) {
    for grant in evaluation.grants.iter().filter_map(|grant| policy.grants.get(*grant)) {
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
