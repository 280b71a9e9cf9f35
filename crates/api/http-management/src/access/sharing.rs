//! What a user who shares an object can choose from, without the permissions to read all users, groups and roles.

use crate::views::{self, UserNames};
use charter_api_types as dto;
use charter_events::{
    CorePermission, GroupId, Pattern, Reach, Scope, SeededRole, UserId, unicode::search_key,
};
use charter_http_core::{
    describe,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PAGE_ROWS_MAX, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{GroupView, Integration, RequiredDuration, RoleView};

/// The most users, and the most groups, that one search returns.
const SUBJECTS_MAX: usize = 20;
/// The length of a search, in characters.
const SEARCH_CHARS: std::ops::RangeInclusive<usize> = 1..=128;

pub(crate) const TEXT: Parameter =
    Parameter::text("q", "A part of the name of a user or group: at least 2 characters");

/// Lists what the caller can grant on an object, and finds users and groups by name.
#[describe(operation_id = "sharing_options", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
        ("id" = String, Path, description = "The object's id or external id")),
    responses((status = 200, description = "Roles, permissions, users and groups", body = dto::SharingOptions)))]
pub(crate) async fn options(request: AuthenticatedRequest) -> ApiResult<dto::SharingOptions> {
    let scope =
        Scope::Object(request.path_object(&RequiredPermission::Core(CorePermission::GrantManage))?.id);
    request.require(CorePermission::GrantManage, scope)?;
    let policy = &request.policy;
    let holds = |items: &[Pattern]| {
        policy
            .require_content_held(
                &request.caller,
                items,
                scope,
                Reach::ALL,
                RequiredDuration::Now,
                request.now,
            )
            .is_ok()
    };
    let applicable: Vec<_> =
        request.known_permissions().filter(|known| policy.permission_applies(known.key, scope)).collect();
    let can_grant = |role: &RoleView<'_>| {
        role.scope.allows(scope)
            && policy.is_within(scope, policy.scope_of_role(role.id))
            && request.may_name_role(role.id)
            && counts_at(&request, policy.integration_of_role(role.id), scope)
            && role.seeded != Some(SeededRole::Owner)
            && role.permissions.iter().any(|item| applicable.iter().any(|known| item.matches(known.key)))
            && holds(role.permissions)
    };
    let roles: Vec<_> = policy.roles().filter(can_grant).take(PAGE_ROWS_MAX + 1).collect();
    let (users, groups) = subjects(&request, scope).await?;
    let names = UserNames::of(&request, users.iter().copied()).await;
    let options = dto::SharingOptions {
        more: roles.len() > PAGE_ROWS_MAX || users.len().max(groups.len()) > SUBJECTS_MAX,
        roles: roles.iter().take(PAGE_ROWS_MAX).map(|role| views::role(&request, role)).collect(),
        permissions: applicable
            .iter()
            .filter(|known| !known.deprecated && holds(&[known.key.clone().into()]))
            .map(views::permission)
            .collect(),
        users: users.iter().take(SUBJECTS_MAX).map(|user| names.user(*user)).collect(),
        groups: groups.into_iter().take(SUBJECTS_MAX).collect(),
    };
    Ok(ApiResponse::ok(policy.version(), options))
}

/// Finds one more of each than is listed, to know whether there are more.
async fn subjects(
    request: &AuthenticatedRequest,
    scope: Scope,
) -> Result<(Vec<UserId>, Vec<dto::GroupRef>), Problem> {
    let Some(text) = request.params.text(TEXT).map(|text| search_key(text.trim())) else {
        return Ok((Vec::new(), Vec::new()));
    };
    if !SEARCH_CHARS.contains(&text.chars().count()) {
        return Err(Problem::invalid_parameter(TEXT.name, "must have 1 to 128 characters"));
    }
    let users =
        request.app.control.accounts().suggest_users(&request.policy, &text, SUBJECTS_MAX + 1).await?;
    let is_named = |slug: &str, name: &str| slug.contains(&text) || search_key(name).contains(&text);
    let is_offered = |group: &GroupView<'_>| {
        !group.is_built_in
            && request.policy.is_within(scope, request.policy.scope_of_group(group.id))
            && request.may_name_group(group.id)
            && is_named(&request.slug(group.reference), group.name.as_str())
            && counts_at(request, request.policy.integration_of_group(group.id), scope)
    };
    let built_in = built_in_groups(request, scope).filter(|group| is_named(&group.slug, &group.name));
    let others = request.policy.groups().filter(is_offered).map(|group| views::group_ref(request, &group));
    Ok((users, built_in.chain(others).take(SUBJECTS_MAX + 1).collect()))
}

/// Whether a role or group can be in a grant at a scope. Those of an integration count only in its folder.
fn counts_at(request: &AuthenticatedRequest, owner: Option<&Integration>, scope: Scope) -> bool {
    owner.is_none_or(|owner| {
        request.policy.integration_of_scope(scope).is_some_and(|it| it.service == owner.service)
    })
}

/// Returns the built-in groups that the caller may share with at a scope.
fn built_in_groups(request: &AuthenticatedRequest, scope: Scope) -> impl Iterator<Item = dto::GroupRef> {
    let all_users = request.policy.integration_of_scope(scope).map(Integration::all_users);
    let all_people = request
        .has_core_permission(CorePermission::GrantManage, Scope::Global)
        .then_some(GroupId::ALL_PEOPLE);
    let groups = all_users.into_iter().chain(all_people).filter_map(|id| request.policy.built_in_group(id));
    groups.map(|group| dto::GroupRef { id: group.id, slug: group.reference, name: group.name })
}
