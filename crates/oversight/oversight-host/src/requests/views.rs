//! Access requests as the API shows them, and what can be asked for.

use charter_api_types as dto;
use charter_events::{Content, CorePermission, ObjectType, Pattern, PermissionKey, Scope, Subject, UserId};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{UserNames, object_ref, permission, role_ref},
};
use charter_policy::{
    AccessRequest, AccessRequestAnswer, AccessRequestState, ObjectView, PermissionView, RoleView, SubjectKind,
};

const ROLES_MAX: usize = 100;

/// Whether the caller may see a request.
pub(crate) fn can_see(request: &AuthenticatedRequest, it: &AccessRequest) -> bool {
    request.policy.can_see_access_request(&request.caller, it, request.now)
}

/// Returns the state of a request as the caller may know it.
pub(crate) fn state(request: &AuthenticatedRequest, it: &AccessRequest) -> AccessRequestState {
    if it.asked.user == request.user { it.state_for_requester(request.now) } else { it.state(request.now) }
}

/// Whether a request waits for an answer that the caller can give.
pub(crate) fn can_answer(request: &AuthenticatedRequest, it: &AccessRequest) -> bool {
    it.state(request.now) == AccessRequestState::Pending
        && request.policy.can_answer(&request.caller, it, request.now)
}

/// Converts requests that the caller may see.
pub(crate) async fn requests(
    request: &AuthenticatedRequest,
    all: &[&AccessRequest],
) -> Vec<dto::AccessRequest> {
    let users = all.iter().flat_map(|it| {
        let owner = visible_object(request, it).and_then(|object| object.owner);
        [Some(it.asked.user), known_answer(request, it).map(|answer| answer.by), owner]
    });
    let names = UserNames::of(request, users.flatten().collect::<Vec<_>>()).await;
    all.iter().map(|it| convert(request, it, &names)).collect()
}

fn convert(request: &AuthenticatedRequest, it: &AccessRequest, names: &UserNames) -> dto::AccessRequest {
    let asked = &it.asked;
    let state = state(request, it);
    let object = visible_object(request, it);
    let role = match asked.content {
        Content::Role(role) => request.policy.role(role),
        Content::Keys(_) => None,
    };
    let lists_permissions = state == AccessRequestState::Pending || matches!(asked.content, Content::Keys(_));
    let items = if lists_permissions { request.policy.content_items(&asked.content) } else { Vec::new() };
    let object_type = asked.reference.split(':').next().and_then(|name| name.parse().ok());
    let given = object_type.iter().flat_map(|object_type| matching(request, &items, object_type));
    let pending_on = object.filter(|_| state == AccessRequestState::Pending).map(|it| Scope::Object(it.id));
    let capped =
        pending_on.map(|scope| request.policy.capped_permissions(asked.user, &items, scope, request.now));
    dto::AccessRequest {
        id: it.id().as_uuid(),
        user: names.user(asked.user),
        reference: request.policy.type_name_for(&request.caller, &asked.reference).to_owned(),
        object: object.as_ref().map(|object| object_ref(request, object)),
        owner: object.and_then(|object| object.owner).map(|owner| names.user(owner)),
        hidden: asked.is_hidden,
        role: role.as_ref().map(|role| role_ref(request, role)),
        permissions: given.map(|known| permission_for_caller(request, &known)).collect(),
        seconds: asked.seconds,
        reason: asked.reason.clone(),
        state: match state {
            AccessRequestState::Pending => dto::AccessRequestState::Pending,
            AccessRequestState::Granted => dto::AccessRequestState::Granted,
            AccessRequestState::Declined => dto::AccessRequestState::Declined,
            AccessRequestState::Withdrawn => dto::AccessRequestState::Withdrawn,
            AccessRequestState::Lapsed(_) => dto::AccessRequestState::Lapsed,
        },
        opened_at: it.opened_at,
        lapses_at: asked.lapses_at,
        lapse_cause: match state {
            AccessRequestState::Lapsed(cause) => Some(cause.as_str().to_owned()),
            _ => None,
        },
        answer: known_answer(request, it).map(|known| answer(request, known, names)),
        can_answer: can_answer(request, it),
        overrules_deny: state == AccessRequestState::Pending
            && object.is_some_and(|object| would_overrule_deny(request, asked.user, &items, &object)),
        capped_permissions: capped.iter().flatten().map(ToString::to_string).collect(),
        above_ceiling: pending_on.is_some() && request.policy.is_request_capped(it, request.now),
        warnings: Vec::new(),
    }
}

/// A grant to a user beats every deny but their own on the same object.
fn would_overrule_deny(
    request: &AuthenticatedRequest,
    user: UserId,
    items: &[Pattern],
    object: &ObjectView<'_>,
) -> bool {
    let scope = Scope::Object(object.id);
    matching(request, items, object.object_type).any(|known| {
        let decision = request.policy.check(user, known.key, scope, request.now);
        let stays = decision.scope == Some(scope) && decision.subject == Some(SubjectKind::User);
        !decision.allowed() && !decision.grants.is_empty() && !stays
    })
}

/// Converts a permission, with its types named as the caller writes them.
fn permission_for_caller(request: &AuthenticatedRequest, known: &PermissionView<'_>) -> dto::Permission {
    let object_types = known.object_types.iter().map(|stored| request.type_name(stored)).collect();
    dto::Permission { object_types, ..permission(known) }
}

fn answer(
    request: &AuthenticatedRequest,
    answer: &AccessRequestAnswer,
    names: &UserNames,
) -> dto::AccessRequestAnswer {
    let grant = answer.grant.and_then(|id| request.policy.grant(id));
    dto::AccessRequestAnswer {
        by: names.user(answer.by),
        at: answer.at,
        reason: answer.reason.clone(),
        grant: answer.grant.map(|id| id.as_uuid()),
        grant_active: grant.as_ref().is_some_and(|grant| grant.is_active(request.now)),
        expires_at: grant.and_then(|grant| grant.expires_at),
    }
}

fn known_answer<'a>(
    request: &AuthenticatedRequest,
    it: &'a AccessRequest,
) -> Option<&'a AccessRequestAnswer> {
    if it.asked.user == request.user { it.answer_for_requester() } else { it.answer.as_ref() }
}

/// Those who may grant on an object may know it, as they do when they share it.
fn visible_object<'a>(request: &'a AuthenticatedRequest, it: &AccessRequest) -> Option<ObjectView<'a>> {
    request.policy.object(it.asked.object?).filter(|object| {
        request.can_see(object)
            || request.has_core_permission(CorePermission::GrantManage, Scope::Object(object.id))
    })
}

fn matching<'a>(
    request: &'a AuthenticatedRequest,
    items: &'a [Pattern],
    object_type: &'a ObjectType,
) -> impl Iterator<Item = PermissionView<'a>> {
    let catalog = request.known_permissions().take_while(|_| !items.is_empty());
    catalog.filter(|known| {
        known.applies_to_type(object_type) && items.iter().any(|item| item.matches(known.key))
    })
}

/// What a caller wants to know before they ask.
pub(crate) struct Wanted<'a> {
    pub(crate) object_type: &'a ObjectType,
    /// The permission to see objects of that type.
    pub(crate) read: &'a PermissionKey,
    /// The object, if the caller can see it.
    pub(crate) object: Option<ObjectView<'a>>,
    /// The permission that each role has to give.
    pub(crate) permission: Option<&'a PermissionKey>,
}

/// Returns what the caller can ask for. The built-in roles are for running Charter itself, so they are offered
/// only to a caller who asks for one of their permissions.
pub(crate) async fn options(
    request: &AuthenticatedRequest,
    wanted: &Wanted<'_>,
) -> dto::AccessRequestOptions {
    let policy = &request.policy;
    let integration = wanted.object.and_then(|object| policy.integration_of_object(object.id));
    let counts_there = |role: &RoleView<'_>| {
        policy.integration_of_role(role.id).is_none_or(|owner| {
            !wanted.object_type.is_folder() || integration.is_some_and(|it| it.service == owner.service)
        })
    };
    let gives = |role: &RoleView<'_>, key| role.permissions.iter().any(|item| item.matches(key));
    let scope = wanted.object.map_or(Scope::Global, |object| Scope::Object(object.id));
    let is_capped = |role: &RoleView<'_>| {
        let needed =
            wanted.permission.map_or_else(|| role.permissions.to_vec(), |key| vec![key.clone().into()]);
        policy.is_wholly_capped(Subject::User(request.user), &needed, scope, request.now)
    };
    let mut roles: Vec<_> = policy
        .roles()
        .filter(|role| {
            policy.is_within(scope, policy.scope_of_role(role.id)) && request.may_name_role(role.id)
        })
        .filter(|role| wanted.permission.map_or(role.seeded.is_none(), |key| gives(role, key)))
        .filter(|role| counts_there(role) && policy.is_requestable(&request.caller, role, wanted.object_type))
        .filter(|role| !is_capped(role))
        .map(|role| {
            let keys = matching(request, role.permissions, wanted.object_type).map(|known| known.key.clone());
            (role, dto::RequestableRole { role: role_ref(request, &role), permissions: keys.collect() })
        })
        .collect();
    roles.sort_by_key(|(role, shown)| {
        (role.seeded.is_some(), !gives(role, wanted.read), shown.permissions.len())
    });
    let owner = wanted.object.and_then(|object| object.owner);
    let names = UserNames::of(request, owner).await;
    let applicable =
        request.known_permissions().filter(|it| it.applies_to_type(wanted.object_type) && !it.deprecated);
    dto::AccessRequestOptions {
        enabled: request.app.control.limits().access_requests_a_day > 0,
        needs_reason: request.app.control.limits().access_requests_need_reason,
        object: wanted.object.map(|object| object_ref(request, &object)),
        owner: owner.map(|owner| names.user(owner)),
        more: roles.len() > ROLES_MAX,
        roles: roles.into_iter().take(ROLES_MAX).map(|(_, shown)| shown).collect(),
        permissions: applicable.map(|known| permission_for_caller(request, &known)).collect(),
        read_permission: wanted.read.clone(),
    }
}
