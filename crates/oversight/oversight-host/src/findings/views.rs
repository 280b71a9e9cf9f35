//! A finding as the API shows it, with the requests that would fix it.

use charter_api_types::{self as dto, FindingKind};
use charter_control::decision_log::{Finding, makes_last_administrators};
use charter_events::{Eligibility, GrantId, Pattern, RoleId, Scope, Subject};
use charter_http::views::access::eligibilities;
use charter_http_core::{request_context::AuthenticatedRequest, views, views::role_ref};
use charter_policy::{ContentView, GrantView, Policy, RoleView};
use serde_json::json;

pub(crate) const fn kind_of(finding: &Finding) -> FindingKind {
    match finding {
        Finding::PlatformWildcard(_) => FindingKind::PlatformWildcard,
        Finding::SelfService(_) => FindingKind::SelfService,
        Finding::SuspendedUser(_) => FindingKind::SuspendedUser,
        Finding::DenyWithoutEffect(_) => FindingKind::DenyWithoutEffect,
        Finding::RarelyUsed { .. } => FindingKind::RarelyUsed,
        Finding::UnusedPermissions { .. } => FindingKind::UnusedPermissions,
        Finding::UnusedGrant(_) => FindingKind::UnusedGrant,
        Finding::CappedGrant(_) => FindingKind::CappedGrant,
        Finding::PasswordWithoutFactor(_) => FindingKind::PasswordWithoutFactor,
    }
}

pub(crate) fn id_of(finding: &Finding) -> String {
    format!("{}:{}", kind_of(finding).as_str(), finding.about())
}

/// Describes a finding of the request's policy. `approvers` is the group for a fix that needs one.
pub(crate) async fn describe(
    request: &AuthenticatedRequest,
    finding: &Finding,
    approvers: Option<&str>,
) -> Option<dto::Finding> {
    let policy = &request.policy;
    let mut shown = dto::Finding {
        id: id_of(finding),
        kind: kind_of(finding),
        grant: None,
        role: None,
        permissions: Vec::new(),
        eligibility: None,
        user: None,
        days_used: None,
        needs_approvers: false,
        fix: Vec::new(),
    };
    match finding {
        Finding::SelfService(id) => {
            let eligibility = policy.eligibility(*id)?;
            shown.eligibility =
                eligibilities::eligibilities(request, std::slice::from_ref(eligibility)).await.pop();
            shown.needs_approvers = true;
            shown.fix.extend(approvers.map(|approvers| require_approval(policy, eligibility, approvers)));
        }
        Finding::PasswordWithoutFactor(user) => {
            shown.user = Some(views::UserNames::of(request, vec![*user]).await.user(*user))
        }
        Finding::UnusedPermissions { role, permissions } => {
            let role = policy.role(*role)?;
            shown.role = Some(role_ref(request, &role));
            shown.permissions.clone_from(permissions);
            shown.fix.push(remove_permissions(&role, permissions));
        }
        Finding::RarelyUsed { grant, days } => {
            let grant = policy.grant(*grant)?;
            shown.days_used = u32::try_from(*days).ok();
            add_replacement(&mut shown, policy, &grant, approvers);
            shown.grant = views::grants(request, &[grant]).await.pop();
        }
        Finding::PlatformWildcard(id)
        | Finding::SuspendedUser(id)
        | Finding::DenyWithoutEffect(id)
        | Finding::CappedGrant(id)
        | Finding::UnusedGrant(id) => {
            let grant = policy.grant(*id)?;
            let can_end = !grant.is_owner_grant && !makes_last_administrators(policy, &grant, request.now);
            shown.fix.extend(can_end.then(|| revoke(*id)));
            shown.grant = views::grants(request, &[grant]).await.pop();
        }
    }
    Some(shown)
}

/// The eligibility comes first, so that the subject is never without both.
fn add_replacement(
    shown: &mut dto::Finding,
    policy: &Policy,
    grant: &GrantView<'_>,
    approvers: Option<&str>,
) {
    let ContentView::Role(role) = grant.content else { return };
    if policy.eligibilities_at(grant.scope).any(|it| it.subject == grant.subject && it.role == role) {
        return shown.fix.push(revoke(grant.id));
    }
    shown.needs_approvers = true;
    if let Some(approvers) = approvers {
        let rules =
            dto::EscalationRules { approvers: Some(approvers.to_owned()), ..dto::EscalationRules::default() };
        shown.fix = vec![give_eligibility(policy, grant.subject, role, grant.scope, rules), revoke(grant.id)];
    }
}

fn revoke(grant: GrantId) -> dto::FixStep {
    dto::FixStep {
        method: "DELETE".to_owned(),
        path: format!("/api/v1/grants/{grant}"),
        body: None,
        if_match: None,
    }
}

fn remove_permissions(role: &RoleView<'_>, unused: &[Pattern]) -> dto::FixStep {
    let kept: Vec<_> = role.permissions.iter().filter(|item| !unused.contains(item)).collect();
    dto::FixStep {
        method: "PATCH".to_owned(),
        path: format!("/api/v1/roles/{}", role.id),
        body: Some(json!({"permissions": kept})),
        if_match: Some(format!("\"{}\"", role.changed_at)),
    }
}

fn require_approval(policy: &Policy, eligibility: &Eligibility, approvers: &str) -> dto::FixStep {
    let before = eligibilities::rules(policy, &eligibility.rules);
    let rules = dto::EscalationRules { approvers: Some(approvers.to_owned()), approvals: Some(1), ..before };
    give_eligibility(policy, eligibility.subject, eligibility.role, eligibility.scope, rules)
}

fn give_eligibility(
    policy: &Policy,
    subject: Subject,
    role: RoleId,
    scope: Scope,
    rules: dto::EscalationRules,
) -> dto::FixStep {
    let subject = match subject {
        Subject::User(user) => format!("user:{user}"),
        Subject::Group(group) => format!("group:{group}"),
    };
    let body = dto::EligibilityCreate {
        subject,
        role: policy.role_name(role),
        scope: policy.scope_name(scope),
        rules,
    };
    dto::FixStep {
        method: "POST".to_owned(),
        path: "/api/v1/eligibilities".to_owned(),
        body: Some(json!(body)),
        if_match: None,
    }
}
