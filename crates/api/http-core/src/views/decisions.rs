//! Converts decisions of the policy to API responses.

use super::{
    folders::Folders,
    objects::{scope_of_decision, scope_ref},
    resources::group_ref,
    user_names::UserNames,
};
use crate::request_context::AuthenticatedRequest;
use charter_api_types as dto;
use charter_events::{GroupId, PermissionKey, Scope};
use charter_policy::{
    AllowedUser, Decision, DecisionReason, EffectiveEntry, EffectiveState, SubjectKind, Verdict,
};

/// Converts the reason of a decision.
pub const fn decision_reason(reason: DecisionReason) -> dto::DecisionReason {
    match reason {
        DecisionReason::Administrator => dto::DecisionReason::Administrator,
        DecisionReason::Grant => dto::DecisionReason::Grant,
        DecisionReason::Ceiling => dto::DecisionReason::Ceiling,
        DecisionReason::NotSet => dto::DecisionReason::NotSet,
        DecisionReason::InactiveSubject => dto::DecisionReason::InactiveSubject,
        DecisionReason::UnknownPermission => dto::DecisionReason::UnknownPermission,
        DecisionReason::TokenTooNarrow => dto::DecisionReason::TokenTooNarrow,
    }
}

const fn to_subject_kind(subject: SubjectKind) -> dto::SubjectKind {
    match subject {
        SubjectKind::User => dto::SubjectKind::User,
        SubjectKind::Group => dto::SubjectKind::Group,
    }
}

/// Converts allowed, denied or not set.
pub const fn permission_state(state: EffectiveState) -> dto::PermissionState {
    match state {
        EffectiveState::Allowed => dto::PermissionState::Allowed,
        EffectiveState::Denied => dto::PermissionState::Denied,
        EffectiveState::NotSet => dto::PermissionState::NotSet,
    }
}

/// Converts a decision, without the scope and grants that the caller may not see.
pub fn decision(request: &AuthenticatedRequest, decision: &Decision) -> dto::Decision {
    decision_if(request, decision, false)
}

/// Converts a decision. With `may_see`, the caller is known to see its scope.
pub(super) fn decision_if(
    request: &AuthenticatedRequest,
    decision: &Decision,
    may_see: bool,
) -> dto::Decision {
    dto::Decision {
        allowed: decision.allowed(),
        verdict: match decision.verdict {
            Verdict::Allow => dto::Verdict::Allow,
            Verdict::Deny => dto::Verdict::Deny,
        },
        reason_code: decision_reason(decision.because),
        scope: decision.scope.map(|scope| scope_of_decision(request, scope, may_see)),
        subject: decision.subject.map(to_subject_kind),
        grants: decision.grants.to_vec(),
        policy_version: decision.version,
        at: decision.at,
        does_not_apply: false,
        ceilings: Vec::new(),
        unregistered: false,
        parent_differs: false,
    }
}

/// Converts the decision about one permission in a list of all.
pub fn effective_permission(
    request: &AuthenticatedRequest,
    entry: &EffectiveEntry,
    scope: Scope,
) -> dto::EffectivePermission {
    dto::EffectivePermission {
        permission: entry.key.clone(),
        does_not_apply: !request.policy.permission_applies(&entry.key, scope),
        state: permission_state(entry.state),
        reason_code: decision_reason(entry.decision.because),
        scope: entry.decision.scope.map(|scope| scope_ref(request, scope)),
        subject: entry.decision.subject.map(to_subject_kind),
        grants: entry.decision.grants.to_vec(),
        description: None,
        eligibility: None,
        by_escalation: is_by_escalation(request, &entry.decision),
    }
}

fn is_by_escalation(request: &AuthenticatedRequest, decision: &Decision) -> bool {
    let policy = &request.policy;
    // Most grants have no end, which spares the search among the escalations.
    let has_end = |id| policy.grant(id).is_some_and(|grant| grant.expires_at.is_some());
    !decision.grants.is_empty()
        && decision.grants.iter().all(|id| has_end(*id) && policy.is_escalation_grant(*id))
}

/// Converts one user in the answer to "who can".
pub fn allowed_user(
    folders: &mut Folders<'_>,
    key: &PermissionKey,
    user: &AllowedUser,
    names: &UserNames,
) -> dto::UserAccess {
    let request = folders.request;
    let token_denies = user.user == request.user && !request.caller.token_allows(key);
    dto::UserAccess {
        token_allows: token_denies.then_some(false),
        user: names.user(user.user),
        by_wildcard: user.how.because == DecisionReason::Administrator
            && !request.policy.is_administrator(user.user, request.now),
        reason_code: decision_reason(user.how.because),
        subject: user.how.subject.map(to_subject_kind),
        through: groups_by_slug(request, &user.through),
        scope: user.how.scope.map(|scope| folders.scope_ref(scope, false)),
        grants: user.how.grants.to_vec(),
        until: None,
        by_escalation: is_by_escalation(request, &user.how),
    }
}

/// Lists groups in the order of their slugs. The policy orders groups by their age, and a built-in group is as old as
/// its first use. So the policy's order would show a customer what another customer has done.
fn groups_by_slug(request: &AuthenticatedRequest, ids: &[GroupId]) -> Vec<dto::GroupRef> {
    let views = ids.iter().filter_map(|id| request.policy.group(*id));
    let mut groups: Vec<_> = views.map(|view| group_ref(request, &view)).collect();
    groups.sort_by(|left, right| left.slug.cmp(&right.slug));
    groups
}

/// Describes a decision in one sentence.
pub fn summary(decision: &dto::Decision, permission: &PermissionKey) -> String {
    let scope = match &decision.scope {
        None => String::new(),
        Some(dto::ScopeRef::Global) => " platform-wide".to_owned(),
        Some(dto::ScopeRef::Hidden) => " on an object that you can't see".to_owned(),
        Some(dto::ScopeRef::Object { object }) => {
            format!(" on `{}:{}`", object.object_type, object.external_id)
        }
    };
    let subject = match decision.subject {
        Some(dto::SubjectKind::User) => " to the user",
        Some(dto::SubjectKind::Group) => " to a group of the user",
        None => "",
    };
    let grants = match decision.grants.len() {
        1 => "1 grant".to_owned(),
        many => format!("{many} grants"),
    };
    match decision.reason_code {
        dto::DecisionReason::Administrator => {
            format!("allowed: a wildcard in a platform-wide role matches `{permission}` ({grants})")
        }
        dto::DecisionReason::Grant => {
            let state = if decision.allowed { "allowed" } else { "denied" };
            format!("{state} by {grants}{subject}{scope}")
        }
        dto::DecisionReason::Ceiling => {
            format!("denied: a ceiling caps `{permission}` here, whatever is granted")
        }
        dto::DecisionReason::NotSet => format!("not set: no grant allows or denies `{permission}` here"),
        dto::DecisionReason::InactiveSubject => "not set: the user is not active".to_owned(),
        dto::DecisionReason::UnknownPermission => {
            format!("not set: the catalog has no permission `{permission}`")
        }
        dto::DecisionReason::TokenTooNarrow => format!("not set: your token does not allow `{permission}`"),
        dto::DecisionReason::UnknownObject => {
            "not set: the object does not exist, or you can't see it".to_owned()
        }
    }
}
