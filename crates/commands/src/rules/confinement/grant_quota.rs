//! Keeps an integration within its quota of grants, without ever keeping it from taking access away.
//!
//! The whole request is judged, because a demotion issues the new grant before it revokes the old grant. An owner's
//! grant counts against the quota, but is never refused, so an integration can be far above its quota.
//!
//! Refusals: `quota_exceeded`.

use super::senders::quota_exceeded;
use crate::{CommandEvents, Context, Refusal, rules::capped_allows::item_of};
use charter_events::{Content, Effect, Event, GrantId, SeededRole};
use charter_policy::Policy;
use std::collections::BTreeMap;

/// Denies may exceed the quota by this fraction of it.
const DENY_RESERVE_DIVISOR: u64 = 10;

/// How many grants a request has added on balance.
#[derive(Default)]
struct Balance {
    allows: i64,
    denies: i64,
}

impl Balance {
    const fn count(&mut self, effect: Effect, added: i64) {
        match effect {
            Effect::Allow => self.allows += added,
            Effect::Deny => self.denies += added,
        }
    }

    const fn total(&self) -> i64 {
        self.allows + self.denies
    }
}

pub(crate) fn require_within_grant_quota(
    before: &Policy,
    decided: &CommandEvents,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let Some(integration) = before.integration_of_caller(ctx.caller) else { return Ok(()) };
    let quota = integration.quota.grants;
    let usage_with = |balance: &Balance| integration.usage.grants.saturating_add_signed(balance.total());
    let owner_role = before.seeded_role(SeededRole::Owner).map(Content::Role);

    let mut balance = Balance::default();
    let mut issued: BTreeMap<GrantId, Effect> = BTreeMap::new();
    let mut first_allow_above = None;
    let mut first_above = None;
    for event in &decided.events {
        if let Event::GrantIssued(grant) = event {
            if usage_with(&balance) >= quota && owner_role.as_ref() != Some(&grant.content) {
                first_above.get_or_insert(event);
                first_allow_above = first_allow_above.or((grant.effect == Effect::Allow).then_some(event));
            }
            issued.insert(grant.grant, grant.effect);
            balance.count(grant.effect, 1);
        } else if let Some(id) = ended_grant(event)
            && let Some(effect) = issued.get(&id).copied().or_else(|| Some(before.grant(id)?.effect))
        {
            balance.count(effect, -1);
        }
    }

    if balance.total() <= 0 {
        return Ok(());
    }
    let reserve = quota.div_ceil(DENY_RESERVE_DIVISOR);
    let denies = before.deny_count_of_integration(integration.service).saturating_add_signed(balance.denies);
    let denies_fit = usage_with(&balance) <= quota.saturating_add(reserve) || denies <= reserve;
    let refused = first_allow_above.filter(|_| balance.allows > 0).or(first_above.filter(|_| !denies_fit));
    refused.map_or(Ok(()), |event| Err(quota_exceeded("grants", quota).at_item(item_of(decided, event))))
}

const fn ended_grant(event: &Event) -> Option<GrantId> {
    match event {
        Event::GrantRevoked(e) => Some(e.grant),
        Event::GrantEnded(e) => Some(e.grant),
        _ => None,
    }
}
