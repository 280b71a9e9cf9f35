//! Finds what the names in a goal stand for. A name that finds nothing gives an id that commands report as they report
//! a hidden thing.

use super::goal::{ContentName, CustomerMember, GrantGoal, Membership, ObjectName, RoleName, SubjectName};
use crate::IssueGrant;
use charter_events::{
    Content, GroupId, ObjectId, QualifiedSlug, RoleId, Scope, Slug, SlugInHome, Subject, Timestamp,
};
use charter_policy::{CUSTOMER_MEMBERS, Caller, ObjectView, Policy};

/// The names of one caller in one state.
#[derive(Clone, Copy)]
pub(super) struct Names<'a> {
    pub(super) policy: &'a Policy,
    pub(super) caller: &'a Caller,
    pub(super) now: Timestamp,
}

impl<'a> Names<'a> {
    /// Finds an object by the caller's name for it, whether or not they may see it. Its own id comes first.
    pub(super) fn find_object(self, name: &ObjectName) -> Option<ObjectView<'a>> {
        let found = self.policy.object_by_key(self.caller, name.object_type.as_str(), name.key.as_str())?;
        self.policy.object(found)
    }

    pub(super) fn object_id(self, name: &ObjectName) -> ObjectId {
        self.find_object(name).map_or(ObjectId::UNKNOWN, |object| object.id)
    }

    pub(super) fn scope(self, name: Option<&ObjectName>) -> Scope {
        name.map_or(Scope::Global, |name| Scope::Object(self.object_id(name)))
    }

    pub(super) fn group_id(self, name: &str) -> GroupId {
        let is_shown = |group: &GroupId| !self.policy.is_group_hidden(self.caller, *group, self.now);
        self.policy.group_by_name(self.caller, name).filter(is_shown).unwrap_or(GroupId::UNKNOWN)
    }

    /// Returns the id of the group that the caller would create with this slug. An integration can name others too.
    pub(super) fn own_group_id(self, slug: &Slug) -> GroupId {
        self.group_id(&self.own_slug(slug))
    }

    pub(super) fn role_id(self, name: &RoleName) -> RoleId {
        let slug = match name {
            RoleName::Id(role) => return *role,
            RoleName::Slug(slug) => slug,
        };
        let is_shown = |role: &RoleId| !self.policy.is_role_hidden(self.caller, *role, self.now);
        self.policy.role_by_name(self.caller, slug).filter(is_shown).unwrap_or(RoleId::UNKNOWN)
    }

    /// Returns the slug under which a group or role of the caller is stored; `None` if no slug can be that long.
    pub(super) fn stored_slug(self, name: &QualifiedSlug) -> Option<String> {
        self.policy.slug_to_store(self.caller, name).ok().map(|slug| self.own_slug(&slug))
    }

    pub(super) fn own_slug(self, slug: &Slug) -> String {
        match self.policy.integration_of_caller(self.caller) {
            Some(integration) if SlugInHome::parse(slug.as_str()).is_none() => {
                integration.stored_slug(slug.as_str())
            }
            _ => slug.to_string(),
        }
    }

    /// Returns the home of a customer. Any other container counts as missing. For the application itself, a customer
    /// that has lost its ceiling still counts, so that its members can be removed. The guards for users need the
    /// ceiling.
    pub(super) fn customer_id(self, name: &ObjectName) -> ObjectId {
        let home = self.object_id(name);
        let members = match self.caller {
            Caller::ActingFor { .. } => self.policy.members_of_customer(home),
            Caller::User { .. } | Caller::Module(_) | Caller::System => {
                self.policy.members_group_of_home(home)
            }
        };
        if members.is_some() { home } else { ObjectId::UNKNOWN }
    }

    pub(super) fn membership(self, member: &CustomerMember) -> Membership {
        let home = self.customer_id(&member.home);
        Membership { group: format!("{home}/{CUSTOMER_MEMBERS}"), user: member.user }
    }

    pub(super) fn subject(self, name: &SubjectName) -> Subject {
        match name {
            SubjectName::User(user) => Subject::User(*user),
            SubjectName::Group(name) => Subject::Group(self.group_id(name)),
        }
    }

    /// Returns the subject of a grant that is to be revoked. If the caller can't resolve a group's name, it is resolved
    /// as the system. A grant must stay revocable when the caller can't read its group, or when an integration may no
    /// longer name the group.
    pub(super) fn subject_to_revoke(self, name: &SubjectName) -> Subject {
        let SubjectName::Group(group) = name else { return self.subject(name) };
        let found =
            [self.caller, &Caller::System].into_iter().find_map(|it| self.policy.group_by_name(it, group));
        Subject::Group(found.unwrap_or(GroupId::UNKNOWN))
    }

    /// Returns the command that would issue a grant.
    pub(super) fn issue_of(self, goal: &GrantGoal) -> IssueGrant {
        let content = match &goal.content {
            ContentName::Role(role) => Content::Role(self.role_id(role)),
            ContentName::Keys(keys) => {
                let mut keys = keys.clone();
                keys.sort();
                keys.dedup();
                Content::Keys(keys)
            }
        };
        IssueGrant {
            subject: self.subject(&goal.subject),
            content,
            scope: self.scope(goal.scope.as_ref()),
            effect: goal.effect,
            not_before: goal.not_before,
            expires_at: goal.expires_at,
            affects: goal.reach.affects,
            child_types: goal.reach.child_types,
        }
    }
}
