//! Finds grants and parts of roles that were not used, or rarely.

use super::finding::{Finding, Findings, makes_last_administrators};
use crate::usage::{Usage, Use};
use charter_events::{Effect, Offset, Pattern, Reach, Subject, Timestamp, UserKind};
use charter_policy::{ContentView, GrantView, RoleView};
use std::collections::BTreeSet;

/// A role is rarely used if that happens on at most one of so many days.
const RARE_DAYS: usize = 10;

/// The last days, of which no decision is missing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Window {
    pub(crate) days: u16,
    pub(crate) since: Timestamp,
    /// The policy version at its beginning.
    pub(crate) version: Offset,
}

impl Window {
    /// Whether a grant could be used all the time.
    fn lies_within(self, grant: &GrantView<'_>) -> bool {
        grant.issued_at <= self.since && grant.is_active(self.since)
    }
}

pub(super) fn examine_grant(usage: &Usage, window: Window, grant: &GrantView<'_>, findings: &mut Findings) {
    if !window.lies_within(grant) {
        return;
    }
    match usage.need_of(grant) {
        Use::NotRecorded => return findings.all.push(Finding::UnusedGrant(grant.id)),
        Use::PerhapsInCharter | Use::PerhapsByFollowers => findings.grants_of_unknown_use += 1,
        Use::At(_) => {}
    }
    if could_be_eligibility(usage, grant)
        && let Some(days) = usage.days_used_max(grant)
        && days * RARE_DAYS <= usize::from(window.days)
    {
        findings.all.push(Finding::RarelyUsed { grant: grant.id, days });
    }
}

/// An eligibility is a role with its whole reach, for people. To ask before each read would not be worth it.
fn could_be_eligibility(usage: &Usage, grant: &GrantView<'_>) -> bool {
    let policy = &usage.policy;
    let is_for_people = match grant.subject {
        Subject::User(user) => policy.user(user).is_some_and(|user| user.kind == UserKind::Person),
        Subject::Group(_) => true,
    };
    matches!(grant.content, ContentView::Role(_))
        && grant.expires_at.is_none()
        && grant.reach == Reach::default()
        && is_for_people
        && !makes_last_administrators(policy, grant, usage.now)
        && policy.integration_of_subject(grant.subject).is_none()
        && usage.keys_of(grant).iter().any(|key| key.as_str().rsplit('.').next() != Some("read"))
}

pub(super) fn of_role(usage: &Usage, window: Window, role: &RoleView<'_>) -> Option<Finding> {
    let policy = &usage.policy;
    let grants = || policy.grants_of_role(role.id);
    // What is kept for an emergency is meant to be unused, and a smaller role would deny less.
    let is_exempt = role.seeded.is_some()
        || role.changed_at > window.version
        || policy.eligibilities_naming(role.id.as_uuid()).next().is_some()
        || grants().any(|grant| grant.effect == Effect::Deny)
        || !grants().any(|grant| window.lies_within(&grant));
    if is_exempt {
        return None;
    }
    let holders: BTreeSet<Subject> = grants().map(|grant| grant.subject).collect();
    let keys = usage.keys_in_role(role.id);
    let is_unused = |pattern: &&Pattern| {
        !keys.iter().any(|key| pattern.matches(key) && usage.may_be_used_in_role(role.id, &holders, key))
    };
    let permissions: Vec<Pattern> = role.permissions.iter().filter(is_unused).cloned().collect();
    // If none of it is used, its grants are the findings.
    (1..role.permissions.len())
        .contains(&permissions.len())
        .then_some(Finding::UnusedPermissions { role: role.id, permissions })
}
