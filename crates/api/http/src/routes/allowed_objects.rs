//! The objects of a type on which a user has a permission, with their names and paths or without.

use crate::views::{self, AllowedObjectsPage, access::allowed_objects_json::allowed_objects_json};
use charter_api_types as dto;
use charter_events::Offset;
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult, JsonText},
};
use charter_policy::ListedObject;
use std::borrow::Cow;

/// Searches for the objects of a type on which a user has a permission.
///
/// For another user, only objects are returned on which the caller may read decisions. `complete` says whether
/// that leaves any out.
#[describe(operation_id = "allowed_objects", tag = "questions",
    request_body = dto::AllowedObjectsRequest,
    responses((status = 200, description = "One page of objects", body = dto::AllowedObjectsResponse)))]
pub(crate) async fn objects(
    request: AuthenticatedRequest,
    body: Body<dto::AllowedObjectsRequest>,
) -> ApiResult<JsonText> {
    let Found { page, does_not_apply } = find(&request, &body.value)?;
    Ok(ApiResponse::ok(request.policy.version(), allowed_objects_json(&request, &page, does_not_apply)?))
}

/// One page of the ids of the objects on which a user has a permission.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub(crate) struct ShortAllowedObjectsResponse<'a> {
    /// `false` if objects were left out of this page, because the caller may not read decisions on them.
    complete: bool,
    /// Whether the user has the permission on every object of the type, also on later ones.
    all: bool,
    /// The external id of each object on this page. An object without an external id has its own id here.
    #[schema(value_type = Vec<String>)]
    external_ids: Vec<Cow<'a, str>>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// The policy version that this page was evaluated at.
    #[schema(value_type = u64)]
    policy_version: Offset,
    /// Present if the catalog does not list the permission for this type of object.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    does_not_apply: bool,
}

/// Returns only the ids of allowed objects.
///
/// The request and its refusals are those of `POST /api/v1/allowed-objects`.
#[describe(operation_id = "allowed_objects_short", tag = "questions",
    request_body = dto::AllowedObjectsRequest,
    responses((status = 200, description = "One page of ids", body = ShortAllowedObjectsResponse<'_>)))]
pub(crate) async fn short(
    request: AuthenticatedRequest,
    body: Body<dto::AllowedObjectsRequest>,
) -> ApiResult<JsonText> {
    let Found { page, does_not_apply } = find(&request, &body.value)?;
    let answer = ShortAllowedObjectsResponse {
        complete: page.complete,
        all: page.all,
        external_ids: page.objects.iter().map(ListedObject::key_or_id).collect(),
        next: page.next,
        policy_version: request.policy.version(),
        does_not_apply,
    };
    Ok(ApiResponse::ok(request.policy.version(), JsonText::of(&answer)?))
}

struct Found<'a> {
    page: AllowedObjectsPage<'a>,
    does_not_apply: bool,
}

fn find<'a>(
    request: &'a AuthenticatedRequest,
    question: &dto::AllowedObjectsRequest,
) -> Result<Found<'a>, Problem> {
    views::require_for_objects(request, &question.permission, "permission")?;
    let of = views::question_type(request, &question.object_type)?;
    let subject = views::question_subject(request, question.user.as_deref(), request.widest_scope())?;
    request.require_current_list(subject.user, of.as_str(), request.widest_scope())?;
    let filter = [&format!("{:?}", subject.user), question.permission.as_str(), of.as_str()];
    let page = request.page_from_body(&filter, question.limit, question.cursor.as_deref())?;
    let permission = request.policy.permission(question.permission.as_str());
    Ok(Found {
        page: views::allowed_objects(request, &subject, &question.permission, of.as_str(), &page),
        does_not_apply: permission.is_some_and(|known| !known.applies_to_type(&of)),
    })
}
