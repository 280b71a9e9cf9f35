//! Repeats the abandoned commands that an operator has chosen. Their events are applied to the restored state without
//! the other abandoned events, and the difference is taken away as it is for events without proof.

use super::{Comparison, LeftOutCommand, candidates::States, commands::applied, states, taking::Taking};
use crate::ToolError;
use charter_events::{Event, Offset, StoredEvent, Timestamp};
use charter_policy::Policy;
use std::collections::BTreeSet;

/// So many commands are examined one by one. Further commands that need that count as not repeated.
const EXAMINED_COMMANDS_MAX: usize = 1_000;

#[derive(Debug)]
pub struct Repetition {
    /// The events of each new command.
    pub commands: Vec<Vec<Event>>,
    /// What the chosen commands took away, and the new commands can't take away safely.
    pub remaining: Comparison,
    /// The chosen commands, apart from those that build on other abandoned events and whose access may be back.
    pub repeated: BTreeSet<Offset>,
    chosen_count: usize,
}

impl Repetition {
    pub(crate) fn new(
        restored: &Policy,
        left_out: &[StoredEvent],
        chosen: &[&LeftOutCommand],
        current: &Policy,
        now: Timestamp,
    ) -> Result<Self, ToolError> {
        let mut wanted = restored.clone();
        let mut dependent = Vec::new();
        for &command in chosen {
            let mut is_applied = true;
            for stored in left_out.get(command.events.clone()).unwrap_or_default() {
                match stored.decode().ok().and_then(|event| states::applied(&wanted, &[event]).ok()) {
                    Some(after) => wanted = after,
                    None => is_applied = false,
                }
            }
            dependent.extend((!is_applied).then_some(command));
        }
        let additional = Comparison::new(&wanted, restored, now)?;
        let states = States { restored, lost: &wanted };
        let taking = Taking::run(states, current, states.candidates(&additional.differences), now)?;
        let unrepeated = with_access_back(restored, left_out, &dependent, &taking.policy, now)?;
        Ok(Self {
            remaining: additional.remaining_in(&taking.policy, now)?,
            repeated: chosen
                .iter()
                .map(|it| it.offset)
                .filter(|offset| !unrepeated.contains(offset))
                .collect(),
            chosen_count: chosen.len(),
            commands: taking.steps.into_iter().flat_map(|step| step.commands).collect(),
        })
    }

    /// Whether any access that a chosen command took away may still be back.
    pub fn needs_operator(&self) -> bool {
        !self.remaining.is_empty() || self.repeated.len() < self.chosen_count
    }
}

/// Returns the commands that ended access in the abandoned history which `repeated` still allows. Most commands that
/// can't be applied by themselves only end what another abandoned command gave, and then nothing is back.
fn with_access_back(
    restored: &Policy,
    left_out: &[StoredEvent],
    commands: &[&LeftOutCommand],
    repeated: &Policy,
    now: Timestamp,
) -> Result<BTreeSet<Offset>, ToolError> {
    let events = |range| left_out.get(range).unwrap_or_default();
    let mut offsets = BTreeSet::new();
    let mut state = Some(restored.clone());
    let mut position = 0;
    for (examined_count, command) in commands.iter().enumerate() {
        let before = state.and_then(|state| applied(state, events(position..command.events.start)));
        state = before.clone().and_then(|before| applied(before, events(command.events.clone())));
        position = command.events.end;
        let is_gone = match before.as_ref().zip(state.as_ref()) {
            Some((before, after)) if examined_count < EXAMINED_COMMANDS_MAX => {
                Comparison::new(after, before, now)?.remaining_in(repeated, now)?.is_empty()
            }
            _ => false,
        };
        offsets.extend((!is_gone).then_some(command.offset));
    }
    Ok(offsets)
}
