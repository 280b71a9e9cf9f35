//! Queries for roles and grants.

use crate::{
    ContentView, GrantView, Policy, Position, RoleView,
    containers::{
        index::{GrantIx, ObjectIx, RoleIx, RoleOrKeys, SubjectIx, UserOrGroup},
        persistent_set::PersistentSet,
    },
    questions::who_can::first_index_after,
    state::{entries::SubjectGrant, grants::End},
    work,
};
use charter_events::{
    Actor, ChildTypes, GrantId, GroupId, Pattern, RoleId, Scope, SeededRole, Subject, Timestamp, UserId,
};

impl Policy {
    pub(crate) fn role_ix(&self, id: RoleId) -> Option<RoleIx> {
        self.roles.ids.get(id.as_uuid()).map(RoleIx).filter(|ix| self.roles.get(*ix).is_some())
    }

    pub(crate) fn role_id(&self, ix: RoleIx) -> RoleId {
        RoleId::new(self.roles.ids.id(ix.0))
    }

    /// Returns a role.
    pub fn role(&self, id: RoleId) -> Option<RoleView<'_>> {
        self.role_view(self.role_ix(id)?)
    }

    /// Returns the role with a slug.
    pub fn role_by_slug(&self, slug: &str) -> Option<RoleId> {
        self.roles.slugs.get(slug).map(|ix| self.role_id(*ix))
    }

    /// Returns how many roles were ever created.
    pub fn role_count(&self) -> usize {
        self.roles.ids.len()
    }

    /// Returns how many grants were ever issued.
    pub fn grant_count(&self) -> usize {
        self.grants.ids.len()
    }

    /// Returns how many grants exist.
    pub const fn existing_grant_count(&self) -> usize {
        self.grants.ids.count()
    }

    /// Returns all roles in order of creation.
    pub fn roles(&self) -> impl Iterator<Item = RoleView<'_>> {
        (0..self.roles.ids.len() as u32).filter_map(|ix| self.role_view(RoleIx(ix)))
    }

    /// Returns a seeded role, unless it was deleted.
    pub fn seeded_role(&self, seeded: SeededRole) -> Option<RoleId> {
        self.roles.seeded.get(&seeded).map(|ix| self.role_id(*ix))
    }

    fn role_view(&self, ix: RoleIx) -> Option<RoleView<'_>> {
        work::count(work::STEPS_OF_VIEW);
        let facts = self.roles.get(ix)?;
        Some(RoleView {
            id: self.role_id(ix),
            slug: &facts.slug,
            name: &facts.name,
            scope: facts.scope,
            permissions: &facts.permissions,
            seeded: facts.seeded,
            changed_at: facts.changed_at,
            position: Position(u64::from(ix.0)),
        })
    }

    /// Returns a grant that was neither revoked nor ended nor recorded as expired.
    pub fn grant(&self, id: GrantId) -> Option<GrantView<'_>> {
        self.grant_view(self.grants.ids.get(id.as_uuid()).map(GrantIx)?)
    }

    /// Returns the content of a grant as patterns in byte order: the current permissions of its role, or its literal
    /// keys.
    pub fn grant_content(&self, id: GrantId) -> Vec<Pattern> {
        let ix = self.grants.ids.get(id.as_uuid()).map(GrantIx);
        ix.and_then(|ix| self.grants.get(ix)).map_or_else(Vec::new, |grant| self.patterns_of(grant.content))
    }

    /// Returns all existing grants in the order in which they were issued.
    pub fn grants(&self) -> impl Iterator<Item = GrantView<'_>> {
        self.grants_after(None)
    }

    /// Returns the grants that reach only containers, or only other objects.
    #[doc(hidden)]
    pub fn grants_with_child_types(&self) -> impl Iterator<Item = GrantView<'_>> {
        let all = self.grants.hot.entries().filter(|(_, grant)| grant.flags.exists());
        let limited = all.filter(|(_, grant)| grant.flags.reach().child_types != ChildTypes::All);
        limited.filter_map(|(index, _)| self.grant_view(GrantIx(index)))
    }

    /// Returns the existing grants after a position.
    pub fn grants_after(&self, after: Option<Position>) -> impl Iterator<Item = GrantView<'_>> {
        self.grants.ids.indexes_from(first_index_after(after)).filter_map(|ix| self.grant_view(GrantIx(ix)))
    }

    /// Returns the existing grants to a subject in the order in which they were issued.
    pub fn grants_of(&self, subject: Subject) -> impl Iterator<Item = GrantView<'_>> {
        self.grants_of_after(subject, None)
    }

    /// Returns the existing grants to a subject after a position.
    pub fn grants_of_after(
        &self,
        subject: Subject,
        after: Option<Position>,
    ) -> impl Iterator<Item = GrantView<'_>> {
        let from = SubjectGrant { grant: GrantIx(first_index_after(after)), ..SubjectGrant::default() };
        let grants = self.subject_ix(subject).and_then(|subject| self.grant_list_of(subject));
        let grants = grants.into_iter().flat_map(move |grants| grants.range_from(&from));
        grants.filter_map(|grant| self.grant_view(grant.grant))
    }

    /// Returns the existing denies to a group whose issuers were administrators at the time.
    pub fn administrators_denies_to(&self, group: GroupId) -> impl Iterator<Item = GrantView<'_>> {
        let of_subject = move |subject: SubjectIx| {
            let from_first = self.grants.administrators_denies.range_from(&(subject, GrantIx(0)));
            from_first.take_while(move |(other, _)| *other == subject)
        };
        let denies = self.subject_ix(Subject::Group(group)).into_iter().flat_map(of_subject);
        denies.filter_map(|(_, ix)| self.grant_view(ix))
    }

    /// Whether a grant is a deny to a group from which the group's managers may free a member without holding its
    /// permissions: the deny lies below the group's own scope, and its issuer was no administrator.
    pub fn deny_trusts_managers(&self, grant: &GrantView<'_>) -> bool {
        let Subject::Group(group) = grant.subject else { return false };
        let stored = self.grants.ids.get(grant.id.as_uuid()).and_then(|ix| self.grants.get(GrantIx(ix)));
        stored.is_some_and(|it| it.flags.is_deny() && !it.flags.is_administrators_deny())
            && grant.scope != self.scope_of_group(group)
    }

    /// Whether a grant to a group was issued by an administrator, or by an application as itself.
    #[doc(hidden)]
    pub fn is_from_administrator_or_application(&self, grant: &GrantView<'_>) -> bool {
        let stored = self.grants.ids.get(grant.id.as_uuid()).and_then(|ix| self.grants.get(GrantIx(ix)));
        stored.is_some_and(|it| it.flags.is_from_administrator())
            || matches!(grant.issued_by, Actor::Service(issuer) if self.integration_of_service(*issuer).is_some())
    }

    /// Returns the number of existing grants to a subject.
    pub fn grant_count_of(&self, subject: Subject) -> usize {
        self.subject_ix(subject).and_then(|subject| self.grant_list_of(subject)).map_or(0, PersistentSet::len)
    }

    /// Returns the existing grants at a scope: first those to users, then those to groups, by subject.
    pub fn grants_at(&self, scope: Scope) -> impl Iterator<Item = GrantView<'_>> {
        let entries = self.entries_at(scope);
        entries.into_iter().flat_map(PersistentSet::iter).filter_map(|entry| self.grant_view(entry.grant))
    }

    /// Returns the number of existing grants at a scope.
    pub fn grant_count_at(&self, scope: Scope) -> usize {
        self.entries_at(scope).map_or(0, PersistentSet::len)
    }

    /// Returns the existing grants to a subject at a scope.
    pub fn grants_at_for(&self, scope: Scope, subject: Subject) -> impl Iterator<Item = GrantView<'_>> {
        let both = self.entries_at(scope).zip(self.subject_ix(subject));
        both.into_iter()
            .flat_map(|(entries, subject)| entries.addressed_to(subject))
            .filter_map(|entry| self.grant_view(entry.grant))
    }

    /// Returns the existing grants of a role in the order in which they were issued.
    pub fn grants_of_role(&self, role: RoleId) -> impl Iterator<Item = GrantView<'_>> {
        self.grants_of_role_after(role, None)
    }

    /// Returns the existing grants of a role after a position.
    pub fn grants_of_role_after(
        &self,
        role: RoleId,
        after: Option<Position>,
    ) -> impl Iterator<Item = GrantView<'_>> {
        let from = GrantIx(first_index_after(after));
        let grants = self.role_ix(role).and_then(|ix| self.roles.grants(ix));
        grants
            .into_iter()
            .flat_map(move |grants| grants.range_from(&from))
            .filter_map(|ix| self.grant_view(ix))
    }

    /// Returns the number of existing grants of a role.
    pub fn grant_count_of_role(&self, role: RoleId) -> usize {
        self.role_ix(role).and_then(|ix| self.roles.grants(ix)).map_or(0, PersistentSet::len)
    }

    /// Returns the grants whose end has passed but is not recorded yet: at most `limit`, the earliest end first.
    pub fn grants_ending_by(&self, now: Timestamp, limit: usize) -> Vec<GrantId> {
        let ended = self.grants.ending.iter().take_while(|(end, _)| !end.is_after(now));
        ended.take(limit).map(|(_, ix)| self.grant_id(ix)).collect()
    }

    /// Returns the earliest end of an existing grant, passed or not. At that time an expiry has to be recorded.
    pub fn next_grant_end(&self) -> Option<Timestamp> {
        self.grants.ending.iter().next().and_then(|(end, _): (End, _)| end.time())
    }

    pub(crate) fn subject_ix(&self, subject: Subject) -> Option<SubjectIx> {
        match subject {
            Subject::User(user) => self.user_ix(user).map(SubjectIx::user),
            Subject::Group(group) => self.group_ix(group).map(SubjectIx::group),
        }
    }

    pub(crate) fn grant_list_of(&self, subject: SubjectIx) -> Option<&PersistentSet<SubjectGrant>> {
        match subject.unpack() {
            UserOrGroup::User(user) => self.users.grants(user),
            UserOrGroup::Group(group) => self.groups.grants(group),
        }
    }

    fn entries_at(&self, scope: Scope) -> Option<&crate::state::entries::Entries> {
        match scope {
            Scope::Global => Some(&self.global),
            Scope::Object(id) => {
                self.objects.find(id).and_then(|ix| self.objects.node(ix)).map(|node| &node.entries)
            }
        }
    }

    pub(crate) fn subject_id(&self, subject: SubjectIx) -> Subject {
        match subject.unpack() {
            UserOrGroup::User(user) => Subject::User(UserId::new(self.users.ids.id(user.0))),
            UserOrGroup::Group(group) => Subject::Group(GroupId::new(self.groups.ids.id(group.0))),
        }
    }

    pub(crate) fn grant_view(&self, ix: GrantIx) -> Option<GrantView<'_>> {
        const UNKNOWN: &Actor = &Actor::System;
        work::count(work::STEPS_OF_GRANT_VIEW);
        let grant = self.grants.get(ix)?;
        let facts = self.grants.facts.get(ix.as_usize())?;
        let content = match grant.content.unpack() {
            RoleOrKeys::Role(role) => ContentView::Role(self.role_id(role)),
            RoleOrKeys::Key(_) | RoleOrKeys::Keys(_) => {
                let keys = self.keys_of(grant.content).into_iter();
                let mut keys: Vec<_> = keys.filter_map(|key| self.catalog.key_text(key)).collect();
                keys.sort_unstable();
                ContentView::Keys(keys)
            }
        };
        let is_owner_grant = grant.scope != ObjectIx::NONE
            && self.objects.get(grant.scope).is_some_and(|facts| facts.owner_grant == ix);
        Some(GrantView {
            id: self.grant_id(ix),
            subject: self.subject_id(grant.subject),
            content,
            scope: self.scope_of(grant.scope),
            effect: grant.flags.effect(),
            not_before: Self::begin(grant),
            expires_at: grant.expires_at.time(),
            reach: grant.flags.reach(),
            issued_at: facts.issued_at,
            issued_by: self
                .grants
                .actors
                .get(facts.issued_by.as_usize())
                .and_then(Option::as_ref)
                .unwrap_or(UNKNOWN),
            changed_at: facts.changed_at,
            is_owner_grant,
            position: Position(u64::from(ix.0)),
        })
    }
}
