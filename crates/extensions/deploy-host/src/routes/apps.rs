//! The routes that read apps, and the check that their nodes ask for.

use super::{
    problems::bucket_problem,
    views::{self, has_permission, path_app, require_apps},
};
use crate::{codes, rollback::require_current_manifest};
use charter_api_types as dto;
use charter_control::decision_log::Source;
use charter_deploy_bucket::{ActorName, AppName, ClassName, VersionId};
use charter_events::{CorePermission, Scope, names::APP};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::UserNames,
};
use charter_policy::Position;
use std::collections::BTreeSet;

/// Lists the apps that the caller may read, by name.
#[describe(operation_id = "list_apps", tag = "apps",
    responses((status = 200, description = "One page of apps", body = dto::List<dto::AppSummary>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::AppSummary>> {
    let page = request.page_from_query()?;
    let policy = &request.policy;
    require_apps(&request)?;
    let with_object = policy.objects_of_type(APP, None).filter_map(|object| object.external_id);
    let names: BTreeSet<_> =
        policy.apps().map(|(name, _)| name).chain(with_object).map(|name| name.as_str()).collect();
    let visible = names.into_iter().filter(|name| {
        *name > page.start.key.as_str()
            && name.parse::<AppName>().is_ok()
            && has_permission(&request, CorePermission::AppRead, name)
    });
    let (items, next) =
        page.take_page_by_key(visible.map(|name| views::summary(&request, name)), |app| app.name.clone());
    Ok(ApiResponse::ok(policy.version(), dto::List { items, next }))
}

/// Returns an app with its current version and its nodes.
#[describe(operation_id = "get_app", tag = "apps",
    params(("tenant" = String, Path, description = "The first part of the app's name"),
           ("app" = String, Path, description = "The second part of the app's name")),
    responses((status = 200, description = "The app", body = dto::AppDetails)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::AppDetails> {
    let app = path_app(&request, CorePermission::AppRead)?;
    let dto::AppSummary { name, object, sequence: recorded_sequence, .. } =
        views::summary(&request, app.name().as_str());
    require_current_manifest(&app).await?;
    let (current, sequence) = match app.current().await.map_err(bucket_problem)? {
        Some(current) => (Some(views::version(&app, &current.version).await?), current.sequence),
        None => (None, 0),
    };
    let nodes = views::nodes(&app, sequence, request.now).await?;
    let can_deploy = has_permission(&request, CorePermission::AppDeploy, &name);
    let details = dto::AppDetails { name, object, current, sequence, recorded_sequence, can_deploy, nodes };
    Ok(ApiResponse::ok(request.policy.version(), details))
}

/// Lists the last 1,000 deploys and rollbacks of an app, newest first.
///
/// The audit history has the older ones too.
#[describe(operation_id = "app_history", tag = "apps",
    params(("tenant" = String, Path, description = "The first part of the app's name"),
           ("app" = String, Path, description = "The second part of the app's name")),
    responses((status = 200, description = "One page of switches", body = dto::List<dto::AppSwitch>)))]
pub(crate) async fn history(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::AppSwitch>> {
    let page = request.page_from_query()?;
    let app = path_app(&request, CorePermission::AppRead)?;
    let all = request.policy.app(app.name().as_str()).map(|it| it.switches.as_slice()).unwrap_or_default();
    let older = all.iter().rev().filter(|offset| page.after().is_none_or(|last| offset.get() < last.get()));
    let (offsets, next) = page.take_page(older, |offset| Position::new(offset.get()));
    let mut switches = Vec::new();
    for offset in offsets {
        switches.push(require_apps(&request)?.recorded_switch(*offset).await?);
    }
    let stored = app.stored_versions().await.map_err(bucket_problem)?;
    let users: Vec<_> = switches.iter().filter_map(|it| it.switch.requested_by).collect();
    let names = UserNames::of(&request, users).await;
    let items = switches.into_iter().map(|recorded| dto::AppSwitch {
        stored: stored.iter().any(|it| it.has_manifest && it.id.as_str() == recorded.switch.version),
        sequence: recorded.switch.sequence,
        version: recorded.switch.version,
        previous: recorded.switch.previous,
        rollback: recorded.rollback,
        user: recorded.switch.requested_by.map(|user| names.user(user)),
        reason: recorded.reason,
        recorded_at: recorded.recorded_at,
        offset: recorded.offset,
        differences: recorded.switch.differences,
        omitted_differences: recorded.switch.omitted_differences,
    });
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items: items.collect(), next }))
}

/// Returns a version of an app.
#[describe(operation_id = "get_app_version", tag = "apps",
    params(("tenant" = String, Path, description = "The first part of the app's name"),
           ("app" = String, Path, description = "The second part of the app's name"),
           ("version" = String, Path, description = "The id of the version")),
    responses((status = 200, description = "The version", body = dto::AppVersion)))]
pub(crate) async fn version(request: AuthenticatedRequest) -> ApiResult<dto::AppVersion> {
    let app = path_app(&request, CorePermission::AppRead)?;
    let version = views::version(&app, &path_version(&request, "version")?).await?;
    Ok(ApiResponse::ok(request.policy.version(), version))
}

/// Compares two versions of an app.
#[describe(operation_id = "diff_app_versions", tag = "apps",
    params(("tenant" = String, Path, description = "The first part of the app's name"),
           ("app" = String, Path, description = "The second part of the app's name"),
           ("from" = String, Path, description = "The id of a version, or `none` to list all of `to` as new"),
           ("to" = String, Path, description = "The id of a version")),
    responses((status = 200, description = "All differences", body = dto::List<dto::AppDifference>)))]
pub(crate) async fn diff(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::AppDifference>> {
    let app = path_app(&request, CorePermission::AppRead)?;
    let from = (request.path_param("from") != "none").then(|| path_version(&request, "from")).transpose()?;
    let differences =
        app.compare(from.as_ref(), &path_version(&request, "to")?).await.map_err(bucket_problem)?;
    let items = differences.iter().map(views::difference).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Checks whether the caller may reach an actor whose class has a `permission:` rule.
///
/// If the permission applies to an object type that is named like the class, it is checked on the object of that type
/// whose external id is the actor's name. Otherwise it is checked platform-wide. An unknown permission and a missing
/// object are not allowed. The permissions of the caller's token apply. The server needs no bucket for this.
#[describe(operation_id = "check_actor", tag = "apps",
    request_body = dto::ActorCheckRequest,
    responses((status = 200, description = "The decision", body = dto::ActorCheck)))]
pub(crate) async fn check(
    request: AuthenticatedRequest,
    body: Body<dto::ActorCheckRequest>,
) -> ApiResult<dto::ActorCheck> {
    let question = body.value;
    let policy = &request.policy;
    let invalid = |field, error: charter_deploy_bucket::Error| {
        Problem::invalid_member(codes::INVALID_VALUE, field, error.to_string())
    };
    let class: ClassName = question.class.parse().map_err(|error| invalid("class", error))?;
    let actor: ActorName = question.actor.parse().map_err(|error| invalid("actor", error))?;
    let allowed = policy.permission(&question.permission).is_some_and(|permission| {
        let of_class = policy.object_type(class.as_str());
        let scope = if of_class.is_some_and(|known| permission.applies_to_type(&known.definition.name)) {
            policy.object_by_external_id(class.as_str(), actor.as_str()).map(Scope::Object)
        } else {
            Some(Scope::Global)
        };
        scope.is_some_and(|scope| {
            let log = request.app.control.decision_log();
            let decision =
                log.check_caller(policy.at(request.now), Source::Api, &request.caller, permission.key, scope);
            decision.is_ok_and(|decision| decision.allowed())
        })
    });
    let user = UserNames::of(&request, [request.user]).await.user(request.user);
    Ok(ApiResponse::ok(policy.version(), dto::ActorCheck { allowed, user }))
}

fn path_version(request: &AuthenticatedRequest, parameter: &str) -> Result<VersionId, Problem> {
    let text = request.path_param(parameter);
    text.parse().map_err(|_| Problem::no_such("version", text))
}
