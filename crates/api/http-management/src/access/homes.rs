//! What the routes of groups and roles share for those that belong to a folder.

use crate::own_resources::{SEARCH_PARAMETERS, require_outside_homes};
use charter_events::{CorePermission, ObjectId, QualifiedSlug, Scope, Slug};
use charter_http_core::{
    codes,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
};

pub(crate) const HOME: Parameter =
    Parameter::text("home", "Only those that belong to this folder, as `folder:<id or external id>`");

/// Returns the folder whose groups or roles are to be listed, if the request names a folder.
pub(crate) fn listed_home(
    request: &AuthenticatedRequest,
    read_key: CorePermission,
) -> Result<Option<ObjectId>, Problem> {
    let Some(text) = request.params.text(HOME) else { return Ok(None) };
    if let Some(other) = SEARCH_PARAMETERS.into_iter().find(|it| request.params.text(*it).is_some()) {
        return Err(Problem::invalid_parameter(other.name, "can't be combined with `home`"));
    }
    let home = request.object_ref(text, HOME.name, &RequiredPermission::Core(read_key))?;
    request.require(read_key, Scope::Object(home))?;
    Ok(Some(home))
}

/// Whether no home can hide its groups or roles from the caller.
pub(crate) fn reads_all_homes(request: &AuthenticatedRequest, read_key: CorePermission) -> bool {
    !request.policy.has_homes() || request.reads_everywhere(read_key)
}

/// Requires a permission for the group or role of the path. `home` is `None` for a missing or hidden one too.
pub(crate) fn require_for_path(
    request: &AuthenticatedRequest,
    home: Option<ObjectId>,
    permission: CorePermission,
) -> Result<(), Problem> {
    match home {
        Some(home) => request.require(permission, Scope::Object(home)),
        None if request.path_param("id").contains('/') => Err(Problem::not_found()),
        None => require_outside_homes(request, permission),
    }
}

pub(crate) fn slug_to_store(request: &AuthenticatedRequest, name: &QualifiedSlug) -> Result<Slug, Problem> {
    let stored = request.policy.slug_to_store(&request.caller, name);
    stored.map_err(|fault| Problem::invalid_member(codes::INVALID_VALUE, "slug", fault.to_string()))
}
