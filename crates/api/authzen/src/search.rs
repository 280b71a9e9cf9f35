//! The three searches, which correspond to `/who-can`, `/allowed-objects` and `/effective`. A search for a subject or
//! resource that does not exist has no results. A caller without the permission to search gets an error, because they
//! would take an empty list as the result.

use crate::{
    dto::{
        ActionSearch, FoundAction, FoundEntity, RequestedPage, ResourceSearch, ResponsePage, SearchContext,
        SearchResults, SubjectSearch,
    },
    names,
};
use axum::http::StatusCode;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    problem::Problem,
    request_context::{AuthenticatedRequest, PAGE_ROWS_MAX, PageRequest, RequiredPermission},
    views::{self, UserNames},
};
use charter_policy::{EffectiveState, ListedObject};
use std::collections::BTreeSet;

/// The requested page, which has at least one row, and whether the client wants no rows.
struct SearchPage {
    page: PageRequest,
    wants_no_rows: bool,
}

/// Returns the requested page of the list that `parts` identifies. A limit above the maximum is reduced to it.
fn search_page(
    request: &AuthenticatedRequest,
    page: Option<&RequestedPage>,
    parts: &[&str],
) -> Result<SearchPage, Problem> {
    let rows = page.and_then(|page| page.limit);
    let limit = rows.map(|rows| u16::try_from(rows.clamp(1, PAGE_ROWS_MAX as u64)).unwrap_or(u16::MAX));
    // Clients that can't omit the member send an empty token for the first page.
    let token = page.and_then(|page| page.token.as_deref()).filter(|token| !token.is_empty());
    let page =
        request.page_from_body(parts, limit, token).map_err(|problem| problem.with_field("page.token"))?;
    Ok(SearchPage { page, wants_no_rows: rows == Some(0) })
}

impl SearchPage {
    /// Returns the results of this page. If the client wants no rows but there are some, it gets the token of this
    /// page.
    fn results<T>(&self, results: Vec<T>, next: Option<String>) -> SearchResults<T> {
        if self.wants_no_rows && !results.is_empty() {
            return SearchResults {
                page: ResponsePage { next_token: self.page.current_cursor() },
                results: Vec::new(),
                context: None,
            };
        }
        SearchResults { page: ResponsePage { next_token: next.unwrap_or_default() }, results, context: None }
    }
}

/// Returns an empty last page.
fn no_results<T>() -> SearchResults<T> {
    SearchResults { page: ResponsePage::default(), results: Vec::new(), context: None }
}

/// Returns whether a problem means that nothing matches. Other problems are returned to the client.
fn means_no_results(problem: &Problem) -> bool {
    [StatusCode::NOT_FOUND, StatusCode::UNPROCESSABLE_ENTITY].contains(&problem.status())
}

/// Replaces a problem that means "nothing matches" by an empty page.
fn or_no_results<T>(found: Result<SearchResults<T>, Problem>) -> Result<SearchResults<T>, Problem> {
    match found {
        Err(problem) if means_no_results(&problem) => Ok(no_results()),
        found => found,
    }
}

/// Returns the users who may perform an action on a resource.
///
/// # Errors
/// 400 for a token of another search. 403 if the caller may know the resource, but may not read the access of others
/// there.
pub(crate) async fn search_subjects(
    request: &AuthenticatedRequest,
    search: &SubjectSearch,
) -> Result<SearchResults<FoundEntity>, Problem> {
    let SubjectSearch { subject, action, resource, page, .. } = search;
    let search_page =
        search_page(request, page.as_ref(), &[&subject.kind, &action.name, &resource.kind, &resource.id])?;
    let found = match who_can(request, search, &search_page.page) {
        Err(problem) if means_no_results(&problem) => return Ok(no_results()),
        found => found?,
    };
    let names = UserNames::of(request, found.users.iter().map(|user| user.user)).await;
    let entity = |id: String| FoundEntity { kind: subject.kind.clone(), id };
    let results = found.users.iter().map(|user| entity(names::subject_id(&names, user.user))).collect();
    Ok(search_page.results(results, found.next.map(|last| search_page.page.next_cursor(last))))
}

fn who_can(
    request: &AuthenticatedRequest,
    search: &SubjectSearch,
    page: &PageRequest,
) -> Result<charter_policy::WhoCan, Problem> {
    let SubjectSearch { subject, action, resource, .. } = search;
    let object = request.object(&resource.kind, &resource.id, &RequiredPermission::None)?;
    let scope = Scope::Object(object.id);
    request.require(CorePermission::DecisionRead, scope)?;
    let key = names::permission(request, &resource.kind, &action.name);
    let key =
        key.filter(|_| names::is_user(&request.app.config, &subject.kind)).ok_or_else(Problem::not_found)?;
    views::require_for_objects(request, &key, "action")?;
    if let Some(stale) = request.staleness().of_all_users(&request.policy, scope) {
        return Err(stale.into());
    }
    let mut found = request.policy.who_can(&key, scope, request.now, page.page());
    if !request.caller.token_allows(&key) {
        // The permissions of the caller's token don't allow the key. An evaluation would deny the caller, so they are
        // no result.
        found.users.retain(|user| user.user != request.user);
    }
    Ok(found)
}

/// Returns the resources of a type on which a user may perform an action.
///
/// # Errors
/// 400 for a token of another search. 403 if the caller may not read the access of other users.
pub(crate) fn search_resources(
    request: &AuthenticatedRequest,
    search: &ResourceSearch,
) -> Result<SearchResults<FoundEntity>, Problem> {
    let ResourceSearch { subject, action, resource, page, .. } = search;
    let search_page =
        search_page(request, page.as_ref(), &[&subject.kind, &subject.id, &action.name, &resource.kind])?;
    or_no_results(allowed_resources(request, search, &search_page))
}

fn allowed_resources(
    request: &AuthenticatedRequest,
    search: &ResourceSearch,
    search_page: &SearchPage,
) -> Result<SearchResults<FoundEntity>, Problem> {
    let ResourceSearch { subject, action, resource, .. } = search;
    let question_subject = views::question_subject(request, Some(&subject.id), request.widest_scope())?;
    let key = names::permission(request, &resource.kind, &action.name);
    let key =
        key.filter(|_| names::is_user(&request.app.config, &subject.kind)).ok_or_else(Problem::not_found)?;
    views::require_for_objects(request, &key, "action")?;
    let object_type = &request.object_type(&resource.kind).ok_or_else(Problem::not_found)?.definition.name;
    request.require_current_list(question_subject.user, object_type.as_str(), request.widest_scope())?;
    let found =
        views::allowed_objects(request, &question_subject, &key, object_type.as_str(), &search_page.page);
    let entity = |row: &ListedObject<'_>| FoundEntity {
        kind: resource.kind.clone(),
        id: row.key_or_id().into_owned(),
    };
    let context = (!found.complete).then_some(SearchContext { complete: false });
    Ok(SearchResults {
        context,
        ..search_page.results(found.objects.iter().map(entity).collect(), found.next)
    })
}

/// Returns the actions that a user may perform on a resource.
///
/// # Errors
/// 400 for a token of another search. 403 if the caller may know the resource, but may not read the access of others
/// there.
pub(crate) fn search_actions(
    request: &AuthenticatedRequest,
    search: &ActionSearch,
) -> Result<SearchResults<FoundAction>, Problem> {
    let ActionSearch { subject, resource, page, .. } = search;
    let search_page =
        search_page(request, page.as_ref(), &[&subject.kind, &subject.id, &resource.kind, &resource.id])?;
    or_no_results(allowed_actions(request, search, &search_page))
}

fn allowed_actions(
    request: &AuthenticatedRequest,
    search: &ActionSearch,
    search_page: &SearchPage,
) -> Result<SearchResults<FoundAction>, Problem> {
    let ActionSearch { subject, resource, .. } = search;
    let found = request.resolve_object_of(&resource.kind, &resource.id);
    let scope = Scope::Object(found.ok_or_else(Problem::not_found)?);
    let object_type = request.object_type(&resource.kind).ok_or_else(Problem::not_found)?;
    let (about, entries) = views::effective(request, Some(&subject.id), scope)?;
    if !names::is_user(&request.app.config, &subject.kind) {
        return Ok(no_results());
    }
    request.require_current(about.user, scope)?;
    request.record_effective(about.user, scope, &entries);
    let allowed = entries.iter().filter(|entry| entry.state == EffectiveState::Allowed);
    let of_type = allowed.filter(|entry| {
        request
            .policy
            .permission(entry.key.as_str())
            .is_some_and(|key| names::is_action_of(&object_type, &key))
    });
    let names: BTreeSet<String> =
        of_type.flat_map(|entry| names::action_names(object_type.definition, &entry.key)).collect();
    let begin = search_page.page.start.key.as_str();
    let mut rest = names.into_iter().filter(|name| name.as_str() > begin);
    let results: Vec<FoundAction> =
        rest.by_ref().take(search_page.page.limit).map(|name| FoundAction { name }).collect();
    let next = rest.next().and(results.last()).map(|last| search_page.page.next_cursor_by_key(&last.name));
    Ok(search_page.results(results, next))
}
