//! Removes factors, for every command that does.

use charter_events::{Event, FactorKind, FactorRemoved, UserId};
use charter_policy::{Factor, Policy};

/// Returns the events that remove the chosen factors of a user. Recovery codes go with the last other factor.
pub(crate) fn removals(policy: &Policy, user: UserId, is_chosen: impl Fn(&Factor) -> bool) -> Vec<Event> {
    let factors = policy.factors_of(user);
    let one_remains =
        factors.iter().any(|factor| factor.kind != FactorKind::RecoveryCodes && !is_chosen(factor));
    let removed = factors.iter().filter(|factor| !one_remains || is_chosen(factor));
    removed.map(|factor| FactorRemoved { factor: factor.id, user }.into()).collect()
}
