//! Which accounts are privileged: they have, will have, may request or may approve a permission that changes who may do
//! what on the whole platform.
//!
//! These queries read grants and not decisions. An account stays privileged while it is suspended or denied, because a
//! suspension or a deny can end.

use crate::{ContentView, GrantView, Policy};
use charter_events::{CorePermission, Effect, Pattern, Scope, Subject, Timestamp, UserId};

/// The permissions that make an account privileged if it has them platform-wide.
pub const PRIVILEGED_KEYS: &[&str] = &[
    CorePermission::AgentEnroll.as_str(),
    CorePermission::AgentRevoke.as_str(),
    CorePermission::BackupCreate.as_str(),
    CorePermission::ClockConfirm.as_str(),
    CorePermission::EscalationApprove.as_str(),
    CorePermission::EscalationConfigure.as_str(),
    CorePermission::EscalationReport.as_str(),
    CorePermission::EscalationRevoke.as_str(),
    CorePermission::GrantManage.as_str(),
    CorePermission::GroupCreate.as_str(),
    CorePermission::GroupDelete.as_str(),
    CorePermission::GroupEdit.as_str(),
    CorePermission::GroupManage.as_str(),
    CorePermission::ModuleInstall.as_str(),
    CorePermission::ModuleUninstall.as_str(),
    CorePermission::RoleCreate.as_str(),
    CorePermission::RoleDelete.as_str(),
    CorePermission::RoleEdit.as_str(),
    CorePermission::UserCreate.as_str(),
    CorePermission::UserDelete.as_str(),
    CorePermission::UserEdit.as_str(),
    CorePermission::UserProtected.as_str(),
    CorePermission::UserRecover.as_str(),
    CorePermission::UserSuspend.as_str(),
    CorePermission::UserVouch.as_str(),
];

/// Returns the privileged permissions that a pattern matches.
pub fn privileged_keys_in(pattern: &Pattern) -> impl Iterator<Item = &'static str> {
    let text = pattern.as_str();
    let prefix = text.strip_suffix('*');
    PRIVILEGED_KEYS
        .iter()
        .copied()
        .filter(move |key| prefix.map_or(*key == text, |prefix| key.starts_with(prefix)))
}

/// One privileged permission of a user or a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Privilege {
    /// The permission.
    pub key: &'static str,
    way: Way,
    from: Timestamp,
    until: Timestamp,
}

/// How a subject comes by a permission. Each way is worth at least as much as the ways before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Way {
    Approves,
    RequestsWithApproval,
    RequestsAlone,
    Granted,
}

impl Privilege {
    /// Whether a user who has this privilege gains nothing by the other privilege.
    pub fn covers(&self, other: &Self) -> bool {
        self.key == other.key && self.way >= other.way && self.from <= other.from && other.until <= self.until
    }
}

impl Policy {
    /// Whether an account is privileged, whatever its status.
    pub fn is_privileged(&self, user: UserId, now: Timestamp) -> bool {
        self.subjects_of(user).any(|subject| !self.privileges_of(subject, now).is_empty())
    }

    /// Returns the privileges that are given to a subject itself, without those of a user's groups.
    pub fn privileges_of(&self, subject: Subject, now: Timestamp) -> Vec<Privilege> {
        let mut privileges = Vec::new();
        let mut add = |grant: &GrantView<'_>, way: Way| {
            let from = grant.not_before.unwrap_or(now).max(now);
            let until = grant.expires_at.unwrap_or(Timestamp::MAX);
            let keys = self.privileged_keys_of(grant);
            privileges.extend(keys.into_iter().map(|key| Privilege { key, way, from, until }));
        };
        for grant in self.grants_at_for(Scope::Global, subject) {
            if grant.effect == Effect::Allow && !grant.has_ended(now) {
                add(&grant, Way::Granted);
            }
        }
        for grant in self.potential_grants_of(subject).filter(|grant| grant.scope == Scope::Global) {
            add(&grant, self.way_to_potential_grant(&grant));
        }
        privileges
    }

    /// Returns the privileged permissions that a grant allows or denies. A grant on an object has none.
    pub fn privileged_keys_of(&self, grant: &GrantView<'_>) -> Vec<&'static str> {
        match &grant.content {
            _ if grant.scope != Scope::Global => Vec::new(),
            ContentView::Role(role) => {
                let patterns = self.role(*role).into_iter().flat_map(|role| role.permissions);
                patterns.flat_map(privileged_keys_in).collect()
            }
            ContentView::Keys(keys) => {
                let is_named = |privileged: &&str| keys.iter().any(|key| key.as_str() == *privileged);
                PRIVILEGED_KEYS.iter().copied().filter(is_named).collect()
            }
        }
    }

    fn way_to_potential_grant(&self, grant: &GrantView<'_>) -> Way {
        let own = self.eligibilities_at(Scope::Global).filter(|eligibility| {
            eligibility.subject == grant.subject && grant.content == ContentView::Role(eligibility.role)
        });
        match own.map(|eligibility| eligibility.rules.approvals).min() {
            Some(0) => Way::RequestsAlone,
            Some(_) => Way::RequestsWithApproval,
            None => Way::Approves,
        }
    }
}
