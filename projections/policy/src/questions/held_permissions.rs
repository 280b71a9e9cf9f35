//! Whether a caller holds, over a whole reach and for a whole duration, the permissions that they would give or take.
//!
//! It is evaluated as every check is, on each target in the reach: the scope itself, and below a folder an imaginary
//! folder and an imaginary object, one and two levels down, without grants of their own.

use super::{
    evaluator::{CountedCeilings, Evaluator, Principal, RequestedPermission, Target, is_active, subjects_of},
    integration_callers::Standing,
};
use crate::{
    AccessControl, Caller, MissingPermissions, Policy, RequiredDuration, containers::index::RoleOrKeys,
    query_types::MISSING_ITEMS_MAX, state::entries::Entries, work,
};
use charter_events::{GroupId, Pattern, PermissionKey, Reach, Scope, Timestamp, UserId};
use smallvec::{SmallVec, smallvec};
use std::collections::BTreeSet;

type Targets = SmallVec<[Target; 5]>;

/// What has to be held, and where.
#[derive(Clone, Copy)]
struct Demand<'a> {
    content: &'a [Pattern],
    scope: Scope,
    reach: Reach,
    ceilings: CountedCeilings,
}

impl Policy {
    /// Checks that a caller holds permissions over a reach, for a duration. Modules and the system hold every
    /// permission, and so does a user who holds `*` globally by a grant without end. Token permissions limit what their
    /// user holds: they must match a key and cover a wildcard. The service of an integration holds everything in its
    /// folder, as an owner does; what it may grant of that is a rule of commands.
    ///
    /// # Errors
    /// [`MissingPermissions`]: what is missing now, or else what will be missing before the end.
    pub fn require_held(
        &self,
        caller: &Caller,
        content: &[Pattern],
        scope: Scope,
        reach: Reach,
        duration: RequiredDuration,
        now: Timestamp,
    ) -> Result<(), MissingPermissions> {
        self.require_demand(
            caller,
            Demand { content, scope, reach, ceilings: CountedCeilings::All },
            duration,
            now,
        )
    }

    /// Like [`Policy::require_held`], for permissions that the caller gives or takes away, and does not use. A ceiling
    /// that binds everyone without exception does not count against the caller, because it caps the recipient too.
    ///
    /// # Errors
    /// [`MissingPermissions`]: what is missing now, or else what will be missing before the end.
    pub fn require_content_held(
        &self,
        caller: &Caller,
        content: &[Pattern],
        scope: Scope,
        reach: Reach,
        duration: RequiredDuration,
        now: Timestamp,
    ) -> Result<(), MissingPermissions> {
        let demand = Demand { content, scope, reach, ceilings: CountedCeilings::NamingGroups };
        self.require_demand(caller, demand, duration, now)
    }

    fn require_demand(
        &self,
        caller: &Caller,
        demand: Demand<'_>,
        duration: RequiredDuration,
        now: Timestamp,
    ) -> Result<(), MissingPermissions> {
        let Demand { content, scope, .. } = demand;
        let missing: BTreeSet<&Pattern> = match self.standing(caller, scope) {
            Standing::ByGrants => {
                return self.as_seen_by(caller).require_held_by_grants(caller, demand, duration, now);
            }
            Standing::Service => outside_token_permissions(content, caller.token_permissions()).collect(),
            Standing::Outside => content.iter().collect(),
        };
        if missing.is_empty() { Ok(()) } else { Err(missing_permissions(false, &missing)) }
    }

    /// Whether [`Policy::require_held`] accepts any content, on any scope and for any duration.
    pub fn holds_any_content(&self, caller: &Caller, now: Timestamp) -> bool {
        matches!(self.standing(caller, Scope::Global), Standing::ByGrants)
            && is_unlimited(caller)
            && caller.user().is_none_or(|user| self.holds_everything(user, now))
    }

    /// Whether the caller is the service of the integration that a group belongs to, and holds any content in its
    /// folder. No command gives such a group a grant elsewhere, or moves an object with one out of the folder.
    pub fn holds_folder_of_group(&self, caller: &Caller, group: GroupId) -> bool {
        let Some(owner) = self.integration_of_group(group) else { return false };
        matches!(self.standing(caller, Scope::Object(owner.folder)), Standing::Service)
            && is_unlimited(caller)
    }

    /// Returns when a permission that a caller has now is due to end; `None` if no known grant ends it.
    pub fn permission_ends_at(
        &self,
        caller: &Caller,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let principal = self.active_principal(caller.user()?)?;
        let is_lost = |time: &Timestamp| self.at(*time).require(caller, key, scope).is_err();
        self.later_boundaries(principal, scope, now).into_iter().find(is_lost)
    }

    /// Returns the later times at which what a user holds at a scope may change. Grants on other scopes have no effect
    /// there.
    pub(super) fn later_boundaries(
        &self,
        principal: Principal<'_>,
        scope: Scope,
        now: Timestamp,
    ) -> BTreeSet<Timestamp> {
        let mut times = BTreeSet::new();
        let chain = self.target(scope).into_iter().flat_map(|target| self.scope_chain(target));
        // Always include the platform-wide wildcard grants, because they apply even where inheritance is turned off.
        for entries in chain.map(|scope| scope.entries).chain([&self.administrators]) {
            for entry in subjects_of(principal).flat_map(|subject| entries.addressed_to(subject)) {
                work::count(work::STEPS_OF_GRANT_VIEW);
                let Some(grant) = self.grants.get(entry.grant).filter(|_| entry.flags.is_timed()) else {
                    continue;
                };
                let ends = [Some(grant.not_before), grant.expires_at.time()];
                times.extend(ends.into_iter().flatten().filter(|time| *time > now));
            }
        }
        times
    }

    /// Returns the items of content that a user does not hold over a reach at one time, in byte order.
    pub fn missing(
        &self,
        user: UserId,
        content: &[Pattern],
        scope: Scope,
        reach: Reach,
        now: Timestamp,
    ) -> Vec<Pattern> {
        if self.holds_everything(user, now) {
            return Vec::new();
        }
        let demand = Demand { content, scope, reach, ceilings: CountedCeilings::All };
        let missing: BTreeSet<&Pattern> = self.missing_items(user, demand, now).collect();
        missing.into_iter().cloned().collect()
    }

    /// Returns the targets in a reach; `None` if the object does not exist.
    pub(super) fn targets_in_reach(&self, scope: Scope, reach: Reach) -> Option<Targets> {
        let target = self.target(scope)?;
        if !target.is_container {
            return Some(smallvec![target]);
        }
        let all = [(0, true), (1, true), (1, false), (2, true), (2, false)];
        let reached = all
            .into_iter()
            .filter(|(levels_below, is_container)| reach.reaches(*levels_below, *is_container));
        Some(
            reached
                .map(|(levels_below, is_container)| Target { levels_below, is_container, ..target })
                .collect(),
        )
    }

    fn has_covering_grant(
        &self,
        principal: Principal<'_>,
        wildcard: &Pattern,
        target: Target,
        now: Timestamp,
    ) -> bool {
        let covers = |entries: &Entries, distance: usize| {
            subjects_of(principal).flat_map(|subject| entries.addressed_to(subject)).any(|entry| {
                work::count(1);
                !entry.flags.is_deny()
                    && entry.flags.reaches(distance, target.is_container)
                    && is_active(self, entry, now)
                    && self.covers_wildcard(entry.content.unpack(), wildcard)
            })
        };
        covers(&self.global, 0) || self.scope_chain(target).any(|scope| covers(scope.entries, scope.distance))
    }

    fn covers_wildcard(&self, content: RoleOrKeys, wildcard: &Pattern) -> bool {
        let RoleOrKeys::Role(role) = content else { return false };
        self.roles.get(role).is_some_and(|facts| {
            facts.permissions.iter().any(|pattern| pattern.is_wildcard() && pattern.covers(wildcard))
        })
    }

    fn require_held_by_grants(
        &self,
        caller: &Caller,
        demand: Demand<'_>,
        duration: RequiredDuration,
        now: Timestamp,
    ) -> Result<(), MissingPermissions> {
        let Demand { content, scope, .. } = demand;
        let Some(user) = caller.user() else { return Ok(()) };
        let mut missing: BTreeSet<&Pattern> =
            outside_token_permissions(content, caller.token_permissions()).collect();
        let holds_everything = self.holds_everything(user, now);
        if !holds_everything {
            missing.extend(self.missing_items(user, demand, now));
        }
        if !missing.is_empty() {
            return Err(missing_permissions(false, &missing));
        }
        let (RequiredDuration::Until(end), false) = (duration, holds_everything) else { return Ok(()) };
        let boundaries =
            self.active_principal(user).into_iter().flat_map(|it| self.later_boundaries(it, scope, now));
        for boundary in boundaries.take_while(|boundary| end.is_none_or(|end| *boundary < end)) {
            missing.extend(self.missing_items(user, demand, boundary));
        }
        if missing.is_empty() { Ok(()) } else { Err(missing_permissions(true, &missing)) }
    }

    fn missing_items<'a>(
        &self,
        user: UserId,
        demand: Demand<'a>,
        now: Timestamp,
    ) -> impl Iterator<Item = &'a Pattern> {
        let Demand { content, scope, reach, ceilings } = demand;
        let principal = self.active_principal(user);
        let targets = self.targets_in_reach(scope, reach);
        content.iter().filter(move |item| match (principal, &targets) {
            (Some(principal), Some(targets)) => {
                !targets.iter().all(|target| self.holds(principal, item, *target, ceilings, now))
            }
            (None, _) | (_, None) => true,
        })
    }

    fn holds(
        &self,
        principal: Principal<'_>,
        item: &Pattern,
        target: Target,
        ceilings: CountedCeilings,
        now: Timestamp,
    ) -> bool {
        let Some(key) = item.as_key() else {
            return self.holds_wildcard(principal, item, target, ceilings, now);
        };
        let Some(requested) = self.registered_permission(&key) else { return false };
        self.holds_key(principal, requested, target, ceilings, now)
    }

    fn holds_key(
        &self,
        principal: Principal<'_>,
        requested: RequestedPermission<'_>,
        target: Target,
        ceilings: CountedCeilings,
        now: Timestamp,
    ) -> bool {
        Evaluator::counting(self, now, ceilings).evaluate(principal, requested, target).allowed()
            && (!self.is_capped_further_down(principal, requested.key, target.object)
                || self.is_above_ceilings(principal, now))
    }

    /// A wildcard is held on a target where an active allow grant gives a wildcard that covers it, and where every key
    /// it matches today is allowed.
    fn holds_wildcard(
        &self,
        principal: Principal<'_>,
        wildcard: &Pattern,
        target: Target,
        ceilings: CountedCeilings,
        now: Timestamp,
    ) -> bool {
        work::count(self.catalog.registered.len() as u64);
        self.has_covering_grant(principal, wildcard, target, now)
            && self.catalog.registered.iter().filter(|(key, _)| wildcard.matches(key)).all(|(_, ix)| {
                self.registered_permission_by_ix(*ix)
                    .is_some_and(|requested| self.holds_key(principal, requested, target, ceilings, now))
            })
    }
}

fn is_unlimited(caller: &Caller) -> bool {
    caller.token_permissions().is_none_or(|patterns| patterns.contains(&Pattern::all()))
}

/// Returns the items of content that the token permissions do not cover.
fn outside_token_permissions<'a>(
    content: &'a [Pattern],
    token_permissions: Option<&'a [Pattern]>,
) -> impl Iterator<Item = &'a Pattern> {
    content.iter().filter(move |item| {
        token_permissions.is_some_and(|patterns| !patterns.iter().any(|pattern| pattern.covers(item)))
    })
}

fn missing_permissions(outlives: bool, missing: &BTreeSet<&Pattern>) -> MissingPermissions {
    MissingPermissions {
        held_now: outlives,
        items: missing.iter().take(MISSING_ITEMS_MAX).map(|item| (*item).clone()).collect(),
        more: missing.len() > MISSING_ITEMS_MAX,
    }
}
