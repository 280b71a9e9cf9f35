//! The lists of users, groups and roles as an integration gets them: only what it has created. With them, an
//! application finds what Charter still has and the application no longer does.

use crate::views::{
    self, UserNames,
    lists::search::{ADMINISTRATOR, GROUP, KIND, ROLE_SCOPE, SORT, STATUS, TEXT},
};
use charter_api_types as dto;
use charter_http_core::{
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::Integration;

/// Searches and filters look at the whole installation, so their results would show what lies outside the integration.
const SEARCH_PARAMETERS: [Parameter; 7] = [TEXT, SORT, KIND, STATUS, GROUP, ADMINISTRATOR, ROLE_SCOPE];

pub(super) async fn users(request: &AuthenticatedRequest) -> ApiResult<dto::UserList> {
    require_plain_list(request, "core.user.read")?;
    let page = request.page_from_query()?;
    let own = request.policy.users_after(page.after()).filter(|user| request.is_own_user(user.id));
    let (users, next) = page.take_page(own, |user| user.position);
    let names = UserNames::of(request, users.iter().map(|user| user.id)).await;
    let items = users.iter().map(|user| views::user(request, user, &names)).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::UserList { items, next, total: None }))
}

pub(super) fn groups(request: &AuthenticatedRequest) -> ApiResult<dto::List<dto::Group>> {
    require_plain_list(request, "core.group.read")?;
    let page = request.page_from_query()?;
    let policy = &request.policy;
    let own = policy
        .groups_after(page.after())
        .filter(|group| !group.is_built_in && is_sender(request, policy.integration_of_group(group.id)));
    let (groups, next) = page.take_page(own, |group| group.position);
    let items = groups.iter().map(views::group).collect();
    Ok(ApiResponse::ok(policy.version(), dto::List { items, next }))
}

pub(super) fn roles(request: &AuthenticatedRequest) -> ApiResult<dto::List<dto::Role>> {
    require_plain_list(request, "core.role.read")?;
    let page = request.page_from_query()?;
    let policy = &request.policy;
    let own = policy
        .roles()
        .filter(|role| page.after().is_none_or(|after| role.position > after))
        .filter(|role| is_sender(request, policy.integration_of_role(role.id)));
    let (roles, next) = page.take_page(own, |role| role.position);
    let items = roles.iter().map(views::role).collect();
    Ok(ApiResponse::ok(policy.version(), dto::List { items, next }))
}

fn require_plain_list(request: &AuthenticatedRequest, permission: &str) -> Result<(), Problem> {
    request.require_for_directory(permission)?;
    match SEARCH_PARAMETERS.into_iter().find(|parameter| request.params.text(*parameter).is_some()) {
        Some(Parameter { name, .. }) => {
            let detail = format!("an integration can't search or filter this list: leave out `{name}`");
            Err(AuthenticatedRequest::boundary_problem(detail))
        }
        None => Ok(()),
    }
}

fn is_sender(request: &AuthenticatedRequest, owner: Option<&Integration>) -> bool {
    request.integration().zip(owner).is_some_and(|(sender, owner)| sender.service == owner.service)
}
