//! Removes second factors of the caller or of another user. Another user's sessions end with them.
//!
//! Refusals: `insufficient_user_authentication` for the caller's own; for another user's, `forbidden` without
//! `core.user.edit`, `not_held` or `outlives_holder` as for a reset of the password, and `protected_by_factor`;
//! `not_found`; `invalid_state`.

use crate::{
    CommandEvents, Context, Guard, Refusal, authorize::require_global, command::Decide,
    delegation::require_holds_all_of_user, factor_removals::removals,
    rules::factor_protection::require_no_way_past_factors, users::find_existing_user,
};
use charter_events::{CorePermission, CredentialSessionsEnded, FactorId, FactorKind, UserId};
use charter_policy::{Caller, Factor, Policy};

/// Which factors to remove.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FactorChoice {
    /// The one with this id.
    One(FactorId),
    /// All of them.
    All,
    /// All but the passkeys, of which Charter stores only the public key.
    SharedSecrets,
}

impl FactorChoice {
    fn includes(self, factor: &Factor) -> bool {
        match self {
            Self::One(id) => factor.id == id,
            Self::All => true,
            Self::SharedSecrets => factor.kind != FactorKind::Passkey,
        }
    }
}

/// Removes second factors of a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveFactors {
    /// The user who has them.
    pub user: UserId,
    /// Which of them.
    pub which: FactorChoice,
}

impl Decide for RemoveFactors {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let is_own = ctx.caller.user() == Some(self.user);
        let is_by_other_user = !is_own && *ctx.caller != Caller::System;
        if is_by_other_user {
            require_global(policy, ctx, CorePermission::UserEdit)?;
        }
        let user = find_existing_user(policy, self.user)?.id;
        let mut events = removals(policy, user, |factor| self.which.includes(factor));
        if is_by_other_user {
            // Name the missing trust first, because it is the obstacle that no grant of the user's permissions removes.
            require_no_way_past_factors(policy, &events, ctx)?;
            ctx.guard(Guard::HoldToReset, || require_holds_all_of_user(policy, ctx, user))?;
        }
        if events.is_empty() && matches!(self.which, FactorChoice::One(_)) {
            return Err(Refusal::not_found("factor"));
        }
        if !is_own && !events.is_empty() {
            events.push(CredentialSessionsEnded { user }.into());
        }
        Ok(CommandEvents::new(events))
    }
}
