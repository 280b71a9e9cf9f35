//! The routes for ceilings.

use crate::views::ceiling_origins::with_origins;
use charter_api_types as dto;
use charter_commands::{RemoveCeiling, SetCeiling};
use charter_events::{CeilingId, CeilingSet, CorePermission, GroupId};
use charter_http::handler_parts::named_in_terms;
use charter_http_core::{
    body::{Body, NoBody},
    describe, filtered_page,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
    views::can_see_ceiling,
};

pub(crate) const SCOPE: Parameter = Parameter::text(
    "scope",
    "Only the ceilings on this very scope: `global`, or a folder as `folder:<id or external id>`",
);

filtered_page!(CeilingPage of dto::Ceiling as List_Ceiling);

/// Lists ceilings, oldest first.
///
/// The list has the ceilings on scopes where the caller has `core.grant.read`.
#[describe(operation_id = "list_ceilings", tag = "grants",
    responses((status = 200, description = "One page of ceilings", body = CeilingPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<CeilingPage> {
    let page = request.page_from_query()?;
    let find_scope =
        |text| request.scope_ref(text, SCOPE.name, &RequiredPermission::Core(CorePermission::GrantRead));
    let scope = request.params.text(SCOPE).map(find_scope).transpose()?;
    let last: Option<CeilingId> = page.start.key.parse().ok();
    let (rows, next) = {
        let rest: Box<dyn Iterator<Item = CeilingSet>> = match scope {
            Some(scope) => Box::new(request.policy.ceilings_at(scope).filter(|it| Some(it.ceiling) > last)),
            None => Box::new(request.policy.ceilings_after(last)),
        };
        page.take_page_by_key(rest.filter(|it| can_see_ceiling(&request, it)), |it| it.ceiling.to_string())
    };
    let complete = match scope {
        Some(scope) => request.has_core_permission(CorePermission::GrantRead, scope),
        None => request.reads_everywhere(CorePermission::GrantRead),
    };
    let items = with_origins(&request, &rows).await;
    Ok(ApiResponse::ok(request.policy.version(), CeilingPage { items, next, complete }))
}

/// Creates a ceiling, or replaces the terms of the ceiling with the same scope and slug.
///
/// The caller is a permanent administrator, or an integration that names one of its own folders. The ceiling counts at
/// once, so preview the request first to see who loses access.
#[describe(operation_id = "set_ceiling", tag = "grants",
    request_body = dto::CeilingTerms,
    responses((status = 200, description = "The ceiling", body = dto::Ceiling)))]
pub(crate) async fn set(
    request: AuthenticatedRequest,
    body: Body<dto::CeilingTerms>,
) -> ApiResult<dto::Ceiling> {
    let terms = &body.value;
    let scope = request.scope_ref(&terms.scope, "scope", &RequiredPermission::None)?;
    // The command first checks who the caller is, and only then reports an unknown group.
    let groups = |names: &Vec<String>| {
        names.iter().map(|name| request.resolve_group(name).unwrap_or(GroupId::UNKNOWN)).collect()
    };
    let command = SetCeiling {
        scope,
        slug: terms.slug.clone(),
        permissions: terms.permissions.clone(),
        binds: terms.binds.as_ref().map(groups),
        excepts: groups(&terms.excepts),
    };
    let receipt =
        request.submit(command, body.hash).await.map_err(|problem| named_in_terms(problem, terms))?;
    let after = request
        .after_command(&receipt, |policy| policy.ceiling_by_slug(scope, &terms.slug).is_some())
        .await?;
    let found = after.policy.ceiling_by_slug(scope, &terms.slug);
    let shown = with_origins(&after, found.as_slice()).await.pop().ok_or_else(Problem::not_found)?;
    Ok(ApiResponse::ok(receipt.last, shown))
}

/// Returns a ceiling.
#[describe(operation_id = "get_ceiling", tag = "grants",
    params(("id" = String, Path, description = "The ceiling's id")),
    responses((status = 200, description = "The ceiling", body = dto::Ceiling)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Ceiling> {
    let found = request.policy.ceiling(path_id(&request)).filter(|terms| can_see_ceiling(&request, terms));
    let shown = with_origins(&request, found.as_slice()).await.pop().ok_or_else(Problem::not_found)?;
    Ok(ApiResponse::ok(request.policy.version(), shown))
}

/// Removes a ceiling.
///
/// The grants that it capped count again. The caller is a permanent administrator, or the integration that made it.
#[describe(operation_id = "remove_ceiling", tag = "grants",
    params(("id" = String, Path, description = "The ceiling's id")),
    responses((status = 204, description = "The ceiling was removed")))]
pub(crate) async fn remove(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let submitted = request.submit(RemoveCeiling { ceiling: path_id(&request) }, body.hash).await;
    let receipt =
        submitted.map_err(|problem| problem.naming("ceiling", "ceiling", request.path_param("id")))?;
    Ok(ApiResponse::no_content(receipt.last))
}

fn path_id(request: &AuthenticatedRequest) -> CeilingId {
    request.path_param("id").parse().unwrap_or(CeilingId::UNKNOWN)
}
