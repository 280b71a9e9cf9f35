//! The list filter: what a user may list, as a condition for an application's own database.

use crate::views;
use charter_api_types as dto;
use charter_control::decision_log::Asked;
use charter_events::{ObjectId, ObjectType, Scope, UserId};
use charter_http_core::{
    body::Body,
    codes::{self, Code},
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{FilterQuery, FilterReader};

const PARENT_TYPES_MAX: usize = 100;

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
    views::require_for_objects(&request, &question.permission, "permission")?;
    let object_type = views::question_type(&request, &question.object_type)?;
    question.object_type = object_type.to_string();
    let find_folder = |text| request.object_ref(text, "within", &RequiredPermission::None);
    let within = question.within.as_deref().map(find_folder).transpose()?;
    let scope = within.map_or(request.widest_scope(), Scope::Object);
    let subject = views::question_subject(&request, question.user.as_deref(), scope)?;
    request.require_current_list(subject.user, object_type.as_str(), scope)?;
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
    let policy = &request.policy;
    let parent_types =
        question.parent_types.as_deref().map(|names| container_types(request, names)).transpose()?;
    let found =
        policy.container_filter(&query, parent_types.as_deref(), reader_of(request, &query), request.now)?;
    let understands_containers = question.containers || parent_types.is_some();
    if let Some(container_type) = found.container_parents.keys().next().filter(|_| !understands_containers) {
        let detail = format!(
            "the filter depends on containers of the type `{}`: name the `parent_types` of your table, or send \
             `\"containers\": true`, and read `container_parents`",
            request.type_name(container_type)
        );
        return Err(Problem::invalid_member(codes::CONTAINERS_NOT_UNDERSTOOD, "containers", detail));
    }
    let found = found.map_ids(|id| policy.key_or_id(&request.caller, id));
    let by_type = found.container_parents.into_iter();
    let filter = found.base;
    Ok(dto::FilterResponse {
        complete: filter.complete,
        all: filter.all,
        top: filter.top,
        parents: filter.parents,
        container_parents: by_type.map(|(name, ids)| (request.type_name(&name).to_string(), ids)).collect(),
        application_folder: request.integration().map(|it| policy.key_or_id(&request.caller, it.folder)),
        allow: filter.allow,
        deny: filter.deny,
        policy_version: filter.version,
        valid_until: filter.valid_until,
        does_not_apply: false,
    })
}

/// Resolves the member `parent_types`.
fn container_types(request: &AuthenticatedRequest, names: &[String]) -> Result<Vec<ObjectType>, Problem> {
    const FIELD: &str = "parent_types";
    if names.len() > PARENT_TYPES_MAX {
        let detail = format!("must have at most {PARENT_TYPES_MAX} types");
        return Err(Problem::invalid_member(Code::LimitExceeded, FIELD, detail));
    }
    let mut types = Vec::new();
    for name in names {
        let stored = views::question_type(request, name).map_err(|problem| problem.with_field(FIELD))?;
        if !request.policy.is_container_type(stored.as_str()) {
            let detail = format!("objects of the type `{name}` hold no other objects");
            return Err(Problem::invalid_member(Code::NotAFolder, FIELD, detail));
        }
        types.push(stored);
    }
    Ok(types)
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
