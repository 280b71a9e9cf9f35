//! The administrator `a` invites a guest and leaves, and the first administrator accepts their accounts. Random turns
//! rarely reach this sequence.

use super::{
    Run,
    humans::{Actor, Kind, Secret},
    turns::{ACCOUNTS, invitation, offboarding},
    undos::first_administrator,
};
use crate::{commands::issue_role, fixture::user};
use charter_commands::AcceptAccounts;
use charter_events::Scope;

impl Run {
    pub(super) fn let_founder_invite(&mut self) {
        let founder =
            Actor { secret: Secret::own(user("a"), Kind::Password), has_proof: true, is_recent: true };
        self.send(&founder, invitation());
        let link = self.secrets.actors(user("a")).into_iter().find(|it| it.secret.kind == Kind::ShownLink);
        if let Some(link) = link.filter(|_| self.rng.percent(70)) {
            self.use_link(&link);
        }
    }

    /// A promotion after each acceptance shows whether the founder has kept a way in.
    pub(super) fn replace_founder(&mut self) {
        let successor = first_administrator();
        self.send(&successor, offboarding(user("a"), user("root")));
        for name in ACCOUNTS {
            let acceptance = AcceptAccounts { keeper: user("a"), accounts: vec![user(name)] };
            for actor in self.all_untrusted_actors() {
                self.send(&actor, acceptance.clone());
            }
            if self.send(&successor, acceptance) {
                self.send(&successor, issue_role(name, "administrator", Scope::Global));
            }
        }
        self.let_each_human_try_alone();
    }
}
