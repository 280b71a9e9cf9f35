//! The question that a list filter answers, the filter, and why there may be none.

use crate::Caller;
use charter_events::{ObjectId, ObjectType, Offset, PermissionKey, Timestamp, UserId};
use std::collections::BTreeMap;

/// The most ids that the lists of a filter have together.
pub const FILTER_IDS_MAX: usize = 100_000;

/// Asks on which objects of a type a user has a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FilterQuery<'a> {
    /// The user. For one who is unknown or inactive, the filter selects nothing.
    pub user: UserId,
    /// The permission key.
    pub permission: &'a PermissionKey,
    /// The type of the objects.
    pub object_type: &'a str,
    /// A container. The filter then selects only what lies below it, at any depth.
    pub within: Option<ObjectId>,
}

/// Who gets a filter. That limits what it may name and select.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FilterReader<'a> {
    /// A reader from whom no object and no decision is hidden.
    Unrestricted,
    /// A caller, with the permissions of their token. The filter names only what they may see. About another user, it
    /// selects only objects on which they have `core.decision.read`.
    Caller(&'a Caller),
}

/// A condition on an object's id and folder that holds exactly where a user has a permission:
/// `all OR id IN allow OR ((folder IN parents OR (top AND folder IS NULL)) AND id NOT IN deny)`.
///
/// Each list is in the order in which its objects were created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListFilter<Id = ObjectId> {
    /// Whether no object is left out because the reader may not read decisions on it.
    pub complete: bool,
    /// Whether every object of the type is selected. The lists are then empty. Never set with
    /// [`FilterQuery::within`], or for an integration.
    pub all: bool,
    /// Whether the objects in no folder are selected, except those in `deny`.
    pub top: bool,
    /// The folders whose direct children are selected, except those in `deny`.
    pub parents: Vec<Id>,
    /// The objects that are selected although their folder is not in `parents`, and those that don't inherit.
    pub allow: Vec<Id>,
    /// The objects that are not selected although their folder is in `parents`.
    pub deny: Vec<Id>,
    /// The policy version that was evaluated.
    pub version: Offset,
    /// The time that it was evaluated for.
    pub at: Timestamp,
    /// The next time at which a grant to the user or a group of theirs begins or ends. Until then, their access changes
    /// only with a new version.
    pub valid_until: Option<Timestamp>,
}

impl<Id> ListFilter<Id> {
    /// Returns the filter that selects nothing.
    pub(super) const fn empty(version: Offset, at: Timestamp) -> Self {
        Self {
            complete: true,
            all: false,
            top: false,
            parents: Vec::new(),
            allow: Vec::new(),
            deny: Vec::new(),
            version,
            at,
            valid_until: None,
        }
    }

    /// Returns the same filter with each id converted.
    pub fn map_ids<Other>(self, convert: impl Fn(Id) -> Other) -> ListFilter<Other> {
        ListFilter {
            complete: self.complete,
            all: self.all,
            top: self.top,
            parents: self.parents.into_iter().map(&convert).collect(),
            allow: self.allow.into_iter().map(&convert).collect(),
            deny: self.deny.into_iter().map(&convert).collect(),
            version: self.version,
            at: self.at,
            valid_until: self.valid_until,
        }
    }
}

/// A filter for objects that may lie in an application's own containers.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ContainerFilter<Id = ObjectId> {
    /// The rest of the condition. Its `parents` are folders only.
    pub base: ListFilter<Id>,
    /// For each other container type, the containers whose direct children are selected, except those in `deny`. No
    /// list is empty.
    pub container_parents: BTreeMap<ObjectType, Vec<Id>>,
}

impl<Id> ContainerFilter<Id> {
    pub(super) const fn of(base: ListFilter<Id>) -> Self {
        Self { base, container_parents: BTreeMap::new() }
    }

    /// Returns the same filter with each id converted.
    pub fn map_ids<Other>(self, convert: impl Fn(Id) -> Other) -> ContainerFilter<Other> {
        let mut converted = ContainerFilter::of(self.base.map_ids(&convert));
        for (container_type, ids) in self.container_parents {
            converted.container_parents.insert(container_type, ids.into_iter().map(&convert).collect());
        }
        converted
    }
}

/// Why there is no filter. Show no rows then.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FilterError {
    /// The key is not in the catalog.
    #[error("the catalog has no permission `{0}`")]
    UnknownPermission(PermissionKey),
    /// The type is not in the catalog.
    #[error("the catalog has no such object type")]
    UnknownObjectType,
    /// [`FilterQuery::within`] is no container, or does not exist.
    #[error("`within` must be a folder")]
    NotAFolder,
    /// The filter would have more than [`FILTER_IDS_MAX`] ids. It is never cut.
    #[error("the filter would have more than {FILTER_IDS_MAX} ids")]
    TooLarge,
    /// The current state is not known for certain, or the answer depends on containers that a [`ListFilter`] can't
    /// name.
    #[error("access can't be checked: {0}")]
    Unavailable(String),
}

impl FilterError {
    /// Returns the error code used in the API.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::UnknownPermission(_) => "unknown_permission",
            Self::UnknownObjectType => "unknown_object_type",
            Self::NotAFolder => "not_a_folder",
            Self::TooLarge => "filter_too_large",
            Self::Unavailable(_) => "unavailable",
        }
    }
}
