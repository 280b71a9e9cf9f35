//! Sign-in at an identity provider: by redirect for browsers, and by device code for clients without a browser.

use super::{
    attempt::{Attempt, Claim},
    session,
};
use axum::http::{Method, header};
use charter_api_types as dto;
use charter_control::{
    AuthError, ClientKey, Credential, IdentityError, RequestMeta, SecretText, SignInMethod, SignInOrigin,
    SignedIn, is_invitation_secret,
};
use charter_events::{Hash, Identity, SessionId, Timestamp};
use charter_http_core::{
    body::{Body, NoBody},
    codes::error_codes,
    cookies, describe,
    digest::digest,
    oidc::{
        BrowserFlow, DeviceFlow, FlowPurpose, InvitationFlow, OidcState, PollPermission, ReturnTo,
        stated_time, to_identity, unix_seconds,
    },
    parameter::Parameter,
    problem::Problem,
    public_url::PublicUrl,
    request_context::PublicRequest,
    response::{ApiResponse, ApiResult},
};
use charter_oidc::{AuthorizationResponse, DevicePoll, Flow, OidcError, ProviderFault, Subject};

error_codes! {
    pub(crate) CODES under "Sign-in at an identity provider";

    /// The path in `return_to` has the wrong form.
    INVALID_PATH 422 "invalid_path";
    /// A sign-in with `fresh` is [no proof](../administer/providers.md#step-up): its `auth_time` is missing or old.
    NO_PROOF_FROM_PROVIDER 403 "no_proof_from_provider";
}

/// The time a user has to complete the sign-in at the identity provider, in seconds.
const FLOW_SECONDS_MAX: i64 = 600;

pub(crate) const RETURN_TO: Parameter = Parameter::text(
    "return_to",
    "The path of this installation to open after the sign-in. The default is `/`",
);
pub(crate) const FRESH: Parameter = Parameter::flag(
    "fresh",
    "Whether the user has to sign in again at the identity provider, for a fresh proof. The new session \
     replaces the caller's session",
);
pub(crate) const RECENT: Parameter = Parameter::flag(
    "recent",
    "Like `fresh`, after `recent_sign_in_required`. It also accepts an identity provider that states no time",
);
pub(crate) const CODE: Parameter =
    Parameter::text("code", "The authorization code from the identity provider");
pub(crate) const STATE: Parameter =
    Parameter::text("state", "The `state` that was sent to the identity provider");
pub(crate) const ISS: Parameter = Parameter::text("iss", "The issuer URL of the identity provider");
pub(crate) const ERROR: Parameter =
    Parameter::text("error", "The error code of the identity provider, if the sign-in failed");

/// Sends a browser to the identity provider to sign in.
///
/// The browser returns to `/api/v1/session/oidc/callback`, which sends it to `return_to`. Pages of other sites can't
/// start a sign-in.
#[describe(operation_id = "begin_oidc", tag = "me",
    responses((status = 303, description = "The browser continues at the identity provider",
        headers(("Location" = String, description = "The URL of the identity provider"),
                ("Set-Cookie" = String, description = "A cookie that belongs to this sign-in")))))]
pub(crate) async fn begin(request: PublicRequest) -> ApiResult<()> {
    redirect_to_provider(&request).await.or_else(|problem| show_failure(&request, problem))
}

/// Sends a browser that would display the problem document to the dashboard, which explains the failure. Other clients
/// get the problem.
fn show_failure(request: &PublicRequest, problem: Problem) -> ApiResult<()> {
    if request.headers.get("sec-fetch-dest").is_none_or(|destination| destination != "document") {
        return Err(problem);
    }
    // The access log has only the redirect.
    tracing::info!(code = problem.code(), "a sign-in at the identity provider failed");
    let base = request.app.config.public_url.as_ref().map_or("", PublicUrl::as_str);
    Ok(ApiResponse::see_other(
        request.policy.version(),
        format!("{base}/#/?sign_in_error={}", problem.code()),
    ))
}

async fn redirect_to_provider(request: &PublicRequest) -> ApiResult<()> {
    let oidc = request.app.require_oidc()?;
    cookies::require_own_site(&request.app.config, &Method::GET, &request.headers)?;
    let return_to = request.params.get(RETURN_TO)?.unwrap_or_default();
    let purpose = purpose_of(request).await?;
    let (location, flow_cookie) = start_flow(oidc, return_to, None, purpose, request.now).await?;
    let cookie = cookies::set_flow(&request.app.config, &flow_cookie, FLOW_SECONDS_MAX);
    Ok(ApiResponse::see_other(request.policy.version(), location).cookie(cookie))
}

/// Starts a sign-in with the identity provider that accepts an invitation.
///
/// When the browser returns, the invitation is accepted, the account is linked to the identity, and the user is signed
/// in. Only then the link is checked. The request must come from a page of this installation, with the header
/// `X-Charter-Request`; the page then sends the browser to `location`.
#[describe(operation_id = "begin_invitation_oidc", tag = "users",
    request_body = dto::OidcInvitationRequest,
    responses((status = 200, description = "The URL to send the browser to", body = dto::OidcRedirect)))]
pub(crate) async fn begin_invitation(
    request: PublicRequest,
    body: Body<dto::OidcInvitationRequest>,
) -> ApiResult<dto::OidcRedirect> {
    let oidc = request.app.require_oidc()?;
    cookies::require_own_site(&request.app.config, &Method::POST, &request.headers)?;
    let dto::OidcInvitationRequest { secret, display_name, return_to } = body.value;
    let wrong = |error: <ReturnTo as std::str::FromStr>::Err| {
        Problem::invalid_member(INVALID_PATH, "return_to", error.to_string())
    };
    let return_to = return_to.map(|path| path.parse().map_err(wrong)).transpose()?.unwrap_or_default();
    let secret = SecretText::new(secret.into_inner());
    if !is_invitation_secret(&secret) {
        return Err(IdentityError::InvalidLink.into());
    }
    let invitation = InvitationFlow::new(&secret, display_name);
    let (location, flow_cookie) =
        start_flow(oidc, return_to, Some(invitation), FlowPurpose::default(), request.now).await?;
    let cookie = cookies::set_flow(&request.app.config, &flow_cookie, FLOW_SECONDS_MAX);
    Ok(ApiResponse::ok(request.policy.version(), dto::OidcRedirect { location }).cookie(cookie))
}

async fn purpose_of(request: &PublicRequest) -> Result<FlowPurpose, Problem> {
    let is_fresh = request.params.get(FRESH)? == Some(true);
    let is_recent = request.params.get(RECENT)? == Some(true);
    if !is_fresh && !is_recent {
        return Ok(FlowPurpose::default());
    }
    Ok(FlowPurpose {
        is_for_proof: true,
        accepts_no_time: !is_fresh,
        replaces: running_session(request).await?,
    })
}

/// Returns the session that a request came with. It is noted when a step-up begins, because a browser does not send
/// its cookie when it returns from the provider's site.
async fn running_session(request: &PublicRequest) -> Result<Option<SessionId>, Problem> {
    let app = &request.app;
    let secret = match request.headers.get(header::AUTHORIZATION) {
        Some(value) => value.to_str().ok().and_then(|text| text.split_whitespace().nth(1)),
        None => cookies::read_session(&app.config, &request.headers)?,
    };
    let Some(secret) = secret else { return Ok(None) };
    let _place = app.concurrency.admit_lookup(ClientKey::address(request.client_ip))?;
    match app.control.accounts().authenticate_without_factor(secret).await.map(|caller| caller.credential) {
        Ok(Credential::Session(session)) => Ok(Some(session)),
        Err(error @ AuthError::Unavailable) => Err(error.into()),
        // A user whose session has ended can still sign in.
        Ok(Credential::Token(_)) | Err(_) => Ok(None),
    }
}

/// A provider may ignore the request for a new sign-in. The user then learns why, and keeps the session that they have.
fn require_purpose_served(purpose: FlowPurpose, subject: &Subject, now: Timestamp) -> Result<(), Problem> {
    let Some(cause) = purpose.why_not_served_by(subject, now) else { return Ok(()) };
    tracing::warn!(cause, "a sign-in at the identity provider is no fresh proof");
    Err(Problem::new(NO_PROOF_FROM_PROVIDER, format!("the identity provider gave no fresh proof: {cause}")))
}

/// The proof of a session is as old as the sign-in at the provider, whatever was asked for.
fn origin_of(request: &PublicRequest, method: SignInMethod, subject: &Subject) -> SignInOrigin {
    SignInOrigin { proved_at: stated_time(subject, request.now), ..request.sign_in_origin(method) }
}

/// Begins the session of an identity, and ends the session that it replaces.
async fn begin_session(
    request: &PublicRequest,
    identity: &Identity,
    origin: SignInOrigin,
    purpose: FlowPurpose,
) -> Result<SignedIn, Problem> {
    let accounts = request.app.control.accounts();
    let signed_in = accounts.sign_in_with_identity_from(Some(origin), identity).await;
    let signed_in = signed_in.map_err(Problem::from_identity_sign_in)?;
    if let Some(replaced) = purpose.replaces {
        accounts.end_replaced_session(signed_in.user, replaced).await?;
    }
    Ok(signed_in)
}

/// Starts a sign-in. Returns the URL of the identity provider and the value of the flow cookie.
async fn start_flow(
    oidc: &OidcState,
    return_to: ReturnTo,
    invitation: Option<InvitationFlow>,
    purpose: FlowPurpose,
    now: Timestamp,
) -> Result<(String, String), Problem> {
    let flow = Flow::new().ok_or(OidcError::NoRandomness)?;
    let location = oidc.relying_party.authorization_url(&flow, purpose.age(), unix_seconds(now)).await?;
    let expires_at = now.saturating_add_micros(FLOW_SECONDS_MAX * 1_000_000);
    let mut browser_flow = BrowserFlow::new(&flow, return_to, expires_at, invitation);
    browser_flow.purpose = purpose;
    let flow_cookie = oidc.cipher.encrypt(&browser_flow);
    Ok((location, flow_cookie.ok_or_else(Problem::internal)?))
}

/// Completes a sign-in with the identity provider.
///
/// The identity provider sends the browser here. The user whose account is linked to the identity is signed in; names
/// and e-mail addresses are not compared. If no account is linked, or the account is not active, the sign-in is refused
/// with 403 `identity_unknown`. Each sign-in can be completed once, in the browser that started it.
///
/// After a failure, a browser that opens this as a page is sent to the dashboard, with the code in `sign_in_error`.
#[describe(operation_id = "finish_oidc", tag = "me",
    responses((status = 303, description = "The user is signed in",
        headers(("Location" = String, description = "The page that the browser continues at"),
                ("Set-Cookie" = String, description = "The session")))))]
pub(crate) async fn callback(request: PublicRequest) -> ApiResult<()> {
    let config = &request.app.config;
    let mut attempt = Attempt::new(&request, SignInMethod::IdentityProvider, Claim::Nobody);
    let signed_in = handle_callback(&request, &mut attempt).await;
    // The flow cookie is cleared whether or not the sign-in succeeds, because it works only once.
    attempt
        .finish(signed_in)
        .or_else(|problem| show_failure(&request, problem))
        .map(|answer| answer.cookie(cookies::clear_flow(config)))
        .map_err(|problem| problem.cookie(cookies::clear_flow(config)))
}

async fn handle_callback(request: &PublicRequest, attempt: &mut Attempt<'_>) -> ApiResult<()> {
    let oidc = request.app.require_oidc()?;
    let control = &request.app.control;
    let cookie = cookies::read_flow(&request.app.config, &request.headers)?;
    let browser_flow: Option<BrowserFlow> = cookie.and_then(|text| oidc.cipher.decrypt(text, request.now));
    let browser_flow = browser_flow.ok_or_else(Problem::not_this_sign_in)?;
    let flow = browser_flow.flow();
    let state_matches = request.params.text(STATE).is_some_and(|state| flow.is_state(state));
    let id = digest(&[b"browser", flow.state.expose().as_bytes()]);
    if !state_matches || !oidc.returned_flows.mark_returned(id, browser_flow.expires_at(), request.now) {
        return Err(Problem::not_this_sign_in());
    }
    let text = |parameter| request.params.text(parameter);
    let answer = AuthorizationResponse { code: text(CODE), error: text(ERROR), issuer: text(ISS) };
    let subject = oidc.relying_party.handle_callback(answer, &flow, unix_seconds(request.now)).await?;
    let identity = to_identity(&subject)?;
    attempt.claim = Claim::Identity(identity.clone());
    require_purpose_served(browser_flow.purpose, &subject, request.now)?;
    let method =
        if browser_flow.invitation.is_some() { SignInMethod::Link } else { SignInMethod::IdentityProvider };
    if let Some(invited) = browser_flow.invitation {
        let secret = invited.secret();
        let name = invited.display_name;
        let meta = begin_link_command(request, Hash::new(id))?;
        control.accounts().accept_invitation_with_identity(&secret, identity.clone(), name, meta).await?;
    }
    let origin = origin_of(request, method, &subject);
    let session = begin_session(request, &identity, origin, browser_flow.purpose).await?;
    let cookie =
        cookies::set_session(&request.app.config, session.secret.expose(), control.now(), session.expires_at);
    let version = control.policy().version();
    Ok(ApiResponse::see_other(version, browser_flow.return_to.into_path()).cookie(cookie))
}

/// Starts a sign-in for a client without a browser.
///
/// The user opens the address in any browser and enters the code. Meanwhile the client sends the handle to
/// `/api/v1/session/device/token` until the user has signed in.
#[describe(operation_id = "begin_device", tag = "me",
    responses((status = 200, description = "The address and the code for the user, and the handle for the client",
               body = dto::DeviceAuthorization)))]
pub(crate) async fn begin_device(
    request: PublicRequest,
    _body: NoBody,
) -> ApiResult<dto::DeviceAuthorization> {
    let oidc = request.app.require_oidc()?;
    let purpose = purpose_of(&request).await?;
    let device = oidc.relying_party.begin_device(purpose.age(), unix_seconds(request.now)).await?;
    let micros = i64::try_from(device.expires_in).unwrap_or(i64::MAX).saturating_mul(1_000_000);
    let expires_at = request.now.saturating_add_micros(micros);
    let mut flow = DeviceFlow::new(&device.code, &device.verifier, device.interval, expires_at);
    flow.purpose = purpose;
    // Encryption only fails if the device code of the provider is too long for a handle.
    let handle =
        oidc.cipher.encrypt(&flow).ok_or(OidcError::Unavailable(ProviderFault::Unreadable("device code")))?;
    let started = dto::DeviceAuthorization {
        device_handle: dto::Secret::new(handle),
        user_code: device.user_code,
        verification_uri: device.address,
        verification_uri_complete: device.complete_address,
        expires_in: device.expires_in,
        interval: device.interval,
    };
    Ok(ApiResponse::ok(request.policy.version(), started))
}

/// Requests the session of a sign-in that was started with a code.
///
/// Until the user has entered the code, the response is 409 `authorization_pending`. It is 429 `slow_down` if the
/// client asks too often; `Retry-After` has the time to wait. A sign-in that failed ends with 403 `denied`, 403
/// `identity_unknown` or 410 `expired`.
#[describe(operation_id = "finish_device", tag = "me",
    request_body = dto::DeviceTokenRequest,
    responses((status = 201, description = "The new session", body = dto::SessionStarted)))]
pub(crate) async fn finish_device(
    request: PublicRequest,
    body: Body<dto::DeviceTokenRequest>,
) -> ApiResult<dto::SessionStarted> {
    let oidc = request.app.require_oidc()?;
    let handle = body.value.device_handle.into_inner();
    let in_cookie = body.value.cookie;
    if in_cookie {
        cookies::require_own_site(&request.app.config, &Method::POST, &request.headers)?;
    }
    let flow: DeviceFlow = oidc.cipher.decrypt(&handle, request.now).ok_or_else(Problem::device_expired)?;
    let code = flow.code();
    let id = digest(&[b"device", code.expose().as_bytes()]);
    match oidc.device_polls.request_poll(id, flow.interval, flow.expires_at(), request.now) {
        PollPermission::Now => {}
        PollPermission::Later(seconds) => return Err(Problem::slow_down(seconds)),
        PollPermission::Ended => return Err(Problem::device_expired()),
    }
    let polled = oidc.relying_party.poll_device(&code, &flow.verifier(), unix_seconds(request.now)).await;
    if !matches!(
        polled,
        Ok(DevicePoll::Pending | DevicePoll::SlowDown)
            | Err(OidcError::Unavailable(_) | OidcError::Busy | OidcError::Misconfigured { .. })
    ) {
        oidc.device_polls.end(id);
    }
    let mut attempt = Attempt::new(&request, SignInMethod::DeviceCode, Claim::Nobody);
    let signed_in = match polled {
        Ok(DevicePoll::Pending) => return Err(Problem::authorization_pending(flow.interval)),
        Ok(DevicePoll::SlowDown) => {
            return Err(Problem::slow_down(oidc.device_polls.slow_down(id, request.now)));
        }
        Ok(DevicePoll::Expired) => return Err(Problem::device_expired()),
        Ok(DevicePoll::Denied) => Err(Problem::declined()),
        Ok(DevicePoll::Done(subject)) => sign_in_by_code(&request, &flow, &subject, &mut attempt).await,
        Err(error) => Err(error.into()),
    };
    let signed_in = attempt.finish(signed_in)?;
    session::session_created(&request, signed_in, in_cookie).await
}

async fn sign_in_by_code(
    request: &PublicRequest,
    flow: &DeviceFlow,
    subject: &Subject,
    attempt: &mut Attempt<'_>,
) -> Result<SignedIn, Problem> {
    let identity = to_identity(subject)?;
    attempt.claim = Claim::Identity(identity.clone());
    require_purpose_served(flow.purpose, subject, request.now)?;
    let origin = origin_of(request, SignInMethod::DeviceCode, subject);
    begin_session(request, &identity, origin, flow.purpose).await
}

/// Begins the command of a request that is authenticated by a one-time link. It has no idempotency key: anonymous
/// clients must not share idempotency records, and a link works only once anyway.
pub(crate) fn begin_link_command(request: &PublicRequest, body: Hash) -> Result<RequestMeta, Problem> {
    Ok(RequestMeta { idempotency: None, ..request.begin_command(body)? })
}
