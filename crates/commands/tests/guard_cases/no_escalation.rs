//! The property that all guards protect. Whatever users who are no administrators do, no user gains a permission that
//! neither they nor the actor held before, now or later. A user who obtains another user's credential must hold the
//! same permissions, including those that its owner gains later. Refused and previewed commands change nothing.
//!
//! The naive model ([`crate::gain_oracle`]) computes which gains are correct, not the policy that the guards use.

use crate::{
    every_command::{COMMAND_KINDS, command_number},
    fixture::World,
    gain_oracle::AcceptedCommand,
    issued_credentials::Credentials,
    random_commands::{ACTORS, CommandGenerator, keys},
    undo::{LoggedCommand, record_as},
};
use charter_commands::{Command, CommandEvents, Refusal};
use charter_events::{Actor, Event};
use charter_policy::Caller;
use charter_testkit::{Rng, ids, model, model::Columns};
use std::collections::BTreeMap;

/// The number of commands in each world.
const COMMANDS_PER_WORLD: usize = 80;

/// The statistics of the executed commands.
#[derive(Default)]
pub(crate) struct Statistics {
    sent: usize,
    accepted: usize,
    previewed: usize,
    /// By command number: how often it was sent and how often accepted.
    kinds: BTreeMap<usize, (usize, usize)>,
    names: BTreeMap<usize, &'static str>,
}

impl Statistics {
    fn add(&mut self, other: &Self) {
        self.sent += other.sent;
        self.accepted += other.accepted;
        self.previewed += other.previewed;
        for (kind, (sent, accepted)) in &other.kinds {
            let known = self.kinds.entry(*kind).or_default();
            *known = (known.0 + sent, known.1 + accepted);
        }
        self.names.extend(&other.names);
    }
}

#[test]
fn random_commands_never_escalate_permissions() {
    let worlds = 1_280;
    // The worlds are independent, so they run on all available threads.
    let threads = std::thread::available_parallelism().map_or(1, |count| count.get().min(8)) as u64;
    let mut all = Statistics::default();
    std::thread::scope(|scope| {
        let part = |first: u64| (first..worlds).step_by(usize::try_from(threads).unwrap());
        let parts: Vec<_> = (0..threads).map(|first| scope.spawn(move || run_worlds(part(first)))).collect();
        for part in parts {
            all.add(&part.join().unwrap().unwrap_or_else(|violation| panic!("{violation}")));
        }
    });
    for (kind, (sent, accepted)) in &all.kinds {
        println!("{:<32} {sent:>6} sent {accepted:>6} accepted", all.names[kind]);
    }
    println!("{} sent, {} accepted, {} previewed", all.sent, all.accepted, all.previewed);
    assert!(
        all.sent >= 100_000 && all.accepted * 10 >= all.sent && all.previewed >= 5_000,
        "too few commands to be conclusive"
    );
    let rare: Vec<_> =
        (0..COMMAND_KINDS).filter(|kind| all.kinds.get(kind).is_none_or(|(sent, _)| *sent < 200)).collect();
    assert!(rare.is_empty(), "commands that occurred too rarely: {rare:?}");
    let never = all.kinds.iter().filter(|(kind, (_, accepted))| *accepted == 0 && !is_system_command(**kind));
    let never: Vec<_> = never.map(|(kind, _)| all.names[kind]).collect();
    // Only administrators change a slug, and they have nothing to gain.
    assert_eq!(never, ["group.change_slug"], "commands that were never accepted");
}

/// Only the control plane sends these commands, so no user may.
fn is_system_command(kind: usize) -> bool {
    matches!(kind, 0..=3 | 22 | 25 | 31 | 37..=39)
}

/// Runs the worlds of these seeds. Returns the first violation with the events that lead to it.
pub(crate) fn run_worlds(seeds: impl Iterator<Item = u64>) -> Result<Statistics, String> {
    let mut statistics = Statistics::default();
    for seed in seeds {
        WorldRun::new(seed).run(&mut statistics)?;
    }
    Ok(statistics)
}

/// One world during its run.
struct WorldRun {
    seed: u64,
    generator: CommandGenerator,
    rng: Rng,
    columns: Columns,
    model: model::World,
    log: Vec<LoggedCommand>,
    /// The credentials that users issued for others.
    credentials: Credentials,
}

impl WorldRun {
    fn new(seed: u64) -> Self {
        let generator = CommandGenerator::new(seed);
        let columns = Columns::new(keys(&generator.world.policy));
        let model = model::World::of(generator.world.log());
        let credentials = Credentials::default();
        Self { seed, generator, rng: Rng::part(seed, 40, 0), columns, model, log: Vec::new(), credentials }
    }

    fn run(mut self, statistics: &mut Statistics) -> Result<(), String> {
        for index in 0..COMMANDS_PER_WORLD {
            let (caller, command) = self.generator.next_command(&self.log);
            let command = self.generator.world.prepare(command);
            let kind = command_number(&command);
            let counts = statistics.kinds.entry(kind).or_default();
            counts.0 += 1;
            statistics.names.insert(kind, command.name());
            statistics.sent += 1;
            if self.rng.percent(8) {
                statistics.previewed += 1;
                self.preview(&caller, &command)?;
            }
            let Some(decided) = self.decide(&caller, &command)? else { continue };
            statistics.accepted += 1;
            counts.1 += 1;
            if is_system_command(kind) {
                return Err(format!("{caller:?} was allowed to send {command:?}"));
            }
            self.apply(index, &caller, &command, &decided.events)?;
        }
        Ok(())
    }

    /// Returns the result. Returns `None` if the command was refused or has no events. Neither may change the state.
    fn decide(&mut self, caller: &Caller, command: &Command) -> Result<Option<CommandEvents>, String> {
        let before = self.digest();
        let decided = self.generator.world.decide(caller, command.clone());
        if self.digest() != before {
            return Err(format!("deciding {command:?} of {caller:?} changed the state"));
        }
        Ok(decided.ok().filter(|decided| !decided.events.is_empty()))
    }

    /// Returns the digest of the whole state, but only for some commands, because it is as slow as a decision.
    fn digest(&mut self) -> Option<[u8; 32]> {
        self.generator.created_count.is_multiple_of(8).then(|| self.generator.world.policy.digest())
    }

    /// A preview is decided and applied to a copy. It must give the same result as the command and must not change the
    /// state.
    fn preview(&mut self, caller: &Caller, command: &Command) -> Result<(), String> {
        let before = self.generator.world.policy.digest();
        let names = |decided: Result<CommandEvents, Refusal>| {
            decided.map(|decided| decided.events.iter().map(Event::type_name).collect::<Vec<_>>())
        };
        let preview = self.generator.world.decide(caller, command.clone());
        if let Ok(decided) = &preview {
            let mut copy = World::of(self.generator.world.log(), self.generator.world.actors())
                .ok_or("the log contradicts itself")?;
            decided.events.iter().for_each(|event| copy.apply(event));
        }
        let result = self.generator.world.decide(caller, command.clone());
        if self.generator.world.policy.digest() != before {
            return Err(format!("previewing {command:?} of {caller:?} changed the state"));
        }
        let (preview, result) = (names(preview), names(result));
        if preview != result {
            return Err(format!(
                "{caller:?} {command:?}: previewed {preview:?}, but the result is {result:?}"
            ));
        }
        Ok(())
    }

    fn apply(
        &mut self,
        index: usize,
        caller: &Caller,
        command: &Command,
        events: &[Event],
    ) -> Result<(), String> {
        let mut after = self.model.clone();
        events.iter().for_each(|event| after.apply(event));
        let act = AcceptedCommand { before: &self.model, after: &after, caller, events };
        if let Some(violation) = act.violation(&mut self.columns) {
            let world = shrink(&self.generator.world, caller, command, &violation, &mut self.columns);
            return Err(self.report(index, &violation, &world, caller, command, events));
        }
        if let Some(violation) = self.credentials.violation(&act, &mut self.columns) {
            return Err(self.report(index, &violation, self.generator.world.log(), caller, command, events));
        }
        let actor = caller.attribution(&self.generator.world.policy);
        self.log.push(record_as(&mut self.generator.world, &actor, events.to_vec()));
        self.model = after;
        Ok(())
    }
}

impl WorldRun {
    fn report(
        &self,
        index: usize,
        violation: &str,
        world: &[Event],
        caller: &Caller,
        command: &Command,
        events: &[Event],
    ) -> String {
        with_names(format!(
            "world {}, command {index}: {violation}\ngiven\n{}when {caller:?} sends\n  {command:?}\nthen\n{}",
            self.seed,
            format_events(world),
            format_events(events)
        ))
    }
}

/// Returns a smaller log in which the command still causes the violation, by removing events one by one.
fn shrink(
    world: &World,
    caller: &Caller,
    command: &Command,
    violation: &str,
    columns: &mut Columns,
) -> Vec<Event> {
    let (mut smallest, mut actors) = (world.log().to_vec(), world.actors().to_vec());
    // An undo refers to offsets of the log, so it would be another command in another log.
    if matches!(command, Command::Undo(_)) {
        return smallest;
    }
    for at in (0..smallest.len()).rev() {
        let (mut fewer, mut by) = (smallest.clone(), actors.clone());
        fewer.remove(at);
        by.remove(at);
        if violation_in(&fewer, &by, caller, command, columns).as_deref() == Some(violation) {
            (smallest, actors) = (fewer, by);
        }
    }
    smallest
}

fn violation_in(
    log: &[Event],
    actors: &[Actor],
    caller: &Caller,
    command: &Command,
    columns: &mut Columns,
) -> Option<String> {
    let decided = World::of(log, actors)?.decide(caller, command.clone()).ok()?;
    let before = model::World::of(log);
    let mut after = before.clone();
    decided.events.iter().for_each(|event| after.apply(event));
    AcceptedCommand { before: &before, after: &after, caller, events: &decided.events }.violation(columns)
}

fn format_events(events: &[Event]) -> String {
    let line = |event: &Event| {
        let payload = event.encode().unwrap_or_default();
        format!("  {} {}\n", event.type_name(), String::from_utf8_lossy(&payload))
    };
    events.iter().map(line).collect()
}

/// Replaces the ids of the initial resources with their names.
fn with_names(mut text: String) -> String {
    let mut names = BTreeMap::new();
    for name in ACTORS.into_iter().chain(["root", "z"]) {
        names.insert(ids::user(name).to_string(), name);
    }
    for name in ["g0", "g1"] {
        names.insert(ids::group(name).to_string(), name);
    }
    for name in ["administrator", "owner", "viewer", "operator", "r0", "r1", "r2"] {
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
