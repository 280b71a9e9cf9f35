//! Finds out who sent a request: by an API token, a session, a token of the identity provider, or a cookie.

use crate::{
    authorization::{Authorization, ProviderTokens},
    request::OriginalRequest,
    routes::{Application, Routes},
};
use axum::http::header;
use charter_control::ClientKey;
use charter_events::Identity;
use charter_http_core::{
    app::App,
    cookies::{GatewayCookie, SEC_FETCH_SITE},
    oidc::{to_identity, unix_seconds},
    problem::Problem,
    rate_limit::RequestKind,
    request_context::single_header,
};
use charter_oidc::OidcError;
use charter_policy::Caller;

/// The longest list of audiences that is logged, in characters.
const LOGGED_CHARS_MAX: usize = 200;

/// What a credential proves.
pub(crate) enum Proof {
    /// A user, perhaps limited by the permissions of a token.
    Caller(Caller),
    /// An identity at the provider. An account may be linked to it.
    Identity(Identity),
}

/// Verifies the credential of a request. With an `Authorization` that is meant for Charter, cookies are ignored.
pub(crate) async fn identify(
    app: &App,
    routes: &Routes,
    application: Option<&Application>,
    request: &OriginalRequest,
    authorization: &Authorization,
) -> Result<Proof, Problem> {
    let proof = verify(app, routes, application, request, authorization).await;
    if let (Err(_), Authorization::Application(value)) = (&proof, authorization) {
        log_other_audience(app, routes, &String::from_utf8_lossy(value.as_bytes()));
    }
    proof
}

/// A provider's token for another audience counts as the application's own. Its sender only learns that they are not
/// signed in, so the log says why.
fn log_other_audience(app: &App, routes: &Routes, authorization: &str) {
    let (Some(audience), Some(oidc)) = (routes.provider_audience(), &app.oidc) else { return };
    let tokens = ProviderTokens { issuer: oidc.relying_party.issuer().as_str(), audience };
    let audiences = tokens.audiences_in(authorization);
    if !audiences.is_empty() {
        let aud: String = audiences.join(" ").chars().take(LOGGED_CHARS_MAX).collect();
        tracing::info!(
            ?aud,
            provider_audience = audience,
            "a gateway ignored a token of the identity provider for another audience"
        );
    }
}

async fn verify(
    app: &App,
    routes: &Routes,
    application: Option<&Application>,
    request: &OriginalRequest,
    authorization: &Authorization,
) -> Result<Proof, Problem> {
    single_header(&request.headers, "authorization")?;
    let secret = match authorization {
        Authorization::Bearer(secret) => secret.expose(),
        Authorization::Basic(secret) => {
            // A browser remembers Basic and sends it like a cookie. Programs send neither of these headers.
            if request.headers.contains_key(header::ORIGIN) || request.headers.contains_key(SEC_FETCH_SITE) {
                refuse_other_sites(request)?;
            }
            secret.expose()
        }
        Authorization::Unusable => return Err(Problem::unauthenticated()),
        Authorization::Absent | Authorization::Application(_) => match application {
            Some(application) => return by_application_cookie(app, application, request).await,
            None => return Err(Problem::unauthenticated()),
        },
    };
    let _place = app.concurrency.admit_lookup(ClientKey::address(request.client_ip))?;
    // Charter's own secrets have no dot.
    if let (Some(audience), Some(oidc), true) = (routes.provider_audience(), &app.oidc, secret.contains('.'))
    {
        let now = unix_seconds(app.control.now());
        return match oidc.relying_party.verify_bearer_token(secret, audience, now).await {
            Ok(subject) => to_identity(&subject).map(Proof::Identity),
            Err(OidcError::Token(fault)) => {
                tracing::info!(%fault, "a token of the identity provider was refused at a gateway");
                Err(Problem::invalid_token())
            }
            Err(error) => Err(error.into()),
        };
    }
    let authenticated = app.control.accounts().authenticate(secret).await?;
    app.rate_limiters.check_caller(&authenticated, RequestKind::Check)?;
    Ok(Proof::Caller(authenticated.caller))
}

async fn by_application_cookie(
    app: &App,
    application: &Application,
    request: &OriginalRequest,
) -> Result<Proof, Problem> {
    let secret = GatewayCookie::Session.read(application.is_secure, &request.headers)?;
    let secret = secret.ok_or_else(Problem::unauthenticated)?;
    refuse_other_sites(request)?;
    let _place = app.concurrency.admit_lookup(ClientKey::address(request.client_ip))?;
    let authenticated = app.control.accounts().authenticate_at_gateway(secret, &application.origin).await?;
    app.rate_limiters.check_caller(&authenticated, RequestKind::Check)?;
    Ok(Proof::Caller(authenticated.caller))
}

fn refuse_other_sites(request: &OriginalRequest) -> Result<(), Problem> {
    if is_caused_by_another_site(request)? {
        return Err(Problem::cross_site("the browser sent this request for another site"));
    }
    Ok(())
}

/// Another site may link to a page, and do nothing else. Without TLS, browsers say only `Origin`.
fn is_caused_by_another_site(request: &OriginalRequest) -> Result<bool, Problem> {
    let header = |name: &str| single_header(&request.headers, name);
    let origin = header(header::ORIGIN.as_str())?;
    let only_reads = origin.is_none() && ["GET", "HEAD"].contains(&request.method.as_str());
    if let Some(site) = header(SEC_FETCH_SITE.as_str())? {
        let is_link = only_reads && header("sec-fetch-mode")?.is_some_and(|mode| mode == "navigate");
        return Ok(site != "same-origin" && !is_link);
    }
    let origin_host = origin.and_then(|origin| Some(origin.to_str().ok()?.split_once("://")?.1));
    let hosts = origin_host.zip(request.host.as_deref());
    let is_own = hosts
        .is_some_and(|(of, host)| without_default_port(of).eq_ignore_ascii_case(without_default_port(host)));
    Ok(!only_reads && !is_own)
}

fn without_default_port(host: &str) -> &str {
    host.strip_suffix(":443").or_else(|| host.strip_suffix(":80")).unwrap_or(host)
}
