//! The groups and grants that an account gets in one command: those of a colleague, and further groups.

use crate::views;
use charter_commands::{AddMember, Command, IssueGrant};
use charter_events::{Content, CorePermission, GroupId, Scope, Subject, UserId};
use charter_http_core::{
    codes::{self, Code},
    problem::Problem,
    request_context::AuthenticatedRequest,
};
use charter_policy::{ContentView, GrantView};
use std::collections::BTreeSet;

const GROUPS_MAX: usize = 100;
const LEFT_OUT_MAX: usize = 1_000;

/// The members of a request that say what a new account gets.
#[derive(Clone, Copy)]
pub(crate) struct FirstAccess<'a> {
    pub(crate) groups: &'a [String],
    pub(crate) same_access_as: Option<&'a str>,
    pub(crate) leave_out: &'a [uuid::Uuid],
}

/// Groups and grants for a user who may have no id yet.
#[derive(Default)]
pub(crate) struct Access {
    pub(crate) groups: Vec<GroupId>,
    pub(super) grants: Vec<IssueGrant>,
}

impl Access {
    /// A copy without the denies that the caller can't read would give more than the colleague has. So it is refused.
    pub(crate) fn of_colleague(
        request: &AuthenticatedRequest,
        name: &str,
        field: &str,
        leave_out: &[uuid::Uuid],
    ) -> Result<Self, Problem> {
        for key in [CorePermission::UserRead, CorePermission::GroupRead] {
            request.require(key, Scope::Global)?;
        }
        let policy = &request.policy;
        let user = request.find_user(name).ok_or_else(|| Problem::no_such("user", name).with_field(field))?;
        let is_copied = |grant: &GrantView<'_>| {
            !grant.is_owner_grant
                && !grant.has_ended(request.now)
                && !policy.is_escalation_grant(grant.id)
                && policy.access_request_of_grant(grant.id).is_none()
        };
        let grants: Vec<_> = policy.grants_of(Subject::User(user)).filter(is_copied).collect();
        if !grants.iter().all(|grant| views::can_see_grant(request, grant)) {
            return Err(Problem::forbidden(CorePermission::GrantRead.as_str())
                .with_purpose("to copy the grants of this user"));
        }
        let groups: Vec<GroupId> = policy.joined_groups_of(user).collect();
        let copied_groups = groups.iter().map(|group| group.as_uuid());
        let copied: BTreeSet<_> =
            copied_groups.chain(grants.iter().map(|grant| grant.id.as_uuid())).collect();
        // A mistyped id must not copy what the caller meant to leave out.
        if let Some(id) = leave_out.iter().find(|id| !copied.contains(id)) {
            let detail = format!("`{id}` is no group or grant that would be copied");
            return Err(Problem::invalid_member(codes::INVALID_VALUE, "leave_out", detail));
        }
        let left_out: BTreeSet<_> = leave_out.iter().collect();
        let grants = grants.iter().filter(|grant| !left_out.contains(&grant.id.as_uuid()));
        Ok(Self {
            groups: groups.into_iter().filter(|group| !left_out.contains(&group.as_uuid())).collect(),
            grants: grants.map(|grant| copy_of(grant, UserId::UNKNOWN)).collect(),
        })
    }

    /// Returns the access that a new account is to get with its creation.
    pub(crate) fn of_new_account(
        request: &AuthenticatedRequest,
        wanted: FirstAccess<'_>,
    ) -> Result<Self, Problem> {
        let FirstAccess { groups, same_access_as, leave_out } = wanted;
        for (member, count, limit) in
            [("groups", groups.len(), GROUPS_MAX), ("leave_out", leave_out.len(), LEFT_OUT_MAX)]
        {
            if count > limit {
                let detail = format!("must have at most {limit} items");
                return Err(Problem::invalid_member(Code::LimitExceeded, member, detail));
            }
        }
        let mut access = match same_access_as {
            Some(name) => Self::of_colleague(request, name, "same_access_as", leave_out)?,
            None if leave_out.is_empty() => Self::default(),
            None => {
                return Err(Problem::invalid_member(
                    codes::INVALID_VALUE,
                    "leave_out",
                    "needs `same_access_as`",
                ));
            }
        };
        for name in groups {
            request.require(CorePermission::GroupManage, Scope::Global)?;
            let missing = || Problem::no_such("group", name).with_field("groups");
            access.groups.push(request.resolve_group(name).ok_or_else(missing)?);
        }
        Ok(access)
    }

    pub(crate) fn commands_for(self, user: UserId) -> Vec<Command> {
        let members = self.groups.into_iter().map(|group| AddMember { group, user }.into());
        let subject = Subject::User(user);
        members.chain(self.grants.into_iter().map(|grant| IssueGrant { subject, ..grant }.into())).collect()
    }
}

pub(super) fn copy_of(grant: &GrantView<'_>, user: UserId) -> IssueGrant {
    IssueGrant {
        subject: Subject::User(user),
        content: match &grant.content {
            ContentView::Role(role) => Content::Role(*role),
            ContentView::Keys(keys) => Content::Keys(keys.iter().copied().cloned().collect()),
        },
        scope: grant.scope,
        effect: grant.effect,
        not_before: grant.not_before,
        expires_at: grant.expires_at,
        affects: grant.reach.affects,
        child_types: grant.reach.child_types,
    }
}
