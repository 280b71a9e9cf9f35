//! A search for a human who comes to act as another user in a way that `SECURITY.md` rules out.
//!
//! The guards see accounts. This search sees the [`humans`] behind them, who own mailboxes, identities, factors and
//! sessions, and forget no secret. They send random commands ([`turns`]). After each accepted command, every human who
//! is not trusted tries on a copy of the world all that they can do alone ([`alone`]). The [`invariants`] judge each
//! step by a naive model ([`rights`]), and ask the product nothing but to decide commands and to list belongings.
//! An administrator also sends [`undos`], and becomes one of the [`successors`] of another administrator.

mod alone;
mod humans;
mod invariants;
mod rights;
mod successors;
mod turns;
mod undos;

pub(crate) use invariants::Harm;
pub(crate) use rights::is_privileged_pattern;

use crate::{fixture::World, undo::LoggedCommand};
use charter_commands::{Command, offboarding::Belongings};
use charter_events::{Offset, UserKind};
use charter_testkit::{Rng, history::parsed, ids, short_or_full};
use humans::{Actor, Secrets};
use invariants::Step;
use rights::Rights;
use std::collections::BTreeMap;
use undos::SentCommand;

const COMMANDS_PER_WORLD: usize = 100;

/// `CHARTER_TEST_FIRST_WORLD` resumes a search that was interrupted, or begins with a world that failed.
#[expect(clippy::disallowed_methods, reason = "only the length of the search depends on the environment")]
fn first_world() -> u64 {
    std::env::var("CHARTER_TEST_FIRST_WORLD").map_or(0, |seed| parsed(&seed))
}

/// 10,000 commands, and 1,000,000 with `CHARTER_TEST_FULL=1`.
#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn no_human_acts_as_another_against_the_invariants() {
    let mut accepted = BTreeMap::<&str, usize>::new();
    let mut with_limited_token = 0;
    // The full search takes long, so it continues after a finding.
    let mut failed_worlds = Vec::new();
    for seed in first_world()..short_or_full(100, 10_000) {
        if seed.is_multiple_of(500) {
            println!("reached world {seed}");
        }
        let run = search(seed);
        if let Some((harm, story)) = run.findings.first_key_value() {
            println!("world {seed}: {harm:?} after\n{story}");
            failed_worlds.push(seed);
        }
        for (actor, command) in &run.story {
            with_limited_token += usize::from(actor.secret.is_limited_token());
            *accepted.entry(command.name()).or_default() += 1;
        }
    }
    println!("accepted: {accepted:#?}, of which {with_limited_token} with a limited token");
    assert!(failed_worlds.is_empty(), "harm was done in the worlds {failed_worlds:?}");
    assert!(with_limited_token >= 10, "limited tokens were hardly used");
    assert!(accepted.contains_key("user.accept_accounts"), "no account was accepted");
    assert!(
        accepted.values().filter(|count| **count >= 5).count() >= 20,
        "too few kinds of command were accepted"
    );
}

/// One world, with all that the search knows about it.
pub(crate) struct Run {
    /// For each kind of harm, the commands that first led to it.
    pub(crate) findings: BTreeMap<Harm, String>,
    world: World,
    rights: Rights,
    secrets: Secrets,
    /// The accepted commands so far.
    story: Vec<(Actor, Command)>,
    /// What an undo needs to know about each command of the story.
    sent: Vec<SentCommand>,
    rng: Rng,
    created_count: u128,
}

pub(crate) fn search(seed: u64) -> Run {
    let mut run = Run::new(seed);
    if run.rng.percent(40) {
        run.let_founder_invite();
    }
    for _ in 0..COMMANDS_PER_WORLD {
        if run.random_turn() {
            run.let_each_human_try_alone();
        }
    }
    run.try_each_undo();
    run.replace_founder();
    run
}

impl Run {
    /// Runs an attempt, and then resets the world. Only the findings remain.
    fn on_copy(&mut self, attempt: impl FnOnce(&mut Self)) {
        let policy = self.world.policy.clone();
        let rights = self.rights.clone();
        let secrets = self.secrets.clone();
        let story_length = self.story.len();

        attempt(self);

        self.world.policy = policy;
        self.rights = rights;
        self.secrets = secrets;
        self.story.truncate(story_length);
        self.sent.truncate(story_length);
    }

    /// Returns whether the command changed anything.
    fn send(&mut self, actor: &Actor, command: impl Into<Command>) -> bool {
        let command = command.into();
        let caller = actor.caller(&command);
        self.world.has_fresh_proof = actor.has_proof;
        self.world.has_recent_sign_in = actor.is_recent;
        let Ok(decided) = self.world.decide(&caller, command.clone()) else { return false };
        if decided.events.is_empty() {
            return false;
        }
        let first = self.world.policy.version().plus(1).unwrap_or(Offset::MAX);
        let logged =
            LoggedCommand { before: self.world.policy.clone(), first, events: decided.events.clone() };
        let attribution = caller.attribution(&self.world.policy);
        decided.events.iter().for_each(|event| self.world.apply_by(event, &attribution));

        let before = self.rights.clone();
        let secrets_before = self.secrets.clone();
        self.rights.apply(actor, &decided.events, self.world.now);
        self.secrets.apply(actor, &command, &decided.events, &self.rights);
        if let Command::Undo(undo) = &command
            && let Some(undone) = self.sent.iter().find(|sent| sent.logged.first == undo.first())
        {
            self.secrets.return_to_owners(&decided.events, &undone.secrets_before, &self.rights);
        }
        let named_accounts = match &command {
            Command::OffboardUser(it) => {
                Belongings::of(&self.world.policy, it.user, self.world.now).kept_accounts
            }
            _ => Vec::new(),
        };
        let step = Step {
            actor,
            command: &command,
            events: &decided.events,
            before: &before,
            after: &self.rights,
            secrets_before: &secrets_before,
            secrets: &self.secrets,
            named_accounts,
            services: self
                .world
                .policy
                .users()
                .filter(|it| it.kind == UserKind::Service)
                .map(|it| it.id)
                .collect(),
            has_step_up: !self.world.limits.proof_demands.is_empty(),
        };
        let harms = step.harms();
        self.story.push((*actor, command));
        self.sent.push(SentCommand { logged, secrets_before: secrets_before.all });
        for harm in harms {
            self.findings.entry(harm).or_insert_with(|| told(&self.story));
        }
        true
    }
}

fn told(story: &[(Actor, Command)]) -> String {
    let line = |(actor, command): &(Actor, Command)| {
        let secret = actor.secret;
        format!("  {} as {} by {:?}: {command:?}", secret.human, secret.account, secret.kind)
    };
    let text = story.iter().map(line).collect::<Vec<_>>().join("\n");
    turns::ACCOUNTS
        .iter()
        .chain([&humans::CONTRACTOR])
        .fold(text, |text, name| text.replace(&ids::user(name).to_string(), name))
}
