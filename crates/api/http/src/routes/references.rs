//! The names by which a request refers to members, homes and groups. An item of `POST /changes` treats these names
//! like the route for the same change.

use charter_api_types as dto;
use charter_control::is_id;
use charter_events::{CorePermission, QualifiedSlug, Scope, UserId};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};

/// Returns the user, if they exist. Callers who may not read users can name others only by id. By name, they could find
/// out which users exist. The managers of a home are trusted with that, for the groups of their home.
///
/// # Errors
/// 403 for every name that is neither an id nor the caller's own, whether or not it exists.
pub fn named_member(
    request: &AuthenticatedRequest,
    group: &str,
    text: &str,
    field: &str,
) -> Result<Option<UserId>, Problem> {
    let found = request.find_user(text);
    let home = request.policy.home_of_slug(&request.policy.slug_to_look_up(&request.caller, group));
    let home = home.or_else(|| request.policy.home_of_group(request.resolve_group(group)?));
    if found == Some(request.user)
        || home
            .is_some_and(|home| request.has_core_permission(CorePermission::GroupManage, Scope::Object(home)))
        || is_id(text)
        || request.integration().is_some()
        || request.has_core_permission(CorePermission::UserRead, Scope::Global)
    {
        return Ok(found);
    }
    Err(Problem::forbidden(CorePermission::UserRead.as_str())
        .with_purpose("to name a user other than by id")
        .with_field(field))
}

/// Repeats the name of a home that is missing.
pub fn naming_home(problem: Problem, name: &QualifiedSlug) -> Problem {
    match &name.home {
        Some(key) => problem.naming("home", "object", &charter_events::reference::of_container(key.as_str())),
        None => problem,
    }
}

/// Repeats the name by which some terms refer to a folder or group that is missing.
pub fn named_in_terms(mut problem: Problem, terms: &dto::CeilingTerms) -> Problem {
    for (list, names) in [("binds", terms.binds.as_deref().unwrap_or_default()), ("excepts", &terms.excepts)]
    {
        for (index, name) in names.iter().enumerate() {
            problem = problem.naming(&format!("{list}[{index}]"), "group", name);
        }
    }
    problem.naming("scope", "object", &terms.scope)
}
