//! The route by which the identity provider says that a user has signed out there.

use charter_api_types as dto;
use charter_events::Timestamp;
use charter_http_core::{
    body::FormBody,
    describe,
    oidc::{to_identity, unix_seconds},
    problem::Problem,
    request_context::PublicRequest,
    response::{ApiResponse, ApiResult},
};

/// Ends the sessions of a user who has signed out at the identity provider.
///
/// The provider calls this (OpenID Connect Back-Channel Logout 1.0). All sessions that the user began there end. The
/// response is the same for an identity without an account.
#[describe(operation_id = "provider_sign_out", tag = "me",
    request_body(content = dto::ProviderSignOut, content_type = "application/x-www-form-urlencoded"),
    responses((status = 204, description = "The sessions ended, or there were none")))]
pub(crate) async fn sign_out(request: PublicRequest, form: Result<FormBody, Problem>) -> ApiResult<()> {
    let oidc = request.app.require_oidc()?;
    let FormBody(form) = form?;
    let verified = oidc.relying_party.verify_sign_out(&form, unix_seconds(request.now)).await;
    let notice = verified.map_err(Problem::from_provider_sign_out)?;
    let began_until = Timestamp::from_micros(notice.latest_time.saturating_mul(1_000_000));
    let control = &request.app.control;
    // No account is linked to what is no valid identity.
    if let Ok(identity) = to_identity(&notice.subject) {
        control.accounts().sign_identity_out(&identity, began_until.unwrap_or(request.now)).await?;
    }
    Ok(ApiResponse::no_content(control.policy().version()))
}
