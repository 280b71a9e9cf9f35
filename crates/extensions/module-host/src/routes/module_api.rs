//! The routes that pass requests to a module. Only listed headers cross, in either direction: a module learns its
//! caller from the server alone, and can't set cookies or loosen the policy of this origin.

use super::modules_of;
use crate::codes;
use axum::{
    extract::Request,
    http::{HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_http_core::{
    body::read_bytes,
    cookies, describe,
    problem::{Problem, ProblemCode},
    request_context::AuthenticatedRequest,
    response::POLICY_VERSION,
};
use charter_module_protocol::{ForwardedRequest, HttpRequest, HttpResponse};

const REQUEST_HEADERS: [&str; 5] =
    ["accept", "accept-language", "content-type", "idempotency-key", "if-none-match"];
const RESPONSE_HEADERS: [&str; 4] = ["content-disposition", "content-type", "etag", "retry-after"];

macro_rules! routes {
    ($($method:ident $id:literal),+) => {$(
        /// Passes a request to a module.
        ///
        /// The caller needs any permission of the module, anywhere. The module requires the one that applies, and
        /// defines paths, bodies and responses.
        #[describe(operation_id = $id, tag = "modules",
            params(
                ("name" = String, Path, description = "The module"),
                ("path" = String, Path, description = "The path in the module's API; it may contain slashes"),
            ),
            responses((status = 200, description = "The module's response, which may have another status")))]
        pub(crate) async fn $method(context: AuthenticatedRequest, request: Request) -> Result<Response, Problem> {
            pass_on(context, request).await
        }
    )+};
}

routes!(get "module_get", post "module_post", put "module_put", patch "module_patch", delete "module_delete");

async fn pass_on(context: AuthenticatedRequest, request: Request) -> Result<Response, Problem> {
    let path: Vec<String> = context.path_param("path").split('/').map(str::to_owned).collect();
    if path
        .iter()
        .any(|segment| matches!(segment.as_str(), "" | "." | "..") || segment.contains(char::is_control))
    {
        return Err(Problem::not_found());
    }
    let method = context.route.method.to_owned();
    let query = request.uri().query().unwrap_or_default().to_owned();
    let text = |name: &str| Some((name.to_owned(), context.headers.get(name)?.to_str().ok()?.to_owned()));
    let headers = REQUEST_HEADERS.into_iter().filter_map(text).collect();
    let (body, hash) = if method == "GET" { Default::default() } else { read_bytes(request).await? };
    let meta = context.begin_command(hash).await?;
    // As for a command: the request may rest on what another server has just granted.
    if method != "GET" && !context.app.control.sync().await {
        return Err(Problem::unavailable());
    }
    let forwarded = ForwardedRequest {
        module: context.path_param("name").to_owned(),
        request: Some(HttpRequest { method, path, query, headers, body: body.to_vec(), caller: None }),
        secret: secret(&context)?,
        policy_version: context.app.control.version().get(),
        request_id: meta.request_id,
        reason: meta.reason,
    };
    let (response, version) = modules_of(&context)?.request(context.authenticated.clone(), forwarded).await?;
    let mut response = to_response(response)?;
    response.headers_mut().insert(POLICY_VERSION, version.get().into());
    Ok(response)
}

/// Returns what the caller was authenticated with. It is for the server that runs the module, never for the module.
fn secret(context: &AuthenticatedRequest) -> Result<String, Problem> {
    let secret = match context.headers.get(header::AUTHORIZATION) {
        Some(value) => value.to_str().ok().and_then(|text| text.split_whitespace().last()),
        None => cookies::read_session(&context.app.config, &context.headers)?,
    };
    secret.map(str::to_owned).ok_or_else(Problem::unauthenticated)
}

fn to_response(given: HttpResponse) -> Result<Response, Problem> {
    let invalid = || Problem::new(codes::MODULE_FAILED, "the module's response is invalid");
    let status = u16::try_from(given.status).ok().filter(|status| (200..600).contains(status));
    let status = status.and_then(|status| StatusCode::from_u16(status).ok()).ok_or_else(invalid)?;
    let mut response = (status, given.body).into_response();
    for (name, value) in &given.headers {
        if let Some(name) = RESPONSE_HEADERS.into_iter().find(|known| known.eq_ignore_ascii_case(name)) {
            response.headers_mut().insert(name, HeaderValue::from_str(value).map_err(|_| invalid())?);
        }
    }
    let policy = HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'; sandbox");
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, policy);
    if status >= StatusCode::BAD_REQUEST {
        // The middleware replaces an error that has no code.
        response.extensions_mut().insert(ProblemCode("from_module"));
    }
    Ok(response)
}
