//! The routes that state a goal: many changes at once, and one object.

mod goals;
mod items;
mod problems;

use super::objects::object_after;
use crate::views::access::overruled;
use charter_api_types as dto;
use charter_commands::{
    ApplyChanges, Code,
    changes::{CHANGES_MAX, Goal, ItemOutcome, ItemResult},
};
use charter_control::{CommandError, PreviewSlot, Request, RequestMeta};
use charter_events::{GrantId, ObjectId};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use goals::Goals;
use items::{ChangeItem, ChangesRequest, ObjectItem, TypedName};
use problems::{in_item, named_in};
use std::sync::{Arc, OnceLock};

/// Makes users, groups, members, objects and grants as described.
///
/// The items are applied in order: all of them, or none. Each needs the permissions of the single changes that it
/// comes to. An item that is already so writes no event, so the same request can be sent again. A refusal names the
/// item and its member in `field`, such as `changes[3].object.parent`.
#[describe(operation_id = "apply_changes", tag = "objects",
    request_body(content = ChangesRequest, example = json!({"changes": [
        {"user": {"external_id": "u-17"}},
        {"object": {"type": "folder", "external_id": "acme", "owner": "u-17"}}]})),
    responses((status = 200, description = "What became of each item", body = dto::ChangesResponse)))]
pub(crate) async fn apply(
    request: AuthenticatedRequest,
    body: Body<ChangesRequest>,
) -> ApiResult<dto::ChangesResponse> {
    let ChangesRequest { changes, dry_run } = &body.value;
    if changes.len() > CHANGES_MAX {
        let detail = format!("must have at most {CHANGES_MAX} items");
        return Err(Problem::invalid_member(Code::LimitExceeded, "changes", detail));
    }
    let mut goals = Goals::new(&request);
    for (index, item) in changes.iter().enumerate() {
        goals.add(item).await.map_err(|problem| in_item(problem, index, item))?;
    }
    let results = Arc::new(OnceLock::new());
    let meta = request.begin_command(body.hash).await?;
    let mut meta = RequestMeta { if_match: None, item_results: Some(Arc::clone(&results)), ..meta };
    let own_preview = (*dry_run && meta.preview.is_none()).then(PreviewSlot::default);
    meta.preview = meta.preview.or_else(|| own_preview.clone());
    let submitted = request.app.control.submit(goals.into_request(meta)).await;
    let policy_version = match (submitted, own_preview.as_ref().and_then(PreviewSlot::get)) {
        (Ok(receipt), _) => receipt.last,
        (Err(CommandError::Previewed), Some(preview)) => preview.before.version(),
        (Err(error), _) => return Err(to_problem(error, changes)),
    };
    let after = match own_preview.as_ref().and_then(PreviewSlot::get) {
        Some(preview) => request.with_policy(Arc::clone(&preview.after), preview.now),
        None => request.after_version(policy_version).await?,
    };
    let changed = results.get().into_iter().flatten().filter(|it| it.outcome != ItemOutcome::Unchanged);
    let changed: Vec<GrantId> = changed.filter_map(|result| result.id.map(GrantId::new)).collect();
    let warnings = Vec::from_iter(overruled::warning(&after, &changed).await);
    let repeated = dto::ItemResult { outcome: dto::ItemOutcome::Repeated, id: None, changed: Vec::new() };
    let results = match results.get() {
        Some(results) => results.iter().map(|result| to_result(result, *dry_run)).collect(),
        None => vec![repeated; changes.len()],
    };
    Ok(ApiResponse::ok(policy_version, dto::ChangesResponse { results, policy_version, warnings }))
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
    let name = name.map(|name| TypedName(Some(name)));
    let item = ObjectItem { object_type, external_id, name, parent, owner, inherits, home: false };
    let command = ApplyChanges { items: vec![Goal::Object(Goals::new(&request).object(&item)?)] };
    let results = Arc::new(OnceLock::new());
    let meta =
        RequestMeta { item_results: Some(Arc::clone(&results)), ..request.begin_command(body.hash).await? };
    let submitted =
        request.app.control.submit(Request::new(request.caller.clone(), command.into(), meta)).await;
    let described = ChangeItem { object: Some(item.clone()), ..ChangeItem::default() };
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

fn to_problem(error: CommandError, changes: &[ChangeItem]) -> Problem {
    let index = match &error {
        CommandError::Refused(refusal) => refusal.item.map(usize::from),
        _ => None,
    };
    match index.and_then(|index| Some((index, changes.get(index)?))) {
        Some((index, item)) => in_item(named_in(error.into(), item), index, item),
        None => error.into(),
    }
}

fn to_result(result: &ItemResult, dry_run: bool) -> dto::ItemResult {
    dto::ItemResult {
        outcome: match result.outcome {
            ItemOutcome::Created => dto::ItemOutcome::Created,
            ItemOutcome::Changed => dto::ItemOutcome::Changed,
            ItemOutcome::Removed => dto::ItemOutcome::Removed,
            ItemOutcome::Unchanged => dto::ItemOutcome::Unchanged,
        },
        id: result.id.filter(|_| !dry_run),
        changed: result.changed.iter().map(|member| (*member).to_owned()).collect(),
    }
}
