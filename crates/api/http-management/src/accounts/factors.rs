//! The routes that list, add and remove second factors.

use super::users::path_user;
use crate::sign_in::{
    proof_input::secret_text,
    proofs::{Handover, hand_over},
};
use charter_api_types as dto;
use charter_commands::{FactorChoice, RemoveFactors};
use charter_control::{
    EnrolmentAnswer, EnrolmentOptions, FactorInfo, NewPasskey, PasskeyEnrolment, SecretText,
};
use charter_events::{CorePermission, FactorKind, Scope, UserId};
use charter_http_core::{
    body::{Body, NoBody},
    codes, describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// Lists the caller's second factors.
#[describe(operation_id = "factors", tag = "me",
    responses((status = 200, description = "All factors", body = dto::Factors)))]
pub(crate) async fn list_own(request: AuthenticatedRequest) -> ApiResult<dto::Factors> {
    request.require_unlimited_token()?;
    list(&request, request.user).await
}

/// Lists the second factors of a user.
#[describe(operation_id = "user_factors", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 200, description = "All factors", body = dto::Factors)))]
pub(crate) async fn list_for_user(request: AuthenticatedRequest) -> ApiResult<dto::Factors> {
    list(&request, path_user(&request, CorePermission::UserEdit)?).await
}

async fn list(request: &AuthenticatedRequest, user: UserId) -> ApiResult<dto::Factors> {
    let accounts = request.app.control.accounts();
    let factors = dto::Factors {
        items: accounts.factors(user).await?.into_iter().map(factor_view).collect(),
        passkeys_available: accounts.offers_passkeys(),
        required: accounts.requires_factor(&request.policy, user),
    };
    Ok(ApiResponse::ok(request.policy.version(), factors))
}

/// Begins to add a second factor to the caller's account.
///
/// It needs a fresh proof. The factor counts only once it is confirmed, with `POST /api/v1/user/me/factors`.
#[describe(operation_id = "begin_enrolment", tag = "me",
    request_body(content = dto::EnrolmentRequest, example = json!({"kind": "code"})),
    responses((status = 200, description = "What the user's device needs", body = dto::Enrolment)))]
pub(crate) async fn begin_enrolment(
    request: AuthenticatedRequest,
    body: Body<dto::EnrolmentRequest>,
) -> ApiResult<dto::Enrolment> {
    let kind = match body.value.kind {
        dto::FactorKind::Code => FactorKind::Code,
        dto::FactorKind::Passkey => FactorKind::Passkey,
        dto::FactorKind::RecoveryCodes => FactorKind::RecoveryCodes,
    };
    let begun = request.app.control.accounts().begin_enrolment(&request.authenticated, kind).await?;
    let mut enrolment = dto::Enrolment { id: begun.id, code: None, passkey: None };
    match begun.options {
        EnrolmentOptions::Code(code) => {
            enrolment.code =
                Some(dto::CodeEnrolment { secret: secret(&code.secret), uri: secret(&code.uri) });
        }
        EnrolmentOptions::Passkey(passkey) => enrolment.passkey = Some(passkey_view(passkey)),
    }
    Ok(ApiResponse::ok(request.policy.version(), enrolment))
}

/// Confirms an enrolment, and so adds its factor.
///
/// It needs a fresh proof. The first factor comes with recovery codes, and ends all sessions of the caller. The one of
/// this request is replaced; a browser gets the new one in its cookie.
#[describe(operation_id = "add_factor", tag = "me",
    request_body(content = dto::AddFactorRequest,
        example = json!({"enrolment": "019b0000-0000-7000-8000-0000000000f2", "name": "Phone", "code": "287082"})),
    responses((status = 201, description = "The factor", body = dto::FactorAdded)))]
pub(crate) async fn add(
    request: AuthenticatedRequest,
    body: Body<dto::AddFactorRequest>,
) -> ApiResult<dto::FactorAdded> {
    let dto::AddFactorRequest { enrolment, name, code, passkey } = body.value;
    let answer = match (code, passkey) {
        (Some(code), None) => EnrolmentAnswer::Code(secret_text(code)),
        (None, Some(dto::NewPasskey { id, client_data_json, attestation_object })) => {
            EnrolmentAnswer::Passkey(NewPasskey { id, client_data_json, attestation_object })
        }
        _ => {
            return Err(Problem::invalid_member(
                codes::INVALID_VALUE,
                "code",
                "send either `code` or `passkey`",
            ));
        }
    };
    let meta = request.begin_command(body.hash).await?;
    let added = request
        .app
        .control
        .accounts()
        .add_factor(&request.authenticated, enrolment, name, &answer, meta)
        .await?;
    let location = format!("/api/v1/user/me/factors/{}", added.factor.id);
    let mut response = dto::FactorAdded {
        factor: factor_view(added.factor),
        recovery_codes: added.recovery_codes.map(|codes| codes.iter().map(secret).collect()),
        session: None,
    };
    let Some(session) = added.session else {
        return Ok(ApiResponse::created(added.receipt.last, location, response));
    };
    let Handover { session, cookie } = hand_over(&request, session).await;
    response.session = Some(session);
    Ok(ApiResponse::created(added.receipt.last, location, response).cookie(cookie))
}

/// Replaces the caller's recovery codes.
///
/// It needs a fresh proof. The earlier codes stop working.
#[describe(operation_id = "replace_recovery_codes", tag = "me",
    responses((status = 200, description = "The new codes", body = dto::RecoveryCodes)))]
pub(crate) async fn replace_recovery_codes(
    request: AuthenticatedRequest,
    body: NoBody,
) -> ApiResult<dto::RecoveryCodes> {
    let meta = request.begin_command(body.hash).await?;
    let replaced =
        request.app.control.accounts().replace_recovery_codes(&request.authenticated, meta).await?;
    let recovery_codes = replaced.codes.iter().map(secret).collect();
    Ok(ApiResponse::ok(replaced.receipt.last, dto::RecoveryCodes { recovery_codes }))
}

/// Removes a second factor of the caller.
///
/// It needs a fresh proof. The recovery codes go with the last other factor.
#[describe(operation_id = "remove_factor", tag = "me",
    params(("id" = String, Path, description = "The factor's id")),
    responses((status = 204, description = "The factor was removed")))]
pub(crate) async fn remove_own(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let factor = request.path_param("id").parse().map_err(|_| Problem::not_found())?;
    let command = RemoveFactors { user: request.user, which: FactorChoice::One(factor) };
    Ok(ApiResponse::no_content(request.submit(command, body.hash).await?.last))
}

/// Removes all second factors of a user, and ends their sessions.
///
/// The caller has to be a permanent administrator, or have `core.user.vouch` and all that the user has.
#[describe(operation_id = "remove_user_factors", tag = "users",
    params(("id" = String, Path, description = "The user's id, username or external id")),
    responses((status = 204, description = "The factors were removed")))]
pub(crate) async fn remove_all_for_user(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let command =
        RemoveFactors { user: path_user(&request, CorePermission::UserEdit)?, which: FactorChoice::All };
    Ok(ApiResponse::no_content(request.submit(command, body.hash).await?.last))
}

/// Returns what protects the sign-ins of this installation.
#[describe(operation_id = "sign_in_protection", tag = "users",
    responses((status = 200, description = "The settings, and whom they leave out", body = dto::SignInProtection)))]
pub(crate) async fn protection(request: AuthenticatedRequest) -> ApiResult<dto::SignInProtection> {
    request.require(CorePermission::UserRead, Scope::Global)?;
    let control = &request.app.control;
    let accounts = control.accounts();
    let protection = dto::SignInProtection {
        require_factor: accounts.factor_requirement().map(|users| users.as_str().to_owned()),
        step_up: control.limits().proof_demands.iter().map(|demand| demand.as_str().to_owned()).collect(),
        administrators_without_factor: accounts.administrators_without_factor(&request.policy).await as u64,
    };
    Ok(ApiResponse::ok(request.policy.version(), protection))
}

fn secret(text: &SecretText) -> dto::Secret {
    dto::Secret::new(text.expose())
}

fn factor_view(factor: FactorInfo) -> dto::Factor {
    dto::Factor {
        id: factor.id,
        kind: match factor.kind {
            FactorKind::Code => dto::FactorKind::Code,
            FactorKind::Passkey => dto::FactorKind::Passkey,
            FactorKind::RecoveryCodes => dto::FactorKind::RecoveryCodes,
        },
        name: factor.name.map(|name| name.to_string()),
        created_at: factor.added_at,
        codes_left: factor.codes_left,
        is_unreadable: factor.is_unreadable,
        counter_went_back_at: factor.counter_went_back_at,
    }
}

fn passkey_view(enrolment: PasskeyEnrolment) -> dto::PasskeyEnrolment {
    let PasskeyEnrolment { challenge, rp_id, rp_name, user_handle, user_name, algorithms, excluded_ids } =
        enrolment;
    dto::PasskeyEnrolment { challenge, rp_id, rp_name, user_handle, user_name, algorithms, excluded_ids }
}
