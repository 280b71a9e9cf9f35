//! Finds the denies whose end would change no decision.

use super::finding::{Finding, Findings};
use crate::usage::Usage;
use charter_events::{
    Actor, Effect, EventMeta, GrantId, GrantRevoked, PermissionKey, Scope, Subject, Timestamp,
};
use charter_policy::{Completeness, DiffFilter, GrantView, Policy, SummaryOptions};
use std::sync::Arc;

const STEPS_OF_DENY_MAX: u64 = 500_000;
const STEPS_MAX: u64 = 20_000_000;
/// What a deny counts for besides its comparison: a copy of the policy.
const STEPS_OF_COPY: u64 = 500;

/// An allow that is not active, and may become so without a change of the grants.
struct LaterAllow {
    subject: Subject,
    scope: Scope,
    keys: Arc<[PermissionKey]>,
}

pub(super) fn examine(usage: &Usage, findings: &mut Findings) {
    let now = usage.now;
    let later_allows = later_allows(usage);
    // Of two equal denies each has no effect, so each is tried without those that were found before it.
    let mut remaining = Policy::clone(&usage.policy);
    let mut steps = 0;
    let is_active_deny = |grant: &GrantView<'_>| grant.effect == Effect::Deny && grant.is_active(now);
    // A deny that another deny covers today has an effect if it lasts longer.
    let options = SummaryOptions {
        filter: DiffFilter::default(),
        looks_ahead: true,
        applicable_only: false,
        steps_max: STEPS_OF_DENY_MAX,
    };
    for deny in usage.policy.grants().filter(is_active_deny) {
        let Some(after) = (steps < STEPS_MAX).then(|| without(&remaining, deny.id, now)).flatten() else {
            findings.denies_not_examined += 1;
            continue;
        };
        let summary = remaining.summarize(now, &after, now, &options);
        steps += summary.steps + STEPS_OF_COPY;
        if summary.totals.gaining > 0 || may_count_later(usage, &deny, &later_allows) {
            continue;
        }
        if summary.completeness == Completeness::Partial {
            findings.denies_not_examined += 1;
            continue;
        }
        findings.all.push(Finding::DenyWithoutEffect(deny.id));
        remaining = after;
    }
}

fn without(policy: &Policy, grant: GrantId, now: Timestamp) -> Option<Policy> {
    let meta = EventMeta { offset: policy.version().plus(1)?, recorded_at: now, actor: Actor::System };
    let mut after = policy.clone();
    after.apply(&meta, &GrantRevoked { grant }.into()).ok()?;
    Some(after)
}

fn later_allows(usage: &Usage) -> Vec<LaterAllow> {
    let begins_later = |grant: &GrantView<'_>| {
        grant.effect == Effect::Allow && grant.not_before.is_some_and(|begin| begin > usage.now)
    };
    let grants = usage.policy.grants().filter(begins_later);
    let of_grants =
        grants.map(|it| LaterAllow { subject: it.subject, scope: it.scope, keys: usage.keys_of(&it) });
    let eligibilities = usage.policy.eligibilities();
    let of_eligibilities = eligibilities.map(|it| LaterAllow {
        subject: it.subject,
        scope: it.scope,
        keys: usage.keys_in_role(it.role),
    });
    of_grants.chain(of_eligibilities).collect()
}

/// Whether a deny would stop an account that becomes active, an escalation, or a grant that begins later.
fn may_count_later(usage: &Usage, deny: &GrantView<'_>, later_allows: &[LaterAllow]) -> bool {
    let policy = &usage.policy;
    let users: Vec<_> = match deny.subject {
        Subject::User(user) => vec![user],
        Subject::Group(group) => policy.members(group).collect(),
    };
    let denied = usage.keys_of(deny);
    let is_stopped = |allow: &LaterAllow| {
        // An allow further down would win.
        let is_here_or_above = match (allow.scope, deny.scope) {
            (Scope::Global, _) => true,
            (Scope::Object(_), Scope::Global) => false,
            (Scope::Object(above), Scope::Object(here)) => above == here || policy.is_below(here, above),
        };
        is_here_or_above
            && allow.keys.iter().any(|key| denied.contains(key))
            && users.iter().any(|user| policy.subjects_of(*user).any(|subject| subject == allow.subject))
    };
    users.iter().any(|user| policy.user(*user).is_some_and(|user| !user.is_active()))
        || later_allows.iter().any(is_stopped)
}
