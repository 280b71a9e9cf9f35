//! The list filter: what a user may list, as a condition for an application's own database.

use crate::views;
use charter_api_types as dto;
use charter_control::decision_log::Asked;
use charter_events::{ObjectId, Scope, UserId};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{FilterQuery, FilterReader};

/// Returns a condition that selects the objects of a type on which a user has a permission.
///
/// An application adds it to its own query, which sorts, counts and pages. The filter is of one policy version. It is
/// never cut: one with more than 100,000 ids is refused.
///
/// For another user, the caller needs `core.decision.read` on `within`, or platform-wide. The filter selects only
/// objects on which they have it, and `complete` says whether that leaves any out. For an integration, it
/// selects only what lies in its folder.
#[describe(operation_id = "filter", tag = "questions",
    request_body = dto::FilterRequest,
    responses((status = 200, description = "The filter", body = dto::FilterResponse)))]
pub(crate) async fn filter(
    request: AuthenticatedRequest,
    body: Body<dto::FilterRequest>,
) -> ApiResult<dto::FilterResponse> {
    let mut question = body.value;
    views::require_in_catalog(&request, &question.permission, "permission")?;
    let object_type = views::question_type(&request, &question.object_type)?;
    question.object_type = object_type.to_string();
    let find_folder = |text| request.object_ref(text, "within", &RequiredPermission::None);
    let within = question.within.as_deref().map(find_folder).transpose()?;
    let scope = within.map_or(request.widest_scope(), Scope::Object);
    let subject = views::question_subject(&request, question.user.as_deref(), scope)?;
    let asked = Asked::List { permission: question.permission.clone() };
    match within {
        Some(folder) => request.record_list_within(subject.user, asked, folder),
        None => request.record_use(subject.user, asked),
    }
    let user = subject.user.unwrap_or(UserId::UNKNOWN);
    let permission = request.policy.permission(question.permission.as_str());
    let does_not_apply = permission.is_some_and(|known| !known.applies_to_type(&object_type));

    let answer = evaluate(&request, &question, user, within)?;
    Ok(ApiResponse::ok(answer.policy_version, dto::FilterResponse { does_not_apply, ..answer }))
}

fn evaluate(
    request: &AuthenticatedRequest,
    question: &dto::FilterRequest,
    user: UserId,
    within: Option<ObjectId>,
) -> Result<dto::FilterResponse, Problem> {
    let query =
        FilterQuery { user, permission: &question.permission, object_type: &question.object_type, within };
    let filter =
        request.policy.list_filter(&query, reader_of(request, &query), request.now).map_err(Problem::from)?;
    let filter = request.policy.with_keys_of(&request.caller, filter);
    Ok(dto::FilterResponse {
        complete: filter.complete,
        all: filter.all,
        top: filter.top,
        parents: filter.parents,
        allow: filter.allow,
        deny: filter.deny,
        policy_version: filter.version,
        valid_until: filter.valid_until,
        does_not_apply: false,
    })
}

/// Nothing in a historical state is hidden from a caller who may read the log. Their token still limits their own
/// access.
fn reader_of<'a>(request: &'a AuthenticatedRequest, query: &FilterQuery<'_>) -> FilterReader<'a> {
    let is_limited_by_token = query.user == request.user && !request.caller.token_allows(query.permission);
    let is_audit_of_other = query.user != request.user && request.is_audit();
    if (request.as_of.is_some() || is_audit_of_other) && !is_limited_by_token {
        FilterReader::Unrestricted
    } else {
        FilterReader::Caller(&request.caller)
    }
}
