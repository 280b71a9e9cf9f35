//! Serves the dashboard. Its files are static, and the same for all visitors: it gets its data from the API, as every
//! client does. `build.rs` takes them from `dashboard/dist`.
//!
//! The links in e-mails open it too. The secret of a link is behind `#` in its address, which browsers do not send.
//!
//! The page has no inline code and loads nothing from other servers. [`PAGE_CSP`] makes browsers enforce that.

pub(crate) mod manual;

use crate::middleware::Revalidated;
use axum::{
    Extension,
    http::{HeaderMap, HeaderName, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_http_core::{describe, problem::Problem, request_context::PublicRequest};

/// The content security policy of a page, which may load from and talk to this server alone and may submit no form.
const PAGE_CSP: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
                         connect-src 'self'; form-action 'none'; frame-ancestors 'none'; base-uri 'none'";

/// A built file of the dashboard.
struct File {
    name: &'static str,
    content_type: &'static str,
    tag: &'static str,
    plain: &'static [u8],
    gzip: &'static [u8],
}

include!(concat!(env!("OUT_DIR"), "/dashboard.rs"));

/// Returns the dashboard.
#[describe(operation_id = "dashboard_page", tag = "pages",
    responses((status = 200, description = "The page", body = String, content_type = "text/html")))]
pub(crate) async fn dashboard(_: PublicRequest) -> Response {
    page()
}

/// Returns the page on which an invited person sets a password.
#[describe(operation_id = "invitation_page", tag = "pages",
    responses((status = 200, description = "The page", body = String, content_type = "text/html")))]
pub(crate) async fn invitation(_: PublicRequest) -> Response {
    page()
}

/// Returns the page on which a user sets a new password.
#[describe(operation_id = "reset_password_page", tag = "pages",
    responses((status = 200, description = "The page", body = String, content_type = "text/html")))]
pub(crate) async fn reset_password(_: PublicRequest) -> Response {
    page()
}

/// Returns a script, a stylesheet or another file of the dashboard.
#[describe(operation_id = "dashboard_asset", tag = "pages",
    params(("file" = String, Path, description = "The name of the file", example = "dashboard.js")),
    responses((status = 200, description = "The file", content((String = "text/javascript"), (String = "text/css"),
                   (String = "text/plain"), (String = "image/svg+xml"))),
              (status = 304, description = "The file has the tag in `If-None-Match`")))]
pub(crate) async fn asset(PublicRequest(request): PublicRequest) -> Result<Response, Problem> {
    let name = request.path_param("file");
    let file = ASSETS.iter().find(|file| file.name == name).ok_or_else(Problem::not_found)?;
    // Most names stay the same in every build, so a browser has to ask whether its copy is current.
    let caching = (Extension(Revalidated), [(header::ETAG, file.tag), (header::VARY, "accept-encoding")]);
    if items(&request.headers, header::IF_NONE_MATCH).any(|tag| tag == file.tag) {
        return Ok((StatusCode::NOT_MODIFIED, caching).into_response());
    }
    let content_type = [(header::CONTENT_TYPE, file.content_type)];
    Ok(if accepts_gzip(&request.headers) {
        (caching, content_type, [(header::CONTENT_ENCODING, "gzip")], file.gzip).into_response()
    } else {
        (caching, content_type, file.plain).into_response()
    })
}

/// Returns the page. `middleware::request` adds the headers that every response has.
fn page() -> Response {
    ([(header::CONTENT_TYPE, PAGE.content_type), (header::CONTENT_SECURITY_POLICY, PAGE_CSP)], PAGE.plain)
        .into_response()
}

/// Returns the items of a header that holds a list.
fn items(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let lines = headers.get_all(name).into_iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).map(str::trim)
}

fn accepts_gzip(headers: &HeaderMap) -> bool {
    items(headers, header::ACCEPT_ENCODING).any(|item| {
        let (coding, weight) = item.split_once(';').unwrap_or((item, ""));
        let is_refused = weight.trim().strip_prefix("q=").is_some_and(|number| number.parse() == Ok(0.0));
        coding.trim().eq_ignore_ascii_case("gzip") && !is_refused
    })
}
