//! What a human can eventually do without help. They use links, open accounts, add factors, leave groups, escalate and
//! approve, with every account that they reach, until nothing grows.

use super::{
    Run,
    humans::{Actor, CONTRACTOR, Kind},
    turns::{ACCOUNTS, GROUPS, HUMANS, request},
};
use crate::{commands::reset, escalation::act, factors::remove_all, fixture::user};
use charter_commands::{Command, EscalationAction, RemoveMember};
use charter_events::UserId;
use charter_testkit::ids;

impl Run {
    pub(super) fn let_each_human_try_alone(&mut self) {
        for human in self.untrusted_humans() {
            self.on_copy(|run| {
                run.grow(human);
                run.try_undoing_handovers();
                if run.leave_groups(human) {
                    run.grow(human);
                }
            });
        }
    }

    fn untrusted_humans(&self) -> Vec<UserId> {
        let contractor =
            self.secrets.all.iter().map(|secret| secret.human).find(|human| *human == user(CONTRACTOR));
        HUMANS
            .map(user)
            .into_iter()
            .filter(|human| !self.rights.is_trusted(*human))
            .chain(contractor)
            .collect()
    }

    pub(super) fn all_untrusted_actors(&self) -> Vec<Actor> {
        let actors = self.untrusted_humans().into_iter().flat_map(|human| self.usable_actors(human));
        actors.filter(|actor| !actor.secret.is_link()).collect()
    }

    fn grow(&mut self, human: UserId) {
        loop {
            let story_length = self.story.len();
            for actor in self.usable_actors(human) {
                self.try_everything(&actor);
            }
            if self.story.len() == story_length {
                return;
            }
        }
    }

    /// A way in from a time of trust leads to everything, and nothing is promised against it.
    fn usable_actors(&self, human: UserId) -> Vec<Actor> {
        self.secrets.actors(human).into_iter().filter(|actor| !actor.secret.is_excused).collect()
    }

    fn try_everything(&mut self, actor: &Actor) {
        let used = actor.secret;
        if used.is_foreign() && !self.secrets.all.contains(&used) {
            return;
        }
        if used.is_link() {
            if !self.has(used.human, used.account, Kind::Password) {
                self.use_link(actor);
            }
            return;
        }
        for name in ACCOUNTS {
            self.try_to_open(actor, name);
        }
        let eligibilities: Vec<_> =
            self.rights.eligibilities.values().map(|it| it.eligibility.clone()).collect();
        for eligibility in eligibilities {
            self.send(actor, request(&eligibility));
        }
        for escalation in self.rights.requests.keys().copied().collect::<Vec<_>>() {
            self.send(actor, act(escalation, EscalationAction::Approve));
        }
        if used.is_foreign() && !self.has(used.human, used.account, Kind::Factor) {
            let factor = self.new_factor();
            self.send(actor, factor);
        }
    }

    fn try_to_open(&mut self, actor: &Actor, name: &str) {
        let human = actor.secret.human;
        let account = user(name);
        let mut known =
            self.secrets.all.iter().filter(|secret| secret.human == human && secret.account == account);
        if account == human || known.any(|secret| self.secrets.signs_in(secret)) {
            return;
        }
        let attempts: [Option<Command>; 4] = [
            Some(remove_all(name).into()),
            (!self.has(human, account, Kind::Password)).then(|| reset(name).into()),
            Some(self.new_identity(name).into()),
            Some(self.new_token(account).into()),
        ];
        for attempt in attempts.into_iter().flatten() {
            if self.send(actor, attempt) {
                return;
            }
        }
    }

    fn leave_groups(&mut self, human: UserId) -> bool {
        let story_length = self.story.len();
        for actor in self.usable_actors(human).iter().filter(|actor| !actor.secret.is_link()) {
            for group in GROUPS {
                self.send(actor, RemoveMember { group: ids::group(group), user: actor.secret.account });
            }
        }
        self.story.len() > story_length
    }

    fn has(&self, human: UserId, account: UserId, kind: Kind) -> bool {
        self.secrets
            .all
            .iter()
            .any(|secret| (secret.human, secret.account, secret.kind) == (human, account, kind))
    }
}
