//! The routes of the AuthZEN Authorization API 1.0.

use crate::{
    access_requests,
    request_dto::{Submission, TaskResponse},
};
use crate::{
    body::AuthzenBody,
    discovery, dto,
    evaluate::{evaluate, evaluate_all},
    search::{search_actions, search_resources, search_subjects},
};
use axum::http::Uri;
use charter_http_core::{
    body::Body,
    describe,
    request_context::{AuthenticatedRequest, PublicRequest},
    response::{ApiResponse, ApiResult},
};

/// Evaluates whether a subject may perform an action on a resource.
///
/// The decision for a subject, action or resource that does not exist is `false`.
#[describe(operation_id = "authzen_evaluation", tag = "authzen",
    request_body = dto::EvaluationRequest,
    responses((status = 200, description = "The decision", body = dto::Decision)))]
pub async fn evaluation(
    request: AuthenticatedRequest,
    AuthzenBody(question): AuthzenBody<dto::EvaluationRequest>,
) -> ApiResult<dto::Decision> {
    Ok(ApiResponse::ok(request.policy.version(), evaluate(&request, &question)))
}

/// Evaluates several requests at the same policy version.
#[describe(operation_id = "authzen_evaluations", tag = "authzen",
    request_body = dto::EvaluationsRequest,
    responses((status = 200, description = "The decisions, in the order of the evaluations", body = dto::Evaluations)))]
pub async fn evaluations(
    request: AuthenticatedRequest,
    AuthzenBody(questions): AuthzenBody<dto::EvaluationsRequest>,
) -> ApiResult<dto::Evaluations> {
    Ok(ApiResponse::ok(request.policy.version(), evaluate_all(&|one| evaluate(&request, one), questions)?))
}

/// Searches for the subjects that may perform an action on a resource.
#[describe(operation_id = "authzen_search_subject", tag = "authzen",
    request_body = dto::SubjectSearch,
    responses((status = 200, description = "One page of subjects", body = dto::SearchResults<dto::FoundEntity>)))]
pub async fn search_subject(
    request: AuthenticatedRequest,
    AuthzenBody(search): AuthzenBody<dto::SubjectSearch>,
) -> ApiResult<dto::SearchResults<dto::FoundEntity>> {
    Ok(ApiResponse::ok(request.policy.version(), search_subjects(&request, &search).await?))
}

/// Searches for the resources of a type on which a subject may perform an action.
#[describe(operation_id = "authzen_search_resource", tag = "authzen",
    request_body = dto::ResourceSearch,
    responses((status = 200, description = "One page of resources", body = dto::SearchResults<dto::FoundEntity>)))]
pub async fn search_resource(
    request: AuthenticatedRequest,
    AuthzenBody(search): AuthzenBody<dto::ResourceSearch>,
) -> ApiResult<dto::SearchResults<dto::FoundEntity>> {
    Ok(ApiResponse::ok(request.policy.version(), search_resources(&request, &search)?))
}

/// Searches for the actions that a subject may perform on a resource.
#[describe(operation_id = "authzen_search_action", tag = "authzen",
    request_body = dto::ActionSearch,
    responses((status = 200, description = "One page of actions", body = dto::SearchResults<dto::FoundAction>)))]
pub async fn search_action(
    request: AuthenticatedRequest,
    AuthzenBody(search): AuthzenBody<dto::ActionSearch>,
) -> ApiResult<dto::SearchResults<dto::FoundAction>> {
    Ok(ApiResponse::ok(request.policy.version(), search_actions(&request, &search)?))
}

/// Returns the metadata of the AuthZEN policy decision point.
#[describe(operation_id = "authzen_configuration", tag = "authzen",
    responses((status = 200, description = "The URLs of the AuthZEN API", body = dto::Configuration)))]
pub async fn configuration(request: PublicRequest, uri: Uri) -> ApiResult<dto::Configuration> {
    let document = discovery::configuration(&request.app.config, uri.authority(), &request.headers)?;
    Ok(ApiResponse::ok(request.policy.version(), document))
}

/// Requests access that an evaluation has denied with `context.access_request`.
///
/// It becomes an escalation of the caller, who must be the subject.
#[describe(operation_id = "authzen_request_access", tag = "authzen",
    request_body = Submission,
    responses((status = 201, description = "The request", body = TaskResponse),
        (status = 410, description = "The denial has expired")))]
pub async fn request_access(
    request: AuthenticatedRequest,
    uri: Uri,
    body: Body<Submission>,
) -> ApiResult<TaskResponse> {
    let urls = discovery::configuration(&request.app.config, uri.authority(), &request.headers);
    let command = access_requests::command(&request, body.value)?;
    let endpoint = urls?.access_request_endpoint;
    let receipt = request.submit(command, body.hash).await?;
    let response = access_requests::task(
        &request.after_version(receipt.last).await?,
        receipt.created.map(Into::into),
        &endpoint,
    )?;
    Ok(ApiResponse::created(receipt.last, response.task.status_endpoint.clone(), response))
}

/// Returns the state of an access request.
#[describe(operation_id = "authzen_access_request", tag = "authzen",
    params(("id" = String, Path, description = "Its id")),
    responses((status = 200, description = "The request", body = TaskResponse)))]
pub async fn access_request(request: AuthenticatedRequest, uri: Uri) -> ApiResult<TaskResponse> {
    let urls = discovery::configuration(&request.app.config, uri.authority(), &request.headers)?;
    Ok(ApiResponse::ok(
        request.policy.version(),
        access_requests::task(
            &request,
            request.path_param("id").parse().ok(),
            &urls.access_request_endpoint,
        )?,
    ))
}
