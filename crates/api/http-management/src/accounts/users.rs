//! The routes for users.

use super::copied_access::{Access, FirstAccess};
use crate::{
    own_resources,
    views::{self, UserNames},
};
use charter_api_types as dto;
use charter_commands::{CancelDeletion, Command, ConfirmIdentity, LockOut, ReactivateUser, SuspendUser};
use charter_control::{IssuedResetLink, NewUser, ProfilePatch, SecretText};
use charter_events::{CorePermission, Hash, Offset, Profile, Scope, UserId, UserKind};
use charter_http::views::lists::search::{self, ADMINISTRATOR, GROUP, KIND, STATUS};
use charter_http_core::{
    body::{Body, NoBody, Patch},
    describe, lock_out,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::UserStatus;

pub(crate) const DETAILS: Parameter =
    Parameter::flag("details", "Whether each user has their groups and their last sign-in");

/// Lists all users.
///
/// Without `q` and `sort`, the oldest account comes first. With a search, a filter or an order, the response has
/// `total`. The filter `group` needs `core.group.read`. With `details`, the groups need that permission too, and the
/// last sign-in needs `core.audit.read`.
#[describe(operation_id = "list_users", tag = "users",
    responses((status = 200, description = "One page of users", body = dto::UserList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::UserList> {
    if request.integration().is_some() {
        return own_resources::users(&request).await;
    }
    request.require(CorePermission::UserRead, Scope::Global)?;
    let page = request.page_from_query()?;
    let filters = [KIND, STATUS, GROUP, ADMINISTRATOR];
    let mut total = None;
    let (views, next) = if search::is_requested(&request, &filters) {
        let found = search::users(&request, &page).await?;
        total = Some(found.total);
        (found.views, found.next)
    } else {
        page.take_page(request.policy.users_after(page.after()), |user| user.position)
    };
    // The log, which is all that a historical request needs, does not show profiles.
    let mut items: Vec<dto::User> = if request.has_core_permission_now(CorePermission::UserRead) {
        let names = UserNames::of(&request, views.iter().map(|view| view.id)).await;
        views.iter().map(|view| views::user(&request, view, &names)).collect()
    } else {
        views.iter().map(views::user_without_profile).collect()
    };
    if request.params.is_true(DETAILS)? {
        add_details(&request, &mut items).await?;
    }
    Ok(ApiResponse::ok(request.policy.version(), dto::UserList { items, next, total }))
}

async fn add_details(request: &AuthenticatedRequest, users: &mut [dto::User]) -> Result<(), Problem> {
    for user in users.iter_mut() {
        user.groups = groups_of(request, user.id);
    }
    if request.has_core_permission_now(CorePermission::AuditRead) {
        let accounts = request.app.control.accounts();
        accounts.flush_sign_ins().await;
        for user in users {
            user.last_sign_in = accounts.last_sign_in(user.id, request.now).await?;
        }
    }
    Ok(())
}

/// Returns `None` if the caller may not read the groups.
fn groups_of(request: &AuthenticatedRequest, user: UserId) -> Option<Vec<dto::GroupRef>> {
    if !request.has_core_permission(CorePermission::GroupRead, Scope::Global) && !request.is_own_user(user) {
        return None;
    }
    let named = request.policy.groups_of(user).filter(|group| request.may_name_group(*group));
    let groups = named.filter_map(|group| request.policy.group(group));
    Some(groups.map(|group| views::group_ref(request, &group)).collect())
}

/// Creates a user.
///
/// The account is active at once.
#[describe(operation_id = "create_user", tag = "users",
    request_body = dto::UserCreate,
    responses((status = 201, description = "The new user", body = dto::User)))]
pub(crate) async fn create(
    request: AuthenticatedRequest,
    body: Body<dto::UserCreate>,
) -> ApiResult<dto::User> {
    let Body { value: new, hash } = body;
    let wanted = FirstAccess {
        groups: &new.groups,
        same_access_as: new.same_access_as.as_deref(),
        leave_out: &new.leave_out,
    };
    let access = Access::of_new_account(&request, wanted)?;
    let profile = Profile {
        username: new.username,
        display_name: new.display_name,
        email: new.email,
        login_name: new.login_name,
        external_id: new.external_id,
        identity: None,
    };
    let password = new.password.map(|password| SecretText::new(password.into_inner()));
    let new = NewUser { kind: new.kind.unwrap_or(UserKind::Person), profile, password };
    let receipt = request
        .app
        .control
        .accounts()
        .register_user_with(
            request.caller.clone(),
            new,
            |user| access.commands_for(user),
            request.begin_command(hash).await?,
        )
        .await?;
    let id = UserId::new(receipt.created.ok_or_else(Problem::internal)?);
    let (user, changed_at) = user_after(&request, receipt.last, id).await?;
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/users/{id}"), user).etag(changed_at))
}

/// Returns a user.
///
/// `login:NAME` finds them by the name that they sign in with now.
#[describe(operation_id = "get_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "The user", body = dto::User)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::User> {
    request.require_for_directory(CorePermission::UserRead)?;
    let name = request.path_param("id");
    let id =
        request.find_user(name).or_else(|| by_login_name(&request, name)).ok_or_else(Problem::not_found)?;
    let (user, changed_at) = user_details(&request, id).await?;
    Ok(ApiResponse::ok(request.policy.version(), user).etag(changed_at))
}

/// Changes a user.
#[describe(operation_id = "edit_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body(content = dto::UserPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn patch(
    request: AuthenticatedRequest,
    body: Patch<dto::UserPatch>,
) -> ApiResult<dto::User> {
    let id = path_user(&request, CorePermission::UserEdit)?;
    let Patch { value, hash } = body;
    let patch = ProfilePatch {
        kind: value.kind,
        username: value.username,
        display_name: value.display_name,
        email: value.email,
        login_name: value.login_name,
        external_id: value.external_id,
        identity: None,
    };
    let receipt = request
        .app
        .control
        .accounts()
        .edit_user(request.caller.clone(), id, patch, request.begin_command(hash).await?)
        .await?;
    respond_with_user(&request, receipt.last, id).await
}

/// Suspends an account.
///
/// The user is signed out at once. Grants and memberships are kept. A directory can't lift the suspension, even if it
/// had suspended the account first. An invited user can't be suspended, but their link stops working.
#[describe(operation_id = "suspend_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn suspend(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserSuspend)?;
    match request.submit(SuspendUser { user }, body.hash).await {
        Ok(receipt) => respond_with_user(&request, receipt.last, user).await,
        Err(refusal) if request.policy.user(user).is_some_and(|user| user.status == UserStatus::Invited) => {
            Err(lock_out::after_refusal(&request, refusal, LockOut::Account(user), body.hash).await.problem)
        }
        Err(refusal) => Err(refusal),
    }
}

/// Reactivates a suspended account.
#[describe(operation_id = "reactivate_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn reactivate(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserSuspend)?;
    require_may_bring_back(&request, user).await?;
    submit_change(&request, user, ReactivateUser { user }, body.hash).await
}

/// Cancels a scheduled deletion.
///
/// The account is active again.
#[describe(operation_id = "restore_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn restore(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserDelete)?;
    require_may_bring_back(&request, user).await?;
    submit_change(&request, user, CancelDeletion { user }, body.hash).await
}

/// Sets the password of another user.
///
/// All sessions of the user end.
#[describe(operation_id = "reset_credential", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::CredentialResetRequest, responses((status = 204, description = "The password was changed")))]
pub(crate) async fn credential_reset(
    request: AuthenticatedRequest,
    body: Body<dto::CredentialResetRequest>,
) -> ApiResult<()> {
    let id = path_user(&request, CorePermission::UserEdit)?;
    let password = SecretText::new(body.value.password.expose());
    let meta = request.begin_command(body.hash).await?;
    let receipt =
        request.app.control.accounts().reset_password(request.caller.clone(), id, &password, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Links a user to an identity at the identity provider.
///
/// The user can then sign in with that identity. The caller needs the same permissions as to set the user's password.
/// All sessions of the user end.
#[describe(operation_id = "link_identity", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::Identity, responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn link_identity(
    request: AuthenticatedRequest,
    body: Body<dto::Identity>,
) -> ApiResult<dto::User> {
    let id = path_user(&request, CorePermission::UserEdit)?;
    let Body { value, hash } = body;
    let caller = request.caller.clone();
    let meta = request.begin_command(hash).await?;
    let receipt = request.app.control.accounts().set_identity(caller, id, Some(value.into()), meta).await?;
    respond_with_user(&request, receipt.last, id).await
}

/// Removes the link between a user and their identity at the identity provider.
///
/// The caller needs the same permissions as to link it. All sessions of the user end.
#[describe(operation_id = "unlink_identity", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 204, description = "The user has no linked identity")))]
pub(crate) async fn unlink_identity(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let id = path_user(&request, CorePermission::UserEdit)?;
    let caller = request.caller.clone();
    let meta = request.begin_command(body.hash).await?;
    let receipt = request.app.control.accounts().set_identity(caller, id, None, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Confirms the identity that another user linked to an account.
///
/// If the account has a keeper who is not trusted, this is a handover that leaves the identity and the address as they
/// are: the password, tokens, factors and sessions end. Only permanent administrators can send it.
#[describe(operation_id = "confirm_user_identity", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn confirm_identity(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserEdit)?;
    submit_change(&request, user, ConfirmIdentity { user }, body.hash).await
}

/// Creates a link with which a user sets a new password.
///
/// The link is sent to the user's e-mail address. Without an address, or if the server sends no e-mail, the response
/// contains the link, which is never shown again. All sessions of the user end, and earlier links stop working. The
/// link of a privileged account is never sent, and is shown only to another user who is trusted (409 `invalid_state`).
#[describe(operation_id = "send_reset_link", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "The link, or how it is delivered", body = dto::ResetLink)))]
pub(crate) async fn send_reset_link(
    request: AuthenticatedRequest,
    body: NoBody,
) -> ApiResult<dto::ResetLink> {
    let id = path_user(&request, CorePermission::UserEdit)?;
    let meta = request.begin_command(body.hash).await?;
    let IssuedResetLink { user, expires_at, link, receipt } =
        request.app.control.accounts().send_reset_link(request.caller.clone(), id, meta).await?;
    let after = request.after_version(receipt.last).await?;
    let link = dto::ResetLink {
        user: views::user_ref(&after, user).await,
        expires_at,
        delivery: if link.is_some() { dto::Delivery::Shown } else { dto::Delivery::Mailed },
        secret: link.as_ref().map(|link| dto::Secret::new(link.secret.expose())),
        link: link.and_then(|link| link.url).map(|url| dto::Secret::new(url.expose())),
    };
    Ok(ApiResponse::ok(receipt.last, link))
}

/// Returns the user of the path. Without the permission the result is 403, whether or not the user exists.
pub(crate) fn path_user(
    request: &AuthenticatedRequest,
    permission: CorePermission,
) -> Result<UserId, Problem> {
    request.require_for_directory(permission)?;
    request.find_user(request.path_param("id")).ok_or_else(Problem::not_found)
}

/// Login names belong to profiles, which neither an integration nor a reader of the log may search.
fn by_login_name(request: &AuthenticatedRequest, reference: &str) -> Option<UserId> {
    let name = reference.strip_prefix("login:")?;
    if request.integration().is_some() || request.as_of.is_some() {
        return None;
    }
    request.app.control.accounts().user_by_login_name(&request.policy, name)
}

/// A user without a key may have been erased before a restore, so only an administrator lets them in again.
async fn require_may_bring_back(request: &AuthenticatedRequest, user: UserId) -> Result<(), Problem> {
    let is_administrator = request.integration().is_none()
        && request.caller.user().is_some_and(|caller| request.policy.is_administrator(caller, request.now));
    if !is_administrator {
        request.app.control.accounts().require_key_to_return(user, Some(true)).await?;
    }
    Ok(())
}

async fn submit_change(
    request: &AuthenticatedRequest,
    user: UserId,
    command: impl Into<Command>,
    body: Hash,
) -> ApiResult<dto::User> {
    let receipt = request.submit(command, body).await?;
    respond_with_user(request, receipt.last, user).await
}

pub(crate) async fn respond_with_user(
    request: &AuthenticatedRequest,
    version: Offset,
    id: UserId,
) -> ApiResult<dto::User> {
    let (user, changed_at) = user_after(request, version, id).await?;
    Ok(ApiResponse::ok(version, user).etag(changed_at))
}

/// Returns a user at the version of a command.
async fn user_after(
    request: &AuthenticatedRequest,
    version: Offset,
    id: UserId,
) -> Result<(dto::User, Offset), Problem> {
    user_details(&request.after_version(version).await?, id).await
}

/// Returns a user, with their groups if the caller may read groups. Callers who may change users or read the log, but
/// may not read users, only see the id and the status. Names are encrypted in the log, so reading it reveals none.
async fn user_details(request: &AuthenticatedRequest, id: UserId) -> Result<(dto::User, Offset), Problem> {
    let view = request.policy.user(id).ok_or_else(Problem::not_found)?;
    if !request.has_core_permission_now(CorePermission::UserRead) && !request.is_own_user(id) {
        return Ok((views::user_without_profile(&view), view.changed_at));
    }
    let policy = &request.policy;
    let setters = [policy.password_set_by(id), policy.identity_set_by(id), policy.address_set_by(id)];
    let keepers = policy.keepers(id, request.now);
    let names =
        UserNames::of(request, setters.into_iter().flatten().chain(keepers.clone()).chain([id])).await;
    let mut user = views::user(request, &view, &names);
    // An integration learns nothing about who administers the installation.
    if request.integration().is_none() {
        let to_keeper = |keeper| dto::Keeper {
            user: names.user(keeper),
            trusted: policy.is_trusted_keeper(keeper, id, request.now),
        };
        user.keepers = Some(keepers.into_iter().map(to_keeper).collect());
        user.privileged = Some(policy.is_privileged(id, request.now));
    }
    if setters != [None; 3] {
        let [password, identity, email] = setters.map(|by| by.map(|by| names.user(by)));
        user.set_by = Some(dto::SetBy { password, identity, email });
    }
    user.groups = groups_of(request, id);
    Ok((user, view.changed_at))
}
