//! Builds the state of a scenario: validates it and applies its events.

use crate::{
    error::{Problem, ScenarioError},
    event_writer,
    file::{KeyEntry, List, Scenario},
    names::Names,
    questions,
};
use charter_events::{Actor, Event, EventMeta, ObjectType, Offset, PermissionKey, Timestamp};
use charter_policy::Policy;
use std::collections::BTreeSet;

/// The time of the questions if the scenario does not set one: 2026-01-01T00:00:00Z.
const DEFAULT_AT_MICROS: i64 = 1_767_225_600_000_000;

/// The state of a scenario, ready for its questions.
#[derive(Debug, Clone)]
pub struct BuiltScenario {
    /// The policy that results from the events.
    pub policy: Policy,
    /// The names of the scenario and their ids.
    pub names: Names,
    /// The time at which the questions are evaluated.
    pub at: Timestamp,
    /// The events that led to the policy.
    pub events: Vec<(EventMeta, Event)>,
}

impl Scenario {
    /// Returns the name of the scenario.
    pub fn name(&self) -> &str {
        self.name.as_str()
    }

    /// Returns the file of the scenario, as the caller named it.
    pub fn file(&self) -> &str {
        &self.origin.file
    }

    /// Adds a permission of a catalog file, as if the scenario listed it last.
    pub fn add_permission(&mut self, key: PermissionKey, object_types: &[ObjectType]) {
        // Unlike a scenario, a catalog file may name a type twice.
        let object_types: BTreeSet<ObjectType> = object_types.iter().cloned().collect();
        self.catalog.0.push(KeyEntry { key, object_types: List(object_types.into_iter().collect()) });
    }

    /// Marks a type of a catalog file as a container type, as if the scenario listed it in `container_types`.
    pub fn add_container_type(&mut self, name: ObjectType) {
        self.container_types.0.push(name);
    }

    /// Returns the time at which the questions are evaluated.
    pub fn at(&self) -> Timestamp {
        self.at.or_else(|| Timestamp::from_micros(DEFAULT_AT_MICROS)).unwrap_or_default()
    }

    /// Returns the events of the scenario and its names, for use with any evaluator.
    ///
    /// # Errors
    /// Returns [`ScenarioError`] if the scenario or its questions break a rule of the model.
    pub fn facts(&self) -> Result<(Vec<(EventMeta, Event)>, Names), ScenarioError> {
        self.facts_or_problem().map_err(|problem| self.origin.refused(self.name(), problem))
    }

    fn facts_or_problem(&self) -> Result<(Vec<(EventMeta, Event)>, Names), Problem> {
        let (events, names) = event_writer::events_of(self)?;
        questions::check(self, &names)?;
        let events = (1..)
            .zip(events)
            .filter_map(|(number, event)| {
                let offset = Offset::new(number)?;
                Some((EventMeta { offset, recorded_at: self.at(), actor: Actor::System }, event))
            })
            .collect();
        Ok((events, names))
    }

    /// Validates the scenario and applies its events.
    ///
    /// # Errors
    /// Returns [`ScenarioError`] if the scenario or its questions break a rule of the model.
    pub fn build(&self) -> Result<BuiltScenario, ScenarioError> {
        let (events, names) = self.facts()?;
        let mut policy = Policy::new();
        for (meta, event) in &events {
            policy.apply(meta, event).map_err(|error| ScenarioError {
                file: self.origin.file.clone(),
                line: self.origin.line(&[]),
                scenario: Some((self.origin.number, self.name().to_owned())),
                place: None,
                reason: error.to_string(),
            })?;
        }
        Ok(BuiltScenario { policy, names, at: self.at(), events })
    }
}
