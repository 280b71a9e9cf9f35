//! Says from the naive model who must be able to take which access away. It asks no guard of the product.

use charter_events::{
    Actor, CeilingSet, Content, Effect, Eligibility, Event, GrantId, GroupId, ObjectId, Pattern, Scope,
    Subject, Timestamp, UserId,
};
use charter_testkit::{
    history::parsed,
    model::{self, Coverage, Grant, Missing},
};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct Rules {
    pub(super) model: model::World,
    pub(super) now: Timestamp,
    denies_of_administrators: BTreeSet<GrantId>,
    /// The service that created each provisioned group.
    directories: BTreeMap<GroupId, UserId>,
    /// Withdrawn eligibilities stay in this list, because their escalations may still need the approvers.
    eligibilities: Vec<Eligibility>,
    /// The last answer of `is_administrator`. Asking again for each of thousands of denies would be slow.
    last_issuer: Option<Issuer>,
}

#[derive(Clone, Copy)]
struct Issuer {
    user: UserId,
    at: Timestamp,
    is_administrator: bool,
}

impl Rules {
    pub(super) fn apply(&mut self, actor: &Actor, event: &Event) {
        let last_issuer = self.last_issuer.take();
        match (event, actor) {
            (Event::GrantIssued(e), Actor::User(user) | Actor::Service(user)) if e.effect == Effect::Deny => {
                let known = last_issuer.filter(|it| it.user == *user && it.at == self.now);
                let is_administrator =
                    known.map_or_else(|| self.is_administrator(*user), |it| it.is_administrator);
                self.denies_of_administrators.extend(is_administrator.then_some(e.grant));
                self.last_issuer = Some(Issuer { user: *user, at: self.now, is_administrator });
            }
            (Event::GroupCreated(e), Actor::Service(service)) => {
                self.directories.insert(e.group, *service);
            }
            (Event::EligibilityGiven(e), _) => self.eligibilities.push(e.eligibility.clone()),
            _ => {}
        }
        self.model.apply(event);
    }

    pub(super) fn is_person(&self, user: UserId) -> bool {
        self.model.users.iter().any(|known| known.id == user && known.is_person)
    }

    pub(super) fn is_administrator(&self, user: UserId) -> bool {
        self.model.is_above_ceilings(user, self.now)
    }

    /// Whether the user does not have and will not have an administrator's grant.
    pub(super) fn is_ordinary(&self, user: UserId) -> bool {
        let beginnings = self.model.grants.iter().filter_map(|grant| grant.not_before);
        let mut times = beginnings.filter(|time| *time > self.now).chain([self.now]);
        !times.any(|time| self.model.is_above_ceilings(user, time))
    }

    /// A reactivation lasts, so the caller must hold its permission. A ceiling that binds them anywhere prevents that.
    pub(super) fn may_reactivate(&self, caller: UserId) -> bool {
        self.holds_permanently(caller, &Content::Keys(vec![parsed("core.user.suspend")]), Scope::Global)
    }

    fn subjects_of(&self, user: UserId) -> Vec<Subject> {
        self.groups_of(user).into_iter().map(Subject::Group).chain([Subject::User(user)]).collect()
    }

    pub(super) fn has_all(&self, user: UserId, keys: &[&str], scope: Scope) -> bool {
        keys.iter().all(|key| self.model.check(user, &parsed(key), scope, self.now).allowed)
    }

    pub(super) fn objects_of(&self, owner: UserId) -> Vec<ObjectId> {
        self.model.objects.iter().filter(|it| it.owner == Some(owner)).map(|it| it.id).collect()
    }

    pub(super) fn groups_of(&self, user: UserId) -> Vec<GroupId> {
        self.model.groups.iter().filter(|it| it.members.contains(&user)).map(|it| it.id).collect()
    }

    /// Returns the grants that have not expired, whether they have begun or not.
    pub(super) fn grants_of(&self, subject: Subject) -> impl Iterator<Item = &Grant> {
        let own = self.model.grants.iter().filter(move |grant| grant.subject == subject);
        own.filter(|grant| grant.expires_at.is_none_or(|end| self.now < end))
    }

    pub(super) fn scope_of(&self, group: GroupId) -> Scope {
        self.model.group_homes.get(&group).map_or(Scope::Global, |home| Scope::Object(*home))
    }

    /// Whether an administrator's ceiling binds the group.
    pub(super) fn is_bound(&self, group: GroupId) -> bool {
        self.ceilings_binding(group).next().is_some()
    }

    /// The application of a world has no groups of its own, so its ceilings trust the managers of each group.
    pub(super) fn is_bound_by_application(&self, group: GroupId) -> bool {
        self.all_ceilings_binding(group).any(|it| it.integration.is_some())
    }

    fn ceilings_binding(&self, group: GroupId) -> impl Iterator<Item = &CeilingSet> {
        self.all_ceilings_binding(group).filter(|it| it.integration.is_none())
    }

    fn all_ceilings_binding(&self, group: GroupId) -> impl Iterator<Item = &CeilingSet> {
        self.model.ceilings.iter().filter(move |it| it.binds.iter().flatten().any(|bound| *bound == group))
    }

    pub(super) fn may_leave(&self, member: UserId, group: GroupId) -> bool {
        self.model.is_active(member)
            && self.all_ceilings_binding(group).next().is_none()
            && self.grants_of(Subject::Group(group)).all(|grant| grant.effect == Effect::Allow)
    }

    /// Whether the caller must be able to remove another user from the group.
    pub(super) fn may_remove(&self, caller: UserId, member: UserId, group: GroupId) -> bool {
        let scope = self.scope_of(group);
        let is_directory = scope == Scope::Global && self.directories.get(&group) == Some(&caller);
        self.has_all(caller, &["core.group.manage", "core.group.read"], scope)
            && (is_directory || self.holds_allows(caller, group))
            && self.holds_denies(caller, group)
            && (!self.is_members_of_customer(group) || self.outranks(caller, member, scope))
            && self.ceilings_binding(group).all(|ceiling| {
                let keys = ceiling.permissions.clone().unwrap_or_else(|| vec![parsed("core.grant.manage")]);
                self.holds_permanently(caller, &Content::Keys(keys), ceiling.scope)
            })
    }

    /// Whether the group belongs to a home in which only its members have access.
    fn is_members_of_customer(&self, group: GroupId) -> bool {
        let mut on_home = self.model.ceilings.iter().filter(|it| it.scope == self.scope_of(group));
        on_home.any(|it| it.permissions.is_none() && it.binds.is_none() && it.excepts.contains(&group))
    }

    /// Whether the caller could admit members to the home, and holds all that the member is allowed on the home.
    fn outranks(&self, caller: UserId, member: UserId, home: Scope) -> bool {
        let grants = self.subjects_of(member).into_iter().flat_map(|subject| self.grants_of(subject));
        let mut allows = grants.filter(|it| it.scope == home && it.effect == Effect::Allow);
        self.holds_permanently(caller, &Content::Keys(vec![parsed("core.grant.manage")]), home)
            && allows.all(|grant| self.holds_now(caller, &grant.content, home))
    }

    /// Only what the group has, may request or may approve at its own scope counts.
    fn holds_allows(&self, caller: UserId, group: GroupId) -> bool {
        let scope = self.scope_of(group);
        let subject = Subject::Group(group);
        let names_group = |it: &&Eligibility| it.subject == subject || it.rules.approvers == Some(group);
        let eligibilities = self.eligibilities.iter().filter(|it| it.scope == scope).filter(names_group);
        let allows = self.grants_of(subject).filter(|it| it.scope == scope && it.effect == Effect::Allow);
        let mut contents =
            allows.map(|it| it.content.clone()).chain(eligibilities.map(|it| Content::Role(it.role)));
        contents.all(|content| self.holds_now(caller, &content, scope))
    }

    /// A deny further down counts only if an administrator issued it.
    fn holds_denies(&self, caller: UserId, group: GroupId) -> bool {
        let scope = self.scope_of(group);
        let denies = self.grants_of(Subject::Group(group)).filter(|it| it.effect == Effect::Deny);
        denies.filter(|it| it.scope == scope || self.denies_of_administrators.contains(&it.id)).all(|deny| {
            let held_on = if scope == Scope::Global { deny.scope } else { scope };
            self.holds_permanently(caller, &deny.content, held_on)
        })
    }

    pub(super) fn lacks_grant_further_down(&self, caller: UserId, group: GroupId, effect: Effect) -> bool {
        let scope = self.scope_of(group);
        let mut below =
            self.grants_of(Subject::Group(group)).filter(|it| it.scope != scope && it.effect == effect);
        below.any(|grant| !self.holds_now(caller, &grant.content, grant.scope))
    }

    fn holds_now(&self, user: UserId, content: &Content, scope: Scope) -> bool {
        self.model.missing(user, &self.patterns(content), Coverage::whole(scope), self.now).is_empty()
    }

    fn holds_permanently(&self, user: UserId, content: &Content, scope: Scope) -> bool {
        let patterns = self.patterns(content);
        self.model.missing_until(user, &patterns, Coverage::whole(scope), None, self.now) == Missing::Nothing
    }

    fn patterns(&self, content: &Content) -> Vec<Pattern> {
        match content {
            Content::Keys(keys) => keys.iter().cloned().map(Pattern::from).collect(),
            Content::Role(id) => {
                let roles = self.model.roles.iter().filter(|role| role.id == *id);
                roles.flat_map(|role| role.permissions.clone()).collect()
            }
        }
    }
}
