//! Keeps count of what each integration has, so that a check of its quota reads no list.

use super::Integration;
use crate::Policy;
use charter_events::{
    Effect, Event, GrantId, IntegrationCounts, IntegrationRow, ObjectId, Offset, Scope, UserId,
};

const NONE: IntegrationCounts = IntegrationCounts { users: 0, groups: 0, roles: 0, objects: 0, grants: 0 };

impl Integration {
    pub(super) fn gain(&mut self, added: IntegrationCounts, offset: Offset) {
        self.usage = combine(self.usage, added, u64::saturating_add);
        self.grew_at = offset;
    }
}

fn combine(one: IntegrationCounts, other: IntegrationCounts, by: fn(u64, u64) -> u64) -> IntegrationCounts {
    IntegrationCounts {
        users: by(one.users, other.users),
        groups: by(one.groups, other.groups),
        roles: by(one.roles, other.roles),
        objects: by(one.objects, other.objects),
        grants: by(one.grants, other.grants),
    }
}

impl Policy {
    /// Counts an event of the core before it is applied, while what it removes is still known.
    pub(crate) fn count_for_integrations(&mut self, event: &Event, offset: Offset) {
        if !self.has_integrations() && self.features.integrations.users.is_empty() {
            return;
        }
        let one_object = IntegrationCounts { objects: 1, ..NONE };
        match event {
            Event::ObjectCreated(e) => self.add_usage(self.service_at(e.parent), one_object, offset),
            Event::ObjectDeleted(e) => {
                self.features.integrations.absences.remove(&IntegrationRow::Customer(e.object));
                self.subtract_usage(self.service_above(e.object), one_object);
            }
            Event::ObjectMoved(e) => self.count_move(e.object, e.parent, offset),
            Event::GrantIssued(e) => {
                let service = self.integration_of_scope(e.scope).map(|it| it.service);
                self.add_usage(service, IntegrationCounts { grants: 1, ..NONE }, offset);
                self.count_denies(service, i64::from(e.effect == Effect::Deny));
            }
            Event::GrantRevoked(e) => self.count_end_of(e.grant),
            Event::GrantEnded(e) => self.count_end_of(e.grant),
            Event::GrantExpired(e) => self.count_end_of(e.grant),
            Event::UserErased(e) => {
                self.features.integrations.absences.remove(&IntegrationRow::User(e.user));
                let service = self.features.integrations.users.remove(&e.user);
                self.subtract_usage(service, IntegrationCounts { users: 1, ..NONE });
            }
            Event::GroupCreated(e) => {
                let service = self.service_at(self.home_of_slug(e.slug.as_str()));
                self.add_usage(service, IntegrationCounts { groups: 1, ..NONE }, offset);
            }
            // A home's role counts against no quota, so record only the offset of the change. The new offset
            // invalidates an earlier preview of the integration's removal.
            Event::RoleCreated(e) => {
                self.add_usage(self.service_at(self.home_of_slug(e.slug.as_str())), NONE, offset)
            }
            Event::GroupDeleted(e) => {
                let of_home = self.service_at(self.home_of_group(e.group));
                let service = self.features.integrations.groups.remove(&e.group).or(of_home);
                self.subtract_usage(service, IntegrationCounts { groups: 1, ..NONE });
            }
            Event::RoleDeleted(e) => {
                let service = self.features.integrations.roles.remove(&e.role);
                self.subtract_usage(service, IntegrationCounts { roles: 1, ..NONE });
            }
            _ => {}
        }
    }

    /// Counts what the folder of an integration held before the integration was created.
    pub(crate) fn count_adopted(&mut self, service: UserId, folder: ObjectId, offset: Offset) {
        self.add_usage(Some(service), self.content_of(folder), offset);
        self.count_denies(Some(service), self.denies_within(folder));
    }

    /// Returns how many of an integration's grants are denies.
    #[doc(hidden)]
    pub fn deny_count_of_integration(&self, service: UserId) -> u64 {
        self.features.integrations.deny_counts.get(&service).copied().unwrap_or_default()
    }

    fn denies_within(&self, object: ObjectId) -> i64 {
        let grants = self.subtree(object).chain([object]).flat_map(|id| self.grants_at(Scope::Object(id)));
        grants.map(|grant| i64::from(grant.effect == Effect::Deny)).sum()
    }

    fn count_denies(&mut self, service: Option<UserId>, added: i64) {
        let Some(service) = service.filter(|_| added != 0) else { return };
        let count = self.features.integrations.deny_counts.entry(service).or_default();
        *count = count.saturating_add_signed(added);
    }

    /// Counts the objects below an object, and the grants on it and on them.
    fn content_of(&self, object: ObjectId) -> IntegrationCounts {
        let grants_on = |id| self.grant_count_at(Scope::Object(id)) as u64;
        let mut counts = IntegrationCounts { grants: grants_on(object), ..NONE };
        for below in self.subtree(object) {
            counts.objects += 1;
            counts.grants += grants_on(below);
        }
        counts
    }

    fn count_move(&mut self, object: ObjectId, parent: Option<ObjectId>, offset: Offset) {
        let from = self.service_above(object);
        let to = self.service_at(parent);
        if from != to {
            let content = self.content_of(object);
            let moved = IntegrationCounts { objects: content.objects + 1, ..content };
            self.subtract_usage(from, moved);
            self.add_usage(to, moved, offset);
            let denies = self.denies_within(object);
            self.count_denies(from, -denies);
            self.count_denies(to, denies);
        }
    }

    fn count_end_of(&mut self, grant: GrantId) {
        let Some(grant) = self.grant(grant) else { return };
        let service = self.integration_of_scope(grant.scope).map(|it| it.service);
        let is_deny = grant.effect == Effect::Deny;
        self.subtract_usage(service, IntegrationCounts { grants: 1, ..NONE });
        self.count_denies(service, -i64::from(is_deny));
    }

    fn service_at(&self, folder: Option<ObjectId>) -> Option<UserId> {
        Some(self.integration_of_object(folder?)?.service)
    }

    fn service_above(&self, object: ObjectId) -> Option<UserId> {
        self.service_at(self.ancestors(object).next())
    }

    fn add_usage(&mut self, service: Option<UserId>, added: IntegrationCounts, offset: Offset) {
        if let Some(integration) = self.integration_mut(service) {
            integration.gain(added, offset);
        }
    }

    fn subtract_usage(&mut self, service: Option<UserId>, removed: IntegrationCounts) {
        if let Some(integration) = self.integration_mut(service) {
            integration.usage = combine(integration.usage, removed, u64::saturating_sub);
        }
    }

    fn integration_mut(&mut self, service: Option<UserId>) -> Option<&mut Integration> {
        self.features.integrations.by_service.get_mut(&service?)
    }
}
