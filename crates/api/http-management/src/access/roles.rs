//! The routes for roles.

use super::homes;
use crate::{own_resources, views};
use charter_api_types as dto;
use charter_commands::{ChangeRole, Code, CreateRole, DeleteRole};
use charter_control::Receipt;
use charter_events::{CorePermission, DisplayName, Pattern, RoleId, RoleScope, Scope, Slug};
use charter_http::{
    handler_parts::naming_home,
    views::{
        access::warnings,
        lists::search::{self, ROLE_SCOPE},
    },
};
use charter_http_core::{
    body::{Body, NoBody, Patch},
    describe, filtered_page,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest},
    response::{ApiResponse, ApiResult},
};
use charter_policy::RoleView;

filtered_page!(RolePage of dto::Role as List_Role);

/// Lists the roles.
///
/// The roles of a home take `core.role.read` on that home. An integration gets them only with `home`.
///
/// `scope` limits the list to roles that can be granted platform-wide or on objects. Without `q` and `sort`, the oldest
/// role comes first.
#[describe(operation_id = "list_roles", tag = "roles",
    responses((status = 200, description = "One page of roles", body = RolePage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<RolePage> {
    let policy = &request.policy;
    let page = request.page_from_query()?;
    let is_on_page = |role: &RoleView<'_>| page.after().is_none_or(|after| role.position > after);
    let home = homes::listed_home(&request, CorePermission::RoleRead)?;
    let (found, next) = if let Some(home) = home {
        let mut rest: Vec<_> =
            policy.roles_of_home(home).filter_map(|id| policy.role(id)).filter(is_on_page).collect();
        rest.sort_by_key(|role| role.position);
        page.take_page(rest.into_iter(), |role| role.position)
    } else if request.integration().is_some() {
        own_resources::require_plain_list(&request, CorePermission::RoleRead)?;
        let own =
            policy.roles().filter(is_on_page).filter(|role| own_resources::is_own_role(&request, role.id));
        page.take_page(own, |role| role.position)
    } else {
        page_of_installation(&request, &page)?
    };
    let items = found.iter().map(|role| views::role(&request, role)).collect();
    let complete = home.is_some() || homes::reads_all_homes(&request, CorePermission::RoleRead);
    Ok(ApiResponse::ok(policy.version(), RolePage { items, next, complete }))
}

fn page_of_installation<'a>(
    request: &'a AuthenticatedRequest,
    page: &PageRequest,
) -> Result<(Vec<RoleView<'a>>, Option<String>), Problem> {
    request.require(CorePermission::RoleRead, Scope::Global)?;
    let policy = &request.policy;
    let unwanted = match request.params.one_of(ROLE_SCOPE)? {
        None => None,
        Some("global") => Some(RoleScope::Object),
        Some(_) => Some(RoleScope::Global),
    };
    let is_shown = |role: &RoleView<'_>| Some(role.scope) != unwanted && request.may_name_role(role.id);
    if !search::is_requested(request, &[]) {
        let rest = policy.roles().filter(|role| page.after().is_none_or(|after| role.position > after));
        return Ok(page.take_page(rest.filter(is_shown), |role| role.position));
    }
    let shows_all = unwanted.is_none() && homes::reads_all_homes(request, CorePermission::RoleRead);
    search::roles(request, page, |role| shows_all || is_shown(role))
}

/// Creates a role.
#[describe(operation_id = "create_role", tag = "roles",
    request_body = dto::RoleCreate,
    responses((status = 201, description = "The new role", body = dto::Role)))]
pub(crate) async fn create(
    request: AuthenticatedRequest,
    body: Body<dto::RoleCreate>,
) -> ApiResult<dto::Role> {
    let Body { value: new, hash } = body;
    let name = new.name.map_or_else(|| slug_as_name(&new.slug.local), Ok)?;
    let command = CreateRole {
        slug: homes::slug_to_store(&request, &new.slug)?,
        name,
        scope: new.scope,
        permissions: new.permissions,
    };
    let receipt = request.submit(command, hash).await.map_err(|problem| naming_home(problem, &new.slug))?;
    let id = RoleId::new(receipt.created.ok_or_else(Problem::internal)?);
    let mut role = role_after(&request, &receipt, id).await?;
    role.warnings = warnings::for_role(&request, &role.permissions);
    let changed_at = role.changed_at;
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/roles/{id}"), role).etag(changed_at))
}

/// Returns a role.
#[describe(operation_id = "get_role", tag = "roles",
    params(("id" = String, Path, description = "The role's id or slug")),
    responses((status = 200, description = "The role", body = dto::Role)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Role> {
    let role = views::role(&request, &path_role(&request, CorePermission::RoleRead)?);
    let changed_at = role.changed_at;
    Ok(ApiResponse::ok(request.policy.version(), role).etag(changed_at))
}

/// Changes the name or the permissions of a role.
#[describe(operation_id = "edit_role", tag = "roles",
    params(("id" = String, Path, description = "The role's id or slug")),
    request_body(content = dto::RolePatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The changed role", body = dto::Role)))]
pub(crate) async fn patch(
    request: AuthenticatedRequest,
    body: Patch<dto::RolePatch>,
) -> ApiResult<dto::Role> {
    let role = path_role(&request, CorePermission::RoleEdit)?;
    let (add, remove) = match body.value.permissions {
        Some(wanted) => permission_changes(role.permissions, wanted)?,
        None => (Vec::new(), Vec::new()),
    };
    let command = ChangeRole { role: role.id, name: body.value.name, add, remove };
    let receipt = request.submit(command, body.hash).await?;
    let mut role = role_after(&request, &receipt, role.id).await?;
    role.warnings = warnings::for_role(&request, &role.permissions);
    let changed_at = role.changed_at;
    Ok(ApiResponse::ok(receipt.last, role).etag(changed_at))
}

/// Deletes a role, with its grants.
#[describe(operation_id = "delete_role", tag = "roles",
    params(("id" = String, Path, description = "The role's id or slug")),
    responses((status = 204, description = "The role was deleted")))]
pub(crate) async fn delete(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let role = path_role(&request, CorePermission::RoleDelete)?;
    let receipt = request.submit(DeleteRole { role: role.id }, body.hash).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Returns the permissions to add to a role and to remove from it, so that it has the wanted ones.
fn permission_changes(
    held: &[Pattern],
    wanted: Vec<Pattern>,
) -> Result<(Vec<Pattern>, Vec<Pattern>), Problem> {
    let mut sorted = wanted;
    let count = sorted.len();
    sorted.sort();
    sorted.dedup();
    if sorted.len() != count {
        return Err(Problem::invalid_member(Code::Duplicate, "permissions", "contains a permission twice"));
    }
    let remove = held.iter().filter(|item| sorted.binary_search(item).is_err()).cloned().collect();
    let add = sorted.into_iter().filter(|item| !held.contains(item)).collect();
    Ok((add, remove))
}

/// Returns the slug as display name, for a role or group without a name.
pub(crate) fn slug_as_name(slug: &Slug) -> Result<DisplayName, Problem> {
    slug.as_str().parse().map_err(|_| Problem::internal())
}

/// Returns the role of the path. Without the permission the refusal is the same, whether or not the role exists.
fn path_role<'a>(
    request: &'a AuthenticatedRequest,
    permission: CorePermission,
) -> Result<RoleView<'a>, Problem> {
    let id = request.resolve_role(request.path_param("id"));
    homes::require_for_path(request, id.and_then(|id| request.policy.home_of_role(id)), permission)?;
    id.and_then(|id| request.policy.role(id)).ok_or_else(Problem::not_found)
}

async fn role_after(
    request: &AuthenticatedRequest,
    receipt: &Receipt,
    id: RoleId,
) -> Result<dto::Role, Problem> {
    let request = request.after_command(receipt, |policy| policy.role(id).is_some()).await?;
    let view = request.policy.role(id).ok_or_else(Problem::not_found)?;
    Ok(views::role(&request, &view))
}
