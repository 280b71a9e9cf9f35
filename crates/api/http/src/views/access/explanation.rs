//! Explains a decision: the grants that decided and those that lost, as far as the caller may see them.

use super::{origins, subject_access};
use crate::views::{self, QuestionSubject, UserNames};
use charter_api_types as dto;
use charter_events::{CeilingId, PermissionKey, Scope, Subject, UserId};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{can_see_ceiling, ceiling},
};
use charter_policy::{Decision, DecisionReason, ObjectInParent};

/// The scope on which a check of an unregistered object is explained.
pub const STAND_IN: Scope = Scope::Object(ObjectInParent::STAND_IN);

/// A check that was evaluated on the policy of the request.
pub struct Evaluated<'a> {
    pub subject: QuestionSubject,
    pub permission: &'a PermissionKey,
    pub scope: Scope,
    pub decision: &'a Decision,
    /// The decision without the limits of a token, if only these deny it.
    pub without_token: Option<Decision>,
}

/// `shown` is the decision as the caller may see it.
pub async fn explanation(
    request: &AuthenticatedRequest,
    evaluated: Evaluated<'_>,
    shown: dto::Decision,
) -> dto::Explanation {
    let Evaluated { subject, permission, scope, decision, without_token } = evaluated;
    let without_ceilings = (decision.because == DecisionReason::Ceiling).then(|| {
        let user = Subject::User(subject.user.unwrap_or(UserId::UNKNOWN));
        subject.policy(request).check_grants_alone(user, permission, scope, request.now)
    });
    let deciding = &without_token.as_ref().or(without_ceilings.as_ref()).unwrap_or(decision).grants;
    let visible_grants: Vec<_> = deciding
        .iter()
        .filter_map(|id| request.policy.grant(*id))
        .filter(|view| {
            (subject.is_caller && request.reaches(view.scope)) || views::can_see_grant(request, view)
        })
        .collect();
    let known_user = subject.user.filter(|_| subject.may_see_accounts);
    let names = UserNames::of(request, known_user).await;
    let object = scope.object().and_then(|id| request.policy.object(id));
    let decision_without_token = without_token.as_ref().map(|decision| views::decision(request, decision));
    let mut summary = views::summary(&shown, permission);
    if let Some(decision) = &decision_without_token {
        let summary_without_token = views::summary(decision, permission);
        summary.push_str(&format!("; without the limits of the token: {summary_without_token}"));
    }
    let decision_without_ceilings =
        without_ceilings.as_ref().map(|decision| views::decision(request, decision));
    if let Some(decision) = &decision_without_ceilings {
        summary.push_str(&format!("; without ceilings: {}", views::summary(decision, permission)));
    }
    let mut causes = Vec::new();
    if decision.because == DecisionReason::NotSet {
        causes.extend(views::why_not_set(request, subject.user, permission, scope));
    }
    for cause in &causes {
        summary.push_str(&format!("; {cause}"));
    }
    let overruled = subject.user.filter(|_| !deciding.is_empty()).map_or_else(Vec::new, |user| {
        subject_access::overruled(request, Subject::User(user), permission, scope, deciding)
    });
    let mut overruled = views::grants(request, &overruled).await;
    let mut grants = views::grants(request, &visible_grants).await;
    origins::add_to_grants(request, subject.user, grants.iter_mut().chain(&mut overruled).collect()).await;
    dto::Explanation {
        details: None,
        scopes: views::evaluated_scopes(request, scope),
        overruled,
        user: known_user.map(|id| names.user(id)),
        permission: permission.clone(),
        object: object.map(|view| views::object_ref(request, &view)),
        parent: None,
        summary,
        causes,
        warnings: Vec::new(),
        token_allows: None,
        decision_without_token,
        decision_without_ceilings,
        ceilings: visible_ceilings(request, &shown.ceilings),
        decision: shown,
        grants,
    }
}

/// Turns an explanation on [`STAND_IN`] into the explanation for the object as its row describes it. The explanation's
/// decision must already say whether the object is unregistered, and whether its parent differs.
pub fn without_stand_in(mut explained: dto::Explanation, object: &ObjectInParent) -> dto::Explanation {
    explained.object = None;
    explained.scopes = explained.scopes.into_iter().skip(1).collect();
    if let Some(dto::ScopeRef::Object { object }) = explained.scopes.first() {
        explained.parent = Some(object.clone());
    }
    let dto::Decision { unregistered, parent_differs, .. } = explained.decision;
    explained.summary.push_str(match (unregistered, object.is_private) {
        (true, false) => "; the object is not registered, so it inherits from the stated parent",
        (true, true) => "; the object is not registered, and as a private row it inherits nothing",
        (false, _) if parent_differs => {
            "; the object is registered in another parent, and the stated parent takes its access away"
        }
        (false, _) => "; the object is registered as inheriting, but as a private row it inherits nothing",
    });
    explained
}

fn visible_ceilings(request: &AuthenticatedRequest, ids: &[CeilingId]) -> Vec<dto::Ceiling> {
    let all = ids.iter().filter_map(|id| request.policy.ceiling(*id));
    all.filter(|terms| can_see_ceiling(request, terms)).map(|terms| ceiling(request, &terms)).collect()
}
