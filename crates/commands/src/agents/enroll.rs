//! Gives a node its credential, or asks it to replace it.
//!
//! Refusals: `forbidden` without `core.agent.enroll`; `outlives_holder` if the caller has it for a time only;
//! `name_taken`; `reserved_name`; `invalid_time`; `limit_exceeded`; `not_found`; `invalid_state`.

use super::{DAY_MICROS, MINUTE_MICROS, existing, require_new_key, require_state};
use crate::{
    Code, CommandEvents, Context, Refusal, authorize::require_global, command::Decide,
    delegation::require_held,
};
use charter_events::{
    AgentBootstrapIssued, AgentCertificate, AgentEnrolled, AgentId, AgentRotationRequested, BootstrapToken,
    CorePermission, Hash, Reach, Scope, Slug, Timestamp, UserId,
};
use charter_policy::{Policy, RequiredDuration};

/// The largest number of agents.
pub const AGENTS_MAX: usize = 1_000;
/// What modules call the host of their server.
const LOCAL_NODE: &str = "local";

/// Issues a bootstrap token for a new node, or for one that has no certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IssueBootstrapToken {
    /// The name of the node.
    pub name: Slug,
    /// The hash of the token.
    pub token_hash: Hash,
    /// When the token expires; by default in an hour.
    pub expires_at: Option<Timestamp>,
}

/// Exchanges a bootstrap token for a certificate. The caller is the user who issued the token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EnrollAgent {
    /// The agent.
    pub agent: AgentId,
    /// The hash of the token that the node presented.
    pub token_hash: Hash,
    /// The certificate for the node's key.
    pub certificate: AgentCertificate,
}

/// Asks an agent to replace its key, and admits one that a restore has suspended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestRotation {
    /// The agent.
    pub agent: AgentId,
}

/// A node stays, so a permission that ends is not enough.
fn require_may_enroll(policy: &Policy, ctx: &Context<'_>) -> Result<UserId, Refusal> {
    require_global(policy, ctx, CorePermission::AgentEnroll)?;
    require_held(
        policy,
        ctx,
        &[CorePermission::AgentEnroll.into()],
        Scope::Global,
        Reach::ALL,
        RequiredDuration::Until(None),
    )?;
    ctx.caller.user().ok_or_else(|| Refusal::new(Code::Forbidden, "only a user can enroll a node"))
}

impl Decide for IssueBootstrapToken {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let issued_by = require_may_enroll(policy, ctx)?;
        let name = self.name.clone();
        if name.as_str() == LOCAL_NODE || name.as_str().parse::<AgentId>().is_ok() {
            return Err(Refusal::for_field(
                Code::ReservedName,
                "name",
                "a node can't be named `local`, or like an id",
            ));
        }
        let expires_at = self.expires_at.unwrap_or(ctx.now.saturating_add_micros(60 * MINUTE_MICROS));
        // Accept an expiry up to one minute beyond the 24 hours, because the client's clock may be ahead.
        if expires_at <= ctx.now || expires_at > ctx.now.saturating_add_micros(DAY_MICROS + MINUTE_MICROS) {
            let detail = "a bootstrap token must expire within the next 24 hours";
            return Err(Refusal::for_field(Code::InvalidTime, "expires_at", detail));
        }
        let agent = match policy.find_agent(name.as_str()) {
            Some(known)
                if known.credential.as_ref().is_some_and(|held| ctx.now < held.certificate.expires_at) =>
            {
                let detail = format!("the node `{name}` is enrolled: revoke it before you enroll it again");
                return Err(Refusal::for_field(Code::NameTaken, "name", detail));
            }
            Some(known) => known.id,
            None if policy.agents().count() >= AGENTS_MAX => {
                return Err(Refusal::limit("name", "agents", AGENTS_MAX));
            }
            None => ctx.ids.next().into(),
        };
        let token = BootstrapToken { hash: self.token_hash, issued_by, expires_at };
        Ok(CommandEvents::created(agent.as_uuid(), vec![AgentBootstrapIssued { agent, name, token }.into()]))
    }
}

impl Decide for EnrollAgent {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let user = require_may_enroll(policy, ctx)?;
        let is_valid = |token: &BootstrapToken| {
            token.hash == self.token_hash && token.issued_by == user && ctx.now < token.expires_at
        };
        require_state(
            existing(policy, self.agent)?.token.as_ref().is_some_and(is_valid),
            "the token has ended",
        )?;
        require_new_key(policy, &self.certificate)?;
        Ok(CommandEvents::single(AgentEnrolled { agent: self.agent, certificate: self.certificate.clone() }))
    }
}

impl Decide for RequestRotation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_may_enroll(policy, ctx)?;
        match existing(policy, self.agent)?
            .credential
            .as_ref()
            .filter(|held| ctx.now < held.certificate.expires_at)
        {
            None => Err(Refusal::new(Code::InvalidState, "the node has no valid certificate: enroll it")),
            Some(held) if held.rotation_requested && !held.suspended => Ok(CommandEvents::unchanged()),
            Some(_) => Ok(CommandEvents::single(AgentRotationRequested { agent: self.agent })),
        }
    }
}
