//! The routes with which administrators manage integrations.

use super::catalog_file::file_command;
use crate::views::{self, UserNames};
use charter_api_types as dto;
use charter_commands::{ChangeIntegration, Code, DEFAULT_QUOTA, RemoveIntegration};
use charter_control::NewIntegration;
use charter_events::{CorePermission, GroupId, IntegrationCounts, Namespace, Scope, UserId};
use charter_http_core::{
    body::{Body, Patch},
    codes, describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::Integration;

/// Lists all integrations, by name.
#[describe(operation_id = "list_integrations", tag = "integrations",
    responses((status = 200, description = "All integrations, at most 1,000", body = dto::List<dto::Integration>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Integration>> {
    request.require(CorePermission::ModuleRead, Scope::Global)?;
    let mut all: Vec<&Integration> = request.policy.integrations().collect();
    all.sort_by(|one, other| one.name.cmp(&other.name));
    let names = UserNames::of(&request, all.iter().map(|integration| integration.service)).await;
    let items = all.into_iter().map(|integration| to_response(&request, integration, &names)).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Creates an integration with its catalog, its folder, its service and a token.
///
/// The caller must be a permanent administrator who has signed in: a token can't issue another. The response contains
/// the secret of the token, which is never shown again.
#[describe(operation_id = "create_integration", tag = "integrations",
    request_body = dto::IntegrationCreate,
    responses((status = 201, description = "The new integration with its token", body = dto::IntegrationCreated)))]
pub(crate) async fn create(
    request: AuthenticatedRequest,
    body: Body<dto::IntegrationCreate>,
) -> ApiResult<dto::IntegrationCreated> {
    request.require(CorePermission::ModuleInstall, Scope::Global)?;
    let dto::IntegrationCreate { name, folder, catalog, acts_for, quota } = body.value;
    if catalog.namespace.as_ref().is_some_and(|namespace| *namespace != name) {
        let detail = "must be the name of the integration";
        return Err(Problem::invalid_member(Code::OutsideNamespace, "catalog.namespace", detail));
    }
    let location = format!("/api/v1/integrations/{name}");
    let new = NewIntegration {
        file: file_command(name, catalog)?,
        folder,
        acts_for: groups(&request, &acts_for)?,
        quota: with_changes(DEFAULT_QUOTA, quota.unwrap_or_default()),
    };
    let meta = request.begin_command(body.hash).await?;
    let issued = request.app.control.accounts().create_integration(request.caller.clone(), new, meta).await?;
    let service = UserId::new(issued.receipt.created.ok_or_else(Problem::internal)?);
    let after = request
        .after_command(&issued.receipt, |policy| policy.integration_of_service(service).is_some())
        .await?;
    let integration = described(&after, after.policy.integration_of_service(service)).await?;
    let created = dto::IntegrationCreated { secret: dto::Secret::new(issued.secret.expose()), integration };
    Ok(ApiResponse::created(issued.receipt.last, location, created))
}

/// Returns an integration.
///
/// `usage` is also the preview of its removal, which deletes all of that.
#[describe(operation_id = "get_integration", tag = "integrations",
    params(("name" = String, Path, description = "The integration's name")),
    responses((status = 200, description = "The integration", body = dto::Integration)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Integration> {
    let name = path_name(&request, CorePermission::ModuleRead)?;
    respond_with(&request, &name).await
}

/// Changes for whom an integration acts, its quota or its maximum age.
///
/// The caller must be a permanent administrator.
#[describe(operation_id = "edit_integration", tag = "integrations",
    params(("name" = String, Path, description = "The integration's name")),
    request_body(content = dto::IntegrationPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The changed integration", body = dto::Integration)))]
pub(crate) async fn patch(
    request: AuthenticatedRequest,
    body: Patch<dto::IntegrationPatch>,
) -> ApiResult<dto::Integration> {
    let name = path_name(&request, CorePermission::ModuleInstall)?;
    let present = request.policy.integration(name.as_str()).ok_or_else(Problem::not_found)?;
    let command = ChangeIntegration {
        name: name.clone(),
        acts_for: body.value.acts_for.as_deref().map(|names| groups(&request, names)).transpose()?,
        quota: body.value.quota.map(|changes| with_changes(present.quota, changes)),
        max_age_seconds: body.value.max_age_seconds.map(|seconds| (seconds > 0).then_some(seconds)),
    };
    let receipt = request.submit(command, body.hash).await?;
    let after = request.after_command(&receipt, |policy| policy.integration(name.as_str()).is_some()).await?;
    respond_with(&after, &name).await
}

/// Takes the next step of the removal of an integration.
///
/// The first step revokes its tokens. The following ones delete its objects, roles, groups, users, folder, catalog and
/// service. Repeat the request until `removed` is true, each time with a new `Idempotency-Key` if you send one. The
/// caller must be a permanent administrator.
#[describe(operation_id = "remove_integration", tag = "integrations",
    params(("name" = String, Path, description = "The integration's name")),
    request_body = dto::IntegrationRemove,
    responses((status = 200, description = "Whether the integration is gone", body = dto::IntegrationRemoval)))]
pub(crate) async fn remove(
    request: AuthenticatedRequest,
    body: Body<dto::IntegrationRemove>,
) -> ApiResult<dto::IntegrationRemoval> {
    let name = path_name(&request, CorePermission::ModuleUninstall)?;
    let command = RemoveIntegration { name: name.clone(), previewed_at: body.value.policy_version };
    if body.value.name != name.as_str() {
        // A name that does not exist is reported as such, whatever was typed.
        request.policy.integration(name.as_str()).ok_or_else(Problem::not_found)?;
        return Err(Problem::invalid_member(
            codes::INVALID_VALUE,
            "name",
            "must be the name of the integration",
        ));
    }
    let receipt = request.submit(command, body.hash).await?;
    let removed = request.after_version(receipt.last).await?.policy.integration(name.as_str()).is_none();
    Ok(ApiResponse::ok(receipt.last, dto::IntegrationRemoval { removed }))
}

/// Returns the name in the path. Without the permission the result is 403, whether or not the integration exists.
fn path_name(request: &AuthenticatedRequest, permission: CorePermission) -> Result<Namespace, Problem> {
    request.require(permission, Scope::Global)?;
    request.path_param("name").parse().map_err(|_| Problem::not_found())
}

fn groups(request: &AuthenticatedRequest, names: &[String]) -> Result<Vec<GroupId>, Problem> {
    if !names.is_empty() {
        request.require(CorePermission::GroupRead, Scope::Global)?;
    }
    let find = |text: &String| {
        let name = text.strip_prefix("group:").unwrap_or(text);
        request.resolve_group(name).ok_or_else(|| Problem::no_such("group", name).with_field("acts_for"))
    };
    names.iter().map(find).collect()
}

fn with_changes(present: IntegrationCounts, changes: dto::IntegrationQuota) -> IntegrationCounts {
    IntegrationCounts {
        users: changes.users.map_or(present.users, u64::from),
        groups: changes.groups.map_or(present.groups, u64::from),
        roles: changes.roles.map_or(present.roles, u64::from),
        objects: changes.objects.map_or(present.objects, u64::from),
        grants: changes.grants.map_or(present.grants, u64::from),
    }
}

async fn respond_with(request: &AuthenticatedRequest, name: &Namespace) -> ApiResult<dto::Integration> {
    let integration = described(request, request.policy.integration(name.as_str())).await?;
    let changed_at = integration.changed_at;
    Ok(ApiResponse::ok(request.policy.version(), integration).etag(changed_at))
}

async fn described(
    request: &AuthenticatedRequest,
    found: Option<&Integration>,
) -> Result<dto::Integration, Problem> {
    let integration = found.ok_or_else(Problem::not_found)?;
    let names = UserNames::of(request, [integration.service]).await;
    Ok(to_response(request, integration, &names))
}

fn to_response(
    request: &AuthenticatedRequest,
    integration: &Integration,
    names: &UserNames,
) -> dto::Integration {
    let policy = &request.policy;
    let status = if integration.is_being_removed {
        dto::IntegrationStatus::Removing
    } else if policy.user(integration.service).is_some_and(|service| service.is_active()) {
        dto::IntegrationStatus::Active
    } else {
        dto::IntegrationStatus::Suspended
    };
    let groups = integration.acts_for.iter().filter_map(|id| policy.group(*id));
    dto::Integration {
        name: integration.name.clone(),
        status,
        service: names.user(integration.service),
        folder: views::scope_ref(request, Scope::Object(integration.folder)),
        acts_for: groups.map(|group| views::group_ref(request, &group)).collect(),
        quota: integration.quota.into(),
        usage: integration.usage.into(),
        max_age_seconds: policy.sync_settings(integration.service).max_age_seconds,
        sync: sync_status(request, integration.service),
        created_at: integration.created_at,
        changed_at: integration.changed_at,
        policy_version: policy.version(),
    }
}

fn sync_status(request: &AuthenticatedRequest, service: UserId) -> Option<dto::SyncStatus> {
    let policy = &request.policy;
    let settings = Some(policy.sync_settings(service)).filter(|it| it.start.is_some())?;
    let current_at = policy.current_at(settings, request.app.control.sync_reports().progress().get(&service));
    let age_micros = current_at.map(|time| request.now.as_micros().saturating_sub(time.as_micros()));
    let staleness = request.staleness();
    let stale = staleness.all().iter().find(|it| it.service == service);
    let partly = stale.filter(|it| !it.is_everything());
    Some(dto::SyncStatus {
        age_seconds: age_micros.map(|micros| u64::try_from(micros / 1_000_000).unwrap_or_default()),
        stale: stale.is_some_and(|it| it.is_everything()),
        stale_users: partly.map_or(0, |it| it.users.len() as u64),
        stale_containers: partly.map_or(0, |it| it.containers.len() as u64),
        unconfirmed: policy.unconfirmed_rows(service).count() as u64,
    })
}
