//! Which event made a membership, issued a grant or gave an eligibility. The event has the author, the time and the
//! reason.

use crate::containers::{
    index::{GrantIx, GroupIx, UserIx},
    persistent_set::PersistentSet,
};
use charter_events::{EligibilityId, Offset};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Joining {
    group: GroupIx,
    user: UserIx,
    offset: Offset,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Issuing {
    grant: GrantIx,
    offset: Offset,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Giving {
    eligibility: u128,
    offset: Offset,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Origins {
    /// The last event that gave each eligibility or changed its rules.
    pub(crate) eligibilities: PersistentSet<Giving>,
    /// No event makes a membership in a built-in group, so those are left out.
    pub(crate) memberships: PersistentSet<Joining>,
    /// Only the grants that have lost keys. The last change of any other grant is the event that issued it.
    pub(crate) changed_grants: PersistentSet<Issuing>,
}

impl Origins {
    pub(crate) fn of_membership(&self, group: GroupIx, user: UserIx) -> Option<Offset> {
        let found = self.memberships.range_from(&Joining { group, user, offset: Offset::ZERO }).next()?;
        (found.group == group && found.user == user).then_some(found.offset)
    }

    pub(crate) fn add_membership(&mut self, group: GroupIx, user: UserIx, offset: Offset) {
        self.memberships.insert(Joining { group, user, offset });
    }

    pub(crate) fn remove_membership(&mut self, group: GroupIx, user: UserIx) {
        if let Some(offset) = self.of_membership(group, user) {
            self.memberships.remove(&Joining { group, user, offset });
        }
    }

    pub(crate) fn of_eligibility(&self, id: EligibilityId) -> Option<Offset> {
        let eligibility = id.as_uuid().as_u128();
        let found = self.eligibilities.range_from(&Giving { eligibility, offset: Offset::ZERO }).next()?;
        (found.eligibility == eligibility).then_some(found.offset)
    }

    /// The offset is `None` for an eligibility that is withdrawn.
    pub(crate) fn set_eligibility(&mut self, id: EligibilityId, offset: Option<Offset>) {
        let eligibility = id.as_uuid().as_u128();
        if let Some(offset) = self.of_eligibility(id) {
            self.eligibilities.remove(&Giving { eligibility, offset });
        }
        if let Some(offset) = offset {
            self.eligibilities.insert(Giving { eligibility, offset });
        }
    }

    pub(crate) fn of_changed_grant(&self, grant: GrantIx) -> Option<Offset> {
        let found = self.changed_grants.range_from(&Issuing { grant, offset: Offset::ZERO }).next()?;
        (found.grant == grant).then_some(found.offset)
    }

    /// Call this before a grant changes, with its last change.
    pub(crate) fn keep_for_grant(&mut self, grant: GrantIx, offset: Offset) {
        if self.of_changed_grant(grant).is_none() {
            self.changed_grants.insert(Issuing { grant, offset });
        }
    }

    pub(crate) fn remove_grant(&mut self, grant: GrantIx) {
        if let Some(offset) = self.of_changed_grant(grant) {
            self.changed_grants.remove(&Issuing { grant, offset });
        }
    }
}
