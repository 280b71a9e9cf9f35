//! The routes for objects and folders.

use crate::views::{
    self, Folders, UserNames,
    access::leftovers,
    lists::search::{OWNER, PARENT, TYPE},
};
use charter_api_types as dto;
use charter_commands::{
    ApplyChanges, Command, CreateObject, DeleteObject, MoveObject, RenameObject, SetInheritance,
    TransferObject, goals::Goal,
};
use charter_control::Receipt;
use charter_events::{CorePermission, DisplayName, Hash, ObjectId, ObjectType, RoleId, Scope, UserId};
use charter_http_core::{
    body::{Body, NoBody, Patch},
    budget::{Unfinished, run_part},
    describe, feature,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};

/// Lists the objects that the caller may read.
///
/// `type`, `parent` and `owner` limit the list. A type, folder or user that does not exist is refused with 404. Callers
/// who may not know which users exist get an empty list for an unknown owner instead. Without `q` and `sort`, the
/// oldest object comes first. With `words` or `sort=folders_first`, the response has `total`. More
/// than 20,000 objects are too many for `folders_first`: then the oldest comes first, and there is no `total`.
#[describe(operation_id = "list_objects", tag = "objects",
    responses((status = 200, description = "One page of objects, each with the caller's permissions on it",
               body = dto::ObjectList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::ObjectList> {
    let page = request.page_from_query()?;
    let object_type = views::lists::filters::object_type(&request, TYPE)?;
    let type_name = object_type.as_ref().map(ObjectType::as_str);
    require_token_reads_objects(&request)?;
    let mut total = None;
    let (views, next) = match request.params.text(PARENT) {
        _ if views::lists::object_words::is_requested(&request) => {
            let found = views::lists::object_words::find(&request, object_type.clone(), &page)?;
            total = found.total;
            (found.ids.into_iter().filter_map(|id| request.policy.object(id)).collect(), found.next)
        }
        _ if views::lists::search::is_requested(&request, &[OWNER]) => {
            views::lists::search::objects(&request, &page)?
        }
        Some(parent) => views::objects_in(&request, parent, type_name, &page)?,
        None => views::objects(&request, type_name, &page),
    };
    let names = UserNames::of(&request, views.iter().filter_map(|view| view.owner)).await;
    let mut folders = Folders::of(&request);
    let items = views.iter().map(|view| folders.object(view, &names)).collect();
    let types = request.policy.object_types().map(|known| known.definition);
    let mut listed = types.filter(|it| type_name.is_none_or(|name| name == it.name.as_str()));
    let complete = listed.all(|it| request.reads_everywhere_with(&it.read));
    Ok(ApiResponse::ok(request.policy.version(), dto::ObjectList { items, next, total, complete }))
}

/// Creates an object.
///
/// The caller becomes its owner.
#[describe(operation_id = "create_object", tag = "objects",
    request_body = dto::ObjectCreate,
    responses((status = 201, description = "The new object", body = dto::ObjectRow)))]
pub(crate) async fn create(
    request: AuthenticatedRequest,
    body: Body<dto::ObjectCreate>,
) -> ApiResult<dto::ObjectRow> {
    let Body { value: new, hash } = body;
    let object_type = request.stored_type(&new.object_type);
    if let Some(of) = request.policy.object_type(object_type.as_str()) {
        request.require_anywhere(&of.definition.create)?;
    }
    let parent = parent_folder(&request, new.parent.as_deref(), object_type.as_str())?;
    let location = format!("/api/v1/objects/{}", new.object_type);
    let name = new
        .name
        .unwrap_or_else(|| DisplayName::of_unnamed_object(&new.object_type, new.external_id.as_ref()));
    let create = CreateObject { object_type, external_id: new.external_id, name, parent };
    let receipt = match &new.creator_role {
        None => request.submit(create, hash).await?,
        Some(role) => {
            let creator_role = request.resolve_role(role).unwrap_or(RoleId::UNKNOWN);
            let command = ApplyChanges { items: vec![Goal::UnownedObject { create, creator_role }] };
            request
                .submit(command, hash)
                .await
                .map_err(|problem| problem.naming("creator_role", "role", role))?
        }
    };
    let id = ObjectId::new(receipt.created.ok_or_else(Problem::internal)?);
    let object = object_after(&request, &receipt, id).await?;
    let changed_at = object.changed_at;
    Ok(ApiResponse::created(receipt.last, format!("{location}/{id}"), object).etag(changed_at))
}

/// Returns an object.
#[describe(operation_id = "get_object", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's id or external id")),
    responses((status = 200, description = "The object, with the caller's permissions on it", body = dto::ObjectRow)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::ObjectRow> {
    let view = request.path_object(&RequiredPermission::None)?;
    // A caller who may only read decisions on the object knows that it exists. They get 403 with the missing
    // permission.
    let of = request.policy.object_type(view.object_type.as_str()).ok_or_else(Problem::not_found)?;
    request.require_key(&of.definition.read, Scope::Object(view.id))?;
    let names = UserNames::of(&request, view.owner).await;
    Ok(ApiResponse::ok(request.policy.version(), Folders::of(&request).object(&view, &names))
        .etag(view.changed_at))
}

/// Changes the name or the external id of an object.
#[describe(operation_id = "edit_object", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's id or external id")),
    request_body(content = dto::ObjectPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The changed object", body = dto::ObjectRow)))]
pub(crate) async fn patch(
    request: AuthenticatedRequest,
    body: Patch<dto::ObjectPatch>,
) -> ApiResult<dto::ObjectRow> {
    let object = request.path_object(&RequiredPermission::Manage)?.id;
    let dto::ObjectPatch { name, external_id } = body.value;
    submit_change(&request, object, RenameObject { object, name, external_id }, body.hash).await
}

/// Deletes an object.
///
/// A folder must be empty. A module that keeps files is asked about its objects, and may object.
#[describe(operation_id = "delete_object", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's id or external id")),
    responses((status = 204, description = "The object was deleted")))]
pub(crate) async fn delete(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let object = request.path_object(&RequiredPermission::Manage)?.id;
    for require_may_delete in
        feature::installed(&request.app).iter().filter_map(|feature| feature.require_may_delete)
    {
        require_may_delete(&request, object).await?;
    }
    let receipt = request.submit(DeleteObject { object }, body.hash).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Gives an object to another owner.
#[describe(operation_id = "transfer_object", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's id or external id")),
    request_body = dto::TransferRequest,
    responses((status = 200, description = "The changed object", body = dto::ObjectRow)))]
pub(crate) async fn transfer(
    request: AuthenticatedRequest,
    body: Body<dto::TransferRequest>,
) -> ApiResult<dto::ObjectRow> {
    let object = request.path_object(&RequiredPermission::Core(CorePermission::ObjectTransfer))?.id;
    // The command first checks whether the caller may transfer the object, and only then reports an unknown user.
    let owner = request.find_user(&body.value.owner).unwrap_or(UserId::UNKNOWN);
    let submitted = request.submit(TransferObject { object, owner }, body.hash).await;
    let receipt = submitted.map_err(|problem| problem.naming("owner", "user", &body.value.owner))?;
    let after = request.after_version(receipt.last).await?;
    let warnings = Vec::from_iter(leftovers::of_transfer(&request.policy, &after.policy, object));
    let row = dto::ObjectRow { warnings, ..object_after(&request, &receipt, object).await? };
    let changed_at = row.changed_at;
    Ok(ApiResponse::ok(receipt.last, row).etag(changed_at))
}

/// Moves an object to another folder or to the top level.
#[describe(operation_id = "move_object", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's id or external id")),
    request_body = dto::MoveRequest,
    responses((status = 200, description = "The changed object", body = dto::ObjectRow)))]
pub(crate) async fn move_to_folder(
    request: AuthenticatedRequest,
    body: Body<dto::MoveRequest>,
) -> ApiResult<dto::ObjectRow> {
    let object = request.path_object(&RequiredPermission::Core(CorePermission::ObjectMove))?;
    let parent = parent_folder(&request, body.value.parent.as_deref(), object.object_type.as_str())?;
    let object = object.id;
    submit_change(&request, object, MoveObject { object, parent }, body.hash).await
}

/// Turns the inheritance of an object on or off.
///
/// With inheritance, the object takes the grants of the folders above it.
#[describe(operation_id = "set_inheritance", tag = "objects",
    params(("type" = String, Path, description = "The object's type"),
           ("id" = String, Path, description = "The object's id or external id")),
    request_body = dto::InheritanceRequest,
    responses((status = 200, description = "The changed object", body = dto::ObjectRow)))]
pub(crate) async fn set_inheritance(
    request: AuthenticatedRequest,
    body: Body<dto::InheritanceRequest>,
) -> ApiResult<dto::ObjectRow> {
    let object = request.path_object(&RequiredPermission::Core(CorePermission::GrantManage))?.id;
    submit_change(&request, object, SetInheritance { object, inherits: body.value.inherits }, body.hash).await
}

/// Resolves the new parent folder of an object. The caller must be able to see it, or to create objects of the type
/// there.
fn parent_folder(
    request: &AuthenticatedRequest,
    parent: Option<&str>,
    object_type: &str,
) -> Result<Option<ObjectId>, Problem> {
    let creates = request.policy.object_type(object_type).map(|of| of.definition.create.clone());
    let needs = creates.map_or(RequiredPermission::None, RequiredPermission::Key);
    parent.map(|parent| request.object_ref(parent, "parent", &needs)).transpose()
}

async fn submit_change(
    request: &AuthenticatedRequest,
    object: ObjectId,
    command: impl Into<Command>,
    body: Hash,
) -> ApiResult<dto::ObjectRow> {
    let receipt = request.submit(command, body).await?;
    let object = object_after(request, &receipt, object).await?;
    let changed_at = object.changed_at;
    Ok(ApiResponse::ok(receipt.last, object).etag(changed_at))
}

/// Returns an object after the caller's change. The caller sees the result even if the change removed their access.
/// This does not apply to a repeated request, because it would show the current object and not the result of the
/// change.
pub(super) async fn object_after(
    request: &AuthenticatedRequest,
    receipt: &Receipt,
    id: ObjectId,
) -> Result<dto::ObjectRow, Problem> {
    let request = request.after_command(receipt, |policy| policy.object(id).is_some()).await?;
    let is_repeated = receipt.repeated;
    let show = |request: AuthenticatedRequest| async move {
        let view = request.policy.object(id).filter(|view| !is_repeated || request.can_see(view));
        let view = view.ok_or_else(Problem::not_found)?;
        let names = UserNames::of(&request, view.owner).await;
        Ok(Folders::of(&request).object(&view, &names))
    };
    run_part(&request, show).await.map_err(Unfinished::after_command)?
}

/// Refuses a token that can read no type of object: its empty list would read as "the user has none".
fn require_token_reads_objects(request: &AuthenticatedRequest) -> Result<(), Problem> {
    if request.as_of.is_some()
        || request.policy.object_types().any(|of| request.caller.token_allows(&of.definition.read))
    {
        Ok(())
    } else {
        Err(Problem::token_too_narrow(CorePermission::FolderRead.as_str()))
    }
}
