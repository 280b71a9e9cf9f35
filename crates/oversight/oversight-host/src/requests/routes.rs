//! The routes with which users ask for access, and answer.

use super::views;
use charter_api_types as dto;
use charter_commands::{
    Command, DeclineAccessRequest, GrantAccessRequest, OpenAccessRequest, WithdrawAccessRequest,
};
use charter_events::{
    AccessRequestId, CorePermission, ExternalId, Hash, ObjectReference, ObjectType, PermissionKey,
};
use charter_http::{handler_parts::content_of, views::access::overruled};
use charter_http_core::{
    body::{Body, NoBody},
    budget::{Unfinished, run_part},
    codes, describe, filtered_page,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::require_in_catalog,
};
use charter_policy::AccessRequest;
use uuid::Uuid;

const REFERENCE_FORM: &str = "must have the form `<type>:<id or external id>`, such as `folder:eu`";

pub(crate) const PERMISSION: Parameter =
    Parameter::text("permission", "Only roles that give this permission");
pub(crate) const STATE: Parameter = Parameter::one_of(
    "state",
    &["pending", "granted", "declined", "withdrawn", "lapsed"],
    "Only those in this state, as the caller knows it",
);
pub(crate) const VIEW: Parameter = Parameter::one_of(
    "view",
    &["own", "to_answer"],
    "Only the caller's own, or only those that wait for an answer that the caller can give",
);

filtered_page!(AccessRequestPage of dto::AccessRequest as List_AccessRequest);

/// Lists access requests, newest first.
///
/// A caller sees their own, and those on objects where they have `core.grant.read` or `core.grant.manage`. With
/// `core.audit.read` they see all. `view=own` leaves out those of others, and `view=to_answer` keeps those that wait
/// for an answer that the caller can give.
#[describe(operation_id = "list_access_requests", tag = "access-requests",
    responses((status = 200, description = "One page", body = AccessRequestPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<AccessRequestPage> {
    let page = request.page_from_query()?;
    let state = request.params.one_of(STATE)?;
    let view = request.params.one_of(VIEW)?;
    let before: AccessRequestId = page.start.key.parse().unwrap_or(Uuid::max().into());
    let complete = view.is_some()
        || request.has_core_permission_now(CorePermission::AuditRead)
        || request.reads_everywhere(CorePermission::GrantRead);
    let (rows, next) = {
        let policy = &request.policy;
        let newest_first: Box<dyn Iterator<Item = &AccessRequest>> = match view {
            Some("own") => Box::new(policy.access_requests_of(request.user).rev()),
            Some(_) => Box::new(
                policy.unfinished_access_requests().rev().filter(|it| views::can_answer(&request, it)),
            ),
            None => Box::new(policy.access_requests().rev()),
        };
        let found = newest_first.filter(|it| {
            it.id() < before
                && state.is_none_or(|state| views::state(&request, it).as_str() == state)
                && views::can_see(&request, it)
        });
        page.take_page_by_key(found, |it| it.id().to_string())
    };
    Ok(ApiResponse::ok(
        request.policy.version(),
        AccessRequestPage { items: views::requests(&request, &rows).await, next, complete },
    ))
}

/// Returns an access request.
#[describe(operation_id = "get_access_request", tag = "access-requests",
    params(("id" = String, Path, description = "Its id")),
    responses((status = 200, description = "The request", body = dto::AccessRequest)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::AccessRequest> {
    let id = path_id(&request)?;
    request
        .policy
        .access_request(id)
        .filter(|it| views::can_see(&request, it))
        .ok_or_else(Problem::not_found)?;
    Ok(ApiResponse::ok(request.policy.version(), to_response(&request, id).await?))
}

/// Lists the roles and permissions that the caller can ask for on an object.
///
/// The response is the same for an object that the caller can't see and for one that does not exist. With `permission`,
/// it has only the roles that give it.
#[describe(operation_id = "access_request_options", tag = "access-requests",
    params(("type" = String, Path, description = "The object's type"),
        ("id" = String, Path, description = "The object's id or external id")),
    responses((status = 200, description = "Roles and permissions", body = dto::AccessRequestOptions)))]
pub(crate) async fn options(request: AuthenticatedRequest) -> ApiResult<dto::AccessRequestOptions> {
    if request.integration().is_none() {
        request.require_unlimited_token()?;
    }
    let permission: Option<PermissionKey> = request.params.get(PERMISSION)?;
    if let Some(key) = &permission {
        require_in_catalog(&request, key, "permission")?;
    }
    let type_name = request.path_param("type");
    let known = request.object_type(type_name).ok_or_else(|| Problem::no_such("object type", type_name))?;
    let object = request.resolve_object_of(type_name, request.path_param("id"));
    let wanted = views::Wanted {
        object_type: &known.definition.name,
        read: &known.definition.read,
        object: object.and_then(|id| request.policy.object(id)).filter(|object| request.can_see(object)),
        permission: permission.as_ref(),
    };
    Ok(ApiResponse::ok(request.policy.version(), views::options(&request, &wanted).await))
}

/// Asks for a role, or for permissions, on an object.
///
/// It needs no permission. Those who may issue the grant are notified, and it lapses after 7 days without an answer.
/// The response, and all that the caller learns later but a yes, is the same for an object that they can't see and for
/// one that does not exist.
#[describe(operation_id = "request_access", tag = "access-requests",
    request_body(content = dto::AccessRequestCreate,
        example = json!({"object": "folder:eu", "permissions": ["core.folder.read"], "seconds": 3600})),
    responses((status = 201, description = "The request", body = dto::AccessRequest)))]
pub(crate) async fn create(
    request: AuthenticatedRequest,
    body: Body<dto::AccessRequestCreate>,
) -> ApiResult<dto::AccessRequest> {
    let dto::AccessRequestCreate { object, role, permissions, seconds, reason } = body.value;
    let (object_type, name) = parse_reference(&object)
        .ok_or_else(|| Problem::invalid_member(codes::INVALID_REFERENCE, "object", REFERENCE_FORM))?;
    let command = OpenAccessRequest {
        object: request.resolve_object_of(object_type.as_str(), name.as_str()),
        object_type: request.stored_type(&object_type),
        name,
        content: content_of(&request, role.as_deref(), permissions.as_deref())?,
        seconds,
        reason,
    };
    let receipt = request.submit(command, body.hash).await?;
    let id = receipt.created.ok_or_else(Problem::internal)?.into();
    let created = response_after_command(&request.after_version(receipt.last).await?, id).await?;
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/access-requests/{id}"), created))
}

/// Answers a request with the grant that it asks for.
///
/// The caller needs what issuing that grant needs, and is refused in the same way.
#[describe(operation_id = "grant_access_request", tag = "access-requests",
    params(("id" = String, Path, description = "Its id")),
    request_body = dto::AccessRequestGrant,
    responses((status = 200, description = "The request", body = dto::AccessRequest)))]
pub(crate) async fn grant(
    request: AuthenticatedRequest,
    body: Body<dto::AccessRequestGrant>,
) -> ApiResult<dto::AccessRequest> {
    let dto::AccessRequestGrant { seconds, reason } = body.value;
    submit(&request, GrantAccessRequest { request: path_id(&request)?, seconds, reason }, body.hash).await
}

/// Answers a request with a no.
///
/// Only a caller who could grant it can decline it.
#[describe(operation_id = "decline_access_request", tag = "access-requests",
    params(("id" = String, Path, description = "Its id")),
    request_body(content = dto::AccessRequestDecline, example = json!({"reason": "Ask for the one server, please."})),
    responses((status = 200, description = "The request", body = dto::AccessRequest)))]
pub(crate) async fn decline(
    request: AuthenticatedRequest,
    body: Body<dto::AccessRequestDecline>,
) -> ApiResult<dto::AccessRequest> {
    submit(
        &request,
        DeclineAccessRequest { request: path_id(&request)?, reason: body.value.reason },
        body.hash,
    )
    .await
}

/// Withdraws a pending request of the caller.
#[describe(operation_id = "withdraw_access_request", tag = "access-requests",
    params(("id" = String, Path, description = "Its id")),
    responses((status = 200, description = "The request", body = dto::AccessRequest)))]
pub(crate) async fn withdraw(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::AccessRequest> {
    submit(&request, WithdrawAccessRequest { request: path_id(&request)? }, body.hash).await
}

async fn submit(
    request: &AuthenticatedRequest,
    command: impl Into<Command>,
    body: Hash,
) -> ApiResult<dto::AccessRequest> {
    let receipt = request.submit(command, body).await?;
    let after = request.after_version(receipt.last).await?;
    Ok(ApiResponse::ok(receipt.last, response_after_command(&after, path_id(request)?).await?))
}

async fn response_after_command(
    after: &AuthenticatedRequest,
    id: AccessRequestId,
) -> Result<dto::AccessRequest, Problem> {
    let show = |after| async move { to_response(&after, id).await };
    let shown = run_part(after, show).await.map_err(Unfinished::after_command)??;
    let issued = after.policy.access_request(id).and_then(|it| it.answer.as_ref()?.grant);
    let warnings = Vec::from_iter(overruled::warning(after, issued.as_slice()).await);
    Ok(dto::AccessRequest { warnings, ..shown })
}

async fn to_response(
    request: &AuthenticatedRequest,
    id: AccessRequestId,
) -> Result<dto::AccessRequest, Problem> {
    let found = request.policy.access_request(id).ok_or_else(Problem::internal)?;
    views::requests(request, &[found]).await.pop().ok_or_else(Problem::internal)
}

fn path_id(request: &AuthenticatedRequest) -> Result<AccessRequestId, Problem> {
    request.path_param("id").parse().map_err(|_| Problem::not_found())
}

fn parse_reference(text: &str) -> Option<(ObjectType, ExternalId)> {
    let ObjectReference { object_type, name } = ObjectReference::parse(text)?;
    Some((object_type.parse().ok()?, name.parse().ok()?))
}
