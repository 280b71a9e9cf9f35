//! Lists in which the caller needs a permission for each row. Rows are filtered before they are paged, so that neither
//! the page size nor the cursor reveals rows that the caller can't see.

use super::{evaluate::QuestionSubject, resources::can_see_grant_if};
use crate::{
    problem::Problem,
    request_context::{AuthenticatedRequest, PageRequest, RequiredPermission},
};
use charter_control::decision_log::Asked;
use charter_events::{
    CorePermission, ObjectTypeDefinition, PermissionKey, RoleId, Scope, Subject, Timestamp,
};
use charter_policy::{
    AccessControl, AllowedObjects, Caller, ContentView, GrantView, ListedObject, ObjectView, Page, Position,
};
use std::collections::HashMap;

type Rows<T> = (Vec<T>, Option<String>);

/// Returns the objects the caller may read, of one type or of all, in order of creation. They are found by the caller's
/// grants.
pub fn objects<'a>(
    request: &'a AuthenticatedRequest,
    type_name: Option<&str>,
    page: &PageRequest,
) -> Rows<ObjectView<'a>> {
    if request.as_of.is_some() {
        let is_of_type =
            |view: &ObjectView<'a>| type_name.is_none_or(|name| name == view.object_type.as_str());
        return scan(page, request.policy.objects_after(page.after()), |view| view.position, is_of_type);
    }
    let request_page = Page { after: page.after(), limit: page.limit.saturating_add(1) };
    let mut rows: Vec<ObjectView<'a>> = Vec::new();
    for of in request.policy.object_types() {
        let name = of.definition.name.as_str();
        if type_name.is_some_and(|type_name| type_name != name) {
            continue;
        }
        let readable = readable_objects(request, of.definition, request_page);
        rows.extend(readable.objects.into_iter().filter_map(|id| request.policy.object(id)));
    }
    rows.sort_unstable_by_key(|row| row.position);
    page.take_page(rows.into_iter(), |row| row.position)
}

/// Returns a page of the objects of a type that the caller may read.
pub fn readable_objects(
    request: &AuthenticatedRequest,
    of: &ObjectTypeDefinition,
    page: Page,
) -> AllowedObjects {
    let reader = if request.reads_as_auditor(&of.read) { &Caller::System } else { &request.caller };
    // The result is an error if the caller's token doesn't allow the read key. Such a type has no rows.
    request
        .policy
        .at(request.now)
        .allowed_objects(reader, &of.read, of.name.as_str(), page)
        .unwrap_or_default()
}

/// One page of the objects on which a user has a permission.
pub struct AllowedObjectsPage<'a> {
    /// Whether no object was left out because the caller may not read decisions on it.
    pub complete: bool,
    /// Whether the user has the permission on all objects of the type.
    pub all: bool,
    pub objects: Vec<ListedObject<'a>>,
    /// The cursor of the next page.
    pub next: Option<String>,
}

/// Returns a page of the objects of a type on which a user has a permission. For another user, only objects are listed
/// on which the caller may read decisions. For the caller themselves, the list is empty if their token doesn't allow
/// the key.
pub fn allowed_objects<'a>(
    request: &'a AuthenticatedRequest,
    subject: &QuestionSubject,
    key: &PermissionKey,
    of: &str,
    page: &PageRequest,
) -> AllowedObjectsPage<'a> {
    let token_allows = !subject.is_caller || request.caller.token_allows(key);
    let Some(user) = subject.user.filter(|_| token_allows) else {
        return AllowedObjectsPage { complete: true, all: false, objects: Vec::new(), next: None };
    };
    request.record_use(Some(user), Asked::List { permission: key.clone() });
    let policy = subject.policy(request);
    let fetch = |after| {
        let request_page = Page { after, limit: page.limit.saturating_add(1) };
        policy.allowed_positions(user, key, of, request.now, request_page)
    };
    let first = fetch(page.after());
    let all = first.all && request.reaches(Scope::Global);
    let mut first = Some(first);
    let mut last = None;
    let rows = std::iter::from_fn(|| {
        let now = match first.take() {
            Some(first) => first,
            None => fetch(Some(last.take()?)),
        };
        last = now.next;
        Some(request.policy.listed_objects(&request.caller, &now.positions))
    });
    let reads_all = subject.is_caller || request.reads_everywhere(CorePermission::DecisionRead);
    let mut complete = true;
    let may_read_decisions = |view: &ListedObject<'a>| {
        // For an integration, what lies outside its folder does not exist, and so is not left out.
        if !view.is_reached {
            return false;
        }
        let may_read =
            reads_all || request.has_core_permission(CorePermission::DecisionRead, Scope::Object(view.id));
        complete &= may_read;
        may_read
    };
    let (objects, next) = scan(page, rows.flatten(), |view| view.position, may_read_decisions);
    AllowedObjectsPage { complete, all, objects, next }
}

/// Returns the objects in a folder, or at the top level (`none`), that the caller may read.
///
/// # Errors
/// 404 for a folder that does not exist or that the caller may not know.
pub fn objects_in<'a>(
    request: &'a AuthenticatedRequest,
    parent: &str,
    type_name: Option<&str>,
    page: &PageRequest,
) -> Result<Rows<ObjectView<'a>>, Problem> {
    let folder = if parent == "none" {
        None
    } else {
        // Callers who may create such objects in the folder know of it.
        let creates = type_name
            .and_then(|name| request.policy.object_type(name))
            .map(|of| of.definition.create.clone());
        Some(request.object_ref(
            parent,
            "parent",
            &creates.map_or(RequiredPermission::None, RequiredPermission::Key),
        )?)
    };
    let reads = |view: &ObjectView<'a>| {
        let name = view.object_type.as_str();
        type_name.is_none_or(|type_name| type_name == name)
            && request
                .policy
                .object_type(name)
                .is_some_and(|of| request.has_permission(&of.definition.read, Scope::Object(view.id)))
    };
    Ok(scan(page, request.policy.children_after(folder, page.after()), |view| view.position, reads))
}

/// The filters of a list of grants.
#[derive(Default)]
pub struct GrantFilter {
    /// Selects the grants to this user or group.
    pub subject: Option<Subject>,
    /// Selects the grants on this scope.
    pub scope: Option<Scope>,
    /// Selects the grants of this role.
    pub role: Option<RoleId>,
    /// Selects the grants that expire before this time.
    pub expires_before: Option<Timestamp>,
}

/// Returns the grants the caller may see, in the order they were issued. The rule is the same as for a single grant.
pub fn grants<'a>(
    request: &'a AuthenticatedRequest,
    filter: &GrantFilter,
    page: &PageRequest,
) -> Rows<GrantView<'a>> {
    let policy = &request.policy;
    let after = page.after();
    let candidates: Box<dyn Iterator<Item = GrantView<'a>> + 'a> =
        match (filter.subject, filter.role, filter.scope) {
            (Some(subject), _, _) => Box::new(policy.grants_of_after(subject, after)),
            (None, Some(role), _) => Box::new(policy.grants_of_role_after(role, after)),
            (None, None, Some(scope)) => {
                let mut here: Vec<_> = policy
                    .grants_at(scope)
                    .filter(|view| after.is_none_or(|after| view.position > after))
                    .collect();
                here.sort_unstable_by_key(|view| view.position);
                Box::new(here.into_iter())
            }
            (None, None, None) => Box::new(policy.grants_after(after)),
        };
    let mut may_read_grants: HashMap<Scope, bool> = HashMap::new();
    let fits = |view: &GrantView<'a>| {
        filter.scope.is_none_or(|scope| view.scope == scope)
            && filter.role.is_none_or(|role| view.content == ContentView::Role(role))
            && filter.expires_before.is_none_or(|time| view.expires_at.is_some_and(|end| end < time))
            && can_see_grant_if(request, view, |scope| {
                *may_read_grants
                    .entry(scope)
                    .or_insert_with(|| request.has_core_permission(CorePermission::GrantRead, scope))
            })
    };
    scan(page, candidates, |view| view.position, fits)
}

/// Returns a page of the rows that match. The number of rows it checks is limited. If the page is not full by then, it
/// is returned as it is, with a cursor that continues after the last checked row.
pub fn scan<T>(
    page: &PageRequest,
    rows: impl Iterator<Item = T>,
    position: impl Fn(&T) -> Position,
    mut fits: impl FnMut(&T) -> bool,
) -> Rows<T> {
    let mut found: Vec<T> = Vec::with_capacity(page.limit);
    let mut last = None;
    for (scanned, row) in rows.enumerate() {
        if scanned == page.scanned_max {
            let next = last.map(|last| page.next_cursor(last));
            return (found, next);
        }
        last = Some(position(&row));
        if !fits(&row) {
            continue;
        }
        if found.len() == page.limit {
            let next = found.last().map(|row| page.next_cursor(position(row)));
            return (found, next);
        }
        found.push(row);
    }
    (found, None)
}
