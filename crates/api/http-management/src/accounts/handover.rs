//! Takes an account from the other users who have opened it.

use super::users::{path_user, respond_with_user};
use charter_api_types as dto;
use charter_control::{SecretText, WaysIn};
use charter_events::CorePermission;
use charter_http_core::{body::Body, describe, request_context::AuthenticatedRequest, response::ApiResult};

/// Hands an account over, so that only the caller remains its keeper.
///
/// The account's password, tokens, second factors, sessions, links, escalations and names in clusters end. Afterwards
/// it has only the address, the identity and the password of the request. The caller has to be a permanent
/// administrator, or have `core.user.vouch` and all permissions of the user.
#[describe(operation_id = "hand_over_user", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    request_body = dto::HandoverRequest,
    responses((status = 200, description = "The changed user", body = dto::User)))]
pub(crate) async fn hand_over(
    request: AuthenticatedRequest,
    body: Body<dto::HandoverRequest>,
) -> ApiResult<dto::User> {
    let user = path_user(&request, CorePermission::UserEdit)?;
    let dto::HandoverRequest { email, identity, password } = body.value;
    let password = password.map(|password| SecretText::new(password.into_inner()));
    let ways = WaysIn { email, identity: identity.map(Into::into), password };
    let meta = request.begin_command(body.hash).await?;
    let receipt = request.app.control.accounts().hand_over(request.caller.clone(), user, ways, meta).await?;
    respond_with_user(&request, receipt.last, user).await
}
