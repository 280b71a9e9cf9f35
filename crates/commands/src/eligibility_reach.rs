//! When an eligibility on a folder counts for one Kubernetes namespace below it.
//!
//! The grant is then on the namespace, where it outranks seals and denies that would have stopped a grant on the
//! folder. So the eligibility counts only while there are none.

use crate::{Context, Guard};
use charter_events::{Effect, Eligibility, ObjectId, Scope, Subject, UserId};
use charter_policy::{ContentView, GrantView, Policy};

/// Returns how many levels a scope lies below an eligibility, if its user can escalate there by it.
pub(crate) fn levels_below(
    policy: &Policy,
    ctx: &Context<'_>,
    eligibility: &Eligibility,
    user: UserId,
    scope: Scope,
) -> Option<usize> {
    if scope == eligibility.scope {
        return Some(0);
    }
    let Scope::Object(namespace) = scope else { return None };
    if !policy.is_cluster_namespace(namespace) {
        return None;
    }
    let is_its_folder = |object| Scope::Object(object) == eligibility.scope;
    if !ctx.is_guard_enabled(Guard::EligibilityReachesNamespace) {
        return policy.ancestors(namespace).position(is_its_folder).map(|between| between + 1);
    }
    let role = policy.role(eligibility.role).map(|role| role.permissions).unwrap_or_default();
    let names_role = |grant: &GrantView<'_>| match &grant.content {
        ContentView::Keys(keys) => keys.iter().any(|key| role.iter().any(|item| item.matches(key))),
        ContentView::Role(_) => true,
    };
    for (distance, object) in chain(policy, namespace).enumerate() {
        // Select the denies that would beat the user's grant on the folder, but lose to a grant on the namespace. A
        // deny to the user on the namespace beats both grants, and a deny to a group on the folder loses to both.
        let would_be_outranked = |subject: &Subject| match subject {
            Subject::User(_) => object != namespace,
            Subject::Group(_) => !is_its_folder(object),
        };
        // Include denies that start in the future, because this check does not run again when they take effect.
        let is_denied = policy
            .subjects_of(user)
            .filter(would_be_outranked)
            .flat_map(|subject| policy.grants_at_for(Scope::Object(object), subject))
            .filter(|grant| grant.effect == Effect::Deny && !grant.has_ended(ctx.now))
            .any(|deny| deny.reach.reaches(distance, false) && names_role(&deny));
        if is_denied {
            return None;
        }
        if is_its_folder(object) {
            return Some(distance);
        }
    }
    None
}

/// Returns an object and the folders that it inherits from, nearest first.
pub(crate) fn chain(policy: &Policy, object: ObjectId) -> impl Iterator<Item = ObjectId> {
    std::iter::successors(Some(object), |id| policy.object(*id).filter(|object| object.inherits)?.parent)
}
