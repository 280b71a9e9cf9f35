//! Groups: flat sets of users that grants can be issued to.

use crate::{
    SlugInHome,
    ids::{GroupId, ObjectId, UserId},
    names::{DisplayName, ExternalId, Slug},
    registry::payload,
};
use serde::{Deserialize, Serialize};

payload! {
    /// A group was created.
    GroupCreated {
        /// The id.
        group: GroupId,
        /// The name for lookups, which is unique in the installation.
        slug: Slug,
        /// The display name.
        name: DisplayName,
        /// The home that the group belongs to, for good. Absent: none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        home: Option<ObjectId>,
        /// The service of the integration that the group belongs to, for good. Absent: none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        integration: Option<UserId>,
    }
}

impl GroupCreated {
    /// Returns the event for a group that belongs to the home in its slug, if any, and to no integration.
    pub fn new(group: GroupId, slug: Slug, name: DisplayName) -> Self {
        let home = SlugInHome::parse(slug.as_str()).map(|slug| slug.home);
        Self { group, slug, name, home, integration: None }
    }
}

payload! {
    /// A group got another display name.
    GroupRenamed {
        /// The group.
        group: GroupId,
        /// The new display name.
        name: DisplayName,
    }
}

payload! {
    /// A group's external id changed, or was removed.
    GroupExternalIdChanged {
        /// The group.
        group: GroupId,
        /// The new external id. Absent: none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        external_id: Option<ExternalId>,
    }
}

payload! {
    /// A user joined a group.
    GroupMemberAdded {
        /// The group.
        group: GroupId,
        /// The user who joined.
        user: UserId,
    }
}

payload! {
    /// A user left a group: they were removed or left, or the group or the account was deleted.
    GroupMemberRemoved {
        /// The group.
        group: GroupId,
        /// The user who left.
        user: UserId,
    }
}

payload! {
    /// A group was deleted. Separate events of the same command end its memberships and grants.
    GroupDeleted {
        /// The group.
        group: GroupId,
    }
}

payload! {
    /// A group got another slug. The former one is free again.
    GroupSlugChanged {
        /// The group.
        group: GroupId,
        /// The new unique name for lookups.
        slug: Slug,
    }
}

/// Who the members of a built-in group are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum BuiltInGroupKind {
    /// All active people who belong to no integration.
    AllPeople,
    /// All active people who belong to the group's integration.
    IntegrationUsers,
}

payload! {
    /// A built-in group is used for the first time, by a later event of the same command. Its `kind` says who its
    /// members are, now and later. No event adds or removes a member.
    GroupBuiltInCreated {
        /// The id.
        group: GroupId,
        /// The display name.
        name: DisplayName,
        /// Who its members are.
        kind: BuiltInGroupKind,
        /// The service of the integration that the group belongs to. Absent: none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        integration: Option<UserId>,
    }
}

impl GroupBuiltInCreated {
    /// Returns the event for [`GroupId::ALL_PEOPLE`], or for [`GroupId::all_users_of`] an integration.
    pub fn new(group: GroupId, name: DisplayName) -> Self {
        let integration = (group != GroupId::ALL_PEOPLE).then(|| group.service_of_all_users());
        let kind = integration.map_or(BuiltInGroupKind::AllPeople, |_| BuiltInGroupKind::IntegrationUsers);
        Self { group, name, kind, integration }
    }
}
