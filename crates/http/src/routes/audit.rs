//! The audit history: readable entries for all changes, newest first.

use crate::views::{self, filters};
use charter_api_types as dto;
use charter_control::AsOfError;
use charter_events::{EVENT_TYPES, GroupId, Namespace, Offset, Scope, UserId, unicode::search_key};
use charter_http_core::{
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
    rule::READ_HISTORY,
};
use charter_policy::Position;
use charter_store::{
    Filter, Query,
    as_of::{AsOf, InvalidAsOf},
};
use charter_tables::{AUDIT_HISTORY, Value};
use uuid::Uuid;

/// The index of the table of entries in its projection.
const ENTRIES: usize = 0;
/// The longest search text, in characters.
const SEARCH_CHARS_MAX: usize = 200;
/// An id that nothing has. A filter by an unknown name uses it if the caller may not know which users exist: the result
/// is empty and not an error.
const UNKNOWN_ID: Uuid = Uuid::nil();

/// Lists the changes in the log, newest first.
///
/// Each entry has the actor, the affected resources, the time, the reason, and the values before and after.
///
/// `core.audit.read` is needed platform-wide. With `object`, it is enough to have it on that object, except for `q`,
/// which also finds the names of hidden folders.
///
/// `actor` also finds what the system did at a user's request. `q` searches types, permission keys, reasons, and the
/// names of roles, groups and objects, but not the names of users, which are encrypted. `from` and `to` are included. A
/// `from` in the future is refused with `beyond_head`, and one after `to` with `invalid_range`.
///
/// Entries show current names, or the last names of deleted resources. Erased users have no name. A deleted group or
/// object can be named by its id in `subject` and `object`.
#[utoipa::path(get, path = "/api/v1/audit", operation_id = "audit", tag = "history",
    responses((status = 200, description = "One page of entries", body = dto::List<dto::AuditEntry>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::AuditEntry>> {
    let page = request.page_from_query()?;
    let (object, may_read_all) = object_filter(&request)?;
    let mut filters: Vec<Filter> = object.into_iter().collect();
    filters.extend(actor_filter(&request)?);
    filters.extend(subject_filter(&request)?);
    filters.extend(type_filter(&request)?);
    filters.extend(range_filters(&request).await?);
    filters.extend(text_filter(&request, may_read_all)?);
    let listed =
        request.app.control.projector().list_rows(&query(filters, &page), request.policy.version()).await?;
    let mut rows = listed.rows;
    let more = rows.len() > page.limit;
    rows.truncate(page.limit);
    let items = views::audit_entries(&request, &rows, may_read_all).await;
    let next = items.last().filter(|_| more).map(|last| page.next_cursor(Position::new(last.offset.get())));
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next }))
}

fn query(filters: Vec<Filter>, page: &PageRequest) -> Query {
    let after = page.after().map(|last| vec![int(last.get())]);
    Query {
        spec: &AUDIT_HISTORY,
        table: ENTRIES,
        filters,
        order_by: None,
        descending: true,
        after,
        limit: page.limit.saturating_add(1),
    }
}

fn int(number: u64) -> Value {
    Value::Int(i64::try_from(number).unwrap_or(i64::MAX))
}

/// Returns the filter for the requested object, and whether the caller may read all entries. Refuses callers who may
/// read none.
///
/// Callers who may read all entries can also name a deleted object by its id.
fn object_filter(request: &AuthenticatedRequest) -> Result<(Option<Filter>, bool), Problem> {
    let may_read_all = request.has_core_permission(READ_HISTORY, Scope::Global);
    let Some(text) = request.params.text("object") else {
        request.require(READ_HISTORY, Scope::Global)?;
        return Ok((None, may_read_all));
    };
    let filter = |id: Uuid| Some(Filter::Is("object_id", Value::Uuid(id)));
    match request.object_ref(text, "object", &RequiredPermission::Core(READ_HISTORY)) {
        Ok(id) => {
            request.require(READ_HISTORY, Scope::Object(id))?;
            Ok((filter(id.as_uuid()), may_read_all))
        }
        Err(problem) if may_read_all => {
            let deleted = text.split_once(':').and_then(|(_, id)| id.parse().ok()).ok_or(problem)?;
            Ok((filter(deleted), may_read_all))
        }
        Err(problem) => Err(problem),
    }
}

fn actor_filter(request: &AuthenticatedRequest) -> Result<Option<Filter>, Problem> {
    let Some(text) = request.params.text("actor") else { return Ok(None) };
    let user = |name| {
        Ok(Filter::Is("asked_by_id", id_value(filters::user(request, "actor", name)?.map(UserId::as_uuid))))
    };
    let filter = match text.split_once(':') {
        None if text == "system" => Ok(Filter::Is("actor_kind", Value::text("system"))),
        Some(("module", name)) => {
            let named: Result<Namespace, _> = name.parse();
            let name = named.map_err(|error| Problem::invalid_parameter("actor", error.to_string()))?;
            filters::require_namespace(request, "actor", &name)?;
            Ok(Filter::Is("actor_module", Value::text(name.as_str())))
        }
        Some(("user", name)) => user(name),
        None | Some(_) => user(text),
    };
    filter.map(Some)
}

fn id_value(found: Option<Uuid>) -> Value {
    Value::Uuid(found.unwrap_or(UNKNOWN_ID))
}

/// Returns the filter for the affected user or group. A deleted group is named by its id.
fn subject_filter(request: &AuthenticatedRequest) -> Result<Option<Filter>, Problem> {
    let Some(text) = request.params.text("subject") else { return Ok(None) };
    match text.split_once(':') {
        Some(("user", name)) => Ok(Some(Filter::Is(
            "user_id",
            id_value(filters::user(request, "subject", name)?.map(UserId::as_uuid)),
        ))),
        Some(("group", name)) => {
            let deleted = || name.parse::<Uuid>().ok();
            let found = match filters::group(request, "subject", name) {
                Ok(found) => found.map(GroupId::as_uuid).or_else(deleted),
                Err(problem) => Some(deleted().ok_or(problem)?),
            };
            Ok(Some(Filter::Is("group_id", id_value(found))))
        }
        _ => {
            let rule = "must be `user:<id, username or external id>` or `group:<id or slug>`";
            Err(Problem::invalid_parameter("subject", rule))
        }
    }
}

/// Returns the filters for one event type, or for all types of an area.
fn type_filter(request: &AuthenticatedRequest) -> Result<Vec<Filter>, Problem> {
    let Some(text) = request.params.text("type") else { return Ok(Vec::new()) };
    if EVENT_TYPES.iter().any(|kind| kind.name == text) {
        return Ok(vec![Filter::Is("event_type", Value::text(text))]);
    }
    let area = |name: &str| name.split_once('.').is_some_and(|(area, _)| area == text);
    if EVENT_TYPES.iter().any(|kind| area(kind.name)) {
        // All types of the area are between these two, because `/` is the character after `.`.
        let (first, end) = (format!("{text}."), format!("{text}/"));
        return Ok(vec![
            Filter::AtLeast("event_type", Value::text(first)),
            Filter::Below("event_type", Value::text(end)),
        ]);
    }
    Err(Problem::invalid_parameter(
        "type",
        "must be an event type such as `grant.issued`, or an area such as `grant`",
    ))
}

/// Returns the filters for the requested range. Both ends are included.
async fn range_filters(request: &AuthenticatedRequest) -> Result<Vec<Filter>, Problem> {
    let (from, to) = (parse_bound(request, "from")?, parse_bound(request, "to")?);
    let is_reversed = match (from, to) {
        (Some(AsOf::Offset(from)), Some(AsOf::Offset(to))) => from > to,
        (Some(AsOf::Time(from)), Some(AsOf::Time(to))) => from > to,
        _ => false,
    };
    if is_reversed {
        return Err(Problem::invalid_member("invalid_range", "from", "must not be after `to`"));
    }
    if let Some(from) = from {
        require_not_in_future(request, from).await?;
    }
    let mut filters = Vec::new();
    filters.extend(from.map(|from| match from {
        AsOf::Offset(offset) => Filter::AtLeast("event_offset", int(offset.get())),
        AsOf::Time(time) => Filter::AtLeast("recorded_at", Value::Int(time.as_micros())),
    }));
    filters.extend(to.map(|to| match to {
        AsOf::Offset(offset) => {
            Filter::Below("event_offset", int(offset.plus(1).unwrap_or(Offset::MAX).get()))
        }
        AsOf::Time(time) => Filter::Below("recorded_at", Value::Int(time.as_micros().saturating_add(1))),
    }));
    Ok(filters)
}

fn parse_bound(request: &AuthenticatedRequest, name: &str) -> Result<Option<AsOf>, Problem> {
    let Some(text) = request.params.text(name) else { return Ok(None) };
    let read = text.parse().map_err(|error: InvalidAsOf| Problem::invalid_parameter(name, error.to_string()));
    read.map(Some)
}

/// Refuses a range that begins in the future. An empty response would mean that nothing happened.
async fn require_not_in_future(request: &AuthenticatedRequest, from: AsOf) -> Result<(), Problem> {
    let control = &request.app.control;
    let is_in_future = || match from {
        AsOf::Offset(offset) => offset > control.head().offset,
        AsOf::Time(time) => time > control.now().max(control.head().recorded_at),
    };
    // Another server may have appended more events.
    if is_in_future() && (!control.sync().await || is_in_future()) {
        let head = control.head().offset;
        return Err(Problem::from(AsOfError::BeyondHead { requested: from, head }).with_field("from"));
    }
    Ok(())
}

/// Returns the filter for the search text. It requires the permission to read all entries, because the search includes
/// names of folders. Other callers could use it to guess the names of hidden folders.
fn text_filter(request: &AuthenticatedRequest, may_read_all: bool) -> Result<Option<Filter>, Problem> {
    let Some(text) = request.params.text("q") else { return Ok(None) };
    if !may_read_all {
        request.require(READ_HISTORY, Scope::Global).map_err(|problem| problem.with_field("q"))?;
    }
    if !(1..=SEARCH_CHARS_MAX).contains(&text.chars().count()) {
        return Err(Problem::invalid_parameter("q", format!("must have 1 to {SEARCH_CHARS_MAX} characters")));
    }
    Ok(Some(Filter::Contains(vec!["search"], search_key(text))))
}
