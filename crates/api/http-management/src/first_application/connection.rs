//! The route that shows how an application connects, and what has arrived from it.

use super::snippets::Example;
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

/// Returns the last check and the last refusal of an integration, and programs that send a first check.
///
/// Each server remembers only the calls that it has answered since its start. The caller also needs `core.audit.read`
/// and `core.user.read`.
#[describe(operation_id = "get_integration_connection", tag = "integrations",
    params(("name" = String, Path, description = "The integration's name")),
    responses((status = 200, description = "What this server has seen", body = dto::ApplicationConnection)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::ApplicationConnection> {
    for key in NEEDED_PERMISSIONS {
        request.require(key, Scope::Global)?;
    }
    let integration =
        request.policy.integration(request.path_param("name")).ok_or_else(Problem::not_found)?;
    let calls = request.app.last_calls.of(integration.service);
    let asked_about = calls.check.as_ref().and_then(|check| check.user);
    let names = UserNames::of(&request, [request.user, asked_about.unwrap_or(request.user)]).await;
    let last_check = calls.check.map(|check| dto::LastCheck {
        at: check.at,
        user: check.user.map(|user| names.user(user)),
        permission: check.permission,
        scope: scope_ref(&request, check.scope),
        allowed: check.allowed,
    });
    let connection = dto::ApplicationConnection {
        watched_since: request.app.last_calls.since,
        last_check,
        last_refusal: calls.refusal,
        snippets: example(&request, integration, &names)
            .map(|example| example.snippets())
            .unwrap_or_default(),
    };
    Ok(ApiResponse::ok(request.policy.version(), connection))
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
