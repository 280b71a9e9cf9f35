//! The routes that list and end sessions: the caller's own, another user's, and everyone's.

use charter_api_types as dto;
use charter_commands::{Code, Refusal};
use charter_control::{Credential, SignInMethod};
use charter_events::{CorePermission, Hash, Scope, SessionId, UserId};
use charter_http_core::{
    body::NoBody,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// Lists the caller's sessions.
#[describe(operation_id = "sessions", tag = "me",
    responses((status = 200, description = "All active sessions, at most 100", body = dto::List<dto::Session>)))]
pub(crate) async fn list_own(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Session>> {
    list(&request, request.user).await
}

/// Ends all sessions of the caller, including the current one.
#[describe(operation_id = "end_sessions", tag = "me",
    responses((status = 204, description = "The sessions ended")))]
pub(crate) async fn end_all_own(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let meta = request.begin_command(body.hash).await?;
    let accounts = request.app.control.accounts();
    let receipt = accounts.end_sessions(request.caller.clone(), request.user, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Ends a session of the caller.
#[describe(operation_id = "end_session", tag = "me",
    params(("id" = String, Path, description = "The session's id")),
    responses((status = 204, description = "The session ended")))]
pub(crate) async fn end_own(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    end(&request, request.user, request.path_param("id"), body.hash).await
}

/// Lists the sessions of a user.
///
/// Only an administrator sees those of an administrator.
#[describe(operation_id = "user_sessions", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "All active sessions, at most 100", body = dto::List<dto::Session>)))]
pub(crate) async fn list_for_user(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Session>> {
    list(&request, path_user(&request)?).await
}

/// Ends all sessions of a user.
///
/// They can sign in again, and their tokens and links still work.
#[describe(operation_id = "end_user_sessions", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 204, description = "The sessions ended")))]
pub(crate) async fn end_all_for_user(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let user = path_user(&request)?;
    let meta = request.begin_command(body.hash).await?;
    let receipt = request.app.control.accounts().sign_user_out(request.caller.clone(), user, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Ends a session of a user.
#[describe(operation_id = "end_user_session", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id"),
           ("session" = String, Path, description = "The session's id")),
    responses((status = 204, description = "The session ended")))]
pub(crate) async fn end_for_user(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    end(&request, path_user(&request)?, request.path_param("session"), body.hash).await
}

/// Ends the sessions of all users, except the one of this request.
///
/// Only an administrator can. Users can sign in again, and their tokens and links still work.
#[describe(operation_id = "end_all_sessions", tag = "users",
    responses((status = 204, description = "The sessions ended")))]
pub(crate) async fn end_for_everyone(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let meta = request.begin_command(body.hash).await?;
    let receipt = request.app.control.accounts().sign_everyone_out(&request.authenticated, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Returns the user of the path. Sessions show where a user works, so only a caller who may end them sees them.
fn path_user(request: &AuthenticatedRequest) -> Result<UserId, Problem> {
    request.require(CorePermission::UserEdit, Scope::Global)?;
    let user = request.find_user(request.path_param("id")).ok_or_else(Problem::not_found)?;
    let is_protected = user != request.user && request.policy.is_or_will_be_administrator(user, request.now);
    if is_protected && !request.policy.is_administrator(request.user, request.now) {
        let detail = "only an administrator can see and end the sessions of an administrator";
        return Err(Refusal::new(Code::NotHeld, detail).into());
    }
    Ok(user)
}

async fn list(request: &AuthenticatedRequest, user: UserId) -> ApiResult<dto::List<dto::Session>> {
    request.require_unlimited_token()?;
    let sessions = request.app.control.accounts().sessions(user).await?;
    let items = sessions
        .into_iter()
        .map(|session| dto::Session {
            id: session.id,
            began_at: session.began_at,
            expires_at: session.expires_at,
            last_used: session.last_used,
            current: request.authenticated.credential == Credential::Session(session.id),
            began_by: session.origin.as_ref().map(|origin| began_by(origin.method)),
            address: session.origin.as_ref().and_then(|origin| origin.address),
            user_agent: session.origin.and_then(|origin| origin.user_agent),
        })
        .collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

pub(crate) const fn began_by(method: SignInMethod) -> dto::BeganBy {
    match method {
        SignInMethod::Password => dto::BeganBy::Password,
        SignInMethod::IdentityProvider => dto::BeganBy::IdentityProvider,
        SignInMethod::DeviceCode => dto::BeganBy::DeviceCode,
        SignInMethod::Link => dto::BeganBy::Link,
    }
}

/// The command can't know whose a session is, so that is checked here.
async fn end(request: &AuthenticatedRequest, user: UserId, session: &str, body: Hash) -> ApiResult<()> {
    let session: SessionId = session.parse().map_err(|_| Problem::not_found())?;
    let accounts = request.app.control.accounts();
    if !accounts.sessions(user).await?.iter().any(|known| known.id == session) {
        return Err(Problem::not_found());
    }
    let meta = request.begin_command(body).await?;
    let receipt = accounts.end_session(request.caller.clone(), user, session, meta).await?;
    Ok(ApiResponse::no_content(receipt.last))
}
