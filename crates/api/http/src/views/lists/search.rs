//! Lists that are searched and sorted. They are answered from the policy, so they never wait for tables.

use super::{
    filters,
    sorted_page::{Order, Search},
};
use charter_control::{UserOrder, UserQuery};
use charter_events::{CorePermission, ObjectId, Scope, UserId, UserKind, unicode::search_key};
use charter_http_core::{
    codes,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest, RequiredPermission},
    views::readable_objects,
};
use charter_policy::{
    GroupView, INDEXED_TEXT_BYTES_MIN, ObjectView, Page, Policy, RoleView, UserStatus, UserView,
};

/// The longest search text, in characters.
pub(crate) const SEARCH_CHARS_MAX: usize = 200;
/// The most readable objects that a search is filtered by, if the caller may not read all objects.
const OBJECTS_MAX: usize = 1_000_000;
/// A search reads all children of a folder of at most this size. In a larger folder, it asks the index of names.
const SCANNED_CHILDREN_MAX: usize = 5_000;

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

/// The sort orders of a list, each with its name.
type Orders = [(&'static str, Order); 4];

const ORDERS_WITH_SLUG: Orders =
    [("name", Order::Name), ("slug", Order::Label), ("created", Order::Created), ("changed", Order::Changed)];
const ORDERS_OF_OBJECTS: Orders =
    [("name", Order::Name), ("type", Order::Label), ("created", Order::Created), ("changed", Order::Changed)];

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

/// Refuses a search in a historical state, in all lists alike: the names of users are known only for today.
fn require_current(request: &AuthenticatedRequest) -> Result<(), Problem> {
    if request.as_of.is_some() {
        let detail = "can't be combined with a search, a filter or a sort order";
        return Err(Problem::invalid_parameter("as_of", detail));
    }
    Ok(())
}

fn requested_search(request: &AuthenticatedRequest, orders: Orders) -> Result<Search, Problem> {
    require_current(request)?;
    let names = orders.map(|(name, _)| name);
    let text = text(request)?;
    let (name, descending) = sort(request, &names)?.unwrap_or((default_order(text.is_some()), false));
    let found = orders.into_iter().find(|(known, _)| *known == name);
    Ok(Search { text, order: found.map_or(Order::Created, |(_, order)| order), descending })
}

/// Searches the groups that are shown to the caller. Returns one page, and the cursor of the next.
pub fn groups<'a>(
    request: &'a AuthenticatedRequest,
    page: &PageRequest,
    is_shown: impl Fn(&GroupView<'a>) -> bool,
) -> Result<(Vec<GroupView<'a>>, Option<String>), Problem> {
    requested_search(request, ORDERS_WITH_SLUG)?.page(page, request.policy.groups().filter(is_shown))
}

/// Searches the roles that are shown to the caller. Returns one page, and the cursor of the next.
pub fn roles<'a>(
    request: &'a AuthenticatedRequest,
    page: &PageRequest,
    is_shown: impl Fn(&RoleView<'a>) -> bool,
) -> Result<(Vec<RoleView<'a>>, Option<String>), Problem> {
    requested_search(request, ORDERS_WITH_SLUG)?.page(page, request.policy.roles().filter(is_shown))
}

/// Searches the objects the caller may read, optionally of a type, in a folder, or of an owner.
///
/// # Errors
/// 404 for a folder that the caller may not know, and for an unknown owner if the caller may read users. 422 if the
/// caller may read too many objects to search among, but not all.
pub(crate) fn objects<'a>(
    request: &'a AuthenticatedRequest,
    page: &PageRequest,
) -> Result<(Vec<ObjectView<'a>>, Option<String>), Problem> {
    let object_type = filters::object_type(request, TYPE)?;
    let type_name = object_type.as_ref().map(|name| name.as_str());
    let parent = match request.params.text(PARENT) {
        None => None,
        Some("none") => Some(Scope::Global),
        Some(folder) => {
            Some(Scope::Object(request.object_ref(folder, "parent", &RequiredPermission::None)?))
        }
    };
    let mut filter = ObjectFilter { type_name, parent, owner: None };
    if let Some(owner) = request.params.text(OWNER) {
        let Some(owner) = filters::user(request, "owner", owner)? else { return Ok((Vec::new(), None)) };
        filter.owner = Some(owner);
    }
    let search = requested_search(request, ORDERS_OF_OBJECTS)?;
    let policy: &Policy = &request.policy;
    let is_selected = |view: &ObjectView<'_>| filter.selects(view);
    let Some(mut ids) = readable(request, type_name)? else {
        return search.page(page, filter.candidates(policy, search.text.as_deref()).filter(is_selected));
    };
    if search.is_in_order_of_creation() {
        ids.sort_by_cached_key(|id| policy.object(*id).map(|view| view.position));
    }
    search.page(page, ids.into_iter().filter_map(|id| policy.object(id)).filter(is_selected))
}

/// The parameters `type`, `parent` and `owner`.
struct ObjectFilter<'f> {
    type_name: Option<&'f str>,
    /// `Global` is the top level.
    parent: Option<Scope>,
    owner: Option<UserId>,
}

impl<'f> ObjectFilter<'f> {
    fn selects(&self, view: &ObjectView<'_>) -> bool {
        self.type_name.is_none_or(|name| name == view.object_type.as_str())
            && self.owner.is_none_or(|owner| view.owner == Some(owner))
            && self.parent.is_none_or(|parent| parent == view.parent.map_or(Scope::Global, Scope::Object))
    }

    /// Returns all objects that are selected and contain the text, and others, in order of creation. They come from the
    /// index that is likely to have the fewest.
    fn candidates<'a: 'f>(
        &self,
        policy: &'a Policy,
        text: Option<&str>,
    ) -> Box<dyn Iterator<Item = ObjectView<'a>> + 'f> {
        let folder = if let Some(Scope::Object(folder)) = self.parent { Some(folder) } else { None };
        if folder.is_some_and(|folder| policy.child_count(folder) <= SCANNED_CHILDREN_MAX) {
            Box::new(policy.children_after(folder, None))
        } else if let Some(text) = text.filter(|text| text.len() >= INDEXED_TEXT_BYTES_MIN) {
            Box::new(policy.candidates_with_all(vec![text.to_owned()]))
        } else if let Some(owner) = self.owner {
            Box::new(policy.owned_objects(owner).filter_map(|id| policy.object(id)))
        } else if self.parent.is_some() {
            Box::new(policy.children_after(folder, None))
        } else if let Some(type_name) = self.type_name {
            Box::new(policy.objects_of_type(type_name, None))
        } else {
            Box::new(policy.objects())
        }
    }
}

/// Returns the objects the caller may read, of one type or of all. `None` means that they may read all of them.
fn readable(
    request: &AuthenticatedRequest,
    type_name: Option<&str>,
) -> Result<Option<Vec<ObjectId>>, Problem> {
    let is_selected = |name: &str| type_name.is_none_or(|type_name| type_name == name);
    let reads = |limit| {
        let types = request.policy.object_types().filter(|of| is_selected(of.definition.name.as_str()));
        types.map(move |of| readable_objects(request, of.definition, Page { after: None, limit }))
    };
    if reads(0).all(|answer| answer.all) {
        return Ok(None);
    }
    let objects = reads(OBJECTS_MAX + 1).flat_map(|answer| answer.objects);
    let ids: Vec<ObjectId> = objects.take(OBJECTS_MAX + 1).collect();
    if ids.len() > OBJECTS_MAX {
        let detail = format!("you can read more than {OBJECTS_MAX} objects: choose a `type`");
        return Err(Problem::invalid_member(codes::TOO_MANY_OBJECTS_TO_SEARCH, "type", detail));
    }
    Ok(Some(ids))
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
