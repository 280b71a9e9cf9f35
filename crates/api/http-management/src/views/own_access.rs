//! What the caller has: the grants to them and to their groups, each with what it comes to.

use crate::views::{can_see_grant, denies, group_ref, permission, role_ref, scope_ref};
use charter_api_types as dto;
use charter_events::{ObjectId, Pattern, PermissionKey, Scope, Subject, Timestamp};
use charter_http_core::{
    budget::run_part,
    request_context::{AuthenticatedRequest, PageRequest},
};
use charter_policy::{ContentView, GrantView, Page, Position};
use std::collections::{BTreeSet, HashMap};

/// The most grants that are read, and the most objects that are counted.
const READ_MAX: usize = 100_000;

/// Returns one page. Its cursor is the number of rows before it.
pub(crate) async fn own_access(request: &AuthenticatedRequest, page: &PageRequest) -> dto::OwnAccess {
    let counted = run_part(request, |request| async move { VisibleObjects::of(&request) }).await;
    let visible = counted.unwrap_or_default();
    let policy = &request.policy;
    let subjects: Vec<Subject> = policy.subjects_of(request.user).collect();
    let all = subjects.iter().flat_map(|subject| policy.grants_of(*subject)).take(READ_MAX);
    // Any owner can give the caller a hundred grants on each of their folders, so each scope is checked only once.
    let mut seen_scopes = HashMap::new();
    let mut sees = |scope: Scope| {
        let object = scope.object().and_then(|id| policy.object(id));
        *seen_scopes.entry(scope).or_insert_with(|| object.is_none_or(|object| request.can_see(&object)))
    };
    let unended = all.filter(|grant| !grant.has_ended(request.now));
    let mut grants: Vec<_> = unended.filter(|it| sees(it.scope) || may_know_on_hidden(request, it)).collect();
    grants.sort_by_cached_key(|grant| Order::of(request, grant, sees(grant.scope)));
    let first: usize = page.start.key.parse().unwrap_or_default();
    let (rows, next) =
        page.take_page_by_key(grants.iter().enumerate().skip(first), |(at, _)| (at + 1).to_string());
    let items: Vec<_> = rows.into_iter().map(|(_, grant)| own_grant(request, grant, &visible)).collect();
    let keys: BTreeSet<&PermissionKey> = items.iter().flat_map(|item| &item.permissions).collect();
    let groups = policy.joined_groups_of(request.user).filter_map(|group| policy.group(group));
    dto::OwnAccess {
        complete: subjects.iter().map(|subject| policy.grant_count_of(*subject)).sum::<usize>() <= READ_MAX,
        total: grants.len() as u64,
        permissions: keys
            .iter()
            .filter_map(|key| policy.permission(key.as_str()))
            .map(|it| permission(&it))
            .collect(),
        items,
        next,
        objects: visible.count as u64,
        objects_exact: visible.is_exact,
        groups: groups.map(|group| group_ref(request, &group)).collect(),
    }
}

/// A grant on a hidden object is listed only if it gives the caller something now. Otherwise it would show that the
/// object exists.
fn may_know_on_hidden(request: &AuthenticatedRequest, grant: &GrantView<'_>) -> bool {
    let policy = &request.policy;
    let is_allowed =
        |key: &PermissionKey| policy.check(request.user, key, grant.scope, request.now).allowed();
    let applies_only_inside = || grant.is_active(request.now) && !grant.reach.reaches(0, true);
    !denies(grant.effect)
        && (can_see_grant(request, grant) || applies_only_inside() || keys_of(request, grant).any(is_allowed))
}

fn keys_of<'a>(
    request: &'a AuthenticatedRequest,
    grant: &GrantView<'_>,
) -> impl Iterator<Item = &'a PermissionKey> {
    let items: Vec<Pattern> = request.policy.grant_content(grant.id);
    let scope = grant.scope;
    request.known_permissions().map(|known| known.key).filter(move |key| {
        items.iter().any(|item| item.matches(key)) && request.policy.permission_applies(key, scope)
    })
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Order<'a> {
    is_permanent: bool,
    end: Option<Timestamp>,
    is_on_leaf: bool,
    depth: usize,
    name: &'a str,
    position: Position,
}

impl<'a> Order<'a> {
    /// The place of a hidden object's row does not depend on its name or depth.
    fn of(request: &'a AuthenticatedRequest, grant: &GrantView<'_>, sees_scope: bool) -> Self {
        let policy = &request.policy;
        let object = grant.scope.object().and_then(|id| policy.object(id)).filter(|_| sees_scope);
        Self {
            is_permanent: grant.expires_at.is_none(),
            end: grant.expires_at,
            is_on_leaf: grant.scope != Scope::Global && object.is_none_or(|object| !object.is_container()),
            depth: object.map_or(0, |object| policy.depth(object.id) + 1),
            name: object.map_or("", |object| object.name.as_str()),
            position: grant.position,
        }
    }
}

fn own_grant(
    request: &AuthenticatedRequest,
    grant: &GrantView<'_>,
    visible: &VisibleObjects,
) -> dto::OwnGrant {
    let policy = &request.policy;
    let permissions: Vec<PermissionKey> = keys_of(request, grant).cloned().collect();
    let is_denied = |key: &&PermissionKey| {
        let decision = policy.check(request.user, key, grant.scope, request.now);
        !denies(grant.effect) && !decision.allowed() && !decision.grants.is_empty()
    };
    let group = match grant.subject {
        Subject::Group(group) => policy.group(group),
        Subject::User(_) => None,
    };
    let names_group = !denies(grant.effect) || can_see_grant(request, grant);
    let folder =
        grant.scope.object().filter(|id| policy.object(*id).is_some_and(|object| object.is_container()));
    dto::OwnGrant {
        id: grant.id.as_uuid(),
        effect: grant.effect,
        scope: scope_ref(request, grant.scope),
        affects: grant.reach.affects,
        role: match grant.content {
            ContentView::Role(role) => policy.role(role).as_ref().map(|role| role_ref(request, role)),
            ContentView::Keys(_) => None,
        },
        denied: permissions.iter().filter(is_denied).cloned().collect(),
        permissions,
        through_group: group.is_some(),
        group: group.filter(|_| names_group).as_ref().map(|group| group_ref(request, group)),
        owner_grant: grant.is_owner_grant,
        escalation_grant: grant.expires_at.is_some() && policy.is_escalation_grant(grant.id),
        access_request: policy.access_request_of_grant(grant.id).map(|id| id.as_uuid()),
        not_before: grant.not_before.filter(|begin| *begin > request.now),
        expires_at: grant.expires_at,
        objects: folder
            .filter(|_| visible.is_exact)
            .map(|id| visible.below.get(&id).copied().unwrap_or_default()),
    }
}

/// The objects that the caller can see. The default says that they were not counted.
#[derive(Default)]
struct VisibleObjects {
    count: usize,
    is_exact: bool,
    /// How many lie in each folder, at any depth.
    below: HashMap<ObjectId, u64>,
}

impl VisibleObjects {
    fn of(request: &AuthenticatedRequest) -> Self {
        let policy = &request.policy;
        let mut visible = Self { count: 0, is_exact: true, below: HashMap::new() };
        for known in policy.object_types() {
            let page = Page { limit: READ_MAX + 1 - visible.count, ..Page::ALL };
            let object_type = known.definition.name.as_str();
            let found =
                policy.allowed_objects(request.user, &known.definition.read, object_type, request.now, page);
            visible.count += found.objects.len();
            if visible.count > READ_MAX {
                return Self { count: READ_MAX, is_exact: false, below: HashMap::new() };
            }
            for folder in found.objects.into_iter().flat_map(|object| policy.ancestors(object)) {
                *visible.below.entry(folder).or_default() += 1;
            }
        }
        visible
    }
}
