//! What can be found.

use charter_events::{EligibilityId, GrantId, Pattern, RoleId, SeededRole, Timestamp, UserId};
use charter_policy::{ContentView, GrantView, Policy};
use uuid::Uuid;

/// They sort by their kind, and then by what they are about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Finding {
    PlatformWildcard(GrantId),
    SelfService(EligibilityId),
    SuspendedUser(GrantId),
    DenyWithoutEffect(GrantId),
    RarelyUsed {
        grant: GrantId,
        days: usize,
    },
    UnusedPermissions {
        role: RoleId,
        permissions: Vec<Pattern>,
    },
    UnusedGrant(GrantId),
    CappedGrant(GrantId),
    /// The route adds this kind, because it depends on the settings of sign-in.
    PasswordWithoutFactor(UserId),
}

impl Finding {
    /// Returns the id of the grant, role, eligibility or user.
    pub const fn about(&self) -> Uuid {
        match self {
            Self::PlatformWildcard(grant)
            | Self::SuspendedUser(grant)
            | Self::DenyWithoutEffect(grant)
            | Self::RarelyUsed { grant, .. }
            | Self::CappedGrant(grant)
            | Self::UnusedGrant(grant) => grant.as_uuid(),
            Self::SelfService(eligibility) => eligibility.as_uuid(),
            Self::UnusedPermissions { role, .. } => role.as_uuid(),
            Self::PasswordWithoutFactor(user) => user.as_uuid(),
        }
    }
}

#[derive(Debug, Default)]
pub struct Findings {
    /// In order.
    pub all: Vec<Finding>,
    pub grants_of_unknown_use: u64,
    pub denies_not_examined: u64,
}

/// Whether no administrator without an end is outside the subject of this grant. No fix proposes to end it.
pub fn makes_last_administrators(policy: &Policy, grant: &GrantView<'_>, now: Timestamp) -> bool {
    let is_subject = |user: &_| policy.subjects_of(*user).any(|subject| subject == grant.subject);
    let ContentView::Role(role) = grant.content else { return false };
    policy.seeded_role(SeededRole::Administrator) == Some(role)
        && policy.permanent_administrators(now).iter().all(is_subject)
}
