//! Undoes a command by running the commands that restore the earlier state.
//!
//! Refusals: `forbidden` without `core.audit.read` on the platform, because the caller must be allowed to see the
//! undone command; `stale` if the undo did not observe all later events; `not_undoable` if one of the events can't be
//! undone or nothing is left to undo; and every refusal of the restoring commands. They are decided in order, each on
//! the result of the previous one, with all guards, for the same caller and at the same time. Either all are accepted
//! or none.

use super::{
    UNDO_EVENTS_MAX,
    inverse::{CommandEffects, Inverse, Undoability},
    later_changes::{LaterChanges, UndoTarget},
    not_undoable::{NotUndoable, NotUndoableReason, UndoBlocker},
    plan::{InversePlan, RecreatedIds, UndoContext, UndoSubcommand},
};
use crate::{
    Command, CommandEvents, Context,
    authorize::require_global,
    batch::StagedPolicy,
    command::Decide,
    refusal::{Code, Refusal},
};
use charter_events::{
    Actor, CeilingSet, CorePermission, DecodeError, Event, HistoryGrantRestored, Offset, StoredEvent,
    Timestamp,
};
use charter_policy::{Policy, old_logs};
use std::collections::BTreeMap;

/// Undoes a command. Create it with [`Undo::of`], then pass it all later events with [`Undo::observe`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Undo {
    first: Offset,
    last: Offset,
    effects: CommandEffects,
    inverses: Vec<UndoableEvent>,
    /// The indexes in `inverses` of the changes to each target.
    by_target: BTreeMap<UndoTarget, Vec<usize>>,
    /// The last event that this undo observed.
    last_observed: Offset,
}

/// One event, and the change that undoes it.
#[derive(Debug, Clone, PartialEq, Eq)]
struct UndoableEvent {
    offset: Offset,
    type_name: &'static str,
    inverse: Inverse,
    later: LaterChanges,
}

impl UndoableEvent {
    const fn reason(&self, reason: NotUndoableReason) -> UndoBlocker {
        UndoBlocker { offset: self.offset, type_name: self.type_name, reason }
    }
}

/// What an undo does about each event of its command, from the last event to the first.
#[derive(Default)]
struct PlannedEvents<'a> {
    subcommands: Vec<(&'a UndoableEvent, UndoSubcommand)>,
    impossible: Vec<UndoBlocker>,
    not_needed: Vec<UndoBlocker>,
}

impl Undo {
    /// Passes events to an undo. Those that it has seen already, and those that don't follow, have no effect.
    ///
    /// # Errors
    /// The event that this build can't read.
    pub fn observe_stored(&mut self, events: &[StoredEvent]) -> Result<(), (Offset, DecodeError)> {
        for stored in events {
            if stored.offset <= self.last_observed() {
                continue;
            }
            self.observe(stored.offset, &stored.decode().map_err(|error| (stored.offset, error))?);
        }
        Ok(())
    }

    /// Prepares the undo of a command from the state just before it. `events` are all events of the command, the first
    /// at offset `first`; at most [`UNDO_EVENTS_MAX`]. `actor` has sent the command.
    ///
    /// # Errors
    /// Returns [`NotUndoable`] if one of the events can never be undone.
    pub fn of(before: &Policy, first: Offset, actor: &Actor, events: &[Event]) -> Result<Self, NotUndoable> {
        let effects = CommandEffects::of(before, events);
        let facts = old_logs::facts_about_profiles(before, actor, events);
        let mut inverses: Vec<UndoableEvent> = Vec::new();
        let mut impossible = Vec::new();
        let mut not_undone = Vec::new();
        let mut last = first;
        for (index, event) in (0_u64..).zip(events) {
            last = first.plus(index).unwrap_or(Offset::MAX);
            let offset = last;
            let type_name = event.type_name();
            match effects.undoability(before, facts.get(&index).unwrap_or(event)) {
                Undoability::Undo(inverse) => {
                    if inverses.last_mut().is_some_and(|previous| previous.inverse.absorb(&inverse)) {
                        continue;
                    }
                    inverses.push(UndoableEvent {
                        offset,
                        type_name,
                        inverse,
                        later: LaterChanges::default(),
                    });
                }
                // Add the event to `not_undone`, which blocks the undo only if no event of the command has an inverse.
                // This event has no inverse of its own, so there would then be nothing to undo.
                Undoability::WithAnother => {
                    not_undone.push(UndoBlocker { offset, type_name, reason: NotUndoableReason::Gone })
                }
                Undoability::NotUndone(reason) => not_undone.push(UndoBlocker { offset, type_name, reason }),
                Undoability::Impossible(reason) => impossible.push(UndoBlocker { offset, type_name, reason }),
            }
        }
        // Events that are not undone matter only if the command has no others.
        let not_undone = if inverses.is_empty() { not_undone } else { Vec::new() };
        match NotUndoable::of(impossible).or_else(|| NotUndoable::of(not_undone)) {
            Some(not) => Err(not),
            None => Ok(Self {
                first,
                last,
                effects,
                by_target: index_by_target(&inverses),
                inverses,
                last_observed: last,
            }),
        }
    }

    /// Observes the next event of the log, so that values which it decides again are not restored. Any other event is
    /// ignored. An undo that missed an event is refused with `stale`.
    pub fn observe(&mut self, offset: Offset, event: &Event) {
        if self.last_observed.plus(1) != Some(offset) {
            return;
        }
        self.last_observed = offset;
        let Some(target) = UndoTarget::changed_by(event).or_else(|| self.place_of_revoked(event)) else {
            return;
        };
        for index in self.by_target.get(&target).into_iter().flatten() {
            if let Some(UndoableEvent { inverse, later, .. }) = self.inverses.get_mut(*index) {
                later.record(inverse, event);
            }
        }
    }

    /// Returns the subject and scope of a grant that the undone command issued, if a later event revokes that grant.
    /// The undo must then not restore the grants that the revoked grant had replaced.
    fn place_of_revoked(&self, event: &Event) -> Option<UndoTarget> {
        let Event::GrantRevoked(revoked) = event else { return None };
        let place = self.effects.issued.get(&revoked.grant)?;
        Some(UndoTarget::Grants(place.subject, place.scope))
    }

    /// Returns the offset of the last observed event.
    pub const fn last_observed(&self) -> Offset {
        self.last_observed
    }

    /// Returns the offset of the first event of the undone command.
    pub const fn first(&self) -> Offset {
        self.first
    }

    /// Returns the offset of the last event of the undone command.
    pub const fn last(&self) -> Offset {
        self.last
    }

    /// Returns the commands that restore the earlier state, in order. Recreated groups and roles get new ids, but these
    /// commands still contain the old ones.
    ///
    /// # Errors
    /// Returns [`NotUndoable`] if one of the events can't be undone any more, or nothing is left to undo.
    pub fn commands(&self, policy: &Policy, now: Timestamp) -> Result<Vec<Command>, NotUndoable> {
        Ok(self.subcommands(policy, now)?.into_iter().map(|(_, subcommand)| subcommand.command).collect())
    }

    /// Returns the commands in reverse order of the events that they undo.
    fn subcommands(
        &self,
        policy: &Policy,
        now: Timestamp,
    ) -> Result<Vec<(&UndoableEvent, UndoSubcommand)>, NotUndoable> {
        let PlannedEvents { subcommands, impossible, not_needed } = self.plan_events(policy, now);
        let not_needed = if subcommands.is_empty() { not_needed } else { Vec::new() };
        match NotUndoable::of(impossible).or_else(|| NotUndoable::of(not_needed)) {
            Some(not) => Err(not),
            None => Ok(subcommands),
        }
    }

    /// Returns the events whose effect remains although the undo succeeds, such as the revocation of a grant that has
    /// expired since. An event that is already undone is not among them.
    pub fn skipped_events(&self, policy: &Policy, now: Timestamp) -> Option<NotUndoable> {
        let mut skipped = self.plan_events(policy, now).not_needed;
        skipped.retain(|event| event.reason != NotUndoableReason::Already);
        NotUndoable::of(skipped)
    }

    fn plan_events(&self, policy: &Policy, now: Timestamp) -> PlannedEvents<'_> {
        let Self { first, last, effects, .. } = self;
        let context = UndoContext { policy, now, effects, first: *first, last: *last };
        let mut planned = PlannedEvents::default();
        for undone in self.inverses.iter().rev() {
            match context.plan(&undone.inverse, &undone.later) {
                InversePlan::Run(subcommand) => planned.subcommands.push((undone, *subcommand)),
                InversePlan::NotNeeded(reason) => planned.not_needed.push(undone.reason(reason)),
                InversePlan::Impossible(reason) => planned.impossible.push(undone.reason(reason)),
            }
        }
        planned
    }
}

impl Decide for Undo {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::AuditRead)?;
        if self.inverses.len() > UNDO_EVENTS_MAX {
            return Err(Refusal::limit("offset", "events in a change that is undone", UNDO_EVENTS_MAX));
        }
        if self.last_observed < policy.version() {
            let detail = format!(
                "there were changes after offset {}, which were not checked: try again",
                self.last_observed
            );
            return Err(Refusal::for_field(Code::Stale, "offset", detail));
        }
        let subcommands = self.subcommands(policy, ctx.now).map_err(|not| not_undoable(&not))?;
        let mut staged = StagedPolicy::new(policy);
        let mut recreated = RecreatedIds::default();
        for (undone, subcommand) in subcommands {
            let command = recreated.with_new_ids(&subcommand.command);
            let new_id = staged.decide_next(&command, ctx).map_err(|refusal| with_event(undone, refusal))?;
            recreated.record(&subcommand, new_id);
            if let (Inverse::GrantRemoved { grant, .. }, Some(new_id)) = (&undone.inverse, new_id) {
                staged
                    .add(vec![HistoryGrantRestored { grant: new_id.into(), restores: *grant }.into()], ctx)?;
            }
            if let Inverse::Ceiling { terms, .. } = &undone.inverse
                && let Some(earlier) = &terms.before
            {
                return_to_maker(policy, earlier, &mut staged.events);
            }
        }
        Ok(CommandEvents::new(staged.events))
    }
}

/// Gives a restored ceiling back to the integration that made it. A new ceiling belongs to the caller, so the
/// integration could otherwise neither change it nor delete its folder.
fn return_to_maker(policy: &Policy, earlier: &CeilingSet, events: &mut [Event]) {
    let Some(integration) = policy.integration_of_scope(earlier.scope) else { return };
    if earlier.integration != Some(integration.service) {
        return;
    }
    for event in events {
        if let Event::CeilingSet(set) = event
            && set.scope == earlier.scope
            && set.slug == earlier.slug
        {
            set.integration = earlier.integration;
        }
    }
}

fn index_by_target(inverses: &[UndoableEvent]) -> BTreeMap<UndoTarget, Vec<usize>> {
    let mut by_target = BTreeMap::<_, Vec<_>>::new();
    for (index, undone) in inverses.iter().enumerate() {
        if let Some(target) = UndoTarget::restored_by(&undone.inverse) {
            by_target.entry(target).or_default().push(index);
        }
    }
    by_target
}

fn not_undoable(not: &NotUndoable) -> Refusal {
    Refusal::for_field(Code::NotUndoable, "offset", not.to_string())
}

/// Adds to a refusal which event could not be undone.
fn with_event(undone: &UndoableEvent, refusal: Refusal) -> Refusal {
    let detail = format!("can't undo `{}` at offset {}: {}", undone.type_name, undone.offset, refusal.detail);
    Refusal { detail, field: None, ..refusal }
}
