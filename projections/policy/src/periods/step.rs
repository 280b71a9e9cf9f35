//! Describes the causes and grants of one change. The periods of a change share each description.

use super::answer::{CommandCause, GRANTS_MAX, PeriodCause, PeriodGrant};
use crate::{
    ClockCorrection,
    changes::{AccessChange, AccessState, LoggedCommand, RowCauses, RowPosition},
};
use charter_events::{Event, GrantId, Offset};
use std::{collections::BTreeMap, sync::Arc};

#[derive(Clone, Copy)]
pub(super) enum StepKind<'a> {
    /// The state at which the tracker begins. The causes of its access are not known.
    FirstState,
    /// The state at the start of the span. Its periods are open already, and now get their grants.
    StartOfSpan,
    Time,
    Command(&'a LoggedCommand),
}

pub(super) struct Step<'a> {
    pub(super) change: &'a AccessChange,
    pub(super) kind: StepKind<'a>,
    corrections: &'a [ClockCorrection],
    causes: BTreeMap<RowCauses, Arc<PeriodCause>>,
    grants: BTreeMap<GrantId, Option<Arc<PeriodGrant>>>,
}

impl<'a> Step<'a> {
    pub(super) const fn new(
        change: &'a AccessChange,
        kind: StepKind<'a>,
        corrections: &'a [ClockCorrection],
    ) -> Self {
        Self { change, kind, corrections, causes: BTreeMap::new(), grants: BTreeMap::new() }
    }

    pub(super) fn grant(&mut self, id: GrantId) -> Option<Arc<PeriodGrant>> {
        let policy = &self.change.after().policy;
        self.grants.entry(id).or_insert_with(|| PeriodGrant::of(policy, id).map(Arc::new)).clone()
    }

    pub(super) fn cause(&mut self, row: RowPosition) -> Option<Arc<PeriodCause>> {
        if matches!(self.kind, StepKind::FirstState | StepKind::StartOfSpan) {
            return None;
        }
        let mut causes = self.change.causes(row);
        causes.grants.truncate(GRANTS_MAX);
        if let Some(known) = self.causes.get(&causes) {
            return Some(Arc::clone(known));
        }
        let after = self.change.after();
        let mut cause = cause_at(after, self.corrections);
        if let StepKind::Command(command) = self.kind {
            cause.command = describe(command, after, causes.event);
        } else {
            cause.grants = causes.grants.iter().filter_map(|grant| self.grant(*grant)).collect();
        }
        Some(Arc::clone(self.causes.entry(causes).or_insert(Arc::new(cause))))
    }
}

/// Returns a cause that has only the time and the version of a state.
pub(super) fn cause_at(state: &AccessState, corrections: &[ClockCorrection]) -> PeriodCause {
    let version = state.policy.version();
    let later = corrections.iter().filter(|correction| correction.offset > version);
    let at = later.fold(state.now, |at, correction| at.min(correction.to));
    PeriodCause { at, version, command: None, grants: Vec::new() }
}

/// No event decides a row that changed because the clock was set back. The last event is named then.
pub(super) fn describe(
    command: &LoggedCommand,
    after: &AccessState,
    deciding_event: Option<Offset>,
) -> Option<CommandCause> {
    let offset = deciding_event.unwrap_or(command.head.offset);
    let index = command.events.binary_search_by_key(&offset, |(meta, _)| meta.offset).ok()?;
    let (_, event) = command.events.get(index)?;
    let (first, _) = command.events.first()?;
    let application = command.events.iter().find_map(|(_, event)| match event {
        Event::IntegrationActed(e) => Some(after.policy.integration_of_service(e.integration)?.name.clone()),
        _ => None,
    });
    Some(CommandCause {
        id: command.meta.command_id,
        first_offset: first.offset,
        offset,
        type_name: event.type_name(),
        actor: command.meta.actor.clone(),
        application,
        reason: command.meta.reason.clone(),
    })
}
