//! Says where a new deny leaves its subject with the access, because another grant wins. It looks only at the places
//! where the caller may read decisions.

use crate::views::{UserNames, can_see_grant};
use charter_events::{CorePermission, Effect, GrantId, PermissionKey, Scope, Subject, UserId};
use charter_http_core::{budget::run_part, request_context::AuthenticatedRequest};
use charter_policy::{ContentView, Decision, DecisionReason, GrantView, Policy};
use std::collections::BTreeSet;

/// How many members of a group are checked.
const MEMBERS_CHECKED_MAX: usize = 1_000;
/// How many objects in a folder are checked, for a grant that reaches only the folder's content.
const CHILDREN_CHECKED_MAX: usize = 20;
/// The most denies of one request that are checked.
const DENIES_CHECKED_MAX: usize = 20;
/// The most places that are named.
const LISTED_MAX: usize = 5;
const WAY_TO_STOP: &str = "to stop a user everywhere, suspend them, or cap the permission with a ceiling";

#[derive(Default)]
pub(crate) struct Examined {
    /// Whether a user is known to keep a permission that the deny names.
    pub(crate) leaves_access: bool,
    pub(crate) warnings: Vec<String>,
}

/// A permission that a user keeps in spite of the deny.
struct Kept<'a> {
    user: UserId,
    key: &'a PermissionKey,
    place: Scope,
    decision: Decision,
}

/// Examines a grant that was just issued. An allow has no result.
pub(crate) async fn examine(after: &AuthenticatedRequest, grant: GrantId) -> Examined {
    if !is_deny(&after.policy, grant) {
        return Examined::default();
    }
    let find = |after: AuthenticatedRequest| async move {
        match after.policy.grant(grant) {
            Some(deny) => describe(&after, &deny).await,
            None => Examined::default(),
        }
    };
    run_part(after, find).await.unwrap_or_else(|_| Examined {
        leaves_access: false,
        warnings: vec![
            "another grant may win over the deny: it takes too much work to find that out".to_owned(),
        ],
    })
}

/// Returns the warnings about the denies among the things that a request has changed.
pub(crate) async fn warnings(after: &AuthenticatedRequest, changed: &[GrantId]) -> Vec<String> {
    let denies: Vec<GrantId> = changed.iter().copied().filter(|id| is_deny(&after.policy, *id)).collect();
    let mut warnings = Vec::new();
    if denies.len() > DENIES_CHECKED_MAX {
        warnings.push(format!(
            "only the first {DENIES_CHECKED_MAX} denies were checked for grants that win over them"
        ));
    }
    for deny in denies.into_iter().take(DENIES_CHECKED_MAX) {
        warnings.extend(examine(after, deny).await.warnings);
    }
    warnings
}

fn is_deny(policy: &Policy, grant: GrantId) -> bool {
    policy.grant(grant).is_some_and(|grant| grant.effect == Effect::Deny)
}

async fn describe(request: &AuthenticatedRequest, deny: &GrantView<'_>) -> Examined {
    let policy = &request.policy;
    let mut warnings = Vec::new();
    let mut users: Vec<UserId> = match deny.subject {
        Subject::User(user) => vec![user],
        Subject::Group(group) => policy.members(group).take(MEMBERS_CHECKED_MAX + 1).collect(),
    };
    if users.len() > MEMBERS_CHECKED_MAX {
        users.pop();
        warnings
            .push(format!("the deny's effect was checked only for the first {MEMBERS_CHECKED_MAX} members"));
    }
    let keys: Vec<&PermissionKey> = match &deny.content {
        ContentView::Keys(keys) => keys.clone(),
        // A deny never names a role.
        ContentView::Role(_) => Vec::new(),
    };
    let kept: Vec<Kept<'_>> =
        users.into_iter().flat_map(|user| kept_by(request, deny, user, &keys)).collect();
    if kept.is_empty() {
        return Examined { leaves_access: false, warnings };
    }
    let may_know_members = !matches!(deny.subject, Subject::Group(group) if !request.reads_group(group));
    let listed = kept.iter().take(if may_know_members { LISTED_MAX } else { 0 });
    let names = UserNames::of(request, listed.clone().map(|it| it.user)).await;
    warnings.extend(listed.map(|it| in_words(request, deny, it, &names)));
    if kept.len() > LISTED_MAX || !may_know_members {
        let user_count = kept.iter().map(|it| it.user).collect::<BTreeSet<_>>().len();
        warnings.push(match deny.subject {
            Subject::User(_) => "further grants win over the deny".to_owned(),
            Subject::Group(_) => {
                format!("in all, the deny leaves {user_count} of the group's members with access")
            }
        });
    }
    warnings.push(WAY_TO_STOP.to_owned());
    Examined { leaves_access: true, warnings }
}

/// Returns one case for each grant that wins, but at most one more than are listed.
fn kept_by<'a>(
    request: &AuthenticatedRequest,
    deny: &GrantView<'_>,
    user: UserId,
    keys: &[&'a PermissionKey],
) -> Vec<Kept<'a>> {
    let policy = &request.policy;
    let time = deny.not_before.unwrap_or(request.now).max(request.now);
    let names_a_key = |allow: &GrantView<'_>| keys.iter().any(|key| policy.grant_names(allow.id, key));
    let allows = policy
        .subjects_of(user)
        .flat_map(|subject| policy.grants_of(subject))
        .filter(|it| it.effect == Effect::Allow && distance(policy, deny.scope, it.scope).is_some())
        .filter(names_a_key);
    let places = places_of(policy, deny).chain(allows.flat_map(|allow| places_of(policy, &allow)));
    let may_read = |place: &Scope| request.has_core_permission(CorePermission::DecisionRead, *place);
    let kept_at = |place: Scope| {
        let mut applicable = keys.iter().filter(|key| policy.permission_applies(key, place));
        applicable.find_map(|key| {
            let decision = policy.check(user, key, place, time);
            decision.allowed().then_some(Kept { user, key, place, decision })
        })
    };
    let mut winners = BTreeSet::new();
    places
        .filter(|place| is_meant(policy, deny, *place))
        .filter_map(kept_at)
        .filter(|kept| may_read(&kept.place) && winners.insert(kept.decision.grants.first().copied()))
        .take(LISTED_MAX + 1)
        .collect()
}

/// Returns places at which a grant can decide: its scope, or else some of that folder's content.
fn places_of<'p>(policy: &'p Policy, grant: &GrantView<'_>) -> impl Iterator<Item = Scope> + use<'p> {
    let folder = grant.scope.object().filter(|_| !grant.reach.reaches(0, true));
    let content = folder.into_iter().flat_map(|folder| policy.children(folder).take(CHILDREN_CHECKED_MAX));
    [grant.scope].into_iter().chain(content.map(Scope::Object))
}

/// Whether the deny's reach includes a place, even if the place does not inherit.
fn is_meant(policy: &Policy, deny: &GrantView<'_>, place: Scope) -> bool {
    let is_container = place.object().and_then(|id| policy.object(id)).is_none_or(|it| it.is_container());
    distance(policy, deny.scope, place).is_some_and(|distance| deny.reach.reaches(distance, is_container))
}

/// Returns how many levels a place lies below a scope. The platform is above every object.
fn distance(policy: &Policy, above: Scope, place: Scope) -> Option<usize> {
    let folders = place.object().into_iter().flat_map(|object| policy.ancestors(object)).map(Scope::Object);
    [place].into_iter().chain(folders).chain([Scope::Global]).position(|scope| scope == above)
}

fn in_words(
    request: &AuthenticatedRequest,
    deny: &GrantView<'_>,
    kept: &Kept<'_>,
    names: &UserNames,
) -> String {
    let policy = &request.policy;
    let winner = kept.decision.grants.first().and_then(|id| policy.grant(*id));
    let winner = winner
        .filter(|grant| can_see_grant(request, grant))
        .map_or_else(|| "a grant that you may not see".to_owned(), |grant| format!("the grant {}", grant.id));
    let cause = if kept.decision.because == DecisionReason::Administrator {
        "has a wildcard platform-wide"
    } else if kept.decision.scope == Some(deny.scope) {
        "is the user's own"
    } else {
        "is nearer"
    };
    let place = match kept.place {
        Scope::Global => "platform-wide".to_owned(),
        Scope::Object(_) => format!("on {}", policy.scope_name(kept.place)),
    };
    format!("{} still has `{}` {place}: {winner} wins, because it {cause}", names.user(kept.user), kept.key)
}
