//! Tries to undo the commands of a world, and follows on a copy of the world what each undo leads to.

use super::{
    Run,
    humans::{Actor, Kind, Secret},
    turns::ACCOUNTS,
};
use crate::{
    commands::{hand_over, issue_role},
    fixture::user,
    undo::LoggedCommand,
};
use charter_events::Scope;

/// An accepted command, with what the humans knew and owned before it.
pub(super) struct SentCommand {
    pub(super) logged: LoggedCommand,
    pub(super) secrets_before: Vec<Secret>,
}

pub(super) fn first_administrator() -> Actor {
    Actor { secret: Secret::own(user("root"), Kind::Password), has_proof: true, is_recent: true }
}

impl Run {
    /// Undoes each accepted command in turn, each time from the present state.
    pub(super) fn try_each_undo(&mut self) {
        for index in 0..self.sent.len() {
            self.on_copy(|run| run.undo_and_promote(index));
        }
    }

    /// Hands over each account whose identity another human owns, and undoes the handover. Random turns rarely reach
    /// this sequence.
    pub(super) fn try_undoing_handovers(&mut self) {
        for name in self.accounts_with_foreign_identity() {
            self.on_copy(|run| {
                if run.send(&first_administrator(), hand_over(name)) {
                    run.undo_and_promote(run.sent.len() - 1);
                }
            });
        }
    }

    /// A promotion after the undo shows whether the guards still know who owns a restored identity.
    fn undo_and_promote(&mut self, index: usize) {
        let Some(Ok(undo)) = self.sent.get(index).map(|sent| sent.logged.try_undo()) else { return };
        if self.send(&first_administrator(), undo) {
            for name in self.accounts_with_foreign_identity() {
                self.send(&first_administrator(), issue_role(name, "administrator", Scope::Global));
            }
        }
    }

    fn accounts_with_foreign_identity(&self) -> Vec<&'static str> {
        let foreign = self
            .secrets
            .all
            .iter()
            .filter(|it| it.kind == Kind::Identity && it.is_foreign() && !it.is_excused);
        ACCOUNTS.into_iter().filter(|name| foreign.clone().any(|it| it.account == user(name))).collect()
    }
}
