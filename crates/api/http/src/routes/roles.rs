//! The routes for roles.

use super::revision::with_revision;
use crate::views::{self, lists::search::ROLE_SCOPE};
use charter_api_types as dto;
use charter_commands::{ChangeRole, Code, CreateRole, DeleteRole};
use charter_control::Receipt;
use charter_events::{DisplayName, Pattern, RoleId, RoleScope, Scope, Slug};
use charter_http_core::{
    body::{Body, NoBody, Patch},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::RoleView;

/// Lists the roles.
///
/// `scope` limits the list to roles that can be granted platform-wide or on objects. Without `q` and `sort`, the oldest
/// role comes first.
#[describe(operation_id = "list_roles", tag = "roles",
    responses((status = 200, description = "One page of roles", body = dto::List<dto::Role>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Role>> {
    if request.integration().is_some() {
        return super::own_resources::roles(&request);
    }
    request.require("core.role.read", Scope::Global)?;
    let page = request.page_from_query()?;
    let fits = match request.params.one_of(ROLE_SCOPE)? {
        None => |_: RoleScope| true,
        Some("global") => |scope: RoleScope| scope != RoleScope::Object,
        Some(_) => |scope: RoleScope| scope != RoleScope::Global,
    };
    if views::lists::search::is_requested(&request, &[]) {
        let fitting = request.policy.roles().filter(|role| fits(role.scope)).map(|role| role.id.as_uuid());
        let among = request.params.text(ROLE_SCOPE).map(|_| fitting.collect());
        let (ids, next) = views::lists::search::roles(&request, &page, among).await?;
        let views = ids.into_iter().filter_map(|id| request.policy.role(RoleId::new(id)));
        let items = views.map(|view| views::role(&view)).collect();
        return Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next }));
    }
    let roles = request
        .policy
        .roles()
        .filter(|role| fits(role.scope) && page.after().is_none_or(|after| role.position > after));
    let (views, next) = page.take_page(roles, |role| role.position);
    Ok(ApiResponse::ok(
        request.policy.version(),
        dto::List { items: views.iter().map(views::role).collect(), next },
    ))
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
    let name = new.name.map_or_else(|| slug_as_name(&new.slug), Ok)?;
    let command = CreateRole { slug: new.slug, name, scope: new.scope, permissions: new.permissions };
    let receipt = request.submit(with_revision(&request, command)?, hash).await?;
    let id = RoleId::new(receipt.created.ok_or_else(Problem::internal)?);
    let mut role = role_after(&request, &receipt, id).await?;
    role.warnings = views::access::warnings::for_role(&request, &role.permissions);
    let changed_at = role.changed_at;
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/roles/{id}"), role).etag(changed_at))
}

/// Returns a role.
#[describe(operation_id = "get_role", tag = "roles",
    params(("id" = String, Path, description = "The role's id or slug")),
    responses((status = 200, description = "The role", body = dto::Role)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Role> {
    let role = views::role(&path_role(&request, "core.role.read")?);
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
    let role = path_role(&request, "core.role.edit")?;
    let (add, remove) = match body.value.permissions {
        Some(wanted) => permission_changes(role.permissions, wanted)?,
        None => (Vec::new(), Vec::new()),
    };
    let command = ChangeRole { role: role.id, name: body.value.name, add, remove };
    let receipt = request.submit(with_revision(&request, command)?, body.hash).await?;
    let mut role = role_after(&request, &receipt, role.id).await?;
    role.warnings = views::access::warnings::for_role(&request, &role.permissions);
    let changed_at = role.changed_at;
    Ok(ApiResponse::ok(receipt.last, role).etag(changed_at))
}

/// Deletes a role, with its grants.
#[describe(operation_id = "delete_role", tag = "roles",
    params(("id" = String, Path, description = "The role's id or slug")),
    responses((status = 204, description = "The role was deleted")))]
pub(crate) async fn delete(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let role = path_role(&request, "core.role.delete")?;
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

/// Returns the role of the path. Without the permission the result is 403, whether or not the role exists.
fn path_role<'a>(request: &'a AuthenticatedRequest, key: &str) -> Result<RoleView<'a>, Problem> {
    request.require_for_directory(key)?;
    let id = request.resolve_role(request.path_param("id"));
    id.and_then(|id| request.policy.role(id)).ok_or_else(Problem::not_found)
}

async fn role_after(
    request: &AuthenticatedRequest,
    receipt: &Receipt,
    id: RoleId,
) -> Result<dto::Role, Problem> {
    let request = request.after_command(receipt, |policy| policy.role(id).is_some()).await?;
    let view = request.policy.role(id).ok_or_else(Problem::not_found)?;
    Ok(views::role(&view))
}
