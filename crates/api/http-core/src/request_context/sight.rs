//! Who sees everything, and so when a list is known to be complete.

use super::AuthenticatedRequest;
use crate::{parameter::AS_OF, rule::Gate};
use charter_events::{CorePermission, PermissionKey};

/// The permissions to read what is also in the log. The profiles of users are encrypted there, so `core.user.read` is
/// not among them.
const READS_OF_THE_LOG: [CorePermission; 7] = [
    CorePermission::AuditRead,
    CorePermission::DecisionRead,
    CorePermission::EscalationRead,
    CorePermission::GrantRead,
    CorePermission::GroupRead,
    CorePermission::PermissionRead,
    CorePermission::RoleRead,
];

impl AuthenticatedRequest {
    /// Whether the caller may read the whole log, and asks for a report that follows from the log. They could get the
    /// same report with `as_of`, so no deny and no folder without inheritance hides anything from them.
    pub fn is_audit(&self) -> bool {
        let route = self.route;
        let is_report = !route.writes
            && (route.accepts(AS_OF.name) || route.gate == Gate::Key(CorePermission::AuditRead));
        self.as_of.is_some() || (is_report && self.has_core_permission_now(CorePermission::AuditRead))
    }

    /// Whether a permission only reads, and the caller needs no grant of it for this report.
    pub fn reads_as_auditor(&self, key: &PermissionKey) -> bool {
        let only_reads = || {
            READS_OF_THE_LOG.iter().any(|permission| permission.key() == key)
                || self.policy.object_types().any(|known| known.definition.read == *key)
        };
        // An application that asks for a decision gets the same refusals, whether or not it also follows the log.
        !self.route.is_decision && only_reads() && self.caller.token_allows(key) && self.is_audit()
    }

    /// Whether the caller has a permission to read on every scope. This is the member `complete` of a list whose rows
    /// need that permission. It depends only on the caller, so it does not reveal whether any row is hidden.
    ///
    /// A platform-wide grant is not enough, because a deny, a ceiling or a folder without inheritance may stop it.
    pub fn reads_everywhere(&self, permission: CorePermission) -> bool {
        self.reads_everywhere_with(permission.key())
    }

    /// Like [`Self::reads_everywhere`], for a key of any namespace.
    pub fn reads_everywhere_with(&self, key: &PermissionKey) -> bool {
        self.as_of.is_some()
            || self.policy.at(self.now).allows_everywhere(&self.caller, key)
            || self.reads_as_auditor(key)
    }
}

/// Declares the page of a list that leaves out the rows that its caller may not see. In the API document it keeps the
/// name that it had without `complete`.
#[macro_export]
macro_rules! filtered_page {
    ($page:ident of $item:ty as $documented:ident) => {
        /// One page of a list. Each page shows the newest policy version, which the header `Policy-Version` contains.
        #[derive(serde::Serialize, utoipa::ToSchema)]
        #[schema(as = $documented)]
        pub(crate) struct $page {
            /// The items of this page.
            items: Vec<$item>,
            /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
            #[serde(skip_serializing_if = "Option::is_none")]
            next: Option<String>,
            /// `false` if the list may leave out items that the caller may not see.
            complete: bool,
        }
    };
}
