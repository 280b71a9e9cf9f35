//! The audit history: readable entries for all changes, newest first.

mod movements;
mod names;

use super::{
    audit_entries::entries,
    audit_rows::{Found, Selection, area_filters, int},
    inherited_history, undo_offers,
};
use charter_api_types as dto;
use charter_control::{AsOfError, NameSearchError};
use charter_events::{
    CorePermission, EVENT_TYPES, GroupId, Namespace, Offset, Profile, Scope, SubjectReference, Timestamp,
    UserId, unicode::search_key,
};
use charter_http::views::{
    lists::{filters, search::TEXT},
    unknown_spans::HistoryRange,
};
use charter_http_core::{
    codes::error_codes,
    describe,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{Approval, Position};
use charter_store::{
    Filter,
    as_of::{AsOf, InvalidAsOf},
};
use charter_tables::{Row, Value};
use names::FilterNames;
use uuid::Uuid;

error_codes! {
    pub(crate) CODES under "Requests";

    /// The value of `from` is after the value of `to`.
    INVALID_RANGE 422 "invalid_range";
}

/// How many rows are read at once if the caller may see only some of them.
const CANDIDATE_ROWS: usize = 1_000;
/// How often that is done for one page. Then the page ends, and its cursor continues the search.
const CANDIDATE_READS_MAX: usize = 20;
/// The most types and areas in one filter. Each of them takes a query.
const TYPES_MAX: usize = 8;
/// The longest search text, in characters.
const SEARCH_CHARS_MAX: usize = 200;
/// An id that nothing has. A filter by an unknown name uses it if the caller may not know which users exist: the result
/// is empty and not an error.
const UNKNOWN_ID: Uuid = Uuid::nil();

pub(crate) const ACTOR: Parameter = Parameter::text(
    "actor",
    "Only changes by this user (id, username or external id), by `module:<name>` or by `system`",
);
pub(crate) const SUBJECT: Parameter = Parameter::text(
    "subject",
    "Only changes that concern this subject: `user:<id, username or external id>` or `group:<id or slug>`",
);
pub(crate) const OBJECT: Parameter =
    Parameter::text("object", "Only changes that concern this object, as `<type>:<id or external id>`");
pub(crate) const TYPE: Parameter = Parameter::text(
    "type",
    "Only events of this type, such as `grant.issued`, or of this area, such as `grant`. Commas separate up to 8. \
     `movements` selects joiners, movers and leavers",
);
pub(crate) const FROM: Parameter =
    Parameter::text("from", "Only changes from this offset or RFC 3339 time on");
pub(crate) const TO: Parameter = Parameter::text("to", "Only changes up to this offset or RFC 3339 time");
pub(crate) const INHERITED: Parameter = Parameter::flag(
    "inherited",
    "With `object`: whether to add the changes on its folders, groups, roles and ceilings",
);

/// One page of a list. Each page shows the newest policy version, which the header `Policy-Version` contains.
#[derive(serde::Serialize, utoipa::ToSchema)]
#[schema(as = List_AuditEntry)]
pub(crate) struct EntryPage {
    /// The times in the requested range whose changes may be lost, and are then not listed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unknown: Vec<dto::UnknownSpan>,
    /// The names in the filters that others have had too. The entries are not about those others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reused_names: Vec<dto::ReusedName>,
    /// The items of this page.
    items: Vec<dto::AuditEntry>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// Lists the changes in the log, newest first.
///
/// Each entry has the actor, the affected resources, the time, the reason, and the values before and after.
///
/// `core.audit.read` is needed platform-wide. With `object`, it is enough to have it on that object, except for `q` and
/// `inherited`, which also find hidden folders.
///
/// `actor` also finds what the system did at a user's request, and what an integration sent for its users.
///
/// `q` searches types, permission keys, reasons, the names of roles, groups and objects, and the current usernames and
/// display names of the actor and the affected user. With more than 200,000 users, it finds a user only by their whole
/// username. `from` and `to` are included. A `from` in the future is refused with `beyond_head`, and one after `to`
/// with `invalid_range`.
///
/// The id of an access request or an escalation as `q` finds its steps, its grant and the reviews of that grant.
///
/// `inherited` adds the changes that reached the object while they applied to it: of grants and escalations on its
/// folders and the platform, of the ceilings over it, of the groups and roles that those name, and moves and
/// inheritance of its folders. A page can then be short or empty, and still have a `next`.
///
/// Entries show current names, or the last names of deleted resources. Erased users have no name, unless the
/// installation keeps it.
///
/// With `from` or `to`, a name in a filter means its holder in that range, and is refused if several had it. Otherwise
/// it means its latest holder, who may be deleted. Both take `core.audit.read` platform-wide.
#[describe(operation_id = "audit", tag = "history",
    responses((status = 200, description = "One page of entries", body = EntryPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<EntryPage> {
    let page = request.page_from_query()?;
    let search = Search::of(&request).await?;
    let found = search.read(&request, page.after().map(Position::get), page.limit).await?;
    let mut items = entries(&request, &found.rows, search.readable_object.is_none()).await;
    undo_offers::mark(&request, &found.rows, &mut items).await?;
    if request.params.text(TYPE) == Some(movements::TYPE_NAME) {
        movements::mark(&request, &mut items).await?;
    }
    let next = found.continues_before.map(|offset| page.next_cursor(Position::new(offset)));
    let unknown = unknown_spans(&request).await?;
    Ok(ApiResponse::ok(
        request.policy.version(),
        EntryPage { unknown, reused_names: search.reused_names, items, next },
    ))
}

/// The entries that the parameters of a request select.
pub(super) struct Search {
    /// The only object whose entries the caller gets. `None` if they may read all entries.
    pub(super) readable_object: Option<Uuid>,
    /// The object whose inherited history is requested. The selection is then not limited to that object.
    inherited_by: Option<Uuid>,
    selection: Selection,
    pub(super) reused_names: Vec<dto::ReusedName>,
}

impl Search {
    pub(super) async fn of(request: &AuthenticatedRequest) -> Result<Self, Problem> {
        let may_read_all = request.has_core_permission(CorePermission::AuditRead, Scope::Global);
        if request.params.text(OBJECT).is_none() {
            request.require(CorePermission::AuditRead, Scope::Global)?;
        }
        let range = range_filters(request).await?;
        let mut names = FilterNames::of(request, may_read_all).await?;
        let object = request.params.text(OBJECT).map(|text| names.object(text)).transpose()?;
        let inherited_by = inheriting_object(request, object)?;
        let own = object.filter(|_| inherited_by.is_none());
        let mut filters: Vec<Filter> =
            own.iter().map(|id| Filter::Is("object_id", Value::Uuid(*id))).collect();
        let actors = actor_filters(request, &mut names).await?;
        filters.extend(subject_filter(request, &mut names).await?);
        let types = type_filters(request)?;
        filters.extend(range);
        let texts = text_filters(request, may_read_all).await?;
        let selection = Selection::of(filters).and_any_of(&actors).and_any_of(&types).and_any_of(&texts);
        Ok(Self {
            readable_object: object.filter(|_| !may_read_all),
            inherited_by,
            selection,
            reused_names: names.into_reused(),
        })
    }

    /// Returns the newest rows before an offset.
    pub(super) async fn read(
        &self,
        request: &AuthenticatedRequest,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Found, Problem> {
        if let Some(object) = self.inherited_by {
            return inherited_history::read(request, object, &self.selection, before, limit).await;
        }
        Ok(Found::first_of(self.selection.read(request, before, limit.saturating_add(1)).await?, limit))
    }
}

pub(super) async fn read_matching(
    request: &AuthenticatedRequest,
    page: &PageRequest,
    candidates: &Selection,
    matches: impl Fn(u64, &Row) -> bool,
) -> Result<Found, Problem> {
    let mut before = page.after().map(Position::get);
    let mut rows = Vec::new();
    for _ in 0..CANDIDATE_READS_MAX {
        let read = candidates.read(request, before, CANDIDATE_ROWS).await?;
        let is_last = read.len() < CANDIDATE_ROWS;
        before = read.last().map(|(offset, _)| *offset);
        rows.extend(read.into_iter().filter(|(offset, row)| matches(*offset, row)));
        if is_last || rows.len() > page.limit {
            return Ok(Found::first_of(rows, page.limit));
        }
    }
    Ok(Found { continues_before: before, ..Found::first_of(rows, page.limit) })
}

/// Returns the object if its inherited history is requested. That history names folders, groups and their members, so
/// it requires the permission to read all entries.
fn inheriting_object(request: &AuthenticatedRequest, object: Option<Uuid>) -> Result<Option<Uuid>, Problem> {
    if !request.params.is_true(INHERITED)? {
        return Ok(None);
    }
    request
        .require(CorePermission::AuditRead, Scope::Global)
        .map_err(|problem| problem.with_field("inherited"))?;
    let object = object.ok_or_else(|| Problem::invalid_parameter(INHERITED.name, "needs `object`"))?;
    Ok(Some(object))
}

/// Returns the alternatives for the actor.
async fn actor_filters(
    request: &AuthenticatedRequest,
    names: &mut FilterNames<'_>,
) -> Result<Vec<Vec<Filter>>, Problem> {
    let Some(text) = request.params.text(ACTOR) else { return Ok(vec![Vec::new()]) };
    match text.split_once(':') {
        None if text == "system" => Ok(vec![vec![Filter::Is("actor_kind", Value::text("system"))]]),
        Some(("module", name)) => {
            let named: Result<Namespace, _> = name.parse();
            let name = named.map_err(|error| Problem::invalid_parameter(ACTOR.name, error.to_string()))?;
            filters::require_namespace(request, "actor", &name)?;
            Ok(vec![vec![Filter::Is("actor_module", Value::text(name.as_str()))]])
        }
        Some(("user", name)) => Ok(acting_user_filters(request, names.user(ACTOR, name).await?)),
        None | Some(_) => Ok(acting_user_filters(request, names.user(ACTOR, text).await?)),
    }
}

/// Returns the alternatives for what a user did. The service of an integration also did what it sent for its users.
fn acting_user_filters(request: &AuthenticatedRequest, user: Option<UserId>) -> Vec<Vec<Filter>> {
    let mut alternatives = vec![vec![Filter::Is("asked_by_id", id_value(user.map(UserId::as_uuid)))]];
    if let Some(integration) = user.and_then(|user| request.policy.integration_of_service(user)) {
        // No name of a resource can contain this, because JSON escapes its quotes.
        let member = format!(r#""through":"{}""#, integration.name);
        alternatives.push(vec![Filter::Contains(vec!["names"], member)]);
    }
    alternatives
}

fn id_value(found: Option<Uuid>) -> Value {
    Value::Uuid(found.unwrap_or(UNKNOWN_ID))
}

/// Returns the filter for the affected user or group.
async fn subject_filter(
    request: &AuthenticatedRequest,
    names: &mut FilterNames<'_>,
) -> Result<Option<Filter>, Problem> {
    let Some(text) = request.params.text(SUBJECT) else { return Ok(None) };
    match SubjectReference::parse(text) {
        Some(SubjectReference::User(name)) => {
            Ok(Some(Filter::Is("user_id", id_value(names.user(SUBJECT, name).await?.map(UserId::as_uuid)))))
        }
        Some(SubjectReference::Group(name)) => {
            Ok(Some(Filter::Is("group_id", id_value(names.group(name)?.map(GroupId::as_uuid)))))
        }
        None => {
            let rule = "must be `user:<id, username or external id>` or `group:<id or slug>`";
            Err(Problem::invalid_parameter(SUBJECT.name, rule))
        }
    }
}

/// Returns one alternative for each requested type or area.
fn type_filters(request: &AuthenticatedRequest) -> Result<Vec<Vec<Filter>>, Problem> {
    let Some(text) = request.params.text(TYPE) else { return Ok(vec![Vec::new()]) };
    if text == movements::TYPE_NAME {
        request.require(CorePermission::AuditRead, Scope::Global)?;
        return movements::EVENT_TYPES.into_iter().map(type_filter).collect();
    }
    if text.split(',').count() > TYPES_MAX {
        return Err(Problem::invalid_parameter(
            TYPE.name,
            format!("must name at most {TYPES_MAX} types or areas"),
        ));
    }
    text.split(',').map(type_filter).collect()
}

/// Returns the filters for one event type, or for all types of an area.
fn type_filter(text: &str) -> Result<Vec<Filter>, Problem> {
    if EVENT_TYPES.iter().any(|kind| kind.name == text) {
        return Ok(vec![Filter::Is("event_type", Value::text(text))]);
    }
    let area = |name: &str| name.split_once('.').is_some_and(|(area, _)| area == text);
    if EVENT_TYPES.iter().any(|kind| area(kind.name)) {
        return Ok(area_filters(text));
    }
    Err(Problem::invalid_parameter(
        "type",
        "must be an event type such as `grant.issued`, or an area such as `grant`",
    ))
}

/// Returns the filters for the requested range. Both ends are included.
async fn range_filters(request: &AuthenticatedRequest) -> Result<Vec<Filter>, Problem> {
    let from = parse_bound(request, FROM)?;
    let to = parse_bound(request, TO)?;
    let is_reversed = match (from, to) {
        (Some(AsOf::Offset(from)), Some(AsOf::Offset(to))) => from > to,
        (Some(AsOf::Time(from)), Some(AsOf::Time(to))) => from > to,
        _ => false,
    };
    if is_reversed {
        return Err(Problem::invalid_member(INVALID_RANGE, "from", "must not be after `to`"));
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

pub(super) async fn unknown_spans(request: &AuthenticatedRequest) -> Result<Vec<dto::UnknownSpan>, Problem> {
    let range = HistoryRange { from: parse_bound(request, FROM)?, to: parse_bound(request, TO)? };
    range.unknown_spans(request, &request.app.control.lost_times().await?).await
}

fn parse_bound(request: &AuthenticatedRequest, bound: Parameter) -> Result<Option<AsOf>, Problem> {
    let Some(text) = request.params.text(bound) else { return Ok(None) };
    let read =
        text.parse().map_err(|error: InvalidAsOf| Problem::invalid_parameter(bound.name, error.to_string()));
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

/// Returns the alternatives for the search text. It requires the permission to read all entries, because the search
/// includes names of folders. Other callers could use it to guess the names of hidden folders.
async fn text_filters(
    request: &AuthenticatedRequest,
    may_read_all: bool,
) -> Result<Vec<Vec<Filter>>, Problem> {
    let Some(text) = request.params.text(TEXT) else { return Ok(vec![Vec::new()]) };
    if !may_read_all {
        request
            .require(CorePermission::AuditRead, Scope::Global)
            .map_err(|problem| problem.with_field("q"))?;
    }
    if !(1..=SEARCH_CHARS_MAX).contains(&text.chars().count()) {
        return Err(Problem::invalid_parameter(
            TEXT.name,
            format!("must have 1 to {SEARCH_CHARS_MAX} characters"),
        ));
    }
    let mut alternatives = vec![vec![Filter::Contains(vec!["search"], search_key(text))]];
    alternatives.extend(filters_of_request(request, text));
    let users = users_named(request, text).await?;
    if !users.is_empty() {
        alternatives
            .extend(["user_id", "asked_by_id"].map(|column| vec![Filter::OneOf(column, users.clone())]));
    }
    Ok(alternatives)
}

/// If the text is the id of a request, returns the alternatives for the events of its grant, and for the answers about
/// that grant in access reviews. Those events don't name the request. A grant that an undo restored counts too.
fn filters_of_request(request: &AuthenticatedRequest, text: &str) -> Vec<Vec<Filter>> {
    let approval = Uuid::try_parse(text).ok().and_then(|id| request.policy.approval(id, Timestamp::MAX));
    let Some(Approval { request: id, grant: Some(grant), .. }) = approval else { return Vec::new() };
    let mut grants = vec![grant];
    grants.extend(request.policy.restored_grants_of(id.into()));
    let of_reviews = grants.iter().flat_map(|grant| request.policy.times_of_reviews(*grant)).map(|time| {
        vec![
            Filter::Is("recorded_at", Value::Int(time.as_micros())),
            Filter::Is("event_type", Value::text("access_review.answered")),
        ]
    });
    of_reviews
        .chain([vec![Filter::OneOf("grant_id", grants.iter().map(|grant| grant.as_uuid()).collect())]])
        .collect()
}

/// Returns the users with a text in one of the names that entries show. No table has names of users, so they are
/// searched in memory. Addresses are not searched: the history does not show them.
async fn users_named(request: &AuthenticatedRequest, text: &str) -> Result<Vec<Uuid>, Problem> {
    let profiles = match request.app.control.accounts().all_profiles(&request.policy).await {
        Ok(profiles) => profiles,
        Err(NameSearchError::TooMany { .. }) => {
            return Ok(request.find_user(text).map(UserId::as_uuid).into_iter().collect());
        }
        Err(error) => return Err(error.into()),
    };
    let key = search_key(text);
    let is_named = move |profile: &Profile| {
        search_key(profile.username.as_str()).contains(&key)
            || profile.display_name.as_ref().is_some_and(|name| search_key(name.as_str()).contains(&key))
    };
    let search = move || {
        profiles.iter().filter(|(_, profile)| is_named(profile)).map(|(id, _)| id.as_uuid()).collect()
    };
    tokio::task::spawn_blocking(search).await.map_err(|error| {
        tracing::error!(%error, "the search for users failed");
        Problem::internal()
    })
}
