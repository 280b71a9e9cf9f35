//! Eligibilities as the API shows them. They are potential access, so previews and access lists have them too.

use charter_api_types as dto;
use charter_events::{Eligibility, EscalationRules, Scope};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{UserNames, as_user, object_path, subject_ref},
};
use charter_policy::{Caller, ObjectView, Policy};

pub fn rules(policy: &Policy, rules: &EscalationRules) -> dto::EscalationRules {
    dto::EscalationRules {
        approvers: rules.approvers.map(|id| {
            policy
                .group(id)
                .map_or_else(|| id.to_string(), |group| policy.slug_for(&Caller::System, group.slug.as_str()))
        }),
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
        requires_proof: rules.requires_proof,
    }
}

pub async fn eligibilities(request: &AuthenticatedRequest, all: &[Eligibility]) -> Vec<dto::Eligibility> {
    let policy = &request.policy;
    let ended_for = |eligibility: &Eligibility| {
        policy.eligibility_givers(eligibility.id).find(|giver| {
            let is_covered = policy.subjects_of(*giver).any(|subject| subject == eligibility.subject);
            is_covered && policy.has_ended_for_giver(eligibility, *giver, request.now)
        })
    };
    let users: Vec<_> = all
        .iter()
        .flat_map(|eligibility| as_user(eligibility.subject).into_iter().chain(ended_for(eligibility)))
        .collect();
    let names = UserNames::of(request, users).await;
    all.iter()
        .map(|eligibility| {
            let max_seconds =
                Some(eligibility.rules.max_seconds.min(request.app.control.limits().escalation_seconds));
            dto::Eligibility {
                id: eligibility.id.as_uuid(),
                subject: subject_ref(request, eligibility.subject, &names),
                role: policy.role_name(eligibility.role),
                scope: policy.scope_name(eligibility.scope),
                role_display_name: policy.role(eligibility.role).map(|role| role.name.to_string()),
                scope_display_name: object_of(policy, eligibility.scope)
                    .map(|object| object.name.to_string()),
                scope_path: scope_path(request, eligibility.scope),
                rules: dto::EscalationRules { max_seconds, ..rules(policy, &eligibility.rules) },
                ended_for: ended_for(eligibility).map(|user| names.user(user)),
                origin: None,
            }
        })
        .collect()
}

pub fn scope_path(request: &AuthenticatedRequest, scope: Scope) -> Vec<Option<String>> {
    object_of(&request.policy, scope).map_or_else(Vec::new, |object| object_path(request, &object))
}

pub fn object_of(policy: &Policy, scope: Scope) -> Option<ObjectView<'_>> {
    let Scope::Object(id) = scope else { return None };
    policy.object(id)
}
