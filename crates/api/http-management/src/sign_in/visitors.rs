//! The route with which a visitor of a temporary demo signs in as one of its people.

use super::session::session_created;
use axum::http::{Method, header, uri::Authority};
use charter_api_types as dto;
use charter_control::SignInMethod;
use charter_http_core::{
    body::Body, codes, cookies, describe, problem::Problem, request_context::PublicRequest,
    response::ApiResult,
};

const OWN_HOSTS: [&str; 3] = ["127.0.0.1", "[::1]", "localhost"];
const HEADERS_OF_PROXIES: [&str; 3] = ["forwarded", "x-forwarded-for", "x-real-ip"];

/// Signs in as a person of the made-up company, without a password.
///
/// Only `charter serve --dev --company` allows this, and only for its own machine. Every other server refuses it.
#[describe(operation_id = "sign_in_to_demo", tag = "first run",
    request_body = dto::DemoSignIn,
    responses((status = 201, description = "The new session", body = dto::SessionStarted)))]
pub(crate) async fn sign_in(
    request: PublicRequest,
    body: Body<dto::DemoSignIn>,
) -> ApiResult<dto::SessionStarted> {
    if !request.app.config.is_demo || !is_from_this_machine(&request) {
        let detail = "only a temporary demo lets visitors on its own machine sign in without a password";
        return Err(Problem::new(codes::SIGN_IN_REFUSED, detail));
    }
    let dto::DemoSignIn { username, cookie } = body.value;
    if cookie {
        cookies::require_own_site(&request.app.config, &Method::POST, &request.headers)?;
    }
    let origin = request.sign_in_origin(SignInMethod::Link);
    let session = request.app.control.accounts().sign_in_visitor_of_demo(origin, &username).await?;
    session_created(&request, session, cookie).await
}

/// The host counts too, because any site can let its own name resolve to this machine.
fn is_from_this_machine(request: &PublicRequest) -> bool {
    let host = request.headers.get(header::HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok());
    request.client_ip.is_some_and(|address| address.is_loopback())
        && host.is_some_and(|host| OWN_HOSTS.contains(&host.host()))
        && !HEADERS_OF_PROXIES.iter().any(|name| request.headers.contains_key(*name))
}
