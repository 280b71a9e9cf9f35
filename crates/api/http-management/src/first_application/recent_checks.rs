//! Describes the checks that a server remembers of an application. The cause of a no is that of the check's time.

use charter_api_types as dto;
use charter_events::{Effect, PermissionKey, Scope, Subject, Timestamp, UserId};
use charter_http_core::{
    last_calls::{Answer, Cause, Check, Outcome},
    request_context::AuthenticatedRequest,
    views::{self, UserNames, can_see_grant, role_ref, scope_ref},
};
use charter_policy::{ContentView, GrantView};
use std::collections::BTreeSet;

/// The most roles that are named for one check.
const ROLES_MAX: usize = 5;

/// A check that an application has sent, and what became of it.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub(super) struct RecentCheck {
    /// When it arrived.
    #[schema(value_type = String, format = DateTime)]
    at: Timestamp,
    /// The permission.
    #[schema(value_type = String)]
    permission: PermissionKey,
    /// Whom it was about, if the name belongs to an account.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user: Option<dto::UserRef>,
    /// The name that the application sent, if it belongs to no account or the check got an error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user_as_sent: Option<String>,
    /// The object, or the parent of an unregistered object. Absent if the check got an error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    scope: Option<dto::ScopeRef>,
    /// The object that the application sent, if it is not registered or the check got an error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    object_as_sent: Option<String>,
    /// What became of the check.
    result: RecentCheckResult,
}

/// A yes, an error, or the cause of a no.
#[derive(serde::Serialize, utoipa::ToSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum RecentCheckResult {
    /// The answer was yes.
    Allowed,
    /// No account had that name.
    UnknownUser,
    /// The application did not serve the user. It was not told that the account exists.
    NotServed,
    /// The account was not active.
    Inactive,
    /// A deny decided.
    Denied {
        /// The deny. Absent if it has ended since, or if the caller may not see it.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(nullable = false)]
        deny: Option<Box<dto::Grant>>,
    },
    /// The object belongs to a customer of which the user was no member.
    OutsideCustomer {
        /// The customer's container.
        customer: dto::ScopeRef,
    },
    /// Another ceiling capped the permission.
    Ceiling,
    /// No grant gave the user the permission.
    NotSet {
        /// Up to five roles that the user has there today, and that lack the permission.
        other_roles: Vec<dto::RoleRef>,
    },
    /// The check was refused.
    Error {
        /// The error code.
        code: String,
        /// What was wrong, for people.
        detail: String,
    },
}

/// Returns the account that a check was about, even if the application does not know it.
pub(super) fn user_of(check: &Check) -> Option<UserId> {
    let answer = check.answer()?;
    match answer.cause {
        Some(
            Cause::NotServed(user)
            | Cause::Inactive(user)
            | Cause::OutsideCustomer { user, .. }
            | Cause::Ceiling(user),
        ) => Some(user),
        _ => answer.user,
    }
}

impl RecentCheck {
    pub(super) fn of(request: &AuthenticatedRequest, check: &Check, names: &UserNames) -> Self {
        let at = check.at;
        let permission = check.permission.clone();
        match &check.outcome {
            Outcome::Answered(answer) => Self {
                at,
                user: user_of(check).map(|user| names.user(user)),
                user_as_sent: match &answer.cause {
                    Some(Cause::UnknownUser(name)) => Some(name.clone()),
                    _ => None,
                },
                scope: Some(scope_ref(request, answer.scope)),
                object_as_sent: answer.unregistered.clone(),
                result: result_of(request, &permission, answer, names),
                permission,
            },
            Outcome::Refused(refused) => Self {
                at,
                permission,
                user: None,
                user_as_sent: refused.user.clone(),
                scope: None,
                object_as_sent: refused.object.clone(),
                result: RecentCheckResult::Error {
                    code: refused.code.to_owned(),
                    detail: refused.detail.clone(),
                },
            },
        }
    }
}

fn result_of(
    request: &AuthenticatedRequest,
    permission: &PermissionKey,
    answer: &Answer,
    names: &UserNames,
) -> RecentCheckResult {
    match &answer.cause {
        None => RecentCheckResult::Allowed,
        Some(Cause::UnknownUser(_)) => RecentCheckResult::UnknownUser,
        Some(Cause::NotServed(_)) => RecentCheckResult::NotServed,
        Some(Cause::Inactive(_)) => RecentCheckResult::Inactive,
        Some(Cause::Denied(id)) => {
            let deny = request.policy.grant(*id).filter(|deny| can_see_grant(request, deny));
            RecentCheckResult::Denied { deny: deny.map(|deny| Box::new(views::grant(request, &deny, names))) }
        }
        Some(Cause::OutsideCustomer { customer, .. }) => {
            RecentCheckResult::OutsideCustomer { customer: scope_ref(request, Scope::Object(*customer)) }
        }
        Some(Cause::Ceiling(_)) => RecentCheckResult::Ceiling,
        Some(Cause::NotSet) => {
            let roles = answer.user.map(|user| other_roles(request, user, permission, answer.scope));
            RecentCheckResult::NotSet { other_roles: roles.unwrap_or_default() }
        }
    }
}

fn other_roles(
    request: &AuthenticatedRequest,
    user: UserId,
    permission: &PermissionKey,
    scope: Scope,
) -> Vec<dto::RoleRef> {
    let is_known_allow = |grant: &GrantView<'_>| {
        grant.effect == Effect::Allow && grant.is_active(request.now) && can_see_grant(request, grant)
    };
    let role_of = |grant: GrantView<'_>| match grant.content {
        ContentView::Role(role) => Some(role),
        ContentView::Keys(_) => None,
    };
    let grants = request.policy.grants_reaching(Subject::User(user), None, scope);
    let ids: BTreeSet<_> = grants.into_iter().filter(is_known_allow).filter_map(role_of).collect();
    let roles = ids.into_iter().filter_map(|id| request.policy.role(id));
    let lacking = roles.filter(|role| !role.permissions.iter().any(|item| item.matches(permission)));
    lacking.take(ROLES_MAX).map(|role| role_ref(request, &role)).collect()
}
