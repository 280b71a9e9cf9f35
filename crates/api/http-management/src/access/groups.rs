//! The routes for groups and their members.

use super::{homes, roles::slug_as_name};
use crate::{
    own_resources,
    views::{self, UserNames, group_access::group_access},
};
use charter_api_types as dto;
use charter_commands::{
    AddMember, BATCH_COMMANDS_MAX, ChangeGroupSlug, Code, Command, CommandBatch, CreateGroup, DeleteGroup,
    RemoveMember, RenameGroup, SetGroupExternalId,
};
use charter_control::{Precondition, Receipt, Request, is_id};
use charter_events::{CorePermission, GroupId, Scope, SlugInHome, UserId};
use charter_http::{
    handler_parts::{named_member, naming_home},
    views::{
        access::{
            origins::{Given, Origins},
            question_details::DETAILS,
        },
        lists::{filters, search},
    },
};
use charter_http_core::{
    body::{Body, NoBody, Patch},
    describe, filtered_page,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{GroupView, Position};

filtered_page!(GroupPage of dto::Group as List_Group);

/// Lists all groups.
///
/// The groups of a home take `core.group.read` on that home. An integration gets them only with `home`.
///
/// Without `q` and `sort`, the oldest group comes first.
#[describe(operation_id = "list_groups", tag = "groups",
    responses((status = 200, description = "One page of groups", body = GroupPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<GroupPage> {
    let policy = &request.policy;
    let page = request.page_from_query()?;
    let is_on_page = |group: &GroupView<'_>| page.after().is_none_or(|after| group.position > after);
    let home = homes::listed_home(&request, CorePermission::GroupRead)?;
    let (found, next) = if let Some(home) = home {
        let mut rest: Vec<_> =
            policy.groups_of_home(home).filter_map(|id| policy.group(id)).filter(is_on_page).collect();
        rest.sort_by_key(|group| group.position);
        page.take_page(rest.into_iter(), |group| group.position)
    } else if request.integration().is_some() {
        own_resources::require_plain_list(&request, CorePermission::GroupRead)?;
        let own =
            policy.groups_after(page.after()).filter(|group| own_resources::is_own_group(&request, group));
        page.take_page(own, |group| group.position)
    } else {
        page_of_installation(&request, &page)?
    };
    let items = found.iter().map(|group| to_group(&request, group)).collect();
    let complete = home.is_some() || homes::reads_all_homes(&request, CorePermission::GroupRead);
    Ok(ApiResponse::ok(policy.version(), GroupPage { items, next, complete }))
}

fn page_of_installation<'a>(
    request: &'a AuthenticatedRequest,
    page: &PageRequest,
) -> Result<(Vec<GroupView<'a>>, Option<String>), Problem> {
    request.require(CorePermission::GroupRead, Scope::Global)?;
    let policy = &request.policy;
    let is_shown = |group: &GroupView<'_>| request.may_name_group(group.id);
    if !search::is_requested(request, &[]) {
        return Ok(page.take_page(policy.groups_after(page.after()).filter(is_shown), |group| group.position));
    }
    let shows_all = homes::reads_all_homes(request, CorePermission::GroupRead);
    search::groups(request, page, |group| shows_all || is_shown(group))
}

/// Creates a group.
#[describe(operation_id = "create_group", tag = "groups",
    request_body = dto::GroupCreate,
    responses((status = 201, description = "The new group", body = dto::Group)))]
pub(crate) async fn create(
    request: AuthenticatedRequest,
    body: Body<dto::GroupCreate>,
) -> ApiResult<dto::Group> {
    let Body { value: new, hash } = body;
    let name = new.name.map_or_else(|| slug_as_name(&new.slug.local), Ok)?;
    let receipt = request
        .submit(CreateGroup { slug: homes::slug_to_store(&request, &new.slug)?, name }, hash)
        .await
        .map_err(|problem| naming_home(problem, &new.slug))?;
    let id = GroupId::new(receipt.created.ok_or_else(Problem::internal)?);
    let group = group_after(&request, &receipt, id).await?;
    let changed_at = group.changed_at;
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/groups/{id}"), group).etag(changed_at))
}

/// Returns a group.
///
/// With `details=true`, it also says what a user gets by joining the group.
#[describe(operation_id = "get_group", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug")),
    responses((status = 200, description = "The group", body = dto::Group)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Group> {
    let view = path_group(&request, CorePermission::GroupRead)?;
    let created_by_caller = Some(request.policy.has_created_group(request.user, view.id));
    let gives =
        if request.params.is_true(DETAILS)? { Some(group_access(&request, view.id).await) } else { None };
    let group = dto::Group { created_by_caller, gives, ..to_group(&request, &view) };
    let changed_at = group.changed_at;
    Ok(ApiResponse::ok(request.policy.version(), group).etag(changed_at))
}

/// Renames a group, or sets its external id.
#[describe(operation_id = "edit_group", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug")),
    request_body(content = dto::GroupPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The changed group", body = dto::Group)))]
pub(crate) async fn patch(
    request: AuthenticatedRequest,
    body: Patch<dto::GroupPatch>,
) -> ApiResult<dto::Group> {
    let group = path_group(&request, CorePermission::GroupEdit)?;
    let name = body.value.name.unwrap_or_else(|| group.name.clone());
    let rename: Command = match body.value.slug {
        Some(local) => {
            let in_home =
                request.policy.home_of_group(group.id).map(|home| SlugInHome { home, local: local.as_str() });
            let slug = in_home.map_or_else(|| Ok(local.clone()), SlugInHome::to_slug);
            let slug = slug
                .map_err(|fault| Problem::invalid_member(Code::LimitExceeded, "slug", fault.to_string()))?;
            ChangeGroupSlug { group: group.id, slug, name: Some(name) }.into()
        }
        None => RenameGroup { group: group.id, name }.into(),
    };
    let receipt = match body.value.external_id {
        None => request.submit(rename, body.hash).await?,
        Some(external_id) => {
            let batch =
                CommandBatch::of([rename, SetGroupExternalId { group: group.id, external_id }.into()]);
            // `If-Match` applies to no command of a batch, so the writer checks it beforehand.
            let precondition =
                request.if_match.map(|changed_at| Precondition::Group { group: group.id, changed_at });
            let command =
                Request::new(request.caller.clone(), batch.into(), request.begin_command(body.hash).await?);
            request.app.control.submit(Request { precondition, ..command }).await?
        }
    };
    let group = group_after(&request, &receipt, group.id).await?;
    let changed_at = group.changed_at;
    Ok(ApiResponse::ok(receipt.last, group).etag(changed_at))
}

/// Deletes a group, with its memberships and grants.
#[describe(operation_id = "delete_group", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug")),
    responses((status = 204, description = "The group was deleted")))]
pub(crate) async fn delete(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let group = path_group(&request, CorePermission::GroupDelete)?;
    let receipt = request.submit(DeleteGroup { group: group.id }, body.hash).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Lists the members of a group, oldest account first.
#[describe(operation_id = "list_members", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug")),
    responses((status = 200, description = "One page of members", body = dto::List<dto::UserRef>)))]
pub(crate) async fn members(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::UserRef>> {
    let group = path_group(&request, CorePermission::GroupRead)?;
    Ok(ApiResponse::ok(request.policy.version(), page_of_members(&request, group.id, None).await?))
}

pub(crate) const MEMBER: Parameter = Parameter::text("user", "Only this member: id, username or external id");

/// Lists the members of a group with who added them, when and why, oldest account first.
#[describe(operation_id = "list_memberships", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug")),
    responses((status = 200, description = "One page of members", body = dto::List<dto::GroupMember>)))]
pub(crate) async fn memberships(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::GroupMember>> {
    let group = path_group(&request, CorePermission::GroupRead)?.id;
    let only = match request.params.text(MEMBER) {
        None => None,
        // A caller who may not know which users exist gets an empty list.
        Some(name) => Some(filters::user(&request, MEMBER.name, name)?.unwrap_or(UserId::UNKNOWN)),
    };
    let dto::List { items, next } = page_of_members(&request, group, only).await?;
    let origins = Origins::of(&request, items.iter().map(|user| Given::Membership(group, user.id))).await;
    let member = |user: dto::UserRef| dto::GroupMember {
        origin: origins.get(Given::Membership(group, user.id)),
        user,
    };
    Ok(ApiResponse::ok(
        request.policy.version(),
        dto::List { items: items.into_iter().map(member).collect(), next },
    ))
}

async fn page_of_members(
    request: &AuthenticatedRequest,
    group: GroupId,
    only: Option<UserId>,
) -> Result<dto::List<dto::UserRef>, Problem> {
    let page = request.page_from_query()?;
    let mut rest: Vec<(Position, UserId)> = request
        .policy
        .members(group)
        .filter(|user| only.is_none_or(|only| only == *user))
        .filter_map(|user| request.policy.user(user).map(|view| (view.position, user)))
        .filter(|(position, _)| page.after().is_none_or(|after| *position > after))
        .collect();
    rest.sort_unstable_by_key(|(position, _)| *position);
    let (rows, next) = page.take_page(rest.into_iter(), |(position, _)| *position);
    let names = UserNames::of(request, rows.iter().map(|(_, user)| *user)).await;
    let member = |user: UserId| dto::UserRef {
        deleted: request.policy.user(user).is_some_and(|account| account.erase_at.is_some()),
        ..names.user(user)
    };
    Ok(dto::List { items: rows.iter().map(|(_, user)| member(*user)).collect(), next })
}

/// Adds a user to a group.
#[describe(operation_id = "add_member", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug"),
           ("user" = String, Path,
            description = "The user's id, or the username or external id for callers who may read users")),
    responses((status = 204, description = "The user is a member of the group")))]
pub(crate) async fn add_member(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let group = path_group(&request, CorePermission::GroupManage)?.id;
    // The command first checks whether the caller may add members, and only then reports an unknown user.
    let user = path_member(&request)?.unwrap_or(UserId::UNKNOWN);
    let receipt = request
        .submit(AddMember { group, user }, body.hash)
        .await
        .map_err(|problem| problem.naming("user", "user", request.path_param("user")))?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Removes a user from a group.
///
/// Users can leave a group themselves, unless that would free them from a deny or a ceiling.
#[describe(operation_id = "remove_member", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug"),
           ("user" = String, Path,
            description = "The user's id, or the username or external id for callers who may read users")),
    responses((status = 204, description = "The user is not a member of the group")))]
pub(crate) async fn remove_member(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let group = request.policy.group_by_name(&request.caller, request.path_param("id"));
    let is_caller = request.find_user(request.path_param("user")) == Some(request.user);
    let is_leaving = is_caller && group.is_some_and(|group| request.policy.is_member(group, request.user));
    if !is_leaving {
        // Without the permission, the response is the same whether or not the group and the user exist.
        let known = group.filter(|group| request.may_name_group(*group));
        let home = known.and_then(|group| request.policy.home_of_group(group));
        homes::require_for_path(&request, home, CorePermission::GroupManage)?;
        known.ok_or_else(Problem::not_found)?;
    }
    let group = group.ok_or_else(Problem::not_found)?;
    let user = path_member(&request)?.or_else(|| present_member(&request, group, request.path_param("user")));
    let user = user.unwrap_or(UserId::UNKNOWN);
    let receipt = request.submit(RemoveMember { group, user }, body.hash).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Adds and removes several members.
///
/// All of the changes are made, or none.
#[describe(operation_id = "change_members", tag = "groups",
    params(("id" = String, Path, description = "The group's id or slug")),
    request_body = dto::MembersChange,
    responses((status = 204, description = "The members were changed")))]
pub(crate) async fn change_members(
    request: AuthenticatedRequest,
    body: Body<dto::MembersChange>,
) -> ApiResult<()> {
    let group = path_group(&request, CorePermission::GroupManage)?.id;
    let dto::MembersChange { add, remove } = &body.value;
    if add.len().saturating_add(remove.len()) > BATCH_COMMANDS_MAX {
        let detail = format!("must have at most {BATCH_COMMANDS_MAX} users, together with `remove`");
        return Err(Problem::invalid_member(Code::LimitExceeded, "add", detail));
    }
    let mut commands: Vec<Command> = Vec::new();
    for text in add {
        commands.push(AddMember { group, user: listed_member(&request, text, "add")? }.into());
    }
    for text in remove {
        let listed = listed_member(&request, text, "remove");
        let user = listed.or_else(|problem| present_member(&request, group, text).ok_or(problem))?;
        commands.push(RemoveMember { group, user }.into());
    }
    let receipt = request.submit(CommandBatch::of(commands), body.hash).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Returns a user of a list. A caller who may not read users learns of an unknown id only from the command.
fn listed_member(request: &AuthenticatedRequest, text: &str, field: &str) -> Result<UserId, Problem> {
    match named_member(request, request.path_param("id"), text, field)? {
        Some(user) => Ok(user),
        None if !is_id(text)
            || request.integration().is_some()
            || request.has_core_permission(CorePermission::UserRead, Scope::Global) =>
        {
            Err(Problem::no_such("user", text).with_field(field))
        }
        // A refusal names the user's id, so it has to be the same for one that exists.
        None => Ok(text.parse().unwrap_or(UserId::UNKNOWN)),
    }
}

/// Finds a member of an integration's group for whom it may no longer act.
fn present_member(request: &AuthenticatedRequest, group: GroupId, text: &str) -> Option<UserId> {
    request.integration()?;
    request.find_user_to_remove(text).filter(|user| request.policy.is_member(group, *user))
}

fn path_member(request: &AuthenticatedRequest) -> Result<Option<UserId>, Problem> {
    named_member(request, request.path_param("id"), request.path_param("user"), "user")
}

/// Returns the group of the path. Without the permission the refusal is the same, whether or not the group exists.
fn path_group<'a>(
    request: &'a AuthenticatedRequest,
    permission: CorePermission,
) -> Result<GroupView<'a>, Problem> {
    let id = request.resolve_group(request.path_param("id"));
    homes::require_for_path(request, id.and_then(|id| request.policy.home_of_group(id)), permission)?;
    id.and_then(|id| request.policy.group(id)).ok_or_else(Problem::not_found)
}

async fn group_after(
    request: &AuthenticatedRequest,
    receipt: &Receipt,
    id: GroupId,
) -> Result<dto::Group, Problem> {
    let request = request.after_command(receipt, |policy| policy.group(id).is_some()).await?;
    let view = request.policy.group(id).ok_or_else(Problem::not_found)?;
    Ok(to_group(&request, &view))
}

fn to_group(request: &AuthenticatedRequest, view: &GroupView<'_>) -> dto::Group {
    dto::Group {
        gives: None,
        created_by_caller: None,
        id: view.id,
        slug: request.slug(view.reference),
        home: views::home_ref(request, view.reference),
        built_in: view.is_built_in,
        name: view.name.to_string(),
        external_id: view.external_id.map(ToString::to_string),
        members: view.member_count as u64,
        changed_at: view.changed_at,
    }
}
