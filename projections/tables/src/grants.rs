//! The columns that two projections share for a grant.

use crate::{
    column_values::{self, missing},
    projection::ApplyError,
    rows::{
        Column,
        Kind::{Int, Text, Uuid},
        Value,
    },
};
use charter_events::{
    Content, Effect, GrantId, GrantIssued, PermissionKey, Reach, RoleId, Scope, Subject, Timestamp,
};
use charter_policy::{ContentView, Policy};
use std::collections::BTreeSet;

/// A grant, from an event or from the state before it.
#[derive(Debug, Clone)]
pub(crate) struct GrantDetails {
    pub(crate) id: GrantId,
    pub(crate) subject: Subject,
    pub(crate) scope: Scope,
    pub(crate) effect: Effect,
    pub(crate) content: GrantContent,
    pub(crate) not_before: Option<Timestamp>,
    pub(crate) expires_at: Option<Timestamp>,
    pub(crate) reach: Reach,
}

/// The permissions that a grant allows or denies.
#[derive(Debug, Clone)]
pub(crate) enum GrantContent {
    Role(RoleId),
    Keys(BTreeSet<PermissionKey>),
}

impl GrantDetails {
    pub(crate) fn issued(e: &GrantIssued) -> Self {
        Self {
            id: e.grant,
            subject: e.subject,
            scope: e.scope,
            effect: e.effect,
            content: match &e.content {
                Content::Role(role) => GrantContent::Role(*role),
                Content::Keys(keys) => GrantContent::Keys(keys.iter().cloned().collect()),
            },
            not_before: e.not_before,
            expires_at: e.expires_at,
            reach: Reach { affects: e.affects, child_types: e.child_types },
        }
    }

    /// Reads an existing grant from the state.
    pub(crate) fn existing(before: &Policy, id: GrantId) -> Result<Self, ApplyError> {
        let view = before.grant(id).ok_or_else(|| missing("grant", id))?;
        Ok(Self {
            id,
            subject: view.subject,
            scope: view.scope,
            effect: view.effect,
            content: match view.content {
                ContentView::Role(role) => GrantContent::Role(role),
                ContentView::Keys(keys) => GrantContent::Keys(keys.into_iter().cloned().collect()),
            },
            not_before: view.not_before,
            expires_at: view.expires_at,
            reach: view.reach,
        })
    }

    /// Removes these keys from the grant.
    pub(crate) fn without_keys(mut self, removed: &[PermissionKey]) -> Self {
        if let GrantContent::Keys(keys) = &mut self.content {
            keys.retain(|key| !removed.contains(key));
        }
        self
    }

    /// Returns the values of [`EFFECT`], [`NOT_BEFORE`], [`EXPIRES_AT`], [`AFFECTS`] and [`CHILD_TYPES`].
    pub(crate) fn values(&self) -> [Value; 5] {
        [
            Value::text(self.effect.as_str()),
            Value::maybe(self.not_before, column_values::timestamp),
            Value::maybe(self.expires_at, column_values::timestamp),
            Value::text(self.reach.affects.as_str()),
            Value::text(self.reach.child_types.as_str()),
        ]
    }
}

pub(crate) const EFFECT: Column = Column::new("effect", Text, "`allow` or `deny`.");
pub(crate) const NOT_BEFORE: Column =
    Column::maybe("not_before", Int, "The start of the grant; null if it starts at once.");
pub(crate) const EXPIRES_AT: Column =
    Column::sparse("expires_at", Int, "The end of the grant; null if it never expires.");
pub(crate) const AFFECTS: Column = Column::new(
    "affects",
    Text,
    "The levels below a folder that the grant applies to: `all`, `self_only`, `children_only`, \
     `self_and_direct_children` or `direct_children_only`.",
);
pub(crate) const CHILD_TYPES: Column = Column::new(
    "child_types",
    Text,
    "The kinds of objects below a folder that the grant applies to: `all`, `objects` or `containers`.",
);

/// The column of a scope.
pub(crate) const SCOPE_ID: Column = Column::new(
    "scope_id",
    Uuid,
    "The id of the object that the grant is on; 00000000-0000-0000-0000-000000000000 for the platform.",
);
/// The column of the granted role.
pub(crate) const ROLE_ID: Column =
    Column::sparse("role_id", Uuid, "The id of the granted role; null for permission keys.");
/// The column of a subject's kind.
pub(crate) const SUBJECT_KIND: Column = Column::new("subject_kind", Text, "`user` or `group`.");
/// The column of a subject's id.
pub(crate) const SUBJECT_ID: Column = Column::new("subject_id", Uuid, "The id of the user or group.");
