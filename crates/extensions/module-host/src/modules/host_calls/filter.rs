//! Answers a module's call for a list filter.

use super::{CallContext, Result};
use charter_events::{ObjectId, Scope};
use charter_module_protocol as wire;
use charter_policy::{AccessControl, FilterQuery, FilterReader};

impl CallContext<'_> {
    /// A user's filter names only what that user may see.
    pub(super) fn filter(&self, call: &wire::Filter) -> Result<wire::ListFilter> {
        self.require_own_type(&call.object_type)?;
        let permission = self.key(&call.permission)?;
        // Refuses a key that the catalog or the token lacks, as the other calls do.
        self.access.is_allowed(&self.caller, &permission, Scope::Global)?;
        self.record_list(permission.clone());
        let policy = self.access.policy();
        let policy_version = policy.version().get();
        let Some(user) = self.caller.user() else {
            return Ok(wire::ListFilter { all: true, policy_version, ..wire::ListFilter::default() });
        };
        let query =
            FilterQuery { user, permission: &permission, object_type: &call.object_type, within: None };
        let reader = FilterReader::Caller(&self.caller);
        let filter = policy.container_filter(&query, None, reader, self.access.now())?;
        // Put the parents of all types into one list. A module knows them by Charter's ids, which never collide.
        let mut merged = filter.base;
        merged.parents.extend(filter.container_parents.into_values().flatten());
        let filter = merged.map_ids(|id: ObjectId| id.to_string());
        Ok(wire::ListFilter {
            all: filter.all,
            top: filter.top,
            parents: filter.parents,
            allow: filter.allow,
            deny: filter.deny,
            policy_version,
            valid_until: filter.valid_until.map(|time| time.to_string()).unwrap_or_default(),
        })
    }
}
