//! Which ceilings cap a user. The evaluator asks this before it reads any grant.

use super::evaluator::{Evaluator, Principal, Ruling};
use crate::{
    Policy,
    containers::index::{GroupIx, KeyIx, ObjectIx},
    state::{ancestry::Ancestry, ceilings::Ceiling},
    work,
};
use charter_events::{CeilingId, PermissionKey, Scope, Timestamp, UserId};

impl Policy {
    /// Returns all ceilings that cap a decision, the nearest first. There are some exactly if the reason of the
    /// decision is [`DecisionReason::Ceiling`](crate::DecisionReason::Ceiling).
    pub fn ceilings_capping(
        &self,
        user: UserId,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Vec<CeilingId> {
        let Some(principal) = self.active_principal(user) else { return Vec::new() };
        let Some(requested) = self.registered_permission(key) else { return Vec::new() };
        let Some(target) = self.target(scope) else { return Vec::new() };
        if Evaluator::new(self, now).evaluate(principal, requested, target).ruling != Some(Ruling::Ceiling) {
            return Vec::new();
        }
        let capping = self.ceilings_over(target.object).filter(|it| it.caps(principal.groups, requested.key));
        capping.map(|ceiling| ceiling.id).collect()
    }

    /// Returns the ceilings on a scope, on all folders above it and on the platform, whatever inherits.
    pub(crate) fn ceilings_over(&self, scope: ObjectIx) -> impl Iterator<Item = &Ceiling> {
        let first = (!self.ceilings.is_empty()).then_some(scope);
        let scopes =
            std::iter::successors(first, |object| self.objects.node(*object).map(|node| node.parent));
        scopes.inspect(|_| work::count(1)).flat_map(|object| self.ceilings.at(object))
    }

    /// Whether a ceiling further down binds a group of the user. They then don't hold the permission here, or they
    /// could grant it to a second account, which the ceiling does not bind.
    pub(super) fn is_capped_further_down(
        &self,
        principal: Principal<'_>,
        key: KeyIx,
        scope: ObjectIx,
    ) -> bool {
        if self.ceilings.is_empty() {
            return false;
        }
        let lies_below =
            |ceiling: &Ceiling| scope == ObjectIx::NONE || self.objects.is_below(ceiling.scope, scope);
        // A ceiling that an integration set counts only for scopes inside the integration's folder. Otherwise the
        // integration could reduce what a user holds outside that folder.
        let counts_here = |ceiling: &Ceiling| {
            let maker = ceiling.integration.and_then(|service| self.integration_of_service(service));
            maker.is_none_or(|maker| self.scope_of(scope).object().is_some_and(|id| self.lies_in(maker, id)))
        };
        let mut binding = principal.groups.iter().flat_map(|group| self.ceilings.binding(*group));
        binding
            .any(|ceiling| ceiling.caps(principal.groups, key) && lies_below(ceiling) && counts_here(ceiling))
    }

    /// Returns the groups outside which a ceiling caps everyone. Of several such ceilings the nearest counts.
    pub(super) fn only_groups_with(&self, key: KeyIx, scope: ObjectIx) -> Option<&[GroupIx]> {
        let only =
            self.ceilings_over(scope).find(|ceiling| ceiling.binds.is_none() && ceiling.has_key(key))?;
        Some(&only.excepts)
    }
}
