//! Grants: the assignment of access to a subject.

use crate::{
    access::{Affects, ChildTypes, Content, Effect, Scope, Subject},
    ids::{GrantId, GroupId, ObjectId, RoleId, UserId},
    key::PermissionKey,
    names::Namespace,
    registry::{is_default, payload},
    time::Timestamp,
};
use serde::{Deserialize, Serialize};

payload! {
    /// A grant was issued. It never changes afterwards, except that it loses keys that leave the catalog.
    GrantIssued {
        /// The id.
        grant: GrantId,
        /// The user or group that the grant is for.
        subject: Subject,
        /// The permissions or the role.
        content: Content,
        /// The scope: the platform or an object.
        scope: Scope,
        /// Whether it allows or denies.
        effect: Effect,
        /// The grant is active from this time on. Absent: at once.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        not_before: Option<Timestamp>,
        /// The grant is active until just before this time. Absent: no end.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expires_at: Option<Timestamp>,
        /// Which levels below a folder the grant applies to.
        #[serde(default, skip_serializing_if = "is_default")]
        affects: Affects,
        /// Whether the grant applies to folders, other objects, or both, below a folder.
        #[serde(default, skip_serializing_if = "is_default")]
        child_types: ChildTypes,
    }
}

payload! {
    /// A user revoked a grant.
    GrantRevoked {
        /// The grant.
        grant: GrantId,
    }
}

/// What ended a grant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", content = "id", rename_all = "snake_case")]
pub enum EndedBy {
    /// Its role was deleted.
    Role(RoleId),
    /// The group it was given to was deleted.
    Group(GroupId),
    /// The object it was on was deleted.
    Object(ObjectId),
    /// The user it was given to was erased.
    User(UserId),
    /// The object it was on was transferred: the old owner's grant, or a deny on the new owner.
    Transfer(ObjectId),
    /// The last of its keys left the catalog with this namespace's document or module.
    Namespace(Namespace),
}

payload! {
    /// A grant ended because something it depended on was removed.
    GrantEnded {
        /// The grant.
        grant: GrantId,
        /// What was removed.
        by: EndedBy,
    }
}

payload! {
    /// A grant has expired. This is only a record: the grant had no effect since its end.
    GrantExpired {
        /// The grant.
        grant: GrantId,
    }
}

payload! {
    /// Keys were removed from the catalog, and so from a grant that lists keys. The grant still has other keys.
    GrantKeysRemoved {
        /// The grant.
        grant: GrantId,
        /// The keys that the grant lost, sorted.
        keys: Vec<PermissionKey>,
    }
}
