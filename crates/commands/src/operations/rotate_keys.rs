//! Records that keys of the installation were replaced, and what follows for nodes. The keys themselves are stored
//! beside the log, in the same transaction.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator; `invalid_time`.

use crate::{
    Code, CommandEvents, Context, Refusal, agents::revocation, command::Decide,
    delegation::require_administrator,
};
use charter_events::{AgentRotationRequested, Event, KeyPurpose, KeyRotated, Timestamp};
use charter_policy::{Agent, Policy, RequiredDuration};

const OVERLAP_SECONDS_MAX: u32 = 366 * 86_400;

/// Replaces keys of the installation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RotateKeys {
    /// The events to record, one for each key.
    pub rotations: Vec<KeyRotated>,
}

impl Decide for RotateKeys {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_administrator(policy, ctx, RequiredDuration::Until(None))?;
        let mut events: Vec<Event> = Vec::new();
        for rotation in &self.rotations {
            let latest = ctx.now.plus_seconds(OVERLAP_SECONDS_MAX);
            if rotation.overlap_until.is_some_and(|end| end <= ctx.now || end > latest) {
                let detail = "an overlap must end within the next year";
                return Err(Refusal::for_field(Code::InvalidTime, "overlap_until", detail));
            }
            events.push(rotation.clone().into());
            if rotation.key != KeyPurpose::AgentAuthority {
                continue;
            }
            for agent in policy.agents() {
                match rotation.overlap_until {
                    Some(_) => events.extend(request_to_rotate(agent, ctx.now)),
                    None => events.extend(revocation(agent, ctx.now)),
                }
            }
        }
        Ok(CommandEvents::new(events))
    }
}

/// A node learns the new authority with its next certificate. The request would admit a suspended node, so that one
/// gets none.
fn request_to_rotate(agent: &Agent, now: Timestamp) -> Option<Event> {
    let held = agent.credential.as_ref()?;
    let is_asked = now < held.certificate.expires_at && !held.suspended && !held.rotation_requested;
    is_asked.then(|| AgentRotationRequested { agent: agent.id }.into())
}
