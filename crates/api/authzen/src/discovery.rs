//! The discovery document, by which a gateway finds the endpoints.

use crate::{EVALUATION, EVALUATIONS, dto::Configuration};
use axum::http::{HeaderMap, header, uri::Authority};
use charter_http_core::{config::HttpConfig, problem::Problem, public_url::authority};

/// Returns the discovery document. Its URLs use the configured public URL, else the host of the request.
///
/// # Errors
/// 400 if no public URL is configured and the request has no valid host.
pub(crate) fn configuration(
    config: &HttpConfig,
    uri_host: Option<&Authority>,
    headers: &HeaderMap,
) -> Result<Configuration, Problem> {
    let base = match (&config.public_url, uri_host) {
        (Some(url), _) => url.to_string(),
        (None, Some(uri_host)) => base_url(config, authority(uri_host.as_str()))?,
        (None, None) => base_url(config, host_header(headers))?,
    };
    let url = |path: &str| format!("{base}{path}");
    Ok(Configuration {
        access_evaluation_endpoint: url(EVALUATION),
        access_evaluations_endpoint: url(EVALUATIONS),
        search_subject_endpoint: url("/access/v1/search/subject"),
        search_resource_endpoint: url("/access/v1/search/resource"),
        search_action_endpoint: url("/access/v1/search/action"),
        access_request_endpoint: url(crate::REQUESTS),
        capabilities: vec!["urn:openid:authzen:capability:access-request"],
        policy_decision_point: base,
    })
}

/// Returns the host of the `Host` header, if there is exactly one.
fn host_header(headers: &HeaderMap) -> Option<Authority> {
    let mut values = headers.get_all(header::HOST).iter();
    match (values.next().and_then(|host| host.to_str().ok()), values.next()) {
        (Some(host), None) => authority(host),
        _ => None,
    }
}

/// Returns the URL by which the client reached the server.
fn base_url(config: &HttpConfig, host: Option<Authority>) -> Result<String, Problem> {
    let host = host.ok_or_else(|| Problem::invalid_header("Host", "must be the name of this server"))?;
    Ok(format!("{}://{host}", if config.encrypted { "https" } else { "http" }))
}
