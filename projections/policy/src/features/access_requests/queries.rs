//! Which access requests there are, and what they ask for.

use super::AccessRequest;
use crate::{Policy, work};
use charter_events::{AccessRequestId, Content, GrantId, Pattern, PermissionKey, UserId};
use std::sync::Arc;

impl Policy {
    /// Returns an access request.
    pub fn access_request(&self, id: AccessRequestId) -> Option<&AccessRequest> {
        work::count(work::STEPS_OF_VIEW);
        self.features.access_requests.all.get(&id).map(Arc::as_ref)
    }

    /// Returns all access requests, the oldest first.
    pub fn access_requests(&self) -> impl DoubleEndedIterator<Item = &AccessRequest> {
        self.features.access_requests.all.values().map(Arc::as_ref)
    }

    /// Returns the access requests of a user, the oldest first.
    pub fn access_requests_of(&self, user: UserId) -> impl DoubleEndedIterator<Item = &AccessRequest> {
        let all_ids = (user, AccessRequestId::UNKNOWN)..=(user, AccessRequestId::from_u128(u128::MAX));
        self.features.access_requests.of_user.range(all_ids).filter_map(|(_, id)| self.access_request(*id))
    }

    /// Returns the access requests that no event has ended for their requesters, the oldest first.
    pub fn unfinished_access_requests(&self) -> impl DoubleEndedIterator<Item = &AccessRequest> {
        self.features.access_requests.unfinished.iter().filter_map(|id| self.access_request(*id))
    }

    /// Returns the access request that a grant answered. A grant that an undo restored counts as the original grant.
    pub fn access_request_of_grant(&self, grant: GrantId) -> Option<AccessRequestId> {
        self.features.access_requests.of_grant.get(&grant).copied()
    }

    /// Returns the grants that undos have issued in place of a request's grant.
    #[doc(hidden)]
    pub fn restored_grants_of(&self, request: AccessRequestId) -> impl Iterator<Item = GrantId> {
        let all_ids = (request, GrantId::from_u128(0))..=(request, GrantId::from_u128(u128::MAX));
        self.features.access_requests.restored_grants.range(all_ids).map(|(_, grant)| *grant)
    }

    /// Returns the permissions that a role or a list of keys gives now.
    pub fn content_items(&self, content: &Content) -> Vec<Pattern> {
        match content {
            Content::Role(role) => self.role(*role).map(|role| role.permissions.to_vec()).unwrap_or_default(),
            Content::Keys(keys) => keys.iter().cloned().map(Pattern::from).collect(),
        }
    }

    /// Returns the slug of a role, or the keys.
    pub fn content_name(&self, content: &Content) -> String {
        match content {
            Content::Role(role) => self.role_name(*role),
            Content::Keys(keys) => keys.iter().map(PermissionKey::as_str).collect::<Vec<_>>().join(", "),
        }
    }
}
