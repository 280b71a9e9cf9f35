//! What ceilings take from a grant, a request or a role. Guards, findings and explanations ask this. A decision never
//! rests on it.

use super::evaluator::{Evaluator, Principal};
use crate::{
    AccessRequest, AccessRequestState, Decision, DecisionReason, Policy, state::ceilings::Ceiling, work,
};
use charter_events::{CeilingId, GroupId, Pattern, PermissionKey, Scope, Subject, Timestamp, UserId};

impl Policy {
    /// Evaluates a permission as if there were no ceilings, to explain a capped decision. A group stands for a member
    /// without grants and without another group.
    pub fn check_grants_alone(
        &self,
        subject: Subject,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Decision {
        let groups;
        let principal = match subject {
            Subject::User(user) => self.active_principal(user),
            Subject::Group(group) => {
                groups = self.group_ix(group);
                Some(Principal::member_of(groups.as_slice()))
            }
        };
        let evaluate = || {
            let requested = self.registered_permission(key)?;
            Some(Evaluator::of_grants_alone(self, now).evaluate(principal?, requested, self.target(scope)?))
        };
        evaluate().map_or_else(|| self.denied(DecisionReason::NotSet, now), |it| self.to_decision(&it, now))
    }

    /// Returns the ceilings that cap an imaginary user without grants, who is in one group or in no group.
    pub fn ceilings_capping_member(
        &self,
        group: Option<GroupId>,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Vec<CeilingId> {
        let Some(requested) = self.registered_permission(key) else { return Vec::new() };
        let groups = group.and_then(|group| self.group_ix(group));
        let applying = self.ceilings_applying(Some(Principal::member_of(groups.as_slice())), scope, now);
        applying.iter().filter(|ceiling| ceiling.has_key(requested.key)).map(|ceiling| ceiling.id).collect()
    }

    /// Whether some content matches permissions, and ceilings cap each of those permissions for a subject on a scope. A
    /// group must have members, and all of them must be capped. The status of an account does not matter.
    pub fn is_wholly_capped(
        &self,
        subject: Subject,
        content: &[Pattern],
        scope: Scope,
        now: Timestamp,
    ) -> bool {
        let is_capped = |user: UserId| {
            let applying = self.ceilings_applying(self.known_principal(user), scope, now);
            !applying.is_empty()
                && self.matching_keys(content).next().is_some()
                && self.matching_keys(content).all(|key| self.any_caps_key(&applying, key))
        };
        self.has_ceilings()
            && match subject {
                Subject::User(user) => is_capped(user),
                Subject::Group(group) => {
                    self.members(group).next().is_some() && self.members(group).all(is_capped)
                }
            }
    }

    /// Whether an access request is pending, and can't be granted because ceilings cap all that it asks for.
    pub fn is_request_capped(&self, request: &AccessRequest, now: Timestamp) -> bool {
        let asked = &request.asked;
        let is_capped_on = |object| {
            let content = self.content_items(&asked.content);
            self.is_wholly_capped(Subject::User(asked.user), &content, Scope::Object(object), now)
        };
        request.state(now) == AccessRequestState::Pending && asked.object.is_some_and(is_capped_on)
    }

    /// Returns the permissions of some content that a ceiling caps for a user on a scope, or anywhere below the scope.
    pub fn capped_permissions(
        &self,
        user: UserId,
        content: &[Pattern],
        scope: Scope,
        now: Timestamp,
    ) -> Vec<PermissionKey> {
        let can_be_capped =
            |principal: &Principal<'_>| self.has_ceilings() && !self.is_above_ceilings(*principal, now);
        let Some(principal) = self.known_principal(user).filter(can_be_capped) else { return Vec::new() };
        let mut applying = self.ceilings_applying(Some(principal), scope, now);
        if scope.object().is_none_or(|object| self.child_count(object) > 0) {
            let lies_inside = |ceiling: &&Ceiling| self.is_within(self.scope_of(ceiling.scope), scope);
            let all = self.ceilings.all().inspect(|_| work::count(1));
            applying.extend(all.filter(|ceiling| ceiling.applies_to(principal.groups)).filter(lies_inside));
        }
        let capped = self.matching_keys(content).filter(|key| self.any_caps_key(&applying, key));
        capped.filter(|key| self.permission_applies(key, scope)).cloned().collect()
    }

    /// Whether a platform-wide wildcard gives a user a permission, and no ceiling caps the permission anywhere.
    pub(super) fn allows_everywhere(&self, user: UserId, key: &PermissionKey, now: Timestamp) -> bool {
        let asked = self.active_principal(user).zip(self.registered_permission(key));
        asked.is_some_and(|(principal, requested)| {
            Evaluator::new(self, now).allows_everywhere(principal, requested)
        })
    }

    /// Whether a ceiling on all permissions binds a user on a scope, and excepts none of their groups. This is asked
    /// for an integration that acts for a user, where no user counts as an administrator.
    pub fn is_shut_out(&self, user: UserId, scope: Scope) -> bool {
        self.known_principal(user).zip(self.target(scope)).is_some_and(|(principal, target)| {
            self.ceilings_over(target.object).any(|it| it.keys.is_none() && it.applies_to(principal.groups))
        })
    }

    fn ceilings_applying(
        &self,
        principal: Option<Principal<'_>>,
        scope: Scope,
        now: Timestamp,
    ) -> Vec<&Ceiling> {
        let Some((principal, target)) = principal.zip(self.target(scope)) else { return Vec::new() };
        let over = self.ceilings_over(target.object).inspect(|_| work::count(1));
        let applying: Vec<&Ceiling> = over.filter(|ceiling| ceiling.applies_to(principal.groups)).collect();
        if applying.is_empty() || self.is_above_ceilings(principal, now) { Vec::new() } else { applying }
    }

    fn matching_keys<'p>(&'p self, content: &'p [Pattern]) -> impl Iterator<Item = &'p PermissionKey> {
        let catalog = self.catalog.registered.keys().inspect(|_| work::count(content.len() as u64));
        catalog.filter(|key| content.iter().any(|item| item.matches(key)))
    }

    fn any_caps_key(&self, ceilings: &[&Ceiling], key: &PermissionKey) -> bool {
        let mut counted = ceilings.iter().inspect(|_| work::count(1));
        self.catalog.key(key.as_str()).is_some_and(|key| counted.any(|ceiling| ceiling.has_key(key)))
    }
}
