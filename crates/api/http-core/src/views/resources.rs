//! Users, groups, roles and grants in responses, as far as the caller may see them.

use super::{folders::Folders, objects::object_ref, user_names::UserNames};
use crate::request_context::AuthenticatedRequest;
use charter_api_types as dto;
use charter_events::{CorePermission, Effect, GrantId, Scope, Subject, UserId};
use charter_policy::{ContentView, GrantView, GroupView, PermissionView, RoleView, UserStatus, UserView};

/// Returns a reference to a user that the caller changed. It has no names if the caller may not read users.
pub async fn user_ref(request: &AuthenticatedRequest, user: UserId) -> dto::UserRef {
    if request.has_core_permission_now(CorePermission::UserRead) {
        return UserNames::of(request, [user]).await.user(user);
    }
    UserNames::default().user(user)
}

/// Returns what callers see who may change a user, but may not read users.
pub fn user_without_profile(view: &UserView<'_>) -> dto::User {
    dto::User {
        id: view.id,
        kind: view.kind,
        status: match view.status {
            UserStatus::Active => dto::UserStatus::Active,
            UserStatus::Invited => dto::UserStatus::Invited,
            UserStatus::Suspended => dto::UserStatus::Suspended,
            UserStatus::AwaitingDeletion => dto::UserStatus::AwaitingDeletion,
            UserStatus::Erased => dto::UserStatus::Erased,
        },
        username: None,
        display_name: None,
        email: None,
        login_name: None,
        external_id: None,
        identity: None,
        has_password: None,
        has_left: false,
        administrator: None,
        created_at: None,
        erase_at: None,
        last_sign_in: None,
        groups: None,
        set_by: None,
        privileged: None,
        keepers: None,
        integration: None,
        changed_at: view.changed_at,
    }
}

/// Converts an account together with its profile.
pub fn user(request: &AuthenticatedRequest, view: &UserView<'_>, names: &UserNames) -> dto::User {
    let profile = names.profile(view.id);
    dto::User {
        username: profile.map(|p| p.username.to_string()),
        display_name: profile.and_then(|p| p.display_name.as_ref()).map(ToString::to_string),
        email: profile.and_then(|p| p.email.clone()),
        login_name: profile.and_then(|p| p.login_name.clone()),
        external_id: profile.and_then(|p| p.external_id.as_ref()).map(ToString::to_string),
        identity: profile.and_then(|p| p.identity.clone()).map(Into::into),
        has_password: Some(view.has_password),
        administrator: Some(request.policy.is_administrator(view.id, request.now)),
        created_at: Some(view.created_at),
        erase_at: view.erase_at,
        has_left: request.policy.has_left(view.id),
        integration: request.policy.integration_of_user(view.id).map(|it| it.name.to_string()),
        ..user_without_profile(view)
    }
}

/// Returns the home that the stored slug of a group or role names.
pub fn home_ref(request: &AuthenticatedRequest, stored_slug: &str) -> Option<dto::ObjectRef> {
    let home = request.policy.object(request.policy.home_of_slug(stored_slug)?)?;
    Some(object_ref(request, &home))
}

/// Converts a role to the short form in which other resources name it.
pub fn role_ref(request: &AuthenticatedRequest, role: &RoleView<'_>) -> dto::RoleRef {
    dto::RoleRef { id: role.id, slug: request.slug(role.slug.as_str()), name: role.name.to_string() }
}

/// Names a group in another resource.
pub fn group_ref(request: &AuthenticatedRequest, view: &GroupView<'_>) -> dto::GroupRef {
    dto::GroupRef { id: view.id, slug: request.slug(view.reference), name: view.name.to_string() }
}

/// Converts a role.
pub fn role(request: &AuthenticatedRequest, view: &RoleView<'_>) -> dto::Role {
    dto::Role {
        id: view.id,
        slug: request.slug(view.slug.as_str()),
        home: home_ref(request, view.slug.as_str()),
        name: view.name.to_string(),
        scope: view.scope,
        permissions: view.permissions.to_vec(),
        seeded: view.seeded,
        warnings: Vec::new(),
        protected: view.seeded.is_some_and(charter_events::SeededRole::is_protected),
        changed_at: view.changed_at,
    }
}

/// Converts an entry of the catalog.
pub fn permission(view: &PermissionView<'_>) -> dto::Permission {
    dto::Permission {
        key: view.key.clone(),
        description: view.description.to_string(),
        object_types: view.object_types.to_vec(),
        deprecated: view.deprecated,
    }
}

/// Names the user or group of a grant.
pub fn subject_ref(request: &AuthenticatedRequest, subject: Subject, names: &UserNames) -> dto::SubjectRef {
    match subject {
        Subject::User(id) => dto::SubjectRef { user: Some(names.user(id)), group: None },
        Subject::Group(id) => {
            let unused = || {
                let built_in = request.policy.built_in_group(id)?;
                Some(dto::GroupRef { id, slug: built_in.reference, name: built_in.name })
            };
            dto::SubjectRef {
                user: None,
                group: request
                    .policy
                    .group(id)
                    .as_ref()
                    .map(|group| group_ref(request, group))
                    .or_else(unused),
            }
        }
    }
}

/// Converts a grant, without the scope if the caller may not see that.
pub fn grant(request: &AuthenticatedRequest, view: &GrantView<'_>, names: &UserNames) -> dto::Grant {
    grant_among(&mut Folders::of(request), view, names)
}

fn grant_among(folders: &mut Folders<'_>, view: &GrantView<'_>, names: &UserNames) -> dto::Grant {
    let request = folders.request;
    let (role, permissions) = match &view.content {
        ContentView::Role(id) => {
            let role = request.policy.role(*id);
            (role.map(|role| role_ref(request, &role)), None)
        }
        ContentView::Keys(keys) => (None, Some(keys.iter().map(|key| (*key).clone()).collect())),
    };
    dto::Grant {
        origin: None,
        membership: None,
        id: view.id,
        subject: subject_ref(request, view.subject, names),
        role,
        permissions,
        scope: folders
            .scope_ref(view.scope, request.has_core_permission(CorePermission::GrantRead, view.scope)),
        effect: view.effect,
        not_before: view.not_before,
        expires_at: view.expires_at,
        affects: view.reach.affects,
        child_types: view.reach.child_types,
        active: view.is_active(request.now)
            && as_user(view.subject)
                .and_then(|user| request.policy.user(user))
                .is_none_or(|user| user.is_active()),
        leaves_access: false,
        warnings: Vec::new(),
        owner_grant: view.is_owner_grant,
        escalation_grant: view.expires_at.is_some() && request.policy.is_escalation_grant(view.id),
        access_request: request.policy.access_request_of_grant(view.id),
        issued_at: view.issued_at,
        issued_by: view.issued_by.clone(),
        changed_at: view.changed_at,
    }
}

/// Converts several grants, with the names of their subjects.
pub async fn grants(request: &AuthenticatedRequest, views: &[GrantView<'_>]) -> Vec<dto::Grant> {
    let names = UserNames::of(request, views.iter().filter_map(|view| as_user(view.subject))).await;
    let mut folders = Folders::of(request);
    views.iter().map(|view| grant_among(&mut folders, view, &names)).collect()
}

/// Returns the user, unless the subject is a group.
pub const fn as_user(subject: Subject) -> Option<UserId> {
    match subject {
        Subject::User(id) => Some(id),
        Subject::Group(_) => None,
    }
}

/// Returns whether the caller may see a grant: it is their own, or they may read grants at its scope.
pub fn can_see_grant(request: &AuthenticatedRequest, view: &GrantView<'_>) -> bool {
    can_see_grant_if(request, view, |scope| request.has_core_permission(CorePermission::GrantRead, scope))
}

/// Like [`can_see_grant`], with a function that checks whether the caller may read grants at a scope.
pub(super) fn can_see_grant_if(
    request: &AuthenticatedRequest,
    view: &GrantView<'_>,
    may_at: impl FnOnce(Scope) -> bool,
) -> bool {
    (view.subject == Subject::User(request.user) && request.reaches(view.scope)) || may_at(view.scope)
}

/// Parses the id of a grant. Only the hyphenated form is accepted.
pub fn parse_grant_id(text: &str) -> Option<GrantId> {
    (text.len() == 36).then(|| text.parse().ok()).flatten()
}

/// Whether the effect is a deny.
pub const fn denies(effect: Effect) -> bool {
    matches!(effect, Effect::Deny)
}
