//! Integrations: applications that run elsewhere, each with one service, one folder and one namespace. The id of its
//! service identifies an integration, because its name can be used again.

use crate::{
    Affects, ChildTypes, Content, GroupId, Namespace, ObjectId, PermissionKey, RoleId, Timestamp, UserId,
    registry::payload,
};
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

payload! {
    /// `charter application sync --follow` has completed its first pass. The maximum age applies from now on.
    IntegrationSyncStarted {
        /// The integration's service.
        integration: UserId,
    }
}

payload! {
    /// An administrator has set how long a change of an integration's tables may take to reach Charter.
    IntegrationMaxAgeChanged {
        /// The integration's service.
        integration: UserId,
        /// The maximum age. Absent: the integration's data never counts as stale.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        seconds: Option<u32>,
    }
}

/// A user or a customer for which an integration's tables have a row, or had a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum IntegrationRow {
    /// A user.
    User(UserId),
    /// The home of a customer.
    Customer(ObjectId),
}

/// The subject of a withheld grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Grantee {
    /// One user.
    User(UserId),
    /// Every member of a group.
    Group(GroupId),
}

/// Access that an integration's tables don't state, and that a reused id must not inherit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum WithheldAccess {
    /// A membership of a group.
    Membership {
        /// The group.
        group: GroupId,
        /// The member.
        user: UserId,
    },
    /// A grant that allows.
    Grant {
        /// The user or group that the grant was for.
        grantee: Grantee,
        /// The permissions or the role.
        content: Content,
        /// The object that the grant was on.
        object: ObjectId,
        /// The start of the grant, or null.
        not_before: Option<Timestamp>,
        /// The end of the grant, or null.
        expires_at: Option<Timestamp>,
        /// Which levels below a container the grant applied to.
        affects: Affects,
        /// Which kinds of objects below a container the grant applied to.
        child_types: ChildTypes,
    },
    /// The ownership of an object.
    Ownership {
        /// The object.
        object: ObjectId,
        /// Its owner.
        user: UserId,
    },
    /// The whole account, which stays suspended. Its user is in a group that both allows and restricts.
    Account,
}

payload! {
    /// An integration's tables lack a user or a customer. Other events end the access, and the deletion follows after
    /// 30 days.
    IntegrationRowVanished {
        /// The integration's service.
        integration: UserId,
        /// The user or the customer.
        row: IntegrationRow,
    }
}

payload! {
    /// Access of a vanished user or customer is kept for a confirmation. Another event ends that access.
    IntegrationAccessWithheld {
        /// The integration's service.
        integration: UserId,
        /// The user or the customer.
        row: IntegrationRow,
        /// The access.
        access: WithheldAccess,
    }
}

payload! {
    /// An integration's tables have the id of a vanished user or customer again.
    IntegrationRowReturned {
        /// The integration's service.
        integration: UserId,
        /// The user or the customer.
        row: IntegrationRow,
    }
}

payload! {
    /// An operator has confirmed that a returned id means the same user or customer as before. Later events of the same
    /// command give the access back.
    IntegrationRowConfirmed {
        /// The integration's service.
        integration: UserId,
        /// The user or the customer.
        row: IntegrationRow,
        /// How many events `integration.access_withheld` of this row are settled, beginning with the oldest.
        settled: u32,
    }
}
