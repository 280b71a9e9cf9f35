//! The caller's own account: profile, permissions, password and identity.

use crate::{
    applications::permissions,
    sign_in::session,
    views::{UserNames, own_access::own_access},
};
use axum::http::header;
use charter_api_types as dto;
use charter_control::SecretText;
use charter_events::{Pattern, Scope};
use charter_http_core::{
    body::Body,
    cookies, describe,
    request_context::{AuthenticatedRequest, prefers},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{AccessControl, EffectiveState};

/// Returns the caller, with their platform-wide permissions.
///
/// `valid_until` is the time until which the permissions can be relied on.
#[describe(operation_id = "me", tag = "me",
    responses((status = 200, description = "The caller", body = dto::CurrentUser)))]
pub(crate) async fn me(request: AuthenticatedRequest) -> ApiResult<dto::CurrentUser> {
    let names = UserNames::of(&request, [request.user]).await;
    let entries = request.policy.at(request.now).effective(&request.caller, Scope::Global)?;
    let is_unlimited = request.caller.token_permissions().is_none_or(|mask| mask.contains(&Pattern::all()));
    let profile = names.profile(request.user);
    let own_names = dto::OwnNames {
        external_id: profile.and_then(|profile| profile.external_id.as_ref()).map(ToString::to_string),
        login_name: profile.and_then(|profile| profile.login_name.clone()),
    };
    let me = dto::CurrentUser {
        user: names.user(request.user),
        email: profile.and_then(|profile| profile.email.clone()),
        identity: profile.and_then(|profile| profile.identity.clone()).map(Into::into),
        names: own_names,
        administrator: is_unlimited && request.policy.is_administrator(request.user, request.now),
        must_add_factor: request.app.control.accounts().must_add_factor(&request.authenticated),
        permissions: entries
            .iter()
            .filter(|entry| entry.state == EffectiveState::Allowed)
            .map(|entry| entry.key.to_string())
            .collect(),
        object_types: permissions::object_types(&request),
        policy_version: request.policy.version(),
        valid_until: request.policy.valid_until(request.user, request.now),
        token_permissions: request.caller.token_permissions().map(<[_]>::to_vec),
        unused_features: unused_features(&request),
    };
    Ok(ApiResponse::ok(request.policy.version(), me))
}

/// An application and its customers learn nothing about the rest of the installation.
fn unused_features(request: &AuthenticatedRequest) -> Vec<dto::OptionalFeature> {
    if request.integration().is_some() || request.is_for_customer() {
        return Vec::new();
    }
    let policy = &request.policy;
    let uses = [
        (dto::OptionalFeature::Modules, policy.modules().next().is_some()),
        (dto::OptionalFeature::Agents, policy.agents().next().is_some()),
        (dto::OptionalFeature::Deploys, policy.object_type(charter_events::names::APP).is_some()),
        (dto::OptionalFeature::AccessFiles, policy.object_type(charter_events::names::ACL_SET).is_some()),
        (dto::OptionalFeature::Clusters, policy.knows_clusters()),
    ];
    uses.into_iter().filter(|(_, is_used)| !is_used).map(|(feature, _)| feature).collect()
}

/// Changes the caller's own password.
///
/// All other sessions of the caller end. The session of this request continues with a new secret, and the old secret
/// stops working. A browser gets the new secret in its cookie. Other clients get it with `Prefer:
/// return=representation`, or sign in again.
#[describe(operation_id = "change_password", tag = "me",
    params(("Prefer" = Option<String>, Header,
            description = "`return=representation` requests the new secret of the session")),
    request_body = dto::ChangePasswordRequest,
    responses((status = 200, description = "The session with its new secret, if it was requested",
               body = dto::SessionStarted),
              (status = 204, description = "The password was changed")))]
pub(crate) async fn change_password(
    request: AuthenticatedRequest,
    body: Body<dto::ChangePasswordRequest>,
) -> ApiResult<dto::SessionStarted> {
    let current = SecretText::new(body.value.current.expose());
    let new = SecretText::new(body.value.new.expose());
    let meta = request.begin_command(body.hash).await?;
    let changed =
        request.app.control.accounts().change_password(&request.authenticated, &current, &new, meta).await?;
    let version = changed.receipt.last;
    let Some(session) = changed.session else { return Ok(ApiResponse::no_content(version)) };
    if !request.headers.contains_key(header::AUTHORIZATION) {
        let now = request.app.control.now();
        let cookie =
            cookies::set_session(&request.app.config, session.secret.expose(), now, session.expires_at);
        return Ok(ApiResponse::no_content(version).cookie(cookie));
    }
    if prefers(&request.headers, "return=representation") {
        return Ok(ApiResponse::ok(version, session::with_secret(&request.app, session).await));
    }
    Ok(ApiResponse::no_content(version))
}

/// Lists what the caller has: the grants to them and to their groups.
///
/// A grant on an object that they can't see has a hidden scope, and is left out if it gives them nothing.
#[describe(operation_id = "own_access", tag = "me",
    responses((status = 200, description = "One page of grants", body = dto::OwnAccess)))]
pub(crate) async fn access(request: AuthenticatedRequest) -> ApiResult<dto::OwnAccess> {
    request.require_unlimited_token()?;
    let page = request.page_from_query()?;
    let access = own_access(&request, &page).await;
    Ok(ApiResponse::ok(request.policy.version(), access))
}
