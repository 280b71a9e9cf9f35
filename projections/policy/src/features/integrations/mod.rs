//! The integrations, and what belongs to each. No check of a user depends on them. They limit what an integration's
//! callers may do, and what can be granted to its users.

mod audit;
mod fold;
mod integration;
mod sync;
mod usage;

pub use integration::{FOLDER_PERMISSIONS, Integration};
pub use sync::{Absence, DEFAULT_MAX_AGE_SECONDS, SyncSettings};

use super::{
    AuditDetails, Operation, UndoAdvice,
    feature::{Feature, FoldContext, as_entries},
};
use crate::{FoldError, PermissionView, Policy, digest::writer::DigestWriter};
use charter_events::{
    GroupId, IntegrationEvent, IntegrationRow, ObjectId, ObjectType, Offset, RoleId, Scope, Subject, UserId,
    names::ANY_TYPE,
};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};

/// All integrations. Each map leads to the id of an integration's service.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Integrations {
    #[serde(with = "as_entries")]
    by_service: OrdMap<UserId, Integration>,
    #[serde(with = "as_entries")]
    folders: OrdMap<ObjectId, UserId>,
    #[serde(with = "as_entries")]
    users: OrdMap<UserId, UserId>,
    #[serde(with = "as_entries")]
    groups: OrdMap<GroupId, UserId>,
    #[serde(with = "as_entries")]
    roles: OrdMap<RoleId, UserId>,
    /// How many of each integration's grants are denies.
    #[serde(with = "as_entries")]
    deny_counts: OrdMap<UserId, u64>,
    /// The first event of the last command that was sent for a user, and the integration that sent it.
    last_act: Option<(Offset, UserId)>,
    #[serde(with = "as_entries")]
    syncs: OrdMap<UserId, SyncSettings>,
    #[serde(with = "as_entries")]
    absences: OrdMap<IntegrationRow, Absence>,
}

impl Feature for Integrations {
    type Event<'a> = IntegrationEvent<'a>;

    fn apply(&mut self, event: IntegrationEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        self.fold(event, context)
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for (service, integration) in &self.by_service {
            digest.tagged("integration", service.as_uuid());
            digest.text(integration.name.as_str());
            digest.id(integration.folder.as_uuid());
            digest.fields(&(&integration.acts_for, integration.quota, integration.is_being_removed));
        }
        let users = self.users.iter().map(|(id, service)| (id.as_uuid(), service));
        let groups = self.groups.iter().map(|(id, service)| (id.as_uuid(), service));
        let roles = self.roles.iter().map(|(id, service)| (id.as_uuid(), service));
        for (id, service) in users.chain(groups).chain(roles) {
            digest.tagged("resource of an integration", id);
            digest.id(service.as_uuid());
        }
        self.digest_sync(digest);
    }

    fn audit_details(before: &Policy, event: IntegrationEvent<'_>) -> AuditDetails {
        audit::details(before, event)
    }

    fn operation(before: &Policy, event: IntegrationEvent<'_>) -> Operation {
        audit::operation(before, event)
    }

    fn undo_advice(_: IntegrationEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "integration",
            text: "a change of an integration can't be undone: use `charter application`",
        })
    }
}

impl Policy {
    /// Returns all integrations, in the order of the ids of their services.
    pub fn integrations(&self) -> impl Iterator<Item = &Integration> {
        self.features.integrations.by_service.values()
    }

    /// Whether an integration may know a permission. It knows nothing of other integrations' permissions, of those that
    /// only the platform has, or of those for types that it can't have.
    #[doc(hidden)]
    pub fn is_permission_known_to(&self, integration: &Integration, permission: &PermissionView<'_>) -> bool {
        if permission.namespace == integration.name.as_str()
            || FOLDER_PERMISSIONS.contains(&permission.key.as_str())
        {
            return true;
        }
        let is_own_type = |name: &ObjectType| {
            name.as_str() == ANY_TYPE
                || self.object_type(name.as_str()).is_some_and(|known| *known.namespace == integration.name)
        };
        permission.object_types.iter().any(is_own_type)
            && self.integrations().all(|other| other.name.as_str() != permission.namespace)
    }

    /// Whether there is any integration.
    #[inline]
    pub fn has_integrations(&self) -> bool {
        !self.features.integrations.by_service.is_empty()
    }

    /// Returns the integration of a name.
    pub fn integration(&self, name: &str) -> Option<&Integration> {
        self.integrations().find(|integration| integration.name.as_str() == name)
    }

    /// Returns the integration whose service this user is.
    #[inline]
    pub fn integration_of_service(&self, service: UserId) -> Option<&Integration> {
        self.features.integrations.by_service.get(&service)
    }

    /// Returns the integration that a user belongs to. Its service is not one of its users.
    pub fn integration_of_user(&self, user: UserId) -> Option<&Integration> {
        self.integration_of_service(*self.features.integrations.users.get(&user)?)
    }

    /// Whether an account belongs to an integration whose removal has begun or ended. It only awaits its erasure.
    pub fn is_of_removed_integration(&self, user: UserId) -> bool {
        let service = self.features.integrations.users.get(&user);
        service
            .is_some_and(|service| self.integration_of_service(*service).is_none_or(|it| it.is_being_removed))
    }

    /// Returns the integration that a group belongs to: the integration created the group, or has its home in its
    /// folder, or the group is the built-in group of its users.
    pub fn integration_of_group(&self, group: GroupId) -> Option<&Integration> {
        if let Some(home) = self.home_of_group(group) {
            return self.integration_of_object(home);
        }
        let creator = self.features.integrations.groups.get(&group).copied();
        self.integration_of_service(creator.unwrap_or(group.service_of_all_users()))
    }

    /// Returns the integration that a user or group belongs to.
    pub fn integration_of_subject(&self, subject: Subject) -> Option<&Integration> {
        match subject {
            Subject::User(user) => self.integration_of_user(user),
            Subject::Group(group) => self.integration_of_group(group),
        }
    }

    /// Returns the integration that a role belongs to.
    pub fn integration_of_role(&self, role: RoleId) -> Option<&Integration> {
        if let Some(home) = self.home_of_role(role) {
            return self.integration_of_object(home);
        }
        self.integration_of_service(*self.features.integrations.roles.get(&role)?)
    }

    /// Returns the integration whose folder is this object, or contains it at any depth.
    pub fn integration_of_object(&self, object: ObjectId) -> Option<&Integration> {
        if !self.has_integrations() {
            return None;
        }
        let folders = &self.features.integrations.folders;
        let service =
            std::iter::once(object).chain(self.ancestors(object)).find_map(|id| folders.get(&id))?;
        self.integration_of_service(*service)
    }

    /// Returns the integration that a scope lies in.
    pub fn integration_of_scope(&self, scope: Scope) -> Option<&Integration> {
        match scope {
            Scope::Global => None,
            Scope::Object(object) => self.integration_of_object(object),
        }
    }

    /// Whether an object is the folder of an integration, or lies in it at any depth.
    pub fn lies_in(&self, integration: &Integration, object: ObjectId) -> bool {
        object == integration.folder || self.is_below(object, integration.folder)
    }

    /// Returns the users of an integration that were not erased, in the order of their ids.
    pub fn users_of_integration(&self, service: UserId) -> impl Iterator<Item = UserId> {
        belonging_to(&self.features.integrations.users, service)
    }

    /// Returns the groups that an integration created outside of homes, in the order of their ids.
    pub fn groups_of_integration(&self, service: UserId) -> impl Iterator<Item = GroupId> {
        belonging_to(&self.features.integrations.groups, service)
    }

    /// Returns the roles that an integration created outside of homes, in the order of their ids.
    pub fn roles_of_integration(&self, service: UserId) -> impl Iterator<Item = RoleId> {
        belonging_to(&self.features.integrations.roles, service)
    }

    /// Returns the integration that sent a command for a user. The command is named by its first event, and must be the
    /// one that is being applied: the policy remembers no earlier ones.
    pub fn integration_that_sent(&self, first_event: Offset) -> Option<&Integration> {
        let (offset, service) = self.features.integrations.last_act?;
        self.integration_of_service(service).filter(|_| offset == first_event)
    }
}

fn belonging_to<Id: Ord + Copy>(all: &OrdMap<Id, UserId>, service: UserId) -> impl Iterator<Item = Id> {
    all.iter().filter(move |(_, owner)| **owner == service).map(|(id, _)| *id)
}
