//! The routes to sign in with a password and to sign out.

use super::attempt::{Attempt, Claim};
use axum::http::{Method, header};
use charter_api_types as dto;
use charter_control::{PasswordUsers, SecretText, SignInMethod, SignedIn};
use charter_http_core::{
    app::App,
    body::{Body, NoBody},
    codes, cookies, describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, PublicRequest},
    response::{ApiResponse, ApiResult},
};
use std::sync::Arc;

/// Signs in with a password.
///
/// The response contains the secret of the session, which is never shown again. With `cookie`, the secret is set as a
/// cookie instead. A user with a second factor gets 401 `second_factor_required`, and sends the request again with
/// `proof`.
#[describe(operation_id = "sign_in", tag = "me",
    request_body = dto::SignInRequest,
    responses((status = 201, description = "The new session", body = dto::SessionStarted)))]
pub(crate) async fn sign_in(
    request: PublicRequest,
    body: Body<dto::SignInRequest>,
) -> ApiResult<dto::SessionStarted> {
    let credentials = body.value;
    let config = Arc::clone(&request.app.config);
    if credentials.cookie {
        // This prevents another site from signing a visitor in to an account of the attacker.
        cookies::require_own_site(&config, &Method::POST, &request.headers)?;
    }
    let password = SecretText::new(credentials.password.into_inner());
    let proof = credentials.proof.map(super::proof_input::factor_proof).transpose()?;
    let origin = Some(request.sign_in_origin(SignInMethod::Password));
    let session = request
        .app
        .control
        .accounts()
        .sign_in_with_proof(origin, &credentials.username, password, proof.as_ref())
        .await;
    let mut attempt = Attempt::new(&request, SignInMethod::Password, Claim::Name(&credentials.username));
    attempt.factor = proof.as_ref();
    let session = attempt.finish(session.map_err(Problem::from))?;
    session_created(&request, session, credentials.cookie).await
}

/// Responds to a successful sign-in. The secret is in a cookie or in the body, never in both.
pub(crate) async fn session_created(
    request: &PublicRequest,
    session: SignedIn,
    in_cookie: bool,
) -> ApiResult<dto::SessionStarted> {
    let app = &request.app;
    let location = format!("/api/v1/user/me/sessions/{}", session.session);
    let set =
        || cookies::set_session(&app.config, session.secret.expose(), app.control.now(), session.expires_at);
    let cookie = in_cookie.then(set).flatten();
    let mut started = with_secret(app, session).await;
    started.secret.take_if(|_| in_cookie);
    Ok(ApiResponse::created(request.policy.version(), location, started).cookie(cookie))
}

/// Converts a new session, with the secret that is shown only once.
pub(crate) async fn with_secret(app: &App, session: SignedIn) -> dto::SessionStarted {
    let profile = app.control.accounts().profile(session.user).await;
    dto::SessionStarted {
        secret: Some(dto::Secret::new(session.secret.expose())),
        session: session.session,
        user: dto::UserRef {
            id: session.user,
            username: profile.as_ref().map(|p| p.username.to_string()),
            display_name: profile.and_then(|p| p.display_name).map(|name| name.to_string()),
            external_id: None,
            deleted: false,
        },
        expires_at: session.expires_at,
        must_change_password: session.must_change_password,
    }
}

/// Returns the ways to sign in to this installation.
#[describe(operation_id = "sign_in_ways", tag = "me",
    responses((status = 200, description = "The ways to sign in", body = dto::SignInMethods)))]
pub(crate) async fn sign_in_methods(request: PublicRequest) -> ApiResult<dto::SignInMethods> {
    let oidc = request.app.oidc.as_ref().map(|provider| dto::SignInProvider { name: provider.name.clone() });
    let password = *request.app.control.accounts().password_users() != PasswordUsers::None;
    Ok(ApiResponse::ok(
        request.policy.version(),
        dto::SignInMethods { password, oidc, demo: request.app.config.is_demo },
    ))
}

/// Ends the session of this request.
#[describe(operation_id = "sign_out", tag = "me",
    responses((status = 204, description = "The session ended")))]
pub(crate) async fn sign_out(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let by_cookie = !request.headers.contains_key(header::AUTHORIZATION);
    let expired_cookie = by_cookie.then(|| cookies::clear_session(&request.app.config)).flatten();
    match request
        .app
        .control
        .accounts()
        .sign_out(&request.authenticated, request.begin_command(body.hash).await?)
        .await?
    {
        Some(receipt) => Ok(ApiResponse::no_content(receipt.last).cookie(expired_cookie)),
        None => Err(Problem::new(
            codes::NO_SESSION,
            "you sent an API token, which has no session: revoke it instead",
        )),
    }
}
