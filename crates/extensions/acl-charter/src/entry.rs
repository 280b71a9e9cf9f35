//! A grant as an entry of a list, and its way from and to a permission of a file.

use crate::{
    api::{Identity, name_of},
    catalog::{Catalog, Content, Keys, Usage},
};
use charter_acl::{self as acl, Dialect, Error, Permission, Right};
use charter_api_types::{Grant, GrantCreate};
use charter_events::{Affects, ChildTypes, Effect, ObjectType, Reach, Timestamp};

/// The most keys that the server takes in one grant.
const GRANT_KEYS_MAX: usize = 100;

const AFFECTS: [(acl::Affects, Affects); 5] = [
    (acl::Affects::All, Affects::All),
    (acl::Affects::SelfOnly, Affects::SelfOnly),
    (acl::Affects::ChildrenOnly, Affects::ChildrenOnly),
    (acl::Affects::SelfAndDirectChildren, Affects::SelfAndDirectChildren),
    (acl::Affects::DirectChildrenOnly, Affects::DirectChildrenOnly),
];
const CHILD_TYPES: [(acl::ChildTypes, ChildTypes); 3] = [
    (acl::ChildTypes::All, ChildTypes::All),
    (acl::ChildTypes::Objects, ChildTypes::Objects),
    (acl::ChildTypes::Containers, ChildTypes::Containers),
];
const EFFECTS: [(acl::Effect, Effect); 2] =
    [(acl::Effect::Allow, Effect::Allow), (acl::Effect::Deny, Effect::Deny)];

fn to_charter<A: PartialEq, C: Copy + Default>(pairs: &[(A, C)], value: &A) -> C {
    pairs.iter().find(|pair| pair.0 == *value).map(|pair| pair.1).unwrap_or_default()
}

fn to_file<A: Copy + Default, C: PartialEq>(pairs: &[(A, C)], value: &C) -> A {
    pairs.iter().find(|pair| pair.1 == *value).map(|pair| pair.0).unwrap_or_default()
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Entry {
    /// `user:<id>` or `group:<id>`.
    pub(crate) subject: String,
    pub(crate) effect: Effect,
    pub(crate) reach: Reach,
    pub(crate) content: Content,
    /// Whether it ends, or has not begun. No file states such an entry.
    pub(crate) is_temporary: bool,
}

impl acl::Entry for Entry {
    fn has_same_identity(&self, other: &Self) -> bool {
        self.subject == other.subject
    }

    fn replaces(&self, existing: &Self) -> bool {
        self.subject == existing.subject
            && (self.effect, self.reach) == (existing.effect, existing.reach)
            && !existing.is_temporary
    }
}

/// Whether a list may hold this grant. The owner's grant and those of escalations have their own commands.
pub(crate) const fn is_listed(grant: &Grant) -> bool {
    !grant.owner_grant && !grant.escalation_grant
}

pub(crate) fn identity_of(grant: &Grant) -> Identity {
    let user = grant.subject.user.as_ref().map(|user| ("user", user.id.to_string(), name_of(user)));
    let group = grant.subject.group.as_ref().map(|group| ("group", group.id.to_string(), group.slug.clone()));
    let (kind, id, name) = user.or(group).unwrap_or_default();
    Identity { subject: format!("{kind}:{id}"), name: format!("{kind}:{name}") }
}

impl Entry {
    pub(crate) fn of(grant: &Grant) -> Self {
        let keys = || Content::Keys(grant.permissions.iter().flatten().cloned().collect());
        let is_waiting = !grant.active && grant.not_before.is_some_and(|begin| begin > grant.issued_at);
        Self {
            subject: identity_of(grant).subject,
            effect: grant.effect,
            reach: Reach { affects: grant.affects, child_types: grant.child_types },
            content: grant.role.as_ref().map_or_else(keys, |role| Content::Role(role.slug.clone())),
            is_temporary: grant.expires_at.is_some() || is_waiting,
        }
    }

    /// Returns the entries that a permission stands for on an object. With `only_names`, its rights do not count.
    pub(crate) fn declared(
        catalog: &Catalog<'_>,
        permission: &Permission,
        identity: &Identity,
        object_type: &ObjectType,
        dialect: Dialect,
        only_names: bool,
    ) -> Result<Vec<Self>, Error> {
        let invalid = |cause: String| Error::invalid(&permission.location, cause);
        let effect = to_charter(&EFFECTS, &permission.effect);
        let mut reach = Reach {
            affects: to_charter(&AFFECTS, &permission.affects),
            child_types: to_charter(&CHILD_TYPES, &permission.child_types),
        };
        if !catalog.is_container_type(object_type.as_str()) {
            if !reach.reaches(0, false) {
                return Err(invalid(format!(
                    "`{}` needs a folder, and this is a {object_type}",
                    permission.affects
                )));
            }
            reach = Reach::ALL;
        }
        let entry =
            |content| Self { subject: identity.subject.clone(), effect, reach, content, is_temporary: false };
        if only_names {
            return Ok(vec![entry(Content::Keys(Keys::new()))]);
        }
        let usage = Usage { object_type, reach, effect, dialect };
        let meaning = catalog.meaning(&permission.rights, usage).map_err(invalid)?;
        let keys: Vec<_> = meaning.keys.into_iter().collect();
        let keys = keys.chunks(GRANT_KEYS_MAX).map(|keys| Content::Keys(keys.iter().cloned().collect()));
        let entries: Vec<_> = meaning.roles.into_iter().map(Content::Role).chain(keys).map(entry).collect();
        if entries.is_empty() {
            let cause = format!(
                "these rights stand for no permission on this {object_type}: `--mapping` can give them one"
            );
            return Err(invalid(cause));
        }
        Ok(entries)
    }

    /// Returns the permission that stands for this entry.
    pub(crate) fn to_permission(
        &self,
        catalog: &Catalog<'_>,
        name: String,
        object_type: &ObjectType,
        dialect: Dialect,
    ) -> Permission {
        let usage = Usage { object_type, reach: self.reach, effect: self.effect, dialect };
        Permission {
            identity: name,
            rights: match &self.content {
                Content::Role(slug) => vec![Right::Role(slug.clone())],
                Content::Keys(keys) => catalog.rights_for(keys, usage),
            },
            effect: to_file(&EFFECTS, &self.effect),
            affects: to_file(&AFFECTS, &self.reach.affects),
            child_types: to_file(&CHILD_TYPES, &self.reach.child_types),
            ..Permission::default()
        }
    }

    /// Reverses [`Self::to_request`]. It is `None` for a grant with an end, or without exactly one kind of content.
    pub(crate) fn of_request(request: &GrantCreate) -> Option<Self> {
        let content = match (&request.role, &request.permissions, request.expires_at) {
            (Some(slug), None, None) => Content::Role(slug.clone()),
            (None, Some(keys), None) => Content::Keys(keys.iter().cloned().collect()),
            _ => return None,
        };
        let reach = Reach { affects: request.affects?, child_types: request.child_types? };
        Some(Self {
            subject: request.subject.clone(),
            effect: request.effect?,
            reach,
            content,
            is_temporary: false,
        })
    }

    pub(crate) fn to_request(&self, scope: String, not_before: Option<Timestamp>) -> GrantCreate {
        let (role, permissions) = match &self.content {
            Content::Role(slug) => (Some(slug.clone()), None),
            Content::Keys(keys) => (None, Some(keys.iter().cloned().collect())),
        };
        GrantCreate {
            subject: self.subject.clone(),
            role,
            permissions,
            scope,
            effect: Some(self.effect),
            not_before,
            expires_at: None,
            affects: Some(self.reach.affects),
            child_types: Some(self.reach.child_types),
        }
    }
}
