//! One step of a feed, and its rows: the first state, a command, or an instant at which grants begin or end.
//!
//! Consumers look rows up by name. So what a command renames is taken away before the command's other rows, and is
//! given again after them. Cursors count these parts, so their order must stay the same in later releases.

use super::{
    cursor::{ChangeKind, NextRow},
    question::{FeedQuestion, Renamed},
};
use crate::feed_resources::AppliedCommand;
use charter_engine::State;
use charter_events::{Actor, Event, GrantId, ObjectId, Scope, Timestamp, UserId};
use charter_policy::{
    DiffChange, Policy,
    changes::{AccessChange, AccessFilter, AccessRow, AccessState, Places},
};
use std::{cell::LazyCell, collections::BTreeSet, sync::Arc, time::Instant};

/// After so many steps of work, the search for rows checks whether its time is over.
const SEARCH_STEPS_MAX: u64 = 20_000_000;

/// A user who gained or lost the permission on an object, or platform-wide.
#[derive(Debug)]
pub struct FeedRow {
    pub change: DiffChange,
    pub user: UserId,
    /// Whether the consumer may know the user's name.
    pub may_name_user: bool,
    pub object: Option<FeedObject>,
    /// Whether the access continues, and the row is only lost and gained again because a name has changed.
    pub is_renamed: bool,
}

/// An object, named as the consumer writes it.
#[derive(Debug)]
pub struct FeedObject {
    pub id: ObjectId,
    pub object_type: String,
    pub key: String,
}

/// Why access changed, as far as the consumer may know.
#[derive(Debug)]
pub enum FeedCause {
    State,
    Command { event: Option<&'static str>, actor: Option<UserId>, reason: Option<String> },
    Time { began: Vec<GrantId>, ended: Vec<GrantId> },
    Outside,
}

#[derive(Clone)]
pub(super) struct Step {
    pub(super) kind: ChangeKind,
    /// Present for the kind `Command`.
    pub(super) command: Option<Arc<AppliedCommand>>,
    /// The state after the step.
    pub(super) state: Arc<State>,
    /// The time of the step. For a correction of the clock, this is the time before the correction.
    pub(super) time: Timestamp,
    pub(super) next: NextRow,
}

/// Consecutive rows of a step that have the same cause.
pub(super) struct StepRows {
    pub(super) rows: Vec<FeedRow>,
    pub(super) cause: FeedCause,
    /// Absent after the step's last row.
    pub(super) next: Option<NextRow>,
}

/// A row, with its position and the type of the event that decided it.
struct FoundRow {
    row: FeedRow,
    at: NextRow,
    event: Option<&'static str>,
}

#[derive(Clone, Copy)]
enum Part {
    /// All selected access of the state before the step is lost.
    Removed(Selection),
    Difference,
    /// All selected access of the state after the step is gained.
    Added(Selection),
}

#[derive(Clone, Copy)]
enum Selection {
    Everything,
    Object(ObjectId),
    User(UserId),
}

impl Step {
    pub(super) fn time_after(&self) -> Timestamp {
        let corrects_clock = self.command.as_ref().is_some_and(|command| command.corrects_clock());
        if corrects_clock { self.state.head.recorded_at } else { self.time }
    }

    /// Returns the next rows, in at least one run. The search always advances, and ends soon after the deadline.
    pub(super) fn rows(&self, question: &FeedQuestion, rows_max: usize, deadline: Instant) -> Vec<StepRows> {
        let renamed = self.command.as_ref().map(|command| question.renamed_by(command)).unwrap_or_default();
        let parts = self.parts(question, &renamed);
        let known_command = self.command.as_deref().filter(|command| question.may_know(command));
        let difference = LazyCell::new(|| self.change_of(question, Part::Difference));
        let mut rows = Vec::new();
        let mut timed_grants = BTreeSet::new();
        let mut next = self.next;
        while let Some(&part) = parts.get(next.part) {
            let of_selection = (!matches!(part, Part::Difference)).then(|| self.change_of(question, part));
            let change = of_selection.as_ref().unwrap_or_else(|| &difference);
            let found = change.rows(next.position, rows_max - rows.len(), SEARCH_STEPS_MAX);
            for row in found.rows.iter().filter(|row| part.delivers(row, &renamed)) {
                let event = known_command.and_then(|command| deciding_event(command, &difference, part, row));
                let at = NextRow { position: row.position, ..next };
                let is_renamed = part.is_of_renamed() && self.is_kept(question, &difference, row);
                rows.push(FoundRow { row: self.describe(question, part, row, is_renamed), at, event });
                if self.kind == ChangeKind::Time {
                    timed_grants.extend(change.causes(row.position).grants);
                }
            }
            next = match found.next {
                Some(position) => NextRow { position, ..next },
                None => NextRow { part: next.part + 1, ..NextRow::default() },
            };
            if rows.len() >= rows_max || Instant::now() >= deadline {
                break;
            }
        }
        let cause = |event| match (known_command, self.kind) {
            (Some(command), _) => cause_of_command(command, event),
            (None, ChangeKind::Command) => FeedCause::Outside,
            (None, ChangeKind::Time) => self.cause_of_time(question, &timed_grants),
            (None, ChangeKind::State) => FeedCause::State,
        };
        runs(rows, (next.part < parts.len()).then_some(next), cause)
    }

    fn policy_before(&self) -> &Policy {
        &self.command.as_ref().map_or(&self.state, |command| &command.before).policy
    }

    fn parts(&self, question: &FeedQuestion, renamed: &Renamed) -> Vec<Part> {
        let renamed_in = |policy: &Policy| -> Vec<Selection> {
            let objects = renamed.objects.iter().copied().filter(|object| question.covers(policy, *object));
            objects.map(Selection::Object).chain(renamed.users.iter().copied().map(Selection::User)).collect()
        };
        let was_open = self.kind != ChangeKind::State && question.is_open_in(self.policy_before());
        match (was_open, question.is_open_in(&self.state.policy)) {
            (false, false) => Vec::new(),
            (false, true) => vec![Part::Added(Selection::Everything)],
            (true, false) => vec![Part::Removed(Selection::Everything)],
            (true, true) => {
                let removed = renamed_in(self.policy_before()).into_iter().map(Part::Removed);
                let added = renamed_in(&self.state.policy).into_iter().map(Part::Added);
                removed.chain([Part::Difference]).chain(added).collect()
            }
        }
    }

    fn change_of(&self, question: &FeedQuestion, part: Part) -> AccessChange {
        let is_instant = self.kind == ChangeKind::Time;
        let time_before = if is_instant { self.time.saturating_add_micros(-1) } else { self.time };
        let before = AccessState { policy: self.policy_before().clone(), now: time_before };
        let after = AccessState { policy: (*self.state.policy).clone(), now: self.time_after() };
        let events = self.command.as_ref().map(|command| command.events.as_slice()).unwrap_or_default();
        let object_type = question.stored_type([&before.policy, &after.policy]);
        let filter = AccessFilter { object_type, ..question.filter() };
        match part {
            Part::Removed(selection) => AccessChange::from_nothing(&selection.narrow(filter), before),
            Part::Difference => AccessChange::between(&filter, before, after, events),
            Part::Added(selection) => AccessChange::from_nothing(&selection.narrow(filter), after),
        }
    }

    /// Whether the consumer has a row before and after the step. If the consumer ceases to know the user's name, the
    /// row counts as lost, because the consumer could not tell later whose access ends.
    fn is_kept(&self, question: &FeedQuestion, difference: &AccessChange, row: &AccessRow) -> bool {
        let was_named = question.may_name(self.policy_before(), row.user);
        was_named == question.may_name(&self.state.policy, row.user) && difference.is_kept(row.position)
    }

    /// Names a row by the state in which the access exists. So a loss reveals nothing of where an object went.
    fn describe(&self, question: &FeedQuestion, part: Part, row: &AccessRow, is_renamed: bool) -> FeedRow {
        let change = if matches!(part, Part::Removed(_)) { DiffChange::Lost } else { row.change };
        let policy = if change == DiffChange::Lost { self.policy_before() } else { &*self.state.policy };
        let caller = question.naming_caller();
        let view = match row.scope {
            Scope::Global => None,
            Scope::Object(object) => policy.object(object),
        };
        let object = view.map(|view| FeedObject {
            id: view.id,
            object_type: policy.type_name_for(&caller, view.object_type.as_str()).to_owned(),
            key: policy.key_of(&caller, &view).map_or_else(|| view.id.to_string(), str::to_owned),
        });
        FeedRow {
            change,
            user: row.user,
            may_name_user: question.may_name(policy, row.user),
            object,
            is_renamed,
        }
    }

    fn cause_of_time(&self, question: &FeedQuestion, grants: &BTreeSet<GrantId>) -> FeedCause {
        let policy = &self.state.policy;
        let is_known =
            |id: &GrantId| policy.grant(*id).is_some_and(|grant| question.reaches(policy, grant.scope));
        let has_ended =
            |id: &GrantId| policy.grant(*id).is_some_and(|grant| grant.expires_at == Some(self.time));
        let (ended, began) = grants.iter().copied().filter(is_known).partition(has_ended);
        FeedCause::Time { began, ended }
    }
}

/// Splits rows where their deciding event changes its type. Each run continues at the first row of the next run.
fn runs(
    rows: Vec<FoundRow>,
    next: Option<NextRow>,
    cause: impl Fn(Option<&'static str>) -> FeedCause,
) -> Vec<StepRows> {
    let mut event = rows.first().and_then(|it| it.event);
    let mut finished = Vec::new();
    let mut run = Vec::new();
    for found in rows {
        if found.event != event {
            finished.push(StepRows {
                rows: std::mem::take(&mut run),
                cause: cause(event),
                next: Some(found.at),
            });
            event = found.event;
        }
        run.push(found.row);
    }
    finished.push(StepRows { rows: run, cause: cause(event), next });
    finished
}

/// Returns the type of the event that changed a row's decision. If the decision is the same as before, the row is sent
/// because its user or object got another name, or because the feed's folder came or went.
fn deciding_event(
    command: &AppliedCommand,
    difference: &AccessChange,
    part: Part,
    row: &AccessRow,
) -> Option<&'static str> {
    let decided_at = difference.causes(row.position).event;
    let index =
        decided_at.and_then(|at| command.events.binary_search_by_key(&at, |(meta, _)| meta.offset).ok());
    let events = || command.events.iter().map(|(_, event)| event);
    let renames = |event: &&Event| match (part, event) {
        (
            Part::Removed(Selection::Object(object)) | Part::Added(Selection::Object(object)),
            Event::ObjectRenamed(e),
        ) => e.object == object,
        (Part::Removed(Selection::User(user)) | Part::Added(Selection::User(user)), _) => match event {
            Event::UserProfileChanged(e) => e.user == user,
            Event::GroupMemberAdded(e) => e.user == user,
            Event::GroupMemberRemoved(e) => e.user == user,
            _ => false,
        },
        _ => false,
    };
    let is_bookkeeping = |event: &Event| {
        matches!(
            event,
            Event::IntegrationActed(_)
                | Event::IntegrationChecked(_)
                | Event::IntegrationResourceAdded(_)
                | Event::IntegrationRowVanished(_)
                | Event::IntegrationRowReturned(_)
                | Event::IntegrationRowConfirmed(_)
        )
    };
    let deciding = index.and_then(|index| command.events.get(index)).map(|(_, event)| event);
    let event =
        deciding.or_else(|| events().find(renames)).or_else(|| events().find(|event| !is_bookkeeping(event)));
    event.map(Event::type_name)
}

fn cause_of_command(command: &AppliedCommand, event: Option<&'static str>) -> FeedCause {
    let actor = match command.meta.actor {
        Actor::User(user) | Actor::Service(user) => Some(user),
        Actor::Module(_) | Actor::System => None,
    };
    FeedCause::Command { event, actor, reason: command.meta.reason.clone() }
}

impl Part {
    const fn is_of_renamed(self) -> bool {
        match self {
            Self::Removed(selection) | Self::Added(selection) => !matches!(selection, Selection::Everything),
            Self::Difference => false,
        }
    }

    /// Whether a row belongs to this part, and not to the parts of a renamed object or user.
    fn delivers(self, row: &AccessRow, renamed: &Renamed) -> bool {
        let is_object_renamed =
            matches!(row.scope, Scope::Object(object) if renamed.objects.contains(&object));
        match self {
            Self::Difference => !is_object_renamed && !renamed.users.contains(&row.user),
            Self::Removed(Selection::User(_)) | Self::Added(Selection::User(_)) => !is_object_renamed,
            Self::Removed(_) | Self::Added(_) => true,
        }
    }
}

impl Selection {
    fn narrow(self, filter: AccessFilter) -> AccessFilter {
        match self {
            Self::Everything => filter,
            Self::Object(object) => AccessFilter { places: Places::One(Scope::Object(object)), ..filter },
            Self::User(user) => AccessFilter { user: Some(user), ..filter },
        }
    }
}
