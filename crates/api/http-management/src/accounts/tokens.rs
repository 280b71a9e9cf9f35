//! The routes for API tokens: the caller's own, and those of users the caller may edit, such as services.

use crate::views::UserNames;
use charter_api_types as dto;
use charter_control::{IssuedToken, NewToken, SecretText, TokenInfo};
use charter_events::{CorePermission, Hash, Scope, TokenId, UserId};
use charter_http_core::{
    body::{Body, NoBody},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// Lists the caller's API tokens.
#[describe(operation_id = "tokens", tag = "me",
    responses((status = 200, description = "All valid tokens, at most 100", body = dto::List<dto::Token>)))]
pub(crate) async fn list_own(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Token>> {
    list_tokens(&request, request.user).await
}

/// Issues an API token for the caller.
///
/// The response contains the secret of the token, which is never shown again.
#[describe(operation_id = "issue_token", tag = "me",
    request_body = dto::TokenRequest,
    responses((status = 201, description = "The new token with its secret", body = dto::TokenIssued)))]
pub(crate) async fn issue_own(
    request: AuthenticatedRequest,
    body: Body<dto::TokenRequest>,
) -> ApiResult<dto::TokenIssued> {
    issue_token(&request, request.user, body, "/api/v1/user/me/tokens").await
}

/// Gives the token of this request a new secret.
///
/// The permissions and the expiry stay the same. The old secret stops working at once. The response contains the new
/// secret, which is never shown again.
#[describe(operation_id = "renew_token", tag = "me",
    responses((status = 200, description = "The token with its new secret", body = dto::TokenIssued)))]
pub(crate) async fn renew(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::TokenIssued> {
    let renewed = request
        .app
        .control
        .accounts()
        .renew_token(&request.authenticated, request.begin_command(body.hash).await?)
        .await?;
    let last = renewed.receipt.last;
    Ok(ApiResponse::ok(last, to_response(&request, renewed).await?))
}

/// Revokes an API token of the caller.
#[describe(operation_id = "revoke_token", tag = "me",
    params(("id" = String, Path, description = "The token's id")),
    responses((status = 204, description = "The token was revoked")))]
pub(crate) async fn revoke_own(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    revoke_token(&request, request.user, request.path_param("id"), body.hash).await
}

/// Lists the API tokens of a user.
#[describe(operation_id = "user_tokens", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "All valid tokens, at most 100", body = dto::List<dto::Token>)))]
pub(crate) async fn list_for_user(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Token>> {
    let user = path_user(&request)?;
    list_tokens(&request, user).await
}

/// Issues an API token for another user, such as a service.
///
/// A request with the token can do all that the user can do, so the caller must have the same permissions. The response
/// contains the secret of the token, which is never shown again.
#[describe(operation_id = "issue_user_token", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::TokenRequest,
    responses((status = 201, description = "The new token with its secret", body = dto::TokenIssued)))]
pub(crate) async fn issue_for_user(
    request: AuthenticatedRequest,
    body: Body<dto::TokenRequest>,
) -> ApiResult<dto::TokenIssued> {
    let user = path_user(&request)?;
    issue_token(&request, user, body, &format!("/api/v1/users/{user}/tokens")).await
}

/// Revokes an API token of a user.
#[describe(operation_id = "revoke_user_token", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id"),
           ("token" = String, Path, description = "The token's id")),
    responses((status = 204, description = "The token was revoked")))]
pub(crate) async fn revoke_for_user(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let user = path_user(&request)?;
    revoke_token(&request, user, request.path_param("token"), body.hash).await
}

/// Returns the user of the path. Without the permission the result is 403, whether or not the user exists.
fn path_user(request: &AuthenticatedRequest) -> Result<UserId, Problem> {
    request.require(CorePermission::UserEdit, Scope::Global)?;
    request.find_user(request.path_param("id")).ok_or_else(Problem::not_found)
}

async fn list_tokens(request: &AuthenticatedRequest, user: UserId) -> ApiResult<dto::List<dto::Token>> {
    request.require_unlimited_token()?;
    let tokens = request.app.control.accounts().tokens(user).await?;
    let names = maker_names(request, tokens.iter().filter_map(|token| token.made_by)).await;
    let items = tokens.into_iter().map(|token| to_dto(token, &names)).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Returns the names of the users who created tokens for others. It is empty if the caller may not read users.
async fn maker_names(request: &AuthenticatedRequest, users: impl IntoIterator<Item = UserId>) -> UserNames {
    if request.has_core_permission_now(CorePermission::UserRead) {
        UserNames::of(request, users).await
    } else {
        UserNames::default()
    }
}

fn to_dto(token: TokenInfo, names: &UserNames) -> dto::Token {
    dto::Token {
        id: token.id,
        name: token.name.to_string(),
        issued_at: token.issued_at,
        expires_at: token.expires_at,
        permissions: token.permissions,
        last_used: token.last_used,
        secret_lost: token.secret_lost,
        made_by: token.made_by.map(|maker| names.user(maker)),
    }
}

async fn issue_token(
    request: &AuthenticatedRequest,
    user: UserId,
    body: Body<dto::TokenRequest>,
    path: &str,
) -> ApiResult<dto::TokenIssued> {
    let Body { value: dto::TokenRequest { name, expires_at, permissions, password }, hash } = body;
    let password = password.map(|password| SecretText::new(password.into_inner()));
    request.app.control.accounts().require_recent_sign_in(&request.authenticated, password.as_ref()).await?;
    let new = NewToken { user, name, expires_at, permissions };
    let issued = request
        .app
        .control
        .accounts()
        .issue_token(request.caller.clone(), new, request.begin_command(hash).await?)
        .await?;
    let last = issued.receipt.last;
    let response = to_response(request, issued).await?;
    Ok(ApiResponse::created(last, format!("{path}/{}", response.token.id), response))
}

/// Returns a token with its secret, as it is at the version of the command.
async fn to_response(
    request: &AuthenticatedRequest,
    issued: IssuedToken,
) -> Result<dto::TokenIssued, Problem> {
    let after = request.after_version(issued.receipt.last).await?;
    let token = after.policy.token(issued.token).ok_or_else(Problem::internal)?;
    let names = maker_names(&after, token.made_by).await;
    let token = to_dto(TokenInfo::new(&token, None), &names);
    Ok(dto::TokenIssued { secret: dto::Secret::new(issued.secret.expose()), token })
}

async fn revoke_token(
    request: &AuthenticatedRequest,
    user: UserId,
    token: &str,
    body: Hash,
) -> ApiResult<()> {
    let token: TokenId = token.parse().map_err(|_| Problem::not_found())?;
    if request.policy.token(token).is_none_or(|known| known.user != user) {
        return Err(Problem::not_found());
    }
    let receipt = request
        .app
        .control
        .accounts()
        .revoke_token(request.caller.clone(), token, request.begin_command(body).await?)
        .await?;
    Ok(ApiResponse::no_content(receipt.last))
}
