//! Changes for whom an integration acts, its quota and its maximum age. A quota below what it has only keeps it from
//! creating more.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator; `not_found`; `stale`;
//! `integration_boundary` for a group of an integration; `limit_exceeded`; `invalid_time`.

use super::{MAX_AGE_SECONDS, find_integration, first_uses, require_permanent_administrator, valid_groups};
use crate::{Code, CommandEvents, Context, Refusal, authorize::require_unchanged, command::Decide};
use charter_events::{GroupId, IntegrationChanged, IntegrationCounts, IntegrationMaxAgeChanged, Namespace};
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
    /// How long a change of its tables may take to reach Charter. `Some(None)` removes the limit.
    pub max_age_seconds: Option<Option<u32>>,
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
        let service = integration.service;
        let mut events = Vec::new();
        if acts_for != integration.acts_for || quota != integration.quota {
            events = first_uses(policy, &acts_for)?;
            events.push(IntegrationChanged { integration: service, acts_for, quota }.into());
        }
        let present_age = policy.sync_settings(service).max_age_seconds;
        if let Some(seconds) = self.max_age_seconds.filter(|wanted| *wanted != present_age) {
            if seconds.is_some_and(|seconds| !MAX_AGE_SECONDS.contains(&seconds)) {
                let detail = "the maximum age must be from 5 seconds to a day";
                return Err(Refusal::for_field(Code::InvalidTime, "max_age_seconds", detail));
            }
            events.push(IntegrationMaxAgeChanged { integration: service, seconds }.into());
        }
        Ok(CommandEvents::new(events))
    }
}
