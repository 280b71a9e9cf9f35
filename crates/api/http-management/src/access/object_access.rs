//! The route that lists who has access to an object.

use crate::views;
use charter_api_types as dto;
use charter_events::{CorePermission, Scope, Subject, UserId};
use charter_http::views::lists::filters;
use charter_http_core::{
    describe,
    parameter::Parameter,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};

pub(crate) const SUBJECT: Parameter = Parameter::text(
    "subject",
    "Only grants for this subject: `user:<id, username or external id>` or `group:<id or slug>`",
);

/// Lists who has access to an object.
///
/// The response has the grants on the object, the grants that it inherits, and the permissions of each subject of these
/// grants.
///
/// With `subject`, it has that subject alone, and says for each permission which grants decide. For a user, and for a
/// subject without grants, that takes `core.decision.read` on the object, and `core.grant.manage` there or
/// `core.user.read`.
#[describe(operation_id = "object_access", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's id or external id")),
    responses((status = 200, description = "One page of grants, with the permissions of their subjects",
               body = dto::ObjectAccess)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::ObjectAccess> {
    let object = request.path_object(&RequiredPermission::Core(CorePermission::GrantRead))?;
    let scope = Scope::Object(object.id);
    request.require(CorePermission::GrantRead, scope)?;
    let page = request.page_from_query()?;
    let is_known =
        |subject: &Subject| !matches!(subject, Subject::User(user) if request.is_outsider(*user, scope));
    // A name that the caller may not know to be unknown is treated as a user without grants.
    let only = match request.params.text(SUBJECT) {
        Some(text) => {
            Some(filters::subject(&request, text)?.filter(is_known).unwrap_or(Subject::User(UserId::UNKNOWN)))
        }
        None => None,
    };
    Ok(ApiResponse::ok(request.policy.version(), views::object_access(&request, &object, only, &page).await))
}
