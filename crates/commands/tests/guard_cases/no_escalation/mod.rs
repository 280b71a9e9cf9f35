//! The property that all guards protect. Whatever users who are no permanent administrators do, with every command
//! there is, in their own name or with any credential that they have come to know, while time passes: no user gains
//! a permission that neither they nor the actor held before, now or later. Refused and previewed commands change
//! nothing.
//!
//! Four oracles say what is right, from the naive model and not from the policy that the guards use: [`gain_oracle`]
//! for permissions, [`ceiling_oracle`] for ceilings, [`home_oracle`] for homes, and [`feature_oracle`] for the rest.
//! They share the [`exemptions`]. The search in `who_acts` judges who is behind an account.

mod all_people;
mod ceiling_oracle;
pub(crate) mod ceiling_turns;
mod clusters;
mod escalation_commands;
mod every_command;
mod exemptions;
mod feature_oracle;
mod features;
mod gain_oracle;
mod goals;
mod help_desks;
mod home_oracle;
pub(crate) mod home_turns;
pub(crate) mod integrations;
mod knowledge;
mod membership_oracle;
mod next_steps;
mod origins;
mod report;
mod restarts;
mod trusted_managers;
mod turns;

use crate::{
    fixture::user,
    random_commands::{CommandGenerator, keys},
    undo::{LoggedCommand, record_as},
};
use ceiling_turns::FIRST_WORLD_WITH_CEILINGS;
use charter_commands::{Command, CommandEvents, Refusal};
use charter_events::Event;
use charter_policy::Caller;
use charter_testkit::{Rng, model, model::Columns};
use every_command::{SENT_BY_OPERATOR, is_sent_by_system};
use feature_oracle::Features;
use gain_oracle::AcceptedCommand;
use home_turns::FIRST_WORLD_WITH_HOMES;
use knowledge::Knowledge;
use origins::Origins;
use report::{format_events, shrink, with_names};
use std::collections::BTreeMap;
use turns::Turn;

/// The number of commands in each world.
const COMMANDS_PER_WORLD: usize = 100;
/// No user may send these commands. The search of `integrations` has a caller who may.
const SENT_BY_INTEGRATION: [&str; 5] = [
    "changes.apply_guarded",
    "changes.repair",
    "integration.confirm_rows",
    "integration.start_sync",
    "integration.state_revision",
];

#[derive(Default, Clone, Copy)]
struct Count {
    sent: usize,
    accepted: usize,
}

/// The statistics of the executed commands.
#[derive(Default)]
pub(crate) struct Statistics {
    by_command: BTreeMap<&'static str, Count>,
    failed_worlds: Vec<u64>,
    previewed: usize,
    accepted_in_another_name: usize,
    /// The accepted commands to which an exemption applied.
    recoveries: usize,
    removals_past_denies: usize,
    given_on_trust: usize,
}

impl Statistics {
    fn count_exemptions(&mut self, act: &AcceptedCommand<'_>) {
        let passes_deny = |event: &Event| {
            let Event::GroupMemberRemoved(e) = event else { return false };
            act.before.grants.iter().any(|grant| act.yields_to_removal(grant, e.user))
        };
        if act.caller.user() != Some(user("root")) {
            self.recoveries += usize::from(act.events.iter().any(|event| act.is_recovery(event)));
            self.removals_past_denies += usize::from(act.events.iter().any(passes_deny));
            let mut users = act.before.users.iter();
            self.given_on_trust += usize::from(users.any(|it| !act.allows_given_on_trust(it.id).is_empty()));
        }
    }

    fn add(&mut self, other: &Self) {
        self.failed_worlds.extend(&other.failed_worlds);
        self.previewed += other.previewed;
        self.recoveries += other.recoveries;
        self.given_on_trust += other.given_on_trust;
        self.removals_past_denies += other.removals_past_denies;
        self.accepted_in_another_name += other.accepted_in_another_name;
        for (name, count) in &other.by_command {
            let known = self.by_command.entry(name).or_default();
            known.sent += count.sent;
            known.accepted += count.accepted;
        }
    }
}

/// 120,000 commands, and 1,000,000 with `CHARTER_TEST_FULL=1`. A quarter as many follow in worlds with ceilings, and
/// another quarter in worlds with homes.
#[test]
#[ignore = "takes long: make test SUITE=slow"]
#[expect(clippy::disallowed_methods, reason = "only the length of the search depends on the environment")]
fn random_commands_never_escalate_permissions() {
    let worlds = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 10_000 } else { 1_200 };
    // The worlds are independent, so they run on all available threads.
    let threads = std::thread::available_parallelism().map_or(1, |count| count.get().min(8)) as u64;
    let mut all = Statistics::default();
    std::thread::scope(|scope| {
        let seeds = (0..worlds)
            .chain(FIRST_WORLD_WITH_CEILINGS..FIRST_WORLD_WITH_CEILINGS + worlds / 4)
            .chain(FIRST_WORLD_WITH_HOMES..FIRST_WORLD_WITH_HOMES + worlds / 4);
        let part = |first: u64| seeds.clone().filter(move |seed| seed % threads == first);
        let parts: Vec<_> =
            (0..threads).map(part).map(|seeds| scope.spawn(move || run_all_worlds(seeds))).collect();
        for part in parts {
            all.add(&part.join().unwrap());
        }
    });
    for (name, Count { sent, accepted }) in &all.by_command {
        println!("{name:<36} {sent:>6} sent {accepted:>6} accepted");
    }
    let sent: usize = all.by_command.values().map(|count| count.sent).sum();
    let accepted: usize = all.by_command.values().map(|count| count.accepted).sum();
    let Statistics {
        previewed,
        accepted_in_another_name,
        recoveries,
        removals_past_denies,
        given_on_trust,
        ..
    } = all;
    println!(
        "{recoveries} recoveries, {removals_past_denies} removals past a deny, {given_on_trust} gains on trust"
    );
    assert!(
        recoveries >= 100 && removals_past_denies >= 20 && given_on_trust >= 20,
        "the exemptions hardly ever applied"
    );
    println!(
        "{sent} sent, {accepted} accepted, {accepted_in_another_name} in another's name, {previewed} previewed"
    );
    assert!(
        accepted * 10 >= sent && accepted_in_another_name >= 1_000 && previewed >= 5_000,
        "too few commands to be conclusive"
    );
    assert!(all.failed_worlds.is_empty(), "violations in the worlds {:?}", all.failed_worlds);
    let count = |name: &str| all.by_command.get(name).copied().unwrap_or_default();
    let rare: Vec<_> = Command::NAMES.iter().filter(|name| count(name).sent < 200).collect();
    assert!(rare.is_empty(), "commands that occurred too rarely: {rare:?}");
    let is_expected = |name: &&&str| !SENT_BY_OPERATOR.contains(name) && !SENT_BY_INTEGRATION.contains(name);
    let seldom = Command::NAMES.iter().filter(is_expected).filter(|name| count(name).accepted < 3);
    assert_eq!(seldom.collect::<Vec<_>>(), Vec::<&&str>::new(), "commands that were hardly ever accepted");
}

/// Prints each violation and continues, because the full search takes long.
#[expect(clippy::print_stdout, reason = "the violations are the output of the failing test")]
fn run_all_worlds(seeds: impl Iterator<Item = u64>) -> Statistics {
    let mut statistics = Statistics::default();
    for seed in seeds {
        if let Err(violation) = WorldRun::new(seed).run(&mut statistics) {
            println!("{violation}");
            statistics.failed_worlds.push(seed);
        }
    }
    statistics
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
    knowledge: Knowledge,
    origins: Origins,
    features: Features,
}

impl WorldRun {
    fn new(seed: u64) -> Self {
        let mut generator = CommandGenerator::with_features(seed);
        if seed >= FIRST_WORLD_WITH_HOMES {
            for folder in ["f1", "f2", "f3"] {
                generator.add_home(folder);
            }
            if seed.is_multiple_of(2) {
                generator.make_customer("f3");
            } else {
                generator.add_directory();
            }
        } else if seed >= FIRST_WORLD_WITH_CEILINGS {
            generator.add_ceilings();
        }
        Self {
            seed,
            rng: Rng::part(seed, 40, 0),
            columns: Columns::new(keys(&generator.world.policy)),
            model: model::World::of(generator.world.log()),
            log: Vec::new(),
            knowledge: Knowledge::default(),
            origins: Origins::of(&generator.world),
            features: Features::default(),
            generator,
        }
    }

    fn run(mut self, statistics: &mut Statistics) -> Result<(), String> {
        for index in 0..COMMANDS_PER_WORLD {
            let mut turn = if self.seed >= FIRST_WORLD_WITH_CEILINGS && self.rng.percent(50) {
                if self.seed >= FIRST_WORLD_WITH_HOMES {
                    self.generator.home_turn(&self.log)
                } else {
                    self.generator.ceiling_turn(&self.log)
                }
            } else {
                self.generator.next_turn(&self.log, &self.knowledge)
            };
            turn.command = self.generator.world.prepare(turn.command);
            let name = turn.command.name();
            let count = statistics.by_command.entry(name).or_default();
            count.sent += 1;
            if self.rng.percent(8) {
                statistics.previewed += 1;
                self.preview(&turn.caller, &turn.command)?;
            }
            let Some(decided) = self.decide(&turn.caller, &turn.command)? else { continue };
            count.accepted += 1;
            statistics.accepted_in_another_name += usize::from(turn.secret.is_some());
            let is_for_system = is_sent_by_system(name)
                || SENT_BY_OPERATOR.contains(&name)
                || name == "user.accept_invitation";
            if is_for_system && turn.caller != Caller::System {
                return Err(format!("{:?} was allowed to send {:?}", turn.caller, turn.command));
            }
            self.apply(index, &turn, &decided.events, statistics)?;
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
            let world = &mut self.generator.world;
            let original = world.policy.clone();
            decided.events.iter().for_each(|event| world.apply(event));
            world.policy = original;
        }
        let result = self.generator.world.decide(caller, command.clone());
        if self.generator.world.policy.digest() != before {
            return Err(format!("previewing {command:?} of {caller:?} changed the state"));
        }
        let preview = names(preview);
        let result = names(result);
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
        turn: &Turn,
        events: &[Event],
        statistics: &mut Statistics,
    ) -> Result<(), String> {
        let Turn { caller, command, .. } = turn;
        let mut after = self.model.clone();
        events.iter().for_each(|event| after.apply(event));
        let act = AcceptedCommand {
            before: &self.model,
            after: &after,
            origins: &self.origins,
            caller,
            events,
            now: self.generator.world.now,
        };
        if gives_only_what_caller_holds(caller, events)
            && let Some(violation) = act.violation(&mut self.columns)
        {
            let world = shrink(&self.generator.world, &act, command, &violation, &mut self.columns);
            return Err(self.report(index, &violation, &world, turn, events));
        }
        statistics.count_exemptions(&act);
        self.knowledge.record(turn, events);
        let judges_gains = gives_only_what_caller_holds(caller, events);
        let of_ceilings = || act.ceiling_violation(&mut self.columns, judges_gains);
        let is_administrators_undo = matches!(command, Command::Undo(_)) && !judges_gains;
        let of_members = || act.access_from_before().filter(|_| !is_administrators_undo);
        if let Some(violation) = self
            .features
            .violation(turn, &act)
            .or_else(of_ceilings)
            .or_else(|| act.home_violation())
            .or_else(of_members)
        {
            return Err(self.report(index, &violation, self.generator.world.log(), turn, events));
        }
        let actor = caller.attribution(&self.generator.world.policy);
        self.origins.record(&self.model, &actor, events, self.generator.world.now);
        self.log.push(record_as(&mut self.generator.world, &actor, events.to_vec()));
        self.model = after;
        Ok(())
    }

    fn report(
        &self,
        index: usize,
        violation: &str,
        world: &[Event],
        turn: &Turn,
        events: &[Event],
    ) -> String {
        let Turn { person, caller, command, .. } = turn;
        with_names(format!(
            "world {}, command {index}: {violation}\ngiven\n{}\
             when {person:?} as {caller:?} sends at {}\n  {command:?}\nthen\n{}",
            self.seed,
            format_events(world),
            self.generator.world.now,
            format_events(events)
        ))
    }
}

/// The administrator and the server hold everything. An escalation begins on the word of its eligibility's giver,
/// and its early end takes back the denies that rest on it. At the date of a review the server holds nothing.
fn gives_only_what_caller_holds(caller: &Caller, events: &[Event]) -> bool {
    if matches!(events.first(), Some(Event::AccessReviewSettled(_))) {
        return true;
    }
    let is_escalation =
        |event: &Event| matches!(event, Event::EscalationActivated(_) | Event::EscalationRevoked(_));
    *caller != Caller::System && caller.user() != Some(user("root")) && !events.iter().any(is_escalation)
}
