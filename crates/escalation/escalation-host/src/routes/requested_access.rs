//! What a pending request would give, for its approvers. They may have no other permission, so objects are counted and
//! never named.

use charter_api_types as dto;
use charter_events::{
    Actor, Affects, ChildTypes, Content, Effect, EscalationRequest, EventMeta, GrantId, GrantIssued,
    ObjectId, ObjectType, ObjectTypeDefinition, Scope, Subject, Timestamp, names::ANY_TYPE,
};
use charter_http_core::{
    budget::{Unfinished, run_part},
    problem::Problem,
    request_context::AuthenticatedRequest,
};
use charter_policy::{Escalation, EscalationState, PermissionView, Policy};
use uuid::Uuid;

/// The most objects that are evaluated for one request.
const OBJECTS_MAX: usize = 20_000;

/// Returns what a request would give, if it is pending and the caller decides about it.
pub(crate) async fn of(
    request: &AuthenticatedRequest,
    escalation: &Escalation,
) -> Result<Option<dto::RequestedAccess>, Problem> {
    let decides = request.as_of.is_none()
        && escalation.state(request.now) == EscalationState::Pending
        && escalation.request.user != request.user
        && request.policy.is_approver(&escalation.request, request.user)
        && request.require_unlimited_token().is_ok();
    if !decides {
        return Ok(None);
    }
    let count_on = |objects_max: usize| {
        move |request: AuthenticatedRequest| {
            let wanted = escalation.request.clone();
            async move { evaluate(&request.policy, &wanted, request.now, objects_max) }
        }
    };
    let evaluated = match run_part(request, count_on(OBJECTS_MAX)).await {
        // The approver must still be able to open the request. The result says that it is incomplete.
        Err(Unfinished::TooCostly) => run_part(request, count_on(1)).await?,
        evaluated => evaluated?,
    };
    evaluated.map(Some).map_err(|error| {
        tracing::error!(%error, "what a request would give can't be evaluated");
        Problem::internal()
    })
}

/// Returns the policy with the grant that an approval would issue.
pub(super) fn with_grant(
    policy: &Policy,
    wanted: &EscalationRequest,
    now: Timestamp,
) -> Result<Policy, String> {
    let grant = GrantIssued {
        grant: GrantId::new(Uuid::max()),
        subject: Subject::User(wanted.user),
        content: Content::Role(wanted.role),
        scope: wanted.scope,
        effect: Effect::Allow,
        not_before: None,
        expires_at: None,
        affects: Affects::All,
        child_types: ChildTypes::All,
    };
    let offset = policy.version().plus(1).ok_or("the log is full")?;
    let meta = EventMeta { offset, recorded_at: now, actor: Actor::System };
    let mut after = policy.clone();
    after.apply(&meta, &grant.into()).map_err(|error| error.to_string())?;
    Ok(after)
}

fn evaluate(
    before: &Policy,
    wanted: &EscalationRequest,
    now: Timestamp,
    objects_max: usize,
) -> Result<dto::RequestedAccess, String> {
    let after = with_grant(before, wanted, now)?;
    let role = before.role(wanted.role).ok_or("the role of a pending request is missing")?;
    let one_more = objects_max.saturating_add(1);
    let mut objects: Vec<ObjectId> = match wanted.scope {
        Scope::Global => before.objects().map(|object| object.id).take(one_more).collect(),
        Scope::Object(id) => [id].into_iter().chain(before.subtree(id)).take(one_more).collect(),
    };
    let complete = objects.len() <= objects_max;
    objects.truncate(objects_max);
    let in_role = |it: &PermissionView<'_>| {
        role.permissions.iter().any(|item| item.matches(it.key))
            && before.permission_applies(it.key, wanted.scope)
    };
    let count = |permission: PermissionView<'_>| {
        let allows = |policy: &Policy, scope| policy.check(wanted.user, permission.key, scope, now).allowed();
        let fits = |id: &&ObjectId| {
            before.type_of_object(**id).is_some_and(|of| is_used_on(before, &permission, of))
        };
        let allowed: Vec<Scope> = objects
            .iter()
            .filter(fits)
            .map(|id| Scope::Object(*id))
            .filter(|it| allows(&after, *it))
            .collect();
        dto::RequestedPermission {
            key: permission.key.to_string(),
            description: permission.description.to_string(),
            objects: allowed.len(),
            new_objects: allowed.iter().filter(|scope| !allows(before, **scope)).count(),
            new_on_scope: allows(&after, wanted.scope) && !allows(before, wanted.scope),
        }
    };
    let is_overruled = |permission: PermissionView<'_>| {
        [wanted.scope].into_iter().chain(objects.iter().copied().map(Scope::Object)).any(|scope| {
            let today = before.check(wanted.user, permission.key, scope, now);
            !today.allowed()
                && !today.grants.is_empty()
                && after.check(wanted.user, permission.key, scope, now).allowed()
        })
    };
    Ok(dto::RequestedAccess {
        overrules_deny: before.permissions().filter(in_role).any(is_overruled),
        complete,
        permissions: before.permissions().filter(in_role).map(count).collect(),
    })
}

/// Returns whether a permission is used on objects of a type, and not only inherited through them. Objects are created
/// in folders.
fn is_used_on(policy: &Policy, permission: &PermissionView<'_>, object_type: &ObjectType) -> bool {
    let mut definitions = policy.object_types().map(|it| it.definition);
    // A catalog may use one key for creating and managing.
    let only_creates =
        |it: &ObjectTypeDefinition| it.create == *permission.key && it.manage != *permission.key;
    if definitions.any(only_creates) {
        return policy.is_container_type(object_type.as_str());
    }
    permission.lists_type(object_type)
        || permission.object_types.iter().any(|listed| listed.as_str() == ANY_TYPE)
}
