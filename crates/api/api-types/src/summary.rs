//! Who gains and who loses by a change, in lines that each cover many users, permissions and objects.

use crate::{
    Grant,
    common::{Change, GroupRef, RoleRef, ScopeRef, UserRef, is_false, is_zero},
};
use charter_events::{EligibilityId, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The difference between two states of the policy. A permission is left out on objects whose type the catalog does not
/// list for it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AccessSummary {
    /// Whether `gaining` and `losing` are exact. If not, there are at least so many: a limit was reached, or other
    /// users are left out.
    pub exact: bool,
    /// Whether all lines were computed. If not, lines and exceptions may be missing, also on the last page.
    pub complete: bool,
    /// How many users gain at least one permission, at once or later. Users whom the caller may not see are counted.
    pub gaining: u64,
    /// How many users lose at least one permission.
    pub losing: u64,
    /// Whether the caller is one of those who lose.
    pub caller_loses: bool,
    /// How many lines are left out, because the caller may see none of their places.
    pub hidden_lines: u64,
    /// How many lines all pages have.
    pub line_count: u64,
    /// One page of the lines: access before eligibilities, losses before gains, and many users before few.
    pub lines: Vec<SummaryLine>,
    /// Who can approve more requests than before, or fewer, as a member of an eligibility's approvers. It has as many
    /// entries as a page can have lines. Users who approve by a permission are in `lines`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub approvals: Vec<SummaryApproval>,
    /// How many entries of `approvals` are left out.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub more_approvals: u64,
    /// The value of `lines_from` for the next page. Absent on the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u64>,
    /// On the first page of a preview, if the server records decisions: the recorded requests that would be refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub refused_requests: Option<crate::decision_log::RefusedRequests>,
    /// The denies that stay, and that an allow beats from now on. Absent if none was found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub overruled: Option<OverruledDenies>,
}

impl Default for AccessSummary {
    /// Returns the summary of no difference.
    fn default() -> Self {
        Self {
            exact: true,
            complete: true,
            gaining: 0,
            losing: 0,
            caller_loses: false,
            hidden_lines: 0,
            line_count: 0,
            lines: Vec::new(),
            approvals: Vec::new(),
            more_approvals: 0,
            next: None,
            refused_requests: None,
            overruled: None,
        }
    }
}

impl AccessSummary {
    /// Whether it is certain that no user gains or loses anything: access now or after accepting an invitation, the
    /// right to ask for access, or the right to approve.
    pub const fn is_empty(&self) -> bool {
        let counts = self.gaining + self.losing + self.line_count + self.hidden_lines + self.more_approvals;
        self.exact && self.complete && counts == 0 && self.approvals.is_empty()
    }
}

/// Some users begin or cease to approve the requests under some eligibilities.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SummaryApproval {
    /// Whether the users gain or lose the right to approve.
    pub change: Change,
    /// The users.
    pub users: CountedUsers,
    /// Whether the users are invited, so that this holds only once they accept.
    #[serde(default, skip_serializing_if = "is_false")]
    pub once_accepted: bool,
    /// How many eligibilities there are, with those that the caller may not see.
    pub eligibility_count: u64,
    /// The first eligibilities that the caller may see.
    pub eligibilities: Vec<crate::Eligibility>,
}

/// What the users of a line gain or lose.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SummaryLineKind {
    /// Access.
    Access,
    /// Access that begins when they accept their invitation. Only previews have it, and it is not in the numbers.
    AccessOnceAccepted,
    /// The right to ask for access. It is not in the numbers.
    Eligibility,
}

/// Each of some users gains, or loses, each of some permissions on each of some places.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SummaryLine {
    /// Whether it is about access or about an eligibility.
    pub kind: SummaryLineKind,
    /// Whether the users gain or lose.
    pub change: Change,
    /// The users.
    pub users: CountedUsers,
    /// Whether all these users are invited, so that the line holds only once they accept.
    #[serde(default, skip_serializing_if = "is_false")]
    pub once_accepted: bool,
    /// The users for whom the line also holds once they accept their invitation. They are not in the numbers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub invited: Option<CountedUsers>,
    /// A group that has all of the users, if they are most of its members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub group: Option<SummaryGroup>,
    /// The permissions. On a folder, they are those for all types of objects.
    #[schema(value_type = Vec<String>)]
    pub permissions: Vec<PermissionKey>,
    /// A role that gives exactly these permissions there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<RoleRef>,
    /// How much of each place the line covers.
    pub extent: SummaryExtent,
    /// How many places it has, also those that the caller may not see.
    pub place_count: u64,
    /// The first places that the caller may see.
    pub places: Vec<SummaryPlace>,
    /// When the difference begins. Absent if at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub from: Option<Timestamp>,
    /// When the difference ends. Only previews have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Timestamp>,
    /// How many causes it has, also those that the caller may not see.
    pub cause_count: u64,
    /// The first causes that the caller may see.
    pub causes: Vec<SummaryCause>,
    /// The eligibility, if the line is about one and the caller may see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Uuid>)]
    pub eligibility: Option<EligibilityId>,
}

/// Some users, of whom not all may be named.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CountedUsers {
    /// How many they are.
    pub count: u64,
    /// The first of them that the caller may see.
    pub named: Vec<UserRef>,
}

/// A group, without some of its members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SummaryGroup {
    /// The group.
    pub group: GroupRef,
    /// Its active members for whom the line does not hold.
    pub except: CountedUsers,
}

/// How much of a folder a line covers. For any other object, it is `itself` that counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SummaryExtent {
    /// The place itself.
    pub itself: bool,
    /// The folders directly in it.
    pub child_folders: bool,
    /// The other objects directly in it.
    pub child_objects: bool,
    /// The folders further down.
    pub deeper_folders: bool,
    /// The other objects further down.
    pub deeper_objects: bool,
}

/// A scope with its contents. Those of the global scope are all objects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SummaryPlace {
    /// The scope.
    pub scope: ScopeRef,
    /// How many objects a folder has, at any depth. Absent for other scopes, and if the caller may not see all access.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object_count: Option<u64>,
    /// How many exceptions it has.
    pub exception_count: u64,
    /// How many of those exceptions have `holds_anyway`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub holds_anyway_count: u64,
    /// The first exceptions, those with most users first. Those with `holds_anyway` come last.
    pub exceptions: Vec<SummaryException>,
}

/// An object on which, and in which, a line does not hold: it does not inherit, or another grant decides there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SummaryException {
    /// The object.
    pub scope: ScopeRef,
    /// The users for whom the line does not hold there. Absent if these are all of its users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub users: Option<CountedUsers>,
    /// The permissions for which it does not hold. Absent if these are all that mean something there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub permissions: Option<Vec<PermissionKey>>,
    /// Whether the result there is the same as in the rest of the line: the users already had what the line gives, or
    /// never had what it takes. Absent also if that is not known, or if the caller may not know it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub holds_anyway: bool,
}

/// What differs between the states, so that a grant decides in only one of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SummaryCauseKind {
    /// The user is active in only one state.
    Account,
    /// The user joined or left the grant's group.
    Membership,
    /// The grant was issued or ended, or its time began or passed.
    Grant,
    /// The permissions of the grant's role changed.
    Role,
    /// The object or a folder above it was moved, or its inheritance changed.
    Placement,
    /// The object was created or deleted.
    Object,
    /// The permission was added to the catalog, or removed from it.
    Catalog,
    /// A ceiling caps the grant in only one state.
    Ceiling,
}

/// A grant through which access changes, and why.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SummaryCause {
    /// What differs.
    pub kind: SummaryCauseKind,
    /// Whether the grant decides in the later state. Otherwise it does in the earlier one.
    pub decides_after: bool,
    /// The grant, as it is in that state. It may be a deny.
    pub grant: Grant,
}

/// The denies that a change overrules.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OverruledDenies {
    /// How many there are, with those that the caller may not see.
    pub count: u64,
    /// The first five that the caller may see.
    pub denies: Vec<crate::Grant>,
    /// The same in a sentence. It is also the first of the `warnings` of a preview.
    pub warning: String,
}
