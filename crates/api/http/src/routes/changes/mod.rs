//! The routes that state a goal: many changes at once, and one object.

pub(crate) mod goals;
mod lookup;
mod planning;
mod problems;
mod results;

pub use lookup::Lookup;
pub(super) use planning::{Goals, PlannedGoal};
pub(super) use problems::{in_item, named_in};
pub(super) use results::to_outcome;

use super::objects::object_after;
use crate::views::access::{beaten_denies, leftovers, overruled, unserved};
use charter_api_types::{
    self as dto, ChangeItem, ChangesRequest, ChangesResponse, GuardingCheck, ObjectItem, TypedName,
};
use charter_commands::{
    ApplyChanges, ApplyGuardedChanges, Command,
    goals::{Goal, ItemOutcome, ItemResult},
};
use charter_control::{CommandError, PreviewSlot, Request, RequestMeta};
use charter_events::{GrantId, ObjectId, UserId};
use charter_http_core::{
    body::Body,
    describe, directory_refusals,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use std::sync::{Arc, OnceLock};

const _: () = assert!(dto::ITEMS_MAX == charter_commands::goals::CHANGES_MAX);

/// Makes users, customers, groups, members, roles, objects and grants as described.
///
/// The items are applied in order: all of them, or none. An item needs the same permissions as the route that makes
/// that change alone. An item that changes nothing writes no event, so the same request can be sent again. A refusal
/// names the item and its member in `field`, such as `changes[3].object.parent`.
#[describe(operation_id = "apply_changes", tag = "objects",
    request_body(content = ChangesRequest, example = json!({"changes": [
        {"user": {"external_id": "u-17"}},
        {"object": {"type": "folder", "external_id": "acme", "parent": "folder:docs", "owner": "u-17"}}]})),
    responses((status = 200, description = "What became of each item", body = ChangesResponse)))]
pub(crate) async fn apply(
    request: AuthenticatedRequest,
    body: Body<ChangesRequest>,
) -> ApiResult<ChangesResponse> {
    let ChangesRequest { changes, dry_run, check, .. } = &body.value;
    let planned = Goals::plan(&request, changes).await?;
    let (items, keys): (Vec<_>, Vec<_>) = planned.into_iter().map(|it| (it.goal, it.key)).unzip();
    let command = to_command(&request, items, check.as_ref())?;
    let results = Arc::new(OnceLock::new());
    let meta = request.begin_command(body.hash).await?;
    let mut meta = RequestMeta { if_match: None, item_results: Some(Arc::clone(&results)), ..meta };
    let own_preview = (*dry_run && meta.preview.is_none()).then(PreviewSlot::default);
    meta.preview = meta.preview.or_else(|| own_preview.clone());
    let secrets = keys.into_iter().flatten().collect();
    let submitted = request
        .app
        .control
        .submit(Request { secrets, ..Request::new(request.caller.clone(), command, meta) })
        .await;
    let policy_version = match (submitted, own_preview.as_ref().and_then(PreviewSlot::get)) {
        (Ok(receipt), _) => receipt.last,
        (Err(CommandError::Previewed), Some(preview)) => preview.before.version(),
        (Err(error), _) => return Err(to_problem(error, &body.value)),
    };
    let after = match own_preview.as_ref().and_then(PreviewSlot::get) {
        Some(preview) => request.with_policy(Arc::clone(&preview.after), preview.now),
        None => request.after_version(policy_version).await?,
    };
    let changed = results.get().into_iter().flatten().filter(|it| it.outcome != ItemOutcome::Unchanged);
    let changed: Vec<GrantId> = changed.filter_map(|result| result.id.map(GrantId::new)).collect();
    let mut warnings = Vec::from_iter(overruled::warning(&after, &changed).await);
    warnings.extend(beaten_denies::warnings(&after, &changed).await);
    warnings.extend(unserved::warnings(&after, &changed).await);
    let all_results = results.get().map(Vec::as_slice).unwrap_or_default();
    warnings.extend(leftovers::of_items(all_results));
    let transferred = all_results.iter().filter(|result| result.changed.contains(&"owner"));
    let transferred = transferred.filter_map(|result| result.id.map(ObjectId::new));
    warnings
        .extend(transferred.filter_map(|home| leftovers::of_transfer(&request.policy, &after.policy, home)));
    if !dry_run {
        note_rehires(&request, all_results).await;
    }
    let results = match results.get() {
        Some(results) => results.iter().map(|result| results::to_result(result, *dry_run)).collect(),
        None => changes.iter().map(results::repeated_result).collect(),
    };
    Ok(ApiResponse::ok(policy_version, ChangesResponse { results, policy_version, warnings }))
}

/// Tells the administrators about the users whom an application wanted active, and who stay suspended.
pub(super) async fn note_rehires(request: &AuthenticatedRequest, results: &[ItemResult]) {
    for user in results.iter().filter(|result| result.stays_inactive).filter_map(|result| result.id) {
        directory_refusals::note_rehire(request, UserId::new(user)).await;
    }
}

fn to_command(
    request: &AuthenticatedRequest,
    items: Vec<Goal>,
    check: Option<&GuardingCheck>,
) -> Result<Command, Problem> {
    let Some(check) = check else { return Ok(ApplyChanges { items }.into()) };
    let object = goals::object_name(&Goals::new(request), &check.object, "check.object")?;
    Ok(ApplyGuardedChanges { permission: check.permission.clone(), object, items }.into())
}

/// Creates an object, or makes it as described.
///
/// This is one item of `POST /api/v1/changes`. If the object is already so, no event is written.
#[describe(operation_id = "put_object", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's external id, or the id of an existing object")),
    request_body(content = dto::ObjectPut, example = json!({"name": "Other"})),
    responses((status = 200, description = "The object existed", body = dto::ObjectRow),
              (status = 201, description = "The new object", body = dto::ObjectRow)))]
pub(crate) async fn put_object(
    request: AuthenticatedRequest,
    body: Body<dto::ObjectPut>,
) -> ApiResult<dto::ObjectRow> {
    let dto::ObjectPut { name, parent, owner, inherits } = body.value;
    // No object can have such a path.
    let object_type = request.path_param("type").parse().map_err(|_| Problem::not_found())?;
    let external_id = request.path_param("id").parse().map_err(|_| Problem::not_found())?;
    let mut item = ObjectItem::new(object_type, external_id);
    item.name = name.map(|name| TypedName(Some(name)));
    item.parent = parent;
    item.owner = owner.map(Some);
    item.inherits = inherits;
    let described = ChangeItem::from(item.clone());
    let command = ApplyChanges { items: vec![goals::goal_of(&Goals::new(&request), &described)?] };
    let results = Arc::new(OnceLock::new());
    let meta =
        RequestMeta { item_results: Some(Arc::clone(&results)), ..request.begin_command(body.hash).await? };
    let submitted =
        request.app.control.submit(Request::new(request.caller.clone(), command.into(), meta)).await;
    let receipt = submitted.map_err(|error| named_in(error.into(), &described))?;
    let id = match receipt.created.or_else(|| results.get()?.first()?.id) {
        Some(id) => ObjectId::new(id),
        None => {
            let after = request.after_version(receipt.last).await?;
            after.path_object(&RequiredPermission::None)?.id
        }
    };
    let object = object_after(&request, &receipt, id).await?;
    let changed_at = object.changed_at;
    let response = match receipt.created {
        Some(_) => {
            ApiResponse::created(receipt.last, format!("/api/v1/objects/{}/{id}", item.object_type), object)
        }
        None => ApiResponse::ok(receipt.last, object),
    };
    Ok(response.etag(changed_at))
}

fn to_problem(error: CommandError, sent: &ChangesRequest) -> Problem {
    let index = match &error {
        CommandError::Refused(refusal) => refusal.item.map(usize::from),
        _ => None,
    };
    match index.and_then(|index| Some((index, sent.changes.get(index)?))) {
        Some((index, item)) => in_item(named_in(error.into(), item), index, item),
        None => {
            let checked = sent.check.as_ref().map(|check| check.object.as_str());
            Problem::from(error).naming("check.object", "object", checked.unwrap_or_default())
        }
    }
}
