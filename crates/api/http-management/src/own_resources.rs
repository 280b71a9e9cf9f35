//! The lists of users, groups and roles as an integration gets them: only what it has created. With them, an
//! application finds what Charter still has and the application no longer does. The groups and roles of homes are
//! listed home by home.

use crate::views::{self, UserNames};
use charter_api_types as dto;
use charter_events::{CorePermission, RoleId};
use charter_http::views::lists::search::{ADMINISTRATOR, GROUP, KIND, ROLE_SCOPE, SORT, STATUS, TEXT};
use charter_http_core::{
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::{GroupView, Integration};

/// Searches and filters look at the whole installation, so their results would show what lies outside the integration.
pub(crate) const SEARCH_PARAMETERS: [Parameter; 7] =
    [TEXT, SORT, KIND, STATUS, GROUP, ADMINISTRATOR, ROLE_SCOPE];

pub(crate) async fn users(request: &AuthenticatedRequest) -> ApiResult<dto::UserList> {
    require_plain_list(request, CorePermission::UserRead)?;
    let page = request.page_from_query()?;
    let own = request.policy.users_after(page.after()).filter(|user| request.is_own_user(user.id));
    let (users, next) = page.take_page(own, |user| user.position);
    let names = UserNames::of(request, users.iter().map(|user| user.id)).await;
    let items = users.iter().map(|user| views::user(request, user, &names)).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::UserList { items, next, total: None }))
}

pub(crate) fn is_own_group(request: &AuthenticatedRequest, group: &GroupView<'_>) -> bool {
    let policy = &request.policy;
    !group.is_built_in
        && policy.home_of_group(group.id).is_none()
        && is_sender(request, policy.integration_of_group(group.id))
}

pub(crate) fn is_own_role(request: &AuthenticatedRequest, role: RoleId) -> bool {
    request.policy.home_of_role(role).is_none()
        && is_sender(request, request.policy.integration_of_role(role))
}

pub(crate) fn require_plain_list(
    request: &AuthenticatedRequest,
    permission: CorePermission,
) -> Result<(), Problem> {
    require_outside_homes(request, permission)?;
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

pub(crate) fn require_outside_homes(
    request: &AuthenticatedRequest,
    permission: CorePermission,
) -> Result<(), Problem> {
    if request.is_for_user() {
        let detail =
            "for a user, an integration reaches only the groups and roles of a home that the user may read";
        return Err(AuthenticatedRequest::boundary_problem(detail));
    }
    request.require_for_directory(permission)
}
