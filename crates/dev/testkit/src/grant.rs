//! A short notation for grants: subject, content, scope, duration and reach.

use crate::{clock::at, ids};
use charter_events::{Affects, ChildTypes, Content, Effect, GrantIssued, Scope, Subject, Timestamp};
use charter_workloads::values::sorted;

/// A grant to issue. It starts as a global allow without content: call `role` or `keys`.
#[derive(Debug, Clone)]
pub struct GrantSpec {
    subject: Subject,
    content: Content,
    scope: Scope,
    effect: Effect,
    not_before: Option<Timestamp>,
    expires_at: Option<Timestamp>,
    affects: Affects,
    child_types: ChildTypes,
}

/// Starts a grant to a user.
pub fn to_user(name: &str) -> GrantSpec {
    GrantSpec::to(Subject::User(ids::user(name)))
}

/// Starts a grant to a group.
pub fn to_group(slug: &str) -> GrantSpec {
    GrantSpec::to(Subject::Group(ids::group(slug)))
}

impl GrantSpec {
    /// Starts a grant to a subject.
    pub const fn to(subject: Subject) -> Self {
        Self {
            subject,
            content: Content::Keys(Vec::new()),
            scope: Scope::Global,
            effect: Effect::Allow,
            not_before: None,
            expires_at: None,
            affects: Affects::All,
            child_types: ChildTypes::All,
        }
    }

    /// Sets the content to a role.
    #[must_use]
    pub fn role(mut self, slug: &str) -> Self {
        self.content = Content::Role(ids::role(slug));
        self
    }

    /// Sets the content to permission keys.
    #[must_use]
    pub fn keys(mut self, keys: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.content = Content::Keys(sorted(keys));
        self
    }

    /// Sets the scope to one object. The default is global.
    #[must_use]
    pub fn on(mut self, object_type: &str, name: &str) -> Self {
        self.scope = Scope::Object(ids::object(object_type, name));
        self
    }

    /// Makes the grant a deny.
    #[must_use]
    pub const fn deny(mut self) -> Self {
        self.effect = Effect::Deny;
        self
    }

    /// Sets the time from which the grant is active.
    #[must_use]
    pub fn from(mut self, time: &str) -> Self {
        self.not_before = Some(at(time));
        self
    }

    /// Sets the time at which the grant expires.
    #[must_use]
    pub fn until(mut self, time: &str) -> Self {
        self.expires_at = Some(at(time));
        self
    }

    /// Sets the levels below the scope that the grant applies to.
    #[must_use]
    pub const fn affects(mut self, affects: Affects) -> Self {
        self.affects = affects;
        self
    }

    /// Sets the kinds of objects below the scope that the grant applies to.
    #[must_use]
    pub const fn child_types(mut self, child_types: ChildTypes) -> Self {
        self.child_types = child_types;
        self
    }

    /// Returns the event that issues the grant under this name.
    pub fn issued(self, name: &str) -> GrantIssued {
        GrantIssued {
            grant: ids::grant(name),
            subject: self.subject,
            content: self.content,
            scope: self.scope,
            effect: self.effect,
            not_before: self.not_before,
            expires_at: self.expires_at,
            affects: self.affects,
            child_types: self.child_types,
        }
    }
}
