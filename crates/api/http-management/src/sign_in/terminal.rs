//! The routes with which the command line signs in through a browser.

use super::session::session_created;
use charter_api_types as dto;
use charter_control::{AuthError, SignInMethod};
use charter_http_core::{
    body::Body,
    codes, describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, PublicRequest},
    response::{ApiResponse, ApiResult},
};

const CHALLENGE_CHARS: usize = 43;
/// Lower ports belong to the services of a machine.
const PORT_MIN: u16 = 1024;

/// Lets a program on the caller's machine have a session.
///
/// The dashboard calls this when the user confirms, and sends the browser to `location`. The caller must have proved
/// who they are within ten minutes. With `needs_proof`, they must have given a proof within a minute.
#[describe(operation_id = "confirm_terminal", tag = "me",
    request_body = dto::TerminalConfirmation,
    responses((status = 200, description = "The URL to send the browser to", body = dto::TerminalRedirect)))]
pub(crate) async fn confirm(
    request: AuthenticatedRequest,
    body: Body<dto::TerminalConfirmation>,
) -> ApiResult<dto::TerminalRedirect> {
    let dto::TerminalConfirmation { challenge, port, needs_proof } = body.value;
    let is_base64url = challenge.chars().all(|char| char.is_ascii_alphanumeric() || "-_".contains(char));
    if challenge.len() != CHALLENGE_CHARS || !is_base64url {
        let detail = "the link is incomplete: copy all of it from the terminal";
        return Err(Problem::invalid_member(codes::INVALID_VALUE, "challenge", detail));
    }
    if port < PORT_MIN {
        return Err(Problem::invalid_member(
            codes::INVALID_VALUE,
            "port",
            format!("must be at least {PORT_MIN}"),
        ));
    }
    let accounts = request.app.control.accounts();
    accounts.require_may_sign_in_terminal(&request.authenticated, needs_proof)?;
    let code = accounts.issue_terminal_code(&request.authenticated, &challenge).await?;
    let location =
        dto::Secret::new(format!("http://127.0.0.1:{port}/?state={challenge}&code={}", code.expose()));
    Ok(ApiResponse::ok(request.policy.version(), dto::TerminalRedirect { location }))
}

/// Exchanges the code that a browser has brought for a session.
///
/// The code works once, for a minute. The session has the proof and the end of the browser's session.
#[describe(operation_id = "sign_in_terminal", tag = "me",
    request_body = dto::TerminalSignIn,
    responses((status = 201, description = "The new session", body = dto::SessionStarted)))]
pub(crate) async fn sign_in(
    request: PublicRequest,
    body: Body<dto::TerminalSignIn>,
) -> ApiResult<dto::SessionStarted> {
    let dto::TerminalSignIn { code, verifier } = body.value;
    let client = request.sign_in_origin(SignInMethod::Password);
    match request.app.control.accounts().redeem_terminal_code(code.expose(), verifier.expose(), client).await
    {
        Ok(session) => session_created(&request, session, false).await,
        Err(error @ AuthError::Unavailable) => Err(error.into()),
        Err(_) => Err(Problem::new(
            codes::SIGN_IN_REFUSED,
            "this sign-in was already used or has expired: start again",
        )),
    }
}
