//! The handlers of `/Users`.

use crate::{
    attribute_selection::AttributeSelection,
    error::{ErrorType, bad_request},
    filter::ResourceType,
    group::exact_id,
    json_object::JsonObject,
    leavers, list,
    list_request::{ATTRIBUTES, EXCLUDED_ATTRIBUTES, ListRequest},
    location, patch,
    response::{ScimResponse, ScimResult},
    user::{self, UserResource},
    user_update::{Suspender, UserUpdate},
};
use charter_api_types as dto;
use charter_commands::{Code, LockOut, ScheduleDeletion};
use charter_control::{AccountChange, Precondition, Request, is_in_directory};
use charter_events::{CorePermission, Hash, Offset, Profile, Scope, UserId, UserKind};
use charter_http_core::{
    body::{NoBody, ScimBody},
    config::DELETION_GRACE_MICROSECONDS,
    describe, directory_refusals,
    problem::Problem,
    request_context::AuthenticatedRequest,
};
use charter_policy::{UserStatus, UserView};

/// Lists users.
///
/// Without `sortBy`, the oldest account comes first.
#[describe(operation_id = "scim_list_users", tag = "scim",
    responses((status = 200, description = "One page of users", body = dto::ScimList,
        content_type = "application/scim+json")))]
pub async fn list(request: AuthenticatedRequest) -> ScimResult {
    request.require(CorePermission::UserRead, Scope::Global)?;
    list::respond(&request, &[ResourceType::User], &ListRequest::from_query(&request)?).await
}

/// Searches for users, with the parameters in the body.
///
/// Personal data in a filter then does not appear in a URL.
#[describe(operation_id = "scim_search_users", tag = "scim",
    request_body(content = dto::ScimSearch, content_type = "application/scim+json"),
    responses((status = 200, description = "One page of users", body = dto::ScimList,
        content_type = "application/scim+json")))]
pub async fn search(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    request.require(CorePermission::UserRead, Scope::Global)?;
    list::respond(
        &request,
        &[ResourceType::User],
        &ListRequest::from_body(JsonObject::new(message.members)?)?,
    )
    .await
}

/// Creates the account of a person.
///
/// The account is always a new one. An account that only the caller has deleted gives up its login name, its external
/// id and its identity, and the two accounts become a finding.
#[describe(operation_id = "scim_create_user", tag = "scim",
    request_body(content = dto::ScimUser, content_type = "application/scim+json"),
    responses((status = 201, description = "The new user", body = dto::ScimUser,
        content_type = "application/scim+json")))]
pub async fn create(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    request.require(CorePermission::UserCreate, Scope::Global)?;
    request.require(CorePermission::UserRead, Scope::Global)?;
    let attributes = attributes(&request)?;
    let accounts = request.app.control.accounts();
    let is_stored = |id: &str| accounts.user_by_external_id(&request.policy, id).is_some();
    let new = UserUpdate::from_message(JsonObject::new(message.members)?)?.into_account(is_stored)?;
    let meta = request.begin_command(message.hash).await?;
    let provisioned = accounts.provision_user(request.caller.clone(), new, meta).await?;
    let after = request.after_version(provisioned.receipt.last).await?;
    let id = provisioned.receipt.created.map(UserId::new).ok_or_else(Problem::not_found)?;
    for deleted in provisioned.namesakes {
        directory_refusals::note_namesake(&request, deleted, id).await;
    }
    let response = user_response(&after, id, &attributes).await?;
    Ok(response.created(location::of_user(id)))
}

/// Returns a user.
#[describe(operation_id = "scim_get_user", tag = "scim",
    params(("id" = String, Path, description = "The user's id")),
    responses((status = 200, description = "The user", body = dto::ScimUser,
        content_type = "application/scim+json"),
        (status = 304, description = "The user has not changed since the version in `If-None-Match`")))]
pub async fn get(request: AuthenticatedRequest) -> ScimResult {
    let view = path_user(&request, CorePermission::UserRead)?;
    let response = user_response(&request, view.id, &attributes(&request)?).await?;
    Ok(response.or_not_modified(&request.headers))
}

/// Replaces a user.
///
/// Attributes that the message leaves out are removed, except for `active`. If the request is refused, `active: false`
/// still suspends the user. `active: true` lifts only a suspension by the caller.
#[describe(operation_id = "scim_replace_user", tag = "scim",
    params(("id" = String, Path, description = "The user's id")),
    request_body(content = dto::ScimUser, content_type = "application/scim+json"),
    responses((status = 200, description = "The changed user", body = dto::ScimUser,
        content_type = "application/scim+json")))]
pub async fn replace(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    change_or_lock_out(&request, message, |_, _, sent| UserUpdate::from_message(sent)).await
}

/// Changes a user.
///
/// If one operation fails, only `active: false` takes effect. `active: true` lifts only a suspension by the caller.
#[describe(operation_id = "scim_patch_user", tag = "scim",
    params(("id" = String, Path, description = "The user's id")),
    request_body(content = dto::ScimPatch, content_type = "application/scim+json"),
    responses((status = 200, description = "The changed user", body = dto::ScimUser,
        content_type = "application/scim+json")))]
pub async fn patch(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    change_or_lock_out(&request, message, patched).await
}

fn patched(user: UserId, profile: &Profile, message: JsonObject) -> Result<UserUpdate, Problem> {
    let mut update = UserUpdate::of_user(profile);
    for operation in patch::operations(ResourceType::User, user.as_uuid(), message)? {
        if !update.apply(
            &operation.name,
            operation.filter.as_ref(),
            operation.part.as_deref(),
            operation.op,
        )? {
            let detail = format!("unknown attribute `{}`", super::json_object::printable(&operation.name));
            return Err(bad_request(ErrorType::Path, detail));
        }
    }
    Ok(update)
}

/// Suspends an account and schedules its deletion.
///
/// SCIM no longer shows the user. Until the account is erased, it can be restored with `POST
/// /api/v1/users/{id}/restore`. If the deletion is refused, the user is still suspended, if the caller may do that.
#[describe(operation_id = "scim_delete_user", tag = "scim",
    params(("id" = String, Path, description = "The user's id")),
    responses((status = 204, description = "The deletion is scheduled")))]
pub async fn delete(request: AuthenticatedRequest, body: NoBody) -> ScimResult {
    let user = path_user(&request, CorePermission::UserDelete)?.id;
    let erase_at = request.now.saturating_add_micros(DELETION_GRACE_MICROSECONDS);
    let precondition = request.if_match.map(|changed_at| Precondition::Account { user, changed_at });
    let command = ScheduleDeletion { user, erase_at }.into();
    let submission = Request::new(request.caller.clone(), command, request.begin_command(body.hash).await?);
    match request.app.control.submit(Request { precondition, ..submission }).await {
        Ok(receipt) => Ok(ScimResponse::done(receipt.last)),
        Err(error) => Err(leavers::lock_out(&request, error.into(), LockOut::Account(user), body.hash).await),
    }
}

fn attributes(request: &AuthenticatedRequest) -> Result<AttributeSelection, Problem> {
    AttributeSelection::new(request.params.text(ATTRIBUTES), request.params.text(EXCLUDED_ATTRIBUTES))
}

/// Returns the user of the path. Without the permission the result is 403, whether or not the user exists.
fn path_user<'a>(
    request: &'a AuthenticatedRequest,
    permission: CorePermission,
) -> Result<UserView<'a>, Problem> {
    request.require(permission, Scope::Global)?;
    let id = exact_id(request.path_param("id")).map(UserId::new);
    let view =
        id.and_then(|id| request.policy.user(id)).filter(|user| is_in_directory(&request.policy, user));
    view.ok_or_else(Problem::not_found)
}

/// Changes the user of the path. The response contains the user, so reading users must be allowed too.
async fn change_or_lock_out(
    request: &AuthenticatedRequest,
    message: ScimBody,
    read: fn(UserId, &Profile, JsonObject) -> Result<UserUpdate, Problem>,
) -> ScimResult {
    request.require(CorePermission::UserEdit, Scope::Global)?;
    let view = path_user(request, CorePermission::UserRead)?;
    let whole = async {
        let profile = user::shown_profile(request, view.id).await?;
        let update = read(view.id, &profile, JsonObject::new(message.members.clone())?)?;
        let wants_active = update.active();
        let suspender = suspender(request, view.id);
        let wanted = update.into_change(&view, &profile, suspender)?;
        let response = change(request, &view, wanted, message.hash).await?;
        match wants_active.filter(|_| view.status == UserStatus::Suspended && suspender != Suspender::Caller)
        {
            Some(true) => directory_refusals::note_rehire(request, view.id).await,
            Some(false) => {
                directory_refusals::log_failure(directory_refusals::forget_rehire(request, view.id).await)
            }
            None => {}
        }
        Ok(response)
    };
    let refusal = match whole.await {
        Ok(response) => return Ok(response),
        Err(refusal) => refusal,
    };
    if !leavers::deactivates(request, message.members) {
        return Err(refusal);
    }
    Err(leavers::lock_out(request, refusal, LockOut::Account(view.id), message.hash).await)
}

fn suspender(request: &AuthenticatedRequest, user: UserId) -> Suspender {
    let policy = &request.policy;
    let may_suspend = || {
        request.has_core_permission(CorePermission::UserSuspend, Scope::Global)
            && !policy.has_or_will_have_administrators_grant(user, request.now)
    };
    match policy.suspended_only_by(user).and_then(|by| policy.user(by)) {
        Some(by) if by.id == request.user => Suspender::Caller,
        Some(by) if by.kind == UserKind::Service && may_suspend() => Suspender::OtherDirectory,
        _ => Suspender::Others,
    }
}

async fn change(
    request: &AuthenticatedRequest,
    view: &UserView<'_>,
    change: Option<AccountChange>,
    body: Hash,
) -> ScimResult {
    let attributes = attributes(request)?;
    let user = view.id;
    let Some(change) = change else {
        acknowledge_unchanged(request, view.changed_at, body).await?;
        return user_response(request, user, &attributes).await;
    };
    let meta = request.begin_command(body).await?;
    let change = AccountChange { expected_version: request.if_match, ..change };
    let receipt =
        request.app.control.accounts().change_account(request.caller.clone(), user, change, meta).await?;
    user_response(&request.after_version(receipt.last).await?, user, &attributes).await
}

/// Does for a request that changes nothing what its command would: checks `If-Match`, records the idempotency key, and
/// waits until the state is durable.
pub(crate) async fn acknowledge_unchanged(
    request: &AuthenticatedRequest,
    changed_at: Offset,
    body: Hash,
) -> Result<(), Problem> {
    let control = &request.app.control;
    let meta = request.begin_command(body).await?;
    let Some(expected) = request.if_match.filter(|expected| *expected != changed_at) else {
        control.acknowledge_unchanged(request.caller.clone(), meta).await?;
        return Ok(());
    };
    // If the request is repeated, the first one has changed the version.
    if control.earlier_receipt(&request.caller, &meta).await?.is_some() {
        return Ok(());
    }
    let detail = format!(
        "it has changed since version {expected}, and is now at version {changed_at}: read it again first"
    );
    Err(Problem::new(Code::Stale, detail))
}

/// Responds with a user as they are at the request's policy version.
async fn user_response(
    request: &AuthenticatedRequest,
    id: UserId,
    attributes: &AttributeSelection,
) -> ScimResult {
    let view = request
        .policy
        .user(id)
        .filter(|user| is_in_directory(&request.policy, user))
        .ok_or_else(Problem::not_found)?;
    let profile = user::shown_profile(request, id).await?;
    let resource = UserResource::new(&request.policy, view, Some(&profile), user::sees_groups(request));
    Ok(ScimResponse::ok(request.policy.version(), resource.to_json(attributes)?).with_etag(resource.etag()))
}
