//! Which event issued a grant, gave an eligibility or made a membership.

use crate::{Policy, containers::index::GrantIx};
use charter_events::{EligibilityId, GrantId, GroupId, Offset, UserId};

impl Policy {
    /// Returns the offset of the event that issued an existing grant.
    #[doc(hidden)]
    pub fn origin_of_grant(&self, grant: GrantId) -> Option<Offset> {
        let ix = GrantIx(self.grants.ids.get(grant.as_uuid())?);
        let last_change = self.grants.facts.get(ix.as_usize())?.changed_at;
        Some(self.origins.of_changed_grant(ix).unwrap_or(last_change))
    }

    /// Returns the requester's reason, if an existing grant resulted from an access request or an escalation.
    #[doc(hidden)]
    pub fn reason_of_request_for(&self, grant: GrantId) -> Option<&str> {
        if let Some(request) = self.access_request_of_grant(grant) {
            return Some(self.access_request(request)?.asked.reason.as_str());
        }
        // An escalation's grant always has an end, so most grants need no search.
        self.grant(grant)?.expires_at?;
        let mut escalations = self.unfinished_escalations();
        Some(escalations.find(|it| it.grant() == Some(grant))?.request.reason.as_str())
    }

    /// Returns the offset of the last event that gave an existing eligibility or changed its rules.
    #[doc(hidden)]
    pub fn origin_of_eligibility(&self, eligibility: EligibilityId) -> Option<Offset> {
        self.origins.of_eligibility(eligibility)
    }

    /// Returns the offset of the event that added a present member to a group. A built-in group has no such event.
    #[doc(hidden)]
    pub fn origin_of_membership(&self, group: GroupId, user: UserId) -> Option<Offset> {
        self.origins.of_membership(self.group_ix(group)?, self.user_ix(user)?)
    }
}
