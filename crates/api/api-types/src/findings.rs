//! Findings: access that is probably not needed, and the requests that would remove it.

use crate::{
    common::{RoleRef, UserRef},
    decision_log::{DecisionCoverage, FollowerReach},
    escalations::Eligibility,
    grants::Grant,
    leaver_findings::LeaverFindings,
};
use charter_events::Pattern;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One page of findings, in the order of their kinds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FindingList {
    /// The days that the findings on use are about.
    pub days: u16,
    /// Whether these days were recorded without a gap. If not, the kinds `unused_grant`, `unused_permissions` and
    /// `rarely_used` were not looked for.
    pub use_is_known: bool,
    /// What is known of these days.
    pub coverage: DecisionCoverage,
    /// What followers may decide.
    pub followers: FollowerReach,
    /// How many grants have no recorded use, but may have been used by a follower or in Charter itself.
    pub grants_of_unknown_use: u64,
    /// How many denies were too large or too many to be examined.
    pub denies_not_examined: u64,
    /// How many findings there are of each kind that was looked for, whatever the filters are. The kind
    /// `capped_grant` is always looked for, and listed only if it was found.
    pub counts: Vec<FindingCount>,
    /// The findings of this page.
    pub items: Vec<Finding>,
    /// The findings about leavers, if there are any. Only the first page has them, and only without `kind` and `id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub leavers: Option<LeaverFindings>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub next: Option<String>,
}

/// The number of findings of a kind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FindingCount {
    /// The kind.
    pub kind: FindingKind,
    /// The number.
    pub count: u64,
}

/// Access that is probably not needed as it is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Finding {
    /// The kind and the id of what it is about, with a colon between them.
    pub id: String,
    /// What was found.
    pub kind: FindingKind,
    /// The grant that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub grant: Option<Grant>,
    /// For `unused_permissions`: the role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub role: Option<RoleRef>,
    /// For `unused_permissions`: those of the role that were not used.
    #[schema(value_type = Vec<String>)]
    pub permissions: Vec<Pattern>,
    /// For `self_service`: the eligibility.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub eligibility: Option<Eligibility>,
    /// For `password_without_factor`: the administrator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user: Option<UserRef>,
    /// For `rarely_used`: the most days on which it can have been used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub days_used: Option<u32>,
    /// Whether the fix needs a group of approvers. It is empty until the parameter `approvers` names one.
    pub needs_approvers: bool,
    /// The requests that fix it, in order. Each is a body for the preview of a command. The grant of the last
    /// administrator, the grant of an owner and `password_without_factor` have none.
    pub fix: Vec<FixStep>,
}

/// A kind of finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FindingKind {
    /// A platform-wide grant of a role with a wildcard, which no deny limits.
    PlatformWildcard,
    /// An eligibility that needs no approval and raises no alarm.
    SelfService,
    /// An allow to a suspended user, which would return with the account.
    SuspendedUser,
    /// A deny that changes no decision today.
    DenyWithoutEffect,
    /// A standing role that is used so rarely that it could be an eligibility.
    RarelyUsed,
    /// Permissions of a role that none of its holders used.
    UnusedPermissions,
    /// An allow that was not used.
    UnusedGrant,
    /// An allow that gives nothing, because ceilings cap all of it for all of its users.
    CappedGrant,
    /// A permanent administrator who is linked to the identity provider, and can sign in with a password alone.
    PasswordWithoutFactor,
}

impl FindingKind {
    /// All kinds, in the order of a list.
    pub const ALL: [Self; 9] = [
        Self::PlatformWildcard,
        Self::SelfService,
        Self::SuspendedUser,
        Self::DenyWithoutEffect,
        Self::RarelyUsed,
        Self::UnusedPermissions,
        Self::UnusedGrant,
        Self::CappedGrant,
        Self::PasswordWithoutFactor,
    ];

    /// Returns its name in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::PlatformWildcard => "platform_wildcard",
            Self::SelfService => "self_service",
            Self::SuspendedUser => "suspended_user",
            Self::DenyWithoutEffect => "deny_without_effect",
            Self::RarelyUsed => "rarely_used",
            Self::UnusedPermissions => "unused_permissions",
            Self::UnusedGrant => "unused_grant",
            Self::CappedGrant => "capped_grant",
            Self::PasswordWithoutFactor => "password_without_factor",
        }
    }

    /// Whether it can be found only in days that were recorded without a gap.
    pub const fn is_about_use(self) -> bool {
        matches!(self, Self::RarelyUsed | Self::UnusedPermissions | Self::UnusedGrant)
    }
}

/// One request of a fix.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FixStep {
    /// Its method.
    pub method: String,
    /// Its path, beginning with `/api/v1`.
    pub path: String,
    /// Its body, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<serde_json::Value>,
    /// Its header `If-Match`, if it needs one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub if_match: Option<String>,
}
