//! The routes for grants.

use crate::views::{
    self, GrantFilter,
    access::beaten_denies::{self, Examined},
    lists::filters,
};
use charter_api_types as dto;
use charter_commands::{
    Code, Command, CommandBatch, IssueGrant, RevokeGrant, SetInheritance, TransferObject,
    homes::may_revoke_as_manager,
};
use charter_control::{Precondition, Request, RequestMeta};
use charter_events::{Content, CorePermission, GrantId, RoleId, Scope, Subject, UserId};
use charter_http_core::{
    body::{Body, NoBody},
    budget::{Unfinished, run_part},
    codes::{self, error_codes},
    describe, filtered_page,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::GrantView;
use std::collections::BTreeSet;

error_codes! {
    pub(super) CODES under "Requests";

    /// A grant must have either a role or permissions, but not both.
    ROLE_AND_PERMISSIONS 422 "role_and_permissions";
}

/// The most grants that one batch issues, and the most that it revokes.
const BATCH_GRANTS_MAX: usize = 400;
/// The most objects whose inheritance one batch changes, and the most that it transfers.
const BATCH_OBJECTS_MAX: usize = 100;
/// The most objects that one batch requires to be unchanged.
const BATCH_UNCHANGED_MAX: usize = 1_000;

pub(super) const SUBJECT: Parameter = Parameter::text(
    "subject",
    "Only grants for this subject: `user:<id, username or external id>` or `group:<id or slug>`",
);
pub(super) const SCOPE: Parameter = Parameter::text(
    "scope",
    "Only grants on this scope: `global`, or an object as `<type>:<id or external id>`",
);
pub(super) const ROLE: Parameter = Parameter::text("role", "Only grants of this role: its id or slug");
pub(super) const EXPIRES_BEFORE: Parameter =
    Parameter::text("expires_before", "Only grants that expire before this RFC 3339 time");

filtered_page!(GrantPage of dto::Grant as List_Grant);

/// Lists the grants that the caller may see, oldest first.
///
/// Callers see their own grants, and all grants on the scopes where they have `core.grant.read`.
/// `subject`, `scope`, `role` and `expires_before` limit the list. A name that does not exist is refused with 404.
/// Callers who may not know which users, groups or roles exist get an empty list instead.
#[describe(operation_id = "list_grants", tag = "grants",
    responses((status = 200, description = "One page of grants", body = GrantPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<GrantPage> {
    require_token_reads_grants(&request)?;
    let page = request.page_from_query()?;
    let find_scope =
        |text| request.scope_ref(text, "scope", &RequiredPermission::Core(CorePermission::GrantRead));
    let scope = request.params.text(SCOPE).map(find_scope).transpose()?;
    let filter = filter(&request, scope)?;
    let (views, next) = match &filter {
        Some(filter) => views::list_grants(&request, filter, &page),
        None => (Vec::new(), None),
    };
    let items = views::grants(&request, &views).await;
    let lists_own = filter.is_some_and(|filter| filter.subject == Some(Subject::User(request.user)));
    let complete = lists_own || reads_all_grants(&request, scope);
    Ok(ApiResponse::ok(request.policy.version(), GrantPage { items, next, complete }))
}

/// Issues a grant.
///
/// A grant allows or denies a role or permission keys, platform-wide or on an object.
#[describe(operation_id = "issue_grant", tag = "grants",
    request_body = dto::GrantCreate,
    responses((status = 201, description = "The new grant", body = dto::Grant)))]
pub(crate) async fn issue(
    request: AuthenticatedRequest,
    body: Body<dto::GrantCreate>,
) -> ApiResult<dto::Grant> {
    let Body { value: new, hash } = body;
    let command = to_command(&request, &new)?;
    let receipt = request.submit(command, hash).await.map_err(|problem| {
        let problem = problem.naming_subject(&new.subject);
        problem.naming("role", "role", new.role.as_deref().unwrap_or_default())
    })?;
    let id = GrantId::new(receipt.created.ok_or_else(Problem::internal)?);
    let after = request.after_command(&receipt, |policy| policy.grant(id).is_some()).await?;
    // The response to a repeated request only contains the grant if the caller may still see it.
    let may_see = |view: &GrantView<'_>| !receipt.repeated || views::can_see_grant(&after, view);
    let view = after.policy.grant(id).filter(may_see).ok_or_else(Problem::not_found)?;
    let grant = with_warnings(&after, &[view.id], &new.subject).await?.pop().ok_or_else(Problem::internal)?;
    let changed_at = grant.changed_at;
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/grants/{id}"), grant).etag(changed_at))
}

/// Returns a grant.
#[describe(operation_id = "get_grant", tag = "grants",
    params(("id" = String, Path, description = "The grant's id")),
    responses((status = 200, description = "The grant", body = dto::Grant)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Grant> {
    require_token_reads_grants(&request)?;
    let view = path_grant(&request, views::can_see_grant)?;
    let grant = to_response(&request, view).await?;
    let changed_at = grant.changed_at;
    Ok(ApiResponse::ok(request.policy.version(), grant).etag(changed_at))
}

/// Revokes a grant.
///
/// Users can always give up an allow that was granted to themselves. A user who permanently has `core.grant.manage` and
/// `core.group.manage` on a home can revoke the allows to its groups below it.
#[describe(operation_id = "revoke_grant", tag = "grants",
    params(("id" = String, Path, description = "The grant's id")),
    responses((status = 204, description = "The grant was revoked")))]
pub(crate) async fn revoke(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let grant = path_grant(&request, may_know_to_revoke)?.id;
    let receipt = request.submit(RevokeGrant { grant }, body.hash).await?;
    Ok(ApiResponse::no_content(receipt.last))
}

/// Issues and revokes several grants as one change.
///
/// Either all of it happens or nothing, and one preview or undo covers it. This is how a grant is changed: its
/// successor is issued, and it is revoked. The order is `issue`, `revoke`, `inheritance`, `transfers`, and each step
/// needs what it would need alone.
#[describe(operation_id = "change_grants", tag = "grants",
    request_body = dto::GrantBatch,
    responses((status = 200, description = "The grants that were issued", body = dto::GrantBatchResponse)))]
pub(crate) async fn batch(
    request: AuthenticatedRequest,
    body: Body<dto::GrantBatch>,
) -> ApiResult<dto::GrantBatchResponse> {
    let Body { value: batch, hash } = body;
    for (field, count, maximum) in [
        ("issue", batch.issue.len(), BATCH_GRANTS_MAX),
        ("revoke", batch.revoke.len(), BATCH_GRANTS_MAX),
        ("inheritance", batch.inheritance.len(), BATCH_OBJECTS_MAX),
        ("transfers", batch.transfers.len(), BATCH_OBJECTS_MAX),
        ("unchanged", batch.unchanged.len(), BATCH_UNCHANGED_MAX),
    ] {
        if count > maximum {
            let detail = format!("must have at most {maximum} items");
            return Err(Problem::invalid_member(Code::LimitExceeded, field, detail));
        }
    }
    let precondition = precondition(&request, &batch.unchanged)?;
    let issues: Vec<_> = batch.issue.iter().map(|new| to_command(&request, new)).collect::<Result<_, _>>()?;
    // The command finds the grants, and hides those that the caller may not know. A repeated request never reaches it.
    let revocations = batch.revoke.iter().map(|grant| RevokeGrant { grant: *grant }.into());
    let commands = issues.iter().cloned().map(Command::from).chain(revocations);
    let command = CommandBatch::of(commands.chain(object_changes(&request, &batch)?));
    let meta = RequestMeta { applied_set: batch.set.clone(), ..request.begin_command(hash).await? };
    let submitted = Request::new(request.caller.clone(), command.into(), meta);
    let receipt = request.app.control.submit(Request { precondition, ..submitted }).await?;
    let after = request.after_version(receipt.last).await?;
    let places: BTreeSet<_> = issues.iter().map(|issue| (issue.scope, issue.subject)).collect();
    let offsets = receipt.first..=receipt.last;
    let is_repeated = receipt.repeated;
    let find_issued = |after: AuthenticatedRequest| {
        let places = places.clone();
        let offsets = offsets.clone();
        async move {
            let all =
                places.into_iter().flat_map(|(scope, subject)| after.policy.grants_at_for(scope, subject));
            let new = all.filter(|view| offsets.contains(&view.changed_at));
            let mut issued: Vec<_> =
                new.filter(|it| !is_repeated || views::can_see_grant(&after, it)).collect();
            issued.sort_by_key(|view| view.changed_at);
            issued.iter().map(|view| view.id).collect::<Vec<_>>()
        }
    };
    let ids = run_part(&after, find_issued).await.map_err(Unfinished::after_command)?;
    Ok(ApiResponse::ok(
        receipt.last,
        dto::GrantBatchResponse { issued: with_warnings(&after, &ids, "").await? },
    ))
}

/// Converts the grants that a command has issued. `subject` is the text by which the caller named their subject.
async fn with_warnings(
    after: &AuthenticatedRequest,
    ids: &[GrantId],
    subject: &str,
) -> Result<Vec<dto::Grant>, Problem> {
    let show = |after: AuthenticatedRequest| {
        let ids = ids.to_vec();
        async move {
            let issued: Vec<_> = ids.iter().filter_map(|id| after.policy.grant(*id)).collect();
            views::grants(&after, &issued).await
        }
    };
    let grants = run_part(after, show).await.map_err(Unfinished::after_command)?;
    let mut warnings = views::access::warnings::for_grants(after, ids, subject).await;
    if let (Some(of_first), Some(overruling)) =
        (warnings.first_mut(), views::access::overruled::warning(after, ids).await)
    {
        of_first.insert(0, overruling);
    }
    let mut shown = Vec::new();
    for (grant, further) in grants.into_iter().zip(warnings) {
        let Examined { leaves_access, mut warnings } = beaten_denies::examine(after, grant.id).await;
        warnings.extend(further);
        shown.push(dto::Grant { leaves_access, warnings, ..grant });
    }
    Ok(shown)
}

/// Returns the commands of a batch that change inheritance and owners.
fn object_changes(request: &AuthenticatedRequest, batch: &dto::GrantBatch) -> Result<Vec<Command>, Problem> {
    let mut commands = Vec::new();
    for change in &batch.inheritance {
        let needs = RequiredPermission::Core(CorePermission::GrantManage);
        let object = request.object_ref(&change.object, "inheritance", &needs)?;
        commands.push(SetInheritance { object, inherits: change.inherits }.into());
    }
    for change in &batch.transfers {
        let needs = RequiredPermission::Core(CorePermission::ObjectTransfer);
        let object = request.object_ref(&change.object, "transfers", &needs)?;
        // The command first checks whether the caller may transfer the object, and only then reports an unknown user.
        let owner = request.find_user(&change.owner).unwrap_or(UserId::UNKNOWN);
        commands.push(TransferObject { object, owner }.into());
    }
    Ok(commands)
}

/// Returns what the writer compares before it decides a batch. The result reveals something about an object's grants,
/// so the caller must be allowed to read them.
fn precondition(
    request: &AuthenticatedRequest,
    unchanged: &[dto::ObjectVersion],
) -> Result<Option<Precondition>, Problem> {
    let mut objects = Vec::new();
    for seen in unchanged {
        let object = request.object_ref(
            &seen.object,
            "unchanged",
            &RequiredPermission::Core(CorePermission::GrantRead),
        )?;
        request.require(CorePermission::GrantRead, Scope::Object(object))?;
        objects.push((object, seen.changed_at, seen.grant_count as usize));
    }
    // An object that is named many times would make the writer read its grants as often.
    objects.sort();
    if objects.windows(2).any(|pair| matches!(pair, [one, next] if one.0 == next.0)) {
        return Err(Problem::invalid_member(codes::INVALID_VALUE, "unchanged", "must name each object once"));
    }
    Ok((!objects.is_empty()).then_some(Precondition::Objects(objects)))
}

/// A caller who may revoke a grant may know that it exists, even if they may not read it.
fn may_know_to_revoke(request: &AuthenticatedRequest, view: &GrantView<'_>) -> bool {
    views::can_see_grant(request, view)
        || request.has_core_permission(CorePermission::GrantManage, view.scope)
        || may_revoke_as_manager(&request.policy, &request.caller, view, request.now)
}

/// Returns the grant of the path. The error is the same for a grant that does not exist and one the caller may not
/// know.
fn path_grant<'a>(
    request: &'a AuthenticatedRequest,
    may_know: impl FnOnce(&AuthenticatedRequest, &GrantView<'_>) -> bool,
) -> Result<GrantView<'a>, Problem> {
    views::parse_grant_id(request.path_param("id"))
        .and_then(|id| request.policy.grant(id))
        .filter(|view| may_know(request, view))
        .ok_or_else(Problem::not_found)
}

async fn to_response(request: &AuthenticatedRequest, view: GrantView<'_>) -> Result<dto::Grant, Problem> {
    views::grants(request, &[view]).await.pop().ok_or_else(Problem::internal)
}

fn to_command(request: &AuthenticatedRequest, new: &dto::GrantCreate) -> Result<IssueGrant, Problem> {
    Ok(IssueGrant {
        scope: request.scope_ref(
            &new.scope,
            "scope",
            &RequiredPermission::Core(CorePermission::GrantManage),
        )?,
        subject: filters::resolve_subject(request, &new.subject)?.unwrap_or(Subject::User(UserId::UNKNOWN)),
        content: content(request, new)?,
        effect: new.effect.unwrap_or_default(),
        not_before: new.not_before,
        expires_at: new.expires_at,
        affects: new.affects.unwrap_or_default(),
        child_types: new.child_types.unwrap_or_default(),
    })
}

fn content(request: &AuthenticatedRequest, new: &dto::GrantCreate) -> Result<Content, Problem> {
    content_of(request, new.role.as_deref(), new.permissions.as_deref())
}

pub fn content_of(
    request: &AuthenticatedRequest,
    role: Option<&str>,
    permissions: Option<&[charter_events::PermissionKey]>,
) -> Result<Content, Problem> {
    Ok(match StatedContent::of(role, permissions)? {
        StatedContent::Role(role) => Content::Role(request.resolve_role(role).unwrap_or(RoleId::UNKNOWN)),
        StatedContent::Keys(keys) => Content::Keys(keys.to_vec()),
    })
}

/// What a request wants a grant to give.
pub(super) enum StatedContent<'a> {
    Role(&'a str),
    Keys(&'a [charter_events::PermissionKey]),
}

impl<'a> StatedContent<'a> {
    pub(super) fn of(
        role: Option<&'a str>,
        permissions: Option<&'a [charter_events::PermissionKey]>,
    ) -> Result<Self, Problem> {
        match (role, permissions) {
            (Some(role), None) => Ok(Self::Role(role)),
            (None, Some(keys)) => Ok(Self::Keys(keys)),
            (None, None) => Err(Problem::invalid_member(
                codes::MISSING_MEMBER,
                "role",
                "a grant needs a `role` or `permissions`",
            )),
            (Some(_), Some(_)) => {
                let detail = "a grant has either a `role` or `permissions`, not both";
                Err(Problem::invalid_member(ROLE_AND_PERMISSIONS, "permissions", detail))
            }
        }
    }
}

/// Users need no permission to see their own grants, but a limited token must not learn what else its user has.
fn require_token_reads_grants(request: &AuthenticatedRequest) -> Result<(), Problem> {
    if request.as_of.is_some() || request.caller.token_allows(CorePermission::GrantRead.key()) {
        return Ok(());
    }
    Err(Problem::token_too_narrow(CorePermission::GrantRead.as_str()))
}

/// Whether the caller sees every grant on a scope or, without one, everywhere.
fn reads_all_grants(request: &AuthenticatedRequest, scope: Option<Scope>) -> bool {
    match scope {
        Some(scope) => request.has_core_permission(CorePermission::GrantRead, scope),
        None => request.reads_everywhere(CorePermission::GrantRead),
    }
}

/// Returns the filters of the list. `None` means that the list is empty.
fn filter(request: &AuthenticatedRequest, scope: Option<Scope>) -> Result<Option<GrantFilter>, Problem> {
    let expires_before = request.params.get(EXPIRES_BEFORE)?;
    let mut filter = GrantFilter { scope, expires_before, ..GrantFilter::default() };
    if let Some(text) = request.params.text(SUBJECT) {
        let Some(subject) = filters::subject(request, text)? else { return Ok(None) };
        filter.subject = Some(subject);
    }
    if let Some(text) = request.params.text(ROLE) {
        let Some(role) = filters::role(request, "role", text)? else { return Ok(None) };
        filter.role = Some(role);
    }
    Ok(Some(filter))
}
