//! Lists of users and groups: filtered, sorted and paged. Users are searched in memory, because their names are in no
//! table. A filter for one user name or id is a direct lookup.

use crate::{
    codes,
    error::{ErrorType, bad_request},
    filter::{Field, Filter, ResourceType},
    filter_eval::{matches, sort_key},
    group::{GroupResource, exact_id},
    json_object::JsonObject,
    list_request::ListRequest,
    response::{ScimResponse, ScimResult},
    user::{self, UserResource},
};
use charter_api_types as dto;
use charter_control::is_in_directory;
use charter_events::{CorePermission, GroupId, Profile, Scope, UserId};
use charter_http_core::{
    body::ScimBody, describe, problem::Problem, request_context::AuthenticatedRequest, views::UserNames,
};
use charter_policy::{Policy, UserView};
use serde_json::{Value, json};
use std::{collections::HashMap, sync::Arc};

/// The schema of a list response.
const SCHEMA: &str = "urn:ietf:params:scim:api:messages:2.0:ListResponse";
/// The most group members in one response. A page ends before the group that would exceed it.
const MEMBERS_MAX: usize = 100_000;

/// One resource of a list.
#[derive(Debug, Clone, Copy)]
enum Row {
    User(UserId),
    Group(GroupId),
}

/// Whether a row has no value to sort by, and the value.
type SortKey = (bool, String);

/// Searches for users and groups.
#[describe(operation_id = "scim_search", tag = "scim",
    request_body(content = dto::ScimSearch, content_type = "application/scim+json"),
    responses((status = 200, description = "One page of the users and groups that the caller may read",
               body = dto::ScimList,
        content_type = "application/scim+json")))]
pub async fn search(request: AuthenticatedRequest, message: ScimBody) -> ScimResult {
    let query = ListRequest::from_body(JsonObject::new(message.members)?)?;
    let kinds =
        [(ResourceType::User, CorePermission::UserRead), (ResourceType::Group, CorePermission::GroupRead)];
    let readable: Vec<ResourceType> = kinds
        .iter()
        .filter(|(_, key)| request.has_core_permission(*key, Scope::Global))
        .map(|(kind, _)| *kind)
        .collect();
    if readable.is_empty() {
        request.require(CorePermission::UserRead, Scope::Global)?;
    }
    respond(&request, &readable, &query).await
}

/// Responds with a page of the resources of some types.
///
/// # Errors
/// `invalidFilter`, `invalidValue`, `tooMany`.
pub(crate) async fn respond(
    request: &AuthenticatedRequest,
    kinds: &[ResourceType],
    query: &ListRequest,
) -> ScimResult {
    let mut found: Vec<(SortKey, Row)> = Vec::new();
    let mut unsupported = None;
    let mut supported = false;
    for kind in kinds {
        match matching_rows(request, *kind, query).await {
            Ok(rows) => {
                supported = true;
                found.extend(rows);
            }
            // An attribute that one type does not have may exist on another.
            Err(problem) if kinds.len() > 1 && problem.error_code() == codes::INVALID_FILTER => {
                unsupported = Some(problem)
            }
            Err(problem) => return Err(problem),
        }
    }
    if let Some(problem) = unsupported.filter(|_| !supported) {
        return Err(problem);
    }
    if query.sort_by.is_some() {
        found.sort_by(|(one, _), (other, _)| {
            // Rows without a value come last in either order.
            let order = one.1.cmp(&other.1);
            one.0.cmp(&other.0).then(if query.descending { order.reverse() } else { order })
        });
    }
    let total = found.len();
    let page = found.into_iter().skip(query.start.saturating_sub(1)).take(query.count);
    let rows: Vec<Row> = page.map(|(_, row)| row).collect();
    let resources = to_resources(request, &rows, query).await?;
    let body = json!({
        "schemas": [SCHEMA],
        "totalResults": total,
        "startIndex": query.start,
        "itemsPerPage": resources.len(),
        "Resources": resources,
    });
    Ok(ScimResponse::ok(request.policy.version(), body))
}

async fn to_resources(
    request: &AuthenticatedRequest,
    rows: &[Row],
    query: &ListRequest,
) -> Result<Vec<Value>, Problem> {
    let users = rows.iter().filter_map(|row| match row {
        Row::User(user) => Some(*user),
        Row::Group(_) => None,
    });
    let names = UserNames::of(request, users).await;
    let groups = user::sees_groups(request) && query.attributes.includes("groups");
    let mut members = 0_usize;
    let mut resources = Vec::with_capacity(rows.len());
    for row in rows {
        match row {
            Row::User(id) => {
                let Some(view) = request.policy.user(*id) else { continue };
                let profile = match names.profile(*id) {
                    Some(profile) => profile.clone(),
                    None => user::shown_profile(request, *id).await?,
                };
                let resource = UserResource::new(&request.policy, view, Some(&profile), groups);
                resources.push(resource.to_json(&query.attributes)?);
            }
            Row::Group(id) => {
                let Some(view) = request.policy.group(*id) else { continue };
                if query.attributes.includes("members") {
                    members = members.saturating_add(view.member_count);
                    if members > MEMBERS_MAX && !resources.is_empty() {
                        break;
                    }
                }
                resources.push(GroupResource { view, policy: &request.policy }.to_json(&query.attributes));
            }
        }
    }
    Ok(resources)
}

/// Returns the resources of a type that match the filter, in order of creation, each with its sort key.
async fn matching_rows(
    request: &AuthenticatedRequest,
    kind: ResourceType,
    query: &ListRequest,
) -> Result<Vec<(SortKey, Row)>, Problem> {
    let filter = query.filter.as_deref().map(|text| Filter::parse(kind, text)).transpose()?;
    let sort = match query.sort_by.as_deref() {
        None => None,
        Some(name) => Some(Field::from_path(kind, name).ok_or_else(|| {
            bad_request(ErrorType::Filter, "the list can't be sorted by the attribute in `sortBy`")
        })?),
    };
    match kind {
        ResourceType::User => users(request, filter, sort).await,
        ResourceType::Group => {
            let policy = Arc::clone(&request.policy);
            spawn_blocking(move || groups(&policy, filter.as_ref(), sort)).await
        }
    }
}

fn groups(policy: &Policy, filter: Option<&Filter>, sort: Option<Field>) -> Vec<(SortKey, Row)> {
    let resources = policy
        .groups()
        .filter(|view| crate::user::is_directory_group(policy, view))
        .map(|view| GroupResource { view, policy });
    let matching = resources.filter(|resource| filter.is_none_or(|filter| matches(filter, resource)));
    matching
        .map(|resource| {
            (sort.map(|field| sort_key(&resource, field)).unwrap_or_default(), Row::Group(resource.view.id))
        })
        .collect()
}

async fn users(
    request: &AuthenticatedRequest,
    filter: Option<Filter>,
    sort: Option<Field>,
) -> Result<Vec<(SortKey, Row)>, Problem> {
    let control = &request.app.control;
    let sees_groups = user::sees_groups(request);
    let policy = Arc::clone(&request.policy);
    let candidate = filter.as_ref().and_then(Filter::unique_key).map(|(field, text)| match field {
        Field::UserName => control.accounts().user_by_login_name(&policy, text.trim()),
        // An id that did not come through SCIM, or came before SCIM trimmed values, may be stored with its spaces.
        Field::ExternalId => {
            [text, text.trim()].into_iter().find_map(|id| control.accounts().user_by_external_id(&policy, id))
        }
        _ => exact_id(text.trim()).map(UserId::new),
    });
    if let Some(candidate) = candidate {
        let profiles = match candidate {
            Some(user) => control.accounts().profiles(&[user]).await,
            None => HashMap::new(),
        };
        let view = candidate.and_then(|user| policy.user(user)).filter(|user| is_in_directory(&policy, user));
        let resource = view.map(|view| UserResource::new(&policy, view, profiles.get(&view.id), sees_groups));
        let filter = filter.as_ref();
        let matching = resource.filter(|resource| filter.is_none_or(|filter| matches(filter, resource)));
        return Ok(matching
            .map(|resource| (SortKey::default(), Row::User(resource.view.id)))
            .into_iter()
            .collect());
    }
    let needs_profiles =
        filter.as_ref().is_some_and(Filter::needs_profiles) || sort.is_some_and(Field::is_encrypted);
    let profiles =
        if needs_profiles { control.accounts().all_profiles(&policy).await? } else { HashMap::new() };
    spawn_blocking(move || matching_users(&policy, &profiles, filter.as_ref(), sort, sees_groups)).await
}

fn matching_users(
    policy: &Policy,
    profiles: &HashMap<UserId, Arc<Profile>>,
    filter: Option<&Filter>,
    sort: Option<Field>,
    sees_groups: bool,
) -> Vec<(SortKey, Row)> {
    let row = |view: UserView<'_>| {
        if filter.is_none() && sort.is_none() {
            return Some((SortKey::default(), Row::User(view.id)));
        }
        let profile = profiles.get(&view.id).map(AsRef::as_ref);
        let resource = UserResource::new(policy, view, profile, sees_groups);
        let matching = filter.is_none_or(|filter| matches(filter, &resource));
        let sort_key = || sort.map(|field| sort_key(&resource, field)).unwrap_or_default();
        matching.then(|| (sort_key(), Row::User(view.id)))
    };
    policy.users().filter(|user| is_in_directory(policy, user)).filter_map(row).collect()
}

/// Runs a search on a blocking thread, because scanning all users can take long.
async fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Problem> {
    tokio::task::spawn_blocking(work).await.map_err(|error| {
        tracing::error!(%error, "a filter could not be evaluated");
        Problem::internal()
    })
}
