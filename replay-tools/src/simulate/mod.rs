//! Simulates commands at a version of a log: decides them one after another on a copy of the policy. Nothing is
//! written.
//!
//! Commands are lines of JSON ([`SimulatedLine`]) with the members of the API's request bodies. Commands that need
//! secrets or encrypt names, such as creating a user, are not supported.

mod command;

pub use command::{SimulatedCommand, SimulatedLine};

use crate::{ToolError, as_of::HistoricalPolicy};
use charter_commands::{Context, Limits, Refusal, decide};
use charter_events::{Actor, Event, EventMeta, Timestamp};
use charter_policy::{Caller, Diff, DiffBounds, DiffFilter, Policy};
use std::io::{BufRead, Read};
use uuid::Uuid;

/// The longest line, in bytes.
const LINE_BYTES_MAX: u64 = 1024 * 1024;
/// The most commands in a file.
pub const COMMANDS_MAX: usize = 10_000;

/// The result of one line.
#[derive(Debug, Clone)]
pub struct Simulated {
    /// The line's number, from 1.
    pub line: u64,
    /// The command's name, such as `grant.issue`.
    pub command: &'static str,
    /// The events it would append, or the refusal. After a refusal, later commands are decided without it.
    pub outcome: Result<Vec<Event>, Refusal>,
}

/// The result of all lines.
#[derive(Clone)]
pub struct Simulation {
    /// The result of each line.
    pub lines: Vec<Simulated>,
    /// The policy after all commands.
    pub after: Policy,
    /// The permissions that users would gain and lose in total.
    pub diff: Diff,
}

/// Parses commands, one JSON object per line. Empty lines are ignored.
///
/// # Errors
/// [`ToolError::Line`] for a line that is not a command or is too long, or if there are too many commands.
pub fn read(input: &mut dyn BufRead) -> Result<Vec<(u64, SimulatedLine)>, ToolError> {
    let mut commands = Vec::new();
    let mut text = Vec::new();
    for line in 1.. {
        text.clear();
        let wrong = |why: String| ToolError::Line { line, why };
        let read = input.take(LINE_BYTES_MAX.saturating_add(1)).read_until(b'\n', &mut text)?;
        if read == 0 {
            break;
        }
        if text.len() as u64 > LINE_BYTES_MAX {
            return Err(wrong(format!("it is longer than {LINE_BYTES_MAX} bytes")));
        }
        if text.trim_ascii().is_empty() {
            continue;
        }
        if commands.len() == COMMANDS_MAX {
            return Err(wrong(format!("at most {COMMANDS_MAX} commands are simulated at once")));
        }
        commands.push((line, serde_json::from_slice(&text).map_err(|error| wrong(error.to_string()))?));
    }
    Ok(commands)
}

/// Decides commands one after another at a version and its time, with the default limits.
///
/// # Errors
/// [`ToolError::Line`] if a name in a line does not exist; [`ToolError::Fold`] if a resulting event can't be applied.
pub fn simulate(
    base: &HistoricalPolicy,
    commands: &[(u64, SimulatedLine)],
    bounds: DiffBounds,
) -> Result<Simulation, ToolError> {
    let now = base.version.now;
    let limits = Limits::default();
    let mut after = base.policy.clone();
    let mut ids = SequentialIds(0);
    let mut lines = Vec::with_capacity(commands.len());
    for (line, command_line) in commands {
        let line = *line;
        let (caller, command) = command_line.resolved(&after).map_err(|why| ToolError::Line { line, why })?;
        let mut next = || ids.next();
        let decided = decide(&after, &command, &mut Context::new(&caller, now, &mut next, &limits));
        let outcome = match decided {
            Err(refusal) => Err(refusal),
            Ok(decided) => {
                apply(&mut after, &caller, &decided.events, now)?;
                Ok(decided.events)
            }
        };
        lines.push(Simulated { line, command: command.name(), outcome });
    }
    let diff = base.policy.diff(now, &after, now, &DiffFilter::default(), bounds);
    Ok(Simulation { lines, after, diff })
}

fn apply(policy: &mut Policy, caller: &Caller, events: &[Event], now: Timestamp) -> Result<(), ToolError> {
    let actor: Actor = caller.attribution(policy);
    for event in events {
        let failed = |offset, why: String| ToolError::Fold { offset, why };
        let offset = policy.version();
        let Some(offset) = offset.plus(1) else { return Err(failed(offset, "no offsets are left".into())) };
        let meta = EventMeta { offset, recorded_at: now, actor: actor.clone() };
        policy.apply(&meta, event).map_err(|error| failed(offset, error.to_string()))?;
    }
    Ok(())
}

/// Generates sequential ids, so that the same file always has the same result. They differ from a log's ids, which
/// contain a time.
struct SequentialIds(u128);

impl SequentialIds {
    fn next(&mut self) -> Uuid {
        self.0 += 1;
        Uuid::from_u128(self.0)
    }
}
