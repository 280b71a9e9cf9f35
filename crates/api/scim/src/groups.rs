//! The handlers of `/Groups`.

use crate::{
    attribute_selection::AttributeSelection,
    error::{ErrorType, bad_request},
    filter::ResourceType,
    group::{GroupResource, GroupUpdate, exact_id},
    json_object::JsonObject,
    leavers, list,
    list_request::{ATTRIBUTES, EXCLUDED_ATTRIBUTES, ListRequest},
    location, patch,
    response::{ScimResponse, ScimResult},
    users::acknowledge_unchanged,
};
use charter_api_types as dto;
use charter_commands::{DeleteGroup, LockOut};
use charter_control::GroupChange;
use charter_events::{CorePermission, GroupId, Hash, Scope};
use charter_http_core::{
    body::{NoBody, ScimBody},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
};
use charter_policy::GroupView;

/// Lists groups.
///
/// Without `sortBy`, the oldest group comes first.
#[describe(operation_id = "scim_list_groups", tag = "scim",
    responses((status = 200, description = "One page of groups", body = dto::ScimList,
        content_type = "application/scim+json")))]
pub async fn list(request: AuthenticatedRequest) -> ScimResult {
    request.require(CorePermission::GroupRead, Scope::Global)?;
    list::respond(&request, &[ResourceType::Group], &ListRequest::from_query(&request)?).await
}

/// Searches for groups, with the parameters in the body.
#[describe(operation_id = "scim_search_groups", tag = "scim",
    request_body(content = dto::ScimSearch, content_type = "application/scim+json"),
    responses((status = 200, description = "One page of groups", body = dto::ScimList,
        content_type = "application/scim+json")))]
pub async fn search(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    request.require(CorePermission::GroupRead, Scope::Global)?;
    list::respond(
        &request,
        &[ResourceType::Group],
        &ListRequest::from_body(JsonObject::new(message.members)?)?,
    )
    .await
}

/// Creates a group with its members.
///
/// If one part fails, nothing is changed.
#[describe(operation_id = "scim_create_group", tag = "scim",
    request_body(content = dto::ScimGroup, content_type = "application/scim+json"),
    responses((status = 201, description = "The new group", body = dto::ScimGroup,
        content_type = "application/scim+json")))]
pub async fn create(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    request.require(CorePermission::GroupCreate, Scope::Global)?;
    request.require(CorePermission::GroupRead, Scope::Global)?;
    let attributes = attributes(&request)?;
    let new = GroupUpdate::from_message(&request, JsonObject::new(message.members)?)?.into_group()?;
    let meta = request.begin_command(message.hash).await?;
    let receipt = request.app.control.accounts().provision_group(request.caller.clone(), new, meta).await?;
    let id = GroupId::new(receipt.created.ok_or_else(Problem::internal)?);
    let response = group_response(&request.after_version(receipt.last).await?, id, &attributes)?;
    Ok(response.created(location::of_group(id)))
}

/// Returns a group.
#[describe(operation_id = "scim_get_group", tag = "scim",
    params(("id" = String, Path, description = "The group's id")),
    responses((status = 200, description = "The group", body = dto::ScimGroup,
        content_type = "application/scim+json"),
        (status = 304, description = "The group has not changed since the version in `If-None-Match`")))]
pub async fn get(request: AuthenticatedRequest) -> ScimResult {
    let view = path_group(&request, CorePermission::GroupRead)?;
    Ok(group_response(&request, view.id, &attributes(&request)?)?.or_not_modified(&request.headers))
}

/// Replaces a group.
///
/// If `members` is absent, the members stay; an empty list removes them all. If one part fails, only the removals of
/// members are made.
#[describe(operation_id = "scim_replace_group", tag = "scim",
    params(("id" = String, Path, description = "The group's id")),
    request_body(content = dto::ScimGroup, content_type = "application/scim+json"),
    responses((status = 200, description = "The changed group", body = dto::ScimGroup,
        content_type = "application/scim+json")))]
pub async fn replace(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    let view = editable(&request)?;
    let update =
        JsonObject::new(message.members.clone()).and_then(|sent| GroupUpdate::from_message(&request, sent));
    change_or_lock_out(&request, view, update, message).await
}

/// Changes a group and its members.
///
/// If one operation fails, only the removals of members are made.
#[describe(operation_id = "scim_patch_group", tag = "scim",
    params(("id" = String, Path, description = "The group's id")),
    request_body(content = dto::ScimPatch, content_type = "application/scim+json"),
    responses((status = 200, description = "The changed group", body = dto::ScimGroup,
        content_type = "application/scim+json")))]
pub async fn patch(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    let view = editable(&request)?;
    let update = JsonObject::new(message.members.clone()).and_then(|sent| patched(&request, view, sent));
    change_or_lock_out(&request, view, update, message).await
}

fn patched(
    request: &AuthenticatedRequest,
    view: GroupView<'_>,
    message: JsonObject,
) -> Result<GroupUpdate, Problem> {
    let resource = GroupResource { view, policy: &request.policy };
    let mut update = GroupUpdate::default();
    for operation in patch::operations(ResourceType::Group, view.id.as_uuid(), message)? {
        let filter = operation.filter.as_ref();
        let part = operation.part.as_deref();
        if !update.apply(request, Some(&resource), &operation.name, filter, part, operation.op)? {
            let detail = format!("unknown attribute `{}`", super::json_object::printable(&operation.name));
            return Err(bad_request(ErrorType::Path, detail));
        }
    }
    Ok(update)
}

/// Deletes a group, with its memberships and grants.
///
/// If the deletion is refused, the members are still removed, as far as the caller may remove them.
#[describe(operation_id = "scim_delete_group", tag = "scim",
    params(("id" = String, Path, description = "The group's id")),
    responses((status = 204, description = "The group was deleted")))]
pub async fn delete(request: AuthenticatedRequest, body: NoBody) -> ScimResult {
    let group = path_group(&request, CorePermission::GroupDelete)?.id;
    let refusal = match request.submit(DeleteGroup { group }, body.hash).await {
        Ok(receipt) => return Ok(ScimResponse::done(receipt.last)),
        Err(refusal) => refusal,
    };
    let users = request.policy.members(group).collect();
    Err(leavers::lock_out(&request, refusal, LockOut::Members { group, users }, body.hash).await)
}

fn attributes(request: &AuthenticatedRequest) -> Result<AttributeSelection, Problem> {
    AttributeSelection::new(request.params.text(ATTRIBUTES), request.params.text(EXCLUDED_ATTRIBUTES))
}

/// Returns the group of the path. Without the permission the result is 403, whether or not the group exists.
fn path_group<'a>(
    request: &'a AuthenticatedRequest,
    permission: CorePermission,
) -> Result<GroupView<'a>, Problem> {
    request.require(permission, Scope::Global)?;
    let id = exact_id(request.path_param("id")).map(GroupId::new);
    id.and_then(|id| request.policy.group(id))
        .filter(|view| crate::user::is_directory_group(&request.policy, view))
        .ok_or_else(Problem::not_found)
}

/// Returns the group of the path for a change. The response contains the group, so reading it must be allowed too.
fn editable(request: &AuthenticatedRequest) -> Result<GroupView<'_>, Problem> {
    request.require(CorePermission::GroupManage, Scope::Global)?;
    path_group(request, CorePermission::GroupRead)
}

async fn change_or_lock_out(
    request: &AuthenticatedRequest,
    view: GroupView<'_>,
    update: Result<GroupUpdate, Problem>,
    message: ScimBody,
) -> ScimResult {
    // Read the removals first, because the limit of work ends with the first command.
    let users =
        leavers::removed_members(request, &GroupResource { view, policy: &request.policy }, message.members);
    let wanted = update.and_then(GroupUpdate::into_change);
    let joiners = wanted.iter().flat_map(|change| change.members.added()).collect();
    let whole = async { change(request, &view, wanted?, message.hash).await };
    let refusal = match whole.await {
        Ok(response) => return Ok(response),
        Err(refusal) => refusal,
    };
    crate::refusals::store_joiners(request, view.id, &refusal, joiners).await;
    Err(leavers::lock_out(request, refusal, LockOut::Members { group: view.id, users }, message.hash).await)
}

async fn change(
    request: &AuthenticatedRequest,
    view: &GroupView<'_>,
    change: GroupChange,
    body: Hash,
) -> ScimResult {
    let attributes = attributes(request)?;
    let group = view.id;
    let mut meta = request.begin_command(body).await?;
    // The expected version applies to the change as a whole, not to each of its commands.
    meta.if_match = None;
    let change = GroupChange { expected_version: request.if_match, ..change };
    match request.app.control.accounts().change_group(request.caller.clone(), group, change, meta).await? {
        Some(receipt) => group_response(&request.after_version(receipt.last).await?, group, &attributes),
        None => {
            acknowledge_unchanged(request, view.changed_at, body).await?;
            group_response(request, group, &attributes)
        }
    }
}

/// Responds with a group as it is at the request's policy version.
fn group_response(
    request: &AuthenticatedRequest,
    id: GroupId,
    attributes: &AttributeSelection,
) -> ScimResult {
    let view = request.policy.group(id).ok_or_else(Problem::not_found)?;
    let resource = GroupResource { view, policy: &request.policy };
    Ok(ScimResponse::ok(request.policy.version(), resource.to_json(attributes)).with_etag(resource.etag()))
}
