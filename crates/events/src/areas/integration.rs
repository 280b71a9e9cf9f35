//! Integrations: applications that run elsewhere, each with one service, one folder and one namespace. The id of its
//! service identifies an integration, because its name can be used again.

use crate::{GroupId, Namespace, ObjectId, PermissionKey, RoleId, UserId, registry::payload};
use serde::{Deserialize, Serialize};

payload! {
    /// A number for each kind of thing that an integration creates: its quota, or how many there are.
    #[derive(Copy, Default)]
    IntegrationCounts {
        /// Its users.
        users: u64,
        /// Its groups.
        groups: u64,
        /// Its roles.
        roles: u64,
        /// The objects and folders below its folder.
        objects: u64,
        /// The grants on its folder and below it.
        grants: u64,
    }
}

/// What can belong to an integration besides the objects in its folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", content = "id", rename_all = "snake_case")]
pub enum IntegrationResource {
    /// A user.
    User(UserId),
    /// A group.
    Group(GroupId),
    /// A role.
    Role(RoleId),
}

payload! {
    /// An integration was created. Earlier events of the same command create what it needs.
    IntegrationCreated {
        /// Its service.
        integration: UserId,
        /// Its name, which is also that of its namespace.
        name: Namespace,
        /// The folder that it is confined to.
        folder: ObjectId,
        /// The groups whose members it may act for besides its own users, sorted.
        acts_for: Vec<GroupId>,
        /// How much it may create.
        quota: IntegrationCounts,
    }
}

payload! {
    /// The settings of an integration changed.
    IntegrationChanged {
        /// Its service.
        integration: UserId,
        /// The groups whose members it may act for now, sorted.
        acts_for: Vec<GroupId>,
        /// How much it may create now.
        quota: IntegrationCounts,
    }
}

payload! {
    /// A user, group or role belongs to an integration. A later event of the same command creates it.
    IntegrationResourceAdded {
        /// The integration's service.
        integration: UserId,
        /// What belongs to it.
        resource: IntegrationResource,
    }
}

payload! {
    /// An integration sent this command for the user who is its actor. This is the first event of the command.
    IntegrationActed {
        /// The integration's service.
        integration: UserId,
    }
}

payload! {
    /// An integration guarded this command by a check of its own, which the actor passed. The other events of the
    /// command were decided with the integration's permissions. This event follows `integration.acted`.
    IntegrationChecked {
        /// The integration's service.
        integration: UserId,
        /// The permission that the actor had.
        permission: PermissionKey,
        /// The object on which the actor had the permission.
        object: ObjectId,
    }
}

payload! {
    /// The removal of an integration began. It can do nothing any more, and later commands delete what it has.
    IntegrationRemovalStarted {
        /// Its service.
        integration: UserId,
    }
}

payload! {
    /// An integration was removed.
    IntegrationRemoved {
        /// Its service.
        integration: UserId,
    }
}
