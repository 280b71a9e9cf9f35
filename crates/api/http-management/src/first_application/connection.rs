//! The route that shows how an application connects, and what has arrived from it.

use super::{
    recent_checks::{self, RecentCheck},
    snippets::{Example, install_commands},
};
use charter_api_types as dto;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::{UserNames, scope_ref},
};
use charter_policy::{Caller, Integration};

/// A refusal repeats what the application has sent, which may name any of its objects and users.
const NEEDED_PERMISSIONS: [CorePermission; 3] =
    [CorePermission::ModuleRead, CorePermission::AuditRead, CorePermission::UserRead];

/// What one server has seen of an application, with its recent checks.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub(crate) struct ConnectionWithChecks {
    #[serde(flatten)]
    connection: dto::ApplicationConnection,
    /// The last 50 checks, the newest first. A batch contributes its first check, and the check that it was refused
    /// for.
    recent_checks: Vec<RecentCheck>,
}

/// Returns the last checks and the last refusal of an integration, and programs that send a first check.
///
/// Each server remembers only the calls that it has answered since its start. The caller also needs `core.audit.read`
/// and `core.user.read`.
#[describe(operation_id = "get_integration_connection", tag = "integrations",
    params(("name" = String, Path, description = "The integration's name")),
    responses((status = 200, description = "What this server has seen", body = ConnectionWithChecks)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<ConnectionWithChecks> {
    for key in NEEDED_PERMISSIONS {
        request.require(key, Scope::Global)?;
    }
    let integration =
        request.policy.integration(request.path_param("name")).ok_or_else(Problem::not_found)?;
    let calls = request.app.last_calls.of(integration.service);
    let users = calls.checks.iter().chain(calls.last_answered()).filter_map(recent_checks::user_of);
    let users: Vec<_> = users.chain([request.user]).collect();
    let names = UserNames::of(&request, users).await;
    let last_check = calls.last_answered().and_then(|check| {
        let answer = check.answer()?;
        Some(dto::LastCheck {
            at: check.at,
            user: answer.user.map(|user| names.user(user)),
            permission: check.permission.clone(),
            scope: scope_ref(&request, answer.scope),
            allowed: answer.cause.is_none(),
        })
    });
    let recent_checks = calls.checks.iter().map(|check| RecentCheck::of(&request, check, &names)).collect();
    let connection = dto::ApplicationConnection {
        watched_since: request.app.last_calls.since,
        last_check,
        last_refusal: calls.refusal,
        snippets: example(&request, integration, &names)
            .map(|example| example.snippets())
            .unwrap_or_default(),
        install_commands: install_commands(),
    };
    let response = ConnectionWithChecks { connection, recent_checks };
    Ok(ApiResponse::ok(request.policy.version(), response))
}

fn example(request: &AuthenticatedRequest, integration: &Integration, names: &UserNames) -> Option<Example> {
    let policy = &request.policy;
    let service = Caller::of(integration.service);
    policy.role_by_name(&service, "viewer")?;
    let definition = policy.object_types().find(|known| *known.namespace == integration.name)?.definition;
    let folder = policy.object(integration.folder)?;
    // Another external id may have quotes in it, which would end a string of the program.
    let folder_key = policy.key_of(&service, &folder).filter(|key| *key == integration.name.as_str());
    Some(Example {
        person: names.user(request.user).username.filter(|_| policy.may_act_for(integration, request.user)),
        object_type: policy.type_name_for(&service, definition.name.as_str()).to_owned(),
        permission: definition.read.to_string(),
        folder: folder_key.map_or_else(|| folder.id.to_string(), str::to_owned),
    })
}
