//! The three cases in which a caller need not hold what their command gives: a removal from a group that is denied
//! further down, a help desk with `core.user.recover`, and a ceiling that caps everyone. The oracles excuse no more.

use super::gain_oracle::AcceptedCommand;
use crate::{fixture::key, who_acts::is_privileged_pattern};
use charter_events::{
    Content, Effect, Event, GroupId, ObjectId, Pattern, ProfileField, Scope, Subject, UserId,
};
use charter_testkit::model::{Coverage, Grant, Missing, World};
use std::borrow::Cow;

impl AcceptedCommand<'_> {
    /// Whether the command took the user out of a group, and this deny of the group was not meant to prevent that.
    pub(super) fn yields_to_removal(&self, deny: &Grant, user: UserId) -> bool {
        let (Subject::Group(group), Effect::Deny, Content::Keys(keys)) =
            (deny.subject, deny.effect, &deny.content)
        else {
            return false;
        };
        if !is_in(self.before, group, user) || is_in(self.after, group, user) {
            return false;
        }
        // An admission takes a returning user out of the customer's groups, as their removal would have.
        let is_in_customer = |home: &ObjectId| {
            self.before.is_at_or_above(Scope::Object(*home), self.before.group_homes.get(&group).copied())
        };
        if self.customers_admitting(user).iter().any(is_in_customer) {
            return true;
        }
        if self.caller.user() == Some(user) {
            return keys
                .iter()
                .all(|key| !self.after.ceilings_capping(user, key, deny.scope.into()).is_empty());
        }
        let own_scope =
            self.before.group_homes.get(&group).map_or(Scope::Global, |home| Scope::Object(*home));
        self.caller.user().is_some()
            && deny.scope != own_scope
            && self.origins.ordinary_denies.contains(&deny.id)
    }

    /// Returns the state with which a user's later access is compared.
    pub(super) fn before_with_exemptions(&self, user: UserId) -> Cow<'_, World> {
        let mut world = Cow::Borrowed(self.before);
        if self.before.grants.iter().any(|grant| self.yields_to_removal(grant, user)) {
            world.to_mut().grants.retain(|grant| !self.yields_to_removal(grant, user));
        }
        for allow in self.allows_given_on_trust(user) {
            world.to_mut().grants.retain(|it| {
                it.effect == Effect::Allow
                    || it.scope != allow.scope
                    || it.subject != allow.subject
                    || self.after.grants.iter().any(|later| later.id == it.id)
            });
            world.to_mut().grants.push(allow);
        }
        world
    }

    /// Whether `core.user.recover` lets the caller cause this event.
    pub(super) fn is_recovery(&self, event: &Event) -> bool {
        let Some(caller) = self.caller.user() else { return false };
        let is_covered = |user: UserId, field: &ProfileField| match field {
            ProfileField::Email | ProfileField::DisplayName => true,
            ProfileField::Username | ProfileField::LoginName | ProfileField::ExternalId => {
                self.origins.creating_services.get(&user) == Some(&caller)
            }
            _ => false,
        };
        let user = match event {
            Event::CredentialPasswordChanged(e) => e.user,
            Event::UserProfileChanged(e) if e.changed.iter().all(|field| is_covered(e.user, field)) => e.user,
            _ => return false,
        };
        self.caller_has_permanently("core.user.recover")
            && !self.is_bound_through_group(caller)
            && self.before.users.iter().any(|it| it.id == user && it.is_person)
            && self.before.users_of_integrations.iter().all(|(id, _)| *id != user)
            && !self.was_privileged(user)
    }

    /// Whether the caller held a permission platform-wide and without an end, and their token includes it.
    pub(super) fn caller_has_permanently(&self, permission: &str) -> bool {
        self.caller.user().is_some_and(|caller| self.has_permanently(caller, permission))
            && self
                .caller
                .token_permissions()
                .is_none_or(|all| all.iter().any(|it| it.matches(&key(permission))))
    }

    fn was_privileged(&self, user: UserId) -> bool {
        let world = self.before;
        let allows =
            allows_on(world, user, Scope::Global).filter(|it| it.expires_at.is_none_or(|end| self.now < end));
        let eligibilities = self.origins.eligibilities.iter().filter(|it| {
            let approves = it.rules.approvers.is_some_and(|group| is_in(world, group, user));
            it.scope == Scope::Global && (approves || includes(world, it.subject, user))
        });
        let contents =
            allows.map(|it| it.content.clone()).chain(eligibilities.map(|it| Content::Role(it.role)));
        contents.flat_map(|content| items_of(world, &content)).any(|item| is_privileged_pattern(&item))
    }

    /// Returns the state in which a user has to hold content. A ceiling that binds everyone without exception does not
    /// count there, because it caps the recipient too.
    pub(super) fn before_for_content(&self) -> Cow<'_, World> {
        let mut world = Cow::Borrowed(self.before);
        if !world.ceilings.is_empty() {
            world.to_mut().ceilings.retain(|it| it.binds.is_some() || !it.excepts.is_empty());
        }
        world
    }

    pub(super) fn holds_content(&self, user: UserId, content: &[Pattern], coverage: Coverage) -> bool {
        self.before_for_content().missing_until(user, content, coverage, None, self.now) == Missing::Nothing
    }
}

pub(super) fn is_in(world: &World, group: GroupId, user: UserId) -> bool {
    world.groups.iter().any(|it| it.id == group && it.members.contains(&user))
}

fn includes(world: &World, subject: Subject, user: UserId) -> bool {
    match subject {
        Subject::User(id) => id == user,
        Subject::Group(group) => is_in(world, group, user),
    }
}

/// Returns the allows of a user and of their groups on exactly this scope.
pub(super) fn allows_on(world: &World, user: UserId, scope: Scope) -> impl Iterator<Item = &Grant> {
    let allows = world.grants.iter().filter(move |it| it.scope == scope && it.effect == Effect::Allow);
    allows.filter(move |it| includes(world, it.subject, user))
}

pub(super) fn items_of(world: &World, content: &Content) -> Vec<Pattern> {
    match content {
        Content::Keys(keys) => keys.iter().cloned().map(Pattern::from).collect(),
        Content::Role(id) => world
            .roles
            .iter()
            .filter(|role| role.id == *id)
            .flat_map(|role| role.permissions.clone())
            .collect(),
    }
}
