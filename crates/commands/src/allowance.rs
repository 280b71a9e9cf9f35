//! How much work the guards may do for one command.

use crate::{Code, Context, Refusal, authorize::has_global};
use charter_policy::{Policy, WorkBudget};

/// About a tenth of a second.
const USER_STEPS: u64 = 20_000_000;
const MANAGER_STEPS: u64 = 20 * USER_STEPS;
const TRIAL_STEPS: u64 = USER_STEPS / 100;

/// A command with one of these permissions can concern every grant of a user, group or role. A directory has some.
const MANAGING_KEYS: [&str; 4] =
    ["core.grant.manage", "core.group.manage", "core.role.edit", "core.user.edit"];

pub(crate) fn budget_for(policy: &Policy, ctx: &Context<'_>) -> WorkBudget {
    if ctx.caller.user().is_none() {
        // Housekeeping has no sender who could split its work up.
        WorkBudget::unlimited()
    } else if ctx.is_trial {
        WorkBudget::new(TRIAL_STEPS)
    } else if MANAGING_KEYS.into_iter().any(|key| has_global(policy, ctx, key)) {
        WorkBudget::new(MANAGER_STEPS)
    } else {
        WorkBudget::new(USER_STEPS)
    }
}

pub(crate) fn too_costly() -> Refusal {
    let detail = "it takes too much work to check whether you may do this: send fewer changes or permissions at \
                  once, or ask an administrator";
    Refusal::new(Code::LimitExceeded, detail)
}
