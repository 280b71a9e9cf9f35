//! The routes that an integration may call, and the header with which it acts for a user. A route that is not listed
//! here is closed to integrations: its handler may show users what is their own, also outside the integration's folder.

use charter_http_core::{
    problem::Problem,
    request_context::{AuthenticatedRequest, single_header},
    rule::RouteRule,
};

/// The header that names the user for whom an integration sends a request.
pub(crate) const ACTING_FOR: &str = "Charter-Acting-For";

/// The methods and paths of the routes that an integration calls as itself or for a user.
const FOR_USERS: &[(&str, &str)] = &[
    ("POST", "/api/v1/check"),
    ("POST", "/api/v1/check/batch"),
    ("POST", "/api/v1/check/batch/short"),
    ("POST", "/api/v1/explain"),
    ("POST", "/api/v1/effective"),
    ("POST", "/api/v1/allowed-objects"),
    ("POST", "/api/v1/filter"),
    ("POST", "/api/v1/who-can"),
    ("POST", "/api/v1/changes"),
    ("GET POST", "/api/v1/objects"),
    ("GET PUT PATCH DELETE", "/api/v1/objects/{type}/{id}"),
    ("POST", "/api/v1/objects/{type}/{id}/transfer"),
    ("POST", "/api/v1/objects/{type}/{id}/move"),
    ("POST", "/api/v1/objects/{type}/{id}/inheritance"),
    ("GET", "/api/v1/objects/{type}/{id}/access"),
    ("GET POST", "/api/v1/grants"),
    ("POST", "/api/v1/grants/batch"),
    ("GET DELETE", "/api/v1/grants/{id}"),
    ("GET", "/api/v1/objects/{type}/{id}/request-options"),
    ("GET POST", "/api/v1/access-requests"),
    ("GET", "/api/v1/access-requests/{id}"),
    ("POST", "/api/v1/access-requests/{id}/grant"),
    ("POST", "/api/v1/access-requests/{id}/decline"),
    ("POST", "/api/v1/access-requests/{id}/withdraw"),
];

/// Those that it calls only as itself.
const FOR_ITSELF: &[(&str, &str)] = &[
    ("GET", "/api/v1/user/me"),
    ("POST", "/api/v1/user/me/tokens/renew"),
    ("PUT", "/api/v1/catalog/{namespace}"),
    ("GET POST", "/api/v1/users"),
    ("GET PATCH", "/api/v1/users/{id}"),
    ("POST", "/api/v1/users/{id}/suspend"),
    ("POST", "/api/v1/users/{id}/reactivate"),
    ("POST", "/api/v1/users/{id}/schedule-deletion"),
    ("POST", "/api/v1/users/{id}/restore"),
    ("GET POST", "/api/v1/roles"),
    ("GET PATCH DELETE", "/api/v1/roles/{id}"),
    ("GET POST", "/api/v1/groups"),
    ("GET PATCH DELETE", "/api/v1/groups/{id}"),
    ("GET POST", "/api/v1/groups/{id}/members"),
    ("PUT DELETE", "/api/v1/groups/{id}/members/{user}"),
    ("POST", "/access/v1/evaluation"),
    ("POST", "/access/v1/evaluations"),
    ("POST", "/access/v1/search/subject"),
    ("POST", "/access/v1/search/resource"),
    ("POST", "/access/v1/search/action"),
];

fn is_among(routes: &[(&str, &str)], route: &RouteRule) -> bool {
    routes
        .iter()
        .any(|(methods, path)| *path == route.path && methods.split(' ').any(|it| it == route.method))
}

/// Whether a route takes the header.
pub(crate) fn can_be_sent_for_user(route: &RouteRule) -> bool {
    is_among(FOR_USERS, route)
}

/// Returns the request as that of the user whom its header names, and refuses what no integration may send. The header
/// of any other caller is refused too, because ignoring it would decide the request with the wrong user's permissions.
pub(super) fn admit(request: AuthenticatedRequest) -> Result<AuthenticatedRequest, Problem> {
    let route = request.route;
    let Some(value) = single_header(&request.headers, ACTING_FOR)? else {
        if request.integration().is_none() || can_be_sent_for_user(route) || is_among(FOR_ITSELF, route) {
            return Ok(request);
        }
        let detail = format!("an integration can't call `{} {}`", route.method, route.path);
        return Err(AuthenticatedRequest::boundary_problem(detail));
    };
    let name = value.to_str().ok().filter(|name| !name.is_empty()).map(str::to_owned);
    let name = name
        .ok_or_else(|| Problem::invalid_header(ACTING_FOR, "must be a user's id, username or external id"))?;
    let acting = request.acting_for(&name)?;
    if !can_be_sent_for_user(route) {
        let detail = format!("an integration can't call `{} {}` for a user", route.method, route.path);
        return Err(AuthenticatedRequest::boundary_problem(detail));
    }
    Ok(acting)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_listed_route_exists() {
        for (methods, path) in FOR_USERS.iter().chain(FOR_ITSELF) {
            let routes = crate::routes::ROUTES.iter().chain(charter_authzen::ROUTES);
            for method in methods.split(' ') {
                let exists =
                    routes.clone().any(|route| route.rule.path == *path && route.rule.method == method);
                assert!(exists, "{method} {path}");
            }
        }
    }
}
