//! What a consumer follows, and what an application may learn of it.

use crate::feed_resources::AppliedCommand;
use charter_events::{
    Actor, Event, ObjectId, ObjectType, PermissionKey, ProfileField, Scope, UserId, UserProfileChanged,
};
use charter_policy::{
    Caller, Policy,
    changes::{AccessFilter, Places},
};
use std::collections::BTreeSet;

/// The access that a consumer follows.
#[derive(Debug, Clone)]
pub struct FeedQuestion {
    pub permission: PermissionKey,
    /// The type as the consumer writes it.
    pub object_type: Option<ObjectType>,
    /// Without a folder, the feed covers the whole installation. An application then gets no rows.
    pub folder: Option<ObjectId>,
    /// The service of the application that asks. Any other consumer must be allowed to read the whole log.
    pub application: Option<UserId>,
}

/// The users and objects that a consumer knows by another name after a command.
#[derive(Default)]
pub(super) struct Renamed {
    pub(super) users: BTreeSet<UserId>,
    pub(super) objects: BTreeSet<ObjectId>,
}

impl FeedQuestion {
    /// Returns the filter for objects of all types.
    pub(super) fn filter(&self) -> AccessFilter {
        AccessFilter {
            permission: Some(self.permission.clone()),
            places: self.folder.map_or(Places::All, Places::Within),
            ..AccessFilter::default()
        }
    }

    /// Whether the folder exists in a state, within the reach of the consumer. Otherwise that state has no rows.
    pub(super) fn is_open_in(&self, policy: &Policy) -> bool {
        self.folder.is_none_or(|folder| policy.object(folder).is_some())
            && self.reaches(policy, self.folder.map_or(Scope::Global, Scope::Object))
    }

    /// Whether the consumer may know what happens at a scope.
    pub(super) fn reaches(&self, policy: &Policy, scope: Scope) -> bool {
        let Some(service) = self.application else { return true };
        let Scope::Object(object) = scope else { return false };
        policy.integration_of_service(service).is_some_and(|integration| policy.lies_in(integration, object))
    }

    /// Returns the name under which one of two consecutive states stores the type. An application's type can have a
    /// longer name there, which the present catalog may no longer know.
    pub(super) fn stored_type(&self, policies: [&Policy; 2]) -> Option<ObjectType> {
        let written = self.object_type.as_ref()?;
        let caller = self.naming_caller();
        let known =
            policies.into_iter().filter_map(|policy| policy.object_type_for(&caller, written.as_str()));
        let longer = known.map(|known| &known.definition.name).find(|stored| *stored != written);
        Some(longer.unwrap_or(written).clone())
    }

    /// Whether an object lies in the folder.
    pub(super) fn covers(&self, policy: &Policy, object: ObjectId) -> bool {
        self.folder.is_none_or(|folder| object == folder || policy.is_below(object, folder))
    }

    pub(super) fn may_name(&self, policy: &Policy, user: UserId) -> bool {
        let Some(service) = self.application else { return true };
        policy
            .integration_of_service(service)
            .is_some_and(|integration| policy.may_act_for(integration, user))
    }

    /// Returns the caller in whose terms objects and types are named.
    pub(super) fn naming_caller(&self) -> Caller {
        self.application.map_or(Caller::System, Caller::of)
    }

    /// Whether the consumer may know a command's actor and reason. An application knows only what it sent itself.
    pub(super) fn may_know(&self, command: &AppliedCommand) -> bool {
        let Some(service) = self.application else { return true };
        let is_record_of_acting =
            |event: &Event| matches!(event, Event::IntegrationActed(acted) if acted.integration == service);
        command.meta.actor == Actor::Service(service)
            || command.events.iter().any(|(_, event)| is_record_of_acting(event))
    }

    /// Whether a command can have rows, or can change when the next grant begins or ends. This only looks at events.
    pub(super) fn is_affected_by(&self, command: &AppliedCommand) -> bool {
        let before = &command.before.policy;
        let filter = self.filter();
        let may_rename = |event: &Event| match event {
            Event::ObjectRenamed(renamed) => self.covers(before, renamed.object),
            Event::UserProfileChanged(_) | Event::IntegrationChanged(_) => true,
            Event::GroupMemberAdded(added) => self.is_named_on_one_side(command, added.user),
            Event::GroupMemberRemoved(removed) => self.is_named_on_one_side(command, removed.user),
            _ => false,
        };
        command.corrects_clock()
            || self.is_open_in(before) != self.is_open_in(&command.after.policy)
            || command
                .events
                .iter()
                .any(|(_, event)| may_rename(event) || filter.is_affected_by(before, event))
    }

    /// Finds what a command renames. For an application, that includes the users whom it begins or ceases to name.
    pub(super) fn renamed_by(&self, command: &AppliedCommand) -> Renamed {
        let before = &command.before.policy;
        let after = &command.after.policy;
        let mut renamed = Renamed::default();
        let mut candidates = Vec::new();
        for (_, event) in &command.events {
            match event {
                Event::ObjectRenamed(event) => {
                    let both = before.object(event.object).zip(after.object(event.object));
                    if both.is_some_and(|(old, new)| old.external_id != new.external_id) {
                        renamed.objects.insert(event.object);
                    }
                }
                Event::UserProfileChanged(event) if self.changes_name(before, event) => {
                    renamed.users.insert(event.user);
                }
                Event::UserProfileChanged(event) => candidates.push(event.user),
                Event::GroupMemberAdded(event) => candidates.push(event.user),
                Event::GroupMemberRemoved(event) => candidates.push(event.user),
                Event::IntegrationChanged(_) => {
                    candidates.extend(self.members_acted_for(before));
                    candidates.extend(self.members_acted_for(after));
                }
                _ => {}
            }
        }
        renamed.users.extend(candidates.into_iter().filter(|user| self.is_named_on_one_side(command, *user)));
        renamed
    }

    fn changes_name(&self, before: &Policy, event: &UserProfileChanged) -> bool {
        let is_named_by_key = self.application.is_some() || before.integration_of_user(event.user).is_some();
        let changes_key = is_named_by_key && event.changed.contains(&ProfileField::ExternalId);
        (changes_key || event.changed.contains(&ProfileField::Username)) && self.may_name(before, event.user)
    }

    fn is_named_on_one_side(&self, command: &AppliedCommand, user: UserId) -> bool {
        self.may_name(&command.before.policy, user) != self.may_name(&command.after.policy, user)
    }

    fn members_acted_for(&self, policy: &Policy) -> Vec<UserId> {
        let integration = self.application.and_then(|service| policy.integration_of_service(service));
        let groups = integration.into_iter().flat_map(|integration| &integration.acts_for);
        groups.flat_map(|group| policy.members(*group)).collect()
    }
}
