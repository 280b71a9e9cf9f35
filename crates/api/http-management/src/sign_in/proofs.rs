//! The routes with which a user proves who they are: the challenge before a second factor, and the step-up.

use super::{
    attempt::{Attempt, Claim},
    proof_input::{proof, secret_text},
    session,
};
use axum::http::{HeaderValue, header};
use charter_api_types as dto;
use charter_control::{ClientKey, Proof, ProofOptions, SignInMethod, SignedIn};
use charter_http_core::{
    body::{Body, NoBody},
    cookies, describe,
    request_context::{AuthenticatedRequest, PublicRequest},
    response::{ApiResponse, ApiResult},
};

/// Returns the second factors with which a user can complete their sign-in.
///
/// It takes the password, and has the limits and errors of a sign-in. Only a passkey needs it, for its challenge.
#[describe(operation_id = "sign_in_challenge", tag = "me",
    request_body = dto::SignInChallengeRequest,
    responses((status = 200, description = "The proofs that the user can give", body = dto::ProofOptions)))]
pub(crate) async fn sign_in_options(
    request: PublicRequest,
    body: Body<dto::SignInChallengeRequest>,
) -> ApiResult<dto::ProofOptions> {
    let dto::SignInChallengeRequest { username, password } = body.value;
    let from = ClientKey::address(request.client_ip);
    let options =
        request.app.control.accounts().sign_in_options(from, &username, secret_text(password)).await;
    let attempt = Attempt::new(&request, SignInMethod::Password, Claim::Name(&username));
    let options = options.map_err(|error| attempt.failed(error))?;
    Ok(ApiResponse::ok(request.policy.version(), options_view(options)))
}

/// Returns the proofs with which the caller can step up.
#[describe(operation_id = "step_up_challenge", tag = "me",
    responses((status = 200, description = "The proofs that the caller can give", body = dto::ProofOptions)))]
pub(crate) async fn step_up_options(
    request: AuthenticatedRequest,
    _body: NoBody,
) -> ApiResult<dto::ProofOptions> {
    let options = request.app.control.accounts().step_up_options(&request.authenticated).await?;
    Ok(ApiResponse::ok(request.policy.version(), options_view(options)))
}

/// Gives a fresh proof of who the caller is, after 401 `insufficient_user_authentication`.
///
/// The session is replaced by one that has the proof for five minutes, and ends when the old one would have. A browser
/// gets it in its cookie.
#[describe(operation_id = "step_up", tag = "me",
    request_body = dto::Proof,
    responses((status = 201, description = "The new session", body = dto::SessionStarted)))]
pub(crate) async fn step_up(
    request: AuthenticatedRequest,
    body: Body<dto::Proof>,
) -> ApiResult<dto::SessionStarted> {
    let proof = proof(body.value)?;
    let meta = request.begin_command(body.hash).await?;
    let control = &request.app.control;
    let session = control.accounts().step_up(&request.authenticated, &proof, meta).await;
    let mut attempt = Attempt::new(&request, SignInMethod::Password, Claim::User(request.user));
    if let Proof::Factor(factor) = &proof {
        attempt.factor = Some(factor);
    }
    let session = session.map_err(|error| attempt.failed(error))?;
    let location = format!("/api/v1/user/me/sessions/{}", session.session);
    let Handover { session, cookie } = hand_over(&request, session).await;
    Ok(ApiResponse::created(control.version(), location, session).cookie(cookie))
}

/// A session that replaces the caller's. Its secret is in the cookie or in the body, as the old one came.
pub(crate) struct Handover {
    pub session: dto::SessionStarted,
    pub cookie: Option<HeaderValue>,
}

pub(crate) async fn hand_over(request: &AuthenticatedRequest, session: SignedIn) -> Handover {
    let app = &request.app;
    let by_cookie = !request.headers.contains_key(header::AUTHORIZATION);
    let set =
        || cookies::set_session(&app.config, session.secret.expose(), app.control.now(), session.expires_at);
    let cookie = by_cookie.then(set).flatten();
    let mut session = session::with_secret(app, session).await;
    session.secret.take_if(|_| by_cookie);
    Handover { session, cookie }
}

fn options_view(options: ProofOptions) -> dto::ProofOptions {
    let ProofOptions { password, provider, code, recovery_code, passkey } = options;
    let passkey = passkey.map(|challenge| dto::PasskeyChallenge {
        challenge_id: challenge.challenge_id,
        challenge: challenge.challenge,
        rp_id: challenge.rp_id,
        credential_ids: challenge.credential_ids,
    });
    dto::ProofOptions { password, provider, code, recovery_code, passkey }
}
