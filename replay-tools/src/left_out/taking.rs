//! Tries proposed commands on the restored state, and keeps those that are safe.

use super::{
    candidates::{Candidate, Risk, States},
    grant_times::GrantTimes,
    region::{Changes, Later, Search},
    states::{applied, with_active_accounts},
};
use crate::ToolError;
use charter_commands::{Command, Context, Limits, decide};
use charter_events::{Event, Timestamp};
use charter_policy::{Caller, Policy};
use uuid::Uuid;

/// A proposal can become safe through later proposals, as a move does through a ceiling on its new folder.
const ROUNDS_MAX: usize = 3;

/// A proposal that was accepted.
#[derive(Debug, Clone)]
pub(super) struct Step {
    /// The events of each of its commands.
    pub(super) commands: Vec<Vec<Event>>,
    pub(super) ids: Vec<Uuid>,
}

pub(super) struct Taking {
    /// The state after all steps.
    pub(super) policy: Policy,
    pub(super) steps: Vec<Step>,
    /// The state with active accounts, and without the steps that only take access away. A step has to give nothing
    /// there too. Otherwise a forged deny could hide a gain until an administrator lifts that deny.
    unrestricted: Policy,
    /// The state after the left-out events, with active accounts.
    lost: Policy,
    /// When the grants of `lost` begin or end.
    further_times: GrantTimes,
    now: Timestamp,
}

struct Decided {
    commands: Vec<Vec<Event>>,
    after: Policy,
}

impl Taking {
    /// Begins with `current`, which is the restored state or a later state of the restored log.
    pub(super) fn run(
        states: States<'_>,
        current: &Policy,
        mut candidates: Vec<Candidate>,
        now: Timestamp,
    ) -> Result<Self, ToolError> {
        let mut taking = Self {
            policy: current.clone(),
            steps: Vec::new(),
            unrestricted: with_active_accounts(states.restored)?,
            lost: with_active_accounts(states.lost)?,
            further_times: GrantTimes::of(&[states.lost], now),
            now: now.max(current.recorded_at()),
        };
        for _ in 0..ROUNDS_MAX {
            let steps_before = taking.steps.len();
            let mut rejected = Vec::new();
            for candidate in candidates {
                if !taking.accept(&candidate)? {
                    rejected.push(candidate);
                }
            }
            candidates = rejected;
            if taking.steps.len() == steps_before {
                break;
            }
        }
        Ok(taking)
    }

    fn accept(&mut self, candidate: &Candidate) -> Result<bool, ToolError> {
        let Some(decided) = self.decided(&self.policy, &candidate.commands)? else { return Ok(false) };
        if decided.commands.is_empty() {
            return Ok(true);
        }
        if candidate.risk != Risk::None && !self.is_safe(candidate, &decided)? {
            return Ok(false);
        }
        self.policy = decided.after;
        self.steps.push(Step { commands: decided.commands, ids: candidate.ids.clone() });
        Ok(true)
    }

    /// If the candidate is safe and may give access, it is also applied to the unrestricted state.
    fn is_safe(&mut self, candidate: &Candidate, decided: &Decided) -> Result<bool, ToolError> {
        let before = with_active_accounts(&self.policy)?;
        let after = applied(&before, &decided.commands.concat())?;
        let changes = Changes::between(&before, &after, Later::Second, self.now);
        let shared = Search {
            allowing: &[&before, &self.lost],
            denying: &after,
            now: self.now,
            further_times: &self.further_times,
        };
        let keeps_shared_access =
            changes.losses.iter().all(|loss| shared.users_in(loss).is_ok_and(|users| users.is_empty()));
        if changes.is_cut || !changes.gains.is_empty() || !keeps_shared_access {
            return Ok(false);
        }
        if candidate.risk == Risk::MayTakeTooMuch {
            return Ok(true);
        }
        let Some(unrestricted) = self.decided(&self.unrestricted, &candidate.commands)? else {
            return Ok(false);
        };
        let hidden = Changes::between(&self.unrestricted, &unrestricted.after, Later::Second, self.now);
        let takes_nothing = changes.losses.is_empty() && hidden.losses.is_empty();
        if hidden.is_cut
            || !hidden.gains.is_empty()
            || (takes_nothing && candidate.risk == Risk::MayGiveAndIsOptional)
        {
            return Ok(false);
        }
        self.unrestricted = unrestricted.after;
        Ok(true)
    }

    /// Returns `None` if a guard refuses any of the commands.
    fn decided(&self, policy: &Policy, commands: &[Command]) -> Result<Option<Decided>, ToolError> {
        let limits = Limits::default();
        let mut ids = Uuid::now_v7;
        let mut decided = Decided { commands: Vec::new(), after: policy.clone() };
        for command in commands {
            let mut context = Context::new(&Caller::System, self.now, &mut ids, &limits);
            let Ok(accepted) = decide(&decided.after, command, &mut context) else { return Ok(None) };
            decided.after = applied(&decided.after, &accepted.events)?;
            decided.commands.extend(Some(accepted.events).filter(|events| !events.is_empty()));
        }
        Ok(Some(decided))
    }
}
