//! Eligibilities and escalations as the API shows them.

use charter_api_types as dto;
use charter_events::{Eligibility, EscalationRules, Scope};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{UserNames, as_user, object_path, subject_ref},
};
use charter_policy::{Escalation, EscalationNote, ObjectView, Policy};

pub(crate) fn rules(policy: &Policy, rules: &EscalationRules) -> dto::EscalationRules {
    dto::EscalationRules {
        approvers: rules
            .approvers
            .map(|id| policy.group(id).map_or_else(|| id.to_string(), |group| group.slug.to_string())),
        reason_pattern: rules.reason_pattern.clone(),
        max_seconds: Some(rules.max_seconds),
        ticket_required: rules.ticket_required,
        approvals: Some(rules.approvals),
        denials: Some(rules.denials),
        pending_seconds: Some(rules.pending_seconds),
        activation_seconds: rules.activation_seconds,
        cooldown_seconds: rules.cooldown_seconds,
        extensions: rules.extensions,
        break_glass: rules.break_glass,
    }
}

pub(crate) async fn eligibilities(
    request: &AuthenticatedRequest,
    all: &[Eligibility],
) -> Vec<dto::Eligibility> {
    let policy = &request.policy;
    let ended_for = |it: &Eligibility| {
        let giver = policy.eligibility_giver(it.id)?;
        let is_covered = policy.subjects_of(giver).any(|subject| subject == it.subject);
        (is_covered && policy.has_ended_for_giver(it, giver, request.now)).then_some(giver)
    };
    let users: Vec<_> =
        all.iter().flat_map(|it| as_user(it.subject).into_iter().chain(ended_for(it))).collect();
    let names = UserNames::of(request, users).await;
    all.iter()
        .map(|it| {
            let max_seconds = Some(it.rules.max_seconds.min(request.app.control.limits().escalation_seconds));
            dto::Eligibility {
                id: it.id.as_uuid(),
                subject: subject_ref(request, it.subject, &names),
                role: policy.role_name(it.role),
                scope: policy.scope_name(it.scope),
                role_display_name: policy.role(it.role).map(|role| role.name.to_string()),
                scope_display_name: object_of(policy, it.scope).map(|object| object.name.to_string()),
                scope_path: scope_path(request, it.scope),
                rules: dto::EscalationRules { max_seconds, ..rules(policy, &it.rules) },
                ended_for: ended_for(it).map(|user| names.user(user)),
            }
        })
        .collect()
}

pub(crate) async fn escalations(request: &AuthenticatedRequest, all: &[&Escalation]) -> Vec<dto::Escalation> {
    let mut users = Vec::new();
    for it in all {
        users.extend(
            it.approvals
                .iter()
                .chain(&it.denials)
                .chain(&it.early_end)
                .chain(&it.review)
                .filter_map(|note| note.by)
                .chain([it.request.user]),
        );
    }
    let names = UserNames::of(request, users).await;
    let note = |note: &EscalationNote| dto::EscalationNote {
        by: note.by.map(|user| names.user(user)),
        at: note.at,
        reason: note.reason.clone(),
    };
    // Those who decide about a request have to know what it is about. Afterwards, it shows no later names or changes.
    let is_current = |it: &Escalation| it.state(request.now).is_open() || it.needs_review();
    let may_read_roles = request.has_core_permission("core.role.read", Scope::Global);
    let role =
        |it: &Escalation| request.policy.role(it.request.role).filter(|_| may_read_roles || is_current(it));
    let scope_name = |it: &Escalation| {
        let object = object_of(&request.policy, it.request.scope)?;
        (is_current(it) || request.can_see(&object)).then(|| object.name.to_string())
    };
    all.iter()
        .map(|it| dto::Escalation {
            id: it.id.as_uuid(),
            user: names.user(it.request.user),
            role: it.role_name.clone(),
            scope: it.scope_name.clone(),
            role_display_name: role(it).map(|role| role.name.to_string()),
            scope_display_name: scope_name(it),
            scope_path: scope_name(it).map_or_else(Vec::new, |_| scope_path(request, it.request.scope)),
            role_permissions: role(it)
                .map_or_else(Vec::new, |role| role.permissions.iter().map(ToString::to_string).collect()),
            state: it.state(request.now).as_str().to_owned(),
            ends_at: it.ends_at,
            seconds: it.request.seconds,
            requested_seconds: it.request.requested_seconds,
            reason: it.request.reason.clone(),
            ticket: it.request.ticket.clone(),
            requested_at: it.requested_at,
            activated_at: it.activation.map(|(time, _)| time),
            grant: it.grant().map(|id| id.as_uuid()),
            extends: it.request.extends.map(|id| id.as_uuid()),
            rules: rules(&request.policy, &it.request.rules),
            approvals: it.approvals.iter().map(note).collect(),
            denials: it.denials.iter().map(note).collect(),
            early_end: it.early_end.as_ref().map(note),
            approver: request.policy.is_approver(&it.request, request.user),
            needs_review: it.needs_review(),
            review: it.review.as_ref().map(note),
            requested_access: None,
        })
        .collect()
}

fn scope_path(request: &AuthenticatedRequest, scope: Scope) -> Vec<Option<String>> {
    object_of(&request.policy, scope).map_or_else(Vec::new, |object| object_path(request, &object))
}

fn object_of(policy: &Policy, scope: Scope) -> Option<ObjectView<'_>> {
    let Scope::Object(id) = scope else { return None };
    policy.object(id)
}
