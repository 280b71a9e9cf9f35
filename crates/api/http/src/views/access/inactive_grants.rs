//! The grants that would apply to a check at another time. The policy forgets a grant soon after it expires, so those
//! come from the audit history.

use crate::views::{UserNames, as_user, scope_ref, subject_ref};
use charter_api_types as dto;
use charter_events::{
    CorePermission, Effect, GrantId, GroupId, ObjectId, PermissionKey, Reach, RoleId, Scope, Subject,
    Timestamp, UserId,
};
use charter_http_core::{request_context::AuthenticatedRequest, views::role_ref};
use charter_policy::ContentView;
use charter_store::{Filter, Query};
use charter_tables::{AUDIT_HISTORY, Row, Value};
use serde_json::Value as Json;
use std::cmp::Reverse;

/// How long an expired grant is mentioned.
const EXPIRED_MICROS: i64 = 30 * 86_400 * 1_000_000;
/// The most expired grants of a user that are looked at, and the most of their groups.
const EXPIRED_MAX: usize = 500;

struct Inactive {
    id: GrantId,
    subject: Subject,
    role: Option<RoleId>,
    scope: Scope,
    effect: Effect,
    expired: bool,
    at: Timestamp,
}

/// Returns the details of an explanation with the inactive grants that the caller may know, and nothing else.
pub(crate) async fn inactive_grants(
    request: &AuthenticatedRequest,
    user: UserId,
    key: &PermissionKey,
    scope: Scope,
) -> dto::ExplanationDetails {
    let mut found = in_policy(request, user, key, scope);
    let groups: Vec<_> = request.policy.groups_of(user).map(GroupId::as_uuid).collect();
    let of_groups = (!groups.is_empty()).then_some(Filter::OneOf("group_id", groups));
    let mut incomplete = false;
    for subjects in of_groups.into_iter().chain([Filter::Is("user_id", Value::Uuid(user.as_uuid()))]) {
        let rows = expired_rows(request, subjects).await;
        incomplete |= rows.as_ref().is_none_or(|rows| rows.len() == EXPIRED_MAX);
        found.extend(rows.iter().flatten().filter_map(|row| from_row(request, row, key, scope)));
    }
    let may_read = |it: &Inactive| {
        it.subject == Subject::User(request.user)
            || request.has_core_permission(CorePermission::GrantRead, it.scope)
    };
    found.retain(|it| request.reaches(it.scope) && (user == request.user || may_read(it)));
    found.sort_by_key(|it| Reverse(it.at));
    let names = UserNames::of(request, found.iter().filter_map(|it| as_user(it.subject))).await;
    let to_response = |it: &Inactive| {
        let role = it.role.filter(|_| may_read(it)).and_then(|id| request.policy.role(id));
        dto::InactiveGrant {
            id: it.id,
            subject: may_read(it).then(|| subject_ref(request, it.subject, &names)),
            role: role.map(|role| role_ref(request, &role)),
            scope: scope_ref(request, it.scope),
            effect: it.effect,
            expired: it.expired,
            at: it.at,
        }
    };
    dto::ExplanationDetails {
        inactive_grants: found.iter().map(to_response).collect(),
        incomplete,
        ..Default::default()
    }
}

fn in_policy(
    request: &AuthenticatedRequest,
    user: UserId,
    key: &PermissionKey,
    scope: Scope,
) -> Vec<Inactive> {
    let grants = request.policy.grants_reaching(Subject::User(user), Some(key), scope);
    grants
        .iter()
        .filter(|grant| !grant.is_active(request.now))
        .filter_map(|grant| {
            let expired = grant.has_ended(request.now);
            Some(Inactive {
                id: grant.id,
                subject: grant.subject,
                role: if let ContentView::Role(role) = grant.content { Some(role) } else { None },
                scope: grant.scope,
                effect: grant.effect,
                expired,
                at: if expired { grant.expires_at? } else { grant.not_before? },
            })
        })
        .collect()
}

/// Returns the newest rows first. `None` if the history can't be read: the decision is explained all the same.
async fn expired_rows(request: &AuthenticatedRequest, subjects: Filter) -> Option<Vec<Row>> {
    if request.app.control.projector().lacks_tables(&AUDIT_HISTORY) {
        return None;
    }
    let version = request.policy.version();
    let filters = vec![
        subjects,
        Filter::Is("event_type", Value::text("grant.expired")),
        Filter::AtLeast("recorded_at", Value::Int(request.now.as_micros().saturating_sub(EXPIRED_MICROS))),
        Filter::Below("event_offset", Value::Int(i64::try_from(version.get()).ok()?.saturating_add(1))),
    ];
    let query =
        Query { spec: &AUDIT_HISTORY, table: 0, filters, descending: true, after: None, limit: EXPIRED_MAX };
    let listed = request.app.control.projector().list_rows(&query, version).await;
    listed
        .inspect_err(|error| tracing::debug!(%error, "expired grants can't be read"))
        .ok()
        .map(|page| page.rows)
}

/// Returns the grant of a row, if it would apply to the check. Its role counts with the permissions that it has now.
fn from_row(
    request: &AuthenticatedRequest,
    row: &Row,
    key: &PermissionKey,
    scope: Scope,
) -> Option<Inactive> {
    let (_, table) = AUDIT_HISTORY.table("audit_entries")?;
    let cell = |column: &str| row.get(table.column(column)?);
    let id = |column: &str| if let Value::Uuid(id) = cell(column)? { Some(*id) } else { None };
    let Value::Text(terms) = cell("old_value")? else { return None };
    let terms: Json = serde_json::from_str(terms).ok()?;
    let term = |name: &str| terms.get(name).cloned().unwrap_or_default();
    let role = id("role_id").map(RoleId::new);
    let has_key = match role {
        Some(role) => request.policy.role(role)?.permissions.iter().any(|item| item.matches(key)),
        None => terms.get("permissions")?.as_array()?.iter().any(|item| item.as_str() == Some(key.as_str())),
    };
    let granted_on = id("object_id").map_or(Scope::Global, |id| Scope::Object(ObjectId::new(id)));
    // The history leaves out a reach that is the default.
    let reach = Reach {
        affects: serde_json::from_value(term("affects")).unwrap_or_default(),
        child_types: serde_json::from_value(term("child_types")).unwrap_or_default(),
    };
    if !has_key || !request.policy.would_reach(granted_on, reach, scope) {
        return None;
    }
    let user = id("user_id").map(|id| Subject::User(UserId::new(id)));
    Some(Inactive {
        id: GrantId::new(id("grant_id")?),
        subject: user.or_else(|| Some(Subject::Group(GroupId::new(id("group_id")?))))?,
        role,
        scope: granted_on,
        effect: serde_json::from_value(term("effect")).ok()?,
        expired: true,
        at: terms.get("expires_at")?.as_str()?.parse().ok()?,
    })
}
