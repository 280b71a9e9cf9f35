//! Makes a violation readable: a short log that leads to it, with names in place of ids.

use super::{gain_oracle::AcceptedCommand, help_desks::EMPLOYEE, turns::NEWCOMERS};
use crate::{
    fixture::World,
    random_commands::{ACTORS, SERVICE},
};
use charter_commands::Command;
use charter_events::{Actor, Event};
use charter_testkit::{ids, model, model::Columns};
use std::collections::BTreeMap;

/// Returns a smaller log in which the command still causes the violation, by removing events one by one.
pub(super) fn shrink(
    world: &World,
    act: &AcceptedCommand<'_>,
    command: &Command,
    violation: &str,
    columns: &mut Columns,
) -> Vec<Event> {
    let mut smallest = world.log().to_vec();
    let mut actors = world.actors().to_vec();
    // An undo refers to offsets of the log, so it would be another command in another log.
    if matches!(command, Command::Undo(_)) {
        return smallest;
    }
    for at in (0..smallest.len()).rev() {
        let mut fewer = smallest.clone();
        let mut by = actors.clone();
        fewer.remove(at);
        by.remove(at);
        if violation_in(&fewer, &by, act, command, columns).as_deref() == Some(violation) {
            smallest = fewer;
            actors = by;
        }
    }
    smallest
}

fn violation_in(
    log: &[Event],
    actors: &[Actor],
    act: &AcceptedCommand<'_>,
    command: &Command,
    columns: &mut Columns,
) -> Option<String> {
    let mut world = World::of(log, actors)?;
    world.now = act.now;
    let decided = world.decide(act.caller, command.clone()).ok()?;
    let before = model::World::of(log);
    let mut after = before.clone();
    decided.events.iter().for_each(|event| after.apply(event));
    AcceptedCommand { before: &before, after: &after, events: &decided.events, ..*act }.violation(columns)
}

pub(super) fn format_events(events: &[Event]) -> String {
    let line = |event: &Event| {
        let payload = event.encode().unwrap_or_default();
        format!("  {} {}\n", event.type_name(), String::from_utf8_lossy(&payload))
    };
    events.iter().map(line).collect()
}

/// Replaces the ids of the initial resources with their names.
pub(super) fn with_names(mut text: String) -> String {
    let mut names = BTreeMap::new();
    for name in ACTORS.into_iter().chain(NEWCOMERS).chain(["root", "z", SERVICE, EMPLOYEE]) {
        names.insert(ids::user(name).to_string(), name);
    }
    for name in ["g0", "g1"] {
        names.insert(ids::group(name).to_string(), name);
    }
    for name in ["administrator", "owner", "viewer", "operator", "r0", "r1", "r2", "fixer"] {
        names.insert(ids::role(name).to_string(), name);
    }
    for name in ["f0", "f1", "f2", "f3"] {
        names.insert(ids::folder(name).to_string(), name);
    }
    for name in ["s0", "s1", "s2", "s3"] {
        names.insert(ids::object("server", name).to_string(), name);
    }
    for (id, name) in names {
        text = text.replace(&id, name);
    }
    text
}
