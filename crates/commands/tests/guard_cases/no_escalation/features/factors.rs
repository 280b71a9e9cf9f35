//! Second factors in the search.

use crate::{no_escalation::gain_oracle::AcceptedCommand, random_commands::CommandGenerator};
use charter_commands::{AddFactor, Command, FactorChoice, RemoveFactors};
use charter_events::{FactorEvent, FactorId, FactorKind, UserId};

pub(super) fn may_cause(act: &AcceptedCommand<'_>, caller: UserId, event: FactorEvent<'_>) -> bool {
    match event {
        FactorEvent::Added(e) => e.user == caller,
        FactorEvent::Removed(e) => e.user == caller || act.caller_has_permanently("core.user.vouch"),
    }
}

impl CommandGenerator {
    pub(super) fn factor_command(&mut self, name: &str) -> Option<Command> {
        Some(match name {
            "factor.add" => {
                let factor = self.new_factor_id();
                let recovery_codes = self.rng.percent(70).then(|| self.new_factor_id());
                let kind =
                    *self.rng.pick(&[FactorKind::Code, FactorKind::Passkey, FactorKind::RecoveryCodes]);
                AddFactor { factor, kind, recovery_codes }.into()
            }
            "factor.remove" => {
                let people: Vec<UserId> = (0..6).map(|_| self.person()).collect();
                let with_factor = people.into_iter().find(|user| self.world.policy.has_factor(*user));
                let user = with_factor.unwrap_or_else(|| self.person());
                let which = *self.rng.pick(&[FactorChoice::All, FactorChoice::SharedSecrets]);
                RemoveFactors { user, which }.into()
            }
            _ => return None,
        })
    }

    fn new_factor_id(&mut self) -> FactorId {
        self.created_count += 1;
        FactorId::from_u128(u128::from(self.created_count))
    }
}
