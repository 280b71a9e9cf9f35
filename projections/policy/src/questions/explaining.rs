//! What a check reads: its scopes, and the grants and eligibilities that reach its object. Views explain decisions with
//! these queries, so they need no rule of their own about inheritance, reach or precedence.

use super::evaluator::{Evaluator, Principal, RequestedPermission, subjects_of};
use crate::{
    Decision, GrantView, Policy,
    containers::index::{GrantIx, RoleOrKeys, SubjectIx},
    state::entries::{Entries, Entry},
};
use charter_events::{
    Eligibility, GrantId, GroupId, Pattern, PermissionKey, Reach, Scope, Subject, Timestamp,
};

impl Policy {
    /// Decides for an imaginary user who is only in this group, and has no grant.
    #[doc(hidden)]
    pub fn check_member_of(
        &self,
        group: GroupId,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Decision {
        // A built-in group is stored only when it is first used, and ceilings cap its members before that too.
        let groups = self.group_ix(group);
        let requested = self.registered_permission(key);
        let mut evaluator = Evaluator::new(self, now);
        let principal = Principal::member_of(groups.as_slice());
        self.check_principal(&mut evaluator, principal, requested, self.target(scope))
    }

    /// Returns the scopes whose grants a check reads, nearest first. An object that does not exist has none.
    #[doc(hidden)]
    pub fn scopes_of_check(&self, scope: Scope) -> Vec<Scope> {
        let chain = self.target(scope).into_iter().flat_map(|target| self.scope_chain(target));
        chain.map(|it| self.scope_of(it.object)).collect()
    }

    /// Returns the grants to a subject, and to the groups of a user, that reach a scope, whether or not they are
    /// active. With a key, only the grants that name the key are returned. The nearest scope comes first, and then the
    /// oldest grant.
    #[doc(hidden)]
    pub fn grants_reaching(
        &self,
        subject: Subject,
        key: Option<&PermissionKey>,
        scope: Scope,
    ) -> Vec<GrantView<'_>> {
        let Some(target) = self.target(scope) else { return Vec::new() };
        let requested = key.map(|key| self.registered_permission(key));
        if requested.is_some_and(|requested| requested.is_none()) {
            return Vec::new();
        }
        let requested = requested.flatten();
        let subjects = self.subject_and_its_groups(subject);
        let evaluator = Evaluator::new(self, self.recorded_at);
        let mut found = Vec::new();
        let mut reaches_platform = false;
        for link in self.scope_chain(target) {
            let applies = |entry: &Entry| {
                entry.flags.reaches(link.distance, target.is_container)
                    && requested.is_none_or(|requested| evaluator.content_includes(entry.content, requested))
            };
            found.extend(oldest_first(link.entries, &subjects, applies));
            reaches_platform = link.object.to_option().is_none();
        }
        if !reaches_platform {
            // A platform-wide wildcard also reaches an object that does not inherit.
            let applies =
                |entry: &Entry| requested.is_none_or(|requested| has_by_wildcard(*entry, requested));
            found.extend(oldest_first(&self.administrators, &subjects, applies));
        }
        found.into_iter().filter_map(|grant| self.grant_view(grant)).collect()
    }

    /// Returns the grants to all subjects that lie on `above` and reach `scope`, whether or not they are active.
    #[doc(hidden)]
    pub fn grants_reaching_from(&self, above: Scope, scope: Scope) -> impl Iterator<Item = GrantView<'_>> {
        let distance = self.distance_on_chain(above, scope);
        let is_container = self.target(scope).is_some_and(|target| target.is_container);
        let grants = distance.into_iter().flat_map(move |_| self.grants_at(above));
        grants.filter(move |grant| distance.is_some_and(|levels| grant.reach.reaches(levels, is_container)))
    }

    /// Whether a grant on `above` would reach `scope` by inheritance.
    #[doc(hidden)]
    pub fn would_reach(&self, above: Scope, reach: Reach, scope: Scope) -> bool {
        let is_container = self.target(scope).is_some_and(|target| target.is_container);
        self.distance_on_chain(above, scope).is_some_and(|levels| reach.reaches(levels, is_container))
    }

    /// Whether a grant names a key of the catalog, by itself or through its role.
    #[doc(hidden)]
    pub fn grant_names(&self, grant: GrantId, key: &PermissionKey) -> bool {
        let stored = self.grants.ids.get(grant.as_uuid()).and_then(|ix| self.grants.get(GrantIx(ix)));
        stored.zip(self.registered_permission(key)).is_some_and(|(stored, requested)| {
            Evaluator::new(self, self.recorded_at).content_includes(stored.content, requested)
        })
    }

    /// Returns the eligibilities whose role would reach a scope with a key, or with any key, nearest scope first.
    #[doc(hidden)]
    pub fn eligibilities_reaching(&self, scope: Scope, key: Option<&PermissionKey>) -> Vec<&Eligibility> {
        let items = |it: &Eligibility| self.role(it.role).map_or(&[][..], |role| role.permissions);
        let matches = |item: &Pattern| key.is_none_or(|key| item.matches(key));
        let chain = self.scopes_of_check(scope);
        let on_chain = chain.iter().flat_map(|scope| self.eligibilities_at(*scope));
        let mut found: Vec<&Eligibility> = on_chain.filter(|it| items(it).iter().any(matches)).collect();
        if !chain.contains(&Scope::Global) {
            // A platform-wide wildcard also reaches an object that does not inherit.
            let has_wildcard =
                |it: &&Eligibility| items(it).iter().any(|item| item.is_wildcard() && matches(item));
            found.extend(self.eligibilities_at(Scope::Global).filter(has_wildcard));
        }
        found
    }

    /// Returns `None` unless `scope` inherits from `above`, or is `above`.
    fn distance_on_chain(&self, above: Scope, scope: Scope) -> Option<usize> {
        let wanted = self.target(above)?.object;
        self.scope_chain(self.target(scope)?).find(|link| link.object == wanted).map(|link| link.distance)
    }

    /// The groups of an inactive user count too, because they explain what the user would have.
    fn subject_and_its_groups(&self, subject: Subject) -> Vec<SubjectIx> {
        let Subject::User(user) = subject else { return Vec::from_iter(self.subject_ix(subject)) };
        let principal = self.user_ix(user).and_then(|ix| Some(Principal::new(ix, self.users.node(ix)?)));
        principal.into_iter().flat_map(subjects_of).collect()
    }
}

fn oldest_first(entries: &Entries, subjects: &[SubjectIx], applies: impl Fn(&Entry) -> bool) -> Vec<GrantIx> {
    let addressed = subjects.iter().flat_map(|subject| entries.addressed_to(*subject));
    let mut grants: Vec<GrantIx> = addressed.filter(applies).map(|entry| entry.grant).collect();
    grants.sort_unstable();
    grants
}

fn has_by_wildcard(entry: Entry, requested: RequestedPermission<'_>) -> bool {
    matches!(entry.content.unpack(), RoleOrKeys::Role(role) if requested.row.wildcard_roles.contains(role))
}
