//! Queries about one user: a single decision, a batch, all permissions at a scope, and whether a key is allowed
//! anywhere.

use super::evaluator::{Evaluator, Principal, RequestedPermission, Target, subjects_of};
use crate::{
    Decision, DecisionReason, EffectiveEntry, Policy,
    containers::{
        index::{GrantIx, ObjectIx, SubjectIx, UserIx},
        persistent_set::PersistentSet,
    },
    state::entries::SubjectGrant,
    work,
};
use charter_events::{PermissionKey, Scope, Timestamp, UserId};

impl Policy {
    /// Evaluates whether a user has a permission on a scope, and why. On an object that does not exist the result is
    /// not set.
    pub fn check(&self, user: UserId, key: &PermissionKey, scope: Scope, now: Timestamp) -> Decision {
        self.check_with(&mut Evaluator::new(self, now), user, key, scope)
    }

    /// Does the same as [`Policy::check`] and counts the entries visited: at most chain × (1 + groups) + entries on the
    /// chain.
    pub fn check_counted(
        &self,
        user: UserId,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> (Decision, u64) {
        let mut evaluator = Evaluator::new(self, now);
        (self.check_with(&mut evaluator, user, key, scope), evaluator.visited)
    }

    fn check_with<'p>(
        &'p self,
        evaluator: &mut Evaluator<'p>,
        user: UserId,
        key: &PermissionKey,
        scope: Scope,
    ) -> Decision {
        // Start the lookups of the object and the user, and resolve the key before finishing them. A check spends most
        // of its time on cache misses, and this order overlaps them.
        let object = self.look_up_target(scope);
        let user = self.users.ids.look_up(user.as_uuid());
        let requested = self.registered_permission(key);
        let target = self.finish_target(object);
        match user.finish().and_then(|user| self.active_principal_by_ix(UserIx(user))) {
            Some(principal) => self.check_principal(evaluator, principal, requested, target),
            None => self.denied(DecisionReason::InactiveSubject, evaluator.now),
        }
    }

    /// Makes many decisions for one user, all at this version.
    pub fn check_batch(
        &self,
        user: UserId,
        questions: &[(PermissionKey, Scope)],
        now: Timestamp,
    ) -> Vec<Decision> {
        let Some(principal) = self.active_principal(user) else {
            return questions.iter().map(|_| self.denied(DecisionReason::InactiveSubject, now)).collect();
        };
        let mut evaluator = Evaluator::new(self, now);
        // Start all object lookups before finishing any, so that the processor can overlap their cache misses.
        let objects: Vec<_> = questions.iter().map(|(_, scope)| self.look_up_target(*scope)).collect();
        let targets: Vec<_> = objects.iter().map(|object| self.finish_target(*object)).collect();
        let permissions = questions.iter().map(|(key, _)| self.registered_permission(key));
        permissions
            .zip(targets)
            .map(|(requested, target)| self.check_principal(&mut evaluator, principal, requested, target))
            .collect()
    }

    #[inline(always)]
    pub(super) fn check_principal<'p>(
        &'p self,
        evaluator: &mut Evaluator<'p>,
        principal: Principal<'p>,
        requested: Option<RequestedPermission<'p>>,
        target: Option<Target>,
    ) -> Decision {
        let Some(requested) = requested else {
            return self.denied(DecisionReason::UnknownPermission, evaluator.now);
        };
        let Some(target) = target else { return self.denied(DecisionReason::NotSet, evaluator.now) };
        let evaluation = evaluator.evaluate(principal, requested, target);
        self.to_decision(&evaluation, evaluator.now)
    }

    /// Evaluates each key of the catalog for a user at a scope, in byte order of the keys.
    pub fn effective(&self, user: UserId, scope: Scope, now: Timestamp) -> Vec<EffectiveEntry> {
        let Some(principal) = self.active_principal(user) else {
            return self.effective_with(now, || self.denied(DecisionReason::InactiveSubject, now));
        };
        let target = self.target(scope);
        let mut evaluator = Evaluator::new(self, now);
        let keys = self.catalog.registered.iter();
        keys.map(|(key, ix)| {
            let requested = self.registered_permission_by_ix(*ix);
            EffectiveEntry::new(
                key.clone(),
                self.check_principal(&mut evaluator, principal, requested, target),
            )
        })
        .collect()
    }

    /// Returns every key of the catalog with the same decision.
    pub(crate) fn effective_with(
        &self,
        _: Timestamp,
        decision: impl Fn() -> Decision,
    ) -> Vec<EffectiveEntry> {
        self.catalog.registered.keys().map(|key| EffectiveEntry::new(key.clone(), decision())).collect()
    }

    /// Whether any active allow grant at any scope, to the user or a group of theirs, gives an active user the key.
    /// This is a coarse gate: `false` means that no check can allow the key anywhere.
    pub fn allows_anywhere(&self, user: UserId, key: &PermissionKey, now: Timestamp) -> bool {
        self.scopes_that_might_allow(user, key, now).next().is_some()
    }

    /// Like [`Policy::allows_anywhere`], without the grants where the user [is shut out](Policy::is_shut_out).
    pub fn allows_where_admitted(&self, user: UserId, key: &PermissionKey, now: Timestamp) -> bool {
        self.scopes_that_might_allow(user, key, now).any(|scope| {
            scope == ObjectIx::NONE || !self.has_ceilings() || !self.is_shut_out(user, self.scope_of(scope))
        })
    }

    fn scopes_that_might_allow(
        &self,
        user: UserId,
        key: &PermissionKey,
        now: Timestamp,
    ) -> impl Iterator<Item = ObjectIx> {
        let question = self.active_principal(user).zip(self.registered_permission(key));
        question.into_iter().flat_map(move |(principal, requested)| {
            let evaluator = Evaluator::new(self, now);
            let grants = self.grants_of_principal(principal);
            let allows = grants
                .filter(move |(subject, grant)| evaluator.might_allow(grant.entry(*subject), requested));
            allows.map(|(_, grant)| grant.scope)
        })
    }

    /// Returns the next time after `now` at which a grant to the user or to a group of theirs begins or ends. Until
    /// then their decisions change only with a new version.
    pub fn valid_until(&self, user: UserId, now: Timestamp) -> Option<Timestamp> {
        self.grant_boundaries_after(self.known_principal(user)?, now, |_| true).into_iter().next()
    }

    /// Returns the times after `now` at which grants to the user or their groups begin or end, sorted and without
    /// duplicates. Only grants whose scope `counts` accepts are considered.
    pub(crate) fn grant_boundaries_after(
        &self,
        principal: Principal<'_>,
        now: Timestamp,
        counts: impl Fn(ObjectIx) -> bool,
    ) -> Vec<Timestamp> {
        let mut times = Vec::new();
        for subject in subjects_of(principal) {
            let timed = self.grants.timed.range_from(&(subject, GrantIx(0)));
            for (_, ix) in timed.take_while(|(other, _)| *other == subject) {
                work::count(work::STEPS_OF_VIEW);
                let Some(grant) = self.grants.get(ix).filter(|grant| counts(grant.scope)) else { continue };
                let ends = [Some(grant.not_before), grant.expires_at.time()];
                times.extend(ends.into_iter().flatten().filter(|time| *time > now));
            }
        }
        times.sort_unstable();
        times.dedup();
        times
    }

    /// Returns a known user with their groups, whether active or not.
    pub(crate) fn known_principal(&self, user: UserId) -> Option<Principal<'_>> {
        let user = self.user_ix(user)?;
        Some(Principal::new(user, self.users.node(user)?))
    }

    /// Returns the grants to a user and their groups, each with its subject.
    pub(crate) fn grants_of_principal<'p>(
        &'p self,
        principal: Principal<'p>,
    ) -> impl Iterator<Item = (SubjectIx, SubjectGrant)> {
        subjects_of(principal).flat_map(|subject| {
            let grants = self.grant_list_of(subject).into_iter().flat_map(PersistentSet::iter);
            grants.map(move |grant| (subject, grant))
        })
    }
}
