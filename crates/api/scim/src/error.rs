//! Errors in the form that SCIM defines (RFC 7644, 3.12). The SCIM handlers return the same problems as the rest of the
//! API. They are converted in one place, when the response is sent.

use crate::codes;
use axum::{
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_commands::Code;
use charter_http_core::problem::{Problem, ProblemCode};
use serde_json::json;

/// Entra ID sends a nickname as `externalId` by default, and two people can have the same nickname.
const EXTERNAL_ID_ADVICE: &str = "`externalId` must differ from every other user's names and ids. Let the provider \
                                  send an id that is never reused: in Entra ID, map `objectId` to `externalId`";

/// The kind of error of a bad request, as the SCIM error types distinguish it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ErrorType {
    Filter,
    Path,
    Syntax,
    Value,
    Mutability,
    NoTarget,
}

/// Returns the problem for a request that is invalid as it is written. Its status is 400.
pub(crate) fn bad_request(of: ErrorType, detail: impl Into<String>) -> Problem {
    let code = match of {
        ErrorType::Filter => codes::INVALID_FILTER,
        ErrorType::Path => codes::INVALID_PATH,
        ErrorType::Syntax => codes::INVALID_SYNTAX,
        ErrorType::Value => codes::INVALID_VALUE.with_status(400),
        ErrorType::Mutability => codes::MUTABILITY,
        ErrorType::NoTarget => codes::NO_TARGET,
    };
    Problem::new(code, detail)
}

/// Returns the HTTP status and the `scimType` of a problem. SCIM does not use 422: it becomes 400.
fn scim_status_and_type(status: StatusCode, code: &str) -> (StatusCode, Option<&'static str>) {
    let scim_type = match code {
        "invalid_filter" => Some("invalidFilter"),
        "invalid_path" => Some("invalidPath"),
        "mutability" => Some("mutability"),
        "no_target" => Some("noTarget"),
        "too_many_users_to_search" => Some("tooMany"),
        "name_taken" => Some("uniqueness"),
        "invalid_value" | "invalid_parameter" => Some("invalidValue"),
        "invalid_syntax" | "malformed" | "duplicate_member" | "unknown_member" | "invalid_type" => {
            Some("invalidSyntax")
        }
        _ if status == StatusCode::UNPROCESSABLE_ENTITY => Some("invalidValue"),
        _ => None,
    };
    let status = match status {
        StatusCode::UNPROCESSABLE_ENTITY => StatusCode::BAD_REQUEST,
        // A directory can't give a proof. It would take 401 for an invalid token, and stop sending its leavers.
        _ if code == Code::InsufficientUserAuthentication.as_str() => StatusCode::FORBIDDEN,
        _ => status,
    };
    (status, scim_type)
}

/// Converts the response of a problem to a SCIM error. Any other response is returned unchanged.
pub fn into_scim_error(response: Response) -> Response {
    let Some(problem) = response.extensions().get::<Problem>().cloned() else { return response };
    let code = problem.code();
    let (status, scim_type) = scim_status_and_type(problem.status(), code);
    let mut detail = problem.to_plain_text();
    if code == Code::NameTaken.as_str() && problem.field() == Some("external_id") {
        detail = format!("{}. {EXTERNAL_ID_ADVICE}", detail.trim_end_matches('.'));
    }
    if code == Code::InsufficientUserAuthentication.as_str() {
        detail.push_str(". An administrator has to make this change in Charter");
    }
    let mut body = json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:Error"],
        "status": status.as_u16().to_string(),
        "detail": detail,
    });
    if let (Some(scim_type), Some(members)) = (scim_type, body.as_object_mut()) {
        members.insert("scimType".to_owned(), scim_type.into());
    }
    let mut scim_response =
        (status, [(header::CONTENT_TYPE, "application/scim+json")], body.to_string()).into_response();
    for (name, value) in response.headers() {
        if name != header::CONTENT_TYPE && name != header::CONTENT_LENGTH {
            scim_response.headers_mut().append(name, value.clone());
        }
    }
    *scim_response.extensions_mut() = response.extensions().clone();
    scim_response.extensions_mut().insert(ProblemCode(code));
    scim_response
}
