//! Escalations as the API shows them.

use charter_api_types as dto;
use charter_events::{CorePermission, Pattern, Scope};
use charter_http::views::access::eligibilities::{object_of, rules, scope_path};
use charter_http_core::{request_context::AuthenticatedRequest, views::UserNames};
use charter_policy::{DirectUse, Escalation, EscalationNote};

pub(crate) async fn escalations(request: &AuthenticatedRequest, all: &[&Escalation]) -> Vec<dto::Escalation> {
    let mut users = Vec::new();
    for escalation in all {
        users.extend(
            escalation
                .approvals
                .iter()
                .chain(&escalation.denials)
                .chain(&escalation.early_end)
                .chain(&escalation.review)
                .filter_map(|note| note.by)
                .chain([escalation.request.user]),
        );
    }
    let names = UserNames::of(request, users).await;
    let note = |note: &EscalationNote| dto::EscalationNote {
        by: note.by.map(|user| names.user(user)),
        at: note.at,
        reason: note.reason.clone(),
    };
    // Those who decide about a request have to know what it is about. Afterwards, it shows no later names or changes.
    let is_current =
        |escalation: &Escalation| escalation.state(request.now).is_open() || escalation.needs_review();
    let may_read_roles = request.has_core_permission(CorePermission::RoleRead, Scope::Global);
    let role = |escalation: &Escalation| {
        request.policy.role(escalation.request.role).filter(|_| may_read_roles || is_current(escalation))
    };
    let scope_name = |escalation: &Escalation| {
        let object = object_of(&request.policy, escalation.request.scope)?;
        (is_current(escalation) || request.can_see(&object)).then(|| object.name.to_string())
    };
    all.iter()
        .map(|escalation| dto::Escalation {
            id: escalation.id.as_uuid(),
            user: names.user(escalation.request.user),
            role: escalation.role_name.clone(),
            scope: escalation.scope_name.clone(),
            role_display_name: role(escalation).map(|role| role.name.to_string()),
            scope_display_name: scope_name(escalation),
            scope_path: scope_name(escalation)
                .map_or_else(Vec::new, |_| scope_path(request, escalation.request.scope)),
            role_permissions: role(escalation)
                .map_or_else(Vec::new, |role| role.permissions.iter().map(ToString::to_string).collect()),
            capped_permissions: capped_permissions(request, escalation),
            state: escalation.state(request.now).as_str().to_owned(),
            ends_at: escalation.ends_at,
            seconds: escalation.request.seconds,
            requested_seconds: escalation.request.requested_seconds,
            reason: escalation.request.reason.clone(),
            ticket: escalation.request.ticket.clone(),
            requested_at: escalation.requested_at,
            activated_at: escalation.began_at(),
            grant: escalation.grant().map(|id| id.as_uuid()),
            extends: escalation.request.extends.map(|id| id.as_uuid()),
            rules: rules(&request.policy, &escalation.request.rules),
            approvals: escalation.approvals.iter().map(note).collect(),
            denials: escalation.denials.iter().map(note).collect(),
            early_end: escalation.early_end.as_ref().map(note),
            approver: request.policy.is_approver(&escalation.request, request.user),
            needs_review: escalation.needs_review(),
            review: escalation.review.as_ref().map(note),
            requested_access: None,
            warnings: Vec::new(),
            denies: None,
            direct: escalation.direct.as_ref().map(direct),
            end_confirmed: escalation.end_confirmed(),
        })
        .collect()
}

fn direct(direct: &DirectUse) -> dto::DirectEscalation {
    dto::DirectEscalation {
        record: direct.record,
        cluster_user: direct.cluster_user.clone(),
        expires_at: direct.expires_at,
        ended_at: direct.ended_at,
    }
}

/// No ceiling reaches a direct escalation, or an escalation that makes its user an administrator.
fn capped_permissions(request: &AuthenticatedRequest, escalation: &Escalation) -> Vec<String> {
    let asked = &escalation.request;
    let can_be_capped = escalation.state(request.now).is_open() && escalation.direct.is_none();
    let Some(role) = request.policy.role(asked.role).filter(|_| can_be_capped) else { return Vec::new() };
    if asked.scope == Scope::Global && role.permissions.contains(&Pattern::all()) {
        return Vec::new();
    }
    let capped = request.policy.capped_permissions(asked.user, role.permissions, asked.scope, request.now);
    capped.iter().map(ToString::to_string).collect()
}
