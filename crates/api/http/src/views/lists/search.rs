//! Lists that are searched and sorted. The policy determines which rows the caller may see. The tables search, sort and
//! page them. Users are searched in memory, because their names are in no table.

use super::filters;
use charter_control::{UserOrder, UserQuery};
use charter_events::{CorePermission, ObjectId, Scope, UserId, UserKind, unicode::search_key};
use charter_http_core::{
    codes,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest, RequiredPermission},
    views::readable_objects,
};
use charter_policy::{ObjectView, Page, Policy, UserStatus, UserView};
use charter_store::{Filter, Query};
use charter_tables::{DIRECTORY, Row, Value};
use uuid::Uuid;

/// The longest search text, in characters.
pub(crate) const SEARCH_CHARS_MAX: usize = 200;
/// The most readable objects that a search is filtered by, if the caller may not read all objects.
const OBJECTS_MAX: usize = 1_000_000;
/// The most candidates for a text that the table looks up by id. With more, it reads its rows in order.
const CANDIDATES_MAX: usize = 5_000;

pub const TEXT: Parameter =
    Parameter::text("q", "Only entries that contain this text, in any case, with or without accents");
pub const SORT_USERS: Parameter =
    SORT.described("The order: `name`, `created` or `changed`. A `-` before it reverses the order");
pub const KIND: Parameter = Parameter::one_of("kind", &["person", "service"], "Only accounts of this kind");
pub const STATUS: Parameter = Parameter::one_of(
    "status",
    &["active", "invited", "suspended", "awaiting_deletion", "erased"],
    "Only accounts with this status",
);
pub const GROUP: Parameter = Parameter::text("group", "Only members of this group: its id or slug");
pub const ADMINISTRATOR: Parameter =
    Parameter::flag("administrator", "Only administrators, or only other users");
pub const SORT: Parameter = Parameter::text(
    "sort",
    "The order: `name`, `slug`, `created` or `changed`. A `-` before it reverses the order",
);
pub(crate) const SORT_OBJECTS: Parameter = SORT.described("The order: `name`, `type`, `created` or `changed`. A `-` before it reverses the order. `folders_first` sorts \
     folders and then other objects by name, and also works with `as_of`");
pub(crate) const TYPE: Parameter = Parameter::text("type", "Only objects of this type");
pub(crate) const PARENT: Parameter = Parameter::text(
    "parent",
    "Only objects directly in this folder, as `folder:<id or external id>`, or `none` for the top level",
);
pub(crate) const OWNER: Parameter =
    Parameter::text("owner", "Only objects of this owner: the user's id, username or external id");

pub const ROLE_SCOPE: Parameter = Parameter::one_of(
    "scope",
    &["global", "object"],
    "Only roles that can be granted platform-wide (`global`) or on objects (`object`)",
);

/// The sort orders of a list, each with its column.
type Orders = &'static [(&'static str, &'static str)];

/// The search text and the sort order of a request.
struct Search {
    text: Option<String>,
    column: &'static str,
    descending: bool,
}

/// Returns whether the request searches, sorts or uses one of the given filters. Other lists are in order of creation.
pub fn is_requested(request: &AuthenticatedRequest, filters: &[Parameter]) -> bool {
    [TEXT, SORT].iter().chain(filters).any(|parameter| request.params.text(*parameter).is_some())
}

fn text(request: &AuthenticatedRequest) -> Result<Option<String>, Problem> {
    let Some(text) = request.params.text(TEXT).map(str::trim) else { return Ok(None) };
    if text.is_empty() || text.chars().count() > SEARCH_CHARS_MAX {
        let detail = format!("must have 1 to {SEARCH_CHARS_MAX} characters");
        return Err(Problem::invalid_parameter(TEXT.name, detail));
    }
    Ok(Some(search_key(text)))
}

/// Returns the requested sort order, and whether it is descending.
fn sort(
    request: &AuthenticatedRequest,
    names: &[&'static str],
) -> Result<Option<(&'static str, bool)>, Problem> {
    let Some(text) = request.params.text(SORT) else { return Ok(None) };
    let (descending, requested) = text.strip_prefix('-').map_or((false, text), |name| (true, name));
    match names.iter().find(|name| **name == requested) {
        Some(name) => Ok(Some((name, descending))),
        None => {
            let names = names.join("`, `");
            let detail = format!("must be one of `{names}`, with a `-` before it for the reverse order");
            Err(Problem::invalid_parameter(SORT.name, detail))
        }
    }
}

/// Returns the default sort order: by name for a text search, else by creation.
const fn default_order(searches: bool) -> &'static str {
    if searches { "name" } else { "created" }
}

/// Refuses a search in a historical state: the tables and the names of users are those of today.
fn require_current(request: &AuthenticatedRequest) -> Result<(), Problem> {
    if request.as_of.is_some() {
        let detail = "can't be combined with a search, a filter or a sort order";
        return Err(Problem::invalid_parameter("as_of", detail));
    }
    Ok(())
}

impl Search {
    fn of(request: &AuthenticatedRequest, orders: Orders) -> Result<Self, Problem> {
        require_current(request)?;
        let names: Vec<&'static str> = orders.iter().map(|(name, _)| *name).collect();
        let text = text(request)?;
        let (name, descending) = sort(request, &names)?.unwrap_or((default_order(text.is_some()), false));
        let found = orders.iter().find(|(known, _)| *known == name);
        Ok(Self { text, column: found.map_or("position", |(_, column)| column), descending })
    }
}

/// A table of the `directory` projection that can be searched.
struct SearchTable {
    table: &'static str,
    /// The name of the id column, which is the primary key.
    id: &'static str,
    orders: Orders,
}

const GROUPS: SearchTable = SearchTable {
    table: "groups",
    id: "group_id",
    orders: &[("name", "name_key"), ("slug", "slug"), ("created", "position"), ("changed", "changed_at")],
};
const ROLES: SearchTable = SearchTable { table: "roles", id: "role_id", ..GROUPS };
const OBJECTS: SearchTable = SearchTable {
    table: "objects",
    id: "object_id",
    orders: &[
        ("name", "name_key"),
        ("type", "object_type"),
        ("created", "position"),
        ("changed", "changed_at"),
    ],
};

/// Searches groups, among `ids` if given. Returns the ids of one page, and the cursor of the next.
pub async fn groups(
    request: &AuthenticatedRequest,
    page: &PageRequest,
    ids: Option<Vec<Uuid>>,
) -> Result<(Vec<Uuid>, Option<String>), Problem> {
    let filters = ids.map(|ids| Filter::OneOf(GROUPS.id, ids)).into_iter().collect();
    find(request, page, &GROUPS, filters).await
}

/// Searches roles, among `ids` if given. Returns the ids of one page, and the cursor of the next.
pub async fn roles(
    request: &AuthenticatedRequest,
    page: &PageRequest,
    ids: Option<Vec<Uuid>>,
) -> Result<(Vec<Uuid>, Option<String>), Problem> {
    let filters = ids.map(|ids| Filter::OneOf(ROLES.id, ids)).into_iter().collect();
    find(request, page, &ROLES, filters).await
}

/// Searches the objects the caller may read, optionally of a type, in a folder, or of an owner.
///
/// # Errors
/// 404 for a folder that the caller may not know, and for an unknown owner if the caller may read users. 422 if the
/// caller may read too many objects to search among, but not all.
pub(crate) async fn objects<'a>(
    request: &'a AuthenticatedRequest,
    page: &PageRequest,
) -> Result<(Vec<ObjectView<'a>>, Option<String>), Problem> {
    let object_type = filters::object_type(request, TYPE)?;
    let type_name = object_type.as_ref().map(|name| name.as_str());
    let mut filters = Vec::new();
    if let Some(type_name) = type_name {
        filters.push(Filter::Is("object_type", Value::text(type_name)));
    }
    match request.params.text(PARENT) {
        None => {}
        Some("none") => filters.push(Filter::Is("parent_id", Value::Null)),
        Some(folder) => {
            let folder = request.object_ref(folder, "parent", &RequiredPermission::None)?;
            filters.push(Filter::Is("parent_id", Value::Uuid(folder.as_uuid())));
        }
    }
    if let Some(owner) = request.params.text(OWNER) {
        let Some(owner) = filters::user(request, "owner", owner)? else { return Ok((Vec::new(), None)) };
        filters.push(Filter::Is("owner_id", Value::Uuid(owner.as_uuid())));
    }
    if let Some(ids) = candidates(request).await? {
        filters.push(Filter::OneOf(OBJECTS.id, ids));
    }
    if let Some(ids) = readable(request, type_name)? {
        filters.push(Filter::OneOf(OBJECTS.id, ids));
    }
    let (ids, next) = find(request, page, &OBJECTS, filters).await?;
    let views = ids.into_iter().filter_map(|id| request.policy.object(ObjectId::new(id))).collect();
    Ok((views, next))
}

/// Returns the objects that may contain the search text, if they are few. The table alone would read every row.
async fn candidates(request: &AuthenticatedRequest) -> Result<Option<Vec<Uuid>>, Problem> {
    require_current(request)?;
    // In the table, a line break joins the name and the external id.
    let Some(key) = text(request)?.filter(|key| !key.contains('\n')) else { return Ok(None) };
    let policy = request.policy.clone();
    let work = move || {
        let found = policy.candidates_with_all(vec![key]).map(|view| view.id.as_uuid());
        found.take(CANDIDATES_MAX + 1).collect::<Vec<_>>()
    };
    let ids = tokio::task::spawn_blocking(work).await.map_err(|error| {
        tracing::error!(%error, "the search for objects by name failed");
        Problem::internal()
    })?;
    Ok((ids.len() <= CANDIDATES_MAX).then_some(ids))
}

/// Returns the objects the caller may read, of one type or of all. `None` means that they may read all of them.
fn readable(request: &AuthenticatedRequest, type_name: Option<&str>) -> Result<Option<Vec<Uuid>>, Problem> {
    let is_selected = |name: &str| type_name.is_none_or(|type_name| type_name == name);
    let reads = |limit| {
        let types = request.policy.object_types().filter(|of| is_selected(of.definition.name.as_str()));
        types.map(move |of| readable_objects(request, of.definition, Page { after: None, limit }))
    };
    if reads(0).all(|answer| answer.all) {
        return Ok(None);
    }
    let objects = reads(OBJECTS_MAX + 1).flat_map(|answer| answer.objects);
    let ids: Vec<Uuid> = objects.map(|id| id.as_uuid()).take(OBJECTS_MAX + 1).collect();
    if ids.len() > OBJECTS_MAX {
        let detail = format!("you can read more than {OBJECTS_MAX} objects: choose a `type`");
        return Err(Problem::invalid_member(codes::TOO_MANY_OBJECTS_TO_SEARCH, "type", detail));
    }
    Ok(Some(ids))
}

/// Searches a table. Returns the ids of one page in the requested order, and the cursor of the next.
async fn find(
    request: &AuthenticatedRequest,
    page: &PageRequest,
    of: &SearchTable,
    mut filters: Vec<Filter>,
) -> Result<(Vec<Uuid>, Option<String>), Problem> {
    let search = Search::of(request, of.orders)?;
    let spec = &DIRECTORY;
    let (table, columns) = spec.table(of.table).ok_or_else(Problem::internal)?;
    let at = columns.column(search.column).ok_or_else(Problem::internal)?;
    if let Some(text) = search.text {
        filters.push(Filter::Contains(vec!["search"], text));
    }
    let query = Query {
        spec,
        table,
        filters,
        order_by: Some(search.column),
        descending: search.descending,
        after: cursor_row(page)?,
        limit: page.limit.saturating_add(1),
    };
    let mut rows = request.app.control.projector().list_rows(&query, request.policy.version()).await?.rows;
    let more = rows.len() > page.limit;
    rows.truncate(page.limit);
    let next = rows
        .last()
        .filter(|_| more)
        .and_then(|row| cursor_key(row, at))
        .map(|key| page.next_cursor_by_key(&key));
    let id = |row: Row| match row.into_iter().next() {
        Some(Value::Uuid(id)) => Some(id),
        _ => None,
    };
    Ok((rows.into_iter().filter_map(id).collect(), next))
}

/// Returns the cursor key of a row: its id, and the value it is sorted by.
fn cursor_key(row: &Row, at: usize) -> Option<String> {
    let Some(Value::Uuid(id)) = row.first() else { return None };
    Some(match row.get(at)? {
        Value::Text(text) => format!("{id}t{text}"),
        Value::Int(number) => format!("{id}i{number}"),
        _ => format!("{id}n"),
    })
}

fn cursor_row(page: &PageRequest) -> Result<Option<Row>, Problem> {
    let key = page.start.key.as_str();
    if key.is_empty() {
        return Ok(None);
    }
    let read = || {
        let (id, rest) = key.split_at_checked(36)?;
        let (kind, text) = rest.split_at_checked(1)?;
        let value = match kind {
            "t" => Value::text(text),
            "i" => Value::Int(text.parse().ok()?),
            _ => Value::Null,
        };
        Some(vec![value, Value::Uuid(id.parse().ok()?)])
    };
    read().map(Some).ok_or_else(Problem::invalid_cursor)
}

const USER_ORDERS: [&str; 3] = ["name", "created", "changed"];

/// One page of a search for users.
pub struct FoundUsers<'a> {
    pub views: Vec<UserView<'a>>,
    pub next: Option<String>,
    /// The number of users on all pages.
    pub total: u64,
}

/// Searches users.
pub async fn users<'a>(
    request: &'a AuthenticatedRequest,
    page: &PageRequest,
) -> Result<FoundUsers<'a>, Problem> {
    require_current(request)?;
    let search = text(request)?;
    let (name, descending) = sort(request, &USER_ORDERS)?.unwrap_or((default_order(search.is_some()), false));
    let order = match name {
        "name" => UserOrder::Name,
        "changed" => UserOrder::Changed,
        _ => UserOrder::Created,
    };
    let kind = request.params.one_of(KIND)?.map(|name| match name {
        "service" => UserKind::Service,
        _ => UserKind::Person,
    });
    let query = UserQuery { search: search.as_deref(), kind, status: status(request)?, order, descending };
    let mut all = request.app.control.accounts().find_users(&request.policy, query).await?;
    keep_members_and_administrators(request, &mut all)?;
    let from = page_start(request, page, &all)?;
    let rows = all.get(from..).unwrap_or_default();
    let page_rows = rows.get(..page.limit).unwrap_or(rows);
    let next = page_rows.last().filter(|_| rows.len() > page_rows.len()).map(|last| {
        // The key contains no name, because a cursor is part of URLs, which are logged.
        page.next_cursor_by_key(&format!("{last}{}", from + page_rows.len()))
    });
    Ok(FoundUsers { views: views(&request.policy, page_rows), next, total: all.len() as u64 })
}

/// Applies the filters `group` and `administrator`.
fn keep_members_and_administrators(
    request: &AuthenticatedRequest,
    users: &mut Vec<UserId>,
) -> Result<(), Problem> {
    if let Some(name) = request.params.text(GROUP) {
        request.require(CorePermission::GroupRead, Scope::Global)?;
        let group = filters::group(request, "group", name)?;
        users.retain(|user| group.is_some_and(|group| request.policy.is_member(group, *user)));
    }
    if let Some(wanted) = request.params.one_of(ADMINISTRATOR)? {
        users.retain(|user| request.policy.is_administrator(*user, request.now) == (wanted == "true"));
    }
    Ok(())
}

fn views<'a>(policy: &'a Policy, users: &[UserId]) -> Vec<UserView<'a>> {
    users.iter().filter_map(|user| policy.user(*user)).collect()
}

fn status(request: &AuthenticatedRequest) -> Result<Option<UserStatus>, Problem> {
    Ok(request.params.one_of(STATUS)?.map(|name| match name {
        "active" => UserStatus::Active,
        "invited" => UserStatus::Invited,
        "suspended" => UserStatus::Suspended,
        "awaiting_deletion" => UserStatus::AwaitingDeletion,
        _ => UserStatus::Erased,
    }))
}

/// Returns the index at which a page of users begins: after the last user of the previous page. If that user was
/// changed since the first page, their old position is used instead, so that a renamed user neither moves the page nor
/// causes other users to be skipped.
fn page_start(request: &AuthenticatedRequest, page: &PageRequest, all: &[UserId]) -> Result<usize, Problem> {
    let key = page.start.key.as_str();
    if key.is_empty() {
        return Ok(0);
    }
    let read = || {
        let (id, rows) = key.split_at_checked(36)?;
        Some((UserId::new(id.parse().ok()?), rows.parse::<usize>().ok()?))
    };
    let (last, rows) = read().ok_or_else(Problem::invalid_cursor)?;
    let unchanged = |user: UserView<'_>| user.changed_at <= page.start.first_version;
    let is_unchanged = request.policy.user(last).is_some_and(unchanged);
    Ok(match all.iter().position(|user| *user == last) {
        Some(at) if is_unchanged => at + 1,
        Some(at) if at < rows => rows,
        // The user moved further back or was removed, so the users after them have moved up by one.
        Some(_) | None => rows.saturating_sub(1),
    })
}
