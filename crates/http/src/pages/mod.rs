//! The pages that links in e-mails lead to. Each page is a static file, the same for all visitors. The secret of a link
//! is behind `#` in its address, which browsers do not send. It reaches the server only in the body of the request that
//! the page's script sends.
//!
//! A page has no inline code and loads nothing from other servers. [`PAGE_CSP`] makes browsers enforce that.

use axum::{
    http::{HeaderName, HeaderValue, header},
    response::{IntoResponse, Response},
};
use charter_http_core::request_context::PublicRequest;

/// The content security policy of a page, which may load from and talk to this server alone and may submit no form.
const PAGE_CSP: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; \
                         form-action 'none'; frame-ancestors 'none'; base-uri 'none'";

const HTML: &str = "text/html; charset=utf-8";

/// Returns the page on which an invited person sets a password.
#[utoipa::path(get, path = "/invitation", operation_id = "invitation_page", tag = "pages",
    responses((status = 200, description = "The page", body = String, content_type = "text/html")))]
pub(crate) async fn invitation(_: PublicRequest) -> Response {
    static_file(HTML, include_str!("invitation.html"))
}

/// Returns the page on which a user sets a new password.
#[utoipa::path(get, path = "/reset-password", operation_id = "reset_password_page", tag = "pages",
    responses((status = 200, description = "The page", body = String, content_type = "text/html")))]
pub(crate) async fn reset_password(_: PublicRequest) -> Response {
    static_file(HTML, include_str!("reset-password.html"))
}

/// Returns the script of these pages.
#[utoipa::path(get, path = "/assets/links.js", operation_id = "pages_script", tag = "pages",
    responses((status = 200, description = "The script", body = String, content_type = "text/javascript")))]
pub(crate) async fn script(_: PublicRequest) -> Response {
    static_file("text/javascript; charset=utf-8", include_str!("links.js"))
}

/// Returns the stylesheet of these pages.
#[utoipa::path(get, path = "/assets/links.css", operation_id = "pages_style", tag = "pages",
    responses((status = 200, description = "The stylesheet", body = String, content_type = "text/css")))]
pub(crate) async fn style(_: PublicRequest) -> Response {
    static_file("text/css; charset=utf-8", include_str!("links.css"))
}

/// Returns a static file. `middleware::request` adds the headers that every response has.
fn static_file(content_type: &'static str, text: &'static str) -> Response {
    let headers: [(HeaderName, HeaderValue); 2] = [
        (header::CONTENT_TYPE, HeaderValue::from_static(content_type)),
        (header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(PAGE_CSP)),
    ];
    (headers, text).into_response()
}
