//! Applies events to a private copy of the policy, so that a rule can look at the state after them.

use crate::{Code, Context, Refusal};
use charter_events::{Event, EventMeta};
use charter_policy::{Policy, work};

/// What it costs to apply an event to a copy of the policy.
const STEPS_OF_EVENT: u64 = 300;

/// Returns a copy of the policy with the events applied.
pub(crate) fn policy_after(policy: &Policy, events: &[Event], ctx: &Context<'_>) -> Result<Policy, Refusal> {
    let mut staged = policy.clone();
    apply_events(&mut staged, events, ctx)?;
    Ok(staged)
}

/// Applies events to a private copy of a policy.
pub(crate) fn apply_events(staged: &mut Policy, events: &[Event], ctx: &Context<'_>) -> Result<(), Refusal> {
    let invalid_state = |why: String| Refusal::new(Code::InvalidState, why);
    let actor = ctx.caller.attribution(staged);
    #[cfg(feature = "mutants")]
    crate::guard::STAGED_EVENTS.set(crate::guard::STAGED_EVENTS.get() + events.len());
    for event in events {
        work::count(STEPS_OF_EVENT);
        let offset = staged.version().plus(1).ok_or_else(|| invalid_state("the log is full".to_owned()))?;
        let meta = EventMeta { offset, recorded_at: ctx.now.max(staged.recorded_at()), actor: actor.clone() };
        staged.apply(&meta, event).map_err(|fault| invalid_state(fault.to_string()))?;
    }
    Ok(())
}
