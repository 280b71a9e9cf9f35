//! Serves the manual at `/docs`. The program supplies the files, so that an edited page does not compile this crate
//! again. The routes exist only if it does. They pass the whole middleware, and are no part of the API's document.

use super::{PAGE_CSP, items};
use crate::middleware::Revalidated;
use axum::{
    Extension,
    http::{StatusCode, header},
    response::{IntoResponse, Redirect, Response},
};
use charter_http_core::{describe, problem::Problem, request_context::PublicRequest};

/// The manual of a server, which belongs into `HttpConfig::feature_states`.
#[derive(Debug, Clone, Copy)]
pub struct Manual {
    /// Returns the file at an address such as `concepts/log.html`. It may block.
    pub find: fn(&str) -> Option<ManualFile>,
}

/// A page of the manual, or a file that a page uses.
#[derive(Debug, Clone, Copy)]
pub struct ManualFile {
    pub content_type: &'static str,
    /// The entity tag, with its quotes.
    pub tag: &'static str,
    pub bytes: &'static [u8],
}

/// Adds the slash that the manual's links need. The location is relative, so it holds below a path of a proxy.
#[describe(operation_id = "manual_redirect", tag = "pages",
    responses((status = 307, description = "The address of the manual")))]
pub(crate) async fn redirect(_: PublicRequest) -> Response {
    Redirect::temporary("docs/").into_response()
}

/// Returns a file of the manual.
#[describe(operation_id = "manual_file", tag = "pages",
    responses((status = 200, description = "The file", body = String, content_type = "text/html")))]
pub(crate) async fn serve(PublicRequest(request): PublicRequest) -> Result<Response, Problem> {
    let find = request.app.feature_state::<Manual>().ok_or_else(Problem::not_found)?.find;
    let address = match request.path_param("file") {
        "" => "index.html".to_owned(),
        address => address.to_owned(),
    };
    let found = tokio::task::spawn_blocking(move || find(&address)).await;
    let file = found.map_err(|_| Problem::internal())?.ok_or_else(Problem::not_found)?;
    // A browser replaces the headers of its copy by those of a 304, so that response needs the page's policy too.
    let headers = [(header::ETAG, file.tag), (header::CONTENT_SECURITY_POLICY, PAGE_CSP)];
    if items(&request.headers, header::IF_NONE_MATCH).any(|tag| tag == file.tag) {
        return Ok((StatusCode::NOT_MODIFIED, Extension(Revalidated), headers).into_response());
    }
    Ok((Extension(Revalidated), headers, [(header::CONTENT_TYPE, file.content_type)], file.bytes)
        .into_response())
}
