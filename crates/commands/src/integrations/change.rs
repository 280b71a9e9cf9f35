//! Changes for whom an integration acts, and its quota. A quota below what it has only keeps it from creating more.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator; `not_found`; `stale`;
//! `integration_boundary` for a group of an integration; `limit_exceeded`.

use super::{find_integration, first_uses, require_permanent_administrator, valid_groups};
use crate::{CommandEvents, Context, Refusal, authorize::require_unchanged, command::Decide};
use charter_events::{GroupId, IntegrationChanged, IntegrationCounts, Namespace};
use charter_policy::Policy;

/// Changes the settings of an integration. What is absent stays.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeIntegration {
    /// The name of the integration.
    pub name: Namespace,
    /// The groups whose members it may act for besides its own users.
    pub acts_for: Option<Vec<GroupId>>,
    /// How much it may create.
    pub quota: Option<IntegrationCounts>,
}

impl Decide for ChangeIntegration {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_permanent_administrator(policy, ctx)?;
        let integration = find_integration(policy, &self.name)?;
        require_unchanged(ctx, integration.changed_at)?;
        let acts_for = match &self.acts_for {
            Some(groups) => valid_groups(policy, groups)?,
            None => integration.acts_for.clone(),
        };
        let quota = self.quota.unwrap_or(integration.quota);
        if acts_for == integration.acts_for && quota == integration.quota {
            return Ok(CommandEvents::unchanged());
        }
        let mut events = first_uses(policy, &acts_for)?;
        events.push(IntegrationChanged { integration: integration.service, acts_for, quota }.into());
        Ok(CommandEvents::new(events))
    }
}
