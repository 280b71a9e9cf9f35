//! First run: creates the first administrator with the code that the server printed.

use charter_api_types as dto;
use charter_control::SecretText;
use charter_events::{Profile, UserId};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::PublicRequest,
    response::{ApiResponse, ApiResult},
};

/// Returns whether the first administrator still has to be created.
#[describe(operation_id = "setup_state", tag = "first run",
    responses((status = 200, description = "The state of the setup", body = dto::SetupState)))]
pub(crate) async fn state(request: PublicRequest) -> ApiResponse<dto::SetupState> {
    ApiResponse::ok(
        request.policy.version(),
        dto::SetupState { needed: request.app.control.accounts().setup_is_open() },
    )
}

/// Creates the first administrator.
///
/// This works only until an installation has had an administrator.
#[describe(operation_id = "setup", tag = "first run",
    request_body = dto::SetupRequest,
    responses((status = 201, description = "The administrator, who can sign in now", body = dto::UserRef)))]
pub(crate) async fn first_administrator(
    request: PublicRequest,
    body: Body<dto::SetupRequest>,
) -> ApiResult<dto::UserRef> {
    let Body { value: input, hash } = body;
    let profile = Profile {
        username: input.username.clone(),
        display_name: input.display_name.clone(),
        email: input.email,
        login_name: None,
        external_id: None,
        identity: None,
    };
    let code = SecretText::new(input.code.into_inner());
    let password = SecretText::new(input.password.into_inner());
    let receipt =
        request.app.control.accounts().setup(&code, profile, password, request.begin_command(hash)?).await?;
    let id = UserId::new(receipt.created.ok_or_else(Problem::internal)?);
    let user = dto::UserRef {
        id,
        username: Some(input.username.to_string()),
        display_name: input.display_name.map(|name| name.to_string()),
        external_id: None,
        deleted: false,
    };
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/users/{id}"), user))
}
