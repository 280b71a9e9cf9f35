//! Invitations and password resets. Both use one-time links.

use super::copied_access::{Access, FirstAccess};
use crate::sign_in::oidc::begin_link_command;
use charter_api_types as dto;
use charter_control::{EmailStatus, InvitationAcceptance, IssuedInvitation, SecretText};
use charter_events::{CorePermission, Profile, Scope, UserId};
use charter_http_core::{
    body::{Body, NoBody},
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, PublicRequest},
    response::{ApiResponse, ApiResult},
    views::{self, UserNames},
};
use charter_policy::UserStatus;

/// Invites a person.
///
/// The account can be used once the invitation is accepted; it can get grants before that, and with
/// `groups` and `same_access_as` in the same command.
///
/// The link is sent to the
/// given e-mail address. Without an address, or if the server sends no e-mail, the response contains the link, which is
/// never shown again.
#[describe(operation_id = "invite", tag = "users",
    request_body = dto::InvitationCreate,
    responses((status = 201, description = "The invitation", body = dto::Invitation)))]
pub(crate) async fn invite(
    request: AuthenticatedRequest,
    body: Body<dto::InvitationCreate>,
) -> ApiResult<dto::Invitation> {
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
    let invited = request
        .app
        .control
        .accounts()
        .invite_with(
            request.caller.clone(),
            profile,
            |user| access.commands_for(user),
            request.begin_command(hash).await?,
        )
        .await?;
    let location = format!("/api/v1/users/{}", invited.user);
    Ok(ApiResponse::created(invited.receipt.last, location, to_response(&request, invited).await?))
}

/// Lists the invitations that were not accepted yet, oldest first.
#[describe(operation_id = "list_invitations", tag = "users",
    responses((status = 200, description = "One page of invitations", body = dto::List<dto::PendingInvitation>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::PendingInvitation>> {
    request.require(CorePermission::UserRead, Scope::Global)?;
    let page = request.page_from_query()?;
    let waiting = request.policy.users_after(page.after()).filter(|user| user.status == UserStatus::Invited);
    let (views, next) = page.take_page(waiting, |user| user.position);
    let names = UserNames::of(&request, views.iter().map(|view| view.id)).await;
    let mut items = Vec::with_capacity(views.len());
    for view in views {
        let link = request.app.control.accounts().pending_invitation(view.id).await?;
        items.push(dto::PendingInvitation {
            user: names.user(view.id),
            expires_at: link.and_then(|link| link.expires_at),
            email_status: link.and_then(|link| link.email_status).map(|status| match status {
                EmailStatus::Sent => dto::EmailStatus::Sent,
                EmailStatus::Waiting => dto::EmailStatus::Waiting,
                EmailStatus::Failed => dto::EmailStatus::Failed,
            }),
        });
    }
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next }))
}

/// Sends a new link for an invitation.
///
/// The previous link stops working.
#[describe(operation_id = "resend_invitation", tag = "users",
    params(("id" = String, Path, description = "The id, username or external id of the invited user")),
    responses((status = 200, description = "The invitation with the new link", body = dto::Invitation)))]
pub(crate) async fn resend(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::Invitation> {
    let user = path_user(&request, CorePermission::UserCreate)?;
    let meta = request.begin_command(body.hash).await?;
    let invited = request.app.control.accounts().renew_invitation(request.caller.clone(), user, meta).await?;
    Ok(ApiResponse::ok(invited.receipt.last, to_response(&request, invited).await?))
}

/// Withdraws an invitation.
///
/// The account is deleted, and its names can be used again. This is refused as long as the account has grants or
/// memberships.
#[describe(operation_id = "withdraw_invitation", tag = "users",
    params(("id" = String, Path, description = "The id, username or external id of the invited user")),
    responses((status = 204, description = "The invitation was withdrawn")))]
pub(crate) async fn withdraw(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let user = path_user(&request, CorePermission::UserDelete)?;
    let meta = request.begin_command(body.hash).await?;
    let receipt =
        request.app.control.accounts().withdraw_invitation(request.caller.clone(), user, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Accepts an invitation and sets a password.
///
/// The link of the invitation is needed. After that, the user can sign in.
#[describe(operation_id = "accept_invitation", tag = "users",
    request_body = dto::InvitationAccept,
    responses((status = 201, description = "The user, who can sign in now", body = dto::UserRef)))]
pub(crate) async fn accept(
    request: PublicRequest,
    body: Body<dto::InvitationAccept>,
) -> ApiResult<dto::UserRef> {
    let Body { value: input, hash } = body;
    let acceptance = InvitationAcceptance {
        secret: SecretText::new(input.secret.into_inner()),
        password: SecretText::new(input.password.into_inner()),
        display_name: input.display_name,
    };
    let control = &request.app.control;
    let (id, receipt) =
        control.accounts().accept_invitation(acceptance, begin_link_command(&request, hash)?).await?;
    let profile = control.accounts().profile(id).await;
    let user = dto::UserRef {
        id,
        username: profile.as_ref().map(|profile| profile.username.to_string()),
        display_name: profile.and_then(|profile| profile.display_name).map(|name| name.to_string()),
        external_id: None,
        deleted: false,
    };
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/users/{id}"), user))
}

/// Requests a link to reset a forgotten password.
///
/// The response is the same whether or not the account exists. If the server sends no e-mail, every request is refused
/// with 409 `no_mail`.
#[describe(operation_id = "forgot_password", tag = "me",
    request_body = dto::ForgotPasswordRequest,
    responses((status = 204, description = "If the account exists, an e-mail with a link is sent")))]
pub(crate) async fn forgot_password(
    request: PublicRequest,
    body: Body<dto::ForgotPasswordRequest>,
) -> ApiResult<()> {
    request.app.control.accounts().request_password_reset_from(request.share, &body.value.username)?;
    Ok(ApiResponse::no_content(request.policy.version()))
}

/// Sets a new password with the link from an e-mail.
///
/// All sessions of the user end.
#[describe(operation_id = "reset_password", tag = "me",
    request_body = dto::ResetRequest,
    responses((status = 204, description = "The password was changed, and the user can sign in")))]
pub(crate) async fn reset_password(request: PublicRequest, body: Body<dto::ResetRequest>) -> ApiResult<()> {
    let Body { value: input, hash } = body;
    let secret = SecretText::new(input.secret.into_inner());
    let password = SecretText::new(input.password.into_inner());
    let meta = begin_link_command(&request, hash)?;
    let (_, receipt) =
        request.app.control.accounts().reset_password_with_link(&secret, &password, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Returns the user of the path. Without the permission the result is 403, whether or not the user exists.
fn path_user(request: &AuthenticatedRequest, permission: CorePermission) -> Result<UserId, Problem> {
    request.require(permission, Scope::Global)?;
    request.find_user(request.path_param("id")).ok_or_else(Problem::not_found)
}

async fn to_response(
    request: &AuthenticatedRequest,
    invited: IssuedInvitation,
) -> Result<dto::Invitation, Problem> {
    let IssuedInvitation { user, expires_at, link, receipt } = invited;
    let after = request.after_version(receipt.last).await?;
    Ok(dto::Invitation {
        user: views::user_ref(&after, user).await,
        expires_at,
        delivery: if link.is_some() { dto::Delivery::Shown } else { dto::Delivery::Mailed },
        secret: link.as_ref().map(|link| dto::Secret::new(link.secret.expose())),
        link: link.and_then(|link| link.url).map(|url| dto::Secret::new(url.expose())),
    })
}
