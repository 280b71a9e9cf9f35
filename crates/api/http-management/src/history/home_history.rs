//! The history of one home, for its own managers: who changed what at or below the folder.

use super::{
    audit::read_matching,
    audit_entries::{Cells, entries},
    audit_rows::Selection,
};
use charter_api_types as dto;
use charter_commands::Code;
use charter_events::{CorePermission, ObjectId, Scope};
use charter_http::views::unknown_spans::HistoryRange;
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::Position;
use charter_store::Filter;

/// The other areas, such as reviews and escalations, have readers of their own.
const AREAS: [&str; 7] = ["ceiling.", "grant.", "group.", "home.", "integration.checked", "object.", "role."];

/// One page of a list. Each page shows the newest policy version, which the header `Policy-Version` contains.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub(crate) struct HomeHistory {
    /// The times whose changes may be lost, and are then not listed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) unknown: Vec<dto::UnknownSpan>,
    /// The items of this page.
    pub(super) items: Vec<dto::AuditEntry>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) next: Option<String>,
    /// `false` if the list may leave out items that the caller may not see.
    pub(super) complete: bool,
}

/// Lists the changes in a home, newest first.
///
/// These are the changes of its groups and roles, and of the objects, grants and ceilings that were at or below it at
/// the time. The caller needs `core.grant.read`, `core.group.read` and `core.role.read` on the home and, unless the
/// request is an integration's, `core.audit.read`. Objects whose grants the caller may not read are left out.
///
/// An integration gets no names of the installation's staff. Their changes have the actor `system`, and no reason.
#[describe(operation_id = "home_history", tag = "history",
    params(("id" = String, Path, description = "The id or external id of the folder, or a container as `type:id`")),
    responses((status = 200, description = "One page of entries", body = HomeHistory)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<HomeHistory> {
    let home =
        request.container(request.path_param("id"), &RequiredPermission::Core(CorePermission::GrantRead))?.id;
    require_reader(&request, home)?;
    let page = request.page_from_query()?;
    if !request.policy.is_home(home) {
        return Err(Problem::new(
            Code::InvalidState,
            "this folder is not a home, so it has no history of its own",
        ));
    }
    let homes = request.policy.homes_within(home).filter(|inner| require_reader(&request, *inner).is_ok());
    let selection = Selection::of(vec![Filter::OneOf("home_id", homes.map(ObjectId::as_uuid).collect())]);
    let complete = request.reads_everywhere(object_key(&request));
    let is_listed =
        |cells: Cells<'_>| is_of_listed_area(&cells) && (complete || is_readable(&request, home, &cells));
    let found = read_matching(&request, &page, &selection, |_, row| is_listed(Cells(row))).await?;

    let mut items = entries(&request, &found.rows, false).await;
    if request.integration().is_some() {
        items.iter_mut().for_each(|entry| remove_staff(&request, entry));
    }
    let next = found.continues_before.map(|offset| page.next_cursor(Position::new(offset)));
    let accepted = request.app.control.lost_times().await?;
    let unknown = HistoryRange::default().unknown_spans(&request, &accepted).await?;
    Ok(ApiResponse::ok(request.policy.version(), HomeHistory { unknown, items, next, complete }))
}

/// Returns the permission that shows the history of an object. An integration can't grant `core.audit.read`.
fn object_key(request: &AuthenticatedRequest) -> CorePermission {
    if request.integration().is_some() { CorePermission::GrantRead } else { CorePermission::AuditRead }
}

fn require_reader(request: &AuthenticatedRequest, home: ObjectId) -> Result<(), Problem> {
    let needed =
        [CorePermission::GrantRead, CorePermission::GroupRead, CorePermission::RoleRead, object_key(request)];
    needed.into_iter().try_for_each(|key| request.require(key, Scope::Object(home)))
}

fn is_of_listed_area(cells: &Cells<'_>) -> bool {
    cells.text("event_type").is_some_and(|name| AREAS.iter().any(|area| name.starts_with(area)))
}

fn is_readable(request: &AuthenticatedRequest, home: ObjectId, cells: &Cells<'_>) -> bool {
    match cells.id("object_id").map(ObjectId::new) {
        Some(object) if request.policy.is_below(object, home) => {
            request.has_core_permission(object_key(request), Scope::Object(object))
        }
        _ => cells.json("names").is_none_or(|names| !names.contains_key("private")),
    }
}

fn remove_staff(request: &AuthenticatedRequest, entry: &mut dto::AuditEntry) {
    let service = request.integration().map(|integration| integration.service);
    let actor = entry.actor.user.as_ref().map(|user| user.id);
    let was_acted_for = entry.actor.through.is_some() && actor.is_some_and(|user| !request.is_staff(user));
    if actor != service && !was_acted_for {
        entry.actor = dto::AuditActor { kind: "system".to_owned(), user: None, module: None, through: None };
        entry.reason = None;
        entry.given_reason = None;
        entry.request_id = None;
        entry.set = None;
    }
    if let Some(user) = entry.user.as_mut().filter(|user| request.is_staff(user.id)) {
        user.username = None;
        user.display_name = None;
    }
    for owner in
        [&mut entry.old, &mut entry.new].into_iter().flatten().filter_map(|side| side.get_mut("owner"))
    {
        let id = owner.get("id").and_then(|id| id.as_str()?.parse().ok());
        if id.is_some_and(|user| request.is_staff(user)) {
            *owner = serde_json::json!({"id": id});
        }
    }
}
