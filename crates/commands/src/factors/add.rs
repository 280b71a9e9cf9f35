//! Adds a second factor to the caller's own account, or replaces their recovery codes. The first factor comes with
//! recovery codes and ends all sessions, because they began without it.
//!
//! Refusals: `forbidden` for a caller who is no person; `session_required`; `insufficient_user_authentication`;
//! `invalid_state`; `stale`; `limit_exceeded`.

use crate::{Code, CommandEvents, Context, Refusal, command::Decide, factor_removals::removals};
use charter_events::{CredentialSessionsEnded, Event, FactorAdded, FactorId, FactorKind, UserId, UserKind};
use charter_policy::{Caller, Policy};

/// How many factors a user can have, with their recovery codes.
pub const FACTORS_PER_USER_MAX: usize = 20;

/// Adds a second factor to the caller's account. The control plane has checked that they hold it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddFactor {
    /// The id of the new factor.
    pub factor: FactorId,
    /// What it is.
    pub kind: FactorKind,
    /// The id of the recovery codes that come with it. Present for the first factor, and only for that.
    pub recovery_codes: Option<FactorId>,
}

impl Decide for AddFactor {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let user = signed_in_person(policy, ctx)?;
        let known = policy.factors_of(user);
        if known.iter().any(|factor| factor.id == self.factor) {
            return Err(Refusal::new(Code::InvalidState, "this factor is already added"));
        }
        if self.kind == FactorKind::RecoveryCodes && known.is_empty() {
            return Err(Refusal::new(Code::InvalidState, "add a passkey or an authenticator app first"));
        }
        if known.is_empty() != self.recovery_codes.is_some() {
            return Err(Refusal::new(Code::Stale, "your factors were changed in the meantime: try again"));
        }
        let mut events = match self.kind {
            FactorKind::RecoveryCodes => removals(policy, user, |factor| factor.kind == self.kind),
            FactorKind::Code | FactorKind::Passkey => Vec::new(),
        };
        if known.len() - events.len() >= FACTORS_PER_USER_MAX {
            return Err(Refusal::limit("factor", "factors for one user", FACTORS_PER_USER_MAX));
        }
        let creators: Vec<UserId> = policy.untrusted_keepers(user, ctx.now).collect();
        let added =
            |factor, kind| Event::from(FactorAdded { factor, user, kind, creators: creators.clone() });
        events.push(added(self.factor, self.kind));
        if let Some(codes) = self.recovery_codes {
            events.push(added(codes, FactorKind::RecoveryCodes));
            events.push(CredentialSessionsEnded { user }.into());
        }
        Ok(CommandEvents::created(self.factor.as_uuid(), events))
    }
}

fn signed_in_person(policy: &Policy, ctx: &Context<'_>) -> Result<UserId, Refusal> {
    let is_person = |id: UserId| policy.user(id).is_some_and(|user| user.kind == UserKind::Person);
    match ctx.caller {
        Caller::User { token: Some(_), .. } => {
            Err(Refusal::new(Code::SessionRequired, "a token can't add a factor: sign in"))
        }
        Caller::User { id, .. } if is_person(*id) => Ok(*id),
        _ => Err(Refusal::new(
            Code::Forbidden,
            "only a person can add a factor, and only to their own account",
        )),
    }
}
