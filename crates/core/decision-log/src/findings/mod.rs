//! Finds access that is probably not needed as it is. Pure.

mod denies;
mod finding;
mod unused;

pub use finding::{Finding, Findings, makes_last_administrators};
pub(crate) use unused::Window;

use crate::usage::Usage;
use charter_events::{Effect, Pattern, Scope, Subject};
use charter_policy::{ContentView, GrantView, Policy, UserStatus};

/// Without a window that was recorded whole, nothing is said about use.
pub(crate) fn find(usage: &Usage, window: Option<Window>) -> Findings {
    let policy = &usage.policy;
    let mut findings = Findings::default();
    // An owner's grant goes with the ownership, and that of an escalation ends by itself.
    let can_be_revoked = |grant: &GrantView<'_>| {
        let is_of_escalation = grant.expires_at.is_some() && policy.is_escalation_grant(grant.id);
        !grant.is_owner_grant && !is_of_escalation && !grant.has_ended(usage.now)
    };
    for grant in policy.grants().filter(|grant| grant.effect == Effect::Allow && can_be_revoked(grant)) {
        if is_platform_wildcard(policy, &grant) {
            findings.all.push(Finding::PlatformWildcard(grant.id));
        }
        if is_suspended(policy, grant.subject) {
            findings.all.push(Finding::SuspendedUser(grant.id));
        } else if let Some(window) = window {
            unused::examine_grant(usage, window, &grant, &mut findings);
        }
    }
    if let Some(window) = window {
        findings.all.extend(policy.roles().filter_map(|role| unused::of_role(usage, window, &role)));
    }
    let self_service = policy.eligibilities().filter(|it| it.rules.approvals == 0 && !it.rules.break_glass);
    findings.all.extend(self_service.map(|eligibility| Finding::SelfService(eligibility.id)));
    if policy.has_ceilings() {
        let lasting = policy.grants().filter(|grant| grant.is_owner_grant || can_be_revoked(grant));
        findings
            .all
            .extend(lasting.filter(|grant| is_capped(usage, grant)).map(|it| Finding::CappedGrant(it.id)));
    }
    denies::examine(usage, &mut findings);
    findings.all.sort_unstable();
    findings
}

fn is_platform_wildcard(policy: &Policy, grant: &GrantView<'_>) -> bool {
    let ContentView::Role(role) = grant.content else { return false };
    grant.scope == Scope::Global
        && policy.role(role).is_some_and(|role| role.permissions.iter().any(Pattern::is_wildcard))
}

fn is_capped(usage: &Usage, grant: &GrantView<'_>) -> bool {
    let policy = &usage.policy;
    grant.effect == Effect::Allow
        && policy.is_wholly_capped(grant.subject, &policy.grant_content(grant.id), grant.scope, usage.now)
}

fn is_suspended(policy: &Policy, subject: Subject) -> bool {
    let Subject::User(user) = subject else { return false };
    policy.user(user).is_some_and(|user| user.status == UserStatus::Suspended)
}
