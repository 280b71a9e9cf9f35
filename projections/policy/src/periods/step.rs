//! Describes the causes and grants of one change. The periods of a change share each description.

use super::answer::{CommandCause, GRANTS_MAX, PeriodCause, PeriodGrant};
use crate::{
    ClockCorrection,
    changes::{AccessChange, LoggedCommand, RowCauses, RowPosition},
};
use charter_events::{Event, GrantId, Namespace, Timestamp};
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
    at: Timestamp,
    application: Option<Namespace>,
    causes: BTreeMap<RowCauses, Arc<PeriodCause>>,
    grants: BTreeMap<GrantId, Option<Arc<PeriodGrant>>>,
}

impl<'a> Step<'a> {
    pub(super) fn new(change: &'a AccessChange, kind: StepKind<'a>, corrections: &[ClockCorrection]) -> Self {
        let after = change.after();
        let later = corrections.iter().filter(|correction| correction.offset > after.policy.version());
        let at = later.fold(after.now, |at, correction| at.min(correction.to));
        let events = if let StepKind::Command(command) = kind { command.events.as_slice() } else { &[] };
        let application = events.iter().find_map(|(_, event)| match event {
            Event::IntegrationActed(e) => {
                Some(after.policy.integration_of_service(e.integration)?.name.clone())
            }
            _ => None,
        });
        Self { change, kind, at, application, causes: BTreeMap::new(), grants: BTreeMap::new() }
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
        let version = self.change.after().policy.version();
        let mut cause = PeriodCause { at: self.at, version, command: None, grants: Vec::new() };
        if let StepKind::Command(command) = self.kind {
            cause.command = self.describe(command, &causes);
        } else {
            cause.grants = causes.grants.iter().filter_map(|grant| self.grant(*grant)).collect();
        }
        Some(Arc::clone(self.causes.entry(causes).or_insert(Arc::new(cause))))
    }

    /// No event decides a row that changed because the clock was set back. The last event is named then.
    fn describe(&self, command: &LoggedCommand, causes: &RowCauses) -> Option<CommandCause> {
        let offset = causes.event.unwrap_or(command.head.offset);
        let index = command.events.binary_search_by_key(&offset, |(meta, _)| meta.offset).ok()?;
        let (_, event) = command.events.get(index)?;
        let (first, _) = command.events.first()?;
        Some(CommandCause {
            first_offset: first.offset,
            offset,
            type_name: event.type_name(),
            actor: command.meta.actor.clone(),
            application: self.application.clone(),
            reason: command.meta.reason.clone(),
        })
    }
}
