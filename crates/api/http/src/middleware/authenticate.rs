//! Finds out who sent a request, from its bearer secret or its cookie, and counts it in their rate limits.

use axum::http::{HeaderMap, Method, StatusCode, header};
use charter_control::{Authenticated, ClientKey, SESSION_PREFIX};
use charter_http_core::{
    app::App,
    cookies,
    problem::Problem,
    rate_limit::{RateLimitStatus, RequestKind},
    rule::{Gate, Mark, RouteRule},
};
use std::net::IpAddr;

/// Who sent a request, and how the server's limits count it.
pub(super) struct Identified {
    /// `None` on a public route.
    pub(super) caller: Option<Authenticated>,
    /// Whose share of the server's places and turns the request takes.
    pub(super) share: ClientKey,
    pub(super) rate_limits: RateLimitStatus,
}

/// Authenticates the caller, unless the route is public, and counts the request in the rate limits.
pub(super) async fn authenticate_and_limit(
    app: &App,
    route: &RouteRule,
    method: &Method,
    headers: &HeaderMap,
    client_ip: Option<IpAddr>,
    is_preview: bool,
) -> Result<Identified, Problem> {
    if route.gate == Gate::Public {
        let rate_limits = if route.has(Mark::Probe) {
            RateLimitStatus::default()
        } else if route.has(Mark::AtProvider) {
            app.rate_limiters.check_provider_request(client_ip)?
        } else {
            app.rate_limiters.check_address(client_ip)?
        };
        return Ok(Identified { caller: None, share: ClientKey::address(client_ip), rate_limits });
    }
    let place =
        if is_preview { None } else { Some(app.concurrency.admit_lookup(ClientKey::address(client_ip))?) };
    let authenticated = authenticate(app, route, method, headers).await;
    drop(place);
    let authenticated = match authenticated {
        Ok(authenticated) => authenticated,
        // A refused credential counts against the address. Above its limit, the response is 429 instead of 401.
        Err(problem) if problem.status() == StatusCode::UNAUTHORIZED => {
            return Err(app.rate_limiters.check_address(client_ip).err().unwrap_or(problem));
        }
        Err(problem) => return Err(problem),
    };
    let kind = kind_of(route, &authenticated);
    // A previewed command is counted with the request that previews it.
    let rate_limits = if is_preview {
        RateLimitStatus::default()
    } else {
        app.rate_limiters.check_caller(&authenticated, kind)?
    };
    let share = match kind {
        RequestKind::ApplicationChange => ClientKey::ChangesOf(authenticated.user),
        _ => ClientKey::User(authenticated.user),
    };
    Ok(Identified { caller: Some(authenticated), share, rate_limits })
}

const fn kind_of(route: &RouteRule, sender: &Authenticated) -> RequestKind {
    match (sender.is_application, route.writes) {
        (true, true) => RequestKind::ApplicationChange,
        (true, false) => RequestKind::ApplicationQuestion,
        (false, _) if route.is_decision => RequestKind::Check,
        (false, _) => RequestKind::Ordinary,
    }
}

/// Authenticates the caller. With a header `Authorization` the cookie is ignored, because browsers send cookies by
/// themselves.
async fn authenticate(
    app: &App,
    route: &RouteRule,
    method: &Method,
    headers: &HeaderMap,
) -> Result<Authenticated, Problem> {
    let secret = match bearer_secret(headers)? {
        Some(secret) => secret,
        None => cookie_secret(app, method, headers)?,
    };
    let accounts = app.control.accounts();
    if accounts.factor_requirement().is_some() && route.has(Mark::BeforeFactor) {
        return Ok(Box::pin(accounts.authenticate_without_factor(secret)).await?);
    }
    Ok(accounts.authenticate(secret).await?)
}

fn bearer_secret(headers: &HeaderMap) -> Result<Option<&str>, Problem> {
    let mut values = headers.get_all(header::AUTHORIZATION).iter();
    let Some(value) = values.next() else { return Ok(None) };
    if values.next().is_some() {
        return Err(Problem::invalid_header("Authorization", "send it only once"));
    }
    let text = value.to_str().map_err(|_| Problem::invalid_token())?;
    let Some((scheme, secret)) = text.split_once(' ') else { return Err(Problem::invalid_token()) };
    if !scheme.eq_ignore_ascii_case("bearer") {
        return Err(Problem::unauthenticated());
    }
    Ok(Some(secret.trim()))
}

/// Returns the session of a browser, which must send the request from a page of this installation.
fn cookie_secret<'a>(app: &App, method: &Method, headers: &'a HeaderMap) -> Result<&'a str, Problem> {
    let Some(secret) = cookies::read_session(&app.config, headers)? else {
        return Err(Problem::unauthenticated());
    };
    cookies::require_own_site(&app.config, method, headers)?;
    if !secret.starts_with(SESSION_PREFIX) {
        return Err(Problem::invalid_token());
    }
    Ok(secret)
}
