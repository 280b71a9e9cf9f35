//! Groups: flat sets of users that grants can be issued to.

use crate::{
    ids::{GroupId, UserId},
    names::{DisplayName, ExternalId, Slug},
    registry::payload,
};

payload! {
    /// A group was created.
    GroupCreated {
        /// The id.
        group: GroupId,
        /// The unique name for lookups.
        slug: Slug,
        /// The display name.
        name: DisplayName,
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

payload! {
    /// A built-in group is used for the first time, by a later event of the same command. Its members are all active
    /// people of the installation, or all active users of one integration: now and later, without an event for any.
    GroupBuiltInCreated {
        /// The id.
        group: GroupId,
        /// The display name.
        name: DisplayName,
    }
}
